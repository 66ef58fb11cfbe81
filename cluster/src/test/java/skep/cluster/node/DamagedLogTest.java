package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static skep.base.testing.Await.LIMIT_SECONDS;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.client.ApiException;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.SampleSwarm;
import skep.health.GroupView;
import skep.model.Cluster;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.ManagerStatus;

/// Managers whose log is damaged while their daemon does not run.
@Tag("lab")
final class DamagedLogTest extends NodesTest {

  @Test
  void a_founder_whose_log_was_emptied_gets_everything_from_the_others_and_then_votes_again()
      throws Exception {
    form("m1", "m2", "m3");
    create("web");
    var oldId = raftId("m1");
    taken("m1").close();
    try (var log = FileChannel.open(log("m1"), StandardOpenOption.WRITE)) {
      log.truncate(0);
    }

    start("m1");

    assertThat(info("m1").state()).isEqualTo(LocalState.ACTIVE);
    await("the others answer for it", () -> isListed("m1", "web"));
    await("it votes, under another id", () -> votes("m2", "m1") && !raftId("m1").equals(oldId));
    assertThat(state("m1").serviceIds()).containsKey("web");
    await("it has nothing to say", () -> info("m1").error().isEmpty());
    assertThat(group("m2").members()).extracting(GroupView.Member::id).doesNotContain(oldId);
    assertThat(group("m2").quorum().voters()).isEqualTo(3);
    try (var kept = Files.newDirectoryStream(directory("m1"), "aside-*")) {
      assertThat(kept).hasSize(1);
    }
    create("db");
    taken("m1").close();
    start("m1");
    await("it is the same after a restart", () -> state("m1").serviceIds().containsKey("db"));
    assertThat(info("m1").error()).isEmpty();
  }

  @Test
  void a_write_of_two_managers_outlives_the_damaged_last_record_of_one_and_the_absence_of_another()
      throws Exception {
    form("m1", "m2", "m3");
    taken("m3").close();
    create("web");
    EmbeddedNodes.closeAll(List.of(taken("m1"), taken("m2")));
    // Its last record, and every copy of it.
    cut(log("m2"), 20);
    Files.write(log("m2").resolveSibling("raft.ack"), new byte[8192]);

    start("m2");
    start("m3");
    assertThat(info("m2").error()).contains("the manager's log is damaged");
    assertThatExceptionOfType(ApiException.class).isThrownBy(() -> create("early"));
    start("m1");

    await("all have it", () -> List.of("m1", "m2", "m3").stream().allMatch(this::hasWeb));
    await("all vote", () -> group("m1").quorum().voters() == 3 && votes("m1", "m2"));
  }

  @Test
  void the_only_manager_shows_what_can_be_read_refuses_changes_and_recovers() throws Exception {
    form("m1");
    create("web");
    taken("m1").close();
    // The newest snapshot and all entries but the last can be read.
    var log = Files.readAllBytes(log("m1"));
    log[log.length - 300] ^= 1;
    Files.write(log("m1"), log);
    Files.write(log("m1").resolveSibling("raft.ack"), new byte[8192]);

    start("m1");

    assertThat(info("m1").error())
        .contains("the manager's log is damaged")
        .contains("skep swarm recover")
        .contains("skep swarm restore");
    assertThat(isListed("m1", "db")).isFalse();
    assertThatExceptionOfType(ApiException.class)
        .isThrownBy(() -> create("db"))
        .withMessageContaining("skep swarm recover");
    assertThat(Files.readAllBytes(log("m1"))).as("left as it is").isEqualTo(log);

    var recovered =
        daemon("m1")
            .node()
            .recoveryControl()
            .recover(false, "")
            .get(LIMIT_SECONDS, TimeUnit.SECONDS);

    assertThat(Files.readAllBytes(Path.of(recovered.kept()).resolve("raft").resolve("raft.log")))
        .isEqualTo(log);
    assertThat(info("m1").error()).isEmpty();
    create("db");
    assertThat(isListed("m1", "db")).isTrue();
  }

  private void form(String first, String... others) throws Exception {
    start(first);
    daemon(first).node().init(init(first, false)).get(LIMIT_SECONDS, TimeUnit.SECONDS);
    for (var name : others) {
      start(name);
      join(name, state(first).cluster().flatMap(Cluster::joinTokens).orElseThrow().manager());
    }
  }

  private void create(String service) throws Exception {
    var spec = ModelJson.write(SampleSwarm.service("-", service, 1).spec());
    api(anyManager()).post("/services/create", spec, "create-" + service);
  }

  private boolean isListed(String asked, String service) {
    try {
      return api(asked).get("/services").body().contains('"' + service + '"');
    } catch (ApiException e) {
      return false;
    }
  }

  private boolean hasWeb(String name) {
    return daemon(name)
        .node()
        .manager()
        .filter(manager -> manager.state().serviceIds().containsKey("web"))
        .isPresent();
  }

  private GroupView group(String name) {
    return daemon(name).node().manager().orElseThrow().group();
  }

  /// Whether `voter` has a vote, in the eyes of `name`.
  private boolean votes(String name, String voter) {
    return status(name, voter)
        .flatMap(status ->
            group(name).members().stream().filter(m -> m.id().equals(status.raftId())).findFirst())
        .filter(GroupView.Member::voter)
        .isPresent();
  }

  private String raftId(String name) {
    return status(anyManager(), name).map(ManagerStatus::raftId).orElse("");
  }

  private Optional<ManagerStatus> status(String asked, String name) {
    return state(asked).node(info(name).nodeId()).flatMap(Node::managerStatus);
  }

  private Path log(String name) {
    return directory(name).resolve("raft").resolve("raft.log");
  }

  private static void cut(Path file, int bytes) throws IOException {
    try (var channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(channel.size() - bytes);
    }
  }
}
