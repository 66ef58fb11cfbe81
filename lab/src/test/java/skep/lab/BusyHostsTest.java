package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Slow is not dead: daemons that get 15 % of a core are upgraded and restart, and then containers
/// use all CPU and sync files. No node is Down and no container is replaced. The test saturates the
/// machine, for as long as `-Dskep.busy.seconds` says.
@Tag("slow")
@Isolated("it loads all cores")
@OrderedSteps
final class BusyHostsTest {
  private static final Duration BUSY = Duration.ofSeconds(Long.getLong("skep.busy.seconds", 30));
  private static final Duration LIMIT = Duration.ofMinutes(4);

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
      """;

  /// Succeeds if the kernel has throttled the unit, with cgroup v1 or v2.
  private static final String IS_THROTTLED =
      """
      group=/sys/fs/cgroup/cpu$(systemctl show -P ControlGroup skep)
      [ -d "$group" ] || group=/sys/fs/cgroup$(systemctl show -P ControlGroup skep)
      grep -qx "$(systemctl show -P MainPID skep)" "$group/cgroup.procs"
      grep -q '^nr_throttled [1-9]' "$group/cpu.stat"
      """;

  @AutoClose private final BareHosts hosts = BareHosts.withSystemd(3);

  @AutoClose("disconnect")
  private Operator operator;

  private List<String> containers;

  @BeforeAll
  void bootstrap(@TempDir Path home) {
    operator = Operator.at(home);
    apply(1);
    operator.type("network create app").ok();
    var create = "service create --name web --network app --replicas 3 --update-monitor 1ms";
    operator
        .type(create + " -p 8080:80 -p host=app.lan,target=80 " + hosts.lab().image("nginx"))
        .ok();
    containers = hosts.containers();
    assertThat(containers).hasSize(3);
  }

  @Test
  @Order(1)
  void a_slow_worker_and_a_slow_only_manager_are_upgraded() {
    var jars = hosts.jars();
    List.of(1, 2).forEach(number -> setQuota(number, 15));
    operator = operator.upgraded();

    apply(1);

    assertThat(hosts.jars()).doesNotContainAnyElementsOf(jars);
    assertNothingMoved(List.of(1, 2));
  }

  @Test
  @Order(2)
  void a_slow_leader_of_three_managers_restarts() {
    apply(3);
    setQuota(1, 15);

    hosts.host(1).exec(LIMIT, "systemctl", "restart", "skep").ok();

    hosts.await(1, "journalctl _PID=$(systemctl show -P MainPID skep) | grep 'session with'");
    assertNothingMoved(List.of(1));
  }

  @Test
  @Order(3)
  void a_busy_host_is_not_dead_and_a_dead_one_is_noticed() {
    assumeTrue(Files.exists(Path.of("/sys/fs/cgroup/cpu/cpu.shares")), "needs cgroup v1");
    assertPriorities();
    var before = logs();

    skep(
            1,
            "service create --name load --mode global --entrypoint sh %s -c '%s'"
                .formatted(hosts.lab().image("nginx"), LOAD))
        .ok();
    var failures = new ArrayList<String>();
    long end = System.nanoTime() + BUSY.toNanos();
    for (int round = 0; System.nanoTime() - end < 0; round++) {
      int number = round % 3 + 1;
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
    assertThat(failures).as("failures, elections and lost sessions").isEmpty();
    assertThat(skep(1, "service ps load --format '{{.CurrentState}}'").ok().lines())
        .hasSize(3)
        .allMatch(state -> state.startsWith("Running"));
    assertDeathIsNoticed();
  }

  private void apply(int managers) {
    var file = operator.write("hosts.yaml", hosts.inventory(managers)).toString();
    Result.of(LIMIT.multipliedBy(2), operator.command("bootstrap", "apply", "--yes", "-f", file))
        .ok();
  }

  private void setQuota(int number, int percent) {
    hosts.sh(number, "systemctl set-property skep CPUQuota=" + percent + "%");
  }

  /// Also gives the throttled daemons their CPU back.
  private void assertNothingMoved(List<Integer> throttled) {
    for (int number : throttled) {
      hosts.sh(number, IS_THROTTLED);
      setQuota(number, 1000);
    }
    hosts.await(1, "skep swarm status | grep HEALTHY");
    assertThat(String.join("\n", logs())).doesNotContainPattern("\\w\\) is down|is stuck");
    assertThat(hosts.containers()).isEqualTo(containers);
  }

  private static List<String> commands(int round) {
    return List.of(
        "node ls",
        "swarm status",
        "service update --detach --label-add round=%d web".formatted(round),
        "service logs --tail 1 web",
        "service scale web=" + (4 - round % 2));
  }

  private void assertPriorities() {
    assertThat(hosts.sh(3, CGROUPS))
        .contains("daemon skep.service 10240", "engine system.slice 1024", "container docker 1024")
        .containsPattern("proxy skep-proxy-\\S+ 5120");
    hosts.await(3, "test -s " + BareHosts.TRAINING_CGROUPS);
    assertThat(hosts.sh(3, "cat " + BareHosts.TRAINING_CGROUPS)).doesNotContain("skep.service");
  }

  /// Under the same load. The question runs in the daemon, so it takes no time of its own.
  private void assertDeathIsNoticed() {
    var isLeader =
        skep(3, "node ls").ok().lines().anyMatch(row -> row.matches(".* \\* .* Leader .*"));
    int victim = isLeader ? 2 : 3;
    hosts.host(victim).kill();
    long died = System.nanoTime();
    var isDown = "until skep node ls | grep -q ' Down '; do sleep 0.2; done";
    hosts.host(1).exec(LIMIT, "sh", "-c", isDown).ok();
    var noticed = since(died);
    System.out.printf("m%d was Down after %d ms%n", victim, noticed.toMillis());
    assertThat(noticed).isLessThan(NOTICED);
  }

  /// By ssh, so that the command has the cgroup of an operator's.
  private Result skep(int number, String line) {
    return Lab.run(LIMIT, List.of("ssh", hosts.host(number).name(), "skep " + line));
  }

  private List<String> logs() {
    return hosts.lab().hosts().stream()
        .map(host -> host.exec(LIMIT, "journalctl", "-u", "skep").ok())
        .toList();
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }
}
