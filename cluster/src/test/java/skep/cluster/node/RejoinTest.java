package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.await;

import java.nio.file.Files;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.client.ApiClient;
import skep.cluster.node.state.StateDirectory;
import skep.common.watch.SwarmWatch;
import skep.core.history.Timeline;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.problems.SwarmView;
import skep.model.ModelJson;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.protocol.SwarmRequests.RestoreRequest;

/// Nodes that their swarm has left behind return under their old ids.
@Tag("lab")
final class RejoinTest extends NodesTest {
  private String m2 = "";

  @BeforeEach
  void form() throws Exception {
    start("m1");
    daemon("m1").node().init(init("m1", false)).join();
    start("m2");
    join("m2", tokens().manager());
    m2 = info("m2").nodeId();
  }

  @Test
  void a_manager_from_before_a_recovery_is_a_problem_until_it_has_rejoined() throws Exception {
    var view = new AtomicReference<>(SwarmView.UNKNOWN);
    try (var watch = SwarmWatch.of(api("m1"), false, view::set)) {
      watch.start();
      await(
          "the view has both managers",
          () -> roles(view.get()).equals(List.of("manager", "manager")));
      var isEnded = new AtomicBoolean();
      var events =
          new ApiClient.LineHandler() {
            @Override
            public void line(String line) {}

            @Override
            public void ended(String why) {
              isEnded.set(why.contains("ended the stream"));
            }
          };
      try (var _ = api("m1").stream("/skep/events?from=0&follow=1", events)) {
        taken("m2").close();
        await("the majority is lost", () -> view.get().isWithoutQuorum());
        assertThat(isEnded).isFalse();

        post("m1", "/skep/recover", "");

        await("the daemon ends an open stream", isEnded::get);
      }

      await("the open view follows", () -> roles(view.get()).equals(List.of("manager", "worker")));
      start("m2");
      await(
          "it is a problem", () -> kinds(view.get()).equals(List.of(ProblemKind.MANAGER_OUTDATED)));
      assertThatThrownBy(this::promote)
          .hasMessageContaining("still has its state from before the recovery");

      rejoin("m2", m2, "m1");

      await("the problem has ended", () -> kinds(view.get()).isEmpty());
      try (var files = Files.walk(directory("m2"))) {
        assertThat(files)
            .as("the old log")
            .anyMatch(file -> file.toString().matches(".*/aside-.*/raft.log"));
      }
      promote();
      await("it votes", () -> view.get().status().orElseThrow().reachable() == 2);
      assertThat(info("m2").nodeId()).isEqualTo(m2);
    }
  }

  @Test
  void a_manager_is_outdated_as_soon_as_its_agent_follows_the_recovery() throws Exception {
    taken("m2").close();
    await(
        "the majority is lost",
        () -> daemon("m1").node().manager().orElseThrow().group().leader().isEmpty());
    post("m1", "/skep/recover", "");
    start("m2");
    // The node's thread retires the manager, and may be busy when the agent reconnects.
    var busy = new CompletableFuture<Boolean>();
    var _ = daemon("m2").node().thread.run(busy::get);
    try {
      await("its agent follows", () -> isIn("m1", m2, NodeState.READY));
      post("m1", "/configs/create", "{\"Name\":\"after-its-hello\",\"Data\":\"eA==\"}");

      assertThatThrownBy(this::promote)
          .hasMessageContaining("still has its state from before the recovery");
    } finally {
      busy.complete(true);
    }
  }

  @Test
  void a_manager_that_starts_alone_shows_and_backs_up_its_whole_log() throws Exception {
    post("m1", "/configs/create", "{\"Name\":\"newest\",\"Data\":\"eA==\"}");
    long revision = state("m1").revision();
    EmbeddedNodes.closeAll(List.of(taken("m1"), taken("m2")));
    var stopped = Instant.now();
    // A vote or a copy of the file has this effect.
    Files.setLastModifiedTime(
        directory("m1").resolve("raft/raft.log"), FileTime.from(stopped.plusSeconds(60)));

    start("m1");
    var backup = daemon("m1").node().recoveryControl().backup().join();

    assertThat(backup.revision()).isGreaterThanOrEqualTo(revision);
    assertThat(backup.source()).isEqualTo("m1");
    assertThat(backup.asOf()).isBefore(stopped);
    assertThat(api("m1").get("/configs").body()).contains("newest");
    assertThat(daemon("m1").node().recoveryControl().survey().join().managers())
        .map(row -> row.name() + " " + row.addr())
        .containsExactly("m1 " + address("m1"), "m2 " + address("m2"));
    assertThat(state("m1").revision()).as("the state that acts").isLessThan(revision);
  }

  @Test
  void the_first_leader_after_a_long_stop_records_the_lost_quorum() throws Exception {
    EmbeddedNodes.closeAll(List.of(taken("m1"), taken("m2")));
    var lostAt = Instant.now().minusSeconds(600).truncatedTo(ChronoUnit.SECONDS);
    for (var name : List.of("m1", "m2")) {
      new StateDirectory(directory(name)).confirmLog(lostAt);
      start(name);
    }

    await(
        "the history has it",
        () ->
            new Timeline(state("m1"))
                .entries().stream()
                    .anyMatch(entry ->
                        entry.action().equals("quorum lost") && entry.time().equals(lostAt)));
  }

  @Test
  void the_nodes_of_a_restored_swarm_learn_where_it_is() throws Exception {
    start("w1");
    join("w1", tokens().worker());
    var w1 = info("w1").nodeId();
    var backup = daemon("m1").node().recoveryControl().backup().join();
    EmbeddedNodes.closeAll(List.of(taken("m1"), taken("m2")));
    start("n1");
    daemon("n1")
        .node()
        .recoveryControl()
        .restore(new RestoreRequest(address("n1"), address("n1"), backup))
        .join();
    start("m2");

    rejoin("w1", w1, "n1");
    rejoin("m2", m2, "n1");

    await(
        "both are ready", () -> isIn("n1", w1, NodeState.READY) && isIn("n1", m2, NodeState.READY));
    await(
        "none is outdated",
        () -> state("n1").node(m2).orElseThrow().description().outdatedManager().isEmpty());
  }

  @Test
  void a_ticket_is_only_for_one_node_that_is_missing() throws Exception {
    start("w1");
    join("w1", tokens().worker());
    var w1 = info("w1").nodeId();
    await("it is ready", () -> isIn("m1", w1, NodeState.READY));
    assertThatThrownBy(() -> ticket("m1", w1))
        .hasMessageContaining("takes part in the swarm already");
    taken("w1").close();
    await("it is missing", () -> !isIn("m1", w1, NodeState.READY));

    var ticket = ticket("m1", w1);

    assertThatThrownBy(() -> post("m2", "/skep/rejoin", ticket))
        .hasMessageContaining("the ticket is for another node");
    assertThat(info("m2").error()).isEmpty();
  }

  private void rejoin(String name, String id, String manager) {
    post(name, "/skep/rejoin", ticket(manager, id));
  }

  private String ticket(String manager, String id) {
    return post(manager, "/skep/nodes/%s/rejoin-ticket".formatted(id), "");
  }

  private void promote() {
    var node = state("m1").node(m2).orElseThrow();
    post(
        "m1",
        "/nodes/%s/update?version=%d".formatted(m2, node.version().index()),
        ModelJson.write(node.spec().withRole(NodeRole.MANAGER)));
  }

  private String post(String name, String path, String body) {
    return api(name).post(path, body, UUID.randomUUID().toString()).body();
  }

  private static List<String> roles(SwarmView view) {
    return view.objects().nodes().values().stream()
        .map(node -> node.spec().role().wire())
        .sorted()
        .toList();
  }

  private static List<ProblemKind> kinds(SwarmView view) {
    return view.problemList(Instant.now()).stream().map(Problem::kind).toList();
  }
}
