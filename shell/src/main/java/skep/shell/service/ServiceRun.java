package skep.shell.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import skep.base.text.ShellWords;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Api.LineFeed;
import skep.common.Exit;
import skep.common.LogsRequest;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.UserError.PassedOnExit;
import skep.common.Wait;
import skep.core.access.RunOutput;
import skep.core.images.HostPins;
import skep.health.TaskHealth;
import skep.model.ComposeOrder;
import skep.model.JobSchedule;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.RouteLabels;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.TaskState;
import skep.project.image.RegistryAuth;
import skep.project.stack.SpecJson;
import skep.protocol.ExecSpec;
import skep.protocol.LogLine;
import skep.protocol.TaskTransfers;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.text.ImageName;
import skep.text.JsonText;
import skep.text.Value;

/// `skep run`: runs a command in a new container that is like those of a service, with its image,
/// environment, networks, secrets and mounts, and removes it afterwards. The container is the one
/// task of a job.
public final class ServiceRun {
  public static final Option ENTRYPOINT =
      value("--entrypoint", "command", "Replace the entrypoint; '' for none");
  public static final Option USER =
      value("--user", "-u", "string", "Username or UID (format: \"<name|uid>[:<group|gid>]\")");
  public static final Option WORKDIR =
      value("--workdir", "-w", "string", "Working directory inside the container");

  private static final Duration POLL = Duration.ofMillis(200);

  /// The last lines of a container may come after the news of its end.
  private static final Duration LAST_LINES = Duration.ofSeconds(2);

  private static final Duration END_REPORT = Duration.ofMinutes(5);

  private static final String CONTAINER = "TaskTemplate.ContainerSpec";
  private static final String STACK = "com.docker.stack.namespace";

  private final CommandContext context;
  private final String id;
  private String reportedWait = "";
  private boolean isAltered;

  /// Whether its command may be running although this process no longer follows it.
  private boolean isAbandoned;

  /// Whether its command waits for input that cannot reach it.
  private boolean isWithoutInput;

  /// Whether the job outlasts this command.
  private boolean isKept;

  private volatile boolean isRemoved;

  private ServiceRun(CommandContext context, String id) {
    this.context = context;
    this.id = id;
  }

  public static Command command() {
    return Command.of("run", "Run a command in a new container like those of a service")
        .takes(new Positionals("SERVICE COMMAND [ARG...]", 2, Integer.MAX_VALUE, true))
        .flags(
            ENTRYPOINT,
            many("--env", "-e", "Set environment variables"),
            ExecStreams.INTERACTIVE,
            ExecStreams.NO_TTY,
            flag("--rm", "", "Remove the container afterwards (the default)").withoutEffect(),
            ExecStreams.TTY,
            value(
                "--timeout",
                "duration",
                "Longest wait for the start of the container (default 2m0s)"),
            USER,
            flag("--with-registry-auth", "", "Send registry authentication details to the node"),
            WORKDIR)
        .examples("skep run web ./manage.py migrate", "skep run -it db psql -h db")
        .changesProject()
        .retries()
        .secrets("--env")
        .runs(ServiceRun::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var words = arguments.positionals();
    // Other words with a dash may be meant for the image's entrypoint.
    if (List.of("-it", "-ti").contains(words.get(1))) {
      throw ServiceExec.misplacedOption("run", words);
    }
    var streams = ExecStreams.of(arguments, context.console());
    return streams.watching(context.console(), () -> run(context, arguments, streams));
  }

  private static Exit run(CommandContext context, Arguments arguments, ExecStreams streams) {
    var words = arguments.positionals();
    var service = withServingSpec(context, context.get(ServicesApi.get(words.getFirst()).json()));
    var command = ServiceExec.command(words);
    var spec = spec(RunVolumes.spec(context, service), command, arguments.texts("--env"));
    spec = withFlags(withReplacedImage(spec, service), arguments);
    if (arguments.isOn("--with-registry-auth")) {
      var image = spec.at(CONTAINER + ".Image").text();
      spec =
          spec.with(
              CONTAINER + ".PullOptions.RegistryAuth",
              RegistryAuth.of(image, context.console().environment()));
    }
    boolean hasInput = streams.hasInput();
    boolean isTty = streams.isTty();
    var limit = ConvergenceWait.timeout(arguments);
    if (!(hasInput || isTty) || !hasSimulatedNode(context)) {
      return attached(context, spec, limit, hasInput, isTty, false);
    }
    // The containers of the demo have no process that could take input or a terminal.
    var whole =
        new ArrayList<>(arguments.parsed(ENTRYPOINT.name(), ShellWords::split).orElse(List.of()));
    whole.addAll(command);
    var exec = new ExecSpec(whole, isTty, hasInput, List.of(), "", "");
    return inJob(
        context, idle(spec), limit, (_, task) -> ServiceExec.run(context, target(task), exec));
  }

  /// The service's document, with the version that serves in place of one that has failed.
  private static Value withServingSpec(CommandContext context, Value document) {
    var service = ModelJson.read(Service.class, JsonText.write(document));
    var rollout = service.rollout();
    if (!rollout.isHeld() && !rollout.isPaused()) {
      return document;
    }
    var tasks = context.get(TasksApi.ofService(service.id()));
    var earlier = rollout.keptByHold().isPresent() ? "SkepHold.Serving" : "PreviousSpec";
    return rollout.servingAfterFailure(tasks).isPresent()
        ? document.with("Spec", document.at(earlier))
        : document;
  }

  /// The job uses the service's data, so it gets the image that an updater has given the service.
  private static Value withReplacedImage(Value job, Value document) {
    var service = ModelJson.read(Service.class, JsonText.write(document));
    var tag = ImageName.withoutDigest(job.at(CONTAINER + ".Image").text());
    return service
        .replacedImage(service.spec().taskTemplate())
        .map(id -> job.with(CONTAINER + ".Image", HostPins.of(tag, id)))
        .orElse(job);
  }

  /// The spec of a deployed service, with the volumes and the node that give a job its data.
  ///
  /// @param service its document
  public static Value withData(CommandContext context, Value service) {
    return RunVolumes.spec(context, service);
  }

  /// Applies [#ENTRYPOINT], [#USER] and [#WORKDIR].
  public static Value withFlags(Value job, Arguments arguments) {
    var entrypoint =
        arguments
            .parsed(ENTRYPOINT.name(), ShellWords::split)
            .map(words -> Value.ofTexts(words.isEmpty() ? List.of("") : words));
    return job.withFilled(CONTAINER + ".Command", entrypoint.orElse(job.at(CONTAINER + ".Command")))
        .with(CONTAINER + ".User", given(arguments, USER, job.at(CONTAINER + ".User")))
        .with(CONTAINER + ".Dir", given(arguments, WORKDIR, job.at(CONTAINER + ".Dir")));
  }

  private static Value given(Arguments arguments, Option flag, Value otherwise) {
    var text = arguments.text(flag.name());
    return text.isEmpty() ? otherwise : Value.of(text);
  }

  /// The nodes that may get a job.
  public static List<Node> activeNodes(CommandContext context) {
    return context.get(NodesApi.list()).stream()
        .filter(node ->
            node.status().state() == NodeState.READY
                && node.spec().availability() == Availability.ACTIVE)
        .toList();
  }

  /// Whether a job may be placed on a node of `skep demo`.
  public static boolean hasSimulatedNode(CommandContext context) {
    return activeNodes(context).stream().anyMatch(ServiceRun::isSimulated);
  }

  private static boolean isSimulated(Node node) {
    return node.description().engine().engineVersion().startsWith("embedded-");
  }

  /// Runs a job of [#spec] with the caller's streams.
  ///
  /// @param limit for the start of the container
  /// @param keeps whether a job whose command has started stays afterwards; Ctrl-C still removes it
  /// @throws PassedOnExit with the exit code of the process, unless that is 0
  public static Exit attached(
      CommandContext context,
      Value job,
      Duration limit,
      boolean hasInput,
      boolean isTty,
      boolean keeps) {
    var spec =
        withAttachLabel(job, hasInput ? Value.of(TaskTransfers.WITH_INPUT) : Value.of("true"))
            .with(CONTAINER + ".OpenStdin", hasInput)
            .with(CONTAINER + ".TTY", isTty);
    return inJob(
        context,
        spec,
        limit,
        (run, task) -> {
          run.isKept = keeps && TaskStart.hasStarted(task);
          return run.print(task, hasInput, isTty);
        });
  }

  /// Starts a job of [#spec], leaves it to itself, and prints the id of its task.
  ///
  /// @param limit for the start of the container
  public static Exit detached(CommandContext context, Value job, Duration limit) {
    return inJob(
        context,
        withAttachLabel(job, Value.nothing()),
        limit,
        (run, task) -> {
          if (!TaskStart.hasStarted(task)) {
            throw run.notRun(task);
          }
          run.isKept = true;
          context.line(task.id());
          return Exit.OK;
        });
  }

  /// What is done with a job once its container runs or has ended.
  @FunctionalInterface
  private interface JobUse {
    Exit run(ServiceRun run, Task task) throws InterruptedException;
  }

  private static Exit inJob(CommandContext context, Value job, Duration limit, JobUse use) {
    var id = ServiceWrite.create(context, job);
    var run = new ServiceRun(context, id);
    try (var _ = context.pacer().onInterrupt(run::remove)) {
      try {
        LeftJobs.removeEnded(context, job.get("Name").text());
        return run.follow(run.started(limit), use);
      } catch (InterruptedException _) {
        run.isKept = false;
        return Exit.INTERRUPTED;
      } finally {
        run.finish();
      }
    }
  }

  /// A lost connection and a closed input or output end this command, but not the job's.
  private Exit follow(Task task, JobUse use) throws InterruptedException {
    try {
      var exit = use.run(this, task);
      isKept &= exit != Exit.INTERRUPTED;
      isAbandoned = exit != Exit.INTERRUPTED && context.console().out().checkError();
      return exit;
    } catch (UserError | ApiException | UnreachableException e) {
      isAbandoned = !isWithoutInput && !Thread.currentThread().isInterrupted();
      throw e;
    }
  }

  private void finish() {
    if (!isAbandoned || hasEnded()) {
      if (!isKept) {
        remove();
      }
    } else if (!isRemoved) {
      context.warn(
          "the command goes on as job %1$s; `skep logs %1$s` shows its output, and `skep service rm %1$s` ends it"
              .formatted(id));
    }
  }

  /// Waits a moment, because a short command ends just after its reader.
  private boolean hasEnded() {
    try {
      return new Wait(context.pacer(), LAST_LINES, POLL)
          .found(
              () -> task().filter(task -> task.state().isTerminal()).map(_ -> true), () -> false);
    } catch (ApiException e) {
      return e.status() == 404;
    } catch (InterruptedException _) {
      return true; // Ctrl-C removes it.
    }
  }

  /// The job with a container that only waits for `exec`.
  private static Value idle(Value job) {
    return withAttachLabel(job, Value.nothing())
        .with(CONTAINER + ".Command", Value.ofTexts(List.of("cat")))
        .with(CONTAINER + ".Args", Value.nothing())
        .with(CONTAINER + ".OpenStdin", true)
        .with(CONTAINER + ".StopSignal", "SIGKILL");
  }

  private static Value withAttachLabel(Value job, Value value) {
    var labels = new LinkedHashMap<>(job.at(CONTAINER + ".Labels").fields());
    labels.put(TaskTransfers.ATTACH_LABEL, value);
    labels.values().removeIf(label -> !label.isPresent());
    return job.with(CONTAINER + ".Labels", new Value.Fields(labels));
  }

  /// A job with one task. It is in no stack, publishes no port, and the service's names and routes
  /// do not lead to it.
  ///
  /// @param command empty: that of the image
  public static Value spec(Value service, List<String> command, List<String> environment) {
    var suffix = Integer.toHexString(ThreadLocalRandom.current().nextInt(0x1000, 0x10000));
    var name = service.get("Name").text();
    var labels = withoutRoutes(service.get("Labels"));
    // The label of its containers tells which stack's deployers the job belongs to.
    var ofContainer = withoutRoutes(service.at(CONTAINER + ".Labels"));
    Optional.ofNullable(labels.remove(STACK)).ifPresent(stack -> ofContainer.put(STACK, stack));
    labels.keySet().removeIf(JobSchedule::isLabel);
    labels.keySet().removeIf(ComposeOrder::isLabel);
    var variables = new ArrayList<>(service.at(CONTAINER + ".Env").texts());
    variables.addAll(environment);
    var spec =
        service
            .with("Name", RunOutput.jobPrefix(name) + suffix)
            .with("Labels", new Value.Fields(labels))
            .with(CONTAINER + ".Labels", new Value.Fields(ofContainer))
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
    return withAttachLabel(SpecJson.withoutAddresses(spec), Value.of("true"))
        .with(CONTAINER + ".Args", Value.ofTexts(command))
        .with(CONTAINER + ".TTY", false);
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

  /// Returns the newest task, because a task that its node could not start has a successor.
  private Optional<Task> task() {
    return context.get(TasksApi.ofService(id)).stream().max(Comparator.comparing(Task::createdAt));
  }

  private UserError notRun(Task task) {
    var why = task.reason();
    if (task.failedToStart()) {
      var nodes = context.get(NodesApi.list());
      why =
          TaskHealth.errorWithNodes(
              task,
              context.get(TasksApi.ofService(id)),
              nodeId -> nodes.stream().filter(node -> node.id().equals(nodeId)).findFirst());
    }
    return new UserError(Exit.FAILED, "the command did not run: " + why, "");
  }

  private static TaskTarget target(Task task) {
    return new TaskTarget(task.id(), task.nodeId().orElse(""), task.state() == TaskState.RUNNING);
  }

  private Exit print(Task started, boolean hasInput, boolean isTty) throws InterruptedException {
    boolean hasContainer =
        started.state() == TaskState.RUNNING || started.status().containerStatus().isPresent();
    var exit =
        hasContainer && started.nodeId().isPresent()
            ? ExecTransfer.attach(context, target(started), hasInput, isTty)
            : Optional.<Exit>empty();
    if (exit.isEmpty() && hasInput && TaskStart.hasStarted(started)) {
      isWithoutInput = true;
      isKept = false;
      throw ServiceExec.lost("its node could not give it the input");
    }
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

  /// For a node that has not held the output. The Engine's log replaces bytes that are not UTF-8.
  private Exit printLog(Task started) throws InterruptedException {
    try (var feed = context.api().stream(LogsRequest.ofTask(started.id()).following(List.of()))) {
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
                "use `skep run -i`, which carries exact bytes");
          }
          return exit(task);
        }
        // An error means that the reader has gone, as with `| head`.
        if (context.console().out().checkError()) {
          return Exit.OK;
        }
        if (!hasMore) {
          context.pacer().pause(POLL);
        }
      }
    }
  }

  private Exit exit(Task task) {
    int code = task.status().containerStatus().map(ContainerStatus::exitCode).orElse(0);
    if (task.state() == TaskState.COMPLETE) {
      return Exit.OK;
    }
    if (code != 0) {
      throw new PassedOnExit(code);
    }
    throw notRun(task);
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
    isRemoved = true;
    try {
      context.send(ServicesApi.remove(id));
    } catch (ApiException | UnreachableException e) {
      if (!(e instanceof ApiException refused) || refused.status() != 404) {
        context.warn("the container may still run; remove it with: skep service rm " + id);
      }
    }
  }
}
