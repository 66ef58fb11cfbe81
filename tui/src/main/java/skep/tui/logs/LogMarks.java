package skep.tui.logs;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.health.TaskHealth;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.TimelineTable;

/// What happened between the lines of a log: releases, changes, crashes and new tasks.
public final class LogMarks {
  /// The history records a failure within this time of the task's own status.
  private static final Duration SAME_FAILURE = Duration.ofSeconds(10);

  private LogMarks() {}

  /// The marks of a log. The matches of a search have none.
  public static NavigableMap<LineId, LogEntry> of(
      DashRows rows, LogSubject subject, LogFilter filter) {
    var marks = new TreeMap<LineId, LogEntry>();
    if (!subject.pattern().isEmpty() || subject.use() != LogSubject.Use.VIEW) {
      return marks;
    }
    var narrow = subject.narrowed(filter);
    var kind = narrow.about().kind();
    var name = kind == Ref.Kind.TASK ? serviceOf(narrow.name()) : narrow.name();
    var services =
        kind == Ref.Kind.STACK
            ? rows.servicesOfStack(name)
            : rows.services().stream().filter(row -> row.name().equals(name)).toList();
    var tasks =
        services.stream()
            .flatMap(row -> rows.health().tasksOfService(row.service().id()).stream())
            .toList();
    var found = new ArrayList<LogEntry>();
    var slots = new TreeSet<String>();
    for (var task :
        tasks.stream().sorted(Comparator.comparing(it -> it.task().createdAt())).toList()) {
      boolean isRestart = !slots.add(task.name());
      if (!task.node().isEmpty()
          && (kind != Ref.Kind.TASK || task.task().id().equals(narrow.about().id()))) {
        found.addAll(of(task, isRestart));
      }
    }
    for (var entry : rows.time().data().changes()) {
      boolean isOwn =
          kind == Ref.Kind.SEARCH
              || name.equals(kind == Ref.Kind.STACK ? entry.stack() : entry.name());
      if (isOwn && tasks.stream().noneMatch(task -> isOnlyAbout(entry, task))) {
        found.add(of(rows, entry));
      }
    }
    var stack = services.isEmpty() ? name : services.getFirst().service().stack();
    for (var release : rows.time().data().revisions().getOrDefault(stack, List.of())) {
      var text = "release %s of %s".formatted(release.name(), stack);
      found.add(LogEntry.note(release.createdAt(), LogEntry.Kind.CHANGE, text));
    }
    found.forEach(mark -> marks.put(mark.id(), mark));
    return marks;
  }

  /// The service's name in that of a task.
  public static String serviceOf(String task) {
    return task.substring(0, Math.max(0, task.lastIndexOf('.')));
  }

  /// Where a log opens for a minute: at its first failure, else at its first mark or its start.
  public static LineId inMinute(NavigableMap<LineId, LogEntry> marks, Instant minute) {
    var within = marks.subMap(LineId.at(minute), LineId.at(minute.plusSeconds(60))).values();
    return Stream.concat(
            within.stream().filter(it -> it.kind() == LogEntry.Kind.FAULT), within.stream())
        .map(LogEntry::id)
        .findFirst()
        .orElse(LineId.at(minute));
  }

  /// @param isRestart whether the task takes the place of an earlier one
  private static List<LogEntry> of(TaskHealth row, boolean isRestart) {
    var marks = new ArrayList<LogEntry>();
    var who = row.name() + " on " + row.node();
    var ended = row.task().status().timestamp();
    if (isRestart) {
      marks.add(
          LogEntry.note(row.task().createdAt(), LogEntry.Kind.CHANGE, "restart: new task " + who));
    }
    if (row.isFailed()) {
      var cause = row.error().isEmpty() ? "" : ": " + row.error();
      marks.add(LogEntry.note(ended, LogEntry.Kind.FAULT, who + " failed" + cause));
    } else if (row.task().asEnded().state().isTerminal()) {
      marks.add(
          LogEntry.note(
              ended,
              LogEntry.Kind.CHANGE,
              (row.isCurrent() ? "" : "the earlier task ") + who + " has ended"));
    }
    return marks;
  }

  /// Whether the task's own mark says the same as the entry.
  private static boolean isOnlyAbout(HistoryEntry entry, TaskHealth row) {
    return entry.type() == EntryType.FAILURE
        && row.isFailed()
        && entry.name().equals(serviceOf(row.name()))
        && Duration.between(entry.time(), row.task().status().timestamp())
                .abs()
                .compareTo(SAME_FAILURE)
            < 0;
  }

  private static LogEntry of(DashRows rows, HistoryEntry entry) {
    var text = entry.name() + ": " + TimelineTable.text(entry);
    if (entry.count() > 1) {
      text += ", %d times until %s".formatted(entry.count(), rows.minute(entry.lastTime()));
    }
    text += entry.who().isEmpty() ? "" : ", by " + entry.who();
    return LogEntry.note(
        entry.time(),
        entry.type() == EntryType.FAILURE ? LogEntry.Kind.FAULT : LogEntry.Kind.CHANGE,
        text);
  }
}
