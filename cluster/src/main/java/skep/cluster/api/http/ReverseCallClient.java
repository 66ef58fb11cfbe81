package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.System.Logger.Level;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ApiResponse.LineSource;
import skep.text.Failures;

/// Sends this node's responses to the manager that asked, over mutual TLS. Thread-safe.
public final class ReverseCallClient implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ReverseCallClient.class.getName());
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final PeerHttp client;
  private final Duration timeout;
  private final Set<LineSource> open = ConcurrentHashMap.newKeySet();

  /// @param tls as for {@link ForwardClient}
  public ReverseCallClient(Supplier<SSLContext> tls) {
    this(tls, CONNECT_TIMEOUT, TIMEOUT);
  }

  ReverseCallClient(Supplier<SSLContext> tls, Duration connectTimeout, Duration timeout) {
    this.client = new PeerHttp(tls, connectTimeout);
    this.timeout = timeout;
  }

  /// Call it for each new session. A manager that lost power has not closed the pooled connections,
  /// and a response that is sent on one of them is lost.
  public void reconnect() {
    client.reconnect();
  }

  /// Sends a response; a stream as long as the manager reads it. Does not block.
  ///
  /// @param address `host:port` of the manager
  /// @param id from the manager's request
  public void answer(String address, String id, ApiResponse response) {
    switch (response.body()) {
      case Body.Text(var text, var _) -> send(address, id, response.status(), text);
      case Body.Lines(var lines) -> stream(address, id, lines);
      case Body.Bytes _ -> throw new IllegalArgumentException("nodes do not answer so");
    }
  }

  private void send(String address, String id, int status, String text) {
    var request =
        HttpRequest.newBuilder(uri(address, id, "status=" + status))
            .timeout(timeout)
            .POST(BodyPublishers.ofString(text))
            .build();
    var _ =
        client
            .sendAsync(request, BodyHandlers.discarding())
            .whenComplete(
                (_, failure) -> log(address, failure == null ? "" : Failures.message(failure)));
  }

  private void stream(String address, String id, LineSource lines) {
    open.add(lines);
    var request =
        HttpRequest.newBuilder(uri(address, id, "status=200&stream=1"))
            .POST(BodyPublishers.fromPublisher(new LinePublisher(lines)))
            .build();
    var _ =
        client
            .sendAsync(request, BodyHandlers.discarding())
            .whenComplete((_, failure) -> {
              open.remove(lines);
              lines.close();
              log(address, failure == null ? "" : Failures.message(failure));
            });
  }

  private static void log(String address, String failure) {
    if (!failure.isEmpty()) {
      LOG.log(Level.DEBUG, () -> "answering " + address + ": " + failure);
    }
  }

  private static URI uri(String address, String id, String query) {
    return URI.create("https://" + address + ReverseCallHandler.PATH + id + "?" + query);
  }

  @Override
  public void close() {
    open.forEach(LineSource::close);
    client.close();
  }

  /// Lines as the body of a request, read on their own thread as fast as the other end accepts
  /// them. (The JDK's publisher of an input stream reads on the thread that all of a client's
  /// connections share, so one blocked stream would stop them all.)
  ///
  /// Blank lines show both ends that the connection is alive.
  static final class LinePublisher implements Flow.Publisher<ByteBuffer> {
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(5);

    private final LineSource lines;

    LinePublisher(LineSource lines) {
      this.lines = lines;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
      var copy = new Copy(subscriber);
      subscriber.onSubscribe(copy);
      Thread.ofVirtual().name("skep-line-publisher").start(copy::run);
    }

    private final class Copy implements Flow.Subscription {
      private final Flow.Subscriber<? super ByteBuffer> subscriber;
      private final Semaphore wanted = new Semaphore(0);
      private volatile boolean isCancelled;

      Copy(Flow.Subscriber<? super ByteBuffer> subscriber) {
        this.subscriber = subscriber;
      }

      @Override
      public void request(long count) {
        wanted.release((int) Math.min(count, 1_000));
      }

      @Override
      public void cancel() {
        isCancelled = true;
        lines.close();
        wanted.release();
      }

      private void run() {
        try (lines) {
          // Sends something at once, because the other end waits for the beginning.
          Optional<List<String>> next = Optional.of(List.of());
          while (next.isPresent()) {
            wanted.acquire();
            if (isCancelled) {
              return;
            }
            subscriber.onNext(ByteBuffer.wrap(text(next.get()).getBytes(UTF_8)));
            next = lines.next(KEEP_ALIVE);
          }
          subscriber.onComplete();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          subscriber.onError(e);
        }
      }

      private static String text(List<String> lines) {
        return lines.isEmpty() ? "\n" : String.join("\n", lines) + "\n";
      }
    }
  }
}
