package skep.bootstrap.run;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;

/// The download, against a local stand-in for Adoptium's API.
class TemurinTest {
  private static final String SHA256_OF_ABC =
      "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

  @TempDir Path cache;
  private HttpServer server;
  private volatile String index = index("/redirect");
  private volatile String query = "";

  private static String index(String link) {
    return """
    [{"binary": {"architecture": "x64", "os": "alpine-linux", "image_type": "jdk"}},
     {"binary": {"architecture": "x64", "os": "linux", "image_type": "jre"}},
     {"binary": {"architecture": "x64", "os": "alpine-linux", "image_type": "jre",
                 "package": {"checksum": "%s", "link": "%s", "size": 3}},
      "release_name": "jdk-25.0.2+10", "vendor": "eclipse"}]
    """
        .formatted(SHA256_OF_ABC, link);
  }

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress("localhost", 0), 0, "/", this::handle);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private void handle(HttpExchange exchange) throws IOException {
    var path = exchange.getRequestURI().getPath();
    switch (path) {
      case "/v3/assets/latest/25/hotspot" -> {
        query = exchange.getRequestURI().getQuery();
        respond(exchange, 200, index);
      }
      case "/redirect", "/loop" -> {
        exchange.getResponseHeaders().add("Location", path.equals("/loop") ? path : "/abc");
        respond(exchange, 302, "moved");
      }
      case "/stall" -> {
        exchange.sendResponseHeaders(200, 3);
        exchange.getResponseBody().flush();
      }
      default -> respond(exchange, path.equals("/gone") ? 404 : 200, path.substring(1));
    }
  }

  private static void respond(HttpExchange exchange, int status, String body) throws IOException {
    try (exchange) {
      exchange.sendResponseHeaders(status, body.length());
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    }
  }

  private String url() {
    return "http://localhost:" + server.getAddress().getPort() + "/";
  }

  private Temurin temurin(String mirror) {
    return new Temurin(
        Map.of(Temurin.MIRROR, mirror), cache, Duration.ofSeconds(Await.LIMIT_SECONDS));
  }

  @Test
  void a_verified_download_is_cached_and_serves_offline_until_it_is_damaged() throws IOException {
    var temurin = temurin(url());
    var build = temurin.latest("amd64", "musl");
    assertThat(query).isEqualTo("architecture=x64&image_type=jre&os=alpine-linux&vendor=eclipse");
    assertThat(cache).isEmptyDirectory();

    temurin.fetch(build);

    assertThat(temurin.file(build))
        .hasFileName("temurin-25.0.2-10-amd64-musl.tar.gz")
        .hasContent("abc");
    assertThat(temurin("off").latest("amd64", "musl")).isEqualTo(build);
    Files.writeString(temurin.file(build), "abd");
    assertThatIOException()
        .isThrownBy(() -> temurin("off").latest("amd64", "musl"))
        .withMessage("SKEP_RUNTIME_MIRROR is off");
  }

  @ParameterizedTest
  @CsvSource({
    "/abd, checksum is not the published",
    "/ab, checksum is not the published",
    "/abcd, larger than",
    "/gone, HTTP status 404",
    "/loop, too many redirects",
    "mailto:x, not an HTTP URL"
  })
  void a_bad_download_leaves_nothing(String link, String message) throws IOException {
    index = index(link);
    var build = temurin(url()).latest("amd64", "musl");

    assertThatIOException()
        .isThrownBy(() -> temurin(url()).fetch(build))
        .withMessageContaining(message);
    assertThat(cache).isEmptyDirectory();
  }

  @Test
  void a_stalled_download_ends() throws IOException {
    index = index("/stall");
    var build = temurin(url()).latest("amd64", "musl");
    var shortTimeout = new Temurin(Map.of(Temurin.MIRROR, url()), cache, Duration.ofSeconds(1));

    assertThatIOException()
        .isThrownBy(() -> shortTimeout.fetch(build))
        .withMessageEndingWith(" 1 s");
  }

  @ParameterizedTest
  @CsvSource({
    "checksum, other, without a valid",
    "jdk-25, ../25, without a valid",
    "x64, s390x, lists no JRE",
    "[, <html>, not JSON"
  })
  void a_bad_index_is_refused(String text, String replacement, String message) {
    index = index("/abc").replace(text, replacement);

    assertThatIOException()
        .isThrownBy(() -> temurin(url()).latest("amd64", "musl"))
        .withMessageContaining(message);
  }

  @Test
  void bad_urls_are_refused() {
    assertThatIOException()
        .isThrownBy(() -> temurin("no-url").latest("amd64", "musl"))
        .withMessageStartingWith("SKEP_RUNTIME_MIRROR must be");
    assertThatIOException()
        .isThrownBy(() -> Download.resolve(URI.create("https://localhost/"), url()))
        .withMessageContaining("from HTTPS to HTTP");
  }
}
