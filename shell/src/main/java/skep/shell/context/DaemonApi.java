package skep.shell.context;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import skep.base.ProgressWait;
import skep.client.ApiClient;
import skep.client.ApiClient.ApiAnswer;
import skep.client.ApiClient.LineHandler;
import skep.client.ApiClient.LineStream;
import skep.client.ApiPath;
import skep.common.Api;
import skep.common.Api.LineFeed;
import skep.common.StaleReads;
import skep.common.VersionCheck;
import skep.health.problems.Freshness;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;

/// The API of a daemon. Each change carries an id of its own.
public final class DaemonApi implements Api {
  /// The timeout of slow requests, for which a daemon may have to restart its manager or wait up to
  /// 30 s for a registry.
  private static final Duration MEMBERSHIP_TIMEOUT = Duration.ofSeconds(45);

  /// Keeps a response from outlasting a question to the user.
  private static final Duration PREFETCH_AGE_MAX = Duration.ofSeconds(3);

  /// After one of these requests, the daemon is in the swarm that the user has asked for.
  private static final List<String> ENTERING_A_SWARM =
      List.of("/swarm/init", "/swarm/join", "/skep/restore");

  private final ApiClient client;
  private final boolean isLocal;
  private final String place;
  private final String title;
  private final StaleReads staleReads;
  private final SwarmPin pin;
  private final Map<String, Prefetched> prefetched = new ConcurrentHashMap<>();
  private final AtomicLong leaderResponses = new AtomicLong();
  private Optional<RemoteDaemon> remote = Optional.empty();

  /// @param warnings receives the warnings that accompany a response
  public DaemonApi(DaemonLink link, Consumer<String> warnings) {
    this(link.client(), link.endpoint(), warnings, link.pin());
    this.remote = Optional.of(link.remote());
  }

  private DaemonApi(
      ApiClient client, DaemonEndpoint endpoint, Consumer<String> warnings, SwarmPin pin) {
    this(
        client,
        endpoint.socket().isPresent(),
        endpoint.socket().map(Path::toString).orElseGet(endpoint::title),
        endpoint.context().isEmpty() && endpoint.socket().isPresent() ? "" : endpoint.title(),
        new StaleReads(warnings),
        pin);
  }

  /// A daemon of which nothing else is known.
  public DaemonApi(ApiClient client, Consumer<String> warnings) {
    this(client, false, "its socket", "", new StaleReads(warnings), new SwarmPin(""));
  }

  private DaemonApi(
      ApiClient client,
      boolean isLocal,
      String place,
      String title,
      StaleReads staleReads,
      SwarmPin pin) {
    this.pin = pin;
    this.client = client;
    this.isLocal = isLocal;
    this.place = place;
    this.title = title;
    this.staleReads = staleReads;
  }

  public SwarmPin pin() {
    return pin;
  }

  @Override
  public Api acceptingAnyVersion() {
    var api =
        new DaemonApi(VersionCheck.acceptingAny(client), isLocal, place, title, staleReads, pin);
    api.remote = remote;
    return api;
  }

  @Override
  public boolean isLocal() {
    return isLocal;
  }

  @Override
  public String place() {
    return place;
  }

  @Override
  public String title() {
    return title;
  }

  @Override
  public void prefetch(ApiPath... paths) {
    for (var path : paths) {
      var known = prefetched.get(path.toString());
      if (known == null || !known.isFresh()) {
        var response = client.begin(path.toString());
        prefetched.put(path.toString(), new Prefetched(response, System.nanoTime()));
      }
    }
  }

  private record Prefetched(Supplier<ApiAnswer> response, long sentNanos) {
    boolean isFresh() {
      return System.nanoTime() - sentNanos < PREFETCH_AGE_MAX.toNanos();
    }
  }

  @Override
  public String get(ApiPath path) {
    var early = prefetched.remove(path.toString());
    var response =
        early != null && early.isFresh() ? early.response().get() : client.get(path.toString());
    if (response.header("Skep-Linearizable").isPresent() && response.isLinearizable()) {
      leaderResponses.incrementAndGet();
    }
    staleReads.check(response);
    return response.body();
  }

  @Override
  public Optional<Freshness> staleness() {
    return staleReads.last();
  }

  @Override
  public long leaderResponses() {
    return leaderResponses.get();
  }

  @Override
  public String post(ApiPath path, String json) {
    return post(path, json, UUID.randomUUID().toString());
  }

  @Override
  public String post(ApiPath path, String json, String requestId) {
    prefetched.clear();
    var text = path.toString();
    boolean isLong =
        text.startsWith("/swarm/")
            || text.startsWith("/skep/re")
            || text.startsWith("/skep/images/");
    // The daemon itself ends an init or a join that makes no progress.
    var timeout = ENTERING_A_SWARM.contains(text) ? ProgressWait.LONGEST : MEMBERSHIP_TIMEOUT;
    var timed = isLong ? client.withTimeout(timeout) : client;
    var response = timed.post(text, json, requestId).body();
    if (ENTERING_A_SWARM.contains(text)) {
      pin.release();
    }
    return response;
  }

  @Override
  public TransferStream transfer(TransferRequest request) {
    prefetched.clear();
    return TransferStream.open(client, request);
  }

  @Override
  public String delete(ApiPath path) {
    return delete(path, UUID.randomUUID().toString());
  }

  @Override
  public String delete(ApiPath path, String requestId) {
    prefetched.clear();
    return client.delete(path.toString(), requestId).body();
  }

  @Override
  public LineFeed stream(ApiPath path) {
    var feed = new QueuedLines(lines -> client.stream(path.toString(), lines));
    // `run` cannot reopen the log of its task, so that stream stays with its manager.
    if (isEndless(path) && !path.toString().startsWith("/tasks/") && remote.isPresent()) {
      feed.hasMovedOn = remote.get().movedOn();
    }
    return feed;
  }

  /// Whether the stream runs until its reader stops it.
  public static boolean isEndless(ApiPath path) {
    return path.toString().matches(".*[?&]follow=1(&.*)?");
  }

  /// A daemon's stream with a queue between its thread and the command's. A command that is slow to
  /// read makes the daemon wait.
  static final class QueuedLines implements LineFeed, LineHandler {
    /// A line of a log may have 256 KiB.
    private static final int WAITING_MAX = 100;

    private sealed interface Item {}

    private record Line(String text) implements Item {}

    private record End(String why) implements Item {}

    private final BlockingQueue<Item> waiting = new ArrayBlockingQueue<>(WAITING_MAX);
    private final LineStream stream;
    private Optional<String> ended = Optional.empty();
    private BooleanSupplier hasMovedOn = () -> false;
    private volatile boolean isClosed;

    /// @param open opens the stream for a handler
    QueuedLines(Function<LineHandler, LineStream> open) {
      this.stream = open.apply(this);
    }

    @Override
    public Optional<String> next(Duration atMost) throws InterruptedException {
      if (ended.isPresent()) {
        return Optional.empty();
      }
      return switch (waiting.poll(atMost.toNanos(), TimeUnit.NANOSECONDS)) {
        case null -> {
          if (hasMovedOn.getAsBoolean()) {
            ended = Optional.of("another manager takes over");
          }
          yield Optional.empty();
        }
        case Line(var text) -> Optional.of(text);
        case End(var why) -> {
          ended = Optional.of(why);
          yield Optional.empty();
        }
      };
    }

    @Override
    public Optional<String> ended() {
      return ended;
    }

    @Override
    public void line(String line) {
      put(new Line(line));
    }

    @Override
    public void ended(String why) {
      put(new End(why));
    }

    private void put(Item item) {
      try {
        while (!isClosed && !waiting.offer(item, 1, TimeUnit.SECONDS)) {
          // until the command has read, or wants no more
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    @Override
    public void close() {
      isClosed = true;
      waiting.clear();
      stream.close();
    }
  }
}
