package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/// A swarm on hosts of its own, which it deletes at the end, and clients outside it.
///
/// @param scratch a directory of this machine
record ProjectSwarm(Lab lab, Path scratch) implements AutoCloseable {
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(2);

  /// Three managers with systemd.
  static ProjectSwarm bootstrap(Path scratch) {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "needs systemd");
    var lab = Lab.recreate(3, "--systemd");
    try {
      var hosts = lab.hosts().stream().map(host -> "root@" + host.address());
      var apply = Stream.concat(Stream.of("bootstrap", "apply", "--yes"), hosts);
      Operator.at(scratch).skep(apply.toArray(String[]::new)).ok();
      return new ProjectSwarm(lab, scratch);
    } catch (AssertionError failure) {
      Skep.scrap(lab);
      throw failure;
    }
  }

  /// Runs curl on this machine, which is outside the swarm. An HTTP status above 399 fails it.
  static Result curl(String... arguments) {
    var curl = List.of("curl", "-sS", "--fail-with-body", "--noproxy", "*", "--max-time", "50");
    return Result.of(COMMAND_LIMIT, Stream.concat(curl.stream(), Stream.of(arguments)).toList());
  }

  /// Requests the page at `port` of these nodes during `work`, and asserts that none failed.
  void assertNoRequestFails(List<Host> nodes, int port, int perSecond, Runnable work)
      throws Exception {
    var stop = Files.createTempDirectory(scratch, "clients").resolve("stop");
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var clients =
          nodes.stream()
              .map(host -> new InetSocketAddress(host.address(), port))
              .map(at -> threads.submit(() -> SteadyClient.ask(at, perSecond, stop)))
              .toList();
      try {
        work.run();
      } finally {
        Files.createFile(stop);
        for (var client : clients) {
          System.out.println(client.get());
        }
      }
      for (var client : clients) {
        assertThat(client.get().asked()).isPositive();
        assertThat(client.get().failed()).as(client.get().firstFailures()).isZero();
      }
    }
  }

  @Override
  public void close() {
    Skep.scrap(lab);
  }
}
