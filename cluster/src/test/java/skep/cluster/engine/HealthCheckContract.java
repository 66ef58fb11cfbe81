package skep.cluster.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.engine.EngineContract.get;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.cluster.engine.Engine.CheckOutcome;
import skep.cluster.engine.TaskContainer.Health;
import skep.core.orchestrator.EarlyChecks;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.HealthConfig;

/// What an engine that runs health checks on request owes the agent.
public interface HealthCheckContract extends EngineContract {
  /// The `test` of a health check.
  List<String> check(boolean passes);

  /// A lasting container whose check the engine itself runs only after an hour.
  default ContainerSpec checked(List<String> test, Duration timeout) {
    var hour = Optional.of(Duration.ofHours(1));
    var check =
        new HealthConfig(test, hour, Optional.of(timeout), Optional.empty(), Optional.empty(), 1);
    return lasting().withHealthcheck(Optional.of(check));
  }

  @Test
  default void a_health_check_on_request_leaves_the_engines_health_alone() throws Exception {
    for (boolean passes : List.of(true, false)) {
      var task = "check-" + passes;
      var id = run(EngineContract.task(task, checked(check(passes), Duration.ofMinutes(1))));

      assertThat(get(engine().runHealthCheck(id)))
          .isEqualTo(passes ? CheckOutcome.PASSED : CheckOutcome.NOT_PASSED);

      assertThat(get(engine().inspect(id)).health()).isEqualTo(Health.STARTING);
      assertThat(get(engine().streams().running())).containsEntry(task, EarlyChecks.NOT_HEALTHY);
      get(engine().remove(id));
    }
  }

  @Test
  default void without_a_health_check_nothing_is_run() throws Exception {
    var id = run(EngineContract.task("unchecked", lasting()));

    assertThat(get(engine().runHealthCheck(id))).isEqualTo(CheckOutcome.LEFT_TO_ENGINE);
    assertThat(get(engine().streams().running())).containsEntry("unchecked", "running");
    get(engine().remove(id));
  }
}
