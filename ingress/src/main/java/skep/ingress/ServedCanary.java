package skep.ingress;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.CanaryRoute;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.CanaryCounts;
import skep.model.ClusterObject.Version;

/// Gives a share of a route's requests to its canary, and counts both sides. Any thread may call
/// it.
public final class ServedCanary {
  private final String nodeId;

  /// It is not told of failed connections: a canary that was skipped would escape its verdict.
  private final Rotation tasks = new Rotation(Duration.ZERO);

  private volatile int percent;
  private volatile Tally tally = new Tally("", Version.NONE);

  ServedCanary(String nodeId) {
    this.nodeId = nodeId;
  }

  /// A canary that leaves the table and returns keeps its counts.
  void update(HttpRoute route) {
    var canary = route.canary();
    var version = canary.map(CanaryRoute::specVersion).orElse(tally.specVersion);
    if (!version.equals(tally.specVersion) || !route.serviceId().equals(tally.serviceId)) {
      tally = new Tally(route.serviceId(), version);
    }
    var backends = canary.map(CanaryRoute::backends).orElse(List.of());
    tasks.replace(backends.stream().map(backend -> new Target(backend, nodeId)).toList());
    percent = canary.map(CanaryRoute::percent).orElse(0);
  }

  /// Chooses the side of a request by chance, because taking turns could fall in step with a client
  /// that repeats its requests. A client that sticks to a task stays there, and is not counted: it
  /// is no random sample.
  ///
  /// @param stickyTo id of the task that the client's cookie names; empty: none
  /// @return null without a canary
  @Nullable CanaryDraw draw(String stickyTo, Rotation old) {
    int share = percent;
    if (share == 0) {
      return null;
    }
    var own = tasks.find(stickyTo);
    if (own.isPresent() || old.find(stickyTo).isPresent()) {
      return new CanaryDraw(own, null);
    }
    boolean isDrawn = ThreadLocalRandom.current().nextInt(100) < share;
    return new CanaryDraw(isDrawn ? tasks.next() : Optional.empty(), tally);
  }

  /// With those that have left the table and still have requests.
  List<Target> targets() {
    return tasks.everyone();
  }

  Optional<CanaryReport> report() {
    return percent == 0 ? Optional.empty() : Optional.of(tally.report());
  }

  private static final class Tally {
    private final String serviceId;
    private final Version specVersion;
    private CanaryCounts counts = CanaryCounts.NONE;

    Tally(String serviceId, Version specVersion) {
      this.serviceId = serviceId;
      this.specVersion = specVersion;
    }

    synchronized void count(boolean isOfCanary, boolean hasFailed) {
      int failed = hasFailed ? 1 : 0;
      counts =
          counts.plus(
              isOfCanary ? new CanaryCounts(1, failed, 0, 0) : new CanaryCounts(0, 0, 1, failed));
    }

    synchronized CanaryReport report() {
      return new CanaryReport(serviceId, specVersion, counts);
    }
  }

  /// The side that one request has drawn. Only its first result counts. One thread at a time.
  public static final class CanaryDraw {
    private Optional<Target> canary;
    private @Nullable Tally tally;

    private CanaryDraw(Optional<Target> canary, @Nullable Tally tally) {
      this.canary = canary;
      this.tally = tally;
    }

    /// Empty if the request is for the old tasks.
    public Optional<Target> canary() {
      return canary.filter(target -> !target.isLeaving());
    }

    /// After a failure, further attempts go to the old tasks.
    public void count(boolean hasFailed) {
      if (tally != null) {
        tally.count(canary.isPresent(), hasFailed);
      }
      tally = null;
      canary = Optional.empty();
    }
  }
}
