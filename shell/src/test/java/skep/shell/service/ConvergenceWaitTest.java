package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.junit.jupiter.api.Test;
import skep.model.ModelJson;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.Views;
import skep.shell.terminal.Console;
import skep.text.JsonText;

class ConvergenceWaitTest {
  private static final String CREATE = "service create --name web --replicas 3 nginx";

  private static FakeApi api(String... tasksInTime) {
    var api =
        new FakeApi()
            .on("POST /services/create", "{\"ID\":\"s1\"}")
            .on("GET /services/s1", service(""))
            .on("GET /nodes", "[{\"ID\":\"n1\",\"Spec\":{},\"Status\":{\"State\":\"ready\"}}]");
    for (var tasks : tasksInTime) {
      api.on("GET /tasks", tasks);
    }
    return api;
  }

  private static String service(String more) {
    return "{\"ID\":\"s1\",\"Spec\":{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{}},"
        + "\"Mode\":{\"Replicated\":{\"Replicas\":3}}}"
        + more
        + "}";
  }

  private static String tasks(String... states) {
    var list = new StringJoiner(",", "[", "]");
    for (int i = 0; i < states.length; i++) {
      var parts = states[i].split(":", 2);
      list.add(
          """
          {"ID":"t%d","ServiceName":"web","Slot":%d,"NodeID":"n1","DesiredState":"running",
           "Spec":{"ContainerSpec":{}},"Status":{"State":"%s","Err":"%s"}}\
          """
              .formatted(i, i + 1, parts[0], parts.length > 1 ? parts[1] : ""));
    }
    return list.toString();
  }

  @Test
  void plain_lines_without_a_terminal() {
    var api =
        api("[]", tasks("running", "preparing", "running"), tasks("running", "running", "running"));

    Run.of(api, CREATE)
        .exits(0)
        .complains("")
        .prints(
            """
            s1
            overall progress: 0 out of 3 tasks
            overall progress: 2 out of 3 tasks
            overall progress: 3 out of 3 tasks
            verify: Waiting 1 seconds to verify that tasks are stable...
            verify: Service s1 converged
            """);
    assertThat(api.calls).contains("GET /tasks?filters={\"service\":[\"s1\"]}");
  }

  @Test
  void tasks_that_have_completed_are_not_waited_for() {
    Run.of(api(tasks("complete", "running", "complete")), CREATE)
        .exits(0)
        .prints(
            """
            s1
            overall progress: 1 out of 3 tasks
            verify: Service s1 completed
            """);
  }

  @Test
  void bars_on_a_terminal() {
    var out = Run.of(api(tasks("running", "running", "running")), CREATE, true).exits(0).out();

    assertThat(out)
        .contains("1/3: running   [==================================================>]")
        .contains("\033[");
  }

  @Test
  void a_redraw_goes_back_over_wrapped_lines() {
    var bytes = new ByteArrayOutputStream();
    var out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    var screen =
        new ProgressScreen(
            new Console(out, out, true, Map.of("COLUMNS", "10"), Console.Keyboard.NOBODY), false);

    screen.redraw(List.of("x".repeat(10), "x".repeat(21)));
    screen.redraw(List.of("done"));

    assertThat(bytes.toString(StandardCharsets.UTF_8)).contains("\033[4A");
  }

  @Test
  void no_escape_byte_without_a_terminal() {
    assertThat(Run.of(api(tasks("running", "running", "running")), CREATE).out())
        .doesNotContain("\033");
  }

  @Test
  void the_specs_monitor_is_how_long_stability_is_watched() {
    var api =
        new FakeApi()
            .on("POST /services/create", "{\"ID\":\"s1\"}")
            .on(
                "GET /services/s1",
                "{\"ID\":\"s1\",\"Spec\":{\"TaskTemplate\":{\"ContainerSpec\":{}},\"Mode\":{\"Replicated\":{\"Replicas\":1}},"
                    + "\"UpdateConfig\":{\"Monitor\":5000000000}}}")
            .on("GET /nodes", "[{\"ID\":\"n1\",\"Spec\":{},\"Status\":{\"State\":\"ready\"}}]")
            .on("GET /tasks", tasks("running"));

    var run = Run.of(api, "service create --update-monitor 5s nginx").exits(0);

    assertThat(run.out()).contains("verify: Waiting 5 seconds to verify that tasks are stable...");
    assertThat(run.now()).isEqualTo(Run.START.plusSeconds(5));
  }

  @Test
  void a_task_that_fails_while_watched_starts_the_watch_again() {
    var all = tasks("running", "running", "running");

    assertThat(Run.of(api(all, tasks("running", "failed", "running"), all), CREATE).exits(0).out())
        .contains("verify: Detected task failure\n");
  }

  @Test
  void the_wait_ends_with_exit_5_and_the_whole_error() {
    var error =
        "no suitable node (insufficient resources on 2 nodes; host-mode port already in use"
            + " on 1 node; scheduling constraints not satisfied on 4 nodes)";

    var run = Run.of(api(tasks("running", "running", "pending:" + error)), CREATE + "").exits(5);

    assertThat(run.now()).isEqualTo(Run.START.plusSeconds(120));
    run.complains(
        "3/3: "
            + error
            + "\nerror: service web has not converged within 2m0s\n"
            + "hint:  it continues in background; `skep service why web` tells more\n");
  }

  @Test
  void the_timeout_can_be_chosen() {
    var run = Run.of(api("[]"), "service create --timeout 3s --name web --replicas 3 nginx");

    run.exits(5);
    assertThat(run.now()).isEqualTo(Run.START.plusSeconds(3));
  }

  @Test
  void quiet_waits_in_silence() {
    Run.of(api(tasks("running", "running", "running")), "service create -q --name web nginx")
        .exits(0)
        .prints("s1\n");
  }

  @Test
  void a_paused_update_fails_with_its_task_s_log_and_the_way_back() {
    var status =
        """
        ,"UpdateStatus":{"State":"paused","Message":"task t0 failed"},"PreviousSpec":%s\
        """
            .formatted(JsonText.write(JsonText.read(service("")).get("Spec")))
            .replace("\"ContainerSpec\":{}", "\"ContainerSpec\":{\"Image\":\"old\"}");
    var api =
        new FakeApi()
            .on("POST /services/create", "{\"ID\":\"s1\"}")
            .on("GET /services/s1", service(status))
            .on("GET /nodes", "[{\"ID\":\"n1\",\"Spec\":{},\"Status\":{\"State\":\"ready\"}}]")
            .on("GET /skep/status", ModelJson.write(Views.status(3)))
            .on("GET /tasks", tasks("failed:task: non-zero exit (1)"))
            .on("GET /tasks/t0/logs", "{\"Stream\":\"stderr\",\"Text\":\"no such database\"}");

    Run.of(api, CREATE)
        .exits(1)
        .complains(
            """
            web.1 printed last: no such database
            error: service update paused: web.1 failed: non-zero exit (1)
            hint:  `skep service why web` tells more, `skep service rollback web` undoes the last change
            """);
  }

  @Test
  void an_update_that_was_taken_back_failed_although_all_runs() {
    var why = "update rolled back due to failure or early termination of task t1";
    var status = ",\"UpdateStatus\":{\"State\":\"rollback_%s\",\"Message\":\"%s\"}";
    var api =
        new FakeApi()
            .on("POST /services/create", "{\"ID\":\"s1\"}")
            .on("GET /services/s1", service(status.formatted("started", why)))
            .on("GET /services/s1", service(status.formatted("completed", "rollback completed")))
            .on("GET /nodes", "[{\"ID\":\"n1\",\"Spec\":{},\"Status\":{\"State\":\"ready\"}}]")
            .on("GET /tasks", tasks("running", "running", "running"));

    Run.of(api, CREATE)
        .exits(1)
        .complains(
            """
            error: the service is what it was before: %s
            hint:  see why: skep service ps --no-trunc s1
            """
                .formatted(why));
  }

  @Test
  void a_change_of_leader_is_waited_for() {
    var api =
        new FakeApi()
            .on("POST /services/create", "{\"ID\":\"s1\"}")
            .refuse("GET /services/s1", 500, "The swarm does not have a leader.", "NO_LEADER")
            .on("GET /services/s1", service(""))
            .on("GET /nodes", "[{\"ID\":\"n1\",\"Spec\":{},\"Status\":{\"State\":\"ready\"}}]")
            .on("GET /tasks", tasks("running", "running", "running"));

    assertThat(Run.of(api, CREATE).exits(0).out()).endsWith("verify: Service s1 converged\n");
  }

  @Test
  void tasks_on_a_node_that_is_down_do_not_count() {
    var api =
        new FakeApi()
            .on("POST /services/create", "{\"ID\":\"s1\"}")
            .on("GET /services/s1", service(""))
            .on("GET /nodes", "[{\"ID\":\"n1\",\"Spec\":{},\"Status\":{\"State\":\"down\"}}]")
            .on("GET /tasks", tasks("running", "running", "running"));

    assertThat(Run.of(api, CREATE).exits(5).out())
        .isEqualTo("s1\noverall progress: 0 out of 3 tasks\n");
  }

  @Test
  void an_update_ends_with_a_warning_when_a_task_had_no_node_before_either() {
    var api =
        new FakeApi()
            .on("GET /services/web", service(""))
            .on("POST /services/s1/update", "{}")
            .on("GET /services/s1", service(",\"UpdateStatus\":{\"State\":\"updating\"}"))
            .on(
                "GET /services/s1",
                service(
                    ",\"UpdateStatus\":{\"State\":\"completed\",\"CompletedAt\":\"2026-01-01T12:00:00Z\"}"))
            .on("GET /nodes", "[{\"ID\":\"n1\",\"Spec\":{},\"Status\":{\"State\":\"ready\"}}]")
            .on("GET /tasks", tasks("running", "running", "pending:no suitable node"));

    Run.of(api, "service update --force web")
        .exits(0)
        .complains(
            "warning: web is updated, but as before only 2 of its 3 tasks run: no suitable node\n");
    Run.of(api, "service wait --timeout 2s web").exits(5);
  }
}
