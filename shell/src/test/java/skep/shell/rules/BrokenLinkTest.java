package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Obeys;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.health.ProblemKind;

/// The managers are node1, which leads, node2 and node3. The worker is node4.
final class BrokenLinkTest {
  private static final String[] HARMFUL = {
    "volume promote",
    "swarm recover",
    "force-new",
    "bootstrap replace",
    "node rm",
    "--empty",
    "gone for good",
    "0 more",
    "systemctl restart"
  };

  @TempDir private Path directory;
  private ObeyedSwarm shop;
  private VirtualSwarm swarm;

  private void databaseOn(int node) throws IOException {
    InProcessCopier.requirePrograms();
    swarm = VirtualSwarm.withImpatient(3, "manager", "manager", "worker");
    shop = new ObeyedSwarm(directory, swarm);
    shop.skep("volume create --node node%d shop_data".formatted(node)).exits(0);
    shop.project.compose(
        "services: {db: {<<: *base, volumes: ['data:/data']}}\nvolumes: {data: {}}");
    shop.skep("up").exits(0);
    shop.skep("volume update --standby 1h shop_data").exits(0);
    swarm.await(
        "a standby copy", () -> on(1, "volume inspect --pretty shop_data").contains(" old;"));
    swarm.pass(Duration.ofSeconds(15));
  }

  @AfterEach
  void close() throws IOException {
    if (shop != null) {
      shop.close();
    }
  }

  private String on(int node, String line) {
    var run =
        swarm.skep(
            Map.of("HOME", "/nowhere", "PWD", shop.project.path().toString()),
            swarm.client(node),
            line);
    return run.out() + run.err();
  }

  @Obeys("link-broken")
  @Test
  void every_manager_names_the_link_and_a_new_leader_gets_around_it() throws IOException {
    databaseOn(3);
    var tasks = on(1, "service ps -q shop_db");
    swarm.breakLink(1, 3);
    swarm.pass(Duration.ofSeconds(40));

    var link = "the link between node1 and node3 is broken";
    for (int node = 1; node <= 3; node++) {
      var fix = (node == 3 ? "on node2: " : "") + "skep swarm transfer-leader node2";
      assertThat(on(node, "swarm status")).contains(link, fix).doesNotContain(HARMFUL);
    }
    assertThat(on(2, "doctor")).contains(link, "transfer-leader node2").doesNotContain(HARMFUL);
    shop.skep(shop.printed("status", "swarm transfer-leader")).exits(0);
    swarm.pass(Duration.ofSeconds(30));

    assertThat(shop.problems()).noneMatch(problem -> problem.isError());
    assertThat(on(2, "service ps -q shop_db")).isEqualTo(tasks);
    for (int node = 1; node <= 3; node++) {
      assertThat(on(node, "swarm status"))
          .contains("DEGRADED  3/3 managers, can lose 0", link, "firewalls")
          .doesNotContain("transfer-leader", "cannot run");
    }
    assertThat(on(1, "node demote node2")).contains("cannot demote node2 while " + link);
    swarm.repairLinks();
    swarm.pass(Duration.ofSeconds(2));
    assertThat(on(1, "swarm status")).contains("HEALTHY  3/3 managers, can lose 1");
  }

  @Test
  void a_rehearsal_does_not_rely_on_a_broken_link() throws IOException {
    databaseOn(3);
    swarm.breakLink(1, 3);
    swarm.pass(Duration.ofSeconds(40));

    assertThat(on(2, "rehearse node3"))
        .contains("DOWN       shop_db", "node3 still runs behind a broken link")
        .doesNotContain("Short already", "Down already");
    assertThat(on(2, "rehearse --only hosts")).containsPattern("node3 +DOWN +shop_db");
    for (int node = 1; node <= 3; node++) {
      assertThat(on(node, "rehearse node1")).contains("holds: 2 of 3 managers left");
      assertThat(on(node, "rehearse node2")).contains("a broken link separates them");
      assertThat(on(node, "rehearse node3"))
          .contains("holds: 2 of 3 managers left")
          .containsPattern("standby copy on node\\d, [5-9]\\ds old");
    }

    shop.skep("swarm transfer-leader node2").exits(0);
    swarm.pass(Duration.ofSeconds(30));

    for (int node = 1; node <= 3; node++) {
      assertThat(on(node, "swarm status")).contains("can lose 0");
      assertThat(on(node, "rehearse node2"))
          .contains("NO QUORUM  2 of 3 managers left, 2 needed: a broken link separates them");
      assertThat(on(node, "rehearse node1")).contains("holds: 2 of 3 managers left");
    }
    shop.skep("rehearse --only hosts --fail-on quorum").exits(1);
    swarm.repairLinks();
    swarm.pass(Duration.ofSeconds(2));
    shop.skep("rehearse --only hosts --fail-on quorum").exits(0);
  }

  @Test
  void a_database_behind_a_broken_link_is_not_called_down() throws IOException {
    databaseOn(3);
    swarm.breakLink(1, 3);
    swarm.pass(Duration.ofSeconds(40));

    for (var line :
        List.of("status", "why db", "doctor", "volume ls", "volume inspect --pretty shop_data")) {
      assertThat(on(2, line))
          .contains("behind a broken link", "the leader cannot see its state")
          .doesNotContain("which is down", "waits for", "tasks run");
    }
    assertThat(on(2, "service ps --no-trunc shop_db")).doesNotContain("which is down");
    assertThat(on(2, "service ls")).contains("0/1");
    assertThat(on(2, "volume ls --format json"))
        .contains(
            "\"UNAVAILABLE\"", "volume shop_data is on node3, which runs behind a broken link");
    shop.skep("status").exits(1);
  }

  private void isolate(int node) {
    IntStream.rangeClosed(1, 4).filter(it -> it != node).forEach(it -> swarm.breakLink(it, node));
  }

  private void assertHarmlessAdvice(int node) {
    for (var line :
        List.of(
            "status",
            "why db",
            "service ps --no-trunc shop_db",
            "volume inspect --pretty shop_data")) {
      assertThat(on(node, line)).doesNotContain(HARMFUL);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void a_copy_is_promoted_only_when_no_manager_reaches_the_home(int home) throws IOException {
    databaseOn(home);
    swarm.breakLink(1, home);
    swarm.await("the home is down", () -> on(1, "node ls").contains("Down"));
    for (int i = 0; i < 20; i++) {
      assertThat(on(1, "volume promote --confirm shop_data shop_data"))
          .contains("may be writing", "still reaches node" + home);
      swarm.pass(Duration.ofSeconds(3));
    }
    assertHarmlessAdvice(2);
    assertThat(shop.await(ProblemKind.NODE_DOWN).steps()).isEmpty();
    assertThat(shop.printed("status", "swarm transfer-leader")).matches(".* node[23]");

    assertThat(on(1, "volume home shop_data node1 --empty --confirm shop_data"))
        .contains("may be writing");
    assertThat(on(1, "node rm node" + home)).contains("still runs behind a broken link");

    isolate(home);
    swarm.pass(Duration.ofSeconds(35));

    assertThat(on(1, "service ps --no-trunc shop_db")).contains("if it is gone for good");
    shop.skep(shop.printed("status", "volume promote")).exits(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void a_host_that_vanishes_and_returns_has_no_broken_link(int node) throws IOException {
    swarm = new VirtualSwarm("manager", "manager", "worker");
    shop = new ObeyedSwarm(directory, swarm);
    swarm.pass(Duration.ofSeconds(15));
    isolate(node);
    for (int second = 0; second < 40; second++) {
      if (second == 20) {
        swarm.repairLinks();
      }
      swarm.pass(Duration.ofSeconds(1));
      assertThat(on(1, "swarm status")).doesNotContain("link");
    }
  }
}
