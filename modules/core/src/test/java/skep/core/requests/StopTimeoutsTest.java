package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.core.requests.ControlRequest.WithStopTimeout;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Which tasks get the stop timeout of a deployer's request, and for how long.
final class StopTimeoutsTest extends DeployerFixture {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final ServiceSpec DB = spec("shop_db");

  private static ServiceSpec web(String image, int replicas) {
    return spec(
        "shop_web",
        "C.Image='%s'".formatted(image),
        "Mode={'Replicated':{'Replicas':%d}}".formatted(replicas));
  }

  @BeforeEach
  void shop() {
    ask(DEPLOYER, deploy(DB, web("app:1", 2)));
    world.run();
  }

  private void askTimed(ControlRequest request) {
    ask(DEPLOYER, new WithStopTimeout(request, TIMEOUT));
    world.settle();
  }

  private List<Task> running() {
    return world.state().tasks().values().stream()
        .filter(task -> task.state() == TaskState.RUNNING)
        .toList();
  }

  /// The running tasks with the timeout, as a new leader has them.
  private List<String> timed() {
    assertThat(world.reconcileAll()).isEmpty();
    return running().stream()
        .filter(task -> task.stopGrace().equals(TIMEOUT))
        .map(task -> task.serviceName() + (task.isLive() ? " waits" : " stops"))
        .sorted()
        .toList();
  }

  @Test
  void a_removal_gives_it_to_the_tasks_of_its_own_stack() {
    refused(DEPLOYER, new WithStopTimeout(down("blog"), TIMEOUT), "blog");

    askTimed(down("shop"));

    assertThat(timed()).containsExactly("shop_db stops", "shop_web stops", "shop_web stops");
  }

  @Test
  void a_request_that_stops_nothing_changes_no_task() {
    var before = running();

    askTimed(deploy(DB, web("app:1", 2)));

    assertThat(running()).isEqualTo(before);
  }

  @Test
  void a_replica_that_stays_does_not_keep_it() {
    askTimed(deploy(DB, web("app:1", 1)));

    assertThat(timed()).containsExactly("shop_web stops");
  }

  @Test
  void an_update_keeps_it_for_later_slots_and_not_for_successors() {
    askTimed(deploy(DB, web("app:2", 2)));
    assertThat(timed()).containsExactly("shop_web stops", "shop_web waits");

    world.run();

    assertThat(running()).allMatch(task -> task.stopTimeout().isEmpty());
  }

  @Test
  void a_later_request_without_a_timeout_does_not_inherit_it() {
    askTimed(deploy(DB, web("app:2", 2)));

    ask(DEPLOYER, down("shop"));
    world.settle();

    assertThat(timed()).containsExactly("shop_web stops");
  }

  @Test
  void a_dependency_waits_until_the_timeout_of_its_dependent_is_overdue() {
    var web = service("shop_web");
    var needs = new TreeMap<>(Map.of("shop_db", DependencyCondition.SERVICE_STARTED));
    world.put(web.withSpec(web.spec().withDependsOn(needs)).withIsReleased(true));
    askTimed(down("shop"));

    world.pass(TIMEOUT.plusSeconds(59));
    world.settle();
    assertThat(timed()).contains("shop_db waits");
    world.pass(Duration.ofSeconds(1));
    world.settle();
    assertThat(timed()).contains("shop_db stops");
  }
}
