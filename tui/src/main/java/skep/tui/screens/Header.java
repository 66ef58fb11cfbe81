package skep.tui.screens;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.client.ReportedProblem;
import skep.client.SwarmStatus;
import skep.client.SwarmStatus.Manager;
import skep.health.DisplayWidth;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.ProjectStatus.StatusState;
import skep.health.QuorumState;
import skep.health.Tone;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.lists.DashRows;
import skep.tui.lists.ProjectFacts;
import skep.tui.model.DashModel;
import skep.tui.model.DemoTour;

/// The top line: which swarm, how it is, how fresh that is.
final class Header {
  /// @param rank what goes first when there is no room: the highest
  private record Part(String text, Style style, int rank) {}

  private static final Part SILENT = new Part("◐ NO ANSWER", Style.WARN, 0);

  private Header() {}

  static void draw(Frame frame, DashModel model, DashRows dashRows) {
    var parts = fitting(parts(model, dashRows), frame.size().width() - 4);
    int x = 2;
    for (var part : parts) {
      x = frame.put(x, 0, " " + part.text() + " ", part.style());
      x++;
    }
  }

  /// The state in a few words, for a screen that has no room for more.
  static Line brief(DashRows dashRows) {
    var state = dashRows.swarm().isSilent(dashRows.now()) ? SILENT : state(dashRows);
    long running =
        dashRows.services().stream().mapToLong(row -> row.running() - row.completed()).sum();
    return Line.of(state.text(), state.style())
        .plus(
            "  "
                + dashRows
                    .swarm()
                    .status()
                    .map(status -> quorum(status).getFirst().text())
                    .orElse("")
                + (dashRows.swarm().isCurrent(dashRows.now())
                    ? "  " + running + (running == 1 ? " task runs" : " tasks run")
                    : "  tasks unknown"));
  }

  private static List<Part> parts(DashModel model, DashRows dashRows) {
    var swarm = dashRows.swarm();
    var parts = new ArrayList<Part>();
    parts.add(new Part(name(model, dashRows), Style.STRONG, 0));
    if (model.isWelcome()) {
      return List.copyOf(parts);
    }
    var user = dashRows.rights().title();
    if (!user.isEmpty()) {
      parts.add(new Part(user, Style.ACCENT, 0));
    }
    if (dashRows.time().isPast()) {
      parts.addAll(past(dashRows));
      return List.copyOf(parts);
    }
    if (DemoTour.isForming(model)) {
      // On its way to three managers, the quorum is at risk for a moment.
      return List.of(parts.getFirst(), new Part("… forming", Style.DIM, 0));
    }
    // A paused screen holds an old view on purpose. The header is green only if both views are.
    boolean isSilent = model.swarm().isSilent(model.now());
    var current = model.withHeld(Optional.empty()).dashRows();
    var state = abovePage(state(current), model, current);
    if (state.style() == Style.GOOD && model.held().isPresent()) {
      state = abovePage(state(dashRows), model, dashRows);
    }
    boolean isSearching = !model.login().hosts().isEmpty();
    if (isSearching && model.swarm().connection() instanceof DaemonConnection.Lost) {
      state = new Part("✖ OFFLINE", Style.ALARM, 0);
    }
    parts.add(isSilent ? SILENT : state);
    boolean isCurrent = !isSilent && swarm.connection() instanceof DaemonConnection.Live;
    swarm
        .status()
        .ifPresent(status ->
            parts.addAll(
                isCurrent ? quorum(status) : List.of(new Part("quorum unknown", Style.WARN, 1))));
    boolean isKnown = asOf(dashRows).isAfter(Instant.EPOCH);
    if (isKnown
        && (isSilent
            || swarm.isWithoutQuorum()
            || swarm.connection() instanceof DaemonConnection.Lost)) {
      parts.add(
          new Part(
              "data %s, %s old"
                  .formatted(dashRows.timeOfDay(asOf(dashRows)), dashRows.age(asOf(dashRows))),
              Style.WARN,
              0));
    } else {
      swarm
          .status()
          .filter(status -> isWeak(status) && status.hasLeader())
          .ifPresent(status -> parts.add(new Part(leader(status), Style.PLAIN, 3)));
    }
    if (isSearching) {
      parts.add(new Part(model.login().text(), isKnown ? Style.WARN : Style.DIM, 0));
    }
    if (model.settings().isReadOnly() || swarm.isWithoutQuorum()) {
      parts.add(new Part("READ-ONLY", Style.WARN, 1));
    }
    if (model.held().isPresent()) {
      parts.add(new Part("PAUSED", Style.WARN, 0));
    }
    if (swarm.connection() instanceof DaemonConnection.Live(var via, var latency, var _)) {
      parts.add(new Part("via %s %dms".formatted(via, latency.toMillis()), Style.DIM, 4));
    }
    parts.add(new Part(dashRows.timeOfDay(model.now()), Style.PLAIN, 2));
    return List.copyOf(parts);
  }

  /// The header is not green above a project's page that has a failing line, such as a release that
  /// was taken back.
  private static Part abovePage(Part state, DashModel model, DashRows dashRows) {
    if (state.style() != Style.GOOD) {
      return state;
    }
    return model
        .here()
        .project()
        .flatMap(project -> ProjectFacts.of(dashRows, project.id()))
        .filter(status -> status.state() == StatusState.FAILING)
        .map(status -> new Part(Tone.BAD.mark() + " " + status.name() + " FAILING", Style.ALARM, 0))
        .orElse(state);
  }

  /// The minute and its state, which is never green. The present is named only if it is not well.
  private static List<Part> past(DashRows dashRows) {
    var time = dashRows.time();
    var minute = time.shown().orElseThrow();
    var parts = new ArrayList<Part>();
    var text = "◀ PAST: %s, %s ago".formatted(dashRows.minute(minute), dashRows.age(minute));
    parts.add(new Part(text, Style.MATCH, 0));
    var problems = dashRows.problemList();
    if (time.state().isEmpty()) {
      parts.add(new Part("state not known", Style.DIM, 2));
    } else if (problems.isEmpty()) {
      parts.add(new Part("no problem then", Style.PLAIN, 2));
    } else {
      var tone = Problem.worst(problems);
      parts.add(new Part(tone.mark() + " " + Problem.count(problems) + " then", Style.of(tone), 2));
    }
    var now = dashRows.swarm().isSilent(dashRows.now()) ? SILENT : state(dashRows);
    if (now.style() != Style.GOOD) {
      parts.add(new Part("now: " + now.text(), now.style(), 1));
    }
    return parts;
  }

  /// The context's name, as in the prompt. Without one, most swarms are called `default`: then the
  /// node that answers tells them apart.
  private static String name(DashModel model, DashRows dashRows) {
    if (!model.settings().context().isEmpty()) {
      return model.settings().context();
    }
    var swarm = dashRows.swarm();
    var name = swarm.objects().clusterName();
    if (name.isEmpty()) {
      return "skep";
    }
    return name.equals("default")
        ? swarm.status().map(status -> "default on " + status.source()).orElse(name)
        : name;
  }

  private static Part state(DashRows dashRows) {
    return switch (dashRows.swarm().connection()) {
      case DaemonConnection.Opening _ -> new Part("… connecting", Style.DIM, 0);
      case DaemonConnection.Lost lost ->
          new Part(
              "✖ OFFLINE, try %d in %ds"
                  .formatted(
                      lost.attempt() + 1,
                      Math.max(0, Duration.between(dashRows.now(), lost.next()).toSeconds())),
              Style.ALARM,
              0);
      case DaemonConnection.Live _ ->
          dashRows
              .swarm()
              .status()
              .map(status -> state(status, dashRows))
              .orElse(new Part("… ", Style.DIM, 0));
    };
  }

  /// Green only if the managers are healthy and the list of problems is empty.
  private static Part state(SwarmStatus status, DashRows dashRows) {
    var problems = dashRows.swarm().problemList(dashRows.now());
    var quorum = QuorumState.of(status.state());
    var tone = quorum.tone();
    var text = status.state() + reason(status).map(why -> ": " + why).orElse("");
    if (tone == Tone.GOOD && dashRows.swarm().objects().isEmpty()) {
      // Nothing is known of the services yet, or this node may not show them.
      return new Part("… managers answer", Style.DIM, 0);
    }
    if (!problems.isEmpty() && tone != Tone.BAD) {
      var count = Problem.count(problems).toUpperCase(Locale.ROOT);
      text = quorum == QuorumState.HEALTHY ? count : text + ", " + count;
      tone = Problem.worst(problems);
    }
    return new Part(tone.mark() + " " + text, tone == Tone.BAD ? Style.ALARM : Style.of(tone), 0);
  }

  /// Says in a few words why the managers are degraded. The status reports every cause except a
  /// leader that has not confirmed in time that it can write, so that cause is the fallback.
  /// Unreachable managers need no text, because the header shows their count next.
  private static Optional<String> reason(SwarmStatus status) {
    if (QuorumState.of(status.state()) != QuorumState.DEGRADED) {
      return Optional.empty();
    }
    var missing =
        status.managers().stream()
            .filter(it -> it.voter() && !it.reachable())
            .map(Manager::name)
            .toList();
    boolean isWeakened = status.tolerance() < status.reachable() - status.quorum();
    var link =
        names(status, ProblemKind.LINK_BROKEN).stream()
            .filter(
                ends -> isWeakened || missing.stream().anyMatch(List.of(ends.split("/"))::contains))
            .findFirst();
    if (link.isPresent()) {
      return Optional.of("link " + link.get() + " is broken");
    } else if (!status.hasLeader()) {
      return Optional.of("no leader");
    } else if (!missing.isEmpty()) {
      return names(status, ProblemKind.MANAGER_BEHIND).stream()
          .filter(missing::contains)
          .findFirst()
          .map(name -> name + " is behind");
    }
    var unusable = names(status, ProblemKind.MANAGER_UNUSABLE);
    return Optional.of(
        unusable.isEmpty()
            ? leader(status) + " is slow"
            : unusable.getFirst() + " runs no commands");
  }

  private static List<String> names(SwarmStatus status, ProblemKind kind) {
    return status.problems().stream()
        .filter(it -> it.kind().equals(kind.word()))
        .map(ReportedProblem::name)
        .toList();
  }

  /// A single manager does not count as weak, because such a swarm was never meant to survive its
  /// loss.
  private static boolean isWeak(SwarmStatus status) {
    return QuorumState.of(status.state()) != QuorumState.HEALTHY
        || (status.voters() > 1 && status.tolerance() == 0);
  }

  /// The quorum is at risk if it can lose no manager. The swarm's state says that it is lost.
  private static List<Part> quorum(SwarmStatus status) {
    if (status.reachable() < status.quorum()) {
      return List.of(
          new Part(
              "%d of %d managers answer, %d needed"
                  .formatted(status.reachable(), status.voters(), status.quorum()),
              Style.PLAIN,
              1));
    }
    var numbers =
        "managers %d/%d, can lose %d"
            .formatted(status.reachable(), status.voters(), status.tolerance());
    if (QuorumState.of(status.state()).tone() == Tone.BAD
        || (isWeak(status) && status.tolerance() > 0)) {
      return List.of(new Part(numbers, Style.PLAIN, 1));
    }
    return isWeak(status)
        ? List.of(new Part("quorum at risk", Style.WARN, 0), new Part(numbers, Style.PLAIN, 1))
        : List.of(new Part("quorum ok", Style.PLAIN, 0));
  }

  private static String leader(SwarmStatus status) {
    return "leader " + status.nameOf(status.leader().orElseThrow());
  }

  /// When the newest word of the swarm is from: what the manager that answers had confirmed, or its
  /// last known state.
  private static Instant asOf(DashRows dashRows) {
    var swarm = dashRows.swarm();
    return swarm.connection() instanceof DaemonConnection.Lost || swarm.isSilent(dashRows.now())
        ? swarm.asOf()
        : swarm.status().map(SwarmStatus::asOf).orElse(swarm.asOf());
  }

  private static List<Part> fitting(List<Part> parts, int width) {
    var left = new ArrayList<>(parts);
    while (width(left) > width) {
      var least = left.stream().max(Comparator.comparingInt(Part::rank)).orElseThrow();
      if (least.rank() == 0) {
        break;
      }
      left.remove(least);
    }
    return left;
  }

  private static int width(List<Part> parts) {
    return parts.stream().mapToInt(part -> DisplayWidth.of(part.text()) + 3).sum();
  }
}
