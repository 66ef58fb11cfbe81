package skep.common;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.client.DaemonInfo;
import skep.client.DaemonInfo.DaemonVersion;
import skep.client.DaemonInfo.SwarmInfo;
import skep.health.problems.Incident;
import skep.health.problems.PastMinute;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Volume;
import skep.protocol.ChangeHistory;
import skep.protocol.EngineSocketTask;
import skep.protocol.NodeUsage.UsageReport;
import skep.protocol.OutgoingCheck;
import skep.protocol.StatsHistory;

/// The routes about the daemon, its checks, and its history and statistics.
public final class SystemApi {
  private SystemApi() {}

  public static ApiRead<String> ping() {
    return CallPath.of("_ping").text();
  }

  public static ApiRead<DaemonVersion> version() {
    return CallPath.of("version").one(DaemonVersion.class);
  }

  public static ApiRead<DaemonInfo> info() {
    return CallPath.of("info").one(DaemonInfo.class);
  }

  /// The state of the daemon's own node; `inactive` outside a swarm.
  public static ApiRead<SwarmInfo> membership() {
    return info().map(info -> info.swarm().orElseGet(() -> ModelJson.read(SwarmInfo.class, "{}")));
  }

  /// Lists the objects of a kind as they are stored, with their versions.
  public static ApiRead<?> objects(ObjectKind<?> kind) {
    if (kind.equals(Network.KIND)) {
      return NetworksApi.list();
    }
    return kind.equals(Volume.KIND)
        ? VolumesApi.homes()
        : CallPath.of(kind.path().substring(1)).list(kind.type());
  }

  public static ApiRead<List<EngineSocketTask>> engineSockets() {
    return CallPath.of("skep", "engine-sockets").list(EngineSocketTask.class);
  }

  public static ApiRead<List<OutgoingCheck>> outgoing() {
    return CallPath.of("skep", "outgoing").list(OutgoingCheck.class);
  }

  public static ApiStream probes() {
    return new ApiStream(CallPath.of("skep", "probes"));
  }

  /// @param time in Unix seconds
  public static ApiStream eventsFrom(String time, boolean follows) {
    return new ApiStream(
        CallPath.of("skep", "events")
            .with("from", time)
            .flag("start", true)
            .flag("follow", follows));
  }

  /// The daemon responds with 410 if it has discarded some of these events.
  public static ApiStream eventsAfter(long revision) {
    return new ApiStream(CallPath.of("skep", "events").with("since", revision));
  }

  /// Follows the events after a revision, with a bookmark for each revision that has no event.
  public static ApiStream bookmarkedEventsAfter(long revision) {
    return new ApiStream(eventsAfter(revision).target.flag("bookmarks", true));
  }

  /// The daemon responds with 404 for an unknown name.
  ///
  /// @param name of a stack, a node or another object, which may be gone; empty: everything
  /// @param limit how many of the newest entries; 0: all
  public static ApiRead<ChangeHistory> changes(String name, Optional<Instant> since, int limit) {
    return CallPath.of("skep", "changes")
        .with("name", name)
        .with("limit", limit)
        .withIfPresent("since", since.map(SystemApi::seconds))
        .one(ChangeHistory.class);
  }

  /// Requests what the managers have recorded in a range.
  ///
  /// @param name of a stack, a service, a node or a route; empty: all series. An unknown name gives
  ///   none
  /// @param points at most this many steps; fewer if there are very many series
  public static ApiRead<StatsHistory> stats(String name, Instant since, Instant until, int points) {
    return history(name, points)
        .with("since", seconds(since))
        .with("until", seconds(until))
        .one(StatsHistory.class);
  }

  /// Requests one data point for the last hour, by the manager's clock.
  public static ApiRead<StatsHistory> lastHour(String name) {
    return history(name, 1).one(StatsHistory.class);
  }

  /// Requests what the managers have recorded of the minute that contains `at`.
  public static ApiRead<PastMinute> minute(Instant at) {
    return CallPath.of("skep", "stats", "minute").with("at", seconds(at)).one(PastMinute.class);
  }

  /// Lists the newest 1,000 incidents of a range, oldest first.
  ///
  /// @param until empty: now
  public static ApiRead<List<Incident>> incidents(Instant since, Optional<Instant> until) {
    return CallPath.of("skep", "stats", "incidents")
        .with("since", seconds(since))
        .withIfPresent("until", until.map(SystemApi::seconds))
        .list(Incident.class);
  }

  /// Requests the present usage of the nodes and tasks. Only a leader responds.
  public static ApiRead<UsageReport> usage() {
    return CallPath.of("skep", "stats").one(UsageReport.class);
  }

  private static CallPath history(String name, int points) {
    return CallPath.of("skep", "stats", "history").with("name", name).with("points", points);
  }

  private static long seconds(Instant time) {
    return Math.max(0, time.getEpochSecond());
  }
}
