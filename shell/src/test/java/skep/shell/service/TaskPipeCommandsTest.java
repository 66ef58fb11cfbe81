package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.common.UserError;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.service.CopyPath.Found;

/// What `cp`, `forward`, `exec` and `start` decide without a node.
final class TaskPipeCommandsTest {
  @ParameterizedTest
  @CsvSource({
    "web:/f, FILE, d, NOTHING, becomes",
    "web:/f, FILE, d/, NOTHING, no such directory: d/",
    "web:/f, FILE, d, FILE, becomes",
    "web:/f, FILE, d/, FILE, no such directory: d/",
    "web:/f, FILE, d, DIRECTORY, inside",
    "web:/f/, FILE, d, DIRECTORY, not a directory: web:/f/",
    "s, DIRECTORY, web:/d, NOTHING, becomes",
    "s, DIRECTORY, web:/d/, NOTHING, becomes",
    "s, DIRECTORY, web:/d, FILE, cannot copy a directory to the file web:/d",
    "s, DIRECTORY, web:/d, DIRECTORY, inside",
    "s/, DIRECTORY, web:/d, DIRECTORY, inside",
    "s/., DIRECTORY, web:/d, DIRECTORY, becomes",
    "., DIRECTORY, web:/d, DIRECTORY, becomes",
    "s, NOTHING, web:/d, DIRECTORY, no such file or directory: s"
  })
  void cp_has_the_path_rules_of_docker(
      String from, Found source, String to, Found there, String expected) {
    String result;
    try {
      result =
          CopyPath.parse(from).goesInside(source, CopyPath.parse(to), there) ? "inside" : "becomes";
    } catch (UserError e) {
      result = e.getMessage();
    }
    assertThat(result).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "cp ./a:b /c:d | exactly one of the two paths",
        "cp web:/a db:/b | exactly one of the two paths",
        "cp web: . | has no path",
        "forward db 70000 | invalid port",
        "forward db 53/udp | invalid port",
        "forward db 80:0 | invalid port",
        "exec db -it sh | options go first",
        "run db -it sh | options go first"
      })
  void a_wrong_line_is_refused_before_any_request(String line, String message) {
    var api = new FakeApi();

    assertThat(Run.of(api, line).exits(2).err()).contains(message, "hint:");
    assertThat(api.calls).isEmpty();
  }

  @Test
  void a_local_port_in_use_is_named_with_the_way_out() throws IOException {
    try (var taken = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      int port = taken.getLocalPort();

      assertThat(Run.of(new FakeApi(), "forward db " + port + ":5432").exits(4).err())
          .contains("local port " + port + " is in use", "skep forward db ", "0:5432");
    }
  }

  private static FakeApi web(int replicas, String labels, int previous) {
    return new FakeApi()
        .on("POST /services/s1/update", "{}")
        .on(
            "GET /services/web",
            """
            {"ID":"s1","Version":{"Index":5},
             "PreviousSpec":{"TaskTemplate":{"ContainerSpec":{}},"Mode":{"Replicated":{"Replicas":%d}}},
             "Spec":{"Name":"web","TaskTemplate":{"ContainerSpec":{}},
              "Labels":{%s},"Mode":{"Replicated":{"Replicas":%d}}}}
            """
                .formatted(previous, labels, replicas));
  }

  @Test
  void start_brings_back_the_count_that_stop_took_away() {
    var label = "\"skep.stopped.replicas\":\"3\"";
    for (var api : new FakeApi[] {web(3, "", 1), web(0, label, 0)}) {
      Run.of(api, "stop -d web").exits(0);
      assertThat(api.calls.getLast()).contains(label, "\"Replicas\":0");
    }

    var stopped = web(0, label, 0);
    Run.of(stopped, "start -d web").exits(0).prints("web scaled to 3\n");
    assertThat(stopped.calls.getLast()).contains("\"Replicas\":3").doesNotContain("skep.stopped");
    Run.of(web(0, "", 4), "start -d web").prints("web scaled to 4\n");
    Run.of(web(0, "", 0), "start -d web").prints("web scaled to 1\n");
    Run.of(web(2, label, 0), "start -d web").prints("web is not stopped; nothing was changed\n");
  }

  @Test
  void a_stopped_service_cannot_be_restarted() {
    assertThat(Run.of(web(0, "", 3), "restart web").exits(4).err()).contains("skep start web");
  }
}
