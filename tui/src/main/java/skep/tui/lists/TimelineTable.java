package skep.tui.lists;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import skep.health.HistoryText;
import skep.health.NodeHealth;
import skep.health.Problem.Subject;
import skep.health.QuorumText;
import skep.health.Tone;
import skep.health.problems.Incident;
import skep.health.problems.PastMinute;
import skep.health.problems.PastProblem;
import skep.model.Cluster;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// Incidents, failures and changes on one time line, newest first. Each row leads to its minute.
public final class TimelineTable {
  /// Actions of the history that give a service another spec.
  private static final List<String> DEPLOYS = List.of("create", "update", "roll back");

  private TimelineTable() {}

  /// @param since start of its first minute
  /// @param length zero for a change or a single failure
  /// @param mark `▲` for a deploy
  /// @param subjects names of the stacks, services and nodes that it concerns
  public record Moment(
      Instant since,
      Duration length,
      Tone tone,
      String mark,
      String name,
      String text,
      List<String> subjects) {

    /// Its id begins with the minute, in seconds.
    public Ref ref() {
      return new Ref(Ref.Kind.MOMENT, since.getEpochSecond() + " " + name + " " + text);
    }

    boolean covers(Instant minute) {
      return minute.equals(since) || (minute.isAfter(since) && minute.isBefore(since.plus(length)));
    }
  }

  /// The minute of a row.
  public static Instant minuteOf(Ref moment) {
    return Instant.ofEpochSecond(Long.parseLong(moment.id(), 0, moment.id().indexOf(' '), 10));
  }

  /// @param subject name of a stack, service or node; empty: everything
  public static Table<Moment> of(DashRows rows, String subject) {
    var shown = rows.time().shown();
    // Only a problem that lasts into the latest recorded minute is shown in red.
    var latest = rows.time().data().minute().map(PastMinute::time).orElse(rows.now());
    List<Column<Moment>> columns =
        List.of(
            Column.text("WHEN", 5, 0, (Moment row) -> Cell.dim(rows.minute(row.since())))
                .sortedBy(Comparator.comparing(Moment::since).reversed()),
            Column.number(
                "FOR",
                3,
                1,
                row -> Cell.dim(row.length().isZero() ? "" : QuorumText.age(row.length())),
                row -> (double) row.length().toMinutes()),
            Column.text(
                "NAME",
                8,
                0,
                row ->
                    new Cell(
                        row.mark() + " " + row.name(),
                        row.covers(shown.orElse(latest)) ? Style.of(row.tone()) : Style.PLAIN)),
            Column.wide(
                "WHAT",
                12,
                0,
                row ->
                    shown.filter(row::covers).isPresent()
                        ? new Cell("▶ " + row.text(), Style.STRONG)
                        : Cell.of(row.text())));
    var gap = rows.time().data().gap();
    return Table.of(columns, moments(rows, subject), Moment::ref)
        .whenEmpty(gap.isEmpty() ? "none" : gap);
  }

  /// Newest first.
  public static List<Moment> moments(DashRows rows, String subject) {
    var data = rows.time().data();
    var stacks = new HashMap<String, String>();
    rows.services().forEach(row -> stacks.put(row.name(), row.service().stack()));
    var downs = data.changes().stream().filter(TimelineTable::isNodeDown).toList();
    var incidents =
        data.incidents().stream().map(each -> moment(withDowns(each, downs), stacks)).toList();
    var moments = new ArrayList<>(incidents);
    var changes = new LinkedHashMap<List<Object>, List<HistoryEntry>>();
    for (var entry : data.changes()) {
      if (entry.type() == EntryType.CHANGE) {
        // One deploy changes many objects of a stack.
        var owner = entry.stack().isEmpty() ? entry.name() : entry.stack();
        changes
            .computeIfAbsent(
                List.of(minute(entry.time()), owner, entry.who()), _ -> new ArrayList<>())
            .add(entry);
      } else if (entry.type() == EntryType.FAILURE
          && incidents.stream().noneMatch(incident -> explains(incident, entry))) {
        moments.add(failure(entry));
      }
    }
    changes.values().forEach(entries -> moments.add(change(entries)));
    moments.removeIf(moment -> !subject.isEmpty() && !moment.subjects().contains(subject));
    moments.sort(Comparator.comparing(Moment::since).reversed());
    return moments;
  }

  /// When services of the subject were deployed; empty names everything.
  public static List<Instant> deploys(DashRows rows, String subject) {
    return rows.time().data().changes().stream()
        .filter(entry -> isDeploy(entry) && (subject.isEmpty() || entry.isAbout(subject)))
        .map(HistoryEntry::time)
        .toList();
  }

  private static boolean isDeploy(HistoryEntry entry) {
    return entry.type() == EntryType.CHANGE
        && entry.objectKind().equals(Service.KIND.word())
        && DEPLOYS.contains(entry.action());
  }

  private static boolean isNodeDown(HistoryEntry entry) {
    return entry.objectKind().equals(Node.KIND.word())
        && entry.action().equals(NodeState.DOWN.wire());
  }

  /// Extends a node's outage to the history entry that reports the node as down. That entry exists
  /// at once, but the state of its minute is recorded only later, or never if the leader changes.
  private static Incident withDowns(Incident incident, List<HistoryEntry> downs) {
    var whole = incident;
    for (var entry : downs) {
      var problem = whole.problem();
      var since = minute(entry.time());
      var until = since.plusSeconds(60);
      if (problem.isOutage()
          && problem.name().equals(entry.name())
          && !since.isAfter(incident.until())
          && !until.isBefore(incident.since())) {
        var down =
            new PastProblem(
                Subject.NODE.word(), entry.name(), true, text(entry), problem.services());
        whole =
            new Incident(
                Collections.min(List.of(since, whole.since())),
                Collections.max(List.of(until, whole.until())),
                down.isWorseThan(problem) ? down : problem);
      }
    }
    return whole;
  }

  private static boolean explains(Moment incident, HistoryEntry failure) {
    var minute = minute(failure.time());
    if (failure.objectKind().equals(Cluster.KIND.word())) {
      // The swarm's only failure is a lost quorum, which is recorded once an election has failed.
      return incident.name().equals("quorum")
          && (incident.covers(minute) || incident.covers(minute.plusSeconds(60)));
    }
    return incident.name().equals(failure.name()) && incident.covers(minute);
  }

  /// @param stacks by the names of services
  private static Moment moment(Incident incident, Map<String, String> stacks) {
    var problem = incident.problem();
    var names = Stream.concat(Stream.of(problem.name()), problem.services().stream()).toList();
    var tone = problem.isError() ? Tone.BAD : Tone.WARNING;
    return new Moment(
        incident.since(),
        Duration.between(incident.since(), incident.until()),
        tone,
        tone.mark(),
        problem.name(),
        problem.cause(),
        Stream.concat(names.stream(), names.stream().map(name -> stacks.getOrDefault(name, "")))
            .toList());
  }

  private static Moment failure(HistoryEntry entry) {
    return new Moment(
        minute(entry.time()),
        Duration.between(minute(entry.time()), minute(entry.lastTime())),
        Tone.BAD,
        Tone.BAD.mark(),
        entry.name(),
        text(entry) + (entry.count() > 1 ? ", %d times".formatted(entry.count()) : ""),
        subjects(List.of(entry)));
  }

  private static Moment change(List<HistoryEntry> entries) {
    var deploys = entries.stream().filter(TimelineTable::isDeploy).toList();
    var last = deploys.isEmpty() ? entries.getLast() : deploys.getLast();
    long services = deploys.stream().map(HistoryEntry::name).distinct().count();
    int others = entries.size() - 1;
    var more =
        others == 0 ? "" : ", and %d other change%s".formatted(others, others > 1 ? "s" : "");
    var text = services > 1 ? "deploy of %d services".formatted(services) : text(last) + more;
    return new Moment(
        minute(last.time()),
        Duration.ZERO,
        Tone.PLAIN,
        deploys.isEmpty() ? "·" : "▲",
        services > 1 ? last.stack() : last.name(),
        text + (last.who().isEmpty() ? "" : ", by " + last.who()),
        subjects(entries));
  }

  /// What an entry of the history reports, in a few words.
  public static String text(HistoryEntry entry) {
    var action = entry.type() == EntryType.CHANGE ? HistoryText.action(entry) : action(entry);
    var details = HistoryText.shortDetails(entry);
    return action + (details.isEmpty() ? "" : ": " + details.getFirst());
  }

  /// The stored action of an entry, with a node's state spelled as in the other views.
  public static String action(HistoryEntry entry) {
    return isNodeDown(entry) ? NodeHealth.stateWord(entry.action()) : entry.action();
  }

  private static List<String> subjects(List<HistoryEntry> entries) {
    return entries.stream()
        .flatMap(one -> Stream.concat(Stream.of(one.name(), one.stack()), one.nodes().stream()))
        .toList();
  }

  private static Instant minute(Instant time) {
    return time.truncatedTo(ChronoUnit.MINUTES);
  }
}
