package skep.cluster.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.api.SampleSwarm;
import skep.model.ModelJson;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskSpec.RestartCondition;
import skep.model.TaskSpec.RestartPolicy;

class TaskTallyTest {
  private final TaskTally tally = new TaskTally();
  private final Task task = SampleSwarm.task("t1", "s1", 1, "n1");

  private static TaskStatus status(String state, String cause, int kills) {
    return ModelJson.read(
        TaskStatus.class,
        """
        {"State":"%s","SkepCause":{"Kind":"%s"},"ContainerStatus":{"SkepOomKills":{"Count":%d}}}
        """
            .formatted(state, cause, kills));
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          a crash,                   running, failed,   exited,      RUNNING,  ANY,        1
          it cannot start,           ready,   rejected, other,       READY,    ANY,        1
          a service exits with 0,    running, complete, none,        RUNNING,  ANY,        1
          a job completes,           running, complete, none,        RUNNING,  ON_FAILURE, 0
          it ended with its host,    running, failed,   interrupted, RUNNING,  ANY,        0
          it fails while it is told to stop, running, failed, exited, SHUTDOWN, ANY,       0
          the end is reported again, failed,  failed,   exited,      RUNNING,  ANY,        0
          """)
  void only_the_services_own_failures_are_restarts(
      String title,
      String from,
      String to,
      String cause,
      TaskState desired,
      RestartCondition condition,
      long expected) {
    var policy = new RestartPolicy(condition, Optional.empty(), 0, Optional.empty());

    tally.reported(
        task.withDesiredState(desired).withSpec(task.spec().withRestartPolicy(policy)),
        status(from, "none", 0),
        status(to, cause, 0));

    assertThat(tally.take(List.of()).restarts().getOrDefault("web", 0L))
        .as(title)
        .isEqualTo(expected);
  }

  @Test
  void each_kill_for_memory_counts_once() {
    tally.reported(task, status("running", "none", 2), status("running", "none", 5));
    tally.reported(task, status("running", "none", 5), status("failed", "out_of_memory", 6));

    assertThat(tally.take(List.of()).memoryKills()).containsExactly(entry("web", 4L));
    assertThat(tally.take(List.of()).memoryKills()).isEmpty();
  }
}
