package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Daemons that get 15 % of a core restart and are upgraded, and all containers stay.
@Tag("slow")
@DeletesHosts
final class SlowHostsTest {
  private static final Duration LIMIT = Duration.ofMinutes(4);

  /// Succeeds if the kernel has throttled the unit, with cgroup v1 or v2.
  private static final String IS_THROTTLED =
      """
      group=/sys/fs/cgroup/cpu$(systemctl show -P ControlGroup skep)
      [ -d "$group" ] || group=/sys/fs/cgroup$(systemctl show -P ControlGroup skep)
      grep -qx "$(systemctl show -P MainPID skep)" "$group/cgroup.procs" &&
        grep -q '^nr_throttled [1-9]' "$group/cpu.stat"
      """;

  private final Lab lab = Lab.recreate(3, "--systemd");
  private final BareHosts hosts = new BareHosts(lab);
  private List<String> containers = List.of();

  @BeforeAll
  static void requireSystemd() {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "apt install systemd");
  }

  @AfterEach
  void removeHosts() {
    Skep.scrap(lab);
  }

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void containers_stay(@TempDir Path home) {
    var operator = Operator.at(home);
    var oneManager =
        hosts.inventory().replace("manager", "worker").replaceFirst("worker", "manager");
    apply(operator, oneManager);
    operator.skep("network", "create", "app").ok();
    var create =
        "service create --name web --network app --replicas 3 -p 8080:80 -p host=app.lan,target=80 ";
    operator.skep((create + lab.image("nginx")).split(" ")).ok();
    containers = hosts.containers();
    assertThat(containers).hasSize(3);

    setQuota(15);
    restart("the only manager", 1);
    restart("a worker", 2);

    setQuota(200);
    apply(operator, hosts.inventory());
    setQuota(15);
    restart("one manager of three", 1);

    var jars = hosts.jars();
    apply(operator.upgraded(), hosts.inventory());
    assertThat(hosts.jars()).doesNotContainAnyElementsOf(jars);
    assertNothingMoved("an upgrade");
  }

  private static void apply(Operator operator, String inventory) {
    var file = operator.write("hosts.yaml", inventory).toString();
    Result.of(LIMIT.multipliedBy(3), operator.command("bootstrap", "apply", "--yes", "-f", file))
        .ok();
  }

  private void setQuota(int percent) {
    for (var host : lab.hosts()) {
      host.exec("systemctl", "set-property", "skep", "CPUQuota=" + percent + "%").ok();
    }
  }

  private void restart(String what, int number) {
    var host = lab.host(number);
    host.exec(LIMIT, "systemctl", "restart", "skep").ok();
    var hasSession =
        "until journalctl _PID=$(systemctl show -P MainPID skep) | grep -q 'session with'; do sleep 2; done";
    host.exec(LIMIT, "sh", "-c", hasSession).ok();
    host.exec("sh", "-c", IS_THROTTLED).ok();
    assertNothingMoved(what);
  }

  private void assertNothingMoved(String what) {
    var allReady = "until [ $(skep node ls | grep -c Ready) = 3 ]; do sleep 3; done";
    lab.host(1).exec(LIMIT, "sh", "-c", allReady).ok();
    for (var host : lab.hosts()) {
      assertThat(host.exec("journalctl", "-u", "skep").ok())
          .as(what)
          .doesNotContainPattern("\\w\\) is down|is stuck");
    }
    assertThat(hosts.containers()).as(what).isEqualTo(containers);
  }
}
