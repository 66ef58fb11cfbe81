package skep.shell.system;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import skep.health.HistoryText;
import skep.health.Problem.Subject;
import skep.health.QuorumText;
import skep.health.problems.Incident;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;
import skep.model.HistoryEntryBuilder;
import skep.model.PushedImage;
import skep.model.Service;

/// The rows of the table of `skep changes`: one for each deploy, and one for each time that a route
/// has failed.
final class ChangeRows {
  /// How long before a deploy its images may have been pushed.
  private static final Duration PUSH_TIME = Duration.ofHours(1);

  private static final Pattern BLAME = Pattern.compile("after (release \\d+)");

  private ChangeRows() {}

  /// @param name of the project, service or route that was asked about; empty: everything
  static List<HistoryEntry> of(List<HistoryEntry> entries, List<Incident> incidents, String name) {
    var rows = new ArrayList<>(entries);
    for (var verdict : entries) {
      if (verdict.startedAt().isPresent()) {
        fold(rows, verdict);
      }
    }
    incidents.stream()
        .filter(it -> it.problem().isError() && it.problem().kind().equals(Subject.ROUTE.word()))
        .filter(it -> name.isEmpty() || isAbout(it, name))
        .map(it -> route(it, beginning(it, entries)))
        .forEach(rows::add);
    rows.sort(Comparator.comparing(HistoryEntry::time));
    return rows;
  }

  /// Replaces a verdict, and the changes of its deploy, by one row at the time of these changes.
  private static void fold(List<HistoryEntry> rows, HistoryEntry verdict) {
    var start = verdict.startedAt().orElseThrow();
    var changes =
        rows.stream()
            .filter(row -> row.type() == EntryType.CHANGE && row.author().equals(verdict.author()))
            .filter(row -> row.time().equals(start))
            .filter(row -> row.stack().isEmpty() || row.stack().equals(verdict.stack()))
            .toList();
    var pushes =
        rows.stream()
            .filter(row -> row.objectKind().equals(PushedImage.KIND.word()))
            .filter(row -> row.author().equals(verdict.author()) && !row.action().equals("remove"))
            .filter(row -> !row.time().isAfter(start) && row.time().plus(PUSH_TIME).isAfter(start))
            .filter(row -> changes.stream().anyMatch(change -> namesImage(change, row.name())))
            .toList();
    var details = new ArrayList<>(verdict.details());
    changes.forEach(change -> details.add(summary(change)));
    int place = rows.indexOf(changes.isEmpty() ? verdict : changes.getFirst());
    var row = verdict.withTime(start).withObjectKind("release").withDetails(details);
    rows.add(place, row);
    rows.remove(verdict);
    rows.removeAll(changes);
    rows.removeAll(pushes);
  }

  private static boolean namesImage(HistoryEntry change, String image) {
    return change.details().stream().anyMatch(detail -> detail.contains(" " + image));
  }

  /// `shop_web: image web:1 -> web:2`, `shop_default: network created`
  private static String summary(HistoryEntry change) {
    var details = HistoryText.details(change);
    boolean isUpdate = !List.of("create", "remove").contains(change.action()) && !details.isEmpty();
    if (isUpdate && change.objectKind().equals(Service.KIND.word())) {
      return change.name() + ": " + String.join(", ", details);
    }
    var rest = details.isEmpty() ? "" : " (" + String.join(", ", details) + ")";
    return change.name() + ": " + HistoryText.action(change) + rest;
  }

  /// The services of a project have its name in front of theirs.
  private static boolean isAbout(Incident incident, String name) {
    return incident.problem().services().stream()
        .anyMatch(service -> service.equals(name) || service.startsWith(name + "_"));
  }

  /// Incidents are recorded by the minute. An outage gets the start of its first minute, but never
  /// stands before the release that it is blamed on.
  private static Instant beginning(Incident incident, List<HistoryEntry> entries) {
    var blame = BLAME.matcher(incident.problem().cause());
    if (!blame.find()) {
      return incident.since();
    }
    var title = blame.group(1) + " ";
    return entries.stream()
        .filter(entry -> isAbout(incident, entry.stack()))
        .filter(entry -> entry.details().stream().anyMatch(detail -> detail.startsWith(title)))
        .flatMap(entry -> entry.startedAt().stream())
        .filter(start -> start.truncatedTo(ChronoUnit.MINUTES).equals(incident.since()))
        .findFirst()
        .orElse(incident.since());
  }

  private static HistoryEntry route(Incident incident, Instant beginning) {
    var problem = incident.problem();
    var length = QuorumText.age(Duration.between(incident.since(), incident.until()));
    return HistoryEntryBuilder.builder()
        .time(beginning)
        .lastTime(incident.until())
        .count(1)
        .type(EntryType.FAILURE)
        .objectKind(problem.kind())
        .name(problem.name())
        .action("failing")
        .details(List.of(problem.cause(), "for about " + length))
        .build();
  }
}
