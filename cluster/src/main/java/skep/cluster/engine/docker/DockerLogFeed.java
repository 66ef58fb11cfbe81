package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.transport.DockerHttpClient;
import com.github.dockerjava.transport.DockerHttpClient.Request;
import com.github.dockerjava.transport.DockerHttpClient.Response;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import skep.cluster.engine.LineJoiner;
import skep.cluster.engine.QueueFeed;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.engine.TaskStreams.LogRequest;

/// Copies a container's log from the Engine into a feed, as whole lines.
final class DockerLogFeed {
  private static final int LINES_WAITING_MAX = 1_000;

  private final DockerHttpClient http;
  private final String containerId;
  private final LogRequest request;
  private final QueueFeed<LogPiece> feed =
      new QueueFeed<>(LINES_WAITING_MAX, piece -> QueueFeed.weight(piece.text()), this::close);
  private Optional<Response> response = Optional.empty();
  private boolean isClosed;

  DockerLogFeed(DockerHttpClient http, String containerId, LogRequest request) {
    this.http = http;
    this.containerId = containerId;
    this.request = request;
  }

  QueueFeed<LogPiece> feed() {
    return feed;
  }

  /// Blocks until the log ends or the feed is closed. Also fails with docker-java's exceptions.
  void copy() throws IOException, InterruptedException {
    var query =
        new StringBuilder(
            "follow=%b&stdout=%b&stderr=%b"
                .formatted(request.isFollowing(), request.withOut(), request.withErr()));
    // Whole seconds here; `put` compares exactly.
    request.since().ifPresent(since -> query.append("&since=").append(since.getEpochSecond()));
    request.until().ifPresent(until -> query.append("&until=").append(until.getEpochSecond() + 1));
    if (request.tail().isPresent()) {
      query.append("&tail=").append(entriesOfLast(request.tail().get()));
    }
    try (var log = open(query.toString())) {
      var reader = new DockerLogReader(log.getBody());
      var joiner = new LineJoiner();
      for (var next = reader.next(); next.isPresent(); next = reader.next()) {
        var part = next.get();
        if (!put(joiner.add(part.time(), part.isError(), part.bytes(), part.endsLine()))) {
          return;
        }
      }
      var _ = put(joiner.end());
    }
    feed.end();
  }

  /// Docker's `tail` counts entries, so it would begin within a long line.
  private long entriesOfLast(int lines) throws IOException {
    if (lines == 0) {
      return 0;
    }
    for (long asked = lines + 1L; ; asked = 2 * asked + 16) {
      var ends = new BitSet();
      int entries = 0;
      try (var log = open("stdout=true&stderr=true&tail=" + asked)) {
        var reader = new DockerLogReader(log.getBody());
        for (var next = reader.next(); next.isPresent(); next = reader.next()) {
          ends.set(entries++, next.get().endsLine());
        }
      }
      // The last entry of the line before the wanted ones.
      int before = entries - 1;
      int found = 0;
      while (found < lines && before >= 0) {
        before = ends.previousSetBit(before - 1);
        found++;
      }
      if (before >= 0 || entries < asked) {
        return (long) lines - found + (entries - 1 - before);
      }
    }
  }

  private Response open(String query) throws IOException {
    var path = "/containers/%s/logs?timestamps=true&%s".formatted(containerId, query);
    var opened = http.execute(Request.builder().method(Request.Method.GET).path(path).build());
    if (opened.getStatusCode() != 200) {
      try (opened) {
        var body = new String(opened.getBody().readAllBytes(), UTF_8);
        throw opened.getStatusCode() == 404
            ? new NotFoundException(body)
            : new DockerException(body, opened.getStatusCode());
      }
    }
    synchronized (this) {
      response = Optional.of(opened);
      if (isClosed) {
        opened.close();
      }
    }
    return opened;
  }

  /// @return false when nobody reads
  private boolean put(List<LogPiece> pieces) throws InterruptedException {
    for (var piece : pieces) {
      if (request.includes(piece) && !feed.put(piece)) {
        return false;
      }
    }
    return true;
  }

  private synchronized void close() {
    isClosed = true;
    response.ifPresent(Response::close);
  }
}
