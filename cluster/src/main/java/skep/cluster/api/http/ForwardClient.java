package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import skep.base.Closeables;
import skep.client.ApiClient;
import skep.client.ApiPath;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.AuthorHeader;
import skep.cluster.api.JsonList;
import skep.cluster.api.PeerCalls;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.text.Failures;

/// Forwards API requests to other managers over mutual TLS. Thread-safe.
public final class ForwardClient implements PeerCalls, AutoCloseable {
  /// Includes the handshake. A host without power does not accept connections; a stopped process
  /// accepts but never answers.
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

  private static final List<String> HEADERS =
      List.of(
          ApiClient.REQUEST_ID,
          ApiClient.REGISTRY_AUTH,
          ApiClient.FOR_DOCKER,
          ApiClient.PERSON,
          AuthorHeader.NAME,
          ApiRequest.KEY,
          JsonList.STREAM,
          "Skep-Hops",
          "Content-Type");

  /// Header: role and id of the node that sent a request which a manager forwards. Only managers
  /// may set it, and it is never copied from a request, so no worker can impersonate another node.
  static final String ORIGIN = "Skep-Origin";

  private final PeerHttp client;

  /// @param tls see {@link skep.cluster.ca.SwarmTls#forManagers}
  public ForwardClient(Supplier<SSLContext> tls) {
    this(tls, CONNECT_TIMEOUT);
  }

  ForwardClient(Supplier<SSLContext> tls, Duration connectTimeout) {
    client = new PeerHttp(tls, connectTimeout);
  }

  @Override
  public CompletableFuture<ApiResponse> call(String address, ApiRequest request, Duration limit) {
    return client
        .sendAsync(http(address, request, limit), BodyHandlers.ofInputStream())
        .thenApplyAsync(response -> response(response, limit), client.threads())
        .exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(translated(address, failure)));
  }

  private static ControlException translated(String address, Throwable failure) {
    return PeerResponses.isNotSent(failure)
        ? new ControlException(Kind.NO_MANAGER, address + ": " + reason(Failures.unwrap(failure)))
        : lost(address, failure);
  }

  private static String reason(Throwable cause) {
    return cause.getMessage() == null ? "connection refused" : Failures.message(cause);
  }

  private static ControlException lost(String address, Throwable failure) {
    return new ControlException(
        Kind.OUTCOME_UNKNOWN,
        "rpc error: code = Unavailable desc = lost manager %s while it was asked: %s"
            .formatted(address, reason(Failures.unwrap(failure))));
  }

  private static HttpRequest http(String address, ApiRequest request, Duration limit) {
    var path = ApiPath.of(request.path().substring(1).split("/", -1));
    request.query().forEach(path::with);
    var http =
        HttpRequest.newBuilder(URI.create("https://" + address + NodeServer.API + path))
            .timeout(limit)
            .method(
                request.method(),
                request.body().isEmpty()
                    ? BodyPublishers.noBody()
                    : BodyPublishers.ofString(request.body()));
    if (request.origin() instanceof Origin.Forwarded(var nodeId, var role)) {
      http.header(ORIGIN, role.wire() + " " + nodeId);
    }
    for (var name : HEADERS) {
      request.header(name).ifPresent(value -> http.header(name, value));
    }
    return http.build();
  }

  /// @param limit for the rest of the response, unless it is a stream
  private static ApiResponse response(HttpResponse<InputStream> from, Duration limit) {
    var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    from.headers()
        .map()
        .forEach((name, values) -> {
          if (name.regionMatches(true, 0, "Skep-", 0, 5)) {
            headers.put(name, values.getLast());
          }
        });
    boolean endless =
        from.statusCode() == 200 && from.headers().firstValue("Content-Length").isEmpty();
    if (!endless) {
      CompletableFuture.delayedExecutor(limit.toMillis(), TimeUnit.MILLISECONDS)
          .execute(() -> Closeables.closeQuietly(from.body()));
    }
    return endless
        ? with(ApiResponse.lines(new RemoteLines(from.body())), headers)
        : with(ApiResponse.rawJson(from.statusCode(), PeerResponses.text(from.body())), headers);
  }

  private static ApiResponse with(ApiResponse response, SortedMap<String, String> headers) {
    return new ApiResponse(response.status(), headers, response.body());
  }

  @Override
  public void close() {
    client.close();
  }

  /// Forwards another node's stream of lines. It is read on its own thread; with a slow reader the
  /// queue fills and slows the other node.
  static final class RemoteLines implements LineSource {
    private static final int QUEUE_LINES = 1_000;
    private static final int QUEUE_CHARS = 4 << 20;
    private static final String END = "\n";

    private final BlockingQueue<String> queue = new ArrayBlockingQueue<>(QUEUE_LINES);
    private final Semaphore room = new Semaphore(QUEUE_CHARS);
    private final InputStream in;
    private final Thread thread;
    private boolean ended;

    RemoteLines(InputStream in) {
      this.in = in;
      this.thread = Thread.ofVirtual().name("skep-remote-lines").start(this::run);
    }

    @Override
    public Optional<List<String>> next(Duration atMost) throws InterruptedException {
      if (ended) {
        return Optional.empty();
      }
      var lines = new ArrayList<String>();
      var first = queue.poll(atMost.toNanos(), TimeUnit.NANOSECONDS);
      if (first != null) {
        lines.add(first);
        queue.drainTo(lines);
      }
      ended = lines.remove(END);
      lines.forEach(line -> room.release(weight(line)));
      return ended && lines.isEmpty() ? Optional.empty() : Optional.of(lines);
    }

    @Override
    public void close() {
      thread.interrupt();
      Closeables.closeQuietly(in);
    }

    private void run() {
      try {
        copy();
      } catch (IOException e) {
        // The other node or the connection is gone, which ends the stream.
        Closeables.closeQuietly(in);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
      putEnd();
    }

    private void copy() throws IOException, InterruptedException {
      try (var reader = new BufferedReader(new InputStreamReader(in, UTF_8))) {
        for (var line = reader.readLine(); line != null; line = reader.readLine()) {
          if (!line.isBlank()) {
            room.acquire(weight(line));
            queue.put(line);
          }
        }
      }
    }

    private static int weight(String line) {
      return Math.min(line.length(), QUEUE_CHARS);
    }

    private void putEnd() {
      try {
        queue.put(END);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
