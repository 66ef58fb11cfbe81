package skep.shell.compose;

import static java.util.stream.Collectors.joining;
import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.common.Exit;
import skep.common.NetworksApi;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.core.orchestrator.ContainerLabels;
import skep.model.ClusterObject;
import skep.project.origin.OriginList;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.shell.project.NameWarnings;
import skep.shell.project.OneOffs;
import skep.shell.stack.StackMaintenance;
import skep.text.JsonText;
import skep.text.Value;

/// `skep compose ps` and `ls`, with Compose's columns and JSON fields.
final class ComposeLists {
  private static final List<String> STATES =
      List.of(
          "created", "dead", "exited", "paused", "removing", "restarting", "running", "unknown");

  private ComposeLists() {}

  static Command containers() {
    return Command.of("compose ps", "List the containers of the project")
        .takes(Positionals.any("[SERVICE...]"))
        .flags(
            flag("--all", "-a", "Also those that do not run, and those of `compose run`"),
            many("--filter", "Only containers in this state: status=running"),
            value(
                "--format", "string", "Format output: table, json, 'table TEMPLATE' or 'TEMPLATE'"),
            OutputFlags.NO_TRUNC,
            flag("--orphans", "", "Also services that are no longer in the files (default true)"),
            flag("--quiet", "-q", "Only the IDs of the containers"),
            flag("--services", "", "Only the names of the services"),
            many(
                "--status", "Only containers in this state (running, restarting, created, exited)"))
        .examples("skep compose ps", "skep compose ps --services --status running")
        .readsProject()
        .changes(Command.Effect.NEVER)
        .runs(ComposeLists::runPs);
  }

  static Command projects() {
    return Command.of("compose ls", "List the projects that run")
        .flags(
            flag("--all", "-a", "Also stopped projects"),
            many("--filter", "Only projects whose name matches: name=shop"),
            value("--format", "string", "Format output: table or json"),
            flag("--quiet", "-q", "Only the names"))
        .examples("skep compose ls")
        .changes(Command.Effect.NEVER)
        .runs(ComposeLists::runLs);
  }

  /// The values of `--filter KEY=VALUE`.
  private static List<String> filters(Arguments arguments, String key) {
    return arguments.texts("--filter").stream()
        .map(filter ->
            arguments.parsed(
                "--filter",
                filter,
                text -> {
                  if (!text.startsWith(key + "=")) {
                    throw new IllegalArgumentException("write %s=VALUE".formatted(key));
                  }
                  return text.substring(key.length() + 1);
                }))
        .toList();
  }

  private static Exit runPs(CommandContext context, Arguments arguments) {
    var states = new ArrayList<>(arguments.texts("--status"));
    states.addAll(filters(arguments, "status"));
    for (var state : states) {
      var _ =
          ComposeArguments.choice(
              ComposeArguments.with(arguments, "--status", state),
              "--status",
              STATES.toArray(String[]::new));
    }
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    stack.warnOfAbsence();
    var rows = rows(stack, arguments.isOn("--all") || !states.isEmpty());
    rows.removeIf(row -> !states.isEmpty() && !states.contains(row.state()));
    rows.forEach(row -> row.task().ifPresent(task -> NameWarnings.print(context, task)));
    if (arguments.isOn("--quiet")) {
      rows.forEach(row -> row.containerId().ifPresent(context::line));
    } else if (arguments.isOn("--services")) {
      rows.stream().map(ContainerRow::key).distinct().forEach(context::line);
    } else {
      var now = context.pacer().now();
      boolean isScreen = OutputFlags.isScreen(context.console(), arguments);
      var listing =
          ContainerRow.listing(rows, stack.name(), now, !arguments.isOn("--no-trunc"), isScreen);
      // The default table has no use for these requests.
      if (arguments.has("--format")) {
        var origin = OriginList.of(context, stack.name());
        var networks = context.get(NetworksApi.resources());
        listing =
            listing
                .field("Labels", row -> Value.of(row.labels(origin)))
                .field("Networks", row -> Value.of(row.networks(networks)));
      }
      OutputFlags.list(context, arguments, listing);
    }
    return Exit.OK;
  }

  /// The container of the named service that `--index` means, or else the first.
  ///
  /// @param isAll whether one that does not run will do
  static ContainerRow one(ComposeStack stack, boolean isAll) {
    var index = stack.arguments().count(ComposeArguments.INDEX.name()).filter(given -> given > 0);
    return rows(stack, isAll).stream()
        .filter(row -> isAll ? row.containerId().isPresent() : row.hasProcesses())
        .filter(row -> index.map(wanted -> wanted == row.number()).orElse(true))
        .findFirst()
        .orElseThrow(
            () -> ComposeExec.notRunning(stack, stack.given().services().getFirst(), index));
  }

  static List<ContainerRow> rows(ComposeStack stack, boolean isAll) {
    var arguments = stack.arguments();
    var keys = stack.given().services();
    var services = new ArrayList<>(stack.deployed());
    if (isAll) {
      services.addAll(OneOffs.of(stack.context(), stack.name()));
    }
    stack.prefetchTasks(services);
    var rows = new ArrayList<ContainerRow>();
    for (var service : services) {
      var key = stack.keyOf(service.labels().getOrDefault(OneOffs.SERVICE, service.name()));
      boolean isOrphan = !stack.files().chosen().get("services").get(key).isPresent();
      if ((keys.isEmpty() || keys.contains(key))
          && !(isOrphan && arguments.text("--orphans").equals("false"))) {
        rows.addAll(ContainerRow.of(key, service, stack.tasks(service)));
      }
    }
    rows.removeIf(row -> !isAll && !row.isActive());
    return rows;
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    boolean isJson = ComposeArguments.choice(arguments, "--format", "table", "json").equals("json");
    var patterns =
        filters(arguments, "name").stream()
            .map(text -> arguments.parsed("--filter", text, Pattern::compile))
            .toList();
    var tasks = context.get(TasksApi.labeled(ClusterObject.STACK_LABEL));
    var projects = new TreeMap<String, Map<String, Integer>>();
    for (var service : context.get(ServicesApi.labeled(ClusterObject.STACK_LABEL))) {
      if (patterns.isEmpty()
          || patterns.stream().anyMatch(p -> p.matcher(service.stack()).find())) {
        var own = tasks.stream().filter(task -> task.serviceId().equals(service.id())).toList();
        ContainerRow.of("", service, own).stream()
            .filter(row -> row.isActive() || arguments.isOn("--all"))
            .forEach(row ->
                projects
                    .computeIfAbsent(service.stack(), _ -> new TreeMap<>())
                    .merge(row.state(), 1, Integer::sum));
      }
    }
    var files = new TreeMap<String, String>();
    for (var origin : OriginList.read(context)) {
      files.put(origin.id(), ContainerLabels.configFiles(origin));
    }
    if (isJson && !arguments.isOn("--quiet")) {
      var all =
          Value.list(
              projects.entrySet(),
              project ->
                  Value.noFields()
                      .with("Name", project.getKey())
                      .with("Status", status(project.getValue()))
                      .with("ConfigFiles", files.getOrDefault(project.getKey(), "")));
      context
          .console()
          .data(
              JsonText.write(Value.list(all.items(), it -> OutputFlags.withAge(context, it)))
                  + "\n");
    } else {
      var listing =
          Listing.of(projects.entrySet())
              .column("Name", project -> project.getKey())
              .column("Status", project -> status(project.getValue()))
              .column("ConfigFiles", project -> files.getOrDefault(project.getKey(), ""));
      OutputFlags.list(
          context, arguments, StackMaintenance.read(context).shownIn(listing, Map.Entry::getKey));
    }
    return Exit.OK;
  }

  private static String status(Map<String, Integer> counts) {
    return counts.entrySet().stream()
        .map(count -> "%s(%d)".formatted(count.getKey(), count.getValue()))
        .collect(joining(", "));
  }
}
