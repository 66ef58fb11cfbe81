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

/// Three managers with systemd, for Compose projects of real applications.
///
/// @param scratch a directory of this machine
record ProjectSwarm(Lab lab, Path scratch) implements AutoCloseable {
  private static final String IMAGES = "./application-images";
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(2);

  /// @param options of `lab up`
  static ProjectSwarm bootstrap(Path scratch, String... options) {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "needs systemd");
    var lab = Lab.recreate(3, prepend(List.of("--systemd"), options).toArray(String[]::new));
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

  /// A project of `src/test/resources/projects`. Skips the test if an image has not been fetched.
  ///
  /// @param images of `lab/application-images`
  Project project(String name, String... images) {
    var missing = Result.of(COMMAND_LIMIT, prepend(List.of(IMAGES, "missing"), images)).ok();
    assumeTrue(
        missing.isEmpty(),
        "needs `lab/application-images fetch " + missing.replace('\n', ' ') + "`");
    Result.of(Operator.LIMIT, prepend(List.of(IMAGES, "push", lab.registry()), images)).ok();
    return Project.copy(lab, Path.of("src/test/resources/projects", name));
  }

  /// Runs curl on this machine, which is outside the swarm. An HTTP status above 399 fails it.
  static Result curl(String... arguments) {
    var curl = List.of("curl", "-sS", "--fail-with-body", "--noproxy", "*", "--max-time", "50");
    return Result.of(COMMAND_LIMIT, prepend(curl, arguments));
  }

  /// Requests the page at `port` of every node during `work`, and asserts that none failed.
  void assertNoRequestFails(int port, int perSecond, Runnable work) throws Exception {
    var stop = Files.createTempDirectory(scratch, "clients").resolve("stop");
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var clients =
          lab.hosts().stream()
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

  private static List<String> prepend(List<String> first, String... rest) {
    return Stream.concat(first.stream(), Stream.of(rest)).toList();
  }

  @Override
  public void close() {
    Skep.scrap(lab);
  }
}
