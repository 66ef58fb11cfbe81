package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Orders of certificates whose leader is killed. The CA has carried out a request each time, and
/// the leader has not got the response.
@Tag("slow")
final class OrderFailoverTest {
  private static final Duration ORDERED = Duration.ofMinutes(2);
  private static final int PROXY_PORT = 14_001;

  /// Names lead to a worker, whose daemon stays.
  private static final int WORKER = 4;

  /// @param request a pattern for `acme-proxy.py`
  private record Stage(String name, String request) {
    String host() {
      return name + ".test.example.com";
    }
  }

  private static final List<Stage> STAGES =
      List.of(
          new Stage("account", "/sign-me-up"),
          new Stage("ordered", "/order-plz"),
          new Stage("authorization", "/authZ/"),
          new Stage("stored", "/chalZ/.* read"),
          new Stage("asked", "/chalZ/.* write"),
          new Stage("finalized", "/finalize-order/"),
          new Stage("issued", "/certZ/"));

  @Test
  void a_leader_that_is_killed_in_any_state_of_an_order_leaves_one_order() {
    var skep = Skep.onFreshHosts(WORKER);
    skep.form("manager", "manager", "worker");
    var names = STAGES.stream().map(Stage::host).toList();
    var ca = LabCa.start(skep, WORKER, Duration.ofDays(1), names);
    skep.host(1).install(Path.of("src/test/resources/https/acme-proxy.py"), "/root/acme-proxy.py");
    skep.shell(1, "setsid python3 /root/acme-proxy.py >/tmp/proxy.log 2>&1 </dev/null &").ok();
    ca.useAt(PROXY_PORT);
    skep.typed(1, "service create --name web -p web.lan:80/http " + skep.image("nginx")).ok();

    for (var stage : STAGES) {
      long before = ca.orders();
      int leader = skep.leader();
      skep.shell(1, "rm -f /tmp/held; echo '%s' >/tmp/hold".formatted(stage.request())).ok();
      skep.typed(1, "service update -d --publish-add %s:80/https web".formatted(stage.host())).ok();
      Await.within(
          ORDERED,
          "the order is at " + stage,
          () -> skep.shell(1, "test -e /tmp/held").exit() == 0);

      long killed = System.nanoTime();
      skep.killDaemon(leader);

      Await.within(
          ORDERED, "HTTPS after " + stage, () -> ca.https(WORKER, stage.host()).exit() == 0);
      System.out.printf(
          "%s: HTTPS %d ms after the kill%n",
          stage.name(), (System.nanoTime() - killed) / 1_000_000);
      assertThat(ca.orders()).as(stage.name()).isEqualTo(before + 1);
      skep.startDaemon(leader);
      Await.within(
          ORDERED, "the old leader has it", () -> ca.https(leader, stage.host()).exit() == 0);
    }
  }
}
