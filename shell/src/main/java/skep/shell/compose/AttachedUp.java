package skep.shell.compose;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.UserError.PassedOnExit;
import skep.compose.StackSpecs;
import skep.model.ComposeOrder;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.TaskState;
import skep.project.up.UpOptions.ExitWatch;
import skep.protocol.LogLine;
import skep.shell.command.Arguments;
import skep.shell.logs.MergedLog;
import skep.shell.service.TaskStart;

/// `skep compose up` without `-d`: follows the logs until the containers have exited, and stops the
/// services on Ctrl-C. It is made before the deployment, to tell the new tasks from earlier ones.
final class AttachedUp {
  private static final String CODE_FROM = "--exit-code-from";

  /// By so much a node's clock may be behind this machine's.
  private static final Duration CLOCK_MARGIN = Duration.ofMinutes(10);

  private final ComposeStack before;
  private final Arguments arguments;
  private final Instant start;
  private final Set<String> earlier = new TreeSet<>();
  private final Set<String> endedEarlier = new TreeSet<>();

  AttachedUp(ComposeStack before) {
    this.before = before;
    this.arguments = before.arguments();
    this.start = before.context().pacer().now();
    Stream.of("--attach", "--no-attach", CODE_FROM)
        .flatMap(flag -> arguments.texts(flag).stream())
        .forEach(before::require);
    for (var task : before.context().get(TasksApi.ofStack(before.name()))) {
      earlier.add(task.id());
      if (task.state().isTerminal()) {
        endedEarlier.add(task.id());
      }
    }
  }

  /// Empty unless the exit of a container ends the command.
  Optional<ExitWatch> watch() {
    return aborts()
        ? Optional.of(new ExitWatch(arguments.parsed(CODE_FROM, key -> key)))
        : Optional.empty();
  }

  Exit follow(StackSpecs specs) {
    var names = specs.services().keySet();
    var stack = before.refreshed(specs.stack());
    var context = stack.context();
    var services = stack.deployed().stream().filter(each -> names.contains(each.name())).toList();
    var shown = services.stream().filter(each -> isAttached(stack.keyOf(each.name()))).toList();
    var ids = shown.stream().map(Service::id).toList();
    var awaited = shown.isEmpty() || aborts() ? services : shown;
    var logs =
        new ComposeLogs(
            stack,
            shown.isEmpty() ? services : shown,
            line -> ids.contains(line.serviceId()) && isNew(line),
            () -> cause(stack, services).isPresent() || ComposeLogs.haveEnded(stack, awaited));
    var lifecycle = new ComposeLifecycle(stack);
    context.warn("Following the logs; Ctrl-C stops the services");
    var since = ComposeArguments.with(arguments, "--since", start.minus(CLOCK_MARGIN).toString());
    Exit exit;
    try (var _ = context.pacer().onInterrupt(() -> lifecycle.stop(services))) {
      exit = MergedLog.print(context, ComposeArguments.with(since, "--follow", "true"), logs);
    }
    if (exit == Exit.INTERRUPTED) {
      var _ = lifecycle.stop(services);
      return exit;
    }
    var cause = cause(stack, services);
    if (cause.isEmpty()) {
      return exit;
    }
    context.warn(
        "%s exited with code %d; aborting".formatted(cause.get().name(), code(cause.get())));
    var decisive =
        arguments.has(CODE_FROM)
            ? exited(stack, stack.service(arguments.text(CODE_FROM)).stream().toList()).findFirst()
            : cause;
    exit = lifecycle.stop(services);
    int code =
        decisive
            .map(AttachedUp::code)
            .orElseThrow(() ->
                new UserError(
                    Exit.FAILED,
                    arguments.text(CODE_FROM) + " was still running when the project stopped",
                    ""));
    if (code != 0) {
      throw new PassedOnExit(code);
    }
    return exit;
  }

  private boolean isAttached(String key) {
    if (arguments.texts("--no-attach").contains(key)) {
      return false;
    }
    if (arguments.has("--attach")) {
      return arguments.texts("--attach").contains(key);
    }
    var wish = before.files().complete().get("services").get(key).get("attach");
    return !wish.text().equals("false")
        && (arguments.positionals().isEmpty()
            || arguments.positionals().contains(key)
            || arguments.isOn("--attach-dependencies"));
  }

  private boolean isNew(LogLine line) {
    return !endedEarlier.contains(line.taskId())
        && (!earlier.contains(line.taskId()) || line.time().isAfter(start));
  }

  private boolean abortsOnAnyExit() {
    return arguments.isOn("--abort-on-container-exit")
        || (arguments.has(CODE_FROM) && !arguments.isOn("--abort-on-container-failure"));
  }

  private boolean aborts() {
    return abortsOnAnyExit() || arguments.isOn("--abort-on-container-failure");
  }

  /// The task whose exit stops all. A one-shot that has prepared others does not.
  private Optional<Task> cause(ComposeStack stack, List<Service> services) {
    if (!aborts()) {
      return Optional.empty();
    }
    var watched =
        services.stream()
            .filter(service ->
                !ComposeOrder.of(service.spec()).isOneShot()
                    || stack.keyOf(service.name()).equals(arguments.text(CODE_FROM)))
            .toList();
    return exited(stack, watched).filter(task -> abortsOnAnyExit() || code(task) != 0).findFirst();
  }

  /// The tasks that have ended by themselves since the start, in that order.
  private Stream<Task> exited(ComposeStack stack, List<Service> services) {
    return services.stream()
        .flatMap(service -> stack.tasks(service).stream())
        .filter(task ->
            (task.state().isTerminal() || task.staysStopped()) && TaskStart.hasStarted(task))
        .filter(task -> !endedEarlier.contains(task.id()))
        .sorted(Comparator.comparing(task -> task.status().timestamp()));
  }

  static int code(Task given) {
    var task = given.asEnded();
    int code = task.status().containerStatus().map(ContainerStatus::exitCode).orElse(0);
    return code == 0 && task.state() != TaskState.COMPLETE && !task.isStopped() ? 1 : code;
  }
}
