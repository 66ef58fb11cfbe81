package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.dispatch.NodeTasks;
import skep.core.orchestrator.OrdersCodec;
import skep.model.ModelJson;
import skep.model.Node.Availability;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Which tasks a node may restart without a leader. Specs are given as JSON with `'` for `"`.
final class RestartOrderTest {
  private static final String UP = "'skep.compose':'true'";
  private final World world = new World().nodes("n1");

  private void start(String labels, String mounts, String condition, String mode) {
    var json =
        """
        {'Name':'web','Labels':{%s},'Mode':{%s},'UpdateConfig':{'Parallelism':1,'Order':'start-first'},
         'TaskTemplate':{'ContainerSpec':{'Image':'v1','Mounts':[%s]},'RestartPolicy':{'Condition':'%s'}}}
        """
            .formatted(labels, mode, mounts, condition);
    world.service(ModelJson.read(ServiceSpec.class, json.replace('\'', '"'))).run();
  }

  private Stream<Task> tasks() {
    return world.state().tasks().values().stream();
  }

  /// The images of the tasks that have the order.
  private List<String> ordered() {
    var shown = new NodeTasks(world.state());
    return tasks()
        .filter(task -> OrdersCodec.read(shown.shown(task)).restart().isPresent())
        .map(task -> task.spec().containerSpec().image())
        .distinct()
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          "" | ""                                                          | any        | 'Replicated':{'Replicas':1} | true
          "" | ""                                                          | on-failure | 'Global':{}                 | true
          "" | ""                                                          | none       | 'Global':{}                 | false
          "" | ""                                                          | on-failure | 'GlobalJob':{}              | false
          "" | {'Type':'volume','Source':'d','Target':'/d'}                | any        | 'Global':{}                 | false
          "" | {'Type':'bind','Source':'/srv/d','Target':'/d'}             | any        | 'Global':{}                 | false
          "" | {'Type':'bind','Source':'/d','Target':'/d','ReadOnly':true} | any        | 'Global':{}                 | true
          'skep.compose':'true'                                | {'Type':'bind','Source':'/srv/d','Target':'/d'} | any | 'Global':{} | false
          'skep.compose':'true','skep.compose.in-place':'/srv' | {'Type':'bind','Source':'/srv/d','Target':'/d'} | any | 'Global':{} | true
          'skep.compose':'true','skep.compose.one-shot':'retry' | "" | on-failure | 'Replicated':{'Replicas':1} | false
          """)
  void the_kind_of_service_decides(
      String labels, String mounts, String condition, String mode, boolean isOrdered) {
    start(labels, mounts, condition, mode);

    assertThat(tasks()).isNotEmpty();
    assertThat(ordered()).hasSize(isOrdered ? 1 : 0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", UP})
  void in_an_update_only_the_version_that_serves_has_it(String labels) {
    start(labels, "", "any", "'Replicated':{'Replicas':2}");
    world.image("web", "v2");
    world.settle();
    assertThat(tasks()).hasSizeGreaterThan(2);
    assertThat(ordered()).containsExactly("v1");

    for (int round = 0; round < 4; round++) {
      world.run().pass(Duration.ofSeconds(10));
    }
    assertThat(ordered()).containsExactly("v2");
  }

  @Test
  void a_paused_update_leaves_it_with_the_old_version() {
    start(UP, "", "any", "'Replicated':{'Replicas':2}");
    world.image("web", "v2");
    world.run();
    var fresh = tasks().filter(it -> it.spec().containerSpec().image().equals("v2")).toList();
    world.report(fresh.getFirst().id(), TaskState.FAILED, "boom");
    world.run();

    assertThat(world.state().service("web").orElseThrow().rollout().isPaused()).isTrue();
    assertThat(ordered()).containsExactly("v1");
  }

  @Test
  void a_task_that_is_to_stop_has_none() {
    start("", "", "any", "'Global':{}");
    world.availability("n1", Availability.DRAIN);
    world.settle();

    assertThat(ordered()).isEmpty();
  }
}
