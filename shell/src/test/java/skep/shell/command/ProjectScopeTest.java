package skep.shell.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ModelJson;
import skep.protocol.LogLine;
import skep.shell.FakeApi;
import skep.shell.Run;

/// The project `shop` has the services `web` and `migrate`; `bank` is another project.
final class ProjectScopeTest {
  private static final Map<String, String> IN_SHOP = Map.of("COMPOSE_PROJECT_NAME", "shop");

  /// Id, service and state, oldest first. Each task has written its id.
  private static final List<String> TASKS =
      List.of(
          "crash1 shop_web failed",
          "crash2 shop_web failed",
          "replaced shop_web shutdown",
          "serves shop_web running",
          "run1 shop_migrate complete",
          "run2 shop_migrate complete");

  private final FakeApi api = new FakeApi();

  ProjectScopeTest() {
    var own = service("shop_web") + "," + service("shop_migrate");
    var tasks = new ArrayList<String>();
    var log = new ArrayList<String>();
    for (var row : TASKS) {
      var words = row.split(" ", -1);
      var time = Run.START.plusSeconds(tasks.size());
      tasks.add(task(words[0], words[1], words[2], time));
      log.add(
          ModelJson.write(
              LogLine.of(time, words[0], false, words[0], false, false)
                  .of("n", "n", words[1], "a.1")));
    }
    log.add(ModelJson.write(LogLine.end(Run.START, List.of())));
    var running = tasks.get(3) + "," + task("other", "bank_web", "running", Run.START);
    api.on("GET /nodes", "[]")
        .on("GET /services/shop_web", service("shop_web"))
        .on("GET /services", () -> list("namespace", own, own + "," + service("bank_web")))
        .on("GET /tasks", () -> list("desired-state", running, String.join(",", tasks)))
        .on("GET /skep/logs", String.join("\n", log))
        .on(
            "GET /services/shop_web/logs",
            String.join("\n", log.subList(0, 4)) + "\n" + log.getLast());
  }

  private String list(String filter, String filtered, String all) {
    return "[" + (api.calls.getLast().contains(filter) ? filtered : all) + "]";
  }

  private static String labels(String service) {
    return "\"Labels\":{\"com.docker.stack.namespace\":\"" + service.substring(0, 4) + "\"}";
  }

  private static String service(String name) {
    return """
    {"ID":"%s","Spec":{"Name":"%s",%s,"TaskTemplate":{"ContainerSpec":{}}}}\
    """
        .formatted(name, name, labels(name));
  }

  private static String task(String id, String service, String state, Instant time) {
    return """
    {"ID":"%s","ServiceID":"%s","ServiceName":"%s","Slot":1,"DesiredState":"running",
     "Spec":{"ContainerSpec":{%s}},"Status":{"State":"%s","Timestamp":"%s"}}\
    """
        .formatted(id, service, service, labels(service), state, time);
  }

  @Test
  void ps_shows_the_project_only_on_a_terminal_in_its_directory() {
    Run.onTerminal(IN_SHOP, api, "ps -q")
        .exits(0)
        .prints("serves\n")
        .complains("left out: 1 task outside project shop; --all shows them\n");
    Stream.of(
            Run.onTerminal(IN_SHOP, api, "ps -q --all"),
            Run.in(IN_SHOP, api, "ps -q"),
            Run.onTerminal(Map.of("PWD", "/"), api, "ps -q"))
        .forEach(run -> run.exits(0).prints("other\nserves\n").complains(""));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --tail 2              | crash2 serves run2                      | 3 ended tasks and 1 service outside project shop
          --tail 2 -f           | crash2 serves run2                      | 3 ended tasks and 1 service outside project shop
          --tail 2 --since 1h   | crash1 crash2 replaced serves run1 run2 | 1 service outside project shop
          --tail all            | crash1 crash2 replaced serves run1 run2 | 1 service outside project shop
          --tail 2 --all        | crash1 crash2 replaced serves run1 run2 | ''
          --tail 2 shop_web     | crash2 serves                           | 2 ended tasks
          """)
  void logs_leave_out_other_projects_and_old_tasks(String flags, String shown, String leftOut) {
    var run = Run.onTerminal(IN_SHOP, api, "logs --raw " + flags).exits(0);

    assertThat(run.out().lines().collect(Collectors.joining(" "))).isEqualTo(shown);
    assertThat(run.err().lines().filter(line -> line.startsWith("left out")))
        .isEqualTo(
            leftOut.isEmpty() ? List.of() : List.of("left out: " + leftOut + "; --all shows them"));
  }

  @Test
  void only_a_terminal_limits_the_request_for_logs() {
    assertThat(Run.in(IN_SHOP, api, "logs --tail 2").exits(0).complains("").out()).hasLineCount(6);
    assertThat(api.calls).singleElement().asString().doesNotContain("shop");

    Run.onTerminal(IN_SHOP, api, "logs -f").exits(0);

    assertThat(api.calls.getLast()).contains("of=shop_migrate,shop_web", "names=stack:shop");
  }

  @Test
  void a_project_that_is_not_deployed_has_no_logs() {
    var run = Run.onTerminal(Map.of("COMPOSE_PROJECT_NAME", "blog"), api, "logs").exits(3);

    assertThat(run.err()).contains("project blog is not deployed", "skep logs --all");
  }
}
