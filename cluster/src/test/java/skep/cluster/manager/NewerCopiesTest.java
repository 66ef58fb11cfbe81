package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.api.view.VolumeView;
import skep.core.requests.ControlRequest;
import skep.core.volumes.RoundRules;
import skep.model.ClusterInfo;
import skep.model.ComposeLabels;
import skep.model.CopyLocation;
import skep.model.Node.NodeState;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.RetiredCopy;
import skep.model.StandbyPolicy;
import skep.model.Volume.Marker;
import skep.model.VolumeRound;

/// What the leader does about a copy on n1 that is newer than its home n2.
class NewerCopiesTest {
  private static final List<String> GROUP = List.of("data", "wal");
  private static final ControlRequest PROMOTE =
      new ControlRequest.PromoteVolume("wal", Optional.empty());
  private static final ControlRequest RESTORE =
      new ControlRequest.InstallVolumes(GROUP, "n3", "upload", Optional.empty());
  private static final CopyLocation UNKNOWN = new CopyLocation("not-in-the-log", "n3", "n3");

  private final DataWorld swarm = new DataWorld();
  private final CopyingNodes nodes = new CopyingNodes(swarm);
  private final CopyLocation copy;

  NewerCopiesTest() {
    var db = DataWorld.spec("db", 1, "data", "wal");
    swarm.deploy(DataWorld.on("n2", db));
    swarm.deploy(db);
    standby("5m");
    copy = nodes.jobs().getFirst().copy();
    nodes.succeed();
  }

  private void standby(String interval) {
    var labels = new TreeMap<>(Map.of(StandbyPolicy.INTERVAL_LABEL, interval));
    swarm.ask(new ControlRequest.UpdateVolume("data", labels, List.of()));
  }

  private void assertWaits() {
    swarm.world.pass(Duration.ofMinutes(11));
    swarm.run();
    assertThat(swarm.places("db"))
        .contains("went back in time", "`skep volume inspect --pretty data`");
    assertThat(nodes.jobs()).isEmpty();
  }

  @Test
  void a_report_that_overtakes_the_homes_stops_nothing() {
    var task = swarm.live("db");
    nodes.witness("n2", copy, "data", "wal");
    assertThat(swarm.live("db")).isEqualTo(task);
  }

  @Test
  void the_task_stops_and_nothing_touches_the_copy() {
    nodes.goBack("n2", copy, "data", "wal");
    assertWaits();
    var move = new ControlRequest.MoveVolume("wal", Optional.of("n1"), Optional.empty(), List.of());
    assertThatThrownBy(() -> swarm.ask(move)).hasMessageContaining("went back in time");
    standby("off");
    assertWaits();
    swarm.set("n1", NodeState.DOWN);
    assertWaits();
  }

  @Test
  void the_first_report_of_a_restarted_daemon_does_not_end_the_wait() {
    nodes.goBack("n2", copy, "data", "wal");
    swarm.stores.clear();
    swarm
        .disk("n2")
        .replaceAll(
            (_, it) -> new VolumeCopy(it.storage(), it.marker(), false, it.rounds(), false));
    assertWaits();
  }

  @Test
  void a_standby_that_was_replaced_while_it_was_silent_is_not_dropped() {
    swarm.set("n1", NodeState.DOWN);
    swarm.world.pass(Duration.ofMinutes(11));
    swarm.run();
    nodes.succeed();
    assertThat(swarm.places("db")).isEqualTo("n2");
    swarm.set("n1", NodeState.READY);
    var drop = nodes.jobs().getFirst();

    nodes.witness("n2", copy, "data", "wal");
    assertThat(RoundRules.dropRefusal(drop, swarm.stores.firstEntry().getValue())).isPresent();
    assertThat(nodes.jobs()).isEmpty();
    nodes.goBack("n2", copy, "data", "wal");
    assertWaits();
    swarm.ask(PROMOTE);
    nodes.finishAll();
    assertThat(swarm.places("db")).isEqualTo("n1");
  }

  @Test
  void a_copy_that_the_log_does_not_name_is_promoted_and_outlasts_a_failure() {
    nodes.goBack("n2", UNKNOWN, "data", "wal");
    swarm.ask(PROMOTE);
    nodes.end(nodes.jobs().getFirst(), "no space left");
    assertWaits();

    swarm.ask(PROMOTE);
    nodes.finishAll();
    assertThat(swarm.places("db")).isEqualTo("n3");
    assertThat(swarm.facts().volume("data").orElseThrow().divergedOn("n2")).isPresent();
  }

  @Test
  void the_home_is_chosen_for_its_group_and_again_after_a_second_restore() {
    nodes.goBack("n2", copy, "data", "wal");
    var snapshot = new TreeMap<>(swarm.disk("n2"));
    swarm.home("data", "n2", false);
    assertThat(swarm.places("db")).isEqualTo("n2");
    var second = nodes.jobs().getFirst().copy();
    nodes.finishAll();

    nodes.witness("n2", second, "data", "wal");
    swarm.disk("n2").putAll(snapshot);
    assertWaits();
    swarm.home("wal", "n2", false);
    nodes.finishAll();

    assertThat(swarm.places("db")).isEqualTo("n2");
    assertThat(nodes.facts().replaced("data"))
        .extracting(RetiredCopy::location)
        .containsExactly(copy, second);
  }

  @Test
  void a_marker_without_a_record_pauses_the_copy_but_holds_no_task() {
    swarm.disk("n2").replaceAll((_, own) -> own.asBehind());
    nodes.witness("n2", copy, "data", "wal");
    swarm.world.pass(Duration.ofMinutes(11));
    swarm.redeploy("db");
    assertThat(swarm.places("db")).isEqualTo("n2");
    assertThat(nodes.jobs()).isEmpty();
  }

  @Test
  void a_member_of_a_cluster_keeps_running() {
    var labels = new TreeMap<>(swarm.service("db").labels());
    labels.put(ClusterInfo.LABEL, "pg");
    labels.put(ComposeLabels.MARK, "true");
    var service = swarm.service("db");
    swarm.world.put(service.withSpec(service.spec().withLabels(labels)));
    nodes.goBack("n2", copy, "data", "wal");
    swarm.world.pass(Duration.ofMinutes(11));
    swarm.run();
    assertThat(swarm.places("db")).isEqualTo("n2");
    assertThat(nodes.jobs()).isEmpty();
  }

  private void assertKept() {
    nodes.finishAll();
    assertThat(nodes.facts().replaced("data"))
        .filteredOn(it -> it.location().equals(copy))
        .extracting(it -> it.divergedAt().isPresent())
        .containsExactly(true);
    swarm.world.pass(Duration.ofMinutes(11));
    swarm.run();
    assertThat(nodes.jobs()).noneMatch(job -> job.copy().equals(copy));
  }

  /// Each way to a new generation, in steps between which the node of the copy may report.
  private List<Runnable> stepsOf(String change) {
    Runnable install = () -> nodes.end(nodes.jobs().getFirst(), "");
    return switch (change) {
      case "home" ->
          List.of(
              () ->
                  swarm.send(
                      new ControlRequest.SetVolumeHome("data", "n2", Optional.empty(), false)),
              swarm::run);
      case "home twice" -> {
        var choice = new ControlRequest.SetVolumeHome("data", "n2", Optional.empty(), false);
        yield List.of(() -> swarm.sendTogether(choice, choice), swarm::run);
      }
      case "restore" -> List.of(() -> swarm.send(RESTORE), swarm::run, install, swarm::run);
      case "restore at the home" ->
          List.of(
              () ->
                  swarm.send(
                      new ControlRequest.InstallVolumes(GROUP, "n2", "upload", Optional.empty())),
              swarm::run,
              install,
              swarm::run);
      default -> throw new IllegalArgumentException(change);
    };
  }

  @ParameterizedTest
  @CsvSource({
    "home, 0",
    "home, 1",
    "home, 2",
    "restore, 0",
    "restore, 1",
    "restore, 2",
    "restore, 3",
    "restore, 4",
    "restore at the home, 0",
    "restore at the home, 1",
    "restore at the home, 2",
    "restore at the home, 3",
    "restore at the home, 4"
  })
  void a_new_generation_keeps_a_newer_copy_whenever_it_is_reported(String change, int moment) {
    var rounds = nodes.unseenRounds("n2", copy, "data", "wal");
    var steps = new ArrayList<>(stepsOf(change));
    steps.add(moment, () -> swarm.reportRounds("n1", rounds));

    steps.forEach(Runnable::run);

    assertKept();
  }

  @ParameterizedTest
  @ValueSource(strings = {"home", "home twice", "restore", "restore at the home"})
  void a_new_generation_takes_over_a_copy_whose_data_the_home_has(String change) {
    nodes.recordRound("n2", copy, "data", "wal");

    stepsOf(change).forEach(Runnable::run);

    assertThat(nodes.facts().replaced("data")).noneMatch(it -> it.location().equals(copy));
    assertThat(nodes.jobs()).anyMatch(job -> job.action().isRound() && job.copy().equals(copy));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_restore_keeps_the_copy_of_a_home_that_is_lost(boolean isDown) {
    nodes.recordRound("n2", copy, "data", "wal");
    if (isDown) {
      swarm.set("n2", NodeState.DOWN);
    } else {
      swarm.disk("n2").clear();
    }

    swarm.ask(RESTORE);

    assertKept();
  }

  /// The copy's node reports its round, and the home dies before it reports the round's outcome.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_backup_is_compared_with_a_round_that_ends_during_its_upload(boolean hasRoundEnded) {
    nodes.recordRound("n2", copy, "data", "wal");
    var takenAt = Optional.of(swarm.world.now());
    swarm.world.pass(Duration.ofSeconds(1));
    if (hasRoundEnded) {
      nodes.recordRound("n2", copy, "data", "wal");
    }
    swarm.set("n2", NodeState.DOWN);

    swarm.ask(new ControlRequest.InstallVolumes(GROUP, "n3", "upload", takenAt));
    nodes.finishAll();

    assertThat(nodes.facts().replaced("data"))
        .extracting(it -> it.divergedAt().isPresent())
        .containsExactly(hasRoundEnded);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_newer_backup_sets_the_copy_aside_only_if_the_data_is_lost(boolean isLost) {
    nodes.recordRound("n2", copy, "data", "wal");
    if (isLost) {
      swarm.disk("n2").clear();
    }

    swarm.ask(
        new ControlRequest.InstallVolumes(GROUP, "n3", "upload", Optional.of(swarm.world.now())));

    assertThat(nodes.facts().replaced("data"))
        .hasSize(isLost ? 1 : 0)
        .allMatch(it -> it.divergedAt().isEmpty());
  }

  /// Reports a copy on n3 that the other side of a recovery has made.
  private void reportUnknownCopy(String volume) {
    var round = new VolumeRound(UNKNOWN.id(), volume, new Marker("other", 1), 3, swarm.world.now());
    swarm.stores.put("n3", List.of(round));
    swarm.run();
  }

  @ParameterizedTest
  @ValueSource(strings = {"data", "unknown"})
  void a_copy_that_the_log_does_not_name_is_listed_and_deleted_only_on_request(String volume) {
    reportUnknownCopy(volume);
    swarm.ask(new ControlRequest.RemoveVolume("unknown"));

    assertThat(new VolumeView(swarm.world.state()).find(volume).replaced())
        .singleElement()
        .matches(it -> it.location().equals(UNKNOWN) && it.asOf().isPresent());
    assertThatThrownBy(() -> swarm.ask(new ControlRequest.PruneCopy(UNKNOWN.id(), false)))
        .hasMessageContaining("has diverged data");
    assertThat(nodes.jobs()).noneMatch(job -> job.copy().equals(UNKNOWN));

    swarm.ask(new ControlRequest.PruneCopy(UNKNOWN.id(), true));

    assertThat(nodes.facts().replaced(volume)).isEmpty();
    assertThat(nodes.jobs()).anyMatch(job -> job.copy().equals(UNKNOWN));
  }

  @Test
  void an_unnamed_copy_whose_data_the_home_has_is_not_diverged() {
    nodes.recordRound("n2", UNKNOWN, "data", "wal");

    assertThat(nodes.facts().replaced("wal"))
        .singleElement()
        .matches(it -> it.divergedAt().isEmpty() && it.volumes().equals(GROUP));
  }

  @Test
  void an_unnamed_copy_outlasts_its_failed_installation() {
    reportUnknownCopy("unknown");
    swarm.ask(
        new ControlRequest.InstallVolumes(
            List.of("unknown"), "n3", UNKNOWN.id(), Optional.empty()));
    assertThat(nodes.facts().replaced("unknown")).isEmpty();

    nodes.end(nodes.jobs().getFirst(), "no space left");
    swarm.run();

    assertThat(nodes.facts().replaced("unknown"))
        .extracting(RetiredCopy::location)
        .containsExactly(UNKNOWN);
  }

  @Test
  void a_copy_that_is_in_use_is_neither_listed_nor_pruned() {
    nodes.recordRound("n2", copy, "data", "wal");
    swarm.ask(new ControlRequest.MoveVolume("wal", Optional.of("n3"), Optional.empty(), List.of()));
    var target = nodes.facts().runningMove("wal").orElseThrow().target();
    nodes.recordRound("n2", target, "data", "wal");

    assertThat(nodes.facts().replaced("data")).isEmpty();
    for (var used : List.of(copy, target)) {
      assertThatThrownBy(() -> swarm.ask(new ControlRequest.PruneCopy(used.id(), true)))
          .hasMessageContaining("not found");
    }
  }

  @Test
  void data_that_a_running_restore_sets_aside_is_not_listed_yet() {
    swarm.ask(RESTORE);

    reportUnknownCopy("data");

    assertThat(nodes.facts().replaced("data")).isEmpty();
  }

  @Test
  void old_data_is_listed_with_its_times() {
    swarm.world.pass(Duration.ofMinutes(1));
    var lastRound = swarm.world.now();
    nodes.recordRound("n2", copy, "data", "wal");
    swarm.set("n2", NodeState.DOWN);
    swarm.world.pass(Duration.ofMinutes(1));

    swarm.ask(RESTORE);
    nodes.finishAll();

    var volume = new VolumeView(swarm.world.state()).find("data");
    assertThat(volume.replaced().getFirst().asOf()).contains(lastRound);
    assertThat(volume.copyOn("n2").orElseThrow().setAsideAt().orElseThrow()).isAfter(lastRound);
    assertThat(volume.copyOn("n3").orElseThrow().setAsideAt()).isEmpty();
  }

  @Test
  void a_return_to_old_data_keeps_the_copy_of_a_home_that_is_down() {
    var old = new TreeMap<>(swarm.disk("n2"));
    swarm.ask(RESTORE);
    nodes.finishAll();
    nodes.recordRound("n3", copy, "data", "wal");
    swarm.set("n3", NodeState.DOWN);
    assertThat(swarm.disk("n2")).isEqualTo(old);

    swarm.home("data", "n2", false);
    swarm.home("wal", "n2", false);

    assertThat(swarm.places("db")).isEqualTo("n2");
    assertKept();
  }

  @Test
  void a_failed_promotion_leaves_the_copy_to_a_home_that_returns_from_a_snapshot() {
    var snapshot = new TreeMap<>(swarm.disk("n2"));
    nodes.recordRound("n2", copy, "data", "wal");
    swarm.set("n2", NodeState.DOWN);
    swarm.ask(PROMOTE);
    nodes.end(nodes.jobs().getFirst(), "no space left");
    swarm.run();

    swarm.disk("n2").putAll(snapshot);
    swarm.set("n2", NodeState.READY);
    swarm.disk("n2").replaceAll((_, own) -> own.asBehind());

    assertWaits();
    swarm.ask(PROMOTE);
    nodes.finishAll();
    assertThat(swarm.places("db")).isEqualTo("n1");
  }

  @Test
  void a_choice_while_the_standby_is_silent_does_not_give_up_its_unseen_round() {
    swarm.set("n1", NodeState.DOWN);
    nodes.witness("n2", copy, "data", "wal");
    swarm.home("data", "n2", false);

    swarm.set("n1", NodeState.READY);

    assertThat(swarm.places("db")).isEqualTo("n2");
    assertThat(nodes.facts().replaced("data"))
        .extracting(RetiredCopy::location)
        .containsExactly(copy);
    assertThat(nodes.jobs()).isNotEmpty().noneMatch(job -> job.copy().equals(copy));
  }
}
