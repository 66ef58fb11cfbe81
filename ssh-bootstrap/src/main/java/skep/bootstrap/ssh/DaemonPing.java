package skep.bootstrap.ssh;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.time.Duration;
import skep.bootstrap.host.RemoteHost.Stream;

/// Tests a path to the daemon that accepts connections whether or not the daemon is there.
final class DaemonPing {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final String REQUEST =
      "GET /_ping HTTP/1.1\r\nHost: skep\r\nConnection: close\r\n\r\n";

  private DaemonPing() {}

  /// Closes the stream.
  static boolean responds(Stream stream) {
    try (stream;
        var _ = new Deadline(stream, TIMEOUT)) {
      stream.out().write(REQUEST.getBytes(US_ASCII));
      stream.out().flush();
      return stream.in().read() >= 0;
    } catch (IOException _) {
      return false;
    }
  }
}
