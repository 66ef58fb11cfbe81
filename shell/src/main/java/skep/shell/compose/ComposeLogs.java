package skep.shell.compose;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import skep.common.Exit;
import skep.common.LogsRequest;
import skep.common.UserError;
import skep.common.Wait;
import skep.model.Service;
import skep.model.Task;
import skep.protocol.LogLine;
import skep.protocol.LogPattern;
import skep.protocol.SavedLogs;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.logs.MergedLog;
import skep.shell.logs.SavedLogClient;
import skep.shell.service.TaskStart;

/// Logs in Compose's layout, all on stdout: `skep compose logs`, and an attached `up`.
final class ComposeLogs implements MergedLog.Lines {
  static final Option NO_COLOR = flag("--no-color", "", "No colours (the default)").withoutEffect();
  static final Option NO_PREFIX = flag("--no-log-prefix", "", "Leave out the names of services");

  private static final Duration CHECK = Duration.ofMillis(500);

  /// The last lines of a container may come after the news of its end.
  private static final Duration LAST_LINES = Duration.ofSeconds(1);

  private final ComposeStack stack;
  private final List<Service> services;
  private final Predicate<LogLine> isWanted;
  private final BooleanSupplier hasEnded;
  private final int width;
  private List<String> saved = List.of();
  private List<String> followed = List.of();
  private Instant nextCheck = Instant.EPOCH;
  private Instant lastCheck = Instant.EPOCH;
  private boolean isEnding;

  /// The source whose line is not ended yet.
  private String open = "";

  /// @param hasEnded whether a followed log is complete
  ComposeLogs(
      ComposeStack stack,
      List<Service> services,
      Predicate<LogLine> isWanted,
      BooleanSupplier hasEnded) {
    this.stack = stack;
    this.services = services;
    this.isWanted = isWanted;
    this.hasEnded = hasEnded;
    this.width =
        services.stream()
            .mapToInt(
                each -> (stack.keyOf(each.name()) + "-" + each.spec().mode().replicas()).length())
            .max()
            .orElse(0);
  }

  static Command command() {
    return Command.of("compose logs", "Show the output of services")
        .takes(Positionals.any("[SERVICE...]"))
        .flags(
            MergedLog.FOLLOW,
            MergedLog.GREP,
            ComposeArguments.INDEX,
            NO_COLOR,
            NO_PREFIX,
            MergedLog.PRETTY,
            MergedLog.SINCE,
            value("--tail", "-n", "string", "Number of lines from the end of each container's log"),
            flag("--timestamps", "-t", "Show timestamps"),
            value("--until", "string", "Show logs before a time, or a duration ago (42m)"))
        .examples("skep compose logs -f --tail 100 web")
        .readsProject()
        .changes(Command.Effect.NEVER)
        .runs(ComposeLogs::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var index = arguments.count(ComposeArguments.INDEX.name()).filter(number -> number > 0);
    if (index.isPresent() && arguments.positionals().size() != 1) {
      throw UserError.usage("--index needs one service", "name it after the flags");
    }
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    stack.warnOfAbsence();
    var services = stack.selected();
    boolean isTail = arguments.text("--tail").matches("\\d+");
    var saved = MergedLog.isSearch(arguments) && !isTail ? savedNames(stack) : List.<String>of();
    var hidden = new TreeSet<String>();
    stack.prefetchTasks(services);
    for (var service : services) {
      var tasks = stack.tasks(service);
      if (index.isPresent() && tasks.stream().noneMatch(task -> task.number() == index.get())) {
        throw ComposeExec.notRunning(stack, arguments.positional(0), index);
      }
      if (tasks.isEmpty() && saved.isEmpty()) {
        context.warn("note: %s has no containers, so it has no log".formatted(service.name()));
      }
      hidden.addAll(saved.isEmpty() ? replaced(tasks, isTail) : List.of());
    }
    var inactive = stack.inactive();
    var logs =
        new ComposeLogs(
            stack,
            services,
            line ->
                !hidden.contains(line.taskId())
                    && (!arguments.isOn("--follow") || !inactive.contains(serviceOf(line)))
                    && index.map(number -> line.task().endsWith("." + number)).orElse(true),
            () ->
                arguments.isOn("--follow")
                    && haveEnded(stack, stack.refreshed(stack.name()).selected()));
    logs.saved = saved;
    logs.followed =
        arguments.positionals().isEmpty()
            ? List.of("stack:" + stack.name())
            : savedNames(stack).stream().map(SavedLogs::service).toList();
    return services.isEmpty() && saved.stream().noneMatch(name -> SavedLogClient.has(context, name))
        ? Exit.OK
        : MergedLog.print(context, arguments, logs);
  }

  private static List<String> savedNames(ComposeStack stack) {
    var keys = stack.arguments().positionals();
    return keys.isEmpty() ? List.of(stack.name()) : keys.stream().map(stack::serviceName).toList();
  }

  @Override
  public List<String> saved() {
    return saved;
  }

  @Override
  public List<String> followed() {
    return followed;
  }

  private static String serviceOf(LogLine line) {
    return line.task().substring(0, Math.max(0, line.task().lastIndexOf('.')));
  }

  /// Compose keeps a log over restarts, and drops it with a recreated container.
  ///
  /// @param tasks the newest first
  /// @param isTail whether only the end of each replica's log is wanted
  /// @return ids
  private static List<String> replaced(List<Task> tasks, boolean isTail) {
    var newest = new TreeMap<String, Task>();
    tasks.stream().filter(TaskStart::hasStarted).forEach(t -> newest.putIfAbsent(t.name(), t));
    return tasks.stream()
        .filter(task -> {
          var last = newest.getOrDefault(task.name(), task);
          return task.state().isTerminal()
              && task.createdAt().isBefore(last.createdAt())
              && (isTail || !task.spec().containerSpec().equals(last.spec().containerSpec()));
        })
        .map(Task::id)
        .toList();
  }

  static boolean haveEnded(ComposeStack stack, List<Service> services) {
    return services.stream()
        .allMatch(service ->
            service.schedule().isEmpty()
                && stack.tasks(service).stream()
                    .noneMatch(
                        task -> (task.isLive() && !task.staysStopped()) || TaskStart.isUp(task)));
  }

  @Override
  public boolean isOver() {
    var now = stack.context().pacer().now();
    if (now.isBefore(nextCheck)) {
      return false;
    }
    boolean wasEnding = isEnding;
    isEnding = ended();
    lastCheck = now;
    nextCheck = now.plus(isEnding ? LAST_LINES : CHECK);
    return wasEnding && isEnding;
  }

  /// A log outlasts a change of leader.
  private boolean ended() {
    try {
      return new Wait(stack.context().pacer(), Duration.ZERO, CHECK)
          .found(() -> Optional.of(hasEnded.getAsBoolean()), () -> false);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public LogsRequest query() {
    return LogsRequest.merged(services.stream().map(Service::id).toList())
        .matching(stack.arguments().parsed(MergedLog.GREP.name(), LogPattern::of))
        .until(MergedLog.time(stack.context(), stack.arguments(), "--until"));
  }

  @Override
  public void write(LogLine line) {
    if (!isWanted.test(line)) {
      return;
    }
    var out = stack.context().console().out();
    if (!open.equals(MergedLog.source(line))) {
      endLine();
      out.print(prefix(line));
    }
    out.writeBytes(line.bytes());
    open = line.isPartial() ? MergedLog.source(line) : "";
    if (!line.isPartial()) {
      out.print('\n');
    }
    // Waiting lines belong to the log. Later ones, of services that still run, must not prolong it.
    if (isEnding && line.time().isBefore(lastCheck)) {
      nextCheck = stack.context().pacer().now().plus(LAST_LINES);
    }
  }

  @Override
  public void endLine() {
    if (!open.isEmpty()) {
      stack.context().console().out().print('\n');
      open = "";
    }
  }

  private String prefix(LogLine line) {
    var time = stack.arguments().isOn("--timestamps") ? line.time() + " " : "";
    if (stack.arguments().isOn(NO_PREFIX.name())) {
      return time;
    }
    int dot = line.task().lastIndexOf('.');
    var slot = line.task().substring(dot + 1);
    var name = stack.keyOf(serviceOf(line)) + "-" + (slot.matches("\\d+") ? slot : line.node());
    return name + " ".repeat(Math.max(0, width - name.length())) + "  | " + time;
  }
}
