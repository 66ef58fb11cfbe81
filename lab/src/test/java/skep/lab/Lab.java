package skep.lab;

import static org.junit.jupiter.api.Assumptions.abort;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Several real hosts on this machine, owned by this JVM from `up` to `close`. There is one lab of
/// a number (`SKEP_LAB_NUMBER`): while a person or another JVM has it, tests are skipped.
///
/// @param hosts h1, h2, ... in order
/// @param registry `address:port` of the registry that serves the test images
record Lab(List<Host> hosts, String registry) implements AutoCloseable {
  private static final Duration UP_LIMIT = Duration.ofMinutes(5);
  private static final Duration DOWN_LIMIT = Duration.ofMinutes(2);
  private static final Duration SHORT_LIMIT = Duration.ofMinutes(1);

  /// Whether the hosts that are up were used by a test class that has ended.
  private static final AtomicBoolean IS_LEFT_OVER = new AtomicBoolean();

  private static final AtomicBoolean HAS_SHUTDOWN_HOOK = new AtomicBoolean();

  Lab {
    hosts = List.copyOf(hosts);
  }

  /// Has `count` hosts running, with sshd and (unless an option says otherwise) the Docker Engine
  /// ready. No host is left from an earlier test class. Skips the test if this machine can have no
  /// lab. When this JVM ends without `close`, its shutdown takes the lab down; when it is killed,
  /// the next `up` does.
  ///
  /// @param options of `lab up`, such as `--no-java`; they shape hosts that do not exist yet
  /// @throws AssertionError with the script's words, when the hosts are not ready in time
  static Lab up(int count, String... options) {
    if (!System.getProperty("os.name").equals("Linux")) {
      abort("lab: cannot run here: not Linux");
    }
    var check = run(SHORT_LIMIT, List.of("check", "--owner", pid()));
    if (check.exit() != 0) {
      abort(check.stderr().strip());
    }
    var arguments = new ArrayList<>(List.of("up", Integer.toString(count), "--owner", pid()));
    arguments.addAll(List.of(options));
    if (!HAS_SHUTDOWN_HOOK.getAndSet(true)) {
      Runtime.getRuntime().addShutdownHook(new Thread(Lab::downIfOurs, "lab-down"));
    }
    deleteLeftovers();
    run(UP_LIMIT, arguments).ok();
    var hosts = IntStream.rangeClosed(1, count).mapToObj(number -> "h" + number).map(Lab::host);
    return new Lab(hosts.toList(), run(SHORT_LIMIT, List.of("registry")).ok());
  }

  /// The same with hosts that are all new, whatever was there.
  static Lab recreate(int count, String... options) {
    downIfOurs();
    return up(count, options);
  }

  /// The test class has ended. Its hosts stay up for a {@link SharedSwarm}, until the next `up`.
  static void markAsLeftOver() {
    IS_LEFT_OVER.set(true);
  }

  /// Deletes the hosts of an earlier test class, which may have changed them in any way.
  static void deleteLeftovers() {
    if (IS_LEFT_OVER.get() && HAS_SHUTDOWN_HOOK.get()) {
      downIfOurs();
    }
    IS_LEFT_OVER.set(false);
  }

  /// @param number 1-based
  Host host(int number) {
    return hosts.get(number - 1);
  }

  /// This machine's address in the lab.
  String address() {
    return host(1).address().replaceFirst("\\d+$", "254");
  }

  /// Delays SSH between this machine and all hosts, and breaks the connections that are open.
  void distance(Duration roundTrip) {
    run(SHORT_LIMIT, List.of("distance", Long.toString(roundTrip.toMillis()))).ok();
  }

  /// From now on, every name leads to `host` in the DNS of the CA of `--rough`.
  void pointCaAt(Host host) {
    var url =
        "http://%s:8055/set-default-ipv4".formatted(host.address().replaceFirst("\\d+$", "1"));
    var body = "{\"ip\": \"%s\"}".formatted(host.publicAddress());
    Result.of(SHORT_LIMIT, List.of("curl", "-fsS", "--noproxy", "*", "-d", body, url)).ok();
  }

  /// The test certificates of `--rough`.
  Path tlsDirectory() {
    return Path.of(run(SHORT_LIMIT, List.of("tls")).ok());
  }

  /// The full name of a test image.
  ///
  /// @param name `nginx`, `nginx:2`, `crash`, `unhealthy` or `large`
  String image(String name) {
    return registry + "/test/" + name;
  }

  /// Ends and deletes all hosts. The registry keeps its images for the next lab.
  @Override
  public void close() {
    downIfOurs();
  }

  /// Runs the lab script.
  static Result run(Duration limit, List<String> arguments) {
    return Result.of(limit, command(arguments));
  }

  static List<String> command(List<String> arguments) {
    return Stream.concat(Stream.of(script()), arguments.stream()).toList();
  }

  private static Host host(String name) {
    return new Host(name, run(SHORT_LIMIT, List.of("addr", name)).ok());
  }

  private static void downIfOurs() {
    run(DOWN_LIMIT, List.of("down", "--owner", pid())).ok();
    Skep.forgetHosts();
  }

  private static String pid() {
    return Long.toString(ProcessHandle.current().pid());
  }

  /// Maven runs tests in this module's directory, development environments in the project's.
  private static String script() {
    return Stream.of("lab", "lab/lab")
        .map(Path::of)
        .filter(Files::isRegularFile)
        .map(path -> path.toAbsolutePath().toString())
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("no lab script below " + Path.of("")));
  }
}
