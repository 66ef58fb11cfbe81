package skep.ingress;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import skep.ingress.http.RequestHead;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.CanaryReport.FailedVisitor;
import skep.ingress.table.CanaryRoute;
import skep.ingress.table.ComparedRoute;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.ClusterObject.Version;
import skep.text.Hashes;

/// Divides a route's visitors between its old tasks and a version on trial, and counts both sides.
/// Any thread may call it.
///
/// Chance chooses the side, because taking turns could fall in step with a client that repeats its
/// requests. A cookie holds a random id, and a hash of that with the service's id is the side: all
/// nodes agree on it, and a client cannot choose it.
public final class ServedTrial {
  private static final HexFormat HEX = HexFormat.of();
  private static final int ID_CHARS = 16;

  /// Values of `Sec-Fetch-Dest` for files whose names bundlers tie to a version.
  private static final List<String> ASSETS = List.of("script", "style", "font", "image", "worker");

  /// A client that leaves earlier may just have gone to another page.
  private static final Duration LONG_WAIT = Duration.ofSeconds(5);

  /// The same for the old version, where a mistake only favours the new one. It is well below the
  /// timeouts of clients, which begin before the proxy's clock.
  static final Duration OLD_WAIT = Duration.ofSeconds(1);

  private final String nodeId;
  private final LongSupplier random;

  /// It is not told of failed connections: a canary that was skipped would escape its verdict.
  private final Rotation canaries = new Rotation(Duration.ZERO);

  private TrialTally tally = new TrialTally("", Version.NONE);
  private volatile @Nullable Split split;

  /// @param key names the service and its version; visitors do not know it
  /// @param cookie the name of the cookie; empty: each request is a visitor of its own
  /// @param tag begins the cookie's value, so that one from an earlier trial does not count
  /// @param percent of a canary; 0 if the new tasks are among the route's own
  /// @param newTasks ids of those among the route's own
  private record Split(
      String key, String cookie, String tag, int percent, List<String> newTasks, TrialTally tally) {
    boolean isCanary() {
      return percent > 0;
    }
  }

  /// What a request says about its client.
  ///
  /// @param cookie the value of the trial's cookie; empty: none
  /// @param stickyTo id of the task that a sticky route's cookie names; empty: none
  /// @param isAsset whether a browser loads it as part of a page
  public record Visitor(String address, String cookie, String stickyTo, boolean isAsset) {}

  ServedTrial(String nodeId, LongSupplier random) {
    this.nodeId = nodeId;
    this.random = random;
  }

  /// A version that leaves the table and returns keeps its counts.
  void update(HttpRoute route) {
    var canary = route.canary();
    var backends = canary.map(CanaryRoute::backends).orElse(List.of());
    canaries.replace(backends.stream().map(backend -> new Target(backend, nodeId)).toList());
    var compared = route.compared();
    var version =
        canary.map(CanaryRoute::specVersion).or(() -> compared.map(ComparedRoute::specVersion));
    if (version.isEmpty()) {
      split = null;
      return;
    }
    if (!tally.isOf(route.serviceId(), version.get())) {
      tally = new TrialTally(route.serviceId(), version.get());
    }
    var key = route.serviceId() + " " + version.get().index();
    boolean follows =
        compared.map(ComparedRoute::followsVisitors).orElse(true)
            || !route.spec().cookie().isEmpty();
    split =
        new Split(
            key,
            follows ? "skep-visitor-" + Hashes.sha256Hex(route.serviceId()).substring(0, 6) : "",
            Hashes.sha256Hex(key).substring(0, 6),
            canary.map(CanaryRoute::percent).orElse(0),
            compared.map(ComparedRoute::taskIds).orElse(List.of()),
            tally);
  }

  public boolean isActive() {
    return split != null;
  }

  /// Empty if visitors get no cookie now.
  private String cookieName() {
    var now = split;
    return now == null ? "" : now.cookie();
  }

  public Visitor visitor(RequestHead request, String address, String stickyTo) {
    var name = cookieName();
    if (name.isEmpty()) {
      return new Visitor(address, "", stickyTo, false);
    }
    boolean isAsset = request.listOf("Sec-Fetch-Dest").stream().anyMatch(ASSETS::contains);
    return new Visitor(address, request.cookie(name), stickyTo, isAsset);
  }

  /// Chooses the side of a request. Two kinds of clients without a cookie stay where they are: one
  /// that sticks to a task, and a page from before the trial. Such a request belongs to the visitor
  /// that last came to that side from its address.
  ///
  /// @param own the route's tasks
  /// @return null if only one version serves
  @Nullable TrialDraw draw(Visitor visitor, Rotation own) {
    var now = split;
    if (now == null) {
      return null;
    }
    var ready = own.ready();
    var old = ready.stream().filter(task -> !now.newTasks().contains(task.taskId())).toList();
    var fresh =
        now.isCanary()
            ? canaries.ready()
            : ready.stream().filter(task -> now.newTasks().contains(task.taskId())).toList();
    if (old.isEmpty() || fresh.isEmpty()) {
      return null;
    }
    var known = idIn(visitor.cookie(), now);
    boolean sticksToNew = find(fresh, visitor.stickyTo()).isPresent();
    boolean sticks = sticksToNew || find(old, visitor.stickyTo()).isPresent();
    int percent =
        now.isCanary() ? now.percent() : Math.clamp(100L * fresh.size() / ready.size(), 1, 99);
    if (known.isEmpty() && (sticks || (visitor.isAsset() && !now.cookie().isEmpty()))) {
      var task = choose(sticksToNew ? fresh : old, visitor);
      long last = now.tally().lastVisitor(visitor.address(), sticksToNew);
      return new TrialDraw(now, task, sticksToNew, percent, last, false);
    }
    long id = known.orElseGet(random);
    long lot = now.cookie().isEmpty() ? id : hash(now.key(), id);
    boolean isOfNew = Math.floorMod(lot, 100) < percent;
    var task = choose(isOfNew ? fresh : old, visitor);
    if (known.isEmpty() && !now.cookie().isEmpty()) {
      now.tally().came(visitor.address(), isOfNew, id);
    }
    return new TrialDraw(now, task, isOfNew, percent, id, known.isEmpty());
  }

  private static OptionalLong idIn(String cookie, Split split) {
    int from = split.tag().length();
    boolean isValid =
        cookie.length() == from + ID_CHARS
            && cookie.startsWith(split.tag())
            && cookie.chars().allMatch(HexFormat::isHexDigit);
    return isValid
        ? OptionalLong.of(HexFormat.fromHexDigitsToLong(cookie, from, cookie.length()))
        : OptionalLong.empty();
  }

  private static long hash(String key, long id) {
    return ByteBuffer.wrap(Hashes.sha256(key + " " + id)).getLong();
  }

  private static Optional<Target> find(List<Target> tasks, String taskId) {
    return tasks.stream().filter(task -> task.taskId().equals(taskId)).findFirst();
  }

  private Target choose(List<Target> side, Visitor visitor) {
    return find(side, visitor.stickyTo())
        .orElseGet(() -> side.get(Math.floorMod(random.getAsLong(), side.size())));
  }

  /// The canaries, with those that have left the table and still have requests.
  List<Target> targets() {
    return canaries.everyone();
  }

  Optional<CanaryReport> report() {
    return Optional.ofNullable(split).map(now -> now.tally().report());
  }

  /// The side that one request has drawn. Only its first attempt counts, and that has failed if it
  /// gets no complete response with a status below 500. One thread at a time.
  public static final class TrialDraw {
    private final Split split;
    private final Target task;
    private final boolean isOfNew;
    private final long id;
    private final boolean isNewVisitor;

    /// The new version's share.
    private final int percent;

    private boolean isOpen = true;
    private boolean isWaiting = true;

    private TrialDraw(
        Split split, Target task, boolean isOfNew, int percent, long id, boolean isNewVisitor) {
      this.split = split;
      this.task = task;
      this.isOfNew = isOfNew;
      this.percent = percent;
      this.id = id;
      this.isNewVisitor = isNewVisitor;
      split.tally().waiting(isOfNew, 1);
    }

    /// Empty if any of the route's own tasks is to get the request.
    public Optional<Target> task() {
      return isOpen && !task.isLeaving() ? Optional.of(task) : Optional.empty();
    }

    /// The value of `Set-Cookie` for a new visitor.
    public Optional<String> cookie() {
      return isNewVisitor && !split.cookie().isEmpty()
          ? Optional.of(
              "%s=%s%s; Path=/; HttpOnly; SameSite=Lax"
                  .formatted(split.cookie(), split.tag(), HEX.toHexDigits(id)))
          : Optional.empty();
    }

    /// Whether a shared cache must not store the response: it would give all visitors one cookie,
    /// or the canary's pages.
    public boolean isPrivate() {
      return !split.cookie().isEmpty() && (isNewVisitor || (isOfNew && split.isCanary()));
    }

    /// The task has refused or closed the connection, or has sent no HTTP.
    public void failed() {
      count(true);
    }

    /// Records which task gets the request. If that is not the task that was drawn, the request
    /// counts for neither version.
    public void sentTo(Target target) {
      if (!target.isSameAs(task)) {
        closed();
      }
    }

    /// The request no longer waits for the head of a response.
    public void stopWaiting() {
      if (isWaiting) {
        isWaiting = false;
        split.tally().waiting(isOfNew, -1);
      }
    }

    /// The task has responded with this status.
    public void responded(int status) {
      count(status >= 500);
    }

    /// The client has left after waiting so long for the head of the task's response.
    public void abandoned(long nanos) {
      if (nanos >= (isOfNew ? LONG_WAIT : OLD_WAIT).toNanos()) {
        count(true);
      }
    }

    /// The request has ended. Call it for every draw.
    public void closed() {
      isOpen = false;
      stopWaiting();
    }

    private void count(boolean hasFailed) {
      if (!isOpen) {
        return;
      }
      isOpen = false;
      var tally = split.tally();
      tally.request(isOfNew, hasFailed);
      if (isOfNew && isNewVisitor) {
        tally.drawn();
      }
      if (hasFailed && split.cookie().isEmpty()) {
        tally.failed(isOfNew, percent);
      } else if (hasFailed) {
        tally.failed(new FailedVisitor(id, isOfNew, percent));
      }
      stopWaiting();
    }
  }
}
