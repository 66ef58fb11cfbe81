package skep.cluster.api.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.json.DockerJson;
import skep.model.ModelJson;
import skep.model.TaskSpec;

class TaskListWriterTest {

  @Test
  void a_task_reads_as_if_it_were_written_alone() {
    var plain = SampleSwarm.task("t1", "s1", 1, "n1");
    var spec =
        ModelJson.read(
            TaskSpec.class,
            """
            {"ContainerSpec": {"Image": "app", "Env": ["A=$1"], "PullOptions": {"RegistryAuth": "secret"}}}
            """);
    var mimic = "\"Spec\":" + DockerJson.writeForDocker(plain.spec());
    var tasks =
        List.of(
            plain,
            plain.withSpec(spec),
            plain.withId("t2").withSpec(spec).withServiceName(mimic),
            plain.withId("t3"));
    assertThat(ModelJson.write(spec)).contains("secret");

    for (var json :
        List.<Function<Object, String>>of(DockerJson::write, DockerJson::writeForDocker)) {
      var writer = new TaskListWriter(json);
      for (var task : tasks) {
        assertThat(writer.text(task))
            .isEqualTo(json.apply(task.redacted()))
            .doesNotContain("secret");
      }
    }
  }
}
