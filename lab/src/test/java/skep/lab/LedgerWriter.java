package skep.lab;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/// A client of `examples/patroni` that adds five entries a second, and records each one that is
/// acknowledged. After a failure it turns to the next host.
final class LedgerWriter implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(200);

  private record Entry(String text, Instant acknowledgedAt) {}

  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .proxy(HttpClient.Builder.NO_PROXY)
          .connectTimeout(Duration.ofSeconds(1))
          .build();
  private final List<Host> hosts;
  private final List<Entry> entries = new CopyOnWriteArrayList<>();
  private final Thread thread;
  private volatile int turn;

  LedgerWriter(List<Host> hosts) {
    this.hosts = hosts;
    this.thread = Thread.ofPlatform().daemon().start(this::write);
  }

  private void write() {
    try {
      for (int number = 1; ; number++) {
        var text = "entry-" + number;
        if (send(request("/").POST(HttpRequest.BodyPublishers.ofString(text))).isPresent()) {
          entries.add(new Entry(text, Instant.now()));
        } else {
          turn = (turn + 1) % hosts.size();
        }
        Thread.sleep(PAUSE);
      }
    } catch (InterruptedException _) {
      // It was closed.
    }
  }

  private HttpRequest.Builder request(String path) {
    var uri = URI.create("http://%s:8082%s".formatted(hosts.get(turn).address(), path));
    return HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(6));
  }

  private Optional<String> send(HttpRequest.Builder request) throws InterruptedException {
    try {
      var response = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
      return Optional.of(response).filter(it -> it.statusCode() == 200).map(HttpResponse::body);
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  List<String> acknowledged() {
    return entries.stream().map(Entry::text).toList();
  }

  /// Waits until some more entries have been acknowledged.
  void awaitWrites() {
    int count = entries.size();
    Await.within(Duration.ofMinutes(3), "writes succeed", () -> entries.size() > count + 5);
  }

  /// The entries that the database has.
  List<String> stored() throws InterruptedException {
    for (int attempt = 0; attempt < 10; attempt++) {
      var body = send(request("/entries"));
      if (body.isPresent()) {
        return body.get().lines().toList();
      }
      Thread.sleep(Duration.ofSeconds(2));
    }
    throw new AssertionError("the ledger cannot be read");
  }

  /// The times without an acknowledged entry that have ended since then, the longest first.
  List<Duration> pausesSince(Instant start) {
    var times = entries.stream().map(Entry::acknowledgedAt).toList();
    return IntStream.range(1, times.size())
        .filter(index -> times.get(index).isAfter(start))
        .mapToObj(index -> Duration.between(times.get(index - 1), times.get(index)))
        .sorted(Comparator.reverseOrder())
        .toList();
  }

  @Override
  public void close() {
    thread.interrupt();
    client.shutdownNow();
  }
}
