package skep.cluster.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.agent.AgentReconciler.TaskStep;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.orchestrator.TaskOrders;
import skep.core.reconcile.CauseChecks;
import skep.model.OomKills;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;

/// Draws the whole decision as tables: a row per observed state, a column per container.
class AgentReconcilerTest {
  private static final Task TASK = Tasks.assigned("t1", "nginx:1");
  private static final List<TaskState> STATES =
      Arrays.stream(TaskState.values()).filter(s -> s != TaskState.REMOVE).toList();

  private static Map<String, Observation> columns(TaskState state) {
    var seen = Observation.of(TaskStatus.of(Tasks.NOW, state, ""));
    var columns = new LinkedHashMap<String, Observation>();
    columns.put("none", seen);
    columns.put("created", seen.withContainer(container(Phase.CREATED, Health.NONE, 0)));
    columns.put("running", seen.withContainer(container(Phase.RUNNING, Health.NONE, 0)));
    columns.put("checking", seen.withContainer(container(Phase.RUNNING, Health.STARTING, 0)));
    columns.put("healthy", seen.withContainer(container(Phase.RUNNING, Health.HEALTHY, 0)));
    columns.put("unhealthy", seen.withContainer(container(Phase.RUNNING, Health.UNHEALTHY, 0)));
    columns.put("exited 0", seen.withContainer(container(Phase.EXITED, Health.NONE, 0)));
    columns.put("exited 3", seen.withContainer(container(Phase.EXITED, Health.NONE, 3)));
    return columns;
  }

  private static TaskContainer container(Phase phase, Health health, int exitCode) {
    return Tasks.container("t1", phase, health, exitCode);
  }

  private static String draw(TaskStep step) {
    step.report().ifPresent(CauseChecks::checkProduced);
    return step.report()
        .map(status -> status.state().name())
        .or(() ->
            step.operation().map(op -> op.getClass().getSimpleName().toLowerCase(Locale.ROOT)))
        .orElse("-");
  }

  private static String line(String first, List<String> cells) {
    var text = new StringBuilder("%-9s".formatted(first));
    cells.forEach(cell -> text.append(" %-9s".formatted(cell)));
    return text.toString().stripTrailing();
  }

  private static String table(TaskState desired, boolean isReachable) {
    var task = TASK.withDesiredState(desired);
    var lines = new ArrayList<String>();
    lines.add(line("", List.copyOf(columns(TaskState.NEW).keySet())));
    for (var state : STATES) {
      var cells =
          columns(state).values().stream()
              .map(seen -> seen.withIsEngineReachable(isReachable))
              .map(seen -> draw(AgentReconciler.next(task, TaskOrders.NONE, seen, Tasks.NOW)))
              .toList();
      lines.add(line(state.name(), cells));
    }
    return String.join("\n", lines) + "\n";
  }

  @Test
  void a_suspected_lack_of_memory_is_not_stated_as_a_fact() {
    var seen =
        Observation.of(TaskStatus.of(Tasks.NOW, TaskState.RUNNING, ""))
            .withContainer(container(Phase.EXITED, Health.NONE, 137).withIsOomSuspected(true));

    var status =
        AgentReconciler.next(TASK, TaskOrders.NONE, seen, Tasks.NOW).report().orElseThrow();

    CauseChecks.checkProduced(status);
    assertThat(status.err()).startsWith("task: non-zero exit (137): probably out of memory (");
    assertThat(status.cause().kind()).isEqualTo(CauseKind.EXITED);
  }

  @ParameterizedTest
  @CsvSource({
    "137, 10000, 10000, '',      killed: it did not stop within 10s",
    "137, 1000,  1500,  SIGQUIT, killed: it did not stop within 1.5s",
    "137, 3000,  10000, '',      shutdown",
    "137,      , 10000, '',      shutdown",
    "137, 50,    0,     '',      shutdown",
    "137, 1000,  1000,  SIGKILL, shutdown",
    "143, 10000, 10000, '',      shutdown"
  })
  void only_a_kill_at_the_end_of_the_grace_period_is_reported(
      int exitCode, @Nullable Long stopMillis, long graceMillis, String signal, String message) {
    var spec = TASK.spec().withContainerSpec(TASK.spec().containerSpec().withStopSignal(signal));
    var task =
        TASK.withSpec(spec)
            .withDesiredState(TaskState.SHUTDOWN)
            .withStopTimeout(Optional.of(Duration.ofMillis(graceMillis)));
    var seen =
        Observation.of(TaskStatus.of(Tasks.NOW, TaskState.RUNNING, ""))
            .withContainer(container(Phase.EXITED, Health.NONE, exitCode).withChangedAt(Tasks.NOW))
            .withStopSentAt(Optional.ofNullable(stopMillis).map(Tasks.NOW::minusMillis));

    var status =
        AgentReconciler.next(task, TaskOrders.NONE, seen, Tasks.NOW).report().orElseThrow();

    CauseChecks.checkProduced(status);
    assertThat(status.state()).isEqualTo(TaskState.SHUTDOWN);
    assertThat(status.message()).isEqualTo(message);
    assertThat(status.err()).isEmpty();
  }

  @Test
  void a_task_desired_running_goes_all_the_way() {
    assertThat(table(TaskState.RUNNING, true))
        .isEqualTo(
            """
                      none      created   running   checking  healthy   unhealthy exited 0  exited 3
            NEW       ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED
            PENDING   ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED
            ASSIGNED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED
            ACCEPTED  PREPARING PREPARING PREPARING PREPARING PREPARING PREPARING PREPARING PREPARING
            PREPARING pull      READY     READY     READY     READY     READY     READY     READY
            READY     REJECTED  STARTING  STARTING  STARTING  STARTING  STARTING  STARTING  STARTING
            STARTING  FAILED    start     RUNNING   -         RUNNING   stop      COMPLETE  FAILED
            RUNNING   FAILED    FAILED    -         -         -         stop      COMPLETE  FAILED
            COMPLETE  -         -         stop      stop      stop      stop      -         -
            SHUTDOWN  -         -         stop      stop      stop      stop      -         -
            FAILED    -         -         stop      stop      stop      stop      -         -
            REJECTED  -         -         stop      stop      stop      stop      -         -
            ORPHANED  -         -         stop      stop      stop      stop      -         -
            """);
  }

  @Test
  void a_task_desired_ready_is_held_there() {
    assertThat(table(TaskState.READY, true))
        .isEqualTo(
            """
                      none      created   running   checking  healthy   unhealthy exited 0  exited 3
            NEW       ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED
            PENDING   ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED
            ASSIGNED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED
            ACCEPTED  PREPARING PREPARING PREPARING PREPARING PREPARING PREPARING PREPARING PREPARING
            PREPARING pull      READY     READY     READY     READY     READY     READY     READY
            READY     REJECTED  -         -         -         -         -         -         -
            STARTING  FAILED    start     RUNNING   -         RUNNING   stop      COMPLETE  FAILED
            RUNNING   FAILED    FAILED    -         -         -         stop      COMPLETE  FAILED
            COMPLETE  -         -         stop      stop      stop      stop      -         -
            SHUTDOWN  -         -         stop      stop      stop      stop      -         -
            FAILED    -         -         stop      stop      stop      stop      -         -
            REJECTED  -         -         stop      stop      stop      stop      -         -
            ORPHANED  -         -         stop      stop      stop      stop      -         -
            """);
  }

  @Test
  void a_task_desired_shutdown_is_stopped_before_it_is_reported() {
    assertThat(table(TaskState.SHUTDOWN, true))
        .isEqualTo(
            """
                      none      created   running   checking  healthy   unhealthy exited 0  exited 3
            NEW       SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            PENDING   SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            ASSIGNED  SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            ACCEPTED  SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            PREPARING SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            READY     SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            STARTING  SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            RUNNING   SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            COMPLETE  -         -         stop      stop      stop      stop      -         -
            SHUTDOWN  -         -         stop      stop      stop      stop      -         -
            FAILED    -         -         stop      stop      stop      stop      -         -
            REJECTED  -         -         stop      stop      stop      stop      -         -
            ORPHANED  -         -         stop      stop      stop      stop      -         -
            """);
  }

  @Test
  void a_task_desired_removed_loses_its_container_too() {
    assertThat(table(TaskState.REMOVE, true))
        .isEqualTo(
            """
                      none      created   running   checking  healthy   unhealthy exited 0  exited 3
            NEW       SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            PENDING   SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            ASSIGNED  SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            ACCEPTED  SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            PREPARING SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            READY     SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            STARTING  SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            RUNNING   SHUTDOWN  SHUTDOWN  stop      stop      stop      stop      SHUTDOWN  SHUTDOWN
            COMPLETE  -         remove    stop      stop      stop      stop      remove    remove
            SHUTDOWN  -         remove    stop      stop      stop      stop      remove    remove
            FAILED    -         remove    stop      stop      stop      stop      remove    remove
            REJECTED  -         remove    stop      stop      stop      stop      remove    remove
            ORPHANED  -         remove    stop      stop      stop      stop      remove    remove
            """);
  }

  @Test
  void an_unreachable_engine_changes_no_state() {
    assertThat(table(TaskState.RUNNING, false))
        .isEqualTo(
            """
                      none      created   running   checking  healthy   unhealthy exited 0  exited 3
            NEW       ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED
            PENDING   ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED
            ASSIGNED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED  ACCEPTED
            ACCEPTED  -         -         -         -         -         -         -         -
            PREPARING -         -         -         -         -         -         -         -
            READY     -         -         -         -         -         -         -         -
            STARTING  -         -         -         -         -         -         -         -
            RUNNING   -         -         -         -         -         -         -         -
            COMPLETE  -         -         -         -         -         -         -         -
            SHUTDOWN  -         -         -         -         -         -         -         -
            FAILED    -         -         -         -         -         -         -         -
            REJECTED  -         -         -         -         -         -         -         -
            ORPHANED  -         -         -         -         -         -         -         -
            """);
  }

  @Test
  void an_unreachable_engine_is_not_taken_for_an_empty_one() {
    assertThat(table(TaskState.SHUTDOWN, false))
        .isEqualTo(
            """
                      none      created   running   checking  healthy   unhealthy exited 0  exited 3
            NEW       -         -         -         -         -         -         -         -
            PENDING   -         -         -         -         -         -         -         -
            ASSIGNED  -         -         -         -         -         -         -         -
            ACCEPTED  -         -         -         -         -         -         -         -
            PREPARING -         -         -         -         -         -         -         -
            READY     -         -         -         -         -         -         -         -
            STARTING  -         -         -         -         -         -         -         -
            RUNNING   -         -         -         -         -         -         -         -
            COMPLETE  -         -         -         -         -         -         -         -
            SHUTDOWN  -         -         -         -         -         -         -         -
            FAILED    -         -         -         -         -         -         -         -
            REJECTED  -         -         -         -         -         -         -         -
            ORPHANED  -         -         -         -         -         -         -         -
            """);
  }

  @Test
  void a_created_container_follows_a_present_image() {
    var seen = seen(TaskState.PREPARING).withIsImagePresent(true);

    assertThat(next(seen)).isEqualTo(TaskStep.run(new EngineOperation.Create(TASK)));
  }

  @Test
  void while_the_engine_is_called_nothing_else_happens() {
    for (var state : STATES) {
      for (var column : columns(state).values()) {
        var busy = column.withRunning(Optional.of(new EngineOperation.Start("c-t1")));

        assertThat(next(busy)).isEqualTo(TaskStep.WAIT);
      }
    }
  }

  @Test
  void a_pull_shows_its_progress_once() {
    var pulling =
        seen(TaskState.PREPARING)
            .withRunning(Optional.of(new EngineOperation.Pull(TASK)))
            .withProgress("downloading 3.1 of 12 MB");
    var status = next(pulling).report().orElseThrow();

    assertThat(status.message()).isEqualTo("preparing: downloading 3.1 of 12 MB");
    assertThat(next(pulling.withStatus(status))).isEqualTo(TaskStep.WAIT);
  }

  @Test
  void a_pull_does_not_delay_a_shutdown() {
    var pulling =
        seen(TaskState.PREPARING).withRunning(Optional.of(new EngineOperation.Pull(TASK)));
    var step =
        AgentReconciler.next(
            TASK.withDesiredState(TaskState.SHUTDOWN), TaskOrders.NONE, pulling, Tasks.NOW);

    assertThat(draw(step)).isEqualTo("SHUTDOWN");
  }

  @Test
  void what_fails_before_starting_is_rejected_in_the_registrys_words() {
    var words = "manifest for nosuch:1 not found: manifest unknown";
    var failed =
        seen(TaskState.PREPARING)
            .withFailure(
                Optional.of(new Observation.Failure(new EngineOperation.Pull(TASK), words)));

    assertThat(statusText(failed)).isEqualTo("REJECTED preparing: " + words);
  }

  @Test
  void what_fails_to_start_has_failed() {
    var failed =
        seen(TaskState.STARTING)
            .withContainer(container(Phase.CREATED, Health.NONE, 127))
            .withFailure(
                Optional.of(
                    new Observation.Failure(new EngineOperation.Start("c-t1"), "no such file")));

    assertThat(statusText(failed))
        .isEqualTo("FAILED starting: starting container failed: no such file");
  }

  @Test
  void the_output_of_a_failing_health_check_is_reported() {
    var check = "health check exited with 1: connection refused";
    var waiting =
        seen(TaskState.STARTING).withContainer(checked(Phase.RUNNING, Health.STARTING, check));
    var killed =
        waiting
            .withContainer(checked(Phase.RUNNING, Health.UNHEALTHY, check))
            .withContainer(checked(Phase.EXITED, Health.UNHEALTHY, check));

    assertThat(statusText(waiting)).isEqualTo("STARTING starting: " + check + ": ");
    assertThat(statusText(killed)).endsWith("dockerexec: unhealthy container: " + check);
  }

  private static TaskContainer checked(Phase phase, Health health, String check) {
    return container(phase, health, 0).withFailedCheck(check);
  }

  @Test
  void ends_are_reported_in_swarms_words() {
    var running = seen(TaskState.RUNNING);
    var exited = container(Phase.EXITED, Health.UNHEALTHY, 137);
    var ill = running.withContainer(container(Phase.RUNNING, Health.UNHEALTHY, 0));

    assertThat(statusText(running.withContainer(container(Phase.EXITED, Health.NONE, 0))))
        .isEqualTo("COMPLETE finished: ");
    assertThat(statusText(running.withContainer(exited)))
        .isEqualTo("FAILED started: task: non-zero exit (137)");
    assertThat(statusText(ill.withContainer(exited)))
        .isEqualTo("FAILED started: task: non-zero exit (137): dockerexec: unhealthy container");
    assertThat(statusText(running))
        .isEqualTo("FAILED started: container was removed by someone else");
  }

  @Test
  void a_container_without_a_task_is_stopped_then_removed() {
    var grace = Duration.ofSeconds(3);

    assertThat(
            columns(TaskState.RUNNING).values().stream()
                .map(seen -> draw(AgentReconciler.clear(seen, grace))))
        .containsExactly("-", "remove", "stop", "stop", "stop", "stop", "remove", "remove");
  }

  @Test
  void every_step_moves_forward_and_asking_again_gives_the_same() {
    for (var desired : TaskState.values()) {
      for (var state : STATES) {
        for (var seen : columns(state).values()) {
          var task = TASK.withDesiredState(desired);
          var step = AgentReconciler.next(task, TaskOrders.NONE, seen, Tasks.NOW);

          assertThat(AgentReconciler.next(task, TaskOrders.NONE, seen, Tasks.NOW)).isEqualTo(step);
          assertThat(step.report().stream())
              .allMatch(status -> status.state().compareTo(state) > 0);
        }
      }
    }
  }

  private static Observation seen(TaskState state) {
    return Observation.of(TaskStatus.of(Tasks.NOW, state, ""));
  }

  private static TaskStep next(Observation seen) {
    return AgentReconciler.next(TASK, TaskOrders.NONE, seen, Tasks.NOW);
  }

  private static String statusText(Observation seen) {
    var status = next(seen).report().orElseThrow();
    CauseChecks.checkProduced(status);
    return "%s %s: %s".formatted(status.state(), status.message(), status.err());
  }

  @Test
  void a_container_whose_start_a_power_cut_has_erased_was_interrupted() {
    var seen =
        Observation.of(TaskStatus.of(Tasks.NOW, TaskState.RUNNING, ""))
            .withContainer(container(Phase.CREATED, Health.NONE, 0));

    var status =
        AgentReconciler.next(TASK, TaskOrders.NONE, seen, Tasks.NOW).report().orElseThrow();

    assertThat(status.cause().kind()).isEqualTo(CauseKind.INTERRUPTED);
  }

  @Test
  void a_container_that_was_stopped_from_outside_has_not_completed() {
    var seen =
        Observation.of(TaskStatus.of(Tasks.NOW, TaskState.RUNNING, ""))
            .withContainer(container(Phase.EXITED, Health.NONE, 0).interrupted());

    var status =
        AgentReconciler.next(TASK, TaskOrders.NONE, seen, Tasks.NOW).report().orElseThrow();

    assertThat(status.state()).isEqualTo(TaskState.FAILED);
    assertThat(status.err()).contains("stopped from outside");
    assertThat(
            draw(
                AgentReconciler.next(
                    TASK.withDesiredState(TaskState.SHUTDOWN), TaskOrders.NONE, seen, Tasks.NOW)))
        .isEqualTo("SHUTDOWN");
  }

  /// @param killedAgo seconds before the exit; empty: the agent saw no kill
  @ParameterizedTest
  @CsvSource({
    "137, false,    , false, EXITED",
    "137, true ,    , false, OUT_OF_MEMORY",
    "137, false, 0  , false, OUT_OF_MEMORY",
    "1  , true , 3  , false, OUT_OF_MEMORY",
    "1  , true ,    , false, EXITED",
    "137, true , 600, false, EXITED",
    "0  , true , 0  , false, NONE",
    "255, false,    , true , INTERRUPTED",
    "143, true , 600, true , INTERRUPTED",
    "255, false,    , false, MAYBE_POWER_CUT"
  })
  void the_cause_of_an_exit_follows_from_evidence(
      int code,
      boolean isFlagged,
      @Nullable Integer killedAgo,
      boolean isInterrupted,
      CauseKind cause) {
    var container =
        container(Phase.EXITED, Health.NONE, code)
            .withChangedAt(Tasks.NOW)
            .withIsOomKilled(isFlagged)
            .withIsInterrupted(isInterrupted);
    var seen =
        Observation.of(TaskStatus.of(Tasks.NOW, TaskState.RUNNING, ""))
            .withContainer(container)
            .withOomKills(
                Optional.ofNullable(killedAgo)
                    .map(ago -> new OomKills(1, Tasks.NOW.minusSeconds(ago))));

    var status =
        AgentReconciler.next(TASK, TaskOrders.NONE, seen, Tasks.NOW).report().orElseThrow();

    assertThat(status.cause().kind()).isEqualTo(cause);
    CauseChecks.checkProduced(status);
  }
}
