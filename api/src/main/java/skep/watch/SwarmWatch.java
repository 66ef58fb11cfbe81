package skep.watch;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import skep.base.Backoff;
import skep.client.ApiClient;
import skep.client.ApiClient.ApiAnswer;
import skep.client.ApiClient.LineHandler;
import skep.client.ApiClient.LineStream;
import skep.client.ApiException;
import skep.client.IngressPort;
import skep.client.NetworkProblem;
import skep.client.NodeUsage.UsageReport;
import skep.client.RouteInfo;
import skep.client.SwarmEvent;
import skep.client.SwarmStatus;
import skep.client.UnreachableException;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Node;
import skep.model.Volume;
import skep.view.SwarmObjects;
import skep.view.SwarmObjects.ObjectChange;
import skep.watch.SwarmView.DaemonConnection;
import skep.watch.SwarmView.SwarmNews;

/// Watcher that keeps a [SwarmView] up to date. It reads all objects, follows the daemon's stream
/// of changes, and polls what causes no events. Without a response it retries after growing pauses.
/// One thread sends the requests, another one calls the listener.
public final class SwarmWatch implements AutoCloseable {
  private static final Duration SAMPLE = Duration.ofSeconds(1);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration FIRST_PAUSE = Duration.ofMillis(500);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

  /// Changes within this time are reported together.
  private static final Duration PACE = Duration.ofMillis(95);

  /// Number of revisions before the start whose events are reported.
  private static final long PAST = 100;

  /// Every other sample includes the usage, because nodes measure it every two seconds.
  private static final int USAGE_EVERY = 2;

  /// Number of samples before a daemon that withholds the objects is asked for them again.
  private static final int ASKED_AGAIN = 5;

  private static final int AT_ONCE = 1000;
  private static final String OTHER_API = "the daemon's API differs from this program's: ";
  private static final int GONE = 410;
  private static final int NOT_FOUND = 404;

  private final ApiClient client;
  private final VolumePoller volumePoller;
  private final boolean isDetailed;
  private final Consumer<SwarmView> listener;

  private final LinkedBlockingQueue<SwarmNews> news = new LinkedBlockingQueue<>(10_000);
  private final LinkedBlockingQueue<Wake> wakes = new LinkedBlockingQueue<>(100);
  private final Thread asking;
  private final Thread telling;
  private int failures;
  private boolean hasPast;
  private Instant lastResponse = Instant.EPOCH;

  /// Reason for waking the thread that sends the requests.
  ///
  /// @param isOver whether to read everything again, or only the samples
  /// @param why the stream ended; empty if it did not
  private record Wake(boolean isOver, String why) {
    static final Wake SAMPLE = new Wake(false, "");
    static final Wake REFRESH = new Wake(true, "");
  }

  private SwarmWatch(ApiClient client, boolean isDetailed, Consumer<SwarmView> listener) {
    this.client = client.withTimeout(REQUEST_TIMEOUT);
    this.volumePoller = new VolumePoller(this.client, isDetailed);
    this.isDetailed = isDetailed;
    this.listener = listener;
    this.asking = Thread.ofPlatform().daemon(true).name("skep-watch").unstarted(this::ask);
    this.telling = Thread.ofPlatform().daemon(true).name("skep-view").unstarted(this::tell);
  }

  /// A watcher that is not started yet.
  ///
  /// @param isDetailed whether to include usage, sizes of volumes and events before the start
  /// @param listener called with each new view, and each second while the daemon is silent; always
  ///   on one thread; may block
  public static SwarmWatch of(ApiClient client, boolean isDetailed, Consumer<SwarmView> listener) {
    return new SwarmWatch(client, isDetailed, listener);
  }

  public void start() {
    asking.start();
    telling.start();
  }

  /// Reads everything again, at once.
  public void refresh() {
    wakes.offer(Wake.REFRESH);
  }

  @Override
  public void close() {
    asking.interrupt();
    telling.interrupt();
  }

  /// The manager group as the daemon sees it.
  public static SwarmStatus status(ApiClient client) {
    return ModelJson.read(SwarmStatus.class, client.get("/skep/status").body());
  }

  /// All objects that users may see, with the revision of the oldest response: changes in between
  /// arrive again, which does no harm.
  public static SwarmObjects objects(ApiClient client) {
    return beginObjects(client).apply(Long.MAX_VALUE);
  }

  /// @return reads the responses, given the revision of any other response that belongs to them
  private static LongFunction<SwarmObjects> beginObjects(ApiClient client) {
    var responses = new LinkedHashMap<ObjectKind<?>, Supplier<ApiAnswer>>();
    for (var kind : ObjectKind.all()) {
      if (kind.isReadable()) {
        // `/networks` is in Docker's own form, without versions.
        responses.put(
            kind, client.begin(kind.equals(Network.KIND) ? "/skep/networks" : kind.path()));
      }
    }
    var homes = client.begin("/skep/volume-homes");
    return revision -> readObjects(responses, homes, revision);
  }

  private static SwarmObjects readObjects(
      Map<ObjectKind<?>, Supplier<ApiAnswer>> responses, Supplier<ApiAnswer> homes, long newest) {
    var objects = new ArrayList<ClusterObject>();
    long revision = newest;
    for (var pending : responses.entrySet()) {
      var response = pending.getValue().get();
      // Tasks are the last kind.
      var known = SwarmObjects.of(revision, objects);
      objects.addAll(ModelJson.readList(pending.getKey().type(), response.bytes(), known::sharing));
      revision = Math.min(revision, revision(response).orElse(1L));
    }
    try {
      var response = homes.get();
      objects.addAll(ModelJson.readList(Volume.class, response.bytes()));
      revision = Math.min(revision, revision(response).orElse(revision));
    } catch (ApiException e) {
      // A daemon of a version without volumes has none.
      if (e.status() != NOT_FOUND) {
        throw e;
      }
    }
    return SwarmObjects.of(revision, objects);
  }

  private static Optional<Long> revision(ApiAnswer response) {
    return response.header("Skep-Revision").map(Long::parseLong);
  }

  /// With the swarm itself, for its name.
  private SwarmObjects objectsWithCluster() {
    var swarm = client.begin("/swarm");
    var pending = beginObjects(client);
    var response = swarm.get();
    var cluster = ModelJson.read(Cluster.class, response.body());
    var objects = pending.apply(revision(response).orElse(Long.MAX_VALUE));
    return objects.with(
        new ObjectChange(objects.revision(), cluster.updatedAt(), false, cluster, ""));
  }

  private void tell() {
    var view = SwarmView.UNKNOWN;
    try {
      while (true) {
        var batch = new ArrayList<SwarmNews>();
        var first = news.poll(SAMPLE.toMillis(), TimeUnit.MILLISECONDS);
        if (first == null) {
          if (view.isSilent(Instant.now())) {
            listener.accept(view);
          }
          continue;
        }
        batch.add(first);
        news.drainTo(batch, AT_ONCE);
        view = view.after(batch, Instant.now());
        listener.accept(view);
        Thread.sleep(PACE);
      }
    } catch (InterruptedException _) {
      // closed
    }
  }

  private void ask() {
    try {
      while (true) {
        try {
          follow();
        } catch (ApiException e) {
          var message = ApiException.reason(e);
          lost(e.status() == NOT_FOUND ? OTHER_API + message : message, true);
        } catch (UnreachableException e) {
          lost(String.valueOf(e.getMessage()), false);
        } catch (IllegalArgumentException e) {
          lost(OTHER_API + e.getMessage(), false);
        }
      }
    } catch (InterruptedException _) {
      // closed
    }
  }

  /// Returns when a refresh is requested or the stream has ended.
  private void follow() throws InterruptedException {
    SwarmObjects objects;
    try {
      objects = objectsWithCluster();
    } catch (ApiException e) {
      if (e.kind().filter("NOT_A_MANAGER"::equals).isEmpty()) {
        throw e;
      }
      failures = 0;
      sample(ApiException.reason(e), ASKED_AGAIN);
      return;
    }
    observe("");
    news.put(new SwarmNews.Loaded(objects));
    wakes.clear();
    try (var _ = stream(objects.revision())) {
      failures = 0;
      sample("", Integer.MAX_VALUE);
    }
  }

  /// @param withheld why the objects are not shown; empty: they are
  private void sample(String withheld, int times) throws InterruptedException {
    for (int turn = 0; turn < times; turn++) {
      if (turn > 0 || !withheld.isEmpty()) {
        observe(withheld);
      }
      if (turn % USAGE_EVERY == 0) {
        if (isDetailed) {
          measure();
        }
        var data = volumePoller.poll();
        if (data.isPresent()) {
          news.put(new SwarmNews.DataRead(data.get()));
        }
      }
      var wake = Optional.ofNullable(wakes.poll(SAMPLE.toMillis(), TimeUnit.MILLISECONDS));
      if (wake.filter(Wake::isOver).isPresent()) {
        if (!wake.get().why().isEmpty()) {
          lost(wake.get().why(), false);
        }
        return;
      }
    }
  }

  private void observe(String withheld) throws InterruptedException {
    long begun = System.nanoTime();
    var own = client.begin("/skep/status");
    var ports = client.begin("/skep/ingress");
    var routes = client.begin("/skep/routes");
    var networks = client.begin("/skep/networks/problems");
    var status = ModelJson.read(SwarmStatus.class, own.get().body());
    var latency = Duration.ofNanos(System.nanoTime() - begun);
    var via = status.source().isEmpty() ? "this node" : status.source();
    news.put(
        new SwarmNews.Observed(
            status,
            ofLeader(IngressPort.class, ports, status),
            ofLeader(RouteInfo.class, routes, status),
            ofLeader(NetworkProblem.class, networks, status),
            new DaemonConnection.Live(via, latency, withheld)));
    lastResponse = Instant.now();
  }

  /// What only the leader knows: counters of ports, problems of networks.
  private static <T> List<T> ofLeader(
      Class<T> type, Supplier<ApiAnswer> response, SwarmStatus status) {
    if (!status.writable()) {
      return List.of();
    }
    try {
      return ModelJson.readList(type, response.get().bytes());
    } catch (ApiException _) {
      return List.of();
    }
  }

  /// Requests the usage of nodes and tasks, which needs a leader.
  private void measure() throws InterruptedException {
    try {
      var report = ModelJson.read(UsageReport.class, client.get("/skep/stats").bytes());
      news.put(new SwarmNews.Measured(report));
    } catch (ApiException _) {
      // no leader, or a daemon that does not know it
    }
  }

  /// @param loaded revision of the objects that were read
  private LineStream stream(long loaded) {
    long from = isDetailed && !hasPast ? Math.max(0, loaded - PAST) : loaded;
    hasPast = true;
    try {
      return client.stream("/skep/events?since=" + from, new Changes(loaded));
    } catch (ApiException e) {
      if (e.status() != GONE || from == loaded) {
        throw e;
      }
      return client.stream("/skep/events?since=" + loaded, new Changes(loaded));
    }
  }

  private void lost(String why, boolean isAnswered) throws InterruptedException {
    failures++;
    var length = Backoff.delay(FIRST_PAUSE, LONGEST_PAUSE, failures - 1);
    var now = Instant.now();
    var since = lastResponse.equals(Instant.EPOCH) ? now : lastResponse;
    news.put(
        new SwarmNews.Disconnected(
            new DaemonConnection.Lost(why, isAnswered, failures, since, now.plus(length))));
    wakes.poll(length.toMillis(), TimeUnit.MILLISECONDS);
  }

  private final class Changes implements LineHandler {
    private final long loaded;

    /// Objects as the changes before `loaded` left them.
    private SwarmObjects past = SwarmObjects.NONE;

    Changes(long loaded) {
      this.loaded = loaded;
    }

    /// An event that cannot be read must not end the stream's thread, because no later event would
    /// arrive.
    @Override
    public void line(String line) {
      try {
        var event = ModelJson.read(SwarmEvent.class, line);
        var change =
            ObjectChange.of(
                event.revision(),
                event.time(),
                event.action().equals("remove"),
                event.kind(),
                event.object(),
                event.cause().orElse(""));
        if (change.isPresent()) {
          news.put(
              event.revision() <= loaded
                  ? past(change.get())
                  : new SwarmNews.Changed(change.get()));
          if (change.get().object().kind().equals(Node.KIND)) {
            wakes.offer(Wake.SAMPLE);
          }
        }
      } catch (IllegalArgumentException e) {
        wakes.offer(new Wake(true, OTHER_API + e.getMessage()));
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }

    private SwarmNews past(ObjectChange change) {
      var object = change.object();
      var before = past.object(object.kind().constant(), object.id());
      past = past.with(change);
      return new SwarmNews.Past(change, before);
    }

    @Override
    public void ended(String why) {
      wakes.offer(new Wake(true, why));
    }
  }
}
