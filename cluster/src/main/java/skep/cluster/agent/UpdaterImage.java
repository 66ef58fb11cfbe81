package skep.cluster.agent;

import java.util.Collection;
import java.util.Optional;
import skep.core.images.HostPins;
import skep.core.images.ReplacedImages;
import skep.core.store.TaskReason;
import skep.model.Task;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskImage;
import skep.text.ImageName;

/// Gives a new container the image that an updater has chosen, see [ReplacedImages]. Pure.
final class UpdaterImage {
  private UpdaterImage() {}

  /// The assigned task with the image from which its container is to be created.
  static Task applied(AssignedTask own, Collection<AssignedTask> all) {
    var task = own.assigned().orElseThrow();
    return id(own, all)
        .map(id -> HostPins.of(ImageName.withoutDigest(image(task)), id))
        .map(pin -> task.withSpec(task.spec().withImage(pin)))
        .orElse(task);
  }

  /// Why the task waits if the Engine lacks its image; empty if that is the deployed one.
  static Optional<TaskReason> missing(AssignedTask own, Collection<AssignedTask> all) {
    return id(own, all)
        .map(id ->
            TaskReason.of(
                CauseKind.REPLACED_IMAGE_MISSING,
                "waits for the image %s, which another tool gave this service and the host no longer has; pull or load it again, or deploy the project with `skep up`"
                    .formatted(TaskImage.shortId(id))));
  }

  /// A node that returns may get a successor before it has reported the updater's container.
  private static Optional<String> id(AssignedTask own, Collection<AssignedTask> all) {
    var task = own.assigned().filter(it -> it.rules().keepsContainer());
    if (task.isEmpty() || own.seen().container().isPresent()) {
      return Optional.empty();
    }
    return all.stream()
        .flatMap(other -> unreported(other, task.get()).stream())
        .findFirst()
        .or(own.orders()::imageId);
  }

  private static Optional<String> unreported(AssignedTask other, Task successor) {
    var seen = other.seen().container().flatMap(container -> container.image());
    return other
        .assigned()
        .filter(it -> it.serviceId().equals(successor.serviceId()) && !it.state().isTerminal())
        .filter(it -> image(it).equals(image(successor)))
        .flatMap(it -> ReplacedImages.change(it, seen));
  }

  private static String image(Task task) {
    return task.spec().containerSpec().image();
  }
}
