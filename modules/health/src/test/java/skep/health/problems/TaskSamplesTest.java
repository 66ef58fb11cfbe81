package skep.health.problems;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import skep.client.IngressPort.Backend;
import skep.health.problems.SwarmUsage.TaskLoad;
import skep.model.ModelJson;
import skep.protocol.NodeUsage.TaskUsage;

class TaskSamplesTest {
  private static final long MEMORY = 61L << 30;

  /// @param cpu by the tasks' ids
  private static List<TaskUsage> used(Map<String, Double> cpu) {
    return cpu.entrySet().stream()
        .map(task ->
            new TaskUsage(task.getKey(), "", "s", task.getValue(), MEMORY, 0, 100, 50, 0, 0, 1))
        .toList();
  }

  private static Backend accepted(String task, long connections) {
    return ModelJson.read(
        Backend.class, "{\"TaskID\":\"%s\",\"Accepted\":%d}".formatted(task, connections));
  }

  @Test
  void each_task_has_a_history_of_its_own() {
    var samples =
        TaskSamples.NONE
            .after(used(Map.of("a", 10.0, "b", 50.0)), List.of(accepted("a", 100)))
            .after(used(Map.of("b", 60.0)), List.of(accepted("a", 100)))
            .after(used(Map.of("a", 30.0, "b", 70.0)), List.of(accepted("a", 110)));

    assertThat(samples.history("a").cpu()).containsExactly(10.0, 30.0);
    assertThat(samples.history("b").cpu()).containsExactly(50.0, 60.0, 70.0);
    assertThat(samples.history("a").connections()).containsExactly(0.0, 5.0);
    assertThat(samples.history("a").memory()).containsExactly((double) MEMORY, (double) MEMORY);
    assertThat(samples.history("gone").cpu()).isEmpty();
    assertThat(samples.load("a")).contains(new TaskLoad(30, MEMORY, 150));
    assertThat(samples.load("gone")).isEmpty();
  }
}
