package skep.cluster.data.backups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.TestCopier;
import skep.model.BackupPlan.BackupRepository;
import skep.protocol.BackupCalls.RepositoryAccess;

/// The installed restic against an S3 server that responds with errors.
@Tag("slow")
@Timeout(60)
class ResticTest {
  @TempDir Path directory;
  @AutoClose private TestCopier node;
  private HttpServer s3;
  private final AtomicBoolean isCreationAsked = new AtomicBoolean();
  private volatile int status = 403;
  private volatile String code = "";
  private volatile String message = "";

  @BeforeEach
  void start() throws IOException {
    s3 = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    s3.createContext("/", this::respond);
    s3.start();
    TestCopier.requireProgram("restic");
    node = new TestCopier("n1", directory);
  }

  @AfterEach
  void stop() {
    s3.stop(0);
  }

  private void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (exchange.getRequestMethod().equals("PUT")) {
        isCreationAsked.set(true);
      }
      var body =
          "<Error><Code>%s</Code><Message>%s</Message></Error>"
              .formatted(code, message)
              .getBytes(UTF_8);
      boolean isHead = exchange.getRequestMethod().equals("HEAD");
      exchange.sendResponseHeaders(status, isHead ? -1 : body.length);
      if (!isHead) {
        exchange.getResponseBody().write(body);
      }
    }
  }

  private Restic restic(int port) {
    return new Restic(node.copier(), access(port), _ -> {});
  }

  private static RepositoryAccess access(int port) {
    var repository =
        new BackupRepository(
            "s3:http://127.0.0.1:" + port + "/backups", "pw", "id", "key", "", "", "");
    var secrets = new TreeMap<>(Map.of("pw", "hush", "id", "someone", "key", "wrong"));
    return new RepositoryAccess(repository, secrets, Optional.empty());
  }

  @Test
  void an_unknown_key_is_not_taken_for_a_missing_repository() {
    code = "InvalidAccessKeyId";
    message = "The Access Key Id you provided does not exist in our records.";

    assertThatIOException()
        .isThrownBy(() -> restic(s3.getAddress().getPort()).prepare(true))
        .withMessageStartingWith("cannot open repository")
        .withMessageEndingWith(message)
        .withMessageNotContaining("retrying");
  }

  @Test
  void a_missing_bucket_is_reported_to_readers_and_created_by_the_first_backup() {
    status = 404;
    code = "NoSuchBucket";
    message = "The specified bucket does not exist";
    var restic = restic(s3.getAddress().getPort());

    assertThatIOException().isThrownBy(restic::snapshots).withMessageEndingWith(message);
    assertThat(isCreationAsked).isFalse();
    assertThatIOException()
        .isThrownBy(() -> restic.prepare(true))
        .withMessageStartingWith("cannot create");
    assertThat(isCreationAsked).isTrue();
  }

  @Test
  void a_closed_port_is_named() {
    var restic = restic(s3.getAddress().getPort());
    s3.stop(0);

    assertThatIOException()
        .isThrownBy(restic::snapshots)
        .withMessageContaining("connection refused");
  }

  @Test
  void a_silent_server_is_given_up() throws IOException {
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var restic =
          new Restic(node.copier(), access(silent.getLocalPort()), _ -> {}, Duration.ofSeconds(1));

      assertThatIOException()
          .isThrownBy(restic::snapshots)
          .withMessageEndingWith("no response within 1s");
    }
  }
}
