package skep.cluster.containers;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Directories;
import skep.base.testing.Await;
import skep.ingress.AccessFiles;
import skep.ingress.AccessLine;
import skep.ingress.RequestLog;
import skep.ingress.RequestSource;
import skep.ingress.http.BadMessage;
import skep.ingress.http.RequestHead;
import skep.model.ModelJson;
import skep.protocol.AnsweredRequest;
import skep.protocol.LogLine;

/// The access log's files, and how they are read together with the requests in memory.
class SavedRequestsTest implements RequestSource {
  private RequestLog log = new RequestLog();
  private String agent = "curl";
  private Path directory;
  private Path file;
  private AccessFiles files;

  @BeforeEach
  void open(@TempDir Path temporary) {
    directory = temporary.resolve("log");
    file = directory.resolve("access.log");
    files = new AccessFiles(directory, () -> List.of(log.take()), Await.LIMIT.toMillis());
  }

  @AfterEach
  void close() {
    files.close();
  }

  @Override
  public RequestLog.Unseen from(long from, long millis) throws InterruptedException {
    return log.from(from, millis);
  }

  @Override
  public List<Supplier<List<RequestLog.LoggedRequest>>> saved() {
    return files.saved();
  }

  private static List<String> paths(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> "/" + i).toList();
  }

  /// Requests of clients that leave. The host `quiet` lacks the option.
  private void request(String host, int from, int to) throws BadMessage {
    var head = new RequestHead();
    var request = log.open();
    for (var path : paths(from, to)) {
      var text =
          "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nUser-Agent: " + agent + "\r\n\r\n";
      var _ = head.read(text.getBytes(US_ASCII), 0, 0, text.length());
      request.begin("GET", host, path);
      if (!host.equals("quiet")) {
        request.keep(AccessLine.begin(head, "10.1.1.1", 80, true));
      }
      request.end(true);
    }
  }

  private List<String> read(Map<String, String> query) throws InterruptedException {
    return read(new RequestLogStream(this, new TreeMap<>(query)));
  }

  private static List<String> read(RequestLogStream stream) throws InterruptedException {
    var lines = new ArrayList<String>();
    for (int i = 0; i < 100; i++) {
      stream.next(Duration.ZERO).ifPresent(lines::addAll);
    }
    return lines.stream()
        .map(line -> ModelJson.read(LogLine.class, line))
        .filter(line -> !line.stream().equals(LogLine.END))
        .map(line -> line.request().map(AnsweredRequest::path).orElse(line.text()))
        .toList();
  }

  @Test
  void files_and_memory_give_each_request_once_and_in_order() throws Exception {
    request("a", 0, 1500);
    var since = log.from(1499, 0).requests().getFirst().time().toString();
    request("b", 1500, 5000);
    request("quiet", 5000, 5100);
    request("b", 5100, 5200);

    assertThat(read(Map.of())).isEqualTo(paths(0, 5200));
    assertThat(read(Map.of("since", since))).isEqualTo(paths(1499, 5200));
    assertThat(read(Map.of("route", "a", "tail", "3"))).isEqualTo(paths(1497, 1500));
    for (int tail : new int[] {0, 1, 150, 1000, 1001, 4000, 9000}) {
      assertThat(read(Map.of("tail", "" + tail))).isEqualTo(paths(Math.max(0, 5200 - tail), 5200));
    }
    log = new RequestLog();
    assertThat(read(Map.of())).hasSize(5100);
  }

  @Test
  void a_follower_gets_what_arrives_while_it_reads_the_files() throws Exception {
    request("a", 0, 3000);
    var stream = new RequestLogStream(this, new TreeMap<>(Map.of("follow", "1", "tail", "2000")));
    assertThat(stream.next(Duration.ZERO)).contains(List.of());
    request("a", 3000, 3010);
    var _ = files.saved();

    assertThat(read(stream)).isEqualTo(paths(1000, 3010));
  }

  @Test
  void rotation_bounds_the_files_and_does_not_disturb_a_reader() throws Exception {
    request("a", 0, 1);
    var first = files.saved().getFirst();
    agent = "x".repeat(700);
    for (int i = 0; i < 28; i++) {
      request("a", 1, 5000);
      var _ = files.saved();
      if (i == 12) {
        assertThat(first.get().getFirst().request().path()).isEqualTo("/0");
      }
    }

    assertThat(Directories.list(directory))
        .hasSize(5)
        .allSatisfy(each -> {
          assertThat(Files.size(each)).isLessThanOrEqualTo(20 << 20);
          assertThat(Files.getPosixFilePermissions(each))
              .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        });
  }

  @Test
  void a_failed_write_is_counted_and_half_a_line_is_removed() throws Exception {
    Files.createDirectories(file);
    request("a", 0, 3);
    var _ = files.saved();
    Directories.deleteTree(directory);
    request("a", 3, 4);
    var _ = files.saved();
    Files.writeString(file, "half", APPEND);
    request("a", 4, 5);
    files.close();

    assertThat(files.dropped()).isEqualTo(3);
    assertThat(Files.readAllLines(file))
        .hasSize(2)
        .allMatch(line -> line.matches("a:80 .*/[34] HTTP/2.0\" 499 .* 0 cut"));
  }

  @Test
  void a_hung_writer_holds_up_neither_requests_nor_readers_nor_the_end() throws Exception {
    var hang = new CompletableFuture<List<RequestLog.Unseen>>();
    files = new AccessFiles(directory, hang::join, 10);
    files.start();
    agent = "x".repeat(700);
    request("a", 0, 6000);

    assertThat(read(Map.of("tail", "1")))
        .containsExactly(
            "its access log cannot be read: timed out",
            "/5999",
            "lines dropped from its access log: " + (6000 - log.take().lines().size()));
    files.close();
    hang.complete(List.of());
  }
}
