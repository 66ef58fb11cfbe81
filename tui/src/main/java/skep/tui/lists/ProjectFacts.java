package skep.tui.lists;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import skep.health.ProjectStatus;
import skep.health.ProjectStatus.StatusEntry;
import skep.health.ProjectStatus.StatusState;
import skep.health.ProjectStatus.StatusTopic;
import skep.health.problems.ProjectCheck;
import skep.health.problems.ProjectRecords;
import skep.protocol.StatsHistory;
import skep.tui.cells.Line;
import skep.tui.cells.Style;

/// What a project's page says above its lists: the lines of `skep status`.
public final class ProjectFacts {
  /// The page's table of releases has the room for a long subject.
  private static final OptionalInt NARROWEST = OptionalInt.of(80);

  private ProjectFacts() {}

  /// Empty for a project that is gone.
  public static Optional<ProjectStatus> of(DashRows rows, String name) {
    var fetched = rows.fetched().to(new Fetched.Request.Revisions(name));
    var refusal = rows.rights().toRead(Ref.stack(name));
    var recorded = rows.time().data();
    // After a step from another page or from the past, the last response is not about this.
    boolean isCurrent =
        recorded.query().at().isEmpty() && List.of("", name).contains(recorded.query().subject());
    Optional<StatsHistory> numbers =
        isCurrent ? recorded.histories().stream().findFirst() : Optional.empty();

    var unread = new TreeMap<StatusTopic, String>();
    if (fetched.revisions().isEmpty()) {
      unread.put(StatusTopic.RELEASE, refusal.isEmpty() ? fetched.gap() : refusal);
    }
    if (numbers.isEmpty()) {
      unread.put(StatusTopic.ERRORS, (isCurrent ? recorded : RecordedData.NOTHING).gap());
    }
    var records = new ProjectRecords(fetched.revisions(), numbers, unread, List.of());
    return rows.stacks().stream()
        .filter(stack -> stack.name().equals(name))
        .findFirst()
        .map(stack -> ProjectCheck.of(stack, rows.swarm(), records, rows.now(), NARROWEST))
        .map(status -> rows.routePort().isPresent() ? withPorts(status, rows) : status);
  }

  /// The demo serves its routes on another port than 80.
  private static ProjectStatus withPorts(ProjectStatus status, DashRows rows) {
    var lines = new ArrayList<>(status.lines());
    for (var route : rows.swarm().routes()) {
      lines.replaceAll(line ->
          new StatusEntry(
              line.topic(),
              line.subject(),
              line.state(),
              line.text().replace("http://" + route.route(), rows.url(route)),
              line.next()));
    }
    return new ProjectStatus(status.name(), lines);
  }

  /// The commonest error line of a failing route of the project, if one is known.
  public static Optional<Line> errorLine(DashRows rows, String name) {
    return rows.servicesOfStack(name).stream()
        .filter(row -> !rows.lastWords(row.service().id()).isEmpty())
        .findFirst()
        .map(row ->
            Line.of(row.name() + " logs ", Style.HEADING)
                .plus("\"" + rows.lastWords(row.service().id()) + "\"", Style.WARN));
  }

  public static List<Line> lines(ProjectStatus status, int width) {
    return status.rows(width, true).stream()
        .map(row ->
            Line.of(row.topic(), Style.HEADING)
                .plus(row.state(), Style.of(row.line().state().tone()))
                .plus(
                    row.text(),
                    row.line().topic() == StatusTopic.URL && row.line().state() == StatusState.OK
                        ? Style.STRONG
                        : Style.PLAIN)
                .plus(row.next(), Style.ACCENT))
        .toList();
  }
}
