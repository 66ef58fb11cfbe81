package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.cluster.manager.DataWorld.on;
import static skep.cluster.manager.DataWorld.spec;
import static skep.cluster.manager.DataWorld.where;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.api.view.VolumeView;
import skep.core.requests.ControlRequest;
import skep.core.volumes.CopyJobs;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmReports;
import skep.model.BackupResultBuilder;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.RetiredCopy;
import skep.model.ServiceSpec;
import skep.model.Standby;
import skep.model.StandbyPolicy;
import skep.model.Task;
import skep.model.TaskSpec.ResourceLimits;
import skep.model.TaskSpec.ResourceRequirements;
import skep.model.VolumeBackup;
import skep.protocol.model.CopyJob;
import skep.protocol.model.CopyJob.CopyAction;
import skep.protocol.model.VolumeInfo;

/// Standby copies and promotions on the pure pass.
class StandbyCopiesTest {
  private static final ServiceSpec DB = spec("db", 1, "data", "wal");
  private static final ControlRequest PROMOTE =
      new ControlRequest.PromoteVolume("wal", Optional.empty());
  private final DataWorld swarm = new DataWorld();
  private final CopyingNodes nodes = new CopyingNodes(swarm);

  /// The home is n2, the copy on n1.
  private void start() {
    swarm.deploy(on("n2", DB));
    swarm.deploy(DB);
    set("5m");
    nodes.succeed();
  }

  private void set(String interval) {
    var labels = new TreeMap<>(Map.of(StandbyPolicy.INTERVAL_LABEL, interval));
    swarm.ask(new ControlRequest.UpdateVolume("data", labels, List.of()));
  }

  private Standby standby() {
    assertThat(nodes.facts().standbys()).hasSize(1);
    return nodes.facts().standbys().iterator().next();
  }

  private String copyNode() {
    return standby().copy().map(copy -> copy.location().nodeId()).orElse("none");
  }

  /// `frozen-round n1`
  private List<String> jobs() {
    return nodes.jobs().stream()
        .map(job -> job.action().wire() + " " + job.copy().nodeId())
        .toList();
  }

  private void after(Duration time) {
    swarm.world.pass(time);
    swarm.run();
  }

  private List<String> problems() {
    var state = swarm.world.state();
    List<VolumeInfo> volumes = new VolumeView(state).all();
    var reports =
        new SwarmReports(
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            new SwarmData(volumes, List.of(), List.of()),
            List.of(),
            Optional.empty());
    return ProblemList.of(List.of(), state.nodes().values(), List.of(), reports, swarm.world.now())
        .stream()
        .map(problem -> problem.text() + (problem.isError() ? ". " + problem.advice().text() : ""))
        .toList();
  }

  @Test
  void the_node_of_a_copy_gets_missing_images_and_a_failed_pull_changes_nothing() {
    swarm.deploy(on("n2", DB));
    swarm.deploy(DB);
    set("5m");
    var before = standby();

    var pull = CopyJobs.of(swarm.world.state(), "n1").getFirst();
    nodes.end(pull, "no such image");

    assertThat(pull.action()).isEqualTo(CopyAction.PULL);
    assertThat(pull.images()).extracting(CopyJob.JobImage::pullPolicy).containsExactly("missing");
    assertThat(standby()).isEqualTo(before);
    nodes.succeed();
    assertThat(nodes.allJobs()).isEmpty();
  }

  @Test
  void a_group_is_copied_as_one_in_each_interval() {
    start();
    assertThat(standby().copy().orElseThrow().volumes()).containsExactly("data", "wal");
    assertThat(jobs()).isEmpty();
    assertThat(problems()).isEmpty();

    after(Duration.ofMinutes(5));

    assertThat(jobs()).containsExactly("frozen-round n1");
    assertThat(nodes.jobs().getFirst().maxPause()).hasSeconds(5);
  }

  @Test
  void a_failed_or_late_round_is_one_problem_until_a_round_succeeds() {
    start();
    after(Duration.ofMinutes(12));
    assertThat(problems())
        .containsExactly(
            "the standby copy of volume data, wal on n1 is 13m old, and is due every 5m0s");

    nodes.end(nodes.jobs().getFirst(), "the pause would exceed 5s");
    swarm.run();
    assertThat(problems()).singleElement().asString().endsWith("old: the pause would exceed 5s");
    assertThat(jobs()).as("no second freeze at once").isEmpty();

    after(Duration.ofMinutes(1));
    nodes.succeed();
    assertThat(problems()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"drained", "down", "excluded"})
  void the_old_copy_is_dropped_only_when_the_new_one_is_whole(String why) {
    start();
    switch (why) {
      case "drained" -> swarm.set("n1", Availability.DRAIN);
      case "excluded" -> swarm.deploy(where("node.hostname!=n1", DB));
      default -> {
        swarm.set("n1", NodeState.DOWN);
        after(Duration.ofMinutes(5));
        assertThat(jobs()).as("it may only reboot").isEmpty();
        after(Duration.ofMinutes(5));
        assertThat(jobs()).containsExactly("frozen-round n3");
        nodes.succeed();
        swarm.set("n1", NodeState.READY);
      }
    }
    if (!why.equals("down")) {
      assertThat(jobs()).containsExactly("frozen-round n3");
      assertThat(copyNode()).isEqualTo("n1");
      nodes.succeed();
    }

    assertThat(copyNode()).isEqualTo("n3");
    assertThat(jobs()).containsExactly("drop n1");
  }

  @Test
  void a_round_waits_for_a_starting_task_but_not_for_long() {
    start();
    swarm.world.pass(Duration.ofMinutes(5));
    swarm.world.remove(Task.KIND, swarm.live("db").getFirst().id());
    swarm.world.settle();
    assertThat(jobs()).isEmpty();

    swarm.world.pass(Duration.ofMinutes(1));
    swarm.world.settle();

    assertThat(jobs()).containsExactly("frozen-round n1");
  }

  @Test
  void a_copy_waits_for_another_node() {
    for (var node : List.of("n1", "n3")) {
      swarm.set(node, NodeState.DOWN);
      swarm.ask(new ControlRequest.RemoveNode(node, true));
    }
    start();
    assertThat(problems())
        .singleElement()
        .asString()
        .contains("no standby copy yet: no other node");

    swarm.world.nodes("n3");
    swarm.run();
    assertThat(jobs()).containsExactly("frozen-round n3");
  }

  @Test
  void a_service_that_waits_for_lost_data_is_advised_a_newer_backup() {
    start();
    var taken = Optional.of(swarm.world.now().plus(Duration.ofMinutes(1)));
    var last =
        BackupResultBuilder.builder()
            .runId("run")
            .destination("s3:store/shop")
            .node("n2")
            .volumes(List.of("data"))
            .takenAt(taken)
            .snapshot("1a2b")
            .sizeBytes(9)
            .build();
    swarm.world.put(VolumeBackup.of("data").withLastBackup(Optional.of(last)));
    swarm.set("n2", NodeState.DOWN);
    after(Duration.ofHours(3));

    assertThat(swarm.places("db"))
        .contains("skep volume inspect --pretty data")
        .doesNotContain("promote");
    assertThat(problems())
        .singleElement()
        .asString()
        .contains(
            "Otherwise restore data on n1 from the last backup, which is 3h old: `skep volume restore --node n1 data`");
  }

  @Test
  void a_copy_that_is_late_because_its_node_is_down_is_part_of_that_problem() {
    start();
    swarm.set("n1", NodeState.DOWN);
    after(Duration.ofMinutes(12));

    assertThat(problems())
        .singleElement()
        .asString()
        .startsWith("n1 is down")
        .contains("it has the standby copy of data.");
  }

  @Test
  void a_lost_home_waits_for_a_person_and_never_runs_on_its_older_data() {
    start();
    var old = swarm.live("db").getFirst();
    swarm.set("n2", NodeState.DOWN);
    after(Duration.ofHours(3));
    assertThat(swarm.places("db")).contains("`skep volume inspect --pretty data`");
    assertThat(problems())
        .singleElement()
        .asString()
        .contains("on n1, which is 3h old: `skep volume promote data`");
    assertThat(jobs()).isEmpty();

    swarm.ask(PROMOTE);
    assertThat(nodes.jobs()).extracting(CopyJob::action).containsExactly(CopyAction.INSTALL);
    nodes.finishAll();
    assertThat(swarm.places("db")).isEqualTo("n1");
    assertThat(swarm.world.state().task(old.id()).orElseThrow().isLive()).isFalse();

    swarm.set("n2", NodeState.READY);
    nodes.finishAll();
    assertThat(swarm.places("db")).isEqualTo("n1");
    assertThat(swarm.facts().volume("wal").orElseThrow().isSetAsideOn("n2")).isTrue();
    assertThat(copyNode()).isEqualTo("n3");
  }

  @Test
  void the_node_with_the_last_copy_is_removed_only_by_force() {
    start();
    swarm.set("n2", NodeState.DOWN);
    swarm.set("n1", NodeState.DOWN);

    assertThatThrownBy(() -> swarm.ask(new ControlRequest.RemoveNode("n1", false)))
        .hasMessageContaining("has the standby copy of volume");
    swarm.ask(new ControlRequest.RemoveNode("n1", true));
  }

  @Test
  void a_promotion_waits_for_its_node_and_can_be_repeated_after_an_error() {
    start();
    swarm.set("n2", NodeState.DOWN);
    swarm.ask(PROMOTE);
    swarm.set("n1", NodeState.DOWN);
    after(Duration.ofHours(1));
    swarm.set("n1", NodeState.READY);
    nodes.end(nodes.jobs().getFirst(), "no space left on device");
    swarm.run();
    assertThat(jobs()).isEmpty();

    swarm.ask(PROMOTE);
    nodes.finishAll();

    assertThat(swarm.places("db")).isEqualTo("n1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"n1", "n3"})
  void a_backup_is_restored_beside_the_copy_or_elsewhere_and_copies_resume(String target) {
    start();
    swarm.set("n2", NodeState.DOWN);

    swarm.ask(
        new ControlRequest.InstallVolumes(
            List.of("data", "wal"), target, "upload", Optional.empty()));
    nodes.finishAll();
    after(Duration.ofMinutes(5));
    nodes.finishAll();

    assertThat(swarm.places("db")).isEqualTo(target);
    assertThat(copyNode()).isEqualTo(target.equals("n1") ? "n3" : "n1");
  }

  @Test
  void a_home_that_has_its_data_is_not_replaced() {
    start();

    assertThatThrownBy(() -> swarm.ask(PROMOTE))
        .hasMessageContaining("n2 is up and has volume wal");
  }

  @Test
  void nothing_replaces_or_drops_the_copy_of_data_that_has_vanished() {
    start();
    swarm.disk("n2").put("data", DataWorld.UNMARKED);
    after(Duration.ofMinutes(20));
    set(StandbyPolicy.OFF);

    assertThat(jobs()).isEmpty();
    assertThat(problems())
        .singleElement()
        .asString()
        .contains("was replaced", "skep volume promote data");
    swarm.ask(PROMOTE);
    nodes.finishAll();
    assertThat(swarm.places("db")).isEqualTo("n1");
  }

  @Test
  void starting_empty_keeps_the_standby_copy_aside_and_it_can_still_be_installed() {
    start();
    var copy = standby().copy().orElseThrow().location();
    swarm.set("n2", NodeState.DOWN);

    swarm.home("data", "n3", true);
    swarm.home("wal", "n3", true);
    after(Duration.ofMinutes(20));
    nodes.finishAll();

    assertThat(swarm.places("db")).isEqualTo("n3");
    assertThat(nodes.facts().replaced("wal"))
        .extracting(RetiredCopy::location)
        .containsExactly(copy);
    assertThat(standby().copy().orElseThrow().location()).isNotEqualTo(copy);
    swarm.ask(
        new ControlRequest.InstallVolumes(
            List.of("data", "wal"), "n1", copy.id(), Optional.empty()));
    nodes.finishAll();
    assertThat(swarm.places("db")).isEqualTo("n1");
  }

  @Test
  void a_promotion_refuses_a_node_that_takes_no_tasks_or_that_a_constraint_excludes() {
    start();
    swarm.set("n2", NodeState.DOWN);
    swarm.world.availability("n1", Availability.DRAIN);
    assertThatThrownBy(() -> swarm.ask(PROMOTE)).hasMessage("n1 takes no tasks");

    swarm.world.availability("n1", Availability.ACTIVE);
    swarm.deploy(on("n2", DB));
    assertThatThrownBy(() -> swarm.ask(PROMOTE)).hasMessageContaining("excludes n1");

    swarm.deploy(DB);
    swarm.ask(PROMOTE);
    nodes.finishAll();
    assertThat(swarm.places("db")).isEqualTo("n1");
  }

  @Test
  void a_promotion_refuses_a_node_without_room_for_the_task_that_waits() {
    start();
    swarm.set("n2", NodeState.DOWN);
    var template = DB.taskTemplate();
    var large = new ResourceRequirements(ResourceLimits.NONE, new ResourceLimits(0, 1L << 40, 0));
    swarm.deploy(DB.withTaskTemplate(template.withResources(large)));

    assertThatThrownBy(() -> swarm.ask(PROMOTE)).hasMessageContaining("n1 cannot take db.1");
  }

  @Test
  void a_move_builds_on_the_standby_copy_and_gets_a_new_one() {
    start();
    var base = standby().target().orElseThrow();

    swarm.ask(new ControlRequest.MoveVolume("data", Optional.empty(), Optional.empty(), List.of()));
    assertThat(nodes.jobs()).extracting(CopyJob::copy).containsExactly(base);
    nodes.finishAll();
    nodes.succeed();

    assertThat(swarm.places("db")).isEqualTo("n1");
    assertThat(copyNode()).isIn("n2", "n3");
  }

  @Test
  void labels_of_mounts_keep_a_copy_until_they_say_off_or_the_volume_is_removed() {
    var mount =
        """
        {"Type":"volume","Source":"data","Target":"/d","VolumeOptions":{"Labels":{"skep.standby":"1h","skep.max-pause":"2s"}}}
        """;
    swarm.deploy(spec("db", 1, mount));
    nodes.succeed();
    assertThat(standby().policy())
        .isEqualTo(new StandbyPolicy(Duration.ofHours(1), Duration.ofSeconds(2)));
    swarm.deploy(spec("db", 1, "data"));
    assertThat(standby().policy().maxPause()).isEqualTo(Duration.ofSeconds(2));
    swarm.deploy(spec("db", 1, mount.replace("1h", "off")));
    assertThat(nodes.facts().standbys()).isEmpty();

    swarm.deploy(spec("db", 1, mount));
    nodes.finishAll();
    swarm.deploy();
    assertThat(copyNode()).isNotEqualTo("none");
    swarm.ask(new ControlRequest.RemoveVolume("data"));
    assertThat(nodes.jobs()).extracting(CopyJob::action).containsExactly(CopyAction.DROP);
    assertThatThrownBy(() -> swarm.deploy(spec("db", 1, mount.replace("1h", "daily"))))
        .hasMessageContaining("invalid value \"daily\" for skep.standby");
  }
}
