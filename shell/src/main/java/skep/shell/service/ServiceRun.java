package skep.shell.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.shell.kit.Command.Option.flag;
import static skep.shell.kit.Command.Option.many;
import static skep.shell.kit.Command.Option.value;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.ExecSpec;
import skep.client.LogLine;
import skep.client.TaskTransfers;
import skep.client.UnreachableException;
import skep.model.ComposeOrder;
import skep.model.JobSchedule;
import skep.model.ModelJson;
import skep.model.RouteLabels;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.TaskState;
import skep.shell.kit.Api.LineFeed;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command;
import skep.shell.kit.Command.Positionals;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;
import skep.shell.kit.UserError.PassedOnExit;
import skep.shell.kit.Wait;
import skep.text.JsonText;
import skep.text.Value;

/// `skep run`: runs a command in a new container that is like those of a service, with its image,
/// environment, networks, secrets and mounts, and removes it afterwards. The container is the one
/// task of a job.
public final class ServiceRun {
  private static final Duration POLL = Duration.ofMillis(200);

  /// The last lines of a container may come after the news of its end.
  private static final Duration LAST_LINES = Duration.ofSeconds(2);

  private static final Duration END_REPORT = Duration.ofMinutes(1);

  private static final int NAME_MAX = 63;
  private static final String CONTAINER = "TaskTemplate.ContainerSpec";
  private static final String STACK = "com.docker.stack.namespace";

  private final CommandContext context;
  private final String id;
  private String reportedWait = "";
  private boolean isAltered;

  private ServiceRun(CommandContext context, String id) {
    this.context = context;
    this.id = id;
  }

  public static Command command() {
    return Command.of("run", "Run a command in a new container like those of a service")
        .takes(new Positionals("SERVICE COMMAND [ARG...]", 2, Integer.MAX_VALUE, true))
        .flags(
            many("--env", "-e", "Set environment variables"),
            flag("--interactive", "-i", "Send standard input to the command"),
            flag("--tty", "-t", "Give the command a terminal"),
            value(
                "--timeout",
                "duration",
                "Longest wait for the start of the container (default 2m0s)"),
            flag("--with-registry-auth", "", "Send registry authentication details to the node"))
        .examples("skep run web ./manage.py migrate", "skep run -it db psql -h db")
        .runs(ServiceRun::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var words = arguments.positionals();
    // Other words with a dash may be meant for the image's entrypoint.
    if (List.of("-it", "-ti").contains(words.get(1))) {
      throw ServiceExec.misplacedOption("run", words);
    }
    boolean isAttached = arguments.isOn("--interactive") || arguments.isOn("--tty");
    if (isAttached) {
      ServiceExec.checkTerminal(context, arguments);
    }
    var service = context.get("services", words.getFirst());
    var command = ServiceExec.command(words);
    var spec =
        spec(
            RunVolumes.spec(context, service),
            isAttached ? List.of() : command,
            arguments.texts("--env"));
    if (arguments.isOn("--with-registry-auth")) {
      var image = spec.at(CONTAINER + ".Image").text();
      spec =
          spec.with(
              CONTAINER + ".PullOptions.RegistryAuth",
              RegistryAuth.of(image, context.console().environment()));
    }
    var created = context.api().post(ApiPath.of("services", "create"), JsonText.write(spec));
    var run = new ServiceRun(context, JsonText.read(created).get("ID").text());
    JsonText.read(created).get("Warnings").texts().forEach(context::warn);
    try (var _ = context.pacer().onInterrupt(run::remove)) {
      var task = run.started(ConvergenceWait.timeout(arguments));
      return isAttached
          ? ServiceExec.run(
              context,
              target(task),
              new ExecSpec(
                  command,
                  arguments.isOn("--tty"),
                  arguments.isOn("--interactive"),
                  List.of(),
                  "",
                  ""))
          : run.print(task);
    } catch (InterruptedException _) {
      return Exit.INTERRUPTED;
    } finally {
      run.remove();
    }
  }

  /// A job with one task. It is in no stack, publishes no port, and the service's names and routes
  /// do not lead to it.
  ///
  /// @param command empty: the container waits for a command
  static Value spec(Value service, List<String> command, List<String> environment) {
    var suffix =
        "-run-" + Integer.toHexString(ThreadLocalRandom.current().nextInt(0x1000, 0x10000));
    var name = service.get("Name").text();
    var labels = withoutRoutes(service.get("Labels"));
    labels.remove(STACK);
    labels.keySet().removeIf(JobSchedule::isLabel);
    labels.keySet().removeIf(ComposeOrder::isLabel);
    var variables = new ArrayList<>(service.at(CONTAINER + ".Env").texts());
    variables.addAll(environment);
    var spec =
        service
            .with(
                "Name",
                name.substring(0, Math.min(name.length(), NAME_MAX - suffix.length())) + suffix)
            .with("Labels", new Value.Fields(labels))
            .with(
                CONTAINER + ".Labels",
                new Value.Fields(withoutRoutes(service.at(CONTAINER + ".Labels"))))
            .with("Mode", Value.noFields().with("ReplicatedJob.TotalCompletions", 1))
            .with("EndpointSpec", Value.nothing())
            .with("SkepDependsOn", Value.nothing())
            .with("UpdateConfig", Value.nothing())
            .with("RollbackConfig", Value.nothing())
            .with("TaskTemplate.RestartPolicy", Value.noFields().with("Condition", "none"))
            .with(
                "TaskTemplate.Networks",
                Value.list(
                    service.at("TaskTemplate.Networks").items(),
                    network -> network.with("Aliases", Value.nothing())))
            .with(
                CONTAINER + ".Healthcheck",
                Value.noFields().with("Test", Value.ofTexts(List.of("NONE"))))
            .with(CONTAINER + ".Env", Value.ofTexts(variables));
    var attached = new LinkedHashMap<>(spec.at(CONTAINER + ".Labels").fields());
    attached.put(TaskTransfers.ATTACH_LABEL, Value.of("true"));
    return command.isEmpty()
        ? spec.with(CONTAINER + ".Command", Value.ofTexts(List.of("cat")))
            .with(CONTAINER + ".Args", Value.nothing())
            .with(CONTAINER + ".OpenStdin", true)
            .with(CONTAINER + ".TTY", false)
            .with(CONTAINER + ".StopSignal", "SIGKILL")
        : spec.with(CONTAINER + ".Args", Value.ofTexts(command))
            .with(CONTAINER + ".TTY", false)
            .with(CONTAINER + ".Labels", new Value.Fields(attached));
  }

  private static Map<String, Value> withoutRoutes(Value labels) {
    var kept = new LinkedHashMap<>(labels.fields());
    kept.keySet().removeIf(RouteLabels::isAboutRoutes);
    return kept;
  }

  /// The task when its container runs or has ended.
  private Task started(Duration limit) throws InterruptedException {
    return new Wait(context.pacer(), limit, POLL)
        .found(
            () -> {
              var task = task();
              task.ifPresent(this::reportWait);
              return task.filter(known -> known.state().compareTo(TaskState.RUNNING) >= 0);
            },
            () -> {
              var why = task().map(Task::reason).orElse("no task was made");
              throw new UserError(Exit.TIMED_OUT, "the container has not started: " + why, "");
            });
  }

  private void reportWait(Task task) {
    var reason = task.status().err();
    if (task.isLive() && !reason.isEmpty() && !reason.equals(reportedWait)) {
      reportedWait = reason;
      context.warn("waiting: " + reason);
    }
  }

  private Optional<Task> task() {
    return context.list(Task.class, ApiPath.of("tasks").filter("service", id)).stream().findFirst();
  }

  private static TaskTarget target(Task task) {
    return new TaskTarget(task.id(), task.nodeId().orElse(""), task.state() == TaskState.RUNNING);
  }

  private Exit print(Task started) throws InterruptedException {
    boolean hasContainer =
        started.state() == TaskState.RUNNING || started.status().containerStatus().isPresent();
    var exit =
        hasContainer && started.nodeId().isPresent()
            ? ExecTransfer.output(context, target(started))
            : Optional.<Exit>empty();
    if (exit.isEmpty()) {
      return printLog(started);
    }
    // A command that was stopped from outside may exit with 0 too.
    if (exit.get() != Exit.OK || context.console().out().checkError()) {
      return exit.get();
    }
    return exit(
        new Wait(context.pacer(), END_REPORT, POLL)
            .found(
                () -> task().filter(task -> task.state().isTerminal()),
                () -> {
                  throw ServiceExec.lost("its node has not reported its end");
                }));
  }

  /// For nodes that do not hold the output. The Engine's log replaces bytes that are not UTF-8.
  private Exit printLog(Task started) throws InterruptedException {
    var query =
        ApiPath.of("tasks", started.id(), "logs")
            .with("format", "json")
            .with("stdout", "1")
            .with("stderr", "1")
            .with("follow", "1");
    try (var feed = context.api().stream(query)) {
      boolean hasMore = true;
      for (var task = started; ; task = task().orElse(task)) {
        reportWait(task);
        boolean isOver = task.state().isTerminal();
        hasMore = hasMore && copy(feed, isOver ? LAST_LINES : POLL);
        if (isOver) {
          if (isAltered && task.state() == TaskState.COMPLETE) {
            throw new UserError(
                Exit.FAILED,
                "the command ran, but its binary output is damaged: it was read from the log",
                "upgrade skep on all nodes, or use `skep run -i`, which carries exact bytes");
          }
          return exit(task);
        }
        if (!hasMore) {
          context.pacer().pause(POLL);
        }
      }
    }
  }

  private static Exit exit(Task task) {
    int code = task.status().containerStatus().map(ContainerStatus::exitCode).orElse(0);
    if (task.state() == TaskState.COMPLETE) {
      return Exit.OK;
    }
    if (code != 0) {
      throw new PassedOnExit(code);
    }
    throw new UserError(Exit.FAILED, "the command did not run: " + task.reason(), "");
  }

  /// Prints the lines that are there.
  ///
  /// @return whether more may come
  private boolean copy(LineFeed feed, Duration atMost) throws InterruptedException {
    for (var json = feed.next(atMost); json.isPresent(); json = feed.next(atMost)) {
      var line = ModelJson.read(LogLine.class, json.get());
      if (line.stream().equals(LogLine.END)) {
        return false;
      }
      if (line.isWritten()) {
        var console = context.console();
        var to = line.stream().equals(LogLine.ERR) ? console.err() : console.out();
        isAltered |=
            line.stream().equals(LogLine.OUT)
                && !console.isTerminal()
                && new String(line.bytes(), UTF_8).contains("\uFFFD");
        to.writeBytes(line.bytes());
        if (!line.isPartial()) {
          to.print('\n');
        }
        to.flush();
      }
    }
    return feed.ended().isEmpty();
  }

  private void remove() {
    try {
      context.api().delete(ApiPath.of("services", id));
    } catch (ApiException | UnreachableException e) {
      if (!(e instanceof ApiException refused) || refused.status() != 404) {
        context.warn("the container may still run; remove it with: skep service rm " + id);
      }
    }
  }
}
