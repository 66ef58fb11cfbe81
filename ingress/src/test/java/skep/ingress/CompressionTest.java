package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;

class CompressionTest extends ScriptedRouteFixture {
  private static final String LABEL = "80/http,compress,header=Cache-Control:private";

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      textBlock =
          """
          GET / HTTP/1.1|Accept-Encoding: br, GZIP ; q=0.5 ~ 200 OK|Content-Type: TEXT/html; charset=utf-8 ~ true ~ vary: accept-encoding
          GET / HTTP/1.1|Accept-Encoding: * ~ 404 No|Content-Type: application/problem+json|Vary: Cookie|Vary: Origin ~ true ~ vary: cookie, origin, accept-encoding
          GET / HTTP/1.1|Accept-Encoding: gzip ~ 200 OK|Content-Type: image/svg+xml|ETag: "a"|Accept-Ranges: bytes ~ true ~ etag: w/"a"
          GET / HTTP/1.1|Accept-Encoding: gzip ~ 200 OK|Content-Type: text/css|ETag: W/"a" ~ true ~ etag: w/"a"
          GET / HTTP/1.1|Accept-Encoding: gzip ~ 200 OK|Content-Type: text/css|Vary: * ~ true ~ vary: *
          GET / HTTP/1.1|Accept-Encoding: gzip|If-None-Match: W/"a" ~ 304 Same|ETag: "a" ~ false ~ etag: w/"a"
          GET / HTTP/1.1|Accept-Encoding: gzip|If-None-Match: "a" ~ 304 Same|ETag: "a" ~ false ~ etag: "a"
          GET / HTTP/1.1|Accept-Encoding: gzip ~ 304 Same|Vary: Cookie ~ false ~ vary: cookie, accept-encoding
          GET / HTTP/1.1 ~ 200 OK|Content-Type: text/html ~ false ~ vary: accept-encoding
          GET / HTTP/1.1|Accept-Encoding: *, gzip;q=0.0 ~ 200 OK|Content-Type: text/html|ETag: "a" ~ false ~ etag: "a"
          GET / HTTP/1.1|Accept-Encoding: identity, gzip;q=0.1 ~ 200 OK|Content-Type: text/html ~ false ~ vary: accept-encoding
          GET / HTTP/1.0|Accept-Encoding: gzip ~ 200 OK|Content-Type: text/html ~ false ~ vary: accept-encoding
          HEAD / HTTP/1.1|Accept-Encoding: gzip ~ 200 OK|Content-Type: text/html ~ false ~ vary: accept-encoding
          GET / HTTP/1.1|Accept-Encoding: gzip|Range: bytes=5- ~ 206 Part|Content-Type: text/html|ETag: "a" ~ false ~ etag: "a"
          GET / HTTP/1.1|Accept-Encoding: gzip|Cache-Control: no-transform ~ 200 OK|Content-Type: text/html ~ false ~ content-length: 900
          GET / HTTP/1.1|Accept-Encoding: gzip ~ 200 OK|Content-Type: text/html|Cache-Control: public, No-Transform ~ false ~ content-length: 900
          GET / HTTP/1.1|Accept-Encoding: gzip ~ 200 OK|Content-Type: text/html|Content-Encoding: br ~ false ~ content-encoding: br
          GET / HTTP/1.1|Accept-Encoding: gzip ~ 200 OK|Content-Type: text/html|Content-Digest: x ~ false ~ content-length: 900
          GET / HTTP/1.1|Accept-Encoding: gzip ~ 200 OK|Content-Type: text/event-stream ~ false ~ content-length: 900
          GET / HTTP/1.1|Accept-Encoding: gzip ~ 200 OK|Content-Type: application/grpc+json ~ false ~ content-length: 900
          GET / HTTP/1.1|Accept-Encoding: gzip ~ 200 OK|Content-Type: image/png ~ false ~ content-length: 900
          GET / HTTP/1.1|Accept-Encoding: gzip ~ 200 OK ~ false ~ content-length: 900
          """)
  void the_heads_decide(String asked, String given, boolean isCompressed, String line)
      throws IOException {
    var server = listen(LABEL);
    var client = request(asked);
    send(accept(server), "HTTP/1.1 " + given + "|Content-Length: 900||");

    var head = head(client);

    assertThat(head).contains(line).doesNotContain("accept-ranges: bytes");
    assertThat(head.contains("content-encoding: gzip")).isEqualTo(isCompressed);
    assertThat(head.contains("content-length: 900")).isEqualTo(!isCompressed);
  }

  @ParameterizedTest
  @CsvSource({
    "80/http, 900",
    "'80/http,compress', 100",
    "'80/http,compress,header=Cache-Control:no-transform', 900"
  })
  void other_routes_and_short_responses_stay_as_they_are(String label, int length)
      throws IOException {
    var server = listen(label);
    var client = request("GET / HTTP/1.1|Accept-Encoding: gzip");
    send(
        accept(server), "HTTP/1.1 200 OK|Content-Type: text/html|Content-Length: " + length + "||");

    assertThat(head(client))
        .contains("content-length: " + length)
        .noneMatch(it -> it.contains("encoding"));
  }

  @Test
  void a_response_is_plain_if_the_budget_has_no_room_for_the_deflater() throws IOException {
    path.close();
    path =
        new LinuxDataPath(
            SampleSettings.of("here", NEVER, EJECTION, NEVER, _ -> {}),
            1024 * 1024,
            new ListeningSockets());
    var server = listen(LABEL);
    var client = request("GET / HTTP/1.1|Accept-Encoding: gzip");
    send(accept(server), "HTTP/1.1 200 OK|Content-Type: text/html|Content-Length: 900||");

    assertThat(head(client)).contains("content-length: 900", "vary: accept-encoding");
  }

  /// The task sends its next piece only when the client has read the last one.
  @Test
  void streams_of_every_framing_take_turns_and_none_is_delayed() throws Exception {
    var server = listen(LABEL);
    var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    started(http::shutdownNow);
    var get =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port))
            .header("Accept-Encoding", "gzip")
            .build();
    var random = new Random(1);
    var sizes = List.of(1, 700, 70_000, 20, 9_000);
    var framings =
        List.of("Transfer-Encoding: chunked", "Content-Length: 79721", "Connection: close");
    var tasks = new ArrayList<Socket>();
    var bodies = new ArrayList<InputStream>();
    for (int i = 0; i < 12; i++) {
      var response = http.sendAsync(get, BodyHandlers.ofInputStream());
      tasks.add(accept(server));
      send(
          tasks.get(i),
          "HTTP/1.1 200 OK|Content-Type: application/x-ndjson|" + framings.get(i % 3) + "||");
      assertThat(response.get().headers().firstValue("content-encoding")).contains("gzip");
      bodies.add(new GZIPInputStream(response.get().body()));
    }

    for (int size : sizes) {
      for (int i = 0; i < 12; i++) {
        var piece = text(random, size);
        send(tasks.get(i), i % 3 == 0 ? Integer.toHexString(size) + "|" + piece + "|" : piece);
        assertThat(bodies.get(i).readNBytes(size)).asString(ISO_8859_1).isEqualTo(piece);
      }
    }

    tasks.getFirst().close();
    assertThatIOException().as("a cut response looks cut").isThrownBy(bodies.getFirst()::read);
    for (int i = 1; i < 12; i++) {
      send(tasks.get(i), i % 3 == 0 ? "0||" : "");
      tasks.get(i).close();
      assertThat(bodies.get(i).read()).isNegative();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"--http1.1", "--http2-prior-knowledge"})
  void curl_reads_a_large_page_and_its_trailer(String protocol, @TempDir Path directory)
      throws Exception {
    var server = listen(LABEL);
    var page = text(new Random(2), 0x300000);
    var file = directory.resolve("page");
    var curl =
        new ProcessBuilder(
                "curl",
                "-sSm60",
                "--noproxy",
                "*",
                "--compressed",
                protocol,
                "-D-",
                "-w%{size_download}",
                "-o" + file,
                "http://127.0.0.1:" + port)
            .redirectErrorStream(true)
            .start();

    send(
        accept(server),
        "HTTP/1.1 200 OK|Content-Type: text/html|Transfer-Encoding: chunked||300000|"
            + page
            + "|0|x-sum: 7||");

    var output = new String(curl.getInputStream().readAllBytes(), ISO_8859_1).lines().toList();
    assertThat(curl.waitFor()).as(output.toString()).isZero();
    assertThat(output).contains("x-sum: 7");
    assertThat(Integer.parseInt(output.getLast())).isLessThan(page.length() / 2);
    assertThat(file).hasContent(page);
  }

  private static String text(Random random, int length) {
    var text = new StringBuilder();
    random.ints(length, 'a', 'e').forEach(text::appendCodePoint);
    return text.toString();
  }
}
