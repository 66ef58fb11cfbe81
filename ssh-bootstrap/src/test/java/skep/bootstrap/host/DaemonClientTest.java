package skep.bootstrap.host;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.Subprocess;

/// The launcher's Perl client, against a socket with scripted responses. `LauncherTest` in `shell`
/// runs the launcher against a real daemon.
final class DaemonClientTest {
  private static final Path SOURCE = Path.of("src/main/perl/daemon-client.pl").toAbsolutePath();
  private static final String OK = "HTTP/1.1 200 OK\r\nServer: test\r\n\r\n";
  private static final int OUT = 1;
  private static final int ERROR = 2;
  private static final int EXIT = 3;
  private static final int DECLINE = 4;
  private static final Result DECLINED = new Result(99, "", "");

  @TempDir Path directory;
  private String request = "";

  private record Result(int exit, String out, String err) {}

  @Test
  void the_build_inserts_the_whole_client_into_the_launcher() throws IOException {
    var code = Files.readString(SOURCE).replaceAll("(?m)^( *#|use ).*\n", "");

    assertThat(code).as("the shell quotes the client, so write \\x27").doesNotContain("'");
    assertThat(copy()).isEqualTo(code);
  }

  /// Returns the Perl client that the build has inserted into the launcher.
  private static String copy() {
    return FactsScript.resource("launch.sh").split("\ndaemon_client='", 2)[1].split("'", 2)[0];
  }

  @Test
  void the_copy_loads_no_module_on_linux() throws Exception {
    var code = "$^O = 'linux'; END { print for keys %INC }\n" + copy();

    assertThat(perl(directory, Map.of(), "-e", code, socket(), "jar", "", "", "ps"))
        .isEqualTo(DECLINED);
  }

  @Test
  void a_request_has_the_settings_and_the_words() throws Exception {
    serve(OK + frame(EXIT, "\0"), local("logs", "a b", ""));

    var body = request.substring(request.indexOf("\r\n\r\n") + 4);
    assertThat(request).startsWith("POST /skep/line HTTP/1.0\r\n");
    assertThat(body.replace('\0', '|'))
        .matches("program=\\d+-\\d+-\\d+\\|project=\\|TZ=UTC\\|\\|logs\\|a b\\|\\|");
  }

  @Test
  void frames_become_output_errors_and_the_exit_code() throws Exception {
    var large = "x".repeat(100_000);
    var frames = frame(OUT, "0") + frame(OUT, "") + frame(ERROR, "oh\n") + frame(OUT, large);

    assertThat(serve(OK + frames + frame(EXIT, "\3"), local("ps")))
        .isEqualTo(new Result(3, "0" + large, "oh\n"));
  }

  @Test
  void a_daemon_declines_by_its_status_by_its_first_frame_or_by_hanging_up() throws Exception {
    for (var response : List.of("HTTP/1.1 409 Conflict\r\n\r\n", OK + frame(DECLINE, ""), "")) {
      assertThat(serve(response, local("ps"))).as(response).isEqualTo(DECLINED);
    }
  }

  /// A JVM must not take over here, because it would print the first part again.
  @ParameterizedTest
  @ValueSource(ints = {0, 3, 7})
  void a_response_that_is_cut_off_is_an_error(int bytesOfSecondFrame) throws Exception {
    var response = OK + frame(OUT, "one\n") + frame(OUT, "two\n").substring(0, bytesOfSecondFrame);

    assertThat(serve(response, local("ps")))
        .isEqualTo(new Result(7, "one\n", "error: lost the skep daemon at " + socket() + "\n"));
  }

  @Test
  void a_closed_pipe_ends_the_output_quietly_and_another_write_error_does_not() throws Exception {
    var frames = "open my $frames, '<', \\pack('CN/a', 1, 'text'); $SIG{PIPE} = 'IGNORE';";
    var closedPipe = "pipe my $reader, my $writer; close $reader; open STDOUT, '>&', $writer;";
    var print = "exit print_frames($frames, 'socket')";

    assertThat(call(directory, Map.of(), frames + closedPipe + print))
        .isEqualTo(new Result(0, "", ""));
    var failed =
        call(directory, Map.of(), frames + "close STDOUT; $SIG{__WARN__} = sub {};" + print);
    assertThat(failed.exit()).isEqualTo(1);
    assertThat(failed.err()).startsWith("error: cannot write to standard output: ");
  }

  @Test
  void a_missing_socket_or_a_path_that_is_too_long_gives_no_connection() throws Exception {
    for (var path : List.of(socket(), "/" + "x".repeat(200))) {
      assertThat(value(directory, Map.of(), "connect_to('%s') ? 1 : 0".formatted(path)))
          .isEqualTo("0");
    }
  }

  /// The listener never accepts, so no response comes.
  @Test
  void a_silent_socket_does_not_respond_in_time() throws Exception {
    try (var _ = listen()) {
      var code = "responds_within(connect_to('%s'), 1)".formatted(socket());
      assertThat(value(directory, Map.of(), code)).isEqualTo("0");
    }
  }

  @Test
  void the_content_identity_sums_the_central_directory() throws Exception {
    var end = "\0".repeat(12) + "\10" + "\0".repeat(9);
    Files.writeString(directory.resolve("jar"), "launcher\0\0\0\1\0\0\1\0" + end);
    Files.writeString(directory.resolve("short"), "no zip file");

    assertThat(value(directory, Map.of(), "content_identity('jar')")).isEqualTo("zip-8-257");
    assertThat(value(directory, Map.of(), "content_identity('short'), content_identity('none')"))
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          services:;                     | /srv/shop | shop
          services:;  name: inner;       | /srv/shop | shop
          name: blog;services:;          | /srv/Shop | blog
          services:;                     | /srv/Shop | ?
          name: ${NAME};services:;       | /srv/shop | ?
          'name': blog;services:;        | /srv/shop | ?
          name: one;name: two;services:; | /srv/shop | ?
          <<: *base;services:;           | /srv/shop | ?
          {services: {}}                 | /srv/shop | ?
          """)
  void only_a_plain_name_is_taken_from_yaml(String yaml, String path, String name)
      throws Exception {
    var variables = Map.of("YAML", yaml.replace(';', '\n'), "DIRECTORY", path);

    assertThat(value(directory, variables, "name_in_yaml(@ENV{'YAML', 'DIRECTORY'})"))
        .isEqualTo(name);
  }

  @Test
  void the_project_is_that_of_the_nearest_compose_file() throws Exception {
    var shop = directory.toRealPath().resolve("shop");
    var below = Files.createDirectories(shop.resolve("src/main"));
    Files.writeString(shop.resolve("compose.yaml"), "services:\n");
    var link = Files.createSymbolicLink(directory.resolve("link"), shop);

    assertThat(value(below, Map.of(), "project_name()")).isEqualTo("shop");
    assertThat(value(link, Map.of(), "project_name()")).isEqualTo("?");
    assertThat(value(below, Map.of("COMPOSE_FILE", "x"), "project_name()")).isEqualTo("?");

    Files.writeString(shop.resolve(".env"), "");
    Files.writeString(shop.resolve("compose.override.yml"), "name: blog\n");
    assertThat(value(below, Map.of(), "project_name()")).isEqualTo("blog");

    Files.writeString(shop.resolve(".env"), "COMPOSE_PROJECT_NAME=other\n");
    assertThat(value(below, Map.of(), "project_name()")).isEqualTo("?");
  }

  private static String frame(int kind, String content) {
    var head = ByteBuffer.allocate(5).put((byte) kind).putInt(content.length());
    return new String(head.array(), ISO_8859_1) + content;
  }

  private String socket() {
    return directory.resolve("s").toString();
  }

  private ServerSocketChannel listen() throws IOException {
    Files.deleteIfExists(Path.of(socket()));
    return ServerSocketChannel.open(StandardProtocolFamily.UNIX)
        .bind(UnixDomainSocketAddress.of(socket()));
  }

  /// The arguments of Perl for a command to the local daemon. The source stands in for the jar. A
  /// busy machine must not run into the client's timeouts, so `alarm` does nothing.
  private String[] local(String... words) {
    var code =
        "BEGIN { *CORE::GLOBAL::alarm = sub { 0 } } require '%s'; exit main(@ARGV)"
            .formatted(SOURCE);
    return Stream.concat(
            Stream.of("-e", code, socket(), SOURCE.toString(), "", ""), Stream.of(words))
        .toArray(String[]::new);
  }

  /// Runs Perl while the socket reads one request, sends `response` and hangs up.
  private Result serve(String response, String... arguments) throws Exception {
    try (var listener = listen()) {
      var served = new FutureTask<>(() -> respond(listener, response));
      Thread.ofVirtual().start(served);
      var result = perl(directory, Map.of("TZ", "UTC"), arguments);
      request = served.get(60, TimeUnit.SECONDS);
      return result;
    }
  }

  private static String respond(ServerSocketChannel listener, String response) throws IOException {
    try (var client = listener.accept()) {
      var in = Channels.newInputStream(client);
      var head = "";
      while (!head.endsWith("\r\n\r\n")) {
        head += (char) in.readNBytes(1)[0];
      }
      var body = in.readNBytes(Integer.parseInt(head.replaceAll("(?s).*Length: ", "").strip()));
      Channels.newOutputStream(client).write(response.getBytes(ISO_8859_1));
      return head + new String(body, ISO_8859_1);
    }
  }

  /// Evaluates an expression over the client's functions, which must not warn.
  private static String value(Path in, Map<String, String> variables, String expression)
      throws Exception {
    var result = call(in, variables, "print(" + expression + ")");
    assertThat(result.err()).isEmpty();
    return result.out();
  }

  private static Result call(Path in, Map<String, String> variables, String code) throws Exception {
    return perl(in, variables, "-e", "require '%s'; %s".formatted(SOURCE, code));
  }

  private static Result perl(Path in, Map<String, String> variables, String... arguments)
      throws Exception {
    var words = new ArrayList<>(List.of("perl"));
    words.addAll(List.of(arguments));
    var result =
        Subprocess.of(words)
            .in(in)
            .onlyEnvironment(Map.of("PWD", in.toString()))
            .environment(variables)
            .timeout(Duration.ofSeconds(60))
            .run()
            .requireExit();
    return new Result(result.code(), result.stdout(), result.stderr());
  }
}
