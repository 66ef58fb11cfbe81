package skep.shell.prompt;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.QuorumState;
import skep.health.QuorumText;
import skep.health.Tone;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;

/// The prompt: which swarm, how its managers are, in a glyph, numbers and a word.
///
/// @param text without the blank behind it
public record PromptText(String text, Tone tone) {

  /// @param context what the swarm is called here
  /// @param isAscii nothing but ASCII
  public static PromptText of(SwarmView view, String context, Instant now, boolean isAscii) {
    var waiting = isAscii ? "..." : "…";
    return switch (view.connection()) {
      case DaemonConnection.Opening _ -> framed(context, waiting, Tone.WARNING, isAscii);
      case DaemonConnection.Lost lost when lost.kind() == LossKind.TOO_OLD ->
          framed(context, "needs an upgrade", Tone.BAD, isAscii);
      case DaemonConnection.Lost lost when lost.kind() == LossKind.REFUSED ->
          framed(context, "no swarm", Tone.WARNING, isAscii);
      case DaemonConnection.Lost lost ->
          framed(context, offline(view, lost, now, isAscii), Tone.BAD, isAscii);
      case DaemonConnection.Live _ when view.isSilent(now) ->
          framed(
              context,
              "no answer " + QuorumText.age(Duration.between(view.asOf(), now)),
              Tone.WARNING,
              isAscii);
      case DaemonConnection.Live _ ->
          view.status()
              .map(
                  status -> online(context, status, counted(view, now), maintenance(view), isAscii))
              .orElseGet(() -> framed(context, waiting, Tone.WARNING, isAscii));
    };
  }

  private static String offline(
      SwarmView view, DaemonConnection.Lost lost, Instant now, boolean isAscii) {
    if (view.asOf().equals(Instant.EPOCH)) {
      return isAscii ? "NO-DAEMON" : "no daemon";
    }
    var age = QuorumText.age(Duration.between(lost.since(), now));
    return isAscii ? "OFFLINE " + age : "…  reconnecting " + age;
  }

  /// Maintenance is named, so it is not counted too.
  private static List<Problem> counted(SwarmView view, Instant now) {
    return view.problemList(now).stream()
        .filter(it -> it.kind() != ProblemKind.MAINTENANCE)
        .toList();
  }

  /// `, shop in maintenance`; empty if no route shows the maintenance page.
  private static String maintenance(SwarmView view) {
    var names =
        view.routes().stream()
            .filter(RouteInfo::isInMaintenance)
            .map(RouteInfo::maintenance)
            .distinct()
            .toList();
    return names.isEmpty()
        ? ""
        : ", %s in maintenance"
            .formatted(names.size() == 1 ? names.getFirst() : names.size() + " sites");
  }

  private static PromptText online(
      String context,
      SwarmStatus status,
      List<Problem> problems,
      String maintenance,
      boolean isAscii) {
    var state = QuorumState.of(status.state());
    var tone = state == QuorumState.HEALTHY ? Problem.worst(problems) : state.tone();
    var count = status.reachable() + "/" + status.voters() + " managers";
    var mark = isAscii ? "" : tone.mark();
    var text =
        switch (state) {
          case HEALTHY ->
              problems.isEmpty()
                  ? mark + count
                  : count + " " + (isAscii ? "" : mark + " ") + Problem.count(problems);
          case DEGRADED ->
              mark + count + (isAscii ? " DEGRADED" : ", tolerates " + status.tolerance());
          case STALLED -> mark + count + " STALLED";
          case NO_QUORUM -> mark + count + (isAscii ? " NO-QUORUM ro" : " NO QUORUM read-only");
          case NOT_RUNNING -> isAscii ? "NOT-RUNNING" : mark + " NOT RUNNING";
          case UNREACHABLE -> isAscii ? "UNREACHABLE" : mark + " UNREACHABLE";
        };
    boolean isOnlyMaintenance = tone == Tone.GOOD && !maintenance.isEmpty();
    return framed(context, text + maintenance, isOnlyMaintenance ? Tone.WARNING : tone, isAscii);
  }

  private static PromptText framed(String context, String text, Tone tone, boolean isAscii) {
    return new PromptText(
        isAscii ? "[" + context + " " + text + "] >" : context + " " + text + " ›", tone);
  }
}
