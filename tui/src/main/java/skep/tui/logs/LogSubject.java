package skep.tui.logs;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.base.text.ShellWords;
import skep.model.Service;
import skep.model.Task;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;

/// Whose log is open, and where it is shown.
///
/// @param about a task, a service, a project, or a search, whose pattern may be empty
/// @param name of that object when the log was opened; its id if it was gone already
/// @param ids of its task or its services that existed then
/// @param minute the past minute that the dashboard shows; empty: the present
public record LogSubject(
    Ref about, String name, List<String> ids, Use use, Optional<Instant> minute) {

  /// Where a log is shown.
  public enum Use {
    VIEW,
    /// On a service's page.
    PAGE,
    /// Below the lists.
    PREVIEW
  }

  public static LogSubject of(DashRows rows, Ref about, Use use) {
    var objects = rows.swarm().objects();
    var task = objects.task(about.id());
    List<String> ids =
        switch (about.kind()) {
          case STACK ->
              rows.servicesOfStack(about.id()).stream().map(row -> row.service().id()).toList();
          case SERVICE -> objects.service(about.id()).stream().map(Service::id).toList();
          case TASK -> task.stream().map(Task::id).toList();
          default -> List.of();
        };
    var name = task.map(objects::taskName).orElseGet(() -> rows.nameOf(about));
    return new LogSubject(about, name, ids, use, rows.time().at());
  }

  /// A log stays open when its service is removed.
  public boolean isSameAs(LogSubject other) {
    return about.equals(other.about) && use == other.use && minute.equals(other.minute);
  }

  /// What the nodes search for; empty: they send all lines.
  public String pattern() {
    return about.kind() == Ref.Kind.SEARCH ? about.id() : "";
  }

  /// Only the lines of one task have to be read for some filters.
  public LogSubject narrowed(LogFilter filter) {
    return filter.task().isEmpty() || !pattern().isEmpty()
        ? this
        : new LogSubject(
            Ref.task(filter.task().get().id()), filter.task().get().name(), List.of(), use, minute);
  }

  /// Returns the `logs` command that prints the same lines, without the leading `skep`. The result
  /// is empty if that command cannot filter like this.
  ///
  /// @param since the time of the first line; empty: the last lines and all new ones
  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  public Optional<String> command(LogFilter filter, Optional<Instant> since) {
    boolean hasPattern = !filter.pattern().isEmpty();
    if (filter.isTroubles()
        || (hasPattern && (filter.isInverted() || filter.context() > 0 || !pattern().isEmpty()))) {
      return Optional.empty();
    }
    var words = new ArrayList<>(List.of("logs"));
    words.addAll(
        since
            .map(time -> List.of("--since", time.truncatedTo(ChronoUnit.MILLIS).toString()))
            .orElse(List.of("-f", "--tail", "" + LogScanner.tail(this))));
    var grep = filter.pattern() + pattern();
    if (!grep.isEmpty()) {
      words.add("--grep=" + ShellWords.quoted(grep));
    }
    words.add(
        filter
            .task()
            .map(LogFilter.OneTask::id)
            .orElse(
                switch (about.kind()) {
                  case SEARCH -> "--all";
                  case TASK -> about.id();
                  default -> ShellWords.quoted(name);
                }));
    return Optional.of(String.join(" ", words));
  }
}
