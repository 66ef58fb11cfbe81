package skep.lab;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import skep.lab.SwarmSocket.NodeSeen;

/// Commands and waits for tests of volumes. Host 1 is a manager, and takes the commands.
record DataSwarm(Skep skep) {
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  /// Where a node keeps copies of volumes.
  static final String STORE = "/var/lib/docker/skep-copies";

  /// A new swarm on hosts without copies.
  ///
  /// @param roles of host 2 and the ones after it
  static DataSwarm formed(String... roles) {
    requireProgram("rsync");
    var swarm = new DataSwarm(Skep.onFreshHosts());
    swarm.skep.lab().hosts().forEach(host -> host.exec("rm", "-rf", STORE).ok());
    swarm.skep.form(roles);
    return swarm;
  }

  /// New hosts on which skep is installed, but has no swarm. The test has to scrap them.
  ///
  /// @param kind `--systemd` or `--cgroup2`
  static Skep hostsWithSystemd(int count, String kind) {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "needs systemd");
    return Skep.onNewHosts(count, kind);
  }

  /// Skips the test if the hosts lack it.
  static void requireProgram(String name) {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin", name)), "needs " + name);
  }

  static String node(int host) {
    return "docker-node0" + host;
  }

  /// The directory of a volume on its host.
  static String dataOf(String volume) {
    return "/var/lib/docker/volumes/" + volume + "/_data";
  }

  /// Runs a line of shell that begins with `skep`.
  Result typed(String line) {
    return sh(1, "skep " + line);
  }

  Result sh(int host, String script) {
    return skep.host(host).exec(TIMEOUT, "bash", "-o", "pipefail", "-c", script);
  }

  CompletableFuture<Result> inBackground(int host, String script) {
    return CompletableFuture.supplyAsync(() -> sh(host, script), Thread::startVirtualThread);
  }

  /// Runs a script without single quotes in a service's container. Docker cannot start it during a
  /// freeze, so then it is tried again.
  Result in(int host, String service, String script) {
    var exec =
        "docker exec $(docker ps -q -f label=com.docker.swarm.service.name=%s) sh -c '%s'"
            .formatted(service, script);
    var results = new ArrayList<Result>();
    Await.within(
        TIMEOUT,
        service + " is not frozen",
        () -> {
          var result = sh(host, exec);
          results.add(result);
          return !(result.stdout() + result.stderr()).contains("OCI runtime");
        });
    return results.getLast();
  }

  /// A field of `skep volume inspect`; empty if the swarm cannot tell.
  String inspect(String volume, String template) {
    return skep.run(1, "volume", "inspect", "-f", template, volume).stdout().strip();
  }

  /// Repeats a command until its output has `text`.
  void awaitOutput(String line, String text) {
    try {
      Await.within(TIMEOUT, line + " says " + text, () -> typed(line).stdout().contains(text));
    } catch (AssertionError timeout) {
      throw new AssertionError(timeout.getMessage() + "\n" + typed(line), timeout);
    }
  }

  /// Waits until the leader knows that the home has the data.
  void awaitMarked(String volume) {
    Await.within(
        TIMEOUT,
        volume + " is marked",
        () -> inspect(volume, "{{range .Copies}}{{.Generation}}{{end}}").matches("\\d+"));
  }

  /// Asks for a standby copy, and waits until its only round has ended.
  void makeStandbyCopy(String volume) {
    var start = Instant.now();
    typed("volume update --standby 1h --max-pause 1m " + volume).ok();
    awaitStandbyCopy(volume, start);
  }

  /// Waits for a standby copy that is newer than `start`.
  void awaitStandbyCopy(String volume, Instant start) {
    Await.within(
        TIMEOUT,
        "a standby copy of " + volume,
        () -> {
          var asOf = inspect(volume, "{{if .Standby}}{{.Standby.AsOf}}{{end}}");
          return asOf.matches("2\\d{3}-.*Z") && Instant.parse(asOf).isAfter(start);
        });
  }

  /// Gives a host's copies a disk of their own, until the end of `work`.
  void withStoreOfSize(int host, String size, Runnable work) {
    var directories = "mkdir -p %s/{copies,home,tmp}".formatted(STORE);
    sh(
            host,
            "%1$s && mount -t tmpfs -o size=%2$s none %3$s && %1$s"
                .formatted(directories, size, STORE))
        .ok();
    try {
      work.run();
    } finally {
      sh(host, "umount -l " + STORE).ok();
    }
  }

  /// Starts a host that has lost its power, and its daemon.
  void boot(int host) {
    skep.host(host).start();
    startDaemon(host);
  }

  void startDaemon(int host) {
    skep.startDaemon(host);
    awaitReady();
  }

  /// Waits until the swarm has a leader, and all its nodes are ready.
  void awaitReady() {
    var socket = skep.socket(1);
    Await.within(
        TIMEOUT,
        "all nodes are ready",
        () -> {
          try {
            var nodes = socket.nodes();
            return nodes.stream().allMatch(NodeSeen::isReady)
                && nodes.stream().anyMatch(NodeSeen::isLeader);
          } catch (UncheckedIOException | IllegalStateException _) {
            return false;
          }
        });
  }

  /// Waits until the daemon of a host answers a request with all these texts.
  void awaitResponse(int host, String path, String... texts) {
    var socket = skep.socket(host);
    Await.within(
        TIMEOUT,
        "%s of h%d has %s".formatted(path, host, List.of(texts)),
        () -> {
          try {
            return Stream.of(texts).allMatch(socket.exchange("GET", path, "")::contains);
          } catch (UncheckedIOException | IllegalStateException _) {
            return false;
          }
        });
  }

  /// Makes host 1 the leader of three managers that all take part, and kills its daemon.
  void killLeader() {
    awaitLeadOfFirst();
    skep.killDaemon(1);
  }

  /// Afterwards any one of three managers can fail without an election, except host 1.
  void awaitLeadOfFirst() {
    Await.within(
        TIMEOUT,
        "host 1 leads, and all managers take part",
        () -> {
          var managers = typed("node ls --format {{.ManagerStatus}}").stdout();
          if (!managers.startsWith("Leader")) {
            typed("swarm transfer-leader " + node(1));
          }
          return managers.equals("Leader\nReachable\nReachable\n");
        });
  }
}
