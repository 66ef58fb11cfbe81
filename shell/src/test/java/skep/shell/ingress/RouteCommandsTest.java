package skep.shell.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.model.ModelJson;
import skep.protocol.AnsweredRequest;
import skep.protocol.LogLine;
import skep.shell.FakeApi;
import skep.shell.Run;

class RouteCommandsTest {
  private static final String ROUTES =
      """
      [{"Route":"app.test","ServiceID":"s1","Service":"web","TargetPort":80,"Tls":"auto",
        "State":"serving","RequestsPerSecond":12.5,"ErrorsPerSecond":0.5,"P95Millis":50,"Active":1,
        "Tasks":[{"TaskID":"t1","Task":"web.1","Node":"node1","Address":"10.0.0.1:32768"}],
        "Nodes":[{"NodeID":"n2","Node":"node2","Text":"nginx has port 80","Answers":[0,9,0,0,1],
          "Unanswered":2,"Active":1,"BytesIn":10,"BytesOut":20}]}]
      """;

  private final FakeApi api = new FakeApi().on("GET /skep/routes", ROUTES);

  @Test
  void a_list_has_rates_and_names_nodes_that_do_not_answer() {
    Run.of(api, "route ls --format {{.Route}}|{{.Tls}}|{{.Tasks}}|{{.Rate}}|{{.P95}}|{{.Note}}")
        .exits(0)
        .prints("app.test|auto|1|12.5|<50ms|node2: nginx has port 80\n");
  }

  @Test
  void logs_have_one_line_for_each_request_and_name_nodes_without() {
    var time = Instant.parse("2026-12-24T10:00:00.123456Z");
    var answered =
        new AnsweredRequest("10.1.1.1", "GET", "app.test", "/a", 200, 345, 12_345, false);
    var left = new AnsweredRequest("10.1.1.2", "POST", "app.test", "/b", 0, 0, 1000, true);
    api.on(
        "GET /skep/routes/logs",
        Stream.of(
                LogLine.of(time, "t1", answered).of("n1", "node1", "s1", "web.1"),
                LogLine.of(time, "", left).of("n1", "node1", "", ""),
                LogLine.note(time, LogLine.GAP, "n2", "node2", "the node is not connected"),
                LogLine.end(time, List.of()))
            .map(ModelJson::write)
            .collect(Collectors.joining("\n")));

    Run.of(api, "route logs --tail 5 App.test")
        .exits(8)
        .prints(
            """
            2026-12-24T10:00:00.123Z node1 10.1.1.1 GET app.test /a 200 345 12.3ms web.1
            2026-12-24T10:00:00.123Z node1 10.1.1.2 POST app.test /b - 0 1.0ms - (cut off)
            """)
        .complains(
            "warning: incomplete log stream: node node2 is missing: the node is not connected\n");
    assertThat(api.calls).contains("GET /skep/routes/logs?route=app.test&tail=5");
  }

  @Test
  void a_route_is_found_by_its_name() {
    Run.of(api, "route inspect --format {{.Service}} app.test").exits(0).prints("web\n");
  }
}
