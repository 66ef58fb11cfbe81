package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DataSwarm.TIMEOUT;
import static skep.lab.DataSwarm.dataOf;
import static skep.lab.DataSwarm.node;

import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.testing.Obeys;

/// Host 4 starts with a snapshot of host 3, which is a manager and the home of a volume. The test
/// then does what `skep doctor` says.
@Tag("slow")
final class HostCopyTest {
  private static final String ROWS = dataOf("data") + "/rows";

  private final Skep skep = Skep.onFreshHosts(4);
  private final DataSwarm swarm = new DataSwarm(skep);

  @AfterEach
  void scrap() {
    Skep.scrap(skep.lab());
  }

  @Obeys("host-copied")
  @Test
  void a_copy_of_a_manager_is_refused_until_it_is_made_a_new_node() {
    skep.form("manager", "manager");
    swarm.typed("volume create --node %s data".formatted(node(3))).ok();
    swarm
        .typed(
            "service create --name db -p 8080:80 --mount src=data,dst=/data " + skep.image("nginx"))
        .ok();
    swarm.awaitMarked("data");
    swarm.in(3, "db", "echo old >/data/rows").ok();
    snapshot();
    swarm.in(3, "db", "echo new >/data/rows").ok();
    var container = skep.containers(3, "db");
    var nodes = nodes();
    int leader = skep.leader();

    try (var client = ShellLoop.start(skep.host(1), "curl -sSm 5 localhost:8080; sleep 0.05")) {
      skep.startDaemon(4);
      var key = "ip netns exec skep wg show skepwg public-key";
      var original = swarm.sh(3, key).ok();
      Await.within(
          TIMEOUT,
          "the copy has built the node's tunnel",
          () -> swarm.sh(4, key).stdout().contains(original));
      swarm.awaitOutput("doctor", "swarm leave");
      int served = client.lines().size();
      Await.within(TIMEOUT, "more requests", () -> client.lines().size() > served + 50);
      assertThat(client.stop()).allMatch(line -> line.startsWith("this is"));
      assertThat(swarm.sh(1, "ip netns exec skep wg show skepwg endpoints").ok())
          .doesNotContain(skep.host(4).address());
    }
    var problem = swarm.typed("doctor").stdout();
    assertThat(problem).contains(skep.host(3).address(), skep.host(4).address());
    assertThat(skep.typed(4, "doctor").stdout()).contains("refused as a copy of node " + node(3));
    assertThat(skep.typed(4, "node update --label-add a=b " + node(3)).exit()).isNotZero();
    assertThat(nodes()).isEqualTo(nodes);
    assertThat(skep.leader()).isEqualTo(leader);
    assertThat(swarm.typed("exec db cat /data/rows").ok()).isEqualTo("new");
    assertThat(skep.running("db", 4)).isZero();

    swarm.sh(4, found(problem, "skep swarm leave[ a-z-]*force")).ok();
    var join = swarm.sh(1, found(problem, "skep swarm join-token worker")).ok();
    swarm.sh(4, found(join, "skep swarm join .*")).ok();

    assertThat(nodes().lines()).hasSize(4).containsAll(nodes.lines().toList());
    assertThat(swarm.sh(4, "cat /var/lib/skep/host-id").ok())
        .isNotEqualTo(swarm.sh(3, "cat /var/lib/skep/host-id").ok());
    Await.within(
        TIMEOUT, "the problem ends", () -> !swarm.typed("doctor").stdout().contains("swarm leave"));
    assertThat(skep.containers(3, "db")).isEqualTo(container);
    assertThat(swarm.sh(4, "cat " + ROWS).ok()).isEqualTo("old");

    swarm.sh(1, found(problem, "skep volume home data") + " --confirm data " + node(4)).ok();
    Await.within(TIMEOUT, "db runs on h4", () -> skep.running("db", 4) == 1);
    assertThat(swarm.in(4, "db", "cat /data/rows").ok()).isEqualTo("old");
    assertThat(swarm.sh(3, "cat " + ROWS).ok()).isEqualTo("new");
  }

  private void snapshot() {
    skep.pauseDaemon(3);
    var archive = "tar -cf /root/disk.tar --sparse -C /var/lib skep docker/volumes/data";
    var result = swarm.sh(3, archive);
    skep.resumeDaemon(3);
    result.ok();
    skep.host(4).install(skep.host(3).root().resolve("root/disk.tar"), "/root/disk.tar");
    swarm.sh(4, "docker volume create data && tar -xf /root/disk.tar -C /var/lib").ok();
  }

  private String nodes() {
    var format =
        "{{.ID}} {{.Description.Hostname}} {{.Status.State}} {{.Status.Addr}}"
            + "{{with .ManagerStatus}} {{.Addr}} {{.Reachability}}{{end}}";
    return swarm.typed("node inspect -f '%s' $(skep node ls -q)".formatted(format)).ok();
  }

  private static String found(String text, String pattern) {
    assertThat(text).containsPattern(pattern);
    return Pattern.compile(pattern).matcher(text).results().findFirst().orElseThrow().group();
  }
}
