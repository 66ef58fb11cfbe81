package skep.shell.service;

import java.util.function.Supplier;
import skep.model.ComposeLabels;
import skep.model.ContainerOrder.ContainerAction;
import skep.model.RunState;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.project.rollout.AwaitedService;
import skep.project.stack.SpecJson;
import skep.shell.command.CommandContext;
import skep.shell.service.RunTable.RunCase;
import skep.shell.service.RunTable.RunStep;
import skep.text.Value;

/// Performs the steps of [RunTable], and does not wait for their results.
///
/// The number of replicas that `stop` takes away is kept in a label of the service, so it outlasts
/// updates in between and needs no new stored format.
public final class RunSteps {
  private RunSteps() {}

  /// Reads the service again if the step changes its spec.
  public static AwaitedService perform(CommandContext context, RunStep step, Service service) {
    return perform(context, step, service, () -> ServiceCommands.find(context, service.id()));
  }

  static AwaitedService perform(RunStep step, ServiceWrite write) {
    return perform(write.context(), step, write.service(), () -> write);
  }

  private static AwaitedService perform(
      CommandContext context, RunStep step, Service service, Supplier<ServiceWrite> current) {
    var kept = new KeptContainers(context);
    switch (step) {
      case NOTHING, WARN, REFUSE -> {}
      case ZERO -> stop(current.get());
      case SCALE, RELEASE, WAKE -> start(current.get());
      case START, STOP, RESTART -> kept.order(service, ContainerAction.valueOf(step.name()));
      case REPLACE, RENEW -> {
        var write = current.get();
        return step == RunStep.RENEW && !write.service().specVersion().equals(service.specVersion())
            ? AwaitedService.changed(service.id(), service.name())
            : write.update(SpecJson.restarted(released(write.spec())));
      }
    }
    if (step == RunStep.WAKE && kept.is(RunCase.SOME_STOPPED, service)) {
      kept.order(service, ContainerAction.START);
    }
    return AwaitedService.anyVersion(service.id(), service.name());
  }

  /// A second stop keeps the number of the first.
  private static void stop(ServiceWrite write) {
    var spec = ServiceSpecEdit.scaled(released(write.spec()), 0);
    var replicas = String.valueOf(write.service().spec().mode().replicas());
    boolean isStopped = RunState.of(write.service()).isScaledToZero();
    write.update(isStopped ? spec : SpecJson.withLabel(spec, ServiceMode.STOPPED_LABEL, replicas));
  }

  /// The service may have changed since the step was chosen, so its current state decides.
  private static void start(ServiceWrite write) {
    write.update(
        RunState.of(write.service()) instanceof RunState.ScaledToZero(var replicas, var _)
            ? scaled(write.spec(), replicas)
            : released(write.spec()));
  }

  /// The spec with this many replicas, and no earlier number.
  static Value scaled(Value spec, long replicas) {
    var scaled = ServiceSpecEdit.scaled(spec, replicas);
    return SpecJson.withoutLabels(scaled, ServiceMode.STOPPED_LABEL::equals);
  }

  private static Value released(Value spec) {
    return SpecJson.withoutLabels(spec, ComposeLabels.CREATED::equals);
  }
}
