package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Three managers with systemd and cgroup v1, whose containers use all CPU and sync files all the
/// time. `-Dskep.busy.seconds` sets the length of the long run.
@Tag("slow")
@DeletesHosts
final class BusyHostsTest {
  private static final Duration BUSY = Duration.ofSeconds(Long.getLong("skep.busy.seconds", 600));
  private static final Duration LIMIT = Duration.ofMinutes(3);

  /// Five heartbeats, and the time of a write and of the question.
  private static final Duration NOTICED = Duration.ofSeconds(9);

  private static final String LOAD =
      """
      for i in 1 2 3 4 5 6 7 8; do while :; do :; done & done
      while :; do dd if=/dev/zero of=/load bs=1M count=32 conv=fsync 2>/dev/null || exit; done
      """;

  /// The cpu group of each kind of process, below the host's own, and its shares.
  private static final String CGROUPS =
      """
      root=$(sed -n 's/^[0-9]*:cpu\\(,cpuacct\\)\\?://p' /proc/1/cgroup); root=${root%/init.scope}
      show() {
        group=$(sed -n 's/^[0-9]*:cpu\\(,cpuacct\\)\\?://p' "/proc/$2/cgroup"); group=${group#"$root"/}
        echo "$1 ${group%%/*} $(cat "/sys/fs/cgroup/cpu$root/${group%%/*}/cpu.shares")"
      }
      show daemon "$(systemctl show -P MainPID skep)"
      show proxy "$(pgrep -f '[s]kep.Main __proxy')"
      show engine "$(systemctl show -P MainPID docker)"
      show container "$(docker inspect -f '{{.State.Pid}}' "$(docker ps -q | head -1)")"
      for pid in $(pgrep -f '[s]kep.Main __train daemon'); do show training "$pid"; done
      """;

  private final Lab lab = Lab.recreate(3, "--systemd");
  private final BareHosts hosts = new BareHosts(lab);

  @BeforeAll
  static void requireSystemdAndCgroupV1() {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "apt install systemd");
    assumeTrue(Files.exists(Path.of("/sys/fs/cgroup/cpu/cpu.shares")), "needs cgroup v1");
  }

  @AfterEach
  void removeHosts() {
    Skep.scrap(lab);
  }

  @Test
  void a_busy_host_is_not_dead_and_a_dead_one_is_noticed(@TempDir Path home) {
    keepBusy(home, Duration.ofMinutes(2));
  }

  @Test
  @Tag("long")
  @Timeout(value = 60, unit = TimeUnit.MINUTES)
  void the_same_for_ten_minutes(@TempDir Path home) {
    keepBusy(home, BUSY);
  }

  private void keepBusy(Path home, Duration length) {
    var operator = Operator.at(home);
    var inventory = operator.write("hosts.yaml", hosts.inventory()).toString();
    operator.skep("bootstrap", "apply", "--yes", "-f", inventory).ok();
    var image = lab.image("nginx");
    skep(1, "service create --name web --replicas 3 -p 8080:80 " + image).ok();
    var before = logs();

    skep(
            1,
            "service create --name load --mode global --entrypoint sh %s -c '%s'"
                .formatted(image, LOAD))
        .ok();
    var failures = new ArrayList<String>();
    long end = System.nanoTime() + length.toNanos();
    for (int round = 0; System.nanoTime() - end < 0; round++) {
      int number = round % 3 + 1;
      if (round < 6) {
        assertPriorities(lab.host(number));
      }
      for (var line : commands(round)) {
        long start = System.nanoTime();
        var result = skep(number, line);
        System.out.printf(
            "%5d ms, exit %d, m%d: skep %s%n",
            since(start).toMillis(), result.exit(), number, line);
        if (result.exit() != 0) {
          failures.add("m%d: skep %s: %s".formatted(number, line, result.stderr()));
        }
      }
    }

    var after = logs();
    for (int i = 0; i < after.size(); i++) {
      after
          .get(i)
          .substring(before.get(i).length())
          .lines()
          .filter(line -> line.matches(".*(in term \\d|\\) is down|is stuck|no session).*"))
          .forEach(failures::add);
    }
    System.out.println("failures, elections and lost sessions: " + failures);
    assertThat(failures).isEmpty();
    assertThat(skep(1, "service ps load --format '{{.CurrentState}}'").ok().lines())
        .hasSize(3)
        .allMatch(state -> state.startsWith("Running"));
    assertDeathIsNoticed();
  }

  private static List<String> commands(int round) {
    return List.of(
        "node ls",
        "swarm status",
        "service update --detach --label-add round=%d web".formatted(round),
        "service logs --tail 1 web",
        "service scale web=" + (4 - round % 2));
  }

  private static void assertPriorities(Host host) {
    var groups = host.exec(LIMIT, "sh", "-ec", CGROUPS).stdout();
    System.out.println(groups);
    assertThat(groups)
        .contains("daemon skep.service 10240", "engine system.slice 1024", "container docker 1024")
        .containsPattern("proxy skep-proxy-\\S+ 5120")
        .doesNotContain("training skep.service");
  }

  /// Under the same load. The question runs in the daemon, so it takes no time of its own.
  private void assertDeathIsNoticed() {
    var isLeader =
        skep(3, "node ls").ok().lines().anyMatch(row -> row.matches(".* \\* .* Leader .*"));
    int victim = isLeader ? 2 : 3;
    lab.host(victim).kill();
    long died = System.nanoTime();
    var isDown = "until skep node ls | grep -q ' Down '; do sleep 0.2; done";
    lab.host(1).exec(LIMIT, "sh", "-c", isDown).ok();
    var noticed = since(died);
    System.out.printf("m%d was Down after %d ms%n", victim, noticed.toMillis());
    assertThat(noticed).isLessThan(NOTICED);
  }

  /// By ssh, so that the command has the cgroup of an operator's.
  private Result skep(int number, String line) {
    return Lab.run(LIMIT, List.of("ssh", lab.host(number).name(), "skep " + line));
  }

  private List<String> logs() {
    return lab.hosts().stream()
        .map(host -> host.exec(LIMIT, "journalctl", "-u", "skep").ok())
        .toList();
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }
}
