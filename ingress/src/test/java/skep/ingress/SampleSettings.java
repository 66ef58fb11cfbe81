package skep.ingress;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.tls.HostCertificates;
import skep.ingress.tls.SampleCertificates;

/// Settings of a data path that differ from those of a node.
final class SampleSettings {
  private SampleSettings() {}

  /// Without HTTPS.
  static DataPathSettings of(
      String nodeId,
      Duration connectTimeout,
      Duration ejection,
      Duration udpIdle,
      Consumer<Throwable> onBug) {
    return new DataPathSettings(
        nodeId,
        connectTimeout,
        ejection,
        udpIdle,
        onBug,
        SampleCertificates.none(),
        new RequestLog(),
        0,
        HttpTimeouts.DEFAULT,
        System::nanoTime);
  }

  static DataPathSettings withCertificates(DataPathSettings settings, HostCertificates given) {
    return new DataPathSettings(
        settings.nodeId(),
        settings.connectTimeout(),
        settings.ejection(),
        settings.udpIdle(),
        settings.onBug(),
        given,
        settings.requests(),
        settings.connectionsPerClient(),
        settings.httpTimeouts(),
        settings.nanoClock());
  }

  static DataPathSettings withConnectionsPerClient(DataPathSettings settings, int max) {
    return new DataPathSettings(
        settings.nodeId(),
        settings.connectTimeout(),
        settings.ejection(),
        settings.udpIdle(),
        settings.onBug(),
        settings.certificates(),
        settings.requests(),
        max,
        settings.httpTimeouts(),
        settings.nanoClock());
  }

  static DataPathSettings withHttpTimeouts(
      DataPathSettings settings, HttpTimeouts given, LongSupplier clock) {
    return new DataPathSettings(
        settings.nodeId(),
        settings.connectTimeout(),
        settings.ejection(),
        settings.udpIdle(),
        settings.onBug(),
        settings.certificates(),
        settings.requests(),
        settings.connectionsPerClient(),
        given,
        clock);
  }
}
