package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.manager.DataWorld.UNMARKED;
import static skep.cluster.manager.DataWorld.marked;
import static skep.cluster.manager.DataWorld.on;
import static skep.cluster.manager.DataWorld.spec;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.requests.NewEpoch;
import skep.core.store.Draft;
import skep.model.Limits;
import skep.model.Node.NodeState;
import skep.model.NodeVolumes;
import skep.model.ServiceSpec;
import skep.model.SlotNodes;
import skep.model.Task.TaskState;
import skep.model.Volume;

/// Data that the log does not know: after an upgrade, a restore, or when a host joins again.
class VolumeAdoptionTest {
  private static final ServiceSpec DB = spec("db", 1, "data");
  private final DataWorld swarm = new DataWorld();
  private final World world = swarm.world;

  private void runOnN2() {
    swarm.deploy(on("n2", DB));
    swarm.deploy(DB);
  }

  /// Leaves what the first release stored: no home, no list of volumes, no marker and no level.
  private void asOfFirstRelease() {
    var draft = new Draft(world.state());
    for (var kind : List.of(Volume.KIND, NodeVolumes.KIND, SlotNodes.KIND)) {
      world.state().all(kind).keySet().forEach(id -> draft.remove(kind, id));
    }
    world.commit(draft);
    swarm.disk("n2").put("data", UNMARKED);
    swarm.level(0, "n1", "n2", "n3");
  }

  /// The database was stopped before the upgrade, its node is down, and n3 has another copy.
  private void stoppedOnAbsentNode() {
    runOnN2();
    swarm.deploy(spec("db", 0, "data"));
    swarm.set("n2", NodeState.DOWN);
    asOfFirstRelease();
    swarm.disk("n3").put("data", UNMARKED);
  }

  private void recover() {
    var draft = new Draft(world.state());
    NewEpoch.afterLostQuorum(
            world.state(), Lookup.node(world.state(), "n1"), world.now(), world.now())
        .actions()
        .forEach(draft::add);
    world.commit(draft);
  }

  @Test
  void the_node_of_a_running_task_becomes_the_home_and_other_copies_are_reported() {
    runOnN2();
    asOfFirstRelease();
    swarm.disk("n3").put("data", UNMARKED);
    var tasks = swarm.live("db");
    world.settle();
    assertThat(swarm.homes("data")).as("before any report").containsExactly("n2");
    swarm.run();
    assertThat(swarm.live("db")).isEqualTo(tasks);
    assertThat(swarm.facts().marker("n2", "data")).isPresent();
    assertThat(swarm.facts().otherCopies("data")).containsExactly("n3");
    assertThat(swarm.facts().prunable("data")).isEmpty();
  }

  @Test
  void a_stopped_service_waits_for_a_down_node_on_which_it_may_have_run() {
    stoppedOnAbsentNode();
    swarm.deploy(DB, spec("fresh", 1, "new"));
    assertThat(swarm.places("db")).startsWith("volume data may be on n2 (down)");
    assertThat(swarm.places("fresh")).isEqualTo("n1");
    swarm.set("n2", NodeState.READY);
    assertThat(swarm.places("db")).startsWith("volume data is on several nodes (n2, n3)");
    swarm.home("data", "n2", false);
    assertThat(swarm.places("db")).isEqualTo("n2");
  }

  @Test
  void a_down_node_that_has_never_reported_can_be_chosen_as_the_home() {
    stoppedOnAbsentNode();
    swarm.deploy(DB);
    swarm.home("data", "n2", false);
    assertThat(swarm.places("db")).startsWith("volume data is on n2, which is down");
    assertThat(swarm.facts().prunable("data")).isEmpty();
    swarm.set("n2", NodeState.READY);
    assertThat(swarm.places("db")).isEqualTo("n2");
  }

  @Test
  void the_only_copy_is_the_home_even_if_its_node_is_down() {
    swarm.disk("n3").put("data", UNMARKED);
    swarm.run();
    swarm.set("n3", NodeState.DOWN);
    swarm.deploy(DB);
    assertThat(swarm.places("db")).startsWith("volume data is on n3, which is down");
  }

  @Test
  void without_a_record_the_highest_generation_wins_and_a_tie_waits() {
    swarm.disk("n1").put("data", UNMARKED);
    swarm.disk("n2").put("data", marked("x", 1));
    swarm.disk("n3").put("data", marked("x", 2));
    swarm.disk("n1").put("tie", marked("y", 1));
    swarm.disk("n2").put("tie", marked("y", 1));
    swarm.deploy(DB, spec("other", 1, "tie"));
    assertThat(swarm.places("db")).isEqualTo("n3");
    assertThat(swarm.places("other")).startsWith("volume tie is on several nodes");
  }

  @Test
  void after_the_log_went_back_a_task_waits_for_nodes_that_may_have_newer_data() {
    swarm.deploy(DB);
    swarm.disk("n3").put("data", marked(swarm.facts().marker("n1", "data").orElseThrow().id(), 2));
    recover();
    swarm.observe("db", TaskState.FAILED, "gone");
    swarm.set("n2", NodeState.READY);
    swarm.set("n3", NodeState.DOWN);
    assertThat(swarm.places("db")).startsWith("volume data may have newer data on n3");
    swarm.set("n3", NodeState.READY);
    assertThat(swarm.places("db")).isEqualTo("n3");
  }

  @Test
  void data_that_loses_to_a_promotion_of_the_other_side_is_kept_as_diverged() {
    swarm.deploy(DB);
    recover();
    swarm.disk("n3").put("data", marked(swarm.facts().marker("n1", "data").orElseThrow().id(), 2));
    swarm.set("n2", NodeState.READY);
    swarm.set("n3", NodeState.READY);

    assertThat(swarm.facts().volume("data").orElseThrow().divergedOn("n1")).isPresent();
  }

  @Test
  void a_host_that_has_joined_again_is_not_waited_for_under_its_old_id() {
    swarm.deploy(DB);
    recover();
    swarm.observe("db", TaskState.FAILED, "gone");
    swarm.set("n2", NodeState.READY);
    swarm.set("n3", NodeState.DOWN);
    world.put(World.node("n3").withId("n9").withCreatedAt(world.now()));
    swarm.run();
    assertThat(swarm.places("db")).isEqualTo("n1");
  }

  @Test
  void removing_the_lost_nodes_ends_the_doubt() {
    swarm.deploy(DB);
    recover();
    swarm.observe("db", TaskState.FAILED, "gone");
    swarm.set("n2", NodeState.READY);
    swarm.set("n3", NodeState.DOWN);
    swarm.ask(new ControlRequest.RemoveNode("n3", false));
    assertThat(swarm.places("db")).isEqualTo("n1");
  }

  @Test
  void a_task_that_ran_through_a_recovery_can_be_updated() {
    swarm.deploy(DB);
    recover();
    swarm.set("n2", NodeState.DOWN);
    swarm.redeploy("db");
    assertThat(swarm.places("db")).isEqualTo("n1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_host_that_joins_under_a_new_id_is_the_home_again(boolean isOldNodeRemoved) {
    swarm.deploy(DB);
    swarm.set("n1", NodeState.DOWN);
    if (isOldNodeRemoved) {
      swarm.ask(new ControlRequest.RemoveNode("n1", true));
      assertThat(swarm.places("db")).startsWith("volume data is on n1, which was removed");
    }
    swarm.disk("n9").putAll(swarm.disk("n1"));
    world.put(World.node("n1").withId("n9"));
    swarm.run();
    assertThat(swarm.places("db")).isEqualTo("n9");
    assertThat(swarm.facts().prunable("data")).isEmpty();
    assertThat(swarm.facts().copies("data")).containsOnlyKeys("n9");
    assertThat(swarm.facts().otherCopies("data")).isEmpty();
  }

  @Test
  void of_a_very_long_list_only_the_volumes_in_use_are_stored() {
    swarm.deploy(DB);
    for (int i = 0; i < Limits.ENTRIES_MAX; i++) {
      swarm.disk("n1").put("cache" + i, UNMARKED);
    }
    swarm.redeploy("db");
    assertThat(swarm.facts().names()).containsExactly("data");
    assertThat(swarm.places("db")).isEqualTo("n1");
  }

  @Test
  void a_cloned_disk_never_takes_over() {
    swarm.deploy(DB);
    swarm.disk("n2").putAll(swarm.disk("n1"));
    swarm.run();
    swarm.ask(new ControlRequest.RemoveNode("n1", true));
    assertThat(swarm.places("db")).startsWith("volume data is on n1, which was removed");
  }
}
