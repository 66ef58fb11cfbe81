package skep.common.watch;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import skep.base.Backoff;
import skep.client.ApiClient;
import skep.client.ApiClient.ApiAnswer;
import skep.client.ApiClient.LineHandler;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.ApiRead;
import skep.common.ApiStream;
import skep.common.ManagersApi;
import skep.common.SystemApi;
import skep.common.VersionCheck;
import skep.health.SwarmObjects;
import skep.health.SwarmObjects.ObjectChange;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;
import skep.health.problems.SwarmView.SwarmNews;
import skep.health.problems.ViewPart;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Volume;
import skep.protocol.SwarmEvent;
import skep.text.JsonText;

/// The requests of a [SwarmWatch], one heartbeat at a time. It reads all objects, follows the
/// daemon's stream of changes, and polls what causes no events. It has no thread and never sleeps,
/// so a simulation can run it.
///
/// A stream can go silent without ending. So each heartbeat compares the objects with the swarm's
/// id, epoch and revision, and reads them again when they do not fit.
final class SwarmFollower implements AutoCloseable {
  static final Duration HEARTBEAT = Duration.ofSeconds(1);
  private static final Duration FIRST_PAUSE = Duration.ofMillis(500);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

  /// How long the stream may take to deliver a revision that the daemon's status has reported.
  private static final Duration LAG_MAX = Duration.ofSeconds(2);

  /// Number of revisions before the start whose events are reported.
  private static final long PAST = 100;

  /// Every other heartbeat includes the usage, because nodes measure it every two seconds.
  private static final int USAGE_EVERY = 2;

  /// Number of heartbeats before a daemon that withholds the objects is asked for them again.
  private static final int ASKED_AGAIN = 5;

  private static final String OTHER_API = "the daemon's API differs from this program's: ";
  private static final String EPOCH = "Skep-Epoch";
  private static final String BOOKMARK = "{\"bookmark\":";
  private static final int GONE = 410;
  private static final int NOT_FOUND = 404;

  /// What a follower needs from the thread or the simulation that runs it.
  interface Driver {
    /// Takes news, on any thread. May block.
    void report(SwarmNews news) throws InterruptedException;

    /// Asks for the next heartbeat now.
    void wake();

    /// Opens a stream of lines, and returns what closes it.
    Runnable stream(ApiStream request, LineHandler handler);

    Instant now();
  }

  private final ApiClient client;
  private final Driver driver;
  private final ViewReader reader;
  private final VolumePoller volumePoller;
  private final boolean isDetailed;
  private final AtomicBoolean isRefreshWanted = new AtomicBoolean();

  /// Empty before the objects are read, and while the daemon is lost or withholds them.
  private Optional<Changes> changes = Optional.empty();

  /// Why the daemon does not show the objects; empty if it does.
  private String withheld = "";

  private SortedMap<ViewPart, String> refused = new TreeMap<>();
  private int heartbeats;
  private int failures;
  private boolean hasPast;
  private Instant lastResponse = Instant.EPOCH;

  SwarmFollower(ApiClient client, boolean isDetailed, Driver driver) {
    this.client = client;
    this.driver = driver;
    this.reader = new ViewReader(this::begin);
    this.volumePoller = new VolumePoller(client, reader, isDetailed);
    this.isDetailed = isDetailed;
  }

  private <T> Supplier<T> begin(ApiRead<T> read) {
    return read.begin(client);
  }

  /// Makes the next heartbeat read everything again. Any thread may call it.
  void refresh() {
    isRefreshWanted.set(true);
    driver.wake();
  }

  /// Sends the requests that are due, and returns the pause until the next heartbeat.
  Duration beat() throws InterruptedException {
    try {
      var ended = changes.flatMap(open -> open.ended);
      if (ended.isPresent()) {
        return lost(ended.get(), LossKind.UNREACHABLE);
      }
      boolean isLoaded = changes.isPresent() || (!withheld.isEmpty() && heartbeats < ASKED_AGAIN);
      if (isRefreshWanted.getAndSet(false) || !isLoaded || !observeIfCurrent()) {
        load();
      }
      failures = 0;
      if (heartbeats++ % USAGE_EVERY == 0) {
        poll();
      }
      return HEARTBEAT;
    } catch (ApiException e) {
      var message = VersionCheck.reason(e);
      if (VersionCheck.isTooOld(e)) {
        return lost(message, LossKind.TOO_OLD);
      }
      // A member of a swarm that finds no manager for a moment has not left that swarm.
      boolean isRefusal = e.kind().filter(Set.of("NO_MANAGER", "NO_LEADER")::contains).isEmpty();
      return lost(
          e.status() == NOT_FOUND ? OTHER_API + message : message,
          isRefusal ? LossKind.REFUSED : LossKind.UNREACHABLE);
    } catch (UnreachableException e) {
      return lost(String.valueOf(e.getMessage()), LossKind.UNREACHABLE);
    } catch (IllegalArgumentException e) {
      return lost(OTHER_API + e.getMessage(), LossKind.UNREACHABLE);
    }
  }

  @Override
  public void close() {
    changes.ifPresent(Changes::close);
    changes = Optional.empty();
    withheld = "";
  }

  private void load() throws InterruptedException {
    close();
    heartbeats = 0;
    ApiAnswer swarm;
    SwarmObjects objects;
    Observation observation;
    try {
      var pendingSwarm = ManagersApi.swarm().beginRaw(client);
      var pendingObjects = beginObjects(client);
      var pendingObservation = beginObservation();
      swarm = pendingSwarm.get();
      observation = pendingObservation.get();
      objects = pendingObjects.apply(revision(swarm).orElse(Long.MAX_VALUE));
    } catch (ApiException e) {
      if (e.kind().filter("NOT_A_MANAGER"::equals).isEmpty()) {
        throw e;
      }
      withheld = ApiException.reason(e);
      report(beginObservation().get());
      return;
    }
    var cluster = ManagersApi.swarm().parse(swarm.body());
    var named =
        objects.with(new ObjectChange(objects.revision(), cluster.updatedAt(), false, cluster, ""));
    // The objects come first, so that a new status never stands above old rows.
    driver.report(new SwarmNews.Loaded(named));
    report(observation);
    var following = new Changes(cluster.id(), swarm.header(EPOCH), named.revision());
    following.open();
    changes = Optional.of(following);
  }

  /// Reports the daemon's status, unless the objects do not fit it.
  private boolean observeIfCurrent() throws InterruptedException {
    long before = changes.map(open -> open.revision).orElse(0L);
    var observation = beginObservation().get();
    if (changes.filter(open -> !open.fits(observation, before)).isPresent()) {
      return false;
    }
    report(observation);
    return true;
  }

  /// @param epoch empty if no manager has responded
  private record Observation(SwarmNews.Observed news, Optional<String> epoch) {}

  private Supplier<Observation> beginObservation() {
    long begun = System.nanoTime();
    var own = ManagersApi.status().beginRaw(client);
    var observed = reader.beginObserved();
    return () -> {
      var response = own.get();
      var status = ManagersApi.status().parse(response.body());
      var latency = Duration.ofNanos(System.nanoTime() - begun);
      var via = status.source().isEmpty() ? "this node" : status.source();
      var live = new DaemonConnection.Live(via, latency, withheld);
      // Do not wait for the leader's reports if there is no leader: those requests block until an
      // election ends.
      return new Observation(
          status.writable()
              ? observed.apply(status, live)
              : new SwarmNews.Observed(status, List.of(), List.of(), List.of(), live),
          response.header(EPOCH));
    };
  }

  private void report(Observation observation) throws InterruptedException {
    driver.report(observation.news());
    reportRefusals();
    lastResponse = driver.now();
  }

  private void poll() throws InterruptedException {
    if (isDetailed) {
      measure();
    }
    var data = volumePoller.poll();
    if (data.isPresent()) {
      driver.report(new SwarmNews.DataRead(data.get()));
    }
    reportRefusals();
  }

  private void reportRefusals() throws InterruptedException {
    if (!refused.equals(reader.unread())) {
      refused = reader.unread();
      driver.report(new SwarmNews.Refused(refused));
    }
  }

  /// Requests the usage of nodes and tasks, which needs a leader.
  private void measure() throws InterruptedException {
    try {
      driver.report(new SwarmNews.Measured(SystemApi.usage().from(client)));
    } catch (ApiException _) {
      // The status reports that there is no leader.
    }
  }

  private Duration lost(String why, LossKind kind) throws InterruptedException {
    close();
    failures++;
    var pause = Backoff.delay(FIRST_PAUSE, LONGEST_PAUSE, failures - 1);
    var now = driver.now();
    var since = lastResponse.equals(Instant.EPOCH) ? now : lastResponse;
    driver.report(
        new SwarmNews.Disconnected(
            new DaemonConnection.Lost(why, kind, failures, since, now.plus(pause))));
    return pause;
  }

  /// @return reads the responses, given the revision of any other response that belongs to them
  static LongFunction<SwarmObjects> beginObjects(ApiClient client) {
    var responses = new LinkedHashMap<ObjectKind<?>, Supplier<ApiAnswer>>();
    for (var kind : ObjectKind.all()) {
      if (kind.isReadable() || kind.equals(Volume.KIND)) {
        responses.put(kind, SystemApi.objects(kind).beginRaw(client));
      }
    }
    return revision -> readObjects(responses, revision);
  }

  private static SwarmObjects readObjects(
      Map<ObjectKind<?>, Supplier<ApiAnswer>> responses, long newest) {
    var objects = new ArrayList<ClusterObject>();
    long revision = newest;
    for (var pending : responses.entrySet()) {
      var response = pending.getValue().get();
      // Tasks are the last kind, so that they can share the specs of their services.
      var known = SwarmObjects.of(revision, objects);
      objects.addAll(ModelJson.readList(pending.getKey().type(), response.bytes(), known::sharing));
      revision = Math.min(revision, revision(response).orElse(1L));
    }
    return SwarmObjects.of(revision, objects);
  }

  private static Optional<Long> revision(ApiAnswer response) {
    return response.header("Skep-Revision").map(Long::parseLong);
  }

  /// The stream of changes after one reading of all objects.
  private final class Changes implements LineHandler {
    private final String clusterId;
    private final Optional<String> epoch;
    private final long loaded;

    /// The objects have all changes up to this revision.
    private volatile long revision;

    /// Why no more changes come.
    private volatile Optional<String> ended = Optional.empty();

    /// A revision that the daemon had at `awaitedSince`.
    private long awaited;

    private Instant awaitedSince = Instant.EPOCH;
    private Runnable closer = () -> {};
    private boolean isClosed;

    /// Objects as the changes before `loaded` left them.
    private SwarmObjects past = SwarmObjects.NONE;

    Changes(String clusterId, Optional<String> epoch, long loaded) {
      this.clusterId = clusterId;
      this.epoch = epoch;
      this.loaded = loaded;
      this.revision = loaded;
    }

    void open() {
      long from = isDetailed && !hasPast ? Math.max(0, loaded - PAST) : loaded;
      hasPast = true;
      try {
        closer = driver.stream(SystemApi.bookmarkedEventsAfter(from), this);
      } catch (ApiException e) {
        if (e.status() != GONE || from == loaded) {
          throw e;
        }
        closer = driver.stream(SystemApi.bookmarkedEventsAfter(loaded), this);
      }
    }

    /// Waits for a change that is being reported, which must not follow the next reading.
    synchronized void close() {
      isClosed = true;
      closer.run();
    }

    /// A follower may be behind the objects, which the leader has sent. The leader never is, unless
    /// its log went back.
    ///
    /// @param before the revision of the objects when the status was requested
    boolean fits(Observation observation, long before) {
      var status = observation.news().status();
      if (revision >= awaited) {
        awaited = status.revision();
        awaitedSince = driver.now();
      }
      boolean isOtherSwarm = !status.clusterId().isEmpty() && !status.clusterId().equals(clusterId);
      boolean isOtherEpoch =
          epoch.isPresent()
              && observation.epoch().isPresent()
              && !epoch.equals(observation.epoch());
      boolean isAhead = status.linearizable() && status.revision() < before;
      boolean isBehind = revision < awaited && !driver.now().isBefore(awaitedSince.plus(LAG_MAX));
      return !isOtherSwarm && !isOtherEpoch && !isAhead && !isBehind;
    }

    /// An event that cannot be read must not end the stream's thread unnoticed.
    @Override
    public synchronized void line(String line) {
      try {
        if (line.startsWith(BOOKMARK)) {
          revision = Math.max(revision, JsonText.read(line).get("bookmark").number());
        } else if (!isClosed) {
          changed(ModelJson.read(SwarmEvent.class, line));
        }
      } catch (IllegalArgumentException e) {
        ended(OTHER_API + e.getMessage());
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }

    private void changed(SwarmEvent event) throws InterruptedException {
      var change =
          ObjectChange.of(
              event.revision(),
              event.time(),
              event.action().equals("remove"),
              event.kind(),
              event.object(),
              event.cause().orElse(""));
      if (change.isPresent()) {
        driver.report(
            event.revision() <= loaded ? past(change.get()) : new SwarmNews.Changed(change.get()));
        if (change.get().object().kind().equals(Node.KIND)) {
          driver.wake();
        }
      }
      revision = Math.max(revision, event.revision());
    }

    private SwarmNews past(ObjectChange change) {
      var object = change.object();
      var before = past.object(object.kind().constant(), object.id());
      past = past.with(change);
      return new SwarmNews.Past(change, before);
    }

    @Override
    public void ended(String why) {
      ended = Optional.of(why);
      driver.wake();
    }
  }
}
