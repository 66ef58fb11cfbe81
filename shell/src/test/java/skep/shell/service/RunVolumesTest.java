package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.FakeApi;
import skep.shell.Run;

final class RunVolumesTest {
  /// The job that `skep run` asks for; the service's only running task is slot 2 on node n2.
  private static String job(String source, String volumes) {
    var api =
        new FakeApi()
            .on(
                "GET /services/web",
                """
                {"ID":"s","Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":2}},"TaskTemplate":
                 {"ContainerSpec":{"Image":"web","Mounts":[{"Type":"volume","Source":"%s","Target":"/d"}]}}}}
                """
                    .formatted(source))
            .on("GET /nodes", "[{\"ID\":\"n2\",\"Spec\":{},\"Status\":{\"State\":\"ready\"}}]")
            .on(
                "GET /tasks",
                """
                [{"ID":"t","Slot":2,"NodeID":"n2","Spec":{"ContainerSpec":{"Image":"web"}},
                  "Status":{"State":"running"}}]
                """)
            .on("GET /skep/volumes", volumes)
            .refuse("POST /services/create", 500, "enough");
    Run.of(api, "run web true").exits(1);
    return api.body("POST /services/create");
  }

  @Test
  void a_template_names_the_volume_of_the_service_and_not_of_the_job() {
    assertThat(job("{{.Service.Name}}-{{.Task.Slot}}", "[]"))
        .contains("\"Source\":\"web-2\"")
        .doesNotContain("skep.scratch", "node.id");
  }

  @Test
  void with_a_volume_on_each_node_the_job_runs_beside_a_task_and_makes_no_home() {
    assertThat(job("files", "[{\"Name\":\"files\",\"Type\":\"per-node\",\"State\":\"ok\"}]"))
        .contains("node.id==n2", "\"skep.scratch\":\"true\"");
  }

  @Test
  void of_several_homes_the_job_gets_that_of_its_service() {
    var volumes =
        """
        [{"Name":"files","Type":"local","State":"ok","Copies":[
          {"NodeID":"n1","Node":"one","NodeState":"ready","Role":"home"},
          {"NodeID":"n2","Node":"two","NodeState":"ready","Role":"home"}]}]
        """;

    assertThat(job("files", volumes)).contains("node.id==n2").doesNotContain("skep.scratch");
  }

  @ParameterizedTest
  @CsvSource({"n2,ready,true", "rejoined,ready,true", "n2,down,false", "excluded,ready,false"})
  void a_stopped_service_with_a_bind_mount_runs_on_its_last_node_or_warns(
      String id, String state, boolean isPinned) {
    var api =
        new FakeApi()
            .on(
                "GET /services/web",
                """
                {"ID":"s","Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":0}},"TaskTemplate":
                 {"Placement":{"Constraints":["node.id!=excluded"]},"ContainerSpec":
                  {"Image":"web","Mounts":[{"Type":"bind","Source":"/srv","Target":"/d"}]}}}}
                """)
            .on(
                "GET /nodes",
                """
                [{"ID":"n1","Spec":{},"Status":{"State":"ready"}},
                 {"ID":"%s","Spec":{},"Description":{"Hostname":"two"},"Status":{"State":"%s"}}]
                """
                    .formatted(id, state))
            .on("GET /tasks", "[]")
            .on(
                "GET /skep/services/s/last-nodes",
                """
                [{"Slot":1,"NodeID":"n2","NodeName":"two"}]
                """)
            .refuse("POST /services/create", 500, "enough");

    var err = Run.of(api, "run web true").exits(1).err();

    assertThat(api.body("POST /services/create").contains("node.id==" + id)).isEqualTo(isPinned);
    assertThat(err.contains("web last ran on two")).isEqualTo(!isPinned);
  }
}
