package skep.shell.service;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.NetworksApi;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.core.deployments.RolloutJudge.RolloutGoal;
import skep.health.NaturalOrder;
import skep.health.ScheduleText;
import skep.health.VolumeText;
import skep.model.ComposeLabels;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.Task.TaskState;
import skep.project.image.ImageResolver;
import skep.project.rollout.AwaitedService;
import skep.project.stack.SpecJson;
import skep.project.volume.VolumeClient;
import skep.protocol.RandomName;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Failure;
import skep.shell.command.ProjectScope;
import skep.shell.format.Listing;
import skep.shell.ingress.FirewallWarnings;
import skep.shell.ingress.IngressCommands.IngressNotes;
import skep.shell.names.ForEachName;
import skep.shell.output.OutputFlags;
import skep.shell.output.TaskRows;
import skep.shell.waits.ClusterWaits;
import skep.spec.PortSpec;
import skep.spec.RouteFlag;
import skep.text.ImageName;
import skep.text.Value;

/// `skep service ...`.
public final class ServiceCommands {
  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9](?:[-_]*[A-Za-z0-9]+)*");
  private static final int MAX_NAME = 63;
  private static final List<String> SHORTCUTS =
      List.of("exec", "logs", "restart", "scale", "start", "stop", "why");
  private static final List<String> FILTERS = List.of("id", "label", "mode", "name");

  private ServiceCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("service create", "Create a new service")
            .takes(new Positionals("IMAGE [COMMAND] [ARG...]", 1, Integer.MAX_VALUE, true))
            .flags(ServiceOptions.create())
            .lacks(ServiceOptions.LACKING_CREATE)
            .examples(
                "skep service create --name web --replicas 3 nginx",
                "skep service create --secret password --config site nginx",
                "skep service create --mode global --mount type=volume,src=logs,dst=/logs agent")
            .dryRun()
            .changesProject()
            .secrets("--env")
            .runs(ServiceCommands::runCreate),
        ServiceEdit.command(),
        ServiceExec.command(),
        Command.of("service inspect", "Display detailed information on one or more services")
            .takes(Positionals.some("SERVICE [SERVICE...]"))
            .flags(OutputFlags.INSPECT_FORMAT, OutputFlags.PRETTY)
            .examples("skep service inspect --pretty web")
            .reads()
            .runs(
                OutputFlags.inspecting(
                    Service.class,
                    (context, name) -> context.get(ServicesApi.withDefaults(name)),
                    PrettyService::of)),
        ServiceLogs.command(),
        Command.of("service ls", "List services")
            .flags(OutputFlags.LIST)
            .examples("skep service ls", "skep service ls --format '{{.Name}}: {{.Replicas}}'")
            .reads()
            .runs(ServiceCommands::runLs),
        Command.of("service ps", "List the tasks of one or more services")
            .takes(Positionals.some("SERVICE [SERVICE...]"))
            .flags(TaskRows.FLAGS)
            .examples("skep service ps web", "skep service ps web --filter desired-state=running")
            .reads()
            .runs(ServiceCommands::runPs),
        PurgeLogs.command(),
        Command.of("service restart", "Replace the tasks of one or more services by new ones")
            .takes(Positionals.some("SERVICE|TASK [SERVICE|TASK...]"))
            .flags(ConvergenceWait.DETACH, ClusterWaits.FLAG, ConvergenceWait.TIMEOUT)
            .examples("skep service restart web api", "skep service restart web.2")
            .dryRunEach()
            .changesProject()
            .runs(ReplicaCommands::runRestart),
        new RevisionCommands("service").listCommand("web"),
        Command.of("service rm", "Remove one or more services")
            .takes(Positionals.some("SERVICE [SERVICE...]"))
            .examples("skep service rm web")
            .dryRunEach()
            .runs(ServiceCommands::runRm),
        Command.of("service rollback", "Revert changes to a service's configuration")
            .takes(Positionals.one("SERVICE"))
            .flags(
                ConvergenceWait.DETACH.situational(),
                ConvergenceWait.QUIET,
                ConvergenceWait.TIMEOUT,
                RevisionCommands.TO)
            .examples("skep service rollback web", "skep service rollback --to 3 web")
            .dryRun()
            .changesProject()
            .runs(ServiceCommands::runRollback),
        Command.of("service scale", "Scale one or multiple replicated services")
            .takes(Positionals.some("SERVICE=REPLICAS [SERVICE=REPLICAS...]"))
            .flags(ConvergenceWait.DETACH, ConvergenceWait.TIMEOUT)
            .examples("skep service scale web=5 api=3")
            .dryRunEach()
            .changesProject()
            .runs(ReplicaCommands::runScale),
        Command.of("service start", "Start stopped services with their earlier number of tasks")
            .takes(Positionals.some("SERVICE [SERVICE...]"))
            .flags(ConvergenceWait.DETACH, ConvergenceWait.TIMEOUT)
            .examples("skep service start web")
            .dryRunEach()
            .changesProject()
            .runs(ReplicaCommands::runStart),
        Command.of("service stop", "Stop the tasks of one or more replicated services")
            .takes(Positionals.some("SERVICE [SERVICE...]"))
            .flags(ConvergenceWait.DETACH, ConvergenceWait.TIMEOUT)
            .examples("skep service stop web")
            .dryRunEach()
            .changesProject()
            .runs(ReplicaCommands::runStop),
        Command.of("service update", "Update a service")
            .takes(Positionals.one("SERVICE"))
            .flags(ServiceOptions.update())
            .lacks(ServiceOptions.LACKING_UPDATE)
            .examples(
                "skep service update --image nginx:1.27 web", "skep service update --force web")
            .dryRun()
            .changesProject()
            .secrets("--env-add")
            .runs(ServiceCommands::runUpdate),
        Command.of("service wait", "Wait until one or more services have converged")
            .takes(Positionals.some("SERVICE [SERVICE...]"))
            .flags(ConvergenceWait.QUIET, ConvergenceWait.TIMEOUT)
            .examples("skep service wait web", "skep service wait web api --timeout 5m")
            .readsProject()
            .changes(Command.Effect.NEVER)
            .runs(ServiceCommands::runWait),
        ServiceWhy.command());
  }

  /// Commands about services that are typed so often that they have a path of one word.
  public static List<Command> shortcuts() {
    var shortcuts = new ArrayList<Command>();
    shortcuts.add(
        Command.of(
                "ps", "List the running tasks of the project or swarm, or those of some services")
            .takes(Positionals.any("[SERVICE|STACK...]"))
            .flags(Stream.concat(Stream.of(ProjectScope.ALL), TaskRows.FLAGS.stream()).toList())
            .examples("skep ps", "skep ps --all", "skep ps web")
            .reads()
            .runs(ServiceCommands::runPs));
    for (var command : all()) {
      var verb = command.path().getLast();
      if (SHORTCUTS.contains(verb)) {
        shortcuts.add(command.as(verb));
      }
    }
    return shortcuts;
  }

  private static Exit runCreate(CommandContext context, Arguments arguments) {
    var name = arguments.text("--name");
    if (name.isEmpty()) {
      name = RandomName.next(ThreadLocalRandom.current());
    }
    checkName(name);
    warnOfMisplaced(context, arguments);
    var spec = new ServiceSpecEdit(arguments, context.console().environment()).created(name);
    if (!arguments.isOn(ServiceOptions.NO_RESOLVE)) {
      spec = ImageResolver.pinned(context, spec);
    }
    warnOfWidened(context, arguments.texts("--publish"));
    var id = ServiceWrite.create(context, spec);
    context.line(id);
    return await(context, arguments, AwaitedService.changed(id, name));
  }

  /// Warns of a flag that stands behind the image: it goes to the container, as with Docker.
  private static void warnOfMisplaced(CommandContext context, Arguments arguments) {
    arguments.positionals().stream()
        .skip(1)
        .limit(1)
        .filter(word -> arguments.command().option(word.replaceFirst("=.*", "")).isPresent())
        .forEach(word ->
            context.warn(
                "warning: %1$s is a part of the container's command, since it stands behind the image; a flag of skep stands before it"
                    .formatted(word)));
  }

  private static Exit runUpdate(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    var write = ServiceWrite.read(context, name).within(arguments);
    var edit = new ServiceSpecEdit(arguments, context.console().environment());
    var networks = new ServiceNetworks(context);
    var spec = edit.updated(networks.named(write.spec(), arguments));
    if (arguments.has("--image")) {
      spec =
          ImageResolver.updated(
              context, write.spec(), spec, !arguments.isOn(ServiceOptions.NO_RESOLVE));
    }
    warnOfWidened(context, arguments.texts("--publish-add"));
    var awaited = write.update(spec);
    context.line(name);
    var before = write.service();
    // The verdict of a running release says nothing about a change that replaces no task.
    boolean isBesideRelease =
        !awaited.isTied()
            && before.rules().triesNewVersions()
            && before.spec().mode().equals(SpecJson.read(spec).mode())
            && (before.rollout().isUpdating() || before.rollout().isPaused());
    return await(context, arguments, awaited.withName(name), isBesideRelease);
  }

  /// Warns of each port that will be open on more addresses than its flag names.
  private static void warnOfWidened(CommandContext context, List<String> published) {
    var ports =
        published.stream()
            .filter(text -> !RouteFlag.isRoute(text))
            .flatMap(text -> PortSpec.parse(text).stream())
            .toList();
    PortSpec.widened(ports).forEach(warning -> context.warn("warning: " + warning));
  }

  /// Networks of a service by their names, as people add and remove them; the spec has their ids.
  private record ServiceNetworks(CommandContext context) {
    Value named(Value spec, Arguments arguments) {
      if (!arguments.has("--network-add") && !arguments.has("--network-rm")) {
        return spec;
      }
      var named = new ArrayList<Value>();
      for (var network : spec.at(ListFlag.NETWORKS).items()) {
        var id = network.get("Target").text();
        named.add(network.with("Target", context.get(NetworksApi.get(id)).name()));
      }
      for (var name : arguments.texts("--network-rm")) {
        if (named.stream().noneMatch(network -> network.get("Target").text().equals(name))) {
          throw new UserError(
              Exit.FAILED,
              "the service is not in network " + name,
              "it is in: "
                  + String.join(", ", named.stream().map(n -> n.get("Target").text()).toList()));
        }
      }
      return spec.with(ListFlag.NETWORKS, new Value.Items(named));
    }
  }

  private static Exit runRollback(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    if (arguments.has(RevisionCommands.TO.name())) {
      var result = new RevisionCommands("service").rollBack(context, arguments);
      if (result.changes().isEmpty()) {
        return Exit.OK;
      }
      warnOfVariables(context, ServiceWrite.read(context, name).service());
      var awaited = AwaitedService.changed(result.changes().getFirst().id(), name);
      return await(context, arguments, awaited.withDeployment(result.deployment()));
    }
    var write = ServiceWrite.read(context, name).within(arguments);
    var awaited = write.rollBack();
    RevisionCommands.reportPrevious(context, write.service());
    warnOfVariables(context, write.service());
    context.line(name);
    return await(context, arguments, awaited.withName(name));
  }

  private static void warnOfVariables(CommandContext context, Service service) {
    if (service.labels().containsKey(ComposeLabels.SOURCE)) {
      RevisionCommands.warnOfVariables(context, service.stack(), Optional.empty());
    }
  }

  private static Exit runWait(CommandContext context, Arguments arguments) {
    for (var name : arguments.positionals()) {
      var service = AwaitedService.anyVersion(context.get(ServicesApi.get(name)).id(), name);
      var exit = ConvergenceWait.run(context, arguments, service, RolloutGoal.ALL_TASKS);
      if (exit != Exit.OK) {
        return exit;
      }
    }
    return Exit.OK;
  }

  static Exit await(CommandContext context, Arguments arguments, AwaitedService service) {
    return await(context, arguments, service, false);
  }

  private static Exit await(
      CommandContext context, Arguments arguments, AwaitedService service, boolean isDone) {
    var exit =
        arguments.isOn("--detach") || isDone
            ? Exit.OK
            : ConvergenceWait.run(context, arguments, service);
    if (exit == Exit.OK) {
      FirewallWarnings.print(context, List.of(service.id()));
    }
    return exit;
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var filters = OutputFlags.filters(arguments, FILTERS);
    ServiceRows.print(context, arguments, context.get(ServicesApi.withStatus().filtered(filters)));
    return Exit.OK;
  }

  private static Exit runPs(CommandContext context, Arguments arguments) {
    if (arguments.positionals().isEmpty()) {
      var filters = new TreeMap<>(TasksApi.desired(TaskState.RUNNING));
      filters.putAll(OutputFlags.filters(arguments, TaskRows.SERVICE_FILTERS));
      TaskRows.prefetch(context);
      var tasks = context.get(TasksApi.list().filtered(filters));
      var stack = ProjectScope.stack(arguments).orElse("");
      var own =
          tasks.stream().filter(task -> stack.isEmpty() || task.stack().equals(stack)).toList();
      TaskRows.print(context, arguments, own);
      ProjectScope.noteLeftOut(
          context.console(),
          arguments,
          ProjectScope.counted(tasks.size() - own.size(), "task", " outside project " + stack));
      return Exit.OK;
    }
    return TaskRows.printAll(
        context,
        arguments,
        arguments.positionals(),
        "service",
        name -> {
          var services = found(name, () -> StackServices.find(context, name));
          services.forEach(service -> IngressNotes.warn(context, service));
          return services.stream().map(Service::id).toList();
        });
  }

  private static Exit runRm(CommandContext context, Arguments arguments) {
    return ForEachName.run(
        context.console(),
        DependentsFirst.of(context, arguments.positionals()),
        name -> {
          var volumes = new VolumeClient(context).leftByRemovalOf(name);
          context.send(ServicesApi.remove(name));
          context.line(name);
          for (var volume : volumes) {
            context.warn(
                "volume %s stays: %s".formatted(volume.name(), VolumeText.location(volume)));
          }
        });
  }

  static ServiceWrite find(CommandContext context, String name) {
    return found(name, () -> ServiceWrite.read(context, name));
  }

  private static <T> T found(String name, Supplier<T> lookup) {
    try {
      return lookup.get();
    } catch (ApiException e) {
      if (Failure.of(e).exit() == Exit.NOT_FOUND) {
        throw new UserError(
            Exit.NOT_FOUND, "no such service: " + name, e.hint().orElse("see `skep service ls`"));
      }
      throw e;
    }
  }

  private static void checkName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw UserError.usage("name must be valid as a DNS name component", "given: " + name);
    }
    if (name.length() > MAX_NAME) {
      throw UserError.usage("name must be 63 characters or fewer", "given: " + name);
    }
  }

  /// The rows of `service ls`.
  public static final class ServiceRows {

    private ServiceRows() {}

    public static void print(CommandContext context, Arguments arguments, List<Service> services) {
      var sorted = new ArrayList<>(services);
      sorted.sort(
          Comparator.comparing(ServiceRows::group, NaturalOrder.ORDER)
              .thenComparing(Service::name, NaturalOrder.ORDER));
      var listing =
          Listing.of(sorted)
              .column("ID", service -> OutputFlags.shortId(service.id()))
              .column("Name", service -> service.spec().name())
              .column("Mode", service -> service.spec().mode().word())
              .column("Replicas", service -> replicas(service))
              .column("Image", service -> image(service))
              .column("Ports", service -> PortRanges.of(service.ports()))
              // The names of a stack's services begin with its own.
              .wide("Stack", service -> service.stack())
              .number("RunningTasks", ServiceRows::running)
              .number("DesiredTasks", ServiceRows::desired)
              .bool("Failing", ServiceRows::isFailing);
      OutputFlags.list(context, arguments, listing);
    }

    /// The services of a stack stand together, where their names begin.
    private static String group(Service service) {
      return service.stack().isEmpty() ? service.name() : service.stack() + "_";
    }

    private static String image(Service service) {
      return ImageName.withoutDigest(service.spec().taskTemplate().containerSpec().image());
    }

    private static String replicas(Service service) {
      return counts(service) + (isFailing(service) ? " (failing)" : "");
    }

    private static boolean isFailing(Service service) {
      return service.serviceStatus().filter(status -> status.state().equals("failing")).isPresent();
    }

    private static long running(Service service) {
      return service.serviceStatus().map(status -> status.runningTasks()).orElse(0L);
    }

    private static long desired(Service service) {
      return service
          .serviceStatus()
          .map(status -> status.desiredTasks())
          .orElse(service.spec().mode().replicas());
    }

    private static String counts(Service service) {
      long desired = desired(service);
      var counts = running(service) + "/" + desired;
      if (service.scheduleStatus().isPresent()) {
        return "%s (%s)".formatted(counts, ScheduleText.summary(service.scheduleStatus().get()));
      }
      if (service.spec().mode().isJob()) {
        long completed = service.serviceStatus().map(status -> status.completedTasks()).orElse(0L);
        long total =
            service.spec().mode().isReplicated()
                ? service.spec().mode().replicas()
                : desired + completed;
        return "%s (%d/%d completed)".formatted(counts, completed, total);
      }
      long max = service.spec().taskTemplate().placement().maxReplicas();
      return counts + (max > 0 ? " (max " + max + " per node)" : "");
    }
  }

  /// Ports that every node answers, as Docker shows them: `*:80-81->8080-8081/tcp`. What is
  /// published on the nodes of the tasks alone is shown with the tasks.
  static final class PortRanges {
    private final List<String> hosts;
    private final String protocol;
    private final int firstPublished;
    private final int firstTarget;
    private int lastPublished;
    private int lastTarget;

    private PortRanges(PortConfig port) {
      this.hosts = port.hosts();
      this.protocol = port.protocol();
      this.firstPublished = port.publishedPort();
      this.firstTarget = port.targetPort();
      this.lastPublished = firstPublished;
      this.lastTarget = firstTarget;
    }

    static String of(List<PortConfig> ports) {
      var ranges = new ArrayList<PortRanges>();
      ports.stream()
          .filter(port -> !port.isHostMode() && port.publishedPort() != 0)
          .sorted(
              Comparator.comparing(PortConfig::protocol)
                  .thenComparingInt(PortConfig::publishedPort))
          .forEach(port -> {
            if (ranges.isEmpty() || !ranges.getLast().takes(port)) {
              ranges.add(new PortRanges(port));
            }
          });
      return String.join(", ", ranges.stream().map(PortRanges::text).toList());
    }

    /// Grows by `port` when it is the next on both sides. Several published ports of one target are
    /// one range as well.
    private boolean takes(PortConfig port) {
      int step = port.targetPort() - lastTarget;
      boolean isManyToOne = lastPublished > firstPublished && lastTarget == firstTarget;
      boolean isNext =
          port.protocol().equals(protocol)
              && port.hosts().equals(hosts)
              && port.publishedPort() == lastPublished + 1
              && (lastPublished == firstPublished
                  ? step == 0 || step == 1
                  : step == (isManyToOne ? 0 : 1));
      if (isNext) {
        lastPublished = port.publishedPort();
        lastTarget = port.targetPort();
      }
      return isNext;
    }

    private String text() {
      var ports =
          ":%s->%s/%s"
              .formatted(
                  range(firstPublished, lastPublished), range(firstTarget, lastTarget), protocol);
      return String.join(", ", hosts.stream().map(host -> host + ports).toList());
    }

    private static String range(int first, int last) {
      return first == last ? String.valueOf(first) : first + "-" + last;
    }
  }
}
