package skep.cluster.api.local;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import skep.base.Closeables;
import skep.client.ApiException.ErrorBody;
import skep.client.HttpReader;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.engine.EngineDialer;
import skep.cluster.engine.EngineDialer.EngineConnection;
import skep.cluster.engine.QueueFeed;

/// Docker's `GET /events` on a node's socket: the events of the node's engine and of the swarm in
/// one stream. A node that may not read the swarm sends those of its engine.
///
/// @param executor runs readers, each on its own thread
record NodeEvents(SwarmApi swarm, EngineDialer engine, Executor executor) {

  CompletableFuture<ApiResponse> answer(ApiRequest request) {
    return swarm
        .handle(request)
        .thenApplyAsync(
            ours -> {
              Optional<LineSource> source =
                  ours.body() instanceof Body.Lines(var lines)
                      ? Optional.of(lines)
                      : Optional.empty();
              return ours.status() == 400 || engine.equals(EngineDialer.NONE)
                  ? source.map(NodeEvents::stream).orElse(ours)
                  : withEngine(request, source);
            },
            executor);
  }

  /// Without the blank lines of skep's own streams, which some clients cannot read.
  private static ApiResponse stream(LineSource source) {
    return new ApiResponse(
        200,
        Collections.emptySortedMap(),
        new Body.Bytes(source, "application/json", line -> (line + "\n").getBytes(UTF_8)));
  }

  private ApiResponse withEngine(ApiRequest request, Optional<LineSource> ofSwarm) {
    EngineConnection connection;
    try {
      connection = engine.dial();
    } catch (IOException silent) {
      return ofSwarm.map(NodeEvents::stream).orElseGet(() -> EngineClient.unreachable(silent));
    }
    var both = new BothEvents(connection, ofSwarm, request.query("until").isPresent());
    try {
      // HTTP/1.0: the response is not chunked.
      var head = "GET %s HTTP/1.0\r\nHost: docker\r\n\r\n".formatted(EngineClient.path(request));
      connection.out().write(head.getBytes(UTF_8));
      connection.out().flush();
      var response = new HttpReader(connection.in());
      var reader = new BufferedReader(new InputStreamReader(response.stream(), UTF_8));
      int status = response.status();
      if (status != 200) {
        var body = Optional.ofNullable(reader.readLine()).orElse("");
        both.close();
        return ApiResponse.error(status, ErrorBody.parse(status, body).message());
      }
      executor.execute(() -> both.readEngine(reader));
      ofSwarm.ifPresent(source -> executor.execute(() -> both.readSwarm(source)));
      return stream(both);
    } catch (IOException e) {
      both.close();
      return EngineClient.unreachable(e);
    }
  }

  /// Events of both sources in the order of their arrival. If one source ends early, so does this
  /// stream: clients then connect again, and miss nothing unnoticed.
  private static final class BothEvents implements LineSource {
    private static final int WAITING_MAX = 1000;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final QueueFeed<String> waiting;
    private final boolean isEnding;
    private int open;

    /// @param isEnding whether both sources end by themselves
    BothEvents(EngineConnection connection, Optional<LineSource> ofSwarm, boolean isEnding) {
      this.isEnding = isEnding;
      this.open = ofSwarm.isPresent() ? 2 : 1;
      this.waiting =
          new QueueFeed<>(
              WAITING_MAX,
              () -> {
                ofSwarm.ifPresent(LineSource::close);
                Closeables.closeQuietly(connection);
              });
    }

    void readEngine(BufferedReader reader) {
      try {
        for (var line = reader.readLine(); line != null; line = reader.readLine()) {
          waiting.put(line);
        }
      } catch (IOException e) {
        // The engine has stopped, or this stream was closed.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      ended();
    }

    void readSwarm(LineSource source) {
      try {
        for (var lines = source.next(TIMEOUT); lines.isPresent(); lines = source.next(TIMEOUT)) {
          for (var line : lines.get()) {
            waiting.put(line);
          }
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      ended();
    }

    private synchronized void ended() {
      open--;
      if (open == 0 || !isEnding) {
        waiting.end();
      }
    }

    @Override
    public Optional<List<String>> next(Duration atMost) throws InterruptedException {
      return waiting.next(atMost);
    }

    @Override
    public void close() {
      waiting.close();
    }
  }
}
