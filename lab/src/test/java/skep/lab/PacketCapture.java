package skep.lab;

/// Captures the packets of a host's network interface, to show whether they are encrypted.
final class PacketCapture {
  private static final int REQUESTS = 5;

  private PacketCapture() {}

  /// The readable text in the packets that pass while `request` runs several times.
  ///
  /// @param filter an expression of tcpdump
  static String text(Host host, String filter, Runnable request) {
    var file = host.exec("mktemp", "-u").ok();
    var pid =
        host.exec(
                "sh",
                "-c",
                "tcpdump --immediate-mode -Uni eth0 -w %1$s %2$s 2>%1$s.log </dev/null & echo $!"
                    .formatted(file, filter))
            .ok();
    try {
      Await.within(
          Skep.SOON,
          "tcpdump listens",
          () -> host.exec("grep", "-q", "listening on", file + ".log").exit() == 0);
      for (int i = 0; i < REQUESTS; i++) {
        request.run();
      }
      Await.within(
          Skep.SOON,
          "the packets are in the file",
          () -> Long.parseLong(host.exec("stat", "-c", "%s", file).ok()) > 3000);
    } finally {
      host.exec("kill", pid);
    }
    return host.exec("strings", file).ok();
  }
}
