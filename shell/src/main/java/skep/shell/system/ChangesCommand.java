package skep.shell.system;

import static skep.shell.command.Command.Option.value;
import static skep.shell.command.ProjectScope.admits;

import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.client.ApiException;
import skep.common.ApiRead;
import skep.common.Exit;
import skep.common.SystemApi;
import skep.health.DisplayWidth;
import skep.health.HistoryText;
import skep.health.SafeText;
import skep.health.problems.Incident;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.Author;
import skep.protocol.ChangeHistory;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.ProjectScope;
import skep.shell.flags.TimeFlag;
import skep.shell.format.Listing;
import skep.shell.names.ShortNames;
import skep.shell.output.OutputFlags;

/// `skep changes`: who changed what, and what failed, on one time line.
public record ChangesCommand(CommandContext context, Arguments arguments) {

  public static Command command() {
    return Command.of("changes", "Show who changed what, and what failed, oldest first")
        .takes(Positionals.optional("[STACK|SERVICE|NODE]"))
        .flags(
            OutputFlags.FORMAT,
            value("--since", "string", "Show entries since a time, or a duration ago (12h, 7d)"),
            value("--tail", "-n", "uint", "Show only this many of the newest entries"))
        .examples("skep changes --since 12h", "skep changes shop", "skep changes --format wide")
        .reads()
        .runs((context, arguments) -> new ChangesCommand(context, arguments).run());
  }

  private Exit run() {
    var pacer = context.pacer();
    var since =
        arguments.parsed("--since", text -> TimeFlag.parse(text, pacer.now(), pacer.zone()));
    var tail = arguments.count("--tail");
    var name = arguments.positionals().stream().findFirst().orElse("");
    boolean isFolded = List.of("", "table").contains(arguments.text("--format"));
    var project = arguments.text(ProjectScope.NAME.name());
    long limit = isFolded || !project.isEmpty() ? 0 : Math.min(tail.orElse(0L), 1_000_000);
    var incidents = SystemApi.incidents(since.orElse(Instant.EPOCH), Optional.empty());
    if (isFolded) {
      context.prefetch(incidents);
    }
    var history = context.get(SystemApi.changes(name, since, (int) limit));
    reportStart(history, since.orElse(Instant.MIN));
    var entries = history.entries().stream().filter(it -> admits(arguments, it.stack())).toList();
    if (entries.isEmpty() && !project.isEmpty()) {
      ShortNames.requireDeployed(context, project);
    }
    if (isFolded) {
      var start = since.or(history::changesSince).orElse(Instant.MAX);
      var routes = incidents(incidents).stream().filter(it -> it.until().isAfter(start)).toList();
      entries = ChangeRows.of(entries, routes, name);
    }
    long older = Math.max(0, entries.size() - tail.orElse(Long.MAX_VALUE));
    show(entries.stream().skip(older).toList());
    return Exit.OK;
  }

  /// Failing routes are not in the history, but among the recorded numbers.
  private List<Incident> incidents(ApiRead<List<Incident>> read) {
    try {
      return context.get(read);
    } catch (ApiException e) {
      context.warn("Failing routes are left out: " + ApiException.reason(e));
      return List.of();
    }
  }

  /// Says where the history begins, unless it covers the time that was asked for.
  private void reportStart(ChangeHistory history, Instant since) {
    if (history.changesSince().isEmpty()) {
      context.warn("The history is empty. It begins with the next change.");
      return;
    }
    var changes = history.changesSince().get();
    var failures = history.failuresSince().orElse(changes);
    if (since.isBefore(changes) || since.isBefore(failures)) {
      context.warn(
          changes.equals(failures)
              ? "The history begins at %s.".formatted(local(changes))
              : "The history begins at %s for changes and at %s for failures."
                  .formatted(local(changes), local(failures)));
    }
  }

  private void show(List<HistoryEntry> entries) {
    var listing =
        heads(entries)
            .column("Details", this::details)
            .wide("Type", entry -> entry.type().wire())
            .wide("Stack", HistoryEntry::stack)
            .wide("Count", entry -> Long.toString(entry.count()))
            .wide("FirstAt", entry -> entry.time().toString())
            .wide("LastAt", entry -> entry.lastTime().toString())
            .wide("User", author(Author::user))
            .wide("Login", author(Author::login))
            .wide("Via", author(Author::node))
            .wide("Person", author(author -> author.person().orElse("")));
    int width = context.console().width();
    if (width == 0
        || !arguments.text("--format").isEmpty()
        || listing
            .render("", width, false)
            .lines()
            .allMatch(row -> DisplayWidth.of(row) <= width)) {
      OutputFlags.list(context, arguments, listing);
      return;
    }
    // Too wide for the terminal: details go below their entry.
    var rows = heads(entries).render("", width, false).lines().toList();
    context.line(rows.getFirst());
    for (int i = 0; i < entries.size(); i++) {
      context.line(rows.get(i + 1));
      lines(entries.get(i)).forEach(line -> context.line("    " + SafeText.line(line)));
    }
  }

  private Listing<HistoryEntry> heads(List<HistoryEntry> entries) {
    return Listing.of(entries)
        .column("Time", entry -> local(entry.time()))
        .column("Who", HistoryEntry::who)
        .column("Action", HistoryEntry::action)
        .column(
            "Kind",
            entry -> isForPeople() ? HistoryText.kind(entry) : entry.objectKind().replace('_', ' '))
        .column("Name", HistoryEntry::name);
  }

  private static Function<HistoryEntry, String> author(Function<Author, String> part) {
    return entry -> entry.author().map(part).orElse("");
  }

  /// Programs get the API's names of kinds and fields.
  private boolean isForPeople() {
    return Listing.isTable(arguments.text("--format"));
  }

  private String details(HistoryEntry entry) {
    return String.join("; ", lines(entry));
  }

  private List<String> lines(HistoryEntry entry) {
    var details = isForPeople() ? HistoryText.details(entry) : entry.details();
    boolean isShort = OutputFlags.isScreen(context.console(), arguments);
    var lines = new ArrayList<>(isShort ? HistoryText.shortDetails(entry) : details);
    var where = entry.nodes().isEmpty() ? "" : " on " + String.join(", ", entry.nodes());
    if (entry.count() > 1) {
      lines.add("%d times until %s%s".formatted(entry.count(), local(entry.lastTime()), where));
    } else if (!where.isEmpty()) {
      lines.add(where.strip());
    }
    return lines;
  }

  private String local(Instant time) {
    return DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss")
        .format(time.atZone(context.pacer().zone()));
  }
}
