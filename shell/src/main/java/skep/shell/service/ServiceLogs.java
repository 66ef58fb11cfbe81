package skep.shell.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.LogsRequest;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.health.SafeText;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.LogLine;
import skep.protocol.LogPattern;
import skep.protocol.SavedLogs;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Failure;
import skep.shell.command.ProjectScope;
import skep.shell.logs.MergedLog;
import skep.shell.logs.SavedLogClient;
import skep.shell.output.OutputFlags;
import skep.shell.output.TaskRows.TaskNames;
import skep.shell.terminal.Terminals;

/// `skep service logs`: what all tasks of some services wrote, in the order of time.
public final class ServiceLogs implements MergedLog.Lines {
  private static final int SHORT_ID = 12;
  private static final String PATTERN = "--grep";
  private static final String RED = "\033[1;31m";
  private static final String PLAIN = "\033[0m";
  private static final int NOT_FOUND = 404;

  private final CommandContext context;
  private final Arguments arguments;
  private final List<LogSource> sources;
  private final Optional<LogPattern> pattern;
  private final int widest;

  /// Ids of the ended tasks whose lines `--tail` leaves out.
  private final Set<String> hidden;

  /// Those of them that had lines.
  private final Set<String> dropped = new TreeSet<>();

  /// The line that is printed in part.
  private Optional<LogLine> open = Optional.empty();

  /// @param path of its kind: `services` or `tasks`
  /// @param id empty if only saved logs are left
  /// @param saved the name of its saved logs
  /// @param followed see [MergedLog.Lines#followed]; the id if that was given
  /// @param widest number of digits of its highest slot
  private record LogSource(String path, String id, String saved, String followed, int widest) {
    LogsRequest query() {
      return path.equals("tasks") ? LogsRequest.ofTask(id) : LogsRequest.ofService(id);
    }
  }

  private ServiceLogs(CommandContext context, Arguments arguments, List<LogSource> sources) {
    this.context = context;
    this.arguments = arguments;
    this.sources = sources;
    this.pattern = arguments.parsed(PATTERN, LogPattern::of);
    this.widest = sources.stream().mapToInt(LogSource::widest).max().orElse(1);
    this.hidden = hiddenTasks(context, arguments, sources);
  }

  public static Command command() {
    return Command.of(
            "service logs", "Fetch the logs of the project or swarm, or of some services and tasks")
        .takes(Positionals.any("[SERVICE|STACK|TASK...]"))
        .flags(
            ProjectScope.ALL,
            flag("--details", "", "Show extra details provided to logs"),
            MergedLog.FOLLOW,
            MergedLog.FORMAT,
            MergedLog.GREP,
            flag("--no-resolve", "", "Do not map IDs to Names in output"),
            flag("--no-task-ids", "", "Do not include task IDs in output"),
            OutputFlags.NO_TRUNC,
            MergedLog.PRETTY,
            flag("--raw", "", "Do not neatly format logs"),
            MergedLog.SINCE,
            value("--tail", "-n", "string", "Number of lines from the end of each task's logs"),
            flag("--timestamps", "-t", "Show timestamps"),
            value("--until", "string", "Show logs before a time, or a duration ago (42m)"))
        .examples(
            "skep service logs web",
            "skep service logs -f --since 10m --tail 20 web api",
            "skep service logs -f --grep 'timeout|refused'",
            "skep service logs --since 12h --until 11h --pretty web")
        .reads()
        .runs(ServiceLogs::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    MergedLog.checkFormat(arguments);
    return print(context, arguments, found(context, arguments));
  }

  private static Exit print(CommandContext context, Arguments arguments, List<LogSource> sources) {
    var logs = new ServiceLogs(context, arguments, sources);
    try {
      if (arguments.isOn("--follow")) {
        logs.noteLeftOut(logs.hidden); // A followed log has no last line.
        return MergedLog.print(context, arguments, logs);
      }
      var exit = MergedLog.print(context, arguments, logs);
      logs.noteLeftOut(logs.dropped);
      return exit;
    } catch (ApiException e) {
      // Something was removed since its lookup. Only a followed log may have printed lines by now.
      if (e.status() == NOT_FOUND && !arguments.isOn("--follow")) {
        var left = found(context, arguments);
        if (!left.equals(sources)) {
          return print(context, arguments, left);
        }
      }
      throw e;
    }
  }

  /// The ended tasks of the services, except for the last failed one of each. A service without a
  /// running task, such as a migration, also keeps the task that ended last.
  private static Set<String> hiddenTasks(
      CommandContext context, Arguments arguments, List<LogSource> sources) {
    var hidden = new TreeSet<String>();
    var services =
        sources.stream().filter(it -> it.path().equals("services")).map(LogSource::id).toList();
    if (!ProjectScope.isLimited(arguments)
        || !arguments.text("--tail").matches("0*[1-9]\\d*")
        || MergedLog.isSearch(arguments)
        || services.isEmpty()) {
      return hidden;
    }
    var all = context.get(TasksApi.ofService(services.toArray(String[]::new))).stream();
    for (var tasks : all.collect(groupingBy(Task::serviceId)).values()) {
      var ended =
          tasks.stream()
              .filter(task -> task.state().isTerminal())
              .sorted(Comparator.comparing((Task task) -> task.status().timestamp()).reversed())
              .toList();
      boolean runs = tasks.stream().anyMatch(task -> task.state() == TaskState.RUNNING);
      ended.stream().skip(runs ? 0 : 1).forEach(task -> hidden.add(task.id()));
      ended.stream()
          .filter(task -> task.state() == TaskState.FAILED)
          .limit(1)
          .forEach(task -> hidden.remove(task.id()));
    }
    sources.forEach(named -> hidden.remove(named.id()));
    return hidden;
  }

  private void noteLeftOut(Set<String> tasks) {
    var parts = new ArrayList<>(ProjectScope.counted(tasks.size(), "ended task", ""));
    var stack = ProjectScope.stack(arguments);
    if (stack.isPresent()) {
      long others =
          context.get(ServicesApi.list()).stream()
              .filter(service -> !service.stack().equals(stack.get()))
              .count();
      parts.addAll(ProjectScope.counted(others, "service", " outside project " + stack.get()));
    }
    ProjectScope.noteLeftOut(context.console(), arguments, parts);
  }

  @Override
  public boolean leavesOut(LogLine line) {
    boolean isHidden = hidden.contains(line.taskId());
    if (isHidden) {
      dropped.add(line.taskId());
    }
    return isHidden;
  }

  private static List<LogSource> ofProject(
      CommandContext context, Arguments arguments, String stack) {
    var services = StackServices.of(context, stack);
    if (!services.isEmpty()) {
      return services.stream().map(it -> source(it, stack, "stack:" + stack)).toList();
    }
    var absent =
        new UserError(
            Exit.NOT_FOUND,
            "project %s is not deployed".formatted(stack),
            "`skep logs --all` shows the logs of the whole swarm");
    if (!MergedLog.isSearch(arguments)) {
      throw absent;
    }
    return List.of(removed(context, arguments, stack, absent));
  }

  private static LogSource source(Service service, String saved, String followed) {
    var mode = service.spec().mode();
    int widest = mode.replicated().isPresent() ? Long.toString(mode.replicas()).length() : 0;
    return new LogSource("services", service.id(), saved, followed, widest);
  }

  private static List<LogSource> found(CommandContext context, Arguments arguments) {
    var stack = ProjectScope.stack(arguments);
    if (stack.isPresent()) {
      return ofProject(context, arguments, stack.get());
    }
    return arguments.positionals().stream()
        .flatMap(name -> found(context, arguments, name).stream())
        .toList();
  }

  private static List<LogSource> found(CommandContext context, Arguments arguments, String name) {
    try {
      var sources = new ArrayList<LogSource>();
      for (var service : StackServices.find(context, name)) {
        boolean isByName = service.name().equals(name);
        boolean isByStack = !isByName && service.stack().equals(name);
        var saved = isByStack ? name : SavedLogs.service(service.name());
        var followed = isByStack ? "stack:" + name : isByName ? saved : service.id();
        sources.add(source(service, saved, followed));
      }
      return List.copyOf(sources);
    } catch (ApiException e) {
      if (Failure.of(e).exit() != Exit.NOT_FOUND) {
        throw e;
      }
    }
    Task task;
    try {
      task = TaskNames.find(context, name);
    } catch (UserError absent) {
      return List.of(removed(context, arguments, name, absent));
    }
    var id = task.id();
    var saved = task.name().equals(name) ? name : id;
    int widest = task.slot() > 0 ? Integer.toString(task.slot()).length() : 0;
    return List.of(new LogSource("tasks", id, saved, id, widest));
  }

  /// A service, stack or task of which only saved logs are left.
  private static LogSource removed(
      CommandContext context, Arguments arguments, String name, UserError absent) {
    var rows = SavedLogClient.of(context, name);
    if (rows.stream().allMatch(row -> !row.error().isEmpty())) {
      rows.forEach(row ->
          context.warn(
              SafeText.line(
                  "note: node %s: its saved logs are missing: %s"
                      .formatted(row.node(), row.error()))));
      throw absent;
    } else if (!MergedLog.isSearch(arguments)) {
      throw new UserError(
          Exit.NOT_FOUND,
          "no such task or service: " + name,
          "it was removed; `skep logs --since 14d %s` shows its saved logs".formatted(name));
    }
    return new LogSource("", "", name, "", 1);
  }

  @Override
  public List<String> saved() {
    if (!MergedLog.isSearch(arguments)) {
      return List.of();
    }
    return sources.isEmpty()
        ? List.of(SavedLogs.ALL)
        : sources.stream().map(LogSource::saved).distinct().toList();
  }

  @Override
  public List<String> followed() {
    boolean hasNames = sources.stream().anyMatch(source -> !source.followed().equals(source.id()));
    return hasNames && arguments.isOn("--follow")
        ? sources.stream()
            .map(LogSource::followed)
            .filter(name -> !name.isEmpty())
            .distinct()
            .toList()
        : List.of();
  }

  /// Whether Docker's own endpoint has what is wanted.
  private boolean isOfOne() {
    return sources.size() == 1
        && pattern.isEmpty()
        && !sources.getFirst().id().isEmpty()
        && followed().isEmpty();
  }

  @Override
  public LogsRequest query() {
    var ids = sources.stream().map(LogSource::id).filter(id -> !id.isEmpty()).toList();
    var query = isOfOne() ? sources.getFirst().query() : LogsRequest.merged(ids);
    return query.matching(pattern).until(MergedLog.time(context, arguments, "--until"));
  }

  @Override
  public void write(LogLine line) {
    var console = context.console();
    boolean isError = line.stream().equals(LogLine.ERR);
    var to = isError ? console.err() : console.out();
    if (!open.map(MergedLog::source).equals(Optional.of(MergedLog.source(line)))) {
      endLine();
      to.print(prefix(line));
    }
    to.writeBytes(marked(line));
    open = Optional.of(line);
    if (!line.isPartial()) {
      endLine();
    }
    if (isError) {
      console.out().flush();
    }
    to.flush();
  }

  /// What was searched for is red on a terminal.
  private byte[] marked(LogLine line) {
    var console = context.console();
    return pattern.isPresent()
            && console.isTerminal()
            && Terminals.hasColours(console.environment())
        ? pattern.get().marked(new String(line.bytes(), UTF_8), RED, PLAIN).getBytes(UTF_8)
        : line.bytes();
  }

  /// A task need not end its last line itself.
  @Override
  public void endLine() {
    var console = context.console();
    open.ifPresent(
        line -> (line.stream().equals(LogLine.ERR) ? console.err() : console.out()).print('\n'));
    open = Optional.empty();
  }

  private String prefix(LogLine line) {
    var text = new StringBuilder();
    if (arguments.isOn("--timestamps")) {
      text.append(line.time()).append(' ');
    }
    if (arguments.isOn("--details")) {
      text.append("com.docker.swarm.node.id=")
          .append(line.nodeId())
          .append(",com.docker.swarm.service.id=")
          .append(line.serviceId())
          .append(",com.docker.swarm.task.id=")
          .append(line.taskId())
          .append(' ');
    }
    return arguments.isOn("--raw") ? text.toString() : text + who(line);
  }

  /// `web.1.wwjcm4oyvqkn@node1 | `, as Docker has it.
  private String who(LogLine line) {
    boolean resolves = !arguments.isOn("--no-resolve");
    int dot = line.task().lastIndexOf('.');
    var slot = line.task().substring(dot + 1);
    slot = slot.matches("\\d+") ? slot : "0"; // of a global service it is the node's id
    var service = resolves && dot > 0 ? line.task().substring(0, dot) : line.serviceId();
    var text = new StringBuilder(service + "." + slot);
    if (!arguments.isOn("--no-task-ids")) {
      var task = line.taskId();
      boolean cuts = !arguments.isOn("--no-trunc") && task.length() > SHORT_ID;
      text.append('.').append(cuts ? task.substring(0, SHORT_ID) : task);
    }
    text.append('@').append(resolves ? line.node() : line.nodeId());
    text.repeat(' ', Math.max(0, widest - slot.length()));
    return text + "    | ";
  }
}
