package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.UserError;
import skep.shell.ClientApi;
import skep.shell.Run;
import skep.shell.bootstrap.ClusterSwarm.Shape;
import skep.shell.waits.ClusterWaits;

/// What the commands do and say about a cluster, one case for each rule.
@SuppressWarnings("NullAway.Init") // set at the start of each test
final class ClusterMembersTest {
  private static final String DOWN = "is on node2, which is down";

  @TempDir private Path directory;
  private ClusterSwarm db;

  private void start(Shape shape, int workers) throws IOException {
    db = new ClusterSwarm(directory, shape, workers);
    db.write(1, "idle");
    db.skep("up").exits(0);
  }

  @AfterEach
  void close() throws IOException {
    if (db != null) {
      db.close();
    }
  }

  private void kill(int node) {
    db.cutPower(node);
    db.skep("node wait --for down node" + node).exits(0);
  }

  private List<String> addresses() {
    return db.members().stream()
        .map(it -> it.task().networks().getFirst().addresses().getFirst())
        .toList();
  }

  private void pass(int seconds) {
    db.swarm.pass(Duration.ofSeconds(seconds));
  }

  @Test
  void while_a_host_is_dead_nothing_stops_the_others_and_all_goes_on_when_it_is_back()
      throws IOException {
    start(Shape.REPLICAS, 3);
    var addresses = addresses();
    kill(2);
    var others = db.members();
    var task = others.getFirst().task().name();

    db.write(2, "idle");
    var up = db.skep("up --timeout 30s").exits(5);
    assertThat(up.out()).contains("the previous version keeps running", DOWN);
    var drain = db.skep("node drain node3 --wait --deadline 20s").exits(5);
    var restart = db.skep("restart " + task).exits(4);
    assertThat(List.of(up, drain, restart))
        .allSatisfy(run ->
            assertThat(run.err())
                .contains(DOWN, "skep bootstrap replace node2", "--ignore-clusters"));
    db.skep("node activate node3").exits(0);
    assertThatThrownBy(() -> db.reboot(3, false, () -> {}))
        .hasMessageContaining(DOWN)
        .isInstanceOfSatisfying(
            UserError.class,
            error -> {
              assertThat(error.exit()).isEqualTo(Exit.TIMED_OUT);
              assertThat(error.hint()).contains("--ignore-clusters");
            });
    assertThat(db.members()).isEqualTo(others);

    db.swarm.startDaemon(2);
    db.skep("up").exits(0);
    assertThat(db.versions()).containsExactly("2", "2", "2");
    assertThat(addresses()).isEqualTo(addresses);
    assertThat(db.violations).isEmpty();
  }

  @Test
  void a_host_that_is_back_before_it_was_down_counts_only_after_its_report() throws IOException {
    start(Shape.NAMED, 3);
    db.cutPower(4);
    pass(1);
    db.write(2, "idle");
    db.skep("up --no-wait").exits(0);
    pass(8);
    assertThat(db.skep("node ls").out()).contains("Disconnected");

    db.swarm.startDaemon(4);
    db.skep("up").exits(0);

    assertThat(db.violations).isEmpty();
  }

  @Test
  void a_member_keeps_its_address_when_its_host_is_shut_down() throws Exception {
    start(Shape.REPLICAS, 3);
    var addresses = addresses();

    db.reboot(3, false, () -> {});

    db.awaitHealthy();
    assertThat(addresses()).isEqualTo(addresses);
  }

  @Test
  void the_flag_goes_on_one_member_at_a_time_and_only_for_its_own_command() throws IOException {
    start(Shape.REPLICAS, 3);
    kill(2);
    var fewest = new AtomicInteger(2);
    for (int node : List.of(3, 4)) {
      db.swarm
          .engine(node)
          .beforeStop(_ ->
              fewest.accumulateAndGet(
                  (int) db.members().stream().filter(ScriptedContainer::isHealthy).count(),
                  Math::min));
    }

    db.write(2, "idle");
    db.skep("up --ignore-clusters").exits(0);
    assertThat(db.versions()).containsExactly("2", "2");
    db.skep("restart -d --ignore-clusters " + db.members().getFirst().task().name()).exits(0);
    pass(20);
    assertThat(fewest).hasValue(2);

    db.skep("node drain node3").exits(0);
    pass(20);
    assertThat(db.on(3)).hasSize(1);
    db.skep("node drain node3 --wait --ignore-clusters").exits(0);
    assertThat(db.on(3)).isEmpty();
  }

  @Test
  void a_dependent_waits_for_a_healthy_majority_but_not_for_a_dead_host() throws IOException {
    start(Shape.REPLICAS, 3);
    kill(2);
    var web =
        """
        services:
          web:
            image: registry.test/web
            command: idle
            depends_on: {pg: {condition: service_healthy}}
            deploy: {placement: {constraints: [node.role==manager]}}
        """;
    db.write(1, "idle", "skep.cluster: pg", text -> text.replace("services:\n", web));
    var sick = db.members().getFirst();
    db.sicken(sick);
    pass(10);

    db.skep("up --no-wait").exits(0);
    pass(20);
    assertThat(db.on(1)).isEmpty();
    sick.run("healthy");
    pass(20);
    assertThat(db.on(1)).hasSize(1);
  }

  @Test
  void without_a_majority_nothing_is_restarted_but_a_fix_gets_through() throws IOException {
    start(Shape.NAMED, 3);
    var sick = db.members();
    sick.forEach(db::sicken);
    pass(60);
    assertThat(db.members()).isEqualTo(sick);
    assertThat(db.skep("status").out())
        .contains("0 of 3 members are healthy, which is no majority");

    db.swarm.engine(4).refuseStarts("broken");
    sick.getLast().run("exit 1");
    pass(20);
    db.swarm.engine(4).refuseStarts("");
    var seen = new ArrayList<String>();
    for (int node : List.of(2, 3)) {
      db.swarm
          .engine(node)
          .beforeStop(_ -> seen.add(db.versions().stream().sorted().toList().toString()));
    }
    db.write(2, "idle");
    db.skep("up").exits(0);

    assertThat(seen).containsExactly("[1, 1, 2]", "[1, 2, 2]");
    var one = db.members().getFirst();
    db.sicken(one);
    pass(60);
    assertThat(db.members()).hasSize(3).doesNotContain(one);
  }

  @Test
  void a_release_that_breaks_one_named_member_fails_and_leaves_the_others() throws IOException {
    start(Shape.NAMED, 3);

    db.write(2, "exit 1");
    db.skep("up").exits(1);

    assertThat(db.versions()).containsExactly("1", "1");
    db.skep("rollback --yes").exits(0);
    assertThat(db.versions()).containsExactly("1", "1", "1");
    db.skep("stop pg1").exits(0);
    assertThat(db.skep("restart pg2.1").exits(4).err())
        .contains("db_pg1.1 is stopped", "skep start db_pg1");
    assertThat(db.violations).isEmpty();
  }

  @Test
  void an_automatic_rollback_to_a_version_without_the_label_stops_one_member() throws IOException {
    UnaryOperator<String> rollsBack =
        text -> text.replace("deploy: {", "deploy: {update_config: {failure_action: rollback}, ");
    db = new ClusterSwarm(directory, Shape.NAMED, 3);
    db.write(1, "idle");
    db.skep("up").exits(0);
    db.write(1, "idle", "", rollsBack);
    db.skep("up").exits(0);

    db.write(2, "exit 1", "skep.cluster: pg", rollsBack);
    db.skep("up").exits(1);

    db.awaitHealthy();
    assertThat(db.violations).isEmpty();
  }

  @Test
  void the_flag_ends_when_the_update_waits_for_a_dependency_that_has_failed() throws IOException {
    var first =
        "services:\n  first: {image: registry.test/a, command: %s, healthcheck: {test: [CMD, slow]}, deploy: {placement: {constraints: [node.role==manager]}}}\n";
    var waits = "<<: *member, depends_on: {first: {condition: service_healthy}},";
    db = new ClusterSwarm(directory, Shape.REPLICAS, 3);
    db.write(
        1,
        "idle",
        "skep.cluster: pg",
        text ->
            text.replace("services:\n", first.formatted("idle")).replace("<<: *member,", waits));
    db.skep("up").exits(0);
    kill(2);

    db.write(
        2,
        "idle",
        "skep.cluster: pg",
        text ->
            text.replace("services:\n", first.formatted("exit 1")).replace("<<: *member,", waits));
    db.skep("up --ignore-clusters").exits(1);
    db.skep("node drain node3").exits(0);
    pass(20);

    assertThat(db.on(3)).hasSize(1);
  }

  @Test
  void a_global_member_of_a_removed_host_is_away_until_a_new_node_has_its_place()
      throws IOException {
    db = new ClusterSwarm(directory, Shape.GLOBAL, 4);
    db.skep("node drain node5").exits(0);
    db.write(1, "idle");
    db.skep("up").exits(0);
    kill(2);
    db.write(2, "idle");
    db.skep("up --timeout 30s").exits(5);

    db.skep("node rm --force node2").exits(0);
    pass(30);
    assertThat(db.versions()).containsExactly("1", "1");
    assertThat(db.skep("status").out()).contains("2 of 3 members", "a node that was removed");

    db.cutPower(3);
    pass(20);
    db.skep("node activate node5").exits(0);
    pass(20);
    assertThat(db.on(5)).as("without a majority").isEmpty();

    db.swarm.startDaemon(3);
    db.awaitHealthy();
    db.skep("up").exits(0);
    assertThat(db.versions()).containsExactly("2", "2", "2");
    assertThat(db.skep("status").out()).contains("3 of 3 members");
    assertThat(db.violations).isEmpty();
  }

  @Test
  void a_global_member_that_was_added_before_the_removal_takes_the_place() throws IOException {
    db = new ClusterSwarm(directory, Shape.GLOBAL, 4);
    db.skep("node drain node5").exits(0);
    db.write(1, "idle");
    db.skep("up").exits(0);
    kill(2);
    pass(5);
    db.skep("node activate node5").exits(0);
    db.awaitHealthy();

    db.skep("node rm --force node2").exits(0);
    pass(5);

    assertThat(db.skep("status").out()).contains("3 of 3 members");
  }

  @Test
  void a_global_cluster_shrinks_as_its_advice_says() throws IOException {
    start(Shape.GLOBAL, 4);
    kill(2);
    db.skep("node rm --force node2").exits(0);
    pass(5);
    var members = db.members();

    db.write(1, "idle", "", text -> text);
    db.skep("up").exits(0);
    db.write(1, "idle");
    db.skep("up").exits(0);

    assertThat(db.skep("status").out()).contains("3 of 3 members");
    assertThat(db.members()).isEqualTo(members);
  }

  @Test
  void a_constraint_may_shrink_a_global_cluster_but_not_end_it() throws IOException {
    start(Shape.GLOBAL, 3);

    db.write(1, "idle", "skep.cluster: pg", text -> text.replace("role==worker", "labels.db==x"));
    assertThat(db.skep("up").exits(4).err()).contains("all members of its cluster would stop");
    assertThat(db.members()).hasSize(3);

    db.skep("node label node2 db=x").exits(0);
    db.skep("up").exits(0);
    pass(30);
    assertThat(db.members()).hasSize(1).isEqualTo(db.on(2));
  }

  @Test
  void a_host_is_not_removed_while_its_member_is_needed_and_the_advice_lets_it_go()
      throws IOException {
    start(Shape.REPLICAS, 3);
    var api = new ClientApi(db.swarm.client(1));
    var id = api.get(NodesApi.get("node3")).id();
    ClusterWaits.requireRemovable(api, id);
    kill(2);

    var drain = "node drain --wait --ignore-clusters node3";
    assertThatThrownBy(() -> ClusterWaits.requireRemovable(api, id))
        .hasMessageContaining(DOWN)
        .isInstanceOfSatisfying(UserError.class, error -> assertThat(error.hint()).contains(drain));
    ClusterWaits.requireRemovable(api, api.get(NodesApi.get("node2")).id());

    db.skep(drain).exits(0);
    ClusterWaits.requireRemovable(api, id);
  }

  @Test
  void the_old_data_of_a_member_that_started_empty_is_no_fault_and_is_not_advised()
      throws IOException {
    start(Shape.REPLICAS, 4);
    int spare =
        IntStream.rangeClosed(2, 5).filter(node -> db.on(node).isEmpty()).findFirst().orElseThrow();
    int lost = spare == 2 ? 3 : 2;
    var volume = db.on(lost).getFirst().volumes().getFirst();
    kill(lost);
    db.skep("volume home %s node%d --empty --confirm %1$s".formatted(volume, spare)).exits(0);
    db.swarm.startDaemon(lost);
    db.awaitHealthy();

    for (var look : List.of("status", "doctor", "volume inspect --pretty " + volume)) {
      assertThat(db.skep(look).out()).doesNotContain("diverged", "go back", "volume home");
    }
  }

  @Test
  void the_label_is_refused_where_it_cannot_hold() throws IOException {
    db = new ClusterSwarm(directory, Shape.REPLICAS, 1);
    var label = "skep.cluster: pg";

    db.write(1, "idle", label, text -> text.replaceFirst(" *healthcheck.*\n", ""));
    assertThat(db.skep("up").err()).contains("skep.cluster needs a health check");
    db.write(1, "idle", label, text -> text.replace("{{.Task.Slot}}", ""));
    assertThat(db.skep("up").err())
        .contains("db_pg.1 and db_pg.2", "would both write volume db_pg");
    db.write(1, "idle", "skep.cluster: ''", text -> text);
    assertThat(db.skep("up").err()).contains("skep.cluster needs a name");
    assertThat(db.skep("service create -d --label skep.cluster=pg --health-cmd true pg").err())
        .contains("skep.cluster needs a project of `skep up`");
    db.skep("service ls -q").exits(0).prints("");
  }

  @Test
  void adding_the_label_restarts_nothing_and_the_advice_spreads_the_members() throws IOException {
    InProcessCopier.requirePrograms();
    db = new ClusterSwarm(directory, Shape.NAMED, 3);
    db.write(1, "idle", "", text -> text);
    db.skep("up").exits(0);
    var together = db.members();

    db.write(1, "idle");
    db.skep("up").exits(0);

    assertThat(db.members()).isEqualTo(together);
    var advice =
        Pattern.compile("skep (volume mv \\S+)")
            .matcher(db.skep("status").out())
            .results()
            .toList();
    assertThat(advice).hasSize(2).allSatisfy(found -> db.skep(found.group(1)).exits(0));
    assertThat(List.of(2, 3, 4)).allMatch(node -> db.on(node).size() == 1);
    assertThat(db.skep("status").out())
        .contains("3 of 3 members are healthy")
        .doesNotContain("are both on", "standby");
    var taken = db.on(2).getFirst().task().serviceName().equals("db_pg2") ? "node3" : "node2";
    assertThat(db.skep("volume mv db_pg2 " + taken).exits(4).err())
        .contains("another member of cluster pg");
    assertThat(db.skep("rehearse").out())
        .contains("cluster db/pg 2/3", "a majority is left")
        .doesNotContain("LOST");
    assertThat(db.skep("rehearse --fail-on down node2 node3").out())
        .contains("no majority is left");
    assertThat(db.violations).isEmpty();
  }

  @Test
  void a_lost_member_starts_empty_only_after_a_question_and_with_a_majority() throws IOException {
    InProcessCopier.requirePrograms();
    start(Shape.REPLICAS, 4);
    int spare =
        IntStream.rangeClosed(2, 5).filter(node -> db.on(node).isEmpty()).findFirst().orElseThrow();
    int lost = spare == 2 ? 3 : 2;
    var volume = db.on(lost).getFirst().volumes().getFirst();
    db.skep("volume update --standby 1h " + volume).exits(0);
    db.swarm.await(
        "a standby copy",
        () -> db.skep("volume inspect --pretty " + volume).out().contains(" old;"));
    kill(lost);

    for (var look : List.of("status", "doctor", "why pg")) {
      assertThat(db.skep(look).out())
          .contains("skep bootstrap replace node" + lost)
          .doesNotContain("promote", "volume restore");
    }
    db.skep("node rm --force node" + lost).exits(0);
    offer(spare, false);
    var other = db.members().getFirst();
    db.sicken(other);
    pass(5);
    offer(spare, true);
    assertThat(db.on(spare)).isEmpty();
    other.run("healthy");
    pass(5);
    offer(spare, true);

    db.awaitHealthy();
    assertThat(db.on(spare).getFirst().volumes()).containsExactly(volume);
    assertThat(db.skep("volume inspect --pretty " + volume).out()).contains("kept as standby-");
  }

  private void offer(int node, boolean agrees) {
    var api = new ClientApi(db.swarm.client(1));
    new EmptyMembers(Run.context(Map.of()).with(api), _ -> agrees)
        .offer(api.get(NodesApi.get("node" + node)).id());
    pass(10);
  }

  @Test
  void a_restore_fills_one_member_and_the_others_start_empty_once_it_is_healthy()
      throws IOException {
    InProcessCopier.requirePrograms();
    var settings =
        """
        secrets: {restic: {environment: RESTIC}}
        x-skep-backup: {repo: %s, password-secret: restic, schedule: "0 0 29 2 *", standby: 5m}
        """
            .formatted(directory.resolve("repository"));
    db = new ClusterSwarm(directory, Shape.REPLICAS, 3);
    db.write(1, "idle", "skep.cluster: pg", text -> text + settings);
    db.skep("up").exits(0);
    for (var member : db.members()) {
      Files.writeString(member.file("/data/rows"), "rows of " + member.task().slot());
    }
    db.swarm.await(
        "a backup plan",
        () -> !db.skep("volume snapshots db_pg2").err().contains("no backup plan"));
    db.skep("volume backup db_pg2").exits(0);
    db.skep("backup --verify db_pg2").exits(0);
    assertThat(db.skep("status").out().lines().filter(line -> line.contains("db_pg")))
        .noneMatch(line -> line.contains("GAP") || line.contains("standby"))
        .anyMatch(line -> line.contains("the backups of another member cover it"));
    db.close();

    db = new ClusterSwarm(directory, Shape.REPLICAS, 3);
    db.write(1, "idle", "skep.cluster: pg", text -> text.replace("slow", "never") + settings);
    assertThat(db.skep("up --restore --no-wait").exits(0).out())
        .contains("starting empty once that is healthy: db_pg1, db_pg3");
    pass(60);
    assertThat(db.members()).hasSize(1);
    assertThat(db.members().getFirst().file("/data/rows")).hasContent("rows of 2");
    db.members().getFirst().run("healthy");
    pass(20);
    assertThat(db.members())
        .hasSize(3)
        .filteredOn(it -> Files.exists(it.file("/data/rows")))
        .hasSize(1);
  }
}
