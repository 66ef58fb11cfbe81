package skep.core.volumes;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.core.store.Draft;
import skep.core.store.TaskReason;
import skep.model.ClusterObject;
import skep.model.Constraint;
import skep.model.ContainerSpec.Mount;
import skep.model.ImplicitVolumes;
import skep.model.ImplicitVolumes.KeptMount;
import skep.model.Limits;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause;
import skep.model.TaskCause.CauseKind;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.spec.DataMounts;
import skep.spec.ProjectMount;
import skep.spec.ProjectVolume;
import skep.text.Value;

/// Gives a volume to each path that a node has reported under a [DataOrder]. The volumes are the
/// ones that `skep up` would have written into the spec, so all rules for named volumes apply.
///
/// - The volumes go into the service's [ImplicitVolumes], and into the spec of the reporting task,
///   which has no container yet. The task therefore goes on, and no failure or update is counted.
/// - The same pass then finds each volume's home. That is the task's node, unless another node
///   already has the data. In that case the task is moved there before it has written anything.
/// - A report names only paths in the container, so a node cannot make a service mount a host
///   directory that its spec does not name.
public final class ReportedData {
  private ReportedData() {}

  /// Returns why a node holds back a container that would write to these paths.
  public static TaskReason reason(List<String> paths) {
    return new TaskReason(
        TaskCause.of(CauseKind.DATA_WITHOUT_VOLUME, paths.toArray(String[]::new)),
        "waiting for the leader to keep the data in " + String.join(", ", paths));
  }

  /// Stores the volumes for the paths in `cause`, and returns the task as it is to be stored.
  public static Task record(Draft draft, Task task, TaskCause cause, Instant now) {
    var service = draft.state().service(task.serviceId()).filter(it -> it.keptData().isPresent());
    if (cause.kind() != CauseKind.DATA_WITHOUT_VOLUME
        || task.state() != TaskState.PREPARING
        || service.isEmpty()) {
      return task;
    }
    var found = cause.subjects().stream().flatMap(it -> mount(service.get(), task, it).stream());
    var added = new ImplicitVolumes(found.toList());
    var spec = added.appliedTo(task.spec());
    // The order may have changed since the node got it.
    var order = DataOrder.of(service.get()).filter(_ -> task.isLive());
    var wanted = order.equals(Optional.of(DataOrder.VOLUMES)) ? added.withoutDirectories() : added;
    var kept = service.get().keptData().orElseThrow().plus(wanted.mounts());
    if (ModelJson.bytes(kept).length + ModelJson.bytes(spec).length > 2 * Limits.SPEC_BYTES_MAX) {
      return task;
    }
    if (order.isPresent() && !wanted.mounts().isEmpty()) {
      var changed = service.get().withKeptData(Optional.of(kept));
      draft.put(changed);
      wanted.mounts().stream()
          .filter(it -> it.directory().isPresent())
          .forEach(it -> separate(draft, changed, task, it.volume().source(), now));
    }
    return task.withSpec(spec).withStatus(TaskReason.NONE.in(task.status()));
  }

  /// Returns the volume for a path, or empty if the task already has another mount there.
  private static Optional<KeptMount> mount(Service service, Task task, String reported) {
    var path = ImplicitVolumes.normalized(reported);
    var given =
        task.spec().containerSpec().mounts().stream()
            .filter(mount -> ImplicitVolumes.normalized(mount.target()).equals(path))
            .findFirst();
    if (given.isEmpty() || ImplicitVolumes.isAnonymous(given.get())) {
      var labels = new TreeMap<String, Value>();
      if (!service.stack().isEmpty()) {
        labels.put(ClusterObject.STACK_LABEL, Value.of(service.stack()));
      }
      var volume = volume(DataMounts.anonymousVolume(service.name(), path), path);
      return Optional.of(new KeptMount(volume.withVolumeLabels(labels), Optional.empty()));
    }
    return given
        .filter(DataOrder.VOLUMES_AND_BINDS.binds(task.spec().containerSpec())::contains)
        .map(ReportedData::ofDirectory);
  }

  /// Like the bind mount, the volume hides the image's files, and fails without its directory.
  private static KeptMount ofDirectory(Mount bind) {
    var path = ImplicitVolumes.normalized(bind.source());
    var labels = new TreeMap<>(new ProjectMount(path, "", Optional.empty()).labels().fields());
    if (!bind.bindOptions().get("CreateMountpoint").isTrue()) {
      labels.put(ProjectMount.REQUIRED_LABEL, Value.of(path));
    }
    var options = Value.noFields().with("NoCopy", true).with("DriverConfig.Name", "local");
    for (var option : ProjectMount.driverOptions(path).entrySet()) {
      options = options.with("DriverConfig.Options." + option.getKey(), option.getValue());
    }
    var volume = volume(new ProjectVolume(path, false).name(""), bind.target());
    return new KeptMount(
        volume.withVolumeOptions(options).withVolumeLabels(labels), Optional.of(path));
  }

  private static Mount volume(String name, String target) {
    var none = Value.nothing();
    return new Mount("volume", name, target, false, none, none, none, none);
  }

  /// Makes the task's node a further home of a host directory, if the service's constraints exclude
  /// the homes that other services have given it. The service could otherwise run nowhere.
  private static void separate(Draft draft, Service service, Task task, String name, Instant now) {
    var state = draft.state();
    var constraints = service.taskSpec().placement().constraints();
    var volume = state.object(Volume.KIND, name).filter(it -> !it.homes().isEmpty());
    var node = task.nodeId().flatMap(state::node);
    if (volume.isPresent()
        && node.isPresent()
        && !constraints.isEmpty()
        && volume.get().homeOf(service.name()).isEmpty()
        && volume.get().homeOn(node.get().id()).isEmpty()
        && volume.get().homes().stream()
            .flatMap(home -> state.node(home.nodeId()).stream())
            .noneMatch(other -> Constraint.allMet(constraints, other))) {
      var marker = new Marker(task.id(), new VolumeFacts(state).nextGeneration(name));
      var home = Home.on(node.get(), marker, HomeState.NEW, now);
      draft.put(
          volume.get().plusHome(home.plusServices(List.of(service.name()))).withUpdatedAt(now));
    }
  }
}
