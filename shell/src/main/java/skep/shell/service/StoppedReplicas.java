package skep.shell.service;

import java.util.LinkedHashMap;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.project.stack.SpecJson;
import skep.text.Value;

/// The number of replicas that `stop` takes away and `start` brings back. It is kept in a label of
/// the service, so it outlasts updates in between and needs no new stored format.
final class StoppedReplicas {
  private static final String LABEL = ServiceMode.STOPPED_LABEL;

  private StoppedReplicas() {}

  static boolean isStopped(Service service) {
    return service.spec().mode().isReplicated() && service.spec().mode().replicas() == 0;
  }

  /// The spec without replicas; a second stop keeps the number of the first.
  static Value stopped(ServiceWrite write) {
    var spec = write.spec();
    var mode = write.service().spec().mode();
    var labels = new LinkedHashMap<>(spec.get("Labels").fields());
    if (mode.isReplicated() && mode.replicas() > 0) {
      labels.put(LABEL, Value.of(String.valueOf(mode.replicas())));
    }
    labels.remove(ComposeLabels.CREATED);
    return ServiceSpecEdit.scaled(spec, 0).with("Labels", new Value.Fields(labels));
  }

  /// The spec with this many replicas, and no earlier number.
  static Value scaled(Value spec, long replicas) {
    var scaled = ServiceSpecEdit.scaled(spec, replicas);
    var labels = new LinkedHashMap<>(spec.get("Labels").fields());
    return labels.remove(LABEL) == null ? scaled : scaled.with("Labels", new Value.Fields(labels));
  }

  /// The spec of a service that `compose create` has made, so that it starts.
  static Value withoutCreated(Value spec) {
    return spec.get("Labels").get(ComposeLabels.CREATED).isPresent()
        ? SpecJson.withoutLabels(spec, ComposeLabels.CREATED::equals)
        : spec;
  }

  /// The number before `stop` or before the last update, or else 1.
  static long earlier(Service service) {
    var label = service.labels().getOrDefault(LABEL, "");
    return label.matches("[1-9]\\d{0,8}")
        ? Long.parseLong(label)
        : Math.max(1, service.previousSpec().map(spec -> spec.mode().replicas()).orElse(1L));
  }
}
