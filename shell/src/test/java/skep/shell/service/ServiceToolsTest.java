package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import skep.model.ModelJson;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.Views;
import skep.text.JsonText;

class ServiceToolsTest {
  private static final String SERVICE =
      """
      {"ID":"s1","Version":{"Index":5},"Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":3}},\
      "TaskTemplate":{"ContainerSpec":{},"Placement":{"Constraints":["node.labels.disk==ssd"]}}}}\
      """;

  private static final String NODES =
      """
      [{"ID":"n1","Spec":{"Availability":"active"},"Description":{"Hostname":"node1"},\
      "Status":{"State":"ready"}},{"ID":"n2","Spec":{"Availability":"drain"},\
      "Description":{"Hostname":"node2"},"Status":{"State":"ready"}}]\
      """;

  private static String task(String id, int slot, String state, String desired, String err) {
    return """
    {"ID":"%s","ServiceID":"s1","ServiceName":"web","Slot":%d,"NodeID":"n1",\
    "CreatedAt":"2026-01-01T11:00:00Z","Spec":{"ContainerSpec":{}},"DesiredState":"%s",\
    "Status":{"State":"%s","Timestamp":"2026-01-01T11:59:00Z","Err":"%s"}}\
    """
        .formatted(id, slot, desired, state, err);
  }

  private static FakeApi web(String... tasks) {
    return web(new FakeApi(), tasks);
  }

  /// @param first an API whose queued responses come before those that this method adds
  private static FakeApi web(FakeApi first, String... tasks) {
    return first
        .on("GET /services/web", SERVICE)
        .on("GET /skep/status", ModelJson.write(Views.status(3)))
        .on("GET /nodes", NODES)
        .on("GET /tasks", "[" + String.join(",", tasks) + "]");
  }

  @Test
  void why_says_what_is_in_the_way_of_each_task() {
    var api =
        web(
                task("t1", 1, "running", "running", ""),
                task("t2", 2, "pending", "running", "no suitable node (1 of them)"),
                task("t3", 3, "starting", "running", ""),
                task("t4", 3, "failed", "shutdown", "task: non-zero exit (3)"))
            .on(
                "GET /tasks/t4/logs",
                """
                {"Time":"2026-01-01T11:58:00Z","Stream":"stderr","TaskID":"t4","Text":"no config"}
                {"Time":"2026-01-01T11:58:00Z","Stream":"end"}\
                """);

    Run.of(api, "service why web")
        .exits(0)
        .complains("")
        .prints(
            """
            web: 1 of 3 tasks run
            web.2  pending for about a minute: no suitable node (1 of them)
                asks for node.labels.disk==ssd; the nodes have node1=(nothing), node2=(nothing)
            web.3  starting for about a minute
                1 of its tasks failed; the last about a minute ago on node1: task: non-zero exit (3)
                | no config
            node node2 takes no tasks: its availability is drain
            problem: web fails: exits with 3 (1/3 tasks run)
                Read its log, fix the error, and deploy again.
                $ skep service logs web
            """);
  }

  @Test
  void why_says_how_long_a_task_is_held_back() {
    var held =
        task("t2", 1, "ready", "ready", "")
            .replace("\"Slot\"", "\"StartAfter\":\"2026-01-01T12:00:17Z\",\"Slot\"");
    Run.of(web(task("t1", 1, "failed", "shutdown", "exit 1"), held), "service why web")
        .prints(
            """
            web: 0 of 3 tasks run
            web.1  ready for about a minute
                held back for 17 seconds more: the delay doubles with each failure in a row
                1 of its tasks failed; the last about a minute ago on node1: exit 1
            2 tasks are not made yet; the leader makes them
            node node2 takes no tasks: its availability is drain
            problem: web fails: exit 1 (0/3 tasks run)
                Read its log, fix the error, and deploy again.
                $ skep service logs web
            """);
  }

  @Test
  void why_does_not_say_that_tasks_run_without_a_quorum() {
    var lost =
        new FakeApi()
            .on("GET /skep/status", ModelJson.write(Views.status(1)))
            .refuse("GET /skep/ingress", 503, "no leader")
            .refuse("GET /skep/routes", 503, "no leader");

    assertThat(Run.of(web(lost, task("t1", 1, "running", "running", "")), "why web").out())
        .startsWith("web: 1 of 3 tasks were last known to run\n")
        .endsWith("not checked: ports, routes (no quorum)\n");
  }

  @Test
  void why_has_little_to_say_when_all_is_well() {
    Run.of(
            web(
                task("t1", 1, "running", "running", ""),
                task("t2", 2, "running", "running", ""),
                task("t3", 3, "running", "running", "")),
            "service why web")
        .prints(
            """
            web: 3 of 3 tasks run
            it is in no network, so other services do not find it by name
            """);
  }

  @Test
  void why_says_who_finds_the_service_by_which_name() {
    var service =
        SERVICE
            .replace("\"Replicas\":3", "\"Replicas\":1")
            .replace(
                "\"Placement\"",
                "\"Networks\":[{\"Target\":\"net1\",\"Aliases\":[\"www\"]}],\"Placement\"")
            .replace(
                "\"Version\"",
                "\"Endpoint\":{\"VirtualIPs\":[{\"NetworkID\":\"net1\",\"Addr\":\"10.0.1.2/24\"}]},\"Version\"");
    var api =
        new FakeApi()
            .on("GET /skep/status", ModelJson.write(Views.status(3)))
            .on("GET /services/web", service)
            .on(
                "GET /services",
                "["
                    + service
                    + ","
                    + service.replace("\"s1\"", "\"s2\"").replace("web", "api")
                    + "]")
            .on("GET /nodes", NODES)
            .on("GET /tasks", "[" + task("t1", 1, "running", "running", "") + "]")
            .on("GET /skep/networks", "[{\"ID\":\"net1\",\"Spec\":{\"Name\":\"app\"}}]")
            .on(
                "GET /skep/networks/problems",
                """
                [{"NodeID":"n2","Node":"node2","Network":"app","Text":"no bridge"},
                 {"NodeID":"n2","Node":"node2","Network":"other","Text":"no bridge"}]\
                """);

    Run.of(api, "service why web")
        .prints(
            """
            web: 1 of 1 tasks run
            in network app it is found as web, www at 10.0.1.2, by api
            network app on node2: no bridge
            """);
  }

  private static String out(String stream, String text) {
    var data = Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    return "{\"Stream\":\"" + stream + "\",\"Data\":\"" + data + "\"}\n";
  }

  private static FakeApi exec(String output) {
    return web(task("t1", 1, "running", "running", ""))
        .on("POST /skep/tasks/t1/exec", "{\"ID\":\"e1\"}")
        .on("GET /skep/tasks/t1/exec", output);
  }

  @Test
  void a_command_keeps_its_outputs_and_its_exit_code() {
    var api =
        exec(out("stdout", "one\n") + out("stderr", "two") + "{\"Stream\":\"exit\",\"Code\":42}");
    Run.of(api, "service exec -e A=1 web sh -c 'exit 42'")
        .exits(42)
        .prints("one\n")
        .complains("two");
    assertThat(api.body("POST /skep/tasks/t1/exec"))
        .contains("\"Cmd\":[\"sh\",\"-c\",\"exit 42\"]", "\"Env\":[\"A=1\"]", "\"Tty\":false");
  }

  @Test
  void dashes_may_set_the_command_off() {
    var api = exec("{\"Stream\":\"exit\",\"Code\":0}");

    Run.of(api, "service exec web -- ls -- -l").exits(0);

    assertThat(api.body("POST /skep/tasks/t1/exec")).contains("\"Cmd\":[\"ls\",\"--\",\"-l\"]");
  }

  @Test
  void a_command_that_is_lost_is_not_success() {
    Run.of(exec(out("stdout", "one\n")), "service exec web ls")
        .exits(1)
        .complains(
            """
            error: the connection to the command was lost: the daemon ended the stream
            hint:  the command may still run; `skep ps` shows whether its task runs
            """);
    Run.of(exec(""), "service exec -it web sh")
        .exits(2)
        .complains(
            """
            error: the input device is not a TTY
            hint:  leave out --tty, or run it in a terminal
            """);
  }

  @Test
  void a_service_goes_back_to_what_it_was() {
    var api = web().on("POST /services/s1/update", "{\"Warnings\":[]}");
    Run.of(api, "service rollback -d web").exits(0).prints("web\n");
    assertThat(api.calls)
        .anySatisfy(call -> assertThat(call).contains("rollback=previous", "version=5"));
  }

  private static FakeApi runs(String state, int code) {
    return runs(state, code, "migrated");
  }

  private static FakeApi runs(String state, int code, String output) {
    var ended =
        task("t9", 1, state, "shutdown", "")
            .replace("\"Err\"", "\"ContainerStatus\":{\"ExitCode\":%d},\"Err\"".formatted(code));
    return new FakeApi()
        .on("GET /services/web", SERVICE)
        .on("POST /services/create", "{\"ID\":\"s9\"}")
        .on("GET /tasks", "[" + task("t9", 1, "starting", "running", "") + "]")
        .on("GET /tasks", "[" + ended + "]")
        .on(
            "GET /tasks/t9/logs",
            """
            {"Time":"2026-01-01T11:58:00Z","Stream":"stdout","TaskID":"t9","Text":"%s"}
            {"Time":"2026-01-01T11:58:00Z","Stream":"end"}\
            """
                .formatted(output))
        .on("DELETE /services/s9", "");
  }

  @Test
  void a_run_has_a_container_of_its_own_that_is_gone_afterwards() {
    var api = runs("complete", 0);

    Run.of(api, "run -e A=1 web ./migrate --all").exits(0).prints("migrated\n").complains("");

    assertThat(api.body("POST /services/create"))
        .contains("\"Name\":\"web-run-", "\"Args\":[\"./migrate\",\"--all\"]", "\"Env\":[\"A=1\"]")
        .contains("\"ReplicatedJob\":{\"TotalCompletions\":1}", "\"Condition\":\"none\"");
    assertThat(api.calls.getLast()).isEqualTo("DELETE /services/s9");
  }

  @Test
  void a_run_whose_output_was_damaged_by_the_log_fails() {
    var api = runs("complete", 0, "PGDMP\uFFFD");

    assertThat(Run.of(api, "run web pg_dump -Fc").exits(1).err()).contains("output is damaged");
  }

  @Test
  void a_run_ends_with_the_exit_code_of_its_command() {
    Run.of(runs("failed", 42), "run web false").exits(42).prints("migrated\n");
  }

  @Test
  void a_run_has_none_of_the_routes_of_its_service() {
    var labels =
        JsonText.read(
            """
            {"skep.route.a.test":"80","traefik.enable":"true","team":"shop"}\
            """);
    var service =
        JsonText.read(SERVICE)
            .get("Spec")
            .with("Labels", labels)
            .with("TaskTemplate.ContainerSpec.Labels", labels);

    var spec = ServiceRun.spec(service, List.of("true"), List.of());

    assertThat(spec.get("Labels").fields()).containsOnlyKeys("team");
    assertThat(spec.at("TaskTemplate.ContainerSpec.Labels").fields())
        .containsOnlyKeys("team", "skep.run.attach");
  }

  @Test
  void ps_and_why_say_for_which_service_a_task_waits() {
    var held = task("t1", 1, "new", "running", "waits for shop_database to be healthy");
    var api = web(held.replace("\"NodeID\":\"n1\",", "")).on("GET /services", "[" + SERVICE + "]");

    assertThat(Run.of(api, "service ps web").exits(0).out()).contains("waits for shop_database");
    assertThat(Run.of(api, "service why web").exits(0).out())
        .contains("web.1  new for about a minute: waits for shop_database to be healthy\n");
  }
}
