package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.shell.FakeApi;
import skep.shell.Run;

/// New tasks for a service or for one slot.
final class ServiceRestartTest {
  private static final String SERVICE =
      """
      {"ID":"s1","Version":{"Index":5},"Spec":{"Name":"web",
       "TaskTemplate":{"ContainerSpec":{"Image":"nginx"},"ForceUpdate":2}}}\
      """;
  private static final String TASK =
      """
      {"ID":"t2","ServiceID":"s1","ServiceName":"web","Slot":2,"Spec":{"ContainerSpec":{}},\
      "Status":{"State":"running"}}\
      """;

  @Test
  void all_tasks_of_a_service_are_replaced_by_its_update_settings() {
    var api = new FakeApi().on("GET /services/web", SERVICE).on("POST /services/s1/update", "{}");

    Run.of(api, "service restart -d web").exits(0).prints("web\n");

    assertThat(api.calls.getLast()).contains("\"ForceUpdate\":3");
  }

  @Test
  void one_task_is_replaced_alone() {
    var api =
        new FakeApi()
            .on("GET /services/web", SERVICE)
            .refuse("GET /tasks/web.2", 404, "task web.2 not found")
            .on("GET /tasks", "[" + TASK + "]")
            .on("POST /skep/tasks/t2/restart", "");

    Run.of(api, "service restart -d web.2").exits(0).prints("web.2\n");

    assertThat(api.calls.getLast()).startsWith("POST /skep/tasks/t2/restart");
  }
}
