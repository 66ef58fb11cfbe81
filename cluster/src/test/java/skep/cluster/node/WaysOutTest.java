package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.LIMIT_SECONDS;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.client.ApiException;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.SampleSwarm;
import skep.cluster.node.state.EpochFile;
import skep.core.SampleRecords;
import skep.core.requests.ControlException;
import skep.model.Cluster;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.DispatcherConfig;
import skep.model.ModelJson;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.protocol.SwarmRequests.RestoreRequest;
import skep.protocol.model.Backup;

/// Two managers and a worker in this process, and all that can be done when a manager is lost.
@Tag("lab")
final class WaysOutTest extends NodesTest {
  @BeforeEach
  void form() throws Exception {
    for (var name : List.of("m1", "m2", "w1")) {
      start(name);
    }
    // A node whose session has closed is down after 15 heartbeats.
    var spec =
        ClusterSpec.defaults()
            .withDispatcher(new DispatcherConfig(Optional.of(Duration.ofMillis(400))));
    var request = SampleRecords.initRequest(address("m1"), false, false, Optional.of(spec));
    daemon("m1").node().init(request).get(LIMIT_SECONDS, TimeUnit.SECONDS);
    join("m2", tokens().manager());
    join("w1", tokens().worker());
    var web = ModelJson.write(SampleSwarm.service("-", "web", 3).spec());
    api("m1").post("/services/create", web, "create-web");
    await("web runs", () -> running("m1") == 3);
  }

  private void assertThatTheOtherManagerWritesAtOnceWhenOneLeaves() throws Exception {
    var spec = ModelJson.write(SampleSwarm.service("-", "next", 1).spec());

    // The leader: it has to hand over first.
    daemon("m1").node().leave(true).get(60, TimeUnit.SECONDS);
    api("m2").post("/services/create", spec, "create-next");

    assertThat(api("m2").get("/services").body()).contains("web", "next");
    assertThat(daemon("m2").node().manager().orElseThrow().group().quorum().voters()).isEqualTo(1);
  }

  @Test
  void a_new_cluster_is_forced_and_the_other_manager_stays_out_until_it_joins_again()
      throws Exception {
    var self = info("m1").nodeId();
    var old = info("m2").nodeId();
    var tokens = tokens();
    lose("m2");
    assertThatExceptionOfType(ApiException.class)
        .isThrownBy(() -> api("m1").post("/swarm/init", ModelJson.write(init("m1", false)), "a"))
        .withMessageStartingWith("This node is already part of a swarm.");

    api("m1").post("/swarm/init", ModelJson.write(init("m1", true)), "b");

    assertThat(info("m1").nodeId()).isEqualTo(self);
    assertThat(tokens()).isEqualTo(tokens);
    assertThat(state("m1").node(old).orElseThrow().spec().role()).isEqualTo(NodeRole.WORKER);
    await("the worker is back", () -> isIn("m1", info("w1").nodeId(), NodeState.READY));
    await("the other manager is down", () -> isIn("m1", old, NodeState.DOWN));
    await("web runs without it", () -> running("m1") == 3);

    start("m2");
    await("it finds out", () -> info("m2").state() == LocalState.ERROR);
    assertThat(info("m2").error()).startsWith("this manager is outdated");
    assertThatExceptionOfType(ApiException.class)
        .isThrownBy(() -> api("m2").get("/nodes"))
        .withMessageContaining("this manager is outdated: its data is of epoch 1");
    await("its agent is connected", () -> isIn("m1", old, NodeState.READY));
    taken("m2").close();
    start("m2");
    assertThat(info("m2").state()).as("also after a restart").isEqualTo(LocalState.ERROR);

    var aside = Path.of(daemon("m2").node().leave(true).get(LIMIT_SECONDS, TimeUnit.SECONDS));

    assertThat(aside.resolve("raft").resolve("raft.log")).exists();
    join("m2", tokens.manager());
    await(
        "it votes",
        () -> daemon("m1").node().manager().orElseThrow().group().quorum().voters() == 2);
    await("its row is down", () -> isIn("m1", old, NodeState.DOWN));
    api("m1").delete("/nodes/" + old, "rm");
    assertThat(state("m1").nodes()).hasSize(3);

    assertThatTheOtherManagerWritesAtOnceWhenOneLeaves();
  }

  private void assertThatRecoveryIsRefusedWhileThereIsAMajority() {
    assertThatThrownBy(() ->
            daemon("m1")
                .node()
                .recoveryControl()
                .recover(true, "")
                .get(LIMIT_SECONDS, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasMessageContaining("there is nothing to recover: m1, m2 answer");
    assertThatThrownBy(
            () -> daemon("m1").node().init(init("m1", true)).get(LIMIT_SECONDS, TimeUnit.SECONDS))
        .hasMessageContaining("there is nothing to recover: m1, m2 answer");
    assertThatThrownBy(() ->
            daemon("w1").node().recoveryControl().survey().get(LIMIT_SECONDS, TimeUnit.SECONDS))
        .hasMessageContaining("this node is a worker");
  }

  @Test
  void only_a_survivor_without_a_majority_recovers_and_it_keeps_a_copy_of_what_it_had()
      throws Exception {
    assertThatRecoveryIsRefusedWhileThereIsAMajority();
    lose("m2");
    var survey =
        daemon("m1").node().recoveryControl().survey().get(LIMIT_SECONDS, TimeUnit.SECONDS);
    assertThat(survey.hasQuorum()).isFalse();
    assertThat(survey.best()).isEqualTo(survey.self());
    assertThat(survey.silent()).hasSize(1);

    var recovered =
        daemon("m1")
            .node()
            .recoveryControl()
            .recover(false, "")
            .get(LIMIT_SECONDS, TimeUnit.SECONDS);

    assertThat(recovered.epoch().number()).isEqualTo(2);
    assertThat(Path.of(recovered.kept()).resolve("raft").resolve("raft.log")).exists();
    await("web runs", () -> running("m1") == 3);
    await("the worker is connected", () -> isIn("m1", info("w1").nodeId(), NodeState.READY));
    await("it has saved the epoch", () -> Files.exists(directory("w1").resolve(EpochFile.NAME)));
    taken("w1").close();
    assertThat(Files.readString(directory("w1").resolve(EpochFile.NAME))).contains("\"Number\":2");
  }

  @Test
  void a_recovery_checks_its_address_and_a_sole_manager_can_be_forced() throws Exception {
    lose("m2");

    assertThatThrownBy(() -> api("m1").post("/skep/recover?advertise-addr=no-such-nic", "", "a"))
        .hasMessageContaining("address");
    api("m1").post("/skep/recover?advertise-addr=" + address("m1"), "", "b");
    api("m1").post("/swarm/init", ModelJson.write(init("m1", true)), "c");

    assertThat(daemon("m1").node().manager().orElseThrow().epoch().number()).isEqualTo(3);
  }

  @Test
  void a_swarm_is_restored_on_a_new_host_but_not_over_a_live_one() throws Exception {
    var backup =
        daemon("m1").node().recoveryControl().backup().get(LIMIT_SECONDS, TimeUnit.SECONDS);
    assertThat(backup.isLinearizable()).isTrue();
    start("n1");
    assertThatThrownBy(() -> restore("n1", backup))
        .hasMessageContaining("the swarm of this backup is alive, manager m")
        .hasRootCauseInstanceOf(ControlException.class);
    assertThat(info("n1").state()).isEqualTo(LocalState.INACTIVE);
    var clusterId = state("m1").cluster().orElseThrow().id();
    var tokens = tokens();
    EmbeddedNodes.closeAll(List.of(taken("m1"), taken("m2"), taken("w1")));

    restore("n1", backup);

    assertThat(state("n1").cluster().map(Cluster::id)).contains(clusterId);
    assertThat(state("n1").cluster().flatMap(Cluster::joinTokens)).contains(tokens);
    await("web runs on the new host", () -> running("n1") == 3);
    start("n2");
    daemon("n2")
        .node()
        .join(
            new JoinRequest(
                address("n2"),
                address("n2"),
                List.of(address("n1")),
                tokens.manager(),
                Optional.empty(),
                ""))
        .get(LIMIT_SECONDS, TimeUnit.SECONDS);
    assertThat(EpochFile.open(directory("n2")).newest().number()).isEqualTo(2);
  }

  private void restore(String name, Backup backup) throws Exception {
    daemon(name)
        .node()
        .recoveryControl()
        .restore(new RestoreRequest(address(name), address(name), backup))
        .get(LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  private void lose(String manager) throws IOException {
    taken(manager).close();
    await(
        "the majority is lost",
        () -> daemon("m1").node().manager().orElseThrow().group().leader().isEmpty());
  }
}
