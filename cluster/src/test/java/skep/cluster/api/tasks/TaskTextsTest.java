package skep.cluster.api.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.json.DockerJson;
import skep.model.Task.TaskState;

class TaskTextsTest {

  @Test
  void a_kept_text_is_of_the_task_as_it_is_now() {
    var texts = new TaskTexts();
    var first = SampleSwarm.task("t1", "s1", 1, "n1");
    var second = SampleSwarm.task("t2", "s1", 2, "w1");
    var stopping = second.withDesiredState(TaskState.SHUTDOWN);

    for (var task : List.of(first, second, first, stopping)) {
      assertThat(texts.text(task)).isEqualTo(DockerJson.writeForDocker(task));
    }
  }
}
