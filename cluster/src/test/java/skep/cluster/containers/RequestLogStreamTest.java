package skep.cluster.containers;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.ingress.RequestLog;
import skep.model.ModelJson;
import skep.protocol.LogLine;

class RequestLogStreamTest {
  private static final Duration SHORT = Duration.ofMillis(10);

  private final RequestLog log = new RequestLog();

  private void request(String host, String path) {
    var request = log.open();
    request.from("10.1.1.1");
    request.begin("GET", host, path);
    request.answered(200, "t1");
    request.end(false);
  }

  private RequestLogStream stream(Map<String, String> query) {
    return new RequestLogStream(log, new TreeMap<>(query));
  }

  /// `a.test/x` for a request, else the name of the stream and the text.
  private static List<String> read(RequestLogStream stream) throws InterruptedException {
    return stream.next(SHORT).orElse(List.of("closed")).stream()
        .map(line -> line.equals("closed") ? line : shown(ModelJson.read(LogLine.class, line)))
        .toList();
  }

  private static String shown(LogLine line) {
    return line.request()
        .map(request -> request.host() + request.path())
        .orElse((line.stream() + " " + line.text()).strip());
  }

  @Test
  void a_host_name_has_all_its_paths_and_a_route_its_own() throws Exception {
    request("a.test", "/");
    request("a.test", "/api/x");
    request("a.test", "/apix");
    request("b.a.test", "/");
    request("", "");

    assertThat(read(stream(Map.of("route", "a.test"))))
        .containsExactly("a.test/", "a.test/api/x", "a.test/apix", "end");
    assertThat(read(stream(Map.of("route", "a.test/api")))).containsExactly("a.test/api/x", "end");
    assertThat(read(stream(Map.of("route", "*.a.test")))).containsExactly("b.a.test/", "end");
    assertThat(read(stream(Map.of()))).hasSize(6);
    assertThat(read(stream(Map.of("tail", "2")))).containsExactly("b.a.test/", "", "end");
    assertThat(read(stream(Map.of("tail", "0")))).containsExactly("end");
  }

  @Test
  void only_requests_since_a_time_are_sent() throws Exception {
    request("a.test", "/1");
    request("a.test", "/2");
    var first = log.from(0, 0).requests().getFirst().time();

    assertThat(read(stream(Map.of("since", first.plusNanos(1).toString()))))
        .containsExactly("a.test/2", "end");
  }

  @Test
  void a_follower_gets_what_comes_and_is_told_what_it_missed() throws Exception {
    request("a.test", "/1");
    var stream = stream(Map.of("follow", "1"));
    assertThat(read(stream)).containsExactly("a.test/1");
    assertThat(read(stream)).isEmpty();
    request("a.test", "/2");
    assertThat(read(stream)).containsExactly("a.test/2");

    for (int i = 0; i < RequestLog.SIZE + 3; i++) {
      request("a.test", "/" + i);
    }
    assertThat(read(stream))
        .hasSize(RequestLog.SIZE + 1)
        .startsWith("gap 3 requests came faster than they were read", "a.test/3")
        .endsWith("a.test/" + (RequestLog.SIZE + 2));

    stream.close();
    assertThat(read(stream)).containsExactly("closed");
  }

  @Test
  void a_path_is_found_in_every_letter_case() throws Exception {
    request("a.test", "/ADMIN/u");
    request("a.test", "/ADMINS");

    for (var route : List.of("a.test/admin", "a.test/Admin")) {
      assertThat(read(stream(Map.of("route", route)))).containsExactly("a.test/ADMIN/u", "end");
    }
  }
}
