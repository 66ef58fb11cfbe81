package skep.lab;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The lab's hosts with skep on them, installed as an operator would: the jar in `/usr/local/lib`
/// and the launcher in the path. Each test class gets new hosts, unless it has a {@link
/// SharedSwarm}. Within a class they are used again, after their swarm was wiped.
///
/// Numbers of hosts are 1-based. Calls block, are bounded in time and may come from any thread.
///
/// @param lab three hosts or more, with a small disk under `/var/lib/skep`
record Skep(Lab lab) {
  /// For what takes seconds. It only ends a hang.
  static final Duration SOON = Duration.ofMinutes(1);

  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(2);
  private static final String[] LAB_OPTIONS = {"--disk", "64M"};
  private static final String LAUNCH = "setsid skep daemon >>/var/log/skep.log 2>&1 </dev/null &";
  private static final Set<String> INSTALLED = ConcurrentHashMap.newKeySet();

  /// A shell's words for the daemon's process id. The brackets keep that shell itself out.
  static final String DAEMON = "$(pgrep -f '[s]kep.Main daemon')";

  /// The same for the proxy; there are several while one drains.
  static final String PROXY = "$(pgrep -f '[s]kep.Main __proxy')";

  /// Kills every daemon and proxy of a host. No proxy is restarted once its directory is gone.
  static final String KILL_ALL =
      "for p in %s; do kill -9 $p; done; rm -rf /run/skep-proxy /run/skep-resolver; for p in %s; do kill -9 $p; done; "
          .formatted(DAEMON, PROXY);

  private static final String WIPE =
      KILL_ALL
          + "docker ps -aq | xargs -r docker rm -f; docker volume ls -q | xargs -r docker volume rm; "
          + "find /var/lib/skep -mindepth 1 -delete; rm -rf /run/skep /var/log/skep.log";

  /// All hosts up, skep installed, every daemon, container and trace of an earlier swarm gone.
  static Skep onFreshHosts() {
    return onFreshHosts(3);
  }

  /// @param count of hosts; there may be more, which have forgotten their swarm too
  static Skep onFreshHosts(int count) {
    return onFreshHosts(count, LAB_OPTIONS);
  }

  /// @param options of `lab up`; they have no effect on hosts that this class already has
  static Skep onFreshHosts(int count, String... options) {
    var jar = jar();
    Lab.deleteLeftovers();
    var skep = new Skep(Lab.up(Math.max(count, INSTALLED.size()), options));
    skep.lab.hosts().parallelStream().forEach(host -> skep.prepare(host, jar));
    return skep;
  }

  /// On hosts that these options of `lab up` have shaped.
  static Skep onNewHosts(int count, String... options) {
    Lab.recreate(count, options);
    return onFreshHosts(count);
  }

  /// Deletes the hosts of a test that has made them unfit for the next test of its class.
  static void scrap(Lab lab) {
    lab.close();
  }

  /// The hosts were deleted.
  static void forgetHosts() {
    INSTALLED.clear();
  }

  /// Names of the hosts that may have a daemon.
  static SortedSet<String> hostsInUse() {
    return new TreeSet<>(INSTALLED);
  }

  /// Whether the wall clocks of daemons can be set, which takes a C compiler.
  static boolean isClockMovable() {
    return Stream.of(System.getenv("PATH").split(":"))
        .anyMatch(directory -> Files.isExecutable(Path.of(directory, "cc")));
  }

  Host host(int number) {
    return lab.host(number);
  }

  /// Runs one command line of skep on a host, for at most two minutes.
  Result run(int host, String... words) {
    var command = Stream.concat(Stream.of("skep"), Stream.of(words)).toArray(String[]::new);
    return host(host).exec(COMMAND_LIMIT, command);
  }

  /// The same for one that must succeed: its standard output.
  String ok(int host, String... words) {
    return run(host, words).ok();
  }

  /// A line without quotes, as it would be typed.
  Result typed(int host, String line) {
    return run(host, line.split(" "));
  }

  /// Forms a swarm whose first manager is host 1. Hosts 2 and 3 become what `roles` says.
  ///
  /// @param roles `worker` or `manager`, for host 2 and the ones after it
  void form(String... roles) {
    form(() -> {}, roles);
  }

  /// For measurements beside Docker's swarm mode, which does not encrypt by default.
  void formUnencrypted(String... roles) {
    form(() -> ok(1, "swarm", "update", "--encrypt=false"), roles);
  }

  private void form(Runnable beforeJoins, String... roles) {
    IntStream.rangeClosed(1, roles.length + 1).parallel().forEach(this::startDaemonEarly);
    ok(1, "swarm", "init", "--advertise-addr", host(1).address());
    beforeJoins.run();
    for (int number = 2; number <= roles.length + 1; number++) {
      join(number, roles[number - 2]);
    }
  }

  /// `init` and `join` would start the daemons one after another. A host with systemd is left to
  /// them, because they install its unit.
  private void startDaemonEarly(int number) {
    var script =
        "[ ! -d /run/systemd/system ] && [ -z \"%s\" ] && { %s }".formatted(DAEMON, LAUNCH);
    if (shell(number, script).exit() == 0) {
      awaitDaemon(number);
    }
  }

  /// Joins a host to the swarm of host 1.
  ///
  /// @param role `worker` or `manager`
  void join(int number, String role) {
    var token = ok(1, "swarm", "join-token", "-q", role);
    ok(number, "swarm", "join", "--token", token, host(1).address() + ":2377");
  }

  /// The full name of a test image.
  String image(String name) {
    return lab.image(name);
  }

  /// Starts the daemon of a host that has just booted or lost it; returns when it answers.
  void startDaemon(int number) {
    launchDaemon(number);
    awaitDaemon(number);
  }

  private void awaitDaemon(int number) {
    Await.within(SOON, "the daemon of h" + number + " answers", () -> isAnswering(number));
  }

  /// Starts it and does not wait: it may have reasons to end at once.
  void launchDaemon(int number) {
    var verb = isClockMovable() ? "with-clock" : "exec";
    Lab.run(COMMAND_LIMIT, List.of(verb, host(number).name(), "sh", "-c", LAUNCH)).ok();
  }

  /// Kills the daemon's process and nothing else.
  void killDaemon(int number) {
    shell(number, "kill -9 " + DAEMON).ok();
  }

  /// Tells the daemon to end and waits until it has.
  void stopDaemon(int number) {
    shell(number, "kill -TERM " + DAEMON).ok();
    Await.within(SOON, "it ended", () -> shell(number, "kill -0 " + DAEMON).exit() != 0);
  }

  /// Stops the daemon's process: connections stay open and nobody answers.
  void pauseDaemon(int number) {
    shell(number, "kill -STOP " + DAEMON).ok();
  }

  void resumeDaemon(int number) {
    shell(number, "kill -CONT " + DAEMON).ok();
  }

  boolean isAnswering(int number) {
    return shell(number, "curl -sf -m 2 --unix-socket /run/skep/skep.sock http://skep/_ping").exit()
        == 0;
  }

  /// The daemon's API on a host that is up, asked from outside.
  SwarmSocket socket(int number) {
    return new SwarmSocket(host(number).root().resolve("run/skep/skep.sock"));
  }

  /// The number of the host that host 1 knows as the leader.
  int leader() {
    return socket(1).nodes().stream()
        .filter(SwarmSocket.NodeSeen::isLeader)
        .map(node -> node.hostname().charAt(node.hostname().length() - 1) - '0')
        .findFirst()
        .orElseThrow();
  }

  Result shell(int number, String script) {
    return host(number).exec("sh", "-c", script);
  }

  /// Full ids of a service's running containers on a host, as its own Docker Engine tells them.
  List<String> containers(int number, String service) {
    var filter = "label=com.docker.swarm.service.name=" + service;
    return host(number)
        .exec("docker", "ps", "--no-trunc", "--filter", filter, "--format", "{{.ID}}")
        .ok()
        .lines()
        .sorted()
        .toList();
  }

  /// How many containers of a service run on these hosts.
  int running(String service, int... hosts) {
    int count = 0;
    for (int number : hosts) {
      count += containers(number, service).size();
    }
    return count;
  }

  private void prepare(Host host, Path jar) {
    if (INSTALLED.add(host.name())) {
      host.install(jar, "/usr/local/lib/skep.jar");
      host.install(command(), "/usr/local/bin/skep");
      SharedAotCaches.install(host, jar);
      host.exec("docker", "pull", "-q", image("nginx")).ok();
    }
    host.exec("sh", "-c", WIPE).ok();
    host.sync();
  }

  /// The fat jar that the reactor has just built. Skips the test if there is none.
  static Path jar() {
    var jar = Path.of(System.getProperty("skep.jar", "../shell/target/skep.jar")).toAbsolutePath();
    if (!Files.isRegularFile(jar)) {
      abort(jar + " is missing: run `./mvnw package` first");
    }
    return jar;
  }

  /// The number of this build's version, such as `0.11.0`.
  static String version() {
    return versionOf(jar());
  }

  static String versionOf(Path jar) {
    var output = Result.of(SOON, launch(jar, "--version")).ok();
    return Pattern.compile("\\d+\\.\\d+\\.\\d+")
        .matcher(output)
        .results()
        .findFirst()
        .orElseThrow()
        .group();
  }

  /// The packaged program: launcher and jar in one file.
  static Path program() {
    return jar().resolveSibling("skep");
  }

  /// A command line that runs a jar on this machine through its own launcher. It leaves no AOT
  /// cache behind.
  static List<String> launch(Path jar, String... words) {
    return launch("SKEP_AOT=0", jar, words);
  }

  /// The same for many commands. Those of the built jar share their AOT caches in `target`.
  static List<String> launchOften(Path jar, String... words) {
    var cache = "SKEP_CACHE=" + Path.of("target/aot").toAbsolutePath();
    return jar.equals(jar()) ? launch(cache, jar, words) : launch(jar, words);
  }

  private static List<String> launch(String setting, Path jar, String... words) {
    var start = Stream.of("env", setting, "SKEP_JAR=" + jar, "sh", launcherOf(jar).toString());
    return Stream.concat(start, Stream.of(words)).toList();
  }

  /// The launcher that users install.
  static Path command() {
    return launcherOf(jar());
  }

  /// The launcher that comes in a jar. The hosts see this machine's files below their own, so its
  /// JDK is theirs too.
  static Path launcherOf(Path jar) {
    try (var files = FileSystems.newFileSystem(jar)) {
      var launcher = Files.readString(files.getPath("skep/bootstrap/launch.sh"));
      var executable = PosixFilePermissions.fromString("rwxr-xr-x");
      var file = Files.createTempFile("skep", "", PosixFilePermissions.asFileAttribute(executable));
      file.toFile().deleteOnExit();
      var java = "JAVA_HOME=" + System.getProperty("java.home");
      return Files.writeString(file, launcher.replaceFirst("\n", "\n" + java + "\n"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
