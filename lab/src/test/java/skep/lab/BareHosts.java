package skep.lab;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/// New hosts without skep, for a test that installs it. Closing deletes them.
record BareHosts(Lab lab) implements AutoCloseable {
  /// Where a host has the cgroups in which its launcher would have trained the daemon's AOT cache.
  static final String TRAINING_CGROUPS = "/run/lab-training";

  /// The launcher of every release trains its AOT caches through `nice`. That costs more CPU time
  /// than the caches save in a test, so this `nice` refuses it.
  private static final String SPARE_TRAINING =
      """
      cat >/usr/local/bin/nice <<'END'
      #!/bin/sh
      case $* in *'__train daemon') cat /proc/self/cgroup >%s ;; esac
      case $* in *__train*) exit 1 ;; esac
      exec /usr/bin/nice "$@"
      END
      chmod 755 /usr/local/bin/nice
      sync -f /
      """
          .formatted(TRAINING_CGROUPS);

  /// Takes WireGuard's programs away, and gives the host an `apt-get` that installs what is in
  /// `/var/packages`.
  static final String WITHOUT_WIREGUARD =
      """
      mkdir -p /var/packages
      mv /usr/bin/wg /usr/bin/wireguard-go /var/packages
      cat >/usr/bin/apt-get <<'END'
      #!/bin/sh -e
      case $* in
        *wireguard-tools*) cp /var/packages/wg /usr/bin ;;
        *wireguard-go*) cp /var/packages/wireguard-go /usr/bin ;;
        *nftables*) cp /var/packages/nft /usr/sbin ;;
      esac
      sync -f /usr
      END
      """;

  /// Everything that a node adds to its host's kernel and Engine, and skep's own directory.
  private static final String LEFTOVERS =
      """
      { nft list tables; iptables -S; ip rule; ip route show table all; ip -o link; ip netns; ls /opt; } |
        grep -E 'skep|sk[xl]?-|0x5ce|23786|198[.]18[.]'
      docker ps -aq --filter label=skep.swarm.id
      docker network ls -q --filter label=skep.network.id
      """;

  static BareHosts three() {
    return many(3);
  }

  /// @param options of `lab up`
  static BareHosts many(int count, String... options) {
    var lab = Lab.recreate(count, options);
    lab.hosts().forEach(BareHosts::spareTraining);
    return new BareHosts(lab);
  }

  /// Keeps the launcher on `host` from training AOT caches.
  static void spareTraining(Host host) {
    host.exec("sh", "-ec", SPARE_TRAINING).ok();
  }

  static BareHosts withSystemd(int count) {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "apt install systemd");
    return many(count, "--systemd");
  }

  Host host(int number) {
    return lab.host(number);
  }

  /// Runs a shell script on a host, and returns its output. Every command in it must succeed.
  String sh(int number, String script) {
    return host(number).exec("sh", "-ec", script).ok();
  }

  /// Waits until a shell command succeeds on a host.
  void await(int number, String condition) {
    Await.within(
        Duration.ofMinutes(2),
        "on h%d: %s".formatted(number, condition),
        () -> host(number).exec("sh", "-c", condition).exit() == 0);
  }

  /// Installs a jar and its launcher by hand.
  void install(int number, Path jar) {
    host(number).install(jar, "/usr/local/lib/skep.jar");
    host(number).install(Skep.launcherOf(jar), "/usr/local/bin/skep");
  }

  /// `root@ADDRESS`
  String login(int number) {
    return "root@" + host(number).address();
  }

  /// An inventory of the hosts as managers m1, m2, ... of the swarm `lab`.
  String inventory() {
    return inventory(lab.hosts().size());
  }

  /// The same with workers after the first `managers` hosts.
  String inventory(int managers) {
    var text = new StringBuilder("cluster: lab\nssh: {user: root}\nhosts:\n");
    for (int number = 1; number <= lab.hosts().size(); number++) {
      text.append(
          "  - {name: m%d, address: %s, role: %s}\n"
              .formatted(
                  number, host(number).address(), number <= managers ? "manager" : "worker"));
    }
    return text.toString();
  }

  /// Full ids of all running containers, with their hosts.
  List<String> containers() {
    return lab.hosts().stream()
        .flatMap(host ->
            host.exec("docker", "ps", "-q", "--no-trunc")
                .ok()
                .lines()
                .map(id -> host.name() + " " + id))
        .sorted()
        .toList();
  }

  /// What each host's processes were started with, and what its daemon wrote.
  String traces() {
    return lab.hosts().stream()
        .map(host -> host.exec("sh", "-c", "cat /proc/[0-9]*/cmdline /var/log/skep.log").stdout())
        .collect(Collectors.joining());
  }

  /// What is there of skep on a host; empty after a reset.
  String leftovers(int number) {
    return host(number).exec("sh", "-c", LEFTOVERS).ok();
  }

  /// The process id of each host's daemon.
  List<String> daemons() {
    return lab.hosts().stream()
        .map(host -> host.exec("sh", "-c", "echo " + Skep.DAEMON).ok())
        .toList();
  }

  /// The jar that each host's daemon runs.
  List<String> jars() {
    return lab.hosts().stream()
        .map(
            host -> host.exec("sh", "-c", "tr '\\0' '\\n' </proc/" + Skep.DAEMON + "/cmdline").ok())
        .map(words -> words.lines().filter(word -> word.endsWith(".jar")).findFirst().orElse(""))
        .toList();
  }

  @Override
  public void close() {
    Skep.scrap(lab);
  }
}
