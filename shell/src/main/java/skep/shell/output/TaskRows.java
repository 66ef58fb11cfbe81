package skep.shell.output;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import skep.client.ApiException;
import skep.common.ApiRead;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.health.NaturalOrder;
import skep.health.OomText;
import skep.health.SafeText;
import skep.model.PortConfig;
import skep.model.RolloutState.Held;
import skep.model.Service;
import skep.model.ServiceRules;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.command.Failure;
import skep.shell.format.HumanTime;
import skep.shell.format.Listing;
import skep.shell.names.ForEachName;
import skep.shell.names.NamedContainer;
import skep.text.ImageName;
import skep.text.Value;

/// The rows of `service ps` and `node ps`. Unlike Docker's, ERROR is never cut.
public final class TaskRows {
  public static final List<String> NODE_FILTERS = List.of("id", "label", "name", "desired-state");
  public static final List<String> SERVICE_FILTERS = List.of("id", "name", "node", "desired-state");

  /// The flags of commands that list tasks.
  public static final List<Option> FLAGS =
      List.of(
          OutputFlags.FILTER,
          OutputFlags.FORMAT,
          OutputFlags.NO_RESOLVE,
          OutputFlags.NO_TRUNC,
          OutputFlags.QUIET,
          OutputFlags.TIME);

  private TaskRows() {}

  /// Lists the tasks of several nodes or services.
  ///
  /// @param filter of the API that takes an id, such as `node`
  /// @param id of the node or service with this name
  public static Exit printEach(
      CommandContext context,
      Arguments arguments,
      List<String> names,
      String filter,
      UnaryOperator<String> id) {
    return printAll(context, arguments, names, filter, name -> List.of(id.apply(name)));
  }

  /// The same where a name may stand for several.
  public static Exit printAll(
      CommandContext context,
      Arguments arguments,
      List<String> names,
      String filter,
      Function<String, List<String>> ids) {
    var known = filter.equals("node") ? NODE_FILTERS : SERVICE_FILTERS;
    var tasks = new LinkedHashMap<String, Task>();
    prefetch(context);
    var exit =
        ForEachName.run(
            context.console(),
            arguments.text("--format").equals("json"),
            names,
            name -> {
              for (var only : ids.apply(name)) {
                var read = TasksApi.list().filtered(OutputFlags.filters(arguments, known));
                context
                    .get(read.filtered(Map.of(filter, List.of(only))))
                    .forEach(task -> tasks.put(task.id(), task));
              }
            });
    if (exit == Exit.OK || exit == Exit.PARTLY_FAILED) {
      print(context, arguments, List.copyOf(tasks.values()));
    }
    return exit;
  }

  /// Requests what [#print] needs beside the tasks.
  public static void prefetch(CommandContext context) {
    context.prefetch(NodesApi.list(), markedServices());
  }

  private static ApiRead<List<Service>> markedServices() {
    return ServicesApi.labeled(ServiceRules.STATED_FILTER);
  }

  public static void print(CommandContext context, Arguments arguments, List<Task> tasks) {
    boolean isQuiet = arguments.isOn("--quiet");
    boolean resolves = !arguments.isOn("--no-resolve") && !isQuiet;
    var names = resolves && !tasks.isEmpty() ? nodeNames(context) : Map.<String, String>of();
    boolean cuts = !arguments.isOn("--no-trunc") && !arguments.text("--format").equals("wide");
    var clock = OutputFlags.isIso(arguments) ? Instant.MIN : context.pacer().now();
    var ofUp = servicesOfUp(context, tasks);
    var upIds = ofUp.stream().map(Service::id).collect(Collectors.toSet());
    var shown = OutputFlags.isScreen(context.console(), arguments) ? ofUp : List.<Service>of();
    Function<Task, String> image = task -> image(task, shown, cuts);
    OutputFlags.list(context, arguments, listing(tasks, upIds, names, image, clock, cuts));
    if (resolves) {
      ofUp.forEach(service -> warnOfHold(context, service));
    }
  }

  /// The services of these tasks that `skep up` made.
  private static List<Service> servicesOfUp(CommandContext context, List<Task> tasks) {
    if (tasks.stream().allMatch(task -> task.stack().isEmpty())) {
      return List.of();
    }
    var ids = tasks.stream().map(Task::serviceId).collect(Collectors.toSet());
    try {
      return context.get(markedServices()).stream()
          .filter(service -> ids.contains(service.id()))
          .toList();
    } catch (ApiException _) {
      return List.of(); // A worker may know only its own tasks.
    }
  }

  /// The tasks of a held update are old ones that run, and show nothing of it.
  private static void warnOfHold(CommandContext context, Service service) {
    if (service.rollout() instanceof Held(var hold, _) && hold.serving().isPresent()) {
      context.warn(SafeText.line(service.name() + ": the update " + hold.message()));
    }
  }

  /// A worker does not know the other nodes: their ids have to do.
  private static Map<String, String> nodeNames(CommandContext context) {
    var names = new TreeMap<String, String>();
    try {
      for (var node : context.get(NodesApi.list())) {
        names.put(node.id(), node.name());
      }
    } catch (ApiException _) {
      return Map.of();
    }
    return Map.copyOf(names);
  }

  /// Sorted by name, newest first; older tasks of the same slot are indented.
  ///
  /// @param upIds services whose live tasks come first, because one may outlast its successor
  /// @param now `Instant.MIN`: times are shown as they are
  private static Listing<Task> listing(
      List<Task> tasks,
      Set<String> upIds,
      Map<String, String> nodeNames,
      Function<Task, String> image,
      Instant now,
      boolean cuts) {
    var sorted = new ArrayList<>(tasks);
    sorted.replaceAll(Task::asEnded);
    sorted.sort(
        Comparator.comparing(Task::name, NaturalOrder.ORDER)
            .thenComparing(task -> !(task.isLive() && upIds.contains(task.serviceId())))
            .thenComparing(Task::createdAt, Comparator.reverseOrder())
            .thenComparing(Task::id));
    var newest = new TreeMap<String, String>();
    sorted.forEach(task -> newest.putIfAbsent(task.name(), task.id()));
    return Listing.of(sorted)
        .column("ID", task -> cuts ? OutputFlags.shortId(task.id()) : task.id())
        .column(
            "Name",
            task -> (task.id().equals(newest.get(task.name())) ? "" : " \\_ ") + task.name())
        .column("Image", image)
        .column("Node", task -> task.nodeId().map(id -> nodeNames.getOrDefault(id, id)).orElse(""))
        .column("DesiredState", task -> OutputFlags.capital(task.desiredState().wire()))
        .column("CurrentState", task -> currentState(task, now))
        .column("Error", TaskRows::error)
        .column("Ports", TaskRows::ports)
        .field("State", task -> Value.of(state(task)))
        .time("StateAt", task -> Optional.of(task.status().timestamp()))
        .bool("Unhealthy", task -> task.unhealthy().isPresent());
  }

  /// @param services those for which an updater's image is shown
  private static String image(Task task, List<Service> services, boolean cuts) {
    var image = task.spec().containerSpec().image();
    var replaced = services.stream().flatMap(it -> it.replacedImageOf(task).stream());
    return replaced.findFirst().orElse(cuts ? ImageName.withoutDigest(image) : image);
  }

  /// Whether the task's node is Down, and the task cannot move.
  private static boolean isLost(Task task) {
    return task.state() == TaskState.RUNNING && task.isLive() && !task.status().err().isEmpty();
  }

  private static String state(Task task) {
    return isLost(task) ? "lost" : task.isStopped() ? "stopped" : task.containerState().wire();
  }

  private static String currentState(Task task, Instant now) {
    if (isLost(task)) {
      return "Lost (started " + since(task.status().timestamp(), now) + ")";
    }
    var state = OutputFlags.capital(state(task)) + " " + since(task.status().timestamp(), now);
    if (task.isPaused()) {
      return state + " (paused)";
    }
    return task.unhealthy().isPresent() ? state + " (unhealthy)" : state;
  }

  private static String error(Task task) {
    var own = OomText.withError(task);
    var error =
        task.unhealthy().map(check -> own.isEmpty() ? check : own + "; " + check).orElse(own);
    return error.isEmpty() ? "" : "\"" + error.replace('\n', ' ') + "\"";
  }

  private static String since(Instant time, Instant now) {
    return now.equals(Instant.MIN)
        ? time.toString()
        : HumanTime.of(Duration.between(time, now)).toLowerCase(Locale.ROOT) + " ago";
  }

  private static String ports(Task task) {
    return task.status()
        .portStatus()
        .map(status ->
            String.join(
                ",", status.ports().stream().map(port -> port(onAddresses(task, port))).toList()))
        .orElse("");
  }

  /// A node reports the numbers of its ports; their addresses are in the task's endpoint.
  private static PortConfig onAddresses(Task task, PortConfig reported) {
    return task.endpoint().ports().stream()
        .filter(asked -> asked.isHostMode() && asked.target().equals(reported.target()))
        .filter(
            asked -> asked.publishedPort() == 0 || asked.published().equals(reported.published()))
        .findFirst()
        .map(asked -> reported.withHostIps(asked.hostIps()))
        .orElse(reported);
  }

  static String port(PortConfig port) {
    var ports = ":%d->%s".formatted(port.publishedPort(), port.target());
    return String.join(",", port.hosts().stream().map(host -> host + ports).toList());
  }

  /// Finds the task that the user means by an id, the beginning of one, or a name such as `web.1`.
  public static final class TaskNames {
    private TaskNames() {}

    /// Of several tasks of a name the one that runs, else the newest.
    ///
    /// @throws UserError when there is none
    public static Task find(CommandContext context, String name) {
      try {
        return context.get(TasksApi.get(name));
      } catch (ApiException e) {
        if (Failure.of(e).exit() != Exit.NOT_FOUND) {
          throw e;
        }
      }
      return context.get(TasksApi.named(name)).stream()
          .filter(task -> task.name().equals(name))
          .max(
              Comparator.comparing((Task task) -> task.state() == TaskState.RUNNING)
                  .thenComparing(Task::createdAt))
          .or(() ->
              NamedContainer.find(context, name, Optional.empty())
                  .flatMap(NamedContainer::task)
                  .map(task -> context.get(TasksApi.get(task.id()))))
          .orElseThrow(() ->
              new UserError(
                  Exit.NOT_FOUND, "no such task or service: " + name, nearService(context, name)));
    }

    private static String nearService(CommandContext context, String name) {
      try {
        context.get(ServicesApi.get(name).json());
      } catch (ApiException e) {
        if (e.hint().isPresent()) {
          return e.hint().get();
        }
      }
      return "`skep service ls` and `skep service ps SERVICE` show what there is";
    }
  }
}
