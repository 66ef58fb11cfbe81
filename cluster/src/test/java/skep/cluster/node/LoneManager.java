package skep.cluster.node;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import skep.cluster.node.address.HostPort;

/// A process with a swarm of one manager, for tests that measure a daemon from outside. Prints its
/// port once it leads; ends with its standard input.
final class LoneManager {
  private LoneManager() {}

  public static void main(String[] directory) throws Exception {
    var settings =
        EmbeddedNodes.settings(
            Path.of(directory[0], "state"), Path.of(directory[0], "skep.sock"), "host1");
    try (var daemon = new Daemon(settings)) {
      var address = Demo.address();
      var _ = daemon.node().init(EmbeddedNodes.init(address)).get(60, TimeUnit.SECONDS);
      System.out.println(HostPort.parse(address, 0).port());
      waitForEnd();
    }
  }

  private static void waitForEnd() throws IOException {
    while (System.in.read() >= 0) {
      // Only the end is reported.
    }
  }
}
