package skep.shell.service;

import java.util.Optional;
import java.util.Set;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.UserError;
import skep.model.Service;
import skep.project.env.DeployedProject;
import skep.shell.command.CommandContext;
import skep.spec.CommandChanges;

/// Tells a person who has scaled a project's service that the next `up` will undo the change. It
/// judges by the files that were deployed last, so it works in any directory.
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
        .ifPresent(
            setting ->
                context.warn(
                    "note: the next `skep up` scales %s back to %d, unless you edit the file"
                        .formatted(service.name(), setting.value().number())));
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
