package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.core.SampleRecords;
import skep.health.CauseText;
import skep.health.ScheduleText;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.UpdateBlame;
import skep.model.JobSchedule;
import skep.model.Node.NodeState;
import skep.model.ScheduleStatus;
import skep.model.ScheduleStatus.RunState;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.RestartCondition;
import skep.model.TaskSpec.RestartPolicy;

/// The world begins on 2026-01-01 at 00:00 UTC.
class ScheduledJobsTest {
  private final World world = new World().nodes("n1", "n2");

  @Test
  void a_job_runs_at_its_time_and_not_when_it_is_created_or_changed() {
    nightly(SampleRecords.jobMode(1, 1));
    world.image("job", "job:2");
    world.run();
    assertThat(world.tasks()).isEmpty();
    assertThat(world.wakeAt()).containsEntry("job", Instant.parse("2026-01-01T03:00:00Z"));
    assertThat(health()).isEqualTo(ServiceState.SCHEDULED);

    hours(3);
    assertThat(health()).isEqualTo(ServiceState.RUNNING);
    end(TaskState.COMPLETE);
    world.image("job", "job:3");
    world.run();

    assertThat(world.tasks()).isEqualTo("job.1 n1 COMPLETE -> SHUTDOWN t1");
    assertThat(health()).isEqualTo(ServiceState.SCHEDULED);
    assertThat(ScheduleText.summary(status()))
        .isEqualTo("last run 2026-01-01 03:00 complete, next 2026-01-02 03:00 UTC");
  }

  @Test
  void neither_a_new_leader_nor_a_clock_that_is_set_back_repeats_a_run() {
    nightly(SampleRecords.jobMode(1, 1));
    hours(3);
    assertThat(world.reconcileAll()).isEmpty();
    end(TaskState.COMPLETE);

    for (int hours : List.of(-2, 1, 1, 1)) {
      hours(hours);
      assertThat(world.reconcileAll()).isEmpty();
    }
    assertThat(world.state().tasks()).hasSize(1);
  }

  @Test
  void a_new_leader_makes_the_tasks_of_a_run_that_was_only_begun() {
    nightly(SampleRecords.jobMode(1, 1));
    hours(3);
    world.remove(Task.KIND, "t1");

    world.reconcileAll();

    assertThat(live()).hasSize(1);
    assertThat(status().state()).isEqualTo(RunState.RUNNING);
  }

  @Test
  void a_clock_that_was_a_year_ahead_does_not_stop_the_schedule() {
    nightly(SampleRecords.jobMode(1, 1));
    hours(365 * 24);
    end(TaskState.COMPLETE);
    hours(-365 * 24);
    world.reconcileAll();

    assertThat(ScheduleText.next(status())).isEqualTo("2026-01-01 03:00");
  }

  @Test
  void missed_times_make_one_run() {
    nightly(SampleRecords.jobMode(1, 1));
    hours(5 * 24);
    end(TaskState.COMPLETE);

    assertThat(world.state().tasks()).hasSize(1);
    assertThat(ScheduleText.next(status())).isEqualTo("2026-01-06 03:00");
  }

  @Test
  void a_run_outlasts_an_update_and_the_next_time_which_is_skipped() {
    nightly(SampleRecords.jobMode(1, 1));
    hours(3);
    world.image("job", "job:2");
    hours(24);
    assertThat(world.tasks()).isEqualTo("job.1 n1 RUNNING -> RUNNING t1");
    assertThat(ScheduleText.result(status())).isEqualTo("running, skipped 2026-01-02 03:00");

    end(TaskState.COMPLETE);
    assertThat(live()).isEmpty();
    hours(24);
    assertThat(live().getFirst().spec().containerSpec().image()).isEqualTo("job:2");
  }

  @Test
  void a_failed_run_is_not_retried_and_fails_until_a_later_one_completes() {
    nightly(SampleRecords.jobMode(1, 1));
    hours(3);
    end(TaskState.FAILED);
    hours(1);
    assertThat(live()).isEmpty();
    assertThat(health()).isEqualTo(ServiceState.FAILING);

    hours(23);
    end(TaskState.COMPLETE);
    assertThat(health()).isEqualTo(ServiceState.SCHEDULED);
  }

  @Test
  void each_run_has_its_own_attempts() {
    nightly(SampleRecords.jobMode(1, 1));
    var once = new RestartPolicy(RestartCondition.ANY, Optional.empty(), 1, Optional.empty());
    world.template("job", task -> task.withRestartPolicy(once));
    for (int day = 0; day < 2; day++) {
      hours(23);
      end(TaskState.FAILED);
      hours(1);
      assertThat(live()).hasSize(1);
      end(TaskState.FAILED);
      assertThat(status().state()).isEqualTo(RunState.FAILED);
    }
  }

  @Test
  void a_run_that_loses_its_node_has_failed() {
    nightly(SampleRecords.jobMode(1, 1));
    hours(3);
    world.nodeState("n1", NodeState.DOWN);
    world.run();
    assertThat(health()).isEqualTo(ServiceState.FAILING);
    assertThat(CauseText.of(row()))
        .isEqualTo("the last run was lost: n1 was down, drained or removed")
        .isEqualTo(row().reason());

    hours(24);
    assertThat(live().getFirst().nodeId()).contains("n2");
  }

  @Test
  void no_rollback_is_suggested_for_a_failed_run() {
    nightly(SampleRecords.jobMode(1, 1));
    hours(3);
    end(TaskState.FAILED);
    var broken = job().spec();
    world.image("job", "job:fixed");
    var fixed = job().withPreviousSpec(Optional.of(broken));

    var health = ServiceHealth.of(fixed, row().tasks(), world.state()::node, world.now());

    assertThat(health.state()).isEqualTo(ServiceState.FAILING);
    assertThat(UpdateBlame.fitsUpdate(health, false)).isFalse();
  }

  @Test
  void earlier_runs_stay_up_to_the_history_limit() {
    nightly(SampleRecords.jobMode(1, 2));
    for (int day = 0; day < 8; day++) {
      hours(24);
      end(TaskState.COMPLETE);
      assertThat(status().state()).isEqualTo(RunState.RUNNING);
      end(TaskState.COMPLETE);
      assertThat(status().state()).isEqualTo(RunState.COMPLETE);
    }
    assertThat(world.state().tasks()).hasSize(2 * 5);
  }

  @Test
  void a_new_node_waits_for_the_next_run_of_a_global_job() {
    nightly(World.globalJob());
    hours(3);
    end(TaskState.COMPLETE);
    world.nodes("n3").run();
    assertThat(live()).isEmpty();

    hours(24);
    assertThat(live()).hasSize(3);
  }

  @Test
  void a_stopped_job_ends_its_run_and_misses_nothing() {
    nightly(SampleRecords.jobMode(1, 1));
    hours(3);
    world.update("job", spec -> spec.withMode(SampleRecords.jobMode(1, 0)));
    hours(48);
    assertThat(ScheduleText.summary(status())).endsWith("stopped, schedule stopped");

    world.update("job", spec -> spec.withMode(SampleRecords.jobMode(1, 1)));
    world.run();
    assertThat(live()).isEmpty();
    assertThat(ScheduleText.next(status())).isEqualTo("2026-01-04 03:00");
  }

  @Test
  void a_job_that_gets_a_schedule_does_not_run_again() {
    world.service(World.spec("job", SampleRecords.jobMode(1, 1))).run();
    end(TaskState.COMPLETE);
    world.update("job", ScheduledJobsTest::atThree);
    world.run();

    assertThat(world.state().tasks()).hasSize(1);
    assertThat(status().state()).isEqualTo(RunState.COMPLETE);
  }

  @Test
  void no_service_waits_for_a_scheduled_job() {
    nightly(SampleRecords.jobMode(1, 1));
    var condition = Map.of("job", DependencyCondition.SERVICE_COMPLETED_SUCCESSFULLY);
    world.service(
        World.spec("web", ServiceMode.replicated(1)).withDependsOn(new TreeMap<>(condition)));

    assertThat(world.run().tasks()).isEqualTo("web.1 n1 RUNNING -> RUNNING t1");
  }

  @Test
  void a_run_that_exceeds_its_time_limit_is_stopped_and_has_failed() {
    limited("2h");
    hours(3);
    assertThat(world.wakeAt()).containsEntry("job", Instant.parse("2026-01-01T05:00:00Z"));
    hours(1);
    assertThat(health()).isEqualTo(ServiceState.RUNNING);

    hours(1);

    assertThat(live()).isEmpty();
    assertThat(world.state().tasks()).as("neither retried nor continued").hasSize(1);
    assertThat(health()).isEqualTo(ServiceState.FAILING);
    assertThat(List.of(CauseText.of(row()), row().reason()))
        .containsOnly("the run exceeded its time limit of 2h0m0s");
    assertThat(ScheduleText.result(status())).isEqualTo("failed (time limit)");
    assertThat(world.wakeAt()).containsEntry("job", Instant.parse("2026-01-02T03:00:00Z"));
    assertThat(world.reconcileAll()).isEmpty();

    hours(22);
    end(TaskState.COMPLETE);
    end(TaskState.COMPLETE);
    hours(3);
    assertThat(ScheduleText.result(status())).isEqualTo("complete");
  }

  @Test
  void a_run_that_is_due_when_the_limit_is_noticed_is_not_skipped() {
    limited("2h");
    hours(3);

    hours(24);

    assertThat(status().lastRun()).contains(Instant.parse("2026-01-02T03:00:00Z"));
    assertThat(ScheduleText.result(status())).isEqualTo("running");
    assertThat(live()).hasSize(1);
  }

  @Test
  void an_invalid_limit_that_was_stored_unchecked_stops_nothing() {
    limited("soon");
    hours(3);
    hours(20);

    assertThat(live()).hasSize(1);
  }

  /// Two tasks, one after the other.
  private void limited(String limit) {
    var labels = Map.of(JobSchedule.LABEL, "0 3 * * *", JobSchedule.TIME_LIMIT_LABEL, limit);
    world
        .service(World.spec("job", SampleRecords.jobMode(1, 2)).withLabels(new TreeMap<>(labels)))
        .run();
  }

  private static ServiceSpec atThree(ServiceSpec spec) {
    return spec.withLabels(new TreeMap<>(Map.of(JobSchedule.LABEL, "0 3 * * *")));
  }

  private void nightly(ServiceMode mode) {
    world.service(atThree(World.spec("job", mode))).run();
  }

  private void hours(int hours) {
    world.pass(Duration.ofHours(hours));
    world.run();
  }

  private void end(TaskState state) {
    assertThat(live()).isNotEmpty();
    live().forEach(task -> world.report(task.id(), state, ""));
    world.run();
  }

  private List<Task> live() {
    return world.state().tasks().values().stream().filter(Task::isLive).toList();
  }

  private Service job() {
    return world.state().service("job").orElseThrow();
  }

  private ScheduleStatus status() {
    return job().scheduleStatus().orElseThrow();
  }

  private ServiceState health() {
    return row().state();
  }

  private ServiceHealth row() {
    var state = world.state();
    var nodes = List.copyOf(state.nodes().values());
    return ServiceHealth.of(job(), state.tasks().values(), nodes, world.now());
  }
}
