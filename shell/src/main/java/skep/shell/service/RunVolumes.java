package skep.shell.service;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.common.TasksApi;
import skep.model.Constraint;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.project.volume.VolumeClient;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.shell.command.CommandContext;
import skep.spec.DataMounts;
import skep.text.JsonText;
import skep.text.Value;

/// Gives the job of `skep run` the data that its service has.
final class RunVolumes {
  private static final String MOUNTS = "TaskTemplate.ContainerSpec.Mounts";
  private static final String CONSTRAINTS = "TaskTemplate.Placement.Constraints";

  private RunVolumes() {}

  /// The service's spec with the volume names of its first task: in the job, a template such as
  /// `{{.Service.Name}}` would name another, empty volume. Data without a home gets none from the
  /// job, which runs beside that task instead, or where the service last ran.
  static Value spec(CommandContext context, Value document) {
    var spec = document.get("Spec");
    var mounts = new ArrayList<>(spec.at(MOUNTS).items());
    if (mounts.isEmpty()) {
      return spec;
    }
    var service = ModelJson.read(Service.class, JsonText.write(document));
    var container = service.spec().taskTemplate().containerSpec();
    var nodes = ServiceRun.activeNodes(context);
    var task = firstRunningTask(context, service, nodes);
    var volumes = new VolumeClient(context).ofService(service.id());
    var perNode =
        volumes.stream()
            .filter(volume ->
                volume.type() == VolumeType.PER_NODE && volume.copies(CopyRole.HOME).isEmpty())
            .map(VolumeInfo::name)
            .toList();
    for (int i = 0; i < mounts.size(); i++) {
      var single =
          service
              .spec()
              .taskTemplate()
              .withContainerSpec(container.withMounts(List.of(container.mounts().get(i))));
      for (var use :
          DataMounts.volumes(
              service.withSpec(service.spec().withTaskTemplate(single)),
              task.map(Task::number).orElse(service.spec().mode().isReplicated() ? 1 : 0))) {
        var mount = mounts.get(i).with("Source", use.name());
        mounts.set(i, perNode.contains(use.name()) ? DataMounts.asScratch(mount) : mount);
      }
    }
    spec = spec.with(MOUNTS, new Value.Items(mounts));
    boolean hasHome = volumes.stream().anyMatch(volume -> !volume.copies(CopyRole.HOME).isEmpty());
    boolean hasData = !perNode.isEmpty() || !DataMounts.writableBinds(container).isEmpty();
    var nodeId =
        hasData && !hasHome
            ? task.flatMap(Task::nodeId).or(() -> lastNode(context, service, nodes))
            : task.filter(running -> isAtOneOfSeveralHomes(running, volumes)).flatMap(Task::nodeId);
    if (nodeId.isEmpty()) {
      return spec;
    }
    var constraints = new ArrayList<>(spec.at(CONSTRAINTS).texts());
    constraints.add("node.id==" + nodeId.get());
    return spec.with(CONSTRAINTS, Value.ofTexts(constraints));
  }

  /// The id of the first slot's last node, or of its host if that has joined again. Warns if the
  /// job cannot run there.
  private static Optional<String> lastNode(
      CommandContext context, Service service, List<Node> active) {
    var client = new VolumeClient(context);
    var slots = client.lastNodes(service.id());
    if (slots.isEmpty()) {
      return Optional.empty();
    }
    var last = slots.getFirst();
    var found =
        active.stream()
            .filter(node -> node.id().equals(last.nodeId()) || node.name().equals(last.nodeName()))
            .max(Comparator.comparing(node -> node.id().equals(last.nodeId())))
            .filter(node -> Constraint.allMet(service.taskSpec().placement().constraints(), node));
    if (found.isEmpty()) {
      client.warn(
          List.of(
              "%s last ran on %s, which cannot run the command; other nodes do not have what it wrote there"
                  .formatted(service.name(), last.nodeName())));
    }
    return found.map(Node::id);
  }

  /// The leader cannot tell which of a volume's homes a new job means.
  private static boolean isAtOneOfSeveralHomes(Task task, List<VolumeInfo> volumes) {
    return volumes.stream()
        .map(volume -> volume.copies(CopyRole.HOME))
        .filter(homes -> homes.size() > 1)
        .flatMap(List::stream)
        .anyMatch(home -> task.nodeId().equals(Optional.of(home.nodeId())));
  }

  private static Optional<Task> firstRunningTask(
      CommandContext context, Service service, List<Node> nodes) {
    var active = nodes.stream().map(Node::id).toList();
    return context.get(TasksApi.ofService(service.id())).stream()
        .filter(task ->
            task.isLive()
                && task.containerState() == TaskState.RUNNING
                && active.contains(task.nodeId().orElse("")))
        .min(Comparator.comparingInt(Task::number));
  }
}
