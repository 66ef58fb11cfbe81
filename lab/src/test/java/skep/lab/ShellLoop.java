package skep.lab;

import java.util.List;

/// A shell script that a host repeats in the background, usually a client that sends requests.
///
/// @param directory on the host, with the script's output
record ShellLoop(Host host, String directory) implements AutoCloseable {
  private static final String START =
      """
      directory=$(mktemp -d)
      : >$directory/out
      (
        until [ -e $directory/stop ]; do eval "$1"; done
        wait
        touch $directory/done
      ) >>$directory/out 2>&1 </dev/null &
      echo $directory
      """;

  static ShellLoop start(Host host, String script) {
    return new ShellLoop(host, host.exec("sh", "-c", START, "sh", script).ok());
  }

  /// What the script has printed so far.
  List<String> lines() {
    return host.exec("cat", directory + "/out").ok().lines().toList();
  }

  /// Waits for the current round and its background jobs, and returns all that they have printed.
  List<String> stop() {
    close();
    return lines();
  }

  @Override
  public void close() {
    var stop = "touch %1$s/stop; test -e %1$s/done".formatted(directory);
    Await.within(Skep.SOON, "the loop has ended", () -> host.exec("sh", "-c", stop).exit() == 0);
  }
}
