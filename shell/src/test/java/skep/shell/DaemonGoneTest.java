package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.shell.context.DaemonEndpoint;
import skep.shell.terminal.Console;

/// A daemon that hangs up in the middle of its response: one line says so, whatever it had sent.
class DaemonGoneTest {
  private static final String HEAD = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n";
  private static final String VERSION = HEAD + "Content-Length: 20\r\n\r\n{\"Version\":\"0.10.0\"}";

  @TempDir Path directory;

  private record Ended(int exit, String out, String err) {}

  /// Runs a command against a daemon that tells its version, says this much to each other call, and
  /// hangs up.
  private Ended run(String response, String... words) throws IOException {
    var socket = directory.resolve("s");
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var console =
        new Console(
            new PrintStream(out, false, UTF_8),
            new PrintStream(err, false, UTF_8),
            false,
            Map.of("HOME", directory.toString()),
            FakeKeyboard.NOBODY);
    try (var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(socket));
      Thread.ofPlatform().daemon(true).start(() -> serve(server, response));
      int exit =
          new Program(console, DaemonEndpoint.local(socket), () -> "1.2.3").run(List.of(words));
      return new Ended(exit, out.toString(UTF_8), err.toString(UTF_8));
    }
  }

  private static void serve(ServerSocketChannel server, String response) {
    while (server.isOpen()) {
      try (var client = server.accept()) {
        var request = ByteBuffer.allocate(8192);
        client.read(request);
        boolean asksVersion = UTF_8.decode(request.flip()).toString().startsWith("GET /version ");
        client.write(ByteBuffer.wrap((asksVersion ? VERSION : response).getBytes(UTF_8)));
      } catch (IOException _) {
        // closed
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "HTTP/1.1 2",
        HEAD,
        HEAD + "Content-Length: 400\r\n\r\n[{\"ID\":\"n1\",\"Spec\":{\"Role\":\"mana",
        HEAD + "Transfer-Encoding: chunked\r\n\r\n",
        HEAD + "Transfer-Encoding: chunked\r\n\r\n1f",
        HEAD + "Transfer-Encoding: chunked\r\n\r\n14\r\n[{\"ID\":\"n1\"",
        HEAD + "Transfer-Encoding: chunked\r\n\r\n2\r\n[]\r\n"
      })
  void a_read_without_its_whole_response_is_unreachable(String response) throws IOException {
    var ended = run(response, "node", "ls");

    assertThat(ended.out()).isEmpty();
    assertThat(ended.err().lines().toList())
        .hasSize(2)
        .satisfies(lines -> assertThat(lines.getFirst()).startsWith("error: lost the skep daemon"))
        .satisfies(lines -> assertThat(lines.getLast()).startsWith("hint:  "));
    assertThat(ended.exit()).isEqualTo(7);
  }

  @Test
  void a_change_without_a_response_may_have_been_made() throws IOException {
    var ended = run("", "service", "rm", "web");

    assertThat(ended.err())
        .startsWith("error: lost the skep daemon at " + directory.resolve("s"))
        .contains(
            "it is not known whether the request was carried out", "check before you repeat it");
    assertThat(ended.exit()).isEqualTo(5);
  }

  @Test
  void a_response_that_is_not_http_is_reported() throws IOException {
    var ended = run("SSH-2.0-OpenSSH_9.2\r\n", "node", "ls");

    assertThat(ended.err().lines()).hasSize(2);
    assertThat(ended.exit()).isEqualTo(7);
  }

  @Test
  void a_followed_stream_that_breaks_is_reported() throws IOException {
    var response = HEAD + "Transfer-Encoding: chunked\r\n\r\n";

    var ended = run(response, "events", "--follow");

    assertThat(ended.exit()).isNotZero();
    assertThat(ended.err().lines().count()).isBetween(1L, 2L);
  }
}
