package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.cluster.manager.DataWorld.on;
import static skep.cluster.manager.DataWorld.spec;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import skep.cluster.transfer.TransferRules;
import skep.core.SampleRecords;
import skep.core.requests.ControlRequest;
import skep.core.store.Draft;
import skep.core.volumes.CopyJobs;
import skep.core.volumes.VolumeReports;
import skep.model.ClusterObject.Version;
import skep.model.ModelJson;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.RegistryLogin;
import skep.model.RetiredCopy;
import skep.model.ServiceSpec;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.ResourceLimits;
import skep.model.TaskSpec.ResourceRequirements;
import skep.model.TaskSpec.RestartPolicy;
import skep.model.Volume.SetAside;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MovePhase;
import skep.protocol.TransferRequest;
import skep.protocol.model.CopyJob;
import skep.protocol.model.CopyJob.CopyAction;

/// Moves and restores, phase by phase, on the pure pass.
class VolumeMovesTest {
  private static final ServiceSpec DB = spec("db", 1, "data", "wal");
  private static final RegistryLogin LOGIN =
      new RegistryLogin("docker.io", Version.NONE, Instant.EPOCH, "me", "hush");
  private final DataWorld swarm = new DataWorld();
  private final CopyingNodes nodes = new CopyingNodes(swarm);

  private void runOnN2(ServiceSpec spec) {
    swarm.deploy(on("n2", spec));
    swarm.deploy(spec);
  }

  private void move(String node) {
    swarm.ask(
        new ControlRequest.MoveVolume("data", Optional.of(node), Optional.empty(), List.of()));
  }

  private VolumeMove move() {
    return nodes.facts().lastMove("data").orElseThrow();
  }

  private void advanceTo(MovePhase phase) {
    while (move().phase() != phase) {
      assertThat(nodes.succeed()).as("a job in " + move()).isTrue();
    }
  }

  private List<String> setAside(String name) {
    return swarm.facts().volume(name).orElseThrow().setAside().stream()
        .map(SetAside::nodeId)
        .toList();
  }

  @Test
  void the_target_gets_the_images_with_their_login_before_anything_is_copied() {
    runOnN2(DB);
    var image = DB.taskTemplate().containerSpec().image();
    swarm.ask(new ControlRequest.PutLogin(LOGIN));
    move("n3");

    var pull = CopyJobs.of(swarm.world.state(), "n3").getFirst();
    assertThat(nodes.jobs()).containsExactly(pull);
    assertThat(pull.images())
        .singleElement()
        .satisfies(spec -> assertThat(spec.name()).isEqualTo(image))
        .satisfies(spec -> assertThat(spec.registryAuth()).isEqualTo(LOGIN.registryAuth()));
    nodes.succeed();
    assertThat(nodes.jobs()).extracting(CopyJob::action).containsExactly(CopyAction.LIVE_ROUND);
  }

  @Test
  void a_move_whose_target_cannot_get_an_image_stops_nothing() {
    runOnN2(DB);
    var first = swarm.live("db");
    move("n3");

    nodes.end(nodes.jobs().getFirst(), "n3 cannot get the image");
    swarm.run();

    assertThat(move().phase()).isEqualTo(MovePhase.FAILED);
    assertThat(swarm.live("db")).isEqualTo(first);
  }

  @Test
  void volumes_that_belong_together_move_with_their_services_and_leave_the_specs_alone() {
    swarm.deploy(on("n2", DB), spec("archiver", 1, "wal", "archive"));
    swarm.deploy(DB, spec("archiver", 0, "wal", "archive"), on("n2", spec("other", 1, "own")));
    var before = swarm.service("db");
    var first = swarm.live("db").getFirst();

    move("n3");
    assertThat(swarm.live("db")).as("runs while it is copied").containsExactly(first);
    advanceTo(MovePhase.FINISHING);
    assertThat(swarm.places("db"))
        .isEqualTo("waiting for the move of volume archive, data, wal to n3");
    advanceTo(MovePhase.DONE);

    assertThat(swarm.places("db")).isEqualTo("n3");
    assertThat(swarm.service("db")).isEqualTo(before);
    assertThat(swarm.homes("archive")).containsExactly("n3");
    assertThat(swarm.homes("own")).containsExactly("n2");
    assertThat(setAside("wal")).containsExactly("n2");
    assertThat(swarm.facts().homes("data").getFirst().marker().generation()).isEqualTo(2);
  }

  @Test
  void the_volumes_of_a_removed_service_stay_together() {
    runOnN2(DB);
    swarm.deploy();
    move("n3");
    nodes.finishAll();
    swarm.deploy(DB);

    assertThat(swarm.places("db")).isEqualTo("n3");
  }

  @Test
  void nothing_is_copied_for_the_last_time_before_the_task_has_stopped() {
    runOnN2(DB);
    move("n3");
    while (move().phase() == MovePhase.COPYING) {
      nodes.end(nodes.jobs().getFirst(), "");
      swarm.world.settle();
    }

    assertThat(move().phase()).isEqualTo(MovePhase.STOPPING);
    assertThat(nodes.jobs()).isEmpty();
  }

  @Test
  void a_service_that_never_restarts_runs_after_a_move() {
    var never = ModelJson.read(RestartPolicy.class, "{\"Condition\":\"none\"}");
    runOnN2(DB.withTaskTemplate(DB.taskTemplate().withRestartPolicy(never)));
    move("n3");
    nodes.finishAll();

    assertThat(swarm.places("db")).isEqualTo("n3");
  }

  @ParameterizedTest
  @CsvSource({
    "COPYING, error",
    "FINISHING, error",
    "INSTALLING, error",
    "COPYING, n3",
    "FINISHING, n3",
    "INSTALLING, n3",
    "COPYING, n2",
    "FINISHING, n2",
    "COPYING, cancel",
    "FINISHING, cancel",
    "FINISHING, hang",
    "INSTALLING, hang"
  })
  void a_failed_move_starts_the_service_at_the_old_home_and_can_be_repeated(
      MovePhase phase, String fault) {
    runOnN2(DB);
    move("n3");
    advanceTo(phase);
    switch (fault) {
      case "error" -> nodes.end(nodes.jobs().getFirst(), "no space left on device");
      case "cancel" -> swarm.ask(new ControlRequest.CancelMove("wal"));
      case "hang" -> swarm.world.pass(Duration.ofMinutes(11));
      default -> {
        swarm.set(fault, NodeState.DOWN);
        swarm.set(fault, NodeState.READY);
      }
    }
    swarm.run();

    assertThat(move().phase()).isEqualTo(MovePhase.FAILED);
    assertThat(swarm.places("db")).isEqualTo("n2");
    assertThat(nodes.jobs()).singleElement().matches(job -> job.action() == CopyAction.DROP);
    move("n3");
    nodes.finishAll();
    assertThat(swarm.places("db")).isEqualTo("n3");
    assertThat(swarm.world.state().all(RetiredCopy.KIND).values())
        .noneMatch(RetiredCopy::isObsolete);
  }

  @Test
  void a_target_that_installed_unnoticed_never_becomes_the_home() {
    runOnN2(DB);
    move("n3");
    advanceTo(MovePhase.INSTALLING);
    var install = nodes.jobs().getFirst();
    swarm.set("n3", NodeState.DOWN);
    nodes.install(install);

    swarm.set("n3", NodeState.READY);

    assertThat(swarm.places("db")).isEqualTo("n2");
    assertThat(swarm.homes("data")).containsExactly("n2");
    assertThat(setAside("data")).containsExactly("n3");
  }

  @Test
  void homes_change_only_together() {
    runOnN2(DB);
    move("n3");
    advanceTo(MovePhase.INSTALLING);
    swarm
        .disk("n3")
        .put("data", DataWorld.marked(swarm.facts().homes("data").getFirst().marker().id(), 2));
    swarm.run();

    assertThat(swarm.homes("data")).containsExactly("n2");
    assertThat(swarm.facts().otherCopies("data")).isEmpty();
  }

  @Test
  void a_source_that_dies_after_the_last_round_does_not_stop_the_move() {
    runOnN2(DB);
    move("n3");
    advanceTo(MovePhase.INSTALLING);
    swarm.set("n2", NodeState.DOWN);
    nodes.finishAll();
    swarm.set("n2", NodeState.READY);

    assertThat(swarm.places("db")).isEqualTo("n3");
  }

  @Test
  void a_copy_is_kept_while_it_may_be_the_only_one() {
    runOnN2(DB);
    move("n3");
    advanceTo(MovePhase.FINISHING);
    swarm.set("n2", NodeState.DOWN);

    assertThat(move().error()).isEqualTo("n2 is down");
    assertThat(nodes.jobs()).isEmpty();
  }

  @Test
  void a_running_job_is_waited_for() {
    runOnN2(DB);
    swarm.deploy(DB, spec("dump", 1, "data").withMode(SampleRecords.jobMode(1, 1)));
    move("n3");
    nodes.finishAll();
    assertThat(move().phase()).isEqualTo(MovePhase.WAITING);
    assertThat(swarm.places("db")).isEqualTo("n2");

    swarm.observe("dump", TaskState.COMPLETE, "");
    swarm.run();
    nodes.finishAll();

    assertThat(swarm.places("db")).isEqualTo("n3");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          constraint | the constraint node.hostname==n2 of db excludes n3
          drained    | n3 takes no tasks
          down       | n3 is down
          no room    | n3 cannot take db.1 (insufficient resources
          per node   | service agent has its own volume wal on each of its nodes
          vanished   | n2 has not reported the data of volume wal
          """)
  void an_unfit_move_is_refused_before_anything_stops(String why, String message) {
    var big = new ResourceRequirements(ResourceLimits.NONE, new ResourceLimits(0, 8 << 20, 0));
    runOnN2(DB.withTaskTemplate(DB.taskTemplate().withResources(big)));
    switch (why) {
      case "constraint" -> swarm.deploy(on("n2", DB));
      case "drained" -> swarm.set("n3", Availability.DRAIN);
      case "down" -> swarm.set("n3", NodeState.DOWN);
      case "no room" ->
          swarm.change(
              "n3",
              node ->
                  node.withDescription(
                      node.description().withResources(NodeDescription.UNKNOWN.resources())));
      case "per node" -> swarm.deploy(DB, spec("agent", 3, "wal"));
      default -> swarm.disk("n2").put("wal", DataWorld.UNMARKED);
    }

    assertThatThrownBy(() -> move("n3")).hasMessageContaining(message);
    assertThat(swarm.world.state().all(VolumeMove.KIND)).isEmpty();
  }

  @Test
  void a_repeated_request_joins_its_move_and_other_changes_wait() {
    runOnN2(DB);
    move("n3");
    move("n3");

    assertThat(swarm.world.state().all(VolumeMove.KIND)).hasSize(1);
    assertThatThrownBy(() -> move("n1")).hasMessageContaining("has not ended");
    assertThatThrownBy(() -> swarm.home("wal", "n1", true)).hasMessageContaining("has not ended");
  }

  @Test
  void a_worker_may_send_only_the_copy_that_it_was_told_to() {
    runOnN2(DB);
    move("n3");
    nodes.succeed();
    var params = Map.of("copy", move().target().id(), "volumes", "data,wal");
    var state = swarm.world.state();

    assertThat(
            TransferRules.isOwnNeed(
                state, "n2", new TransferRequest("n3", "volume.receive", params)))
        .isTrue();
    assertThat(
            TransferRules.isOwnNeed(
                state, "n1", new TransferRequest("n3", "volume.receive", params)))
        .isFalse();
    assertThat(
            TransferRules.isOwnNeed(
                state, "n2", new TransferRequest("n1", "volume.receive", params)))
        .isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = {"COPYING", "INSTALLING"})
  void a_move_in_a_restored_log_is_not_done_again(MovePhase phase) {
    runOnN2(DB);
    move("n3");
    advanceTo(phase);
    if (phase == MovePhase.INSTALLING) {
      nodes.install(nodes.jobs().getFirst());
    }
    var draft = new Draft(swarm.world.state());
    VolumeReports.distrust(draft, swarm.world.now());
    swarm.world.commit(draft);

    assertThat(nodes.jobs()).isEmpty();
    swarm.run();
    assertThat(swarm.places("db")).isEqualTo(phase == MovePhase.INSTALLING ? "n3" : "n2");
  }

  @Test
  void a_restore_at_the_home_keeps_the_replaced_data_until_it_is_pruned() {
    runOnN2(DB);
    swarm.ask(new ControlRequest.InstallVolumes(List.of("data"), "n2", "upload", Optional.empty()));
    assertThat(swarm.places("db")).isEqualTo("waiting for the restore of volume data to n2");
    nodes.finishAll();

    assertThat(swarm.places("db")).isEqualTo("n2");
    assertThat(setAside("data")).isEmpty();
    var replaced = nodes.facts().replaced("data").getFirst();
    swarm.ask(new ControlRequest.PruneCopy(replaced.id(), false));
    nodes.finishAll();
    assertThat(swarm.world.state().all(RetiredCopy.KIND)).isEmpty();
  }

  @Test
  void a_restore_gives_an_unknown_volume_its_home_and_splits_no_group() {
    swarm.ask(
        new ControlRequest.InstallVolumes(
            List.of("data", "wal"), "n3", "upload", Optional.empty()));
    nodes.finishAll();
    swarm.deploy(DB);

    assertThat(swarm.places("db")).isEqualTo("n3");
    assertThatThrownBy(() ->
            swarm.ask(
                new ControlRequest.InstallVolumes(List.of("data"), "n1", "more", Optional.empty())))
        .hasMessageContaining("volume wal is needed on the same node");
  }
}
