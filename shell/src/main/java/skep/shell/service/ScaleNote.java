package skep.shell.service;

import java.util.Optional;
import java.util.Set;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.NodesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.health.ServiceHealth;
import skep.model.Service;
import skep.project.env.DeployedProject;
import skep.project.volume.VolumeClient;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.shell.command.CommandContext;
import skep.spec.CommandChanges;

/// Tells the user where a scaled service runs, and that the next `up` will undo the change. The
/// note is based on the files that were deployed last, so it works in any directory.
final class ScaleNote {
  private ScaleNote() {}

  static void print(CommandContext context, Service service) {
    var merge = nextMerge(context, service);
    if (merge.isEmpty()) {
      context.warn(
          "note: the next `skep up` undoes this if the file sets the replicas of "
              + service.name());
      return;
    }
    merge.get().overruled().stream()
        .flatMap(change -> change.byFile().stream())
        .filter(setting -> setting.kind().isScale())
        .findFirst()
        .ifPresent(setting ->
            context.warn(
                "note: the next `skep up` scales %s back to %d, unless you edit the file"
                    .formatted(service.name(), setting.value().number())));
  }

  /// `shop_web runs 3 tasks on n1; its volume shop_media keeps them all there`
  static void printNodes(CommandContext context, Service service) {
    var tasks = context.get(TasksApi.ofService(service.id()));
    var nodes = context.get(NodesApi.list());
    var health = ServiceHealth.of(service, tasks, nodes, context.now());
    long count = health.tasks().stream().filter(it -> it.task().isLive() && it.isRunning()).count();
    if (count == 0) {
      return;
    }
    var text =
        "%s runs %d %s on %s"
            .formatted(
                service.name(),
                count,
                count == 1 ? "task" : "tasks",
                String.join(", ", health.nodes()));
    var tie =
        count > 1 && health.nodes().size() == 1
            ? commonVolume(context, service)
            : Optional.<String>empty();
    context.line(text + tie.map("; its volume %s keeps them all there"::formatted).orElse(""));
  }

  /// Returns a local volume that all replicas mount. Per-slot volumes do not match, because their
  /// mounts have a template as the source.
  private static Optional<String> commonVolume(CommandContext context, Service service) {
    var mounts = service.taskSpec().containerSpec().mounts();
    return new VolumeClient(context)
        .ofService(service.id()).stream()
            .filter(volume -> volume.type() == VolumeType.LOCAL)
            .map(VolumeInfo::name)
            .filter(name -> mounts.stream().anyMatch(mount -> mount.source().equals(name)))
            .findFirst();
  }

  /// Empty if the swarm does not have the files, or does not show them.
  private static Optional<CommandChanges> nextMerge(CommandContext context, Service service) {
    try {
      var spec = ServiceWrite.read(context, service.id()).service().spec();
      return DeployedProject.read(context, service.stack()).parts().stream()
          .filter(part -> part.services().contains(service.name()))
          .findFirst()
          .map(part -> part.app().specs().services().get(service.name()))
          .map(file -> CommandChanges.merge(file, spec, Set.of(), id -> id));
    } catch (ApiException | UnreachableException | UserError _) {
      return Optional.empty();
    }
  }
}
