package skep.project.up;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.EngineApi;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.common.Wait;
import skep.model.Service;
import skep.project.data.LabelChange;
import skep.project.data.VolumeCensus;
import skep.project.restore.ProjectRestore;
import skep.project.stack.StackWrite;
import skep.protocol.StackDocument.StackChanges;
import skep.text.Failures;

/// Performs the steps of a plan: builds, uploads, removals, and the request that deploys the stack.
///
/// [ProjectUp] calls [#perform(List)] with the steps that [UpPlanner] has listed. Other commands
/// that change a stack, such as `stack deploy`, `env`, `down` and `rollback`, call [#deploy] with a
/// single write. The step [UpStep.Deploy] sends its [StackWrite] to the daemon, where
/// `StackEndpoints` receives the request.
///
/// Rules:
///
/// - The executor makes no decisions. It performs the steps in the given order.
/// - A step that throws ends the plan, and the earlier steps are not undone.
/// - No other class sends a [StackWrite], except as a preview. `PlannerTest` enforces this.
/// - An instance remembers what its steps have done, so it serves one run. It is not thread-safe.
public final class StepExecutor {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final ProjectContext context;
  private final Optional<UpParts> up;
  private final SortedSet<String> removed = new TreeSet<>();

  /// The leader's response to the last [UpStep.Deploy] step, or empty before the first such step.
  private Optional<StackChanges> changes = Optional.empty();

  private boolean hasBegunRestore;

  /// The objects that the executor needs only for the steps of `up`. Other commands have none of
  /// them.
  ///
  /// @param images records the images that the steps have built, pushed and pulled
  /// @param removal removes the containers of the given services, in the order that `compose stop`
  ///   uses
  record UpParts(UpTarget target, UpImages images, Consumer<List<Service>> removal) {}

  /// Creates an executor for a command other than `up`. Such an executor cannot build or pull
  /// images, or remove containers.
  public StepExecutor(ProjectContext context) {
    this.context = context;
    this.up = Optional.empty();
  }

  StepExecutor(UpParts up) {
    this.context = up.target().context();
    this.up = Optional.of(up);
  }

  /// Sends `write` as a plan with a single step, and returns the leader's response.
  public static StackChanges deploy(ProjectContext context, StackWrite write) {
    return new StepExecutor(context).perform(List.of(new UpStep.Deploy(write))).orElseThrow();
  }

  /// Performs the steps in order, and stops before the first [UpStep.PlanAgain].
  ///
  /// @return the leader's response to the deployment, or empty if this executor has not deployed
  ///   yet
  /// @throws skep.project.stack.StackBasis.OutdatedPlan if the stack has changed since it was read
  public Optional<StackChanges> perform(List<? extends UpStep> steps) {
    steps.stream().takeWhile(step -> !(step instanceof UpStep.PlanAgain)).forEach(this::perform);
    return changes;
  }

  private void perform(UpStep step) {
    switch (step) {
      case UpStep.BuildImages(var build) ->
          up.orElseThrow().images().built().add(build.run(context, false));
      case UpStep.FetchImages(var work, var quiet) ->
          up.orElseThrow().images().addFetched(work.run(context, quiet));
      case UpStep.RestoreData(var request) -> {
        hasBegunRestore |= !request.options().isDry();
        ProjectRestore.run(context, this::storeForRestore, request);
      }
      case UpStep.PlanAgain _ -> throw new IllegalStateException("that is up to the caller");
      case UpStep.RemoveContainers(var services) -> up.orElseThrow().removal().accept(services);
      case UpStep.SendFiles(var upload) -> upload.send(context);
      case UpStep.CreateHome(var home) -> context.send(VolumesApi.create(home));
      case UpStep.RemoveNetwork(var name) -> {
        context.send(EngineApi.removeNetwork(name));
        context.line("removed the unused network %s of Docker Compose".formatted(name));
      }
      case UpStep.CheckDeployment(var write) -> write.preview(context);
      case UpStep.LabelVolumes(var labels, var isRequired) -> relabel(() -> labels, isRequired);
      case UpStep.TakeDown down -> {
        down.services().forEach(service -> removed.add(service.name()));
        new SiteMove(context).takeDown(down);
      }
      case UpStep.HandOver handOver -> handOver(handOver);
      case UpStep.RequireServices(var basis, var services) ->
          basis.requireServices(context, services);
      case UpStep.Deploy(var write) -> {
        var caller = up.map(it -> it.target().caller()).orElse(context);
        var sent = caller.deploying(() -> write.send(caller));
        up.ifPresent(it -> it.target().afterWrite(sent));
        changes = Optional.of(sent);
      }
      case UpStep.RememberSwarm(var guard) -> guard.lastSwarm().write(context, guard.swarm());
      case UpStep.RecordMounts(var data) ->
          relabel(() -> data.labelsAfter(VolumeCensus.read(context)), false);
      case UpStep.ChangeSite(var change) -> new SiteMove(context).finish(change);
      case UpStep.Restart(var restarts, var planned) -> restarts.report(context, planned.changes());
    }
  }

  /// Stores credentials, variables or files that a restore needs before the deployment.
  void storeForRestore(StackWrite write) {
    deploy(context, write);
    hasBegunRestore = true;
  }

  /// Returns whether `--restore` may have changed the swarm.
  boolean hasBegunRestore() {
    return hasBegunRestore;
  }

  /// Updates the labels of volumes. Unless `isRequired` is set, a failed request only causes a
  /// warning, because an error would hide that the command's real work has succeeded.
  private void relabel(Supplier<List<LabelChange>> labels, boolean isRequired) {
    try {
      for (var each : labels.get()) {
        context.send(VolumesApi.update(each.volume(), each.update()));
      }
    } catch (ApiException | UnreachableException e) {
      if (isRequired) {
        throw e;
      }
      context.warn(
          "warning: cannot record where the volumes are mounted, so a later rename may go unnoticed: "
              + Failures.message(e));
    }
  }

  /// Removes the services whose data passes to other services, as after a rename. Then waits until
  /// the old tasks have ended, so that old and new tasks never write the same data at once.
  private void handOver(UpStep.HandOver step) {
    for (var service : step.removed()) {
      context.send(ServicesApi.remove(service.id()));
      removed.add(service.name());
      context.line("removed %s, whose data is kept".formatted(service.name()));
    }
    var exit =
        new Wait(context.pacer(), step.timeout(), POLL_INTERVAL)
            .until(context, "", () -> haveWritersEnded(step), () -> Exit.TIMED_OUT);
    if (exit != Exit.OK) {
      throw new UserError(
          exit,
          "a task of a removed service may still write the kept data, so nothing was deployed",
          "see `skep stack ps %s`, then run `skep up` again".formatted(step.stack()));
    }
  }

  /// Returns whether all tasks of removed services that mount the handed-over data have ended.
  private boolean haveWritersEnded(UpStep.HandOver step) {
    var staying = step.staying().stream().map(Service::id).toList();
    return context.get(TasksApi.ofStack(step.stack())).stream()
        .filter(task -> !task.state().isTerminal() && !staying.contains(task.serviceId()))
        .flatMap(task -> task.spec().containerSpec().mounts().stream())
        .noneMatch(mount -> step.data().stream().anyMatch(each -> each.overlaps(mount.source())));
  }

  /// Returns the names of the services that steps have removed in preparation for the deployment.
  SortedSet<String> removed() {
    return removed;
  }
}
