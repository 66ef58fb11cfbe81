package skep.shell.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ModelJson;
import skep.model.Task;
import skep.model.TaskSpec;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.Views;

final class TaskRowsTest {
  private static String task(String desired, String state, long created) {
    Task task = Views.task("web", 1, "n1", desired, state, "");
    var labels = new TreeMap<>(Map.of("com.docker.stack.namespace", "shop"));
    return ModelJson.write(
        task.withSpec(TaskSpec.of(task.spec().containerSpec().withLabels(labels)))
            .withCreatedAt(Instant.ofEpochSecond(created)));
  }

  @ParameterizedTest
  @CsvSource({"true, Running, Shutdown", "false, Shutdown, Running"})
  void under_up_a_task_that_outlasts_its_successor_is_no_history(
      boolean isOfUp, String first, String second) {
    var service = ModelJson.write(Views.service("web", 1));
    var tasks = task("running", "running", 1) + "," + task("shutdown", "failed", 2);
    var api =
        new FakeApi()
            .on("GET /services/web", service)
            .on("GET /services", isOfUp ? "[" + service + "]" : "[]")
            .on("GET /nodes", "[]")
            .on("GET /tasks", "[" + tasks + "]");

    var lines = Run.of(api, "service ps web").exits(0).out().lines().toList();

    assertThat(lines.get(1)).contains(first).doesNotContain("\\_");
    assertThat(lines.get(2)).contains(second, "\\_");
  }
}
