package skep.common;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.client.ChangeHistory;
import skep.client.DaemonInfo;
import skep.client.DaemonInfo.DaemonVersion;
import skep.client.DaemonInfo.SwarmInfo;
import skep.client.EngineSocketTask;
import skep.client.Incident;
import skep.client.OutgoingCheck;
import skep.client.StatsHistory;
import skep.model.ModelJson;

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

  public static ApiRead<ChangeHistory> changes(String name, Optional<Instant> since, int limit) {
    return new CallPath(() -> ChangeHistory.path(name, since, limit))
        .one(ChangeHistory.class);
  }

  public static ApiRead<StatsHistory> stats(String name, Instant since, Instant until, int points) {
    return new CallPath(() -> StatsHistory.path(name, since, until, points))
        .one(StatsHistory.class);
  }

  /// Requests one data point for the last hour, by the manager's clock. 
  public static ApiRead<StatsHistory> lastHour(String name) {
    return CallPath.of("skep", "stats", "history")
        .with("name", name)
        .with("points", 1)
        .one(StatsHistory.class);
  }

  public static ApiRead<List<Incident>> incidents(long sinceSeconds) {
    return CallPath.of("skep", "stats", "incidents")
        .with("since", sinceSeconds)
        .list(Incident.class)
        ;
  }
}
