package skep.ingress;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.ServedTrial.TrialDraw;
import skep.ingress.ServedTrial.Visitor;
import skep.ingress.http.ErrorPages;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.HttpRouteBuilder;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable.AuthService;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.model.RouteSpec;
import skep.spec.RoutePage;

/// An HTTP route as currently served: its tasks, options and counters. Any thread may call it.
public final class ServedRoute {
  /// Tasks are chosen and counted as those of a port; a connection there is a request here.
  private final ServedPort requests;

  private final ServedTrial trial;
  private final String nodeId;

  /// The tasks of {@link #versions}, and those that have left it with a request in flight.
  private final Rotation versionTasks = new Rotation(Duration.ZERO);

  private final AtomicLong[] responses = zeros(5);
  private final AtomicLong[] times = zeros(RouteCounters.LIMITS_MILLIS.size() + 1);
  private final AtomicLong totalMicros = new AtomicLong();
  private final AtomicLong abandoned = new AtomicLong();
  private final AtomicLong stopped = new AtomicLong();
  private volatile @Nullable ServedVersions versions;
  private volatile String cookie;
  private volatile HttpRoute route;
  private volatile ErrorPages pages = ErrorPages.BUILT_IN;

  public ServedRoute(HttpRoute route, DataPathSettings settings) {
    this(route, settings, () -> ThreadLocalRandom.current().nextLong());
  }

  /// @param random chooses the versions of visitors
  public ServedRoute(HttpRoute route, DataPathSettings settings, LongSupplier random) {
    this.route = route;
    this.cookie = route.spec().cookieOf(route.serviceName());
    this.requests = new ServedPort(asPort(route), settings);
    this.trial = new ServedTrial(settings.nodeId(), random);
    this.nodeId = settings.nodeId();
    trial.update(route);
    updateVersions(route);
  }

  public void update(HttpRoute newer) {
    // Update the versions first, so that a new task's files are found once it serves a page.
    updateVersions(newer);
    cookie = newer.spec().cookieOf(newer.serviceName());
    route = newer;
    requests.update(asPort(newer));
    trial.update(newer);
  }

  private void updateVersions(HttpRoute newer) {
    var backends = newer.versions().stream().flatMap(version -> version.backends().stream());
    versionTasks.replace(backends.map(backend -> new Target(backend, nodeId)).toList());
    versions =
        newer.versions().isEmpty() ? null : new ServedVersions(newer, versionTasks.everyone());
  }

  /// Returns the versions that may be asked for missing files, or null while only one version runs.
  public @Nullable ServedVersions versions() {
    return versions;
  }

  /// @param contents of the table's pages, by id
  void updatePages(HttpRoute newer, Map<String, String> contents) {
    var own = new TreeMap<RoutePage, String>();
    for (var page : RoutePage.values()) {
      var content = contents.get(newer.pages().getOrDefault(page.key(), ""));
      if (content != null) {
        own.put(page, content);
      }
    }
    pages = new ErrorPages(newer.maintenance(), own);
  }

  /// See {@link RouteSpec#cookieOf}.
  public String cookie() {
    return cookie;
  }

  public ErrorPages pages() {
    return pages;
  }

  public boolean isInMaintenance() {
    return route.maintenance().isPresent();
  }

  /// Gives it no new requests.
  void leave() {
    update(
        HttpRouteBuilder.builder()
            .spec(route.spec())
            .serviceId(route.serviceId())
            .serviceName(route.serviceName())
            .backends(List.of())
            .authServices(route.authServices())
            .versions(List.of())
            .build());
  }

  /// Ids of tasks that are no longer in the table and have not answered all requests yet.
  public List<String> awaited() {
    return targets()
        .filter(target -> target.isLeaving() && target.isAwaited())
        .map(Target::taskId)
        .toList();
  }

  boolean isAwaited() {
    return targets().anyMatch(Target::isAwaited);
  }

  private Stream<Target> targets() {
    return Stream.of(requests.rotation().everyone(), trial.targets(), versionTasks.everyone())
        .flatMap(List::stream);
  }

  public ServedTrial trial() {
    return trial;
  }

  /// See {@link ServedTrial#draw}.
  public @Nullable TrialDraw draw(Visitor visitor) {
    return trial.draw(visitor, requests.rotation());
  }

  public Optional<CanaryReport> canaryReport() {
    return trial.report();
  }

  /// Counts a task's response by its status.
  public void answered(int status) {
    responses[Math.clamp(status / 100, 1, 5) - 1].incrementAndGet();
  }

  /// A task has begun to respond.
  ///
  /// @param nanos since the request
  public void began(long nanos) {
    long millis = nanos / 1_000_000;
    int group = 0;
    while (group < RouteCounters.LIMITS_MILLIS.size()
        && millis >= RouteCounters.LIMITS_MILLIS.get(group)) {
      group++;
    }
    times[group].incrementAndGet();
    totalMicros.addAndGet(nanos / 1_000);
  }

  /// Counts a request that got no complete response.
  ///
  /// @param isStopped whether its task had already been removed from the routing table
  public void unanswered(boolean isStopped) {
    if (isStopped) {
      stopped.incrementAndGet();
    } else {
      requests.refused();
    }
  }

  /// A client has left after waiting so long for the head of a task's response.
  ///
  /// @return whether that was long enough to count
  public boolean abandoned(long nanos) {
    boolean counts = nanos >= ServedTrial.OLD_WAIT.toNanos();
    abandoned.addAndGet(counts ? 1 : 0);
    return counts;
  }

  public RouteCounters counters() {
    var traffic = requests.traffic();
    long ofStopped = stopped.get();
    return new RouteCounters(
        route.match(),
        traffic.active(),
        values(responses),
        traffic.refused() + ofStopped,
        traffic.bytesIn(),
        traffic.bytesOut(),
        values(times),
        Optional.of(totalMicros.get()),
        Optional.empty(),
        abandoned.get(),
        ofStopped);
  }

  private static AtomicLong[] zeros(int count) {
    return Stream.generate(AtomicLong::new).limit(count).toArray(AtomicLong[]::new);
  }

  private static List<Long> values(AtomicLong[] counters) {
    return Arrays.stream(counters).map(AtomicLong::get).toList();
  }

  public RouteSpec spec() {
    return route.spec();
  }

  /// The auth servers of `spec` that are services; empty if the route has changed since `spec`, so
  /// that they are not known any more.
  public Optional<List<AuthService>> authServices(RouteSpec spec) {
    var current = route;
    boolean isSame =
        current.spec().closed().isEmpty()
            && current.spec().guards().forwardAuths().equals(spec.guards().forwardAuths());
    return isSame ? Optional.of(current.authServices()) : Optional.empty();
  }

  /// Its tasks. "Accepted" are requests, "active" those that are not answered yet.
  public ServedPort requests() {
    return requests;
  }

  private static PortRoute asPort(HttpRoute route) {
    return new PortRoute(
        PublishedPort.tcp(route.spec().targetPort()),
        route.serviceId(),
        route.serviceName(),
        route.spec().targetPort(),
        RouteOptions.NONE,
        route.backends(),
        route.holdMillis());
  }
}
