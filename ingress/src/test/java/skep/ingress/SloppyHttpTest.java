package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.util.List;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.model.RouteLabels;

/// Harmless deviations from HTTP pass a route, for clients of HTTP/1.1 and HTTP/2.
@EnabledOnOs(OS.LINUX)
class SloppyHttpTest extends DataPathFixture {

  /// @param response for a request line
  private void serve(UnaryOperator<String> response) throws IOException {
    var task =
        new TcpTask(
            "web",
            client -> {
              var in = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
              client.getOutputStream().write(response.apply(in.readLine()).getBytes(UTF_8));
            });
    var tasks = List.of(started(task).backend());
    var route = SampleRoutes.of(RouteLabels.route("a", "80/http"), "s1", "web", tasks);
    path.apply(
        new IngressTable(
            1, List.of(), new HttpPorts(port, port + 1), List.of(route), new TreeMap<>()));
  }

  /// What the client receives, up to the body's `END`. HTTP/2 has our headers as plain literals.
  private String get(boolean isHttp2, String target) throws IOException {
    try (Socket client = Client.connect(port)) {
      var raw = new String(target.getBytes(UTF_8), ISO_8859_1);
      var block = "\202\206\1\1a\4" + (char) raw.length() + raw;
      var request =
          isHttp2
              ? "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0\0\0%c\1\5\0\0\0\1%s"
                  .formatted(block.length(), block)
              : "GET " + raw + " HTTP/1.1\r\nHost: a\r\n\r\n";
      client.getOutputStream().write(request.getBytes(ISO_8859_1));
      var received = new StringBuilder();
      var buffer = new byte[4096];
      while (received.indexOf("END") < 0) {
        int bytes = client.getInputStream().read(buffer);
        assertThat(bytes).as(received.toString()).isPositive();
        received.append(new String(buffer, 0, bytes, ISO_8859_1));
      }
      return received.toString();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void raw_utf8_reaches_the_task_encoded(boolean isHttp2) throws IOException {
    serve(line -> "HTTP/1.0 200 OK\r\n\r\n" + line + "END");

    assertThat(get(isHttp2, "/à?q=ü|{}")).contains("GET /%C3%A0?q=%C3%BC|{} HTTP/1.1END");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_response_may_have_bare_line_feeds_and_a_thousand_lines(boolean isHttp2)
      throws IOException {
    serve(_ ->
        "HTTP/1.1 200 OK\n"
            + "x-line: abcdefghijklmnopqrstuvwxyz0123456789\n".repeat(1000)
            + "\nEND");

    // The border between two frames may cut a name.
    assertThat(get(isHttp2, "/").split("x-line", -1)).hasSizeGreaterThan(995);
  }
}
