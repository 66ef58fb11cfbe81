package skep.shell.prompt;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import skep.base.OtherSwarm;
import skep.client.SwarmStatus;
import skep.health.DisplayWidth;
import skep.health.Problem;
import skep.health.QuorumState;
import skep.health.QuorumText;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;
import skep.model.Node.NodeState;

/// One row that says how the swarm is.
public final class StatusLine {
  private static final DateTimeFormatter CLOCK = DateTimeFormatter.ofPattern("HH:mm:ss");

  private StatusLine() {}

  /// As many parts as fit, the most important first, the clock always.
  ///
  /// @param context what the swarm is called here
  /// @param columns of the terminal
  public static String of(SwarmView view, String context, Instant now, ZoneId zone, int columns) {
    var parts = new ArrayList<String>();
    switch (view.connection()) {
      case DaemonConnection.Opening _ -> parts.add("connecting");
      case DaemonConnection.Lost lost when lost.kind() == LossKind.TOO_OLD -> parts.add(lost.why());
      case DaemonConnection.Lost lost when lost.kind() == LossKind.REFUSED ->
          parts.add("not in a swarm: " + lost.why());
      case DaemonConnection.Lost lost -> {
        var age = QuorumText.age(Duration.between(lost.since(), now));
        parts.add(OtherSwarm.in(lost.why()).orElse("no answer for " + age + ": " + lost.why()));
      }
      case DaemonConnection.Live _ when view.isSilent(now) ->
          parts.add("no answer for " + QuorumText.age(Duration.between(view.asOf(), now)));
      case DaemonConnection.Live live ->
          view.status().ifPresent(status -> online(view, status, live, now, parts));
    }
    var clock = CLOCK.format(now.atZone(zone));
    var line = new StringBuilder(context);
    if (view.connection() instanceof DaemonConnection.Lost) {
      // The error is the only part, so it is cut to fit.
      int room = Math.max(3, columns - context.length() - clock.length() - 4);
      parts.set(0, DisplayWidth.cut(parts.getFirst().replaceAll("\\s+", " "), room, "..."));
    }
    for (var part : parts) {
      if (line.length() + part.length() + clock.length() + 4 > columns) {
        break;
      }
      line.append("  ").append(part);
    }
    return line.length() + clock.length() + 2 > columns ? line.toString() : line + "  " + clock;
  }

  private static void online(
      SwarmView view,
      SwarmStatus status,
      DaemonConnection.Live live,
      Instant now,
      List<String> parts) {
    if (QuorumState.of(status.state()) != QuorumState.HEALTHY) {
      parts.add(status.state());
    }
    var lost = view.servicesOutOfReach();
    if (view.isWithoutQuorum() && !lost.isEmpty()) {
      parts.add(
          "probably DOWN: "
              + lost.getFirst()
              + (lost.size() > 1 ? " and %d more".formatted(lost.size() - 1) : ""));
    }
    var problems = view.problemList(now);
    if (!problems.isEmpty() && !view.isWithoutQuorum()) {
      parts.add(
          Problem.count(problems)
              + " ("
              + problems.getFirst().name()
              + (problems.size() > 1 ? ", ...)" : ")"));
    }
    parts.add(status.leader().map(id -> "leader " + status.nameOf(id)).orElse("no leader"));
    parts.add(
        "managers %d/%d (tolerates %d)"
            .formatted(status.reachable(), status.voters(), status.tolerance()));
    var nodes = view.health().nodes();
    if (!nodes.isEmpty()) {
      long ready =
          nodes.stream().filter(row -> row.node().status().state() == NodeState.READY).count();
      parts.add("nodes " + (view.isCurrent(now) ? ready : "?") + "/" + nodes.size());
    }
    services(view.health().services(), view.isCurrent(now), parts);
    parts.add("via " + live.via() + " " + live.latency().toMillis() + "ms");
  }

  private static void services(
      List<ServiceHealth> services, boolean isCurrent, List<String> parts) {
    if (services.isEmpty()) {
      return;
    }
    if (!isCurrent) {
      parts.add("services " + services.size() + ": unknown");
      return;
    }
    long failing = services.stream().filter(row -> row.state() == ServiceState.FAILING).count();
    long ok = services.stream().filter(row -> row.state().isSettled()).count();
    long changing = services.size() - ok - failing;
    parts.add(
        "services "
            + services.size()
            + ":"
            + (ok > 0 ? " " + ok + " ok" : "")
            + (changing > 0 ? " " + changing + " changing" : "")
            + (failing > 0 ? " " + failing + " FAILING" : ""));
  }
}
