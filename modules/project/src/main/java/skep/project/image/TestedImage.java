package skep.project.image;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.model.Task;
import skep.model.TaskImage;

/// The image that a service runs, and whether it may be released. Pure.
public record TestedImage(ServiceHealth health) {

  /// Why the service does not show that its image works, as the end of a sentence.
  public Optional<String> fault() {
    var service = health.service();

    if (service.rollout().isPaused()) {
      return Optional.of("has a failed update");
    }
    // Only an automatic rollback clears the previous spec.
    if (service.rollout().isRollback() && service.previousSpec().isEmpty()) {
      return Optional.of(
          "was rolled back after a failed update; `skep restart %s` accepts the earlier version"
              .formatted(service.name()));
    }
    boolean isJob = service.spec().mode().isJob();
    if (service.rollout().isHeld()
        || (!isJob
            && health.updated() < health.running()
            && health.state() != ServiceState.COMPLETE)) {
      return Optional.of("has not finished its update");
    }
    if (!health.state().isSettled()
        || (service.spec().runsToEnd() && health.state() == ServiceState.RUNNING)) {
      return Optional.of("is " + health.state().word().toLowerCase(Locale.ROOT));
    }
    return !reference().contains("@")
            && images().stream().anyMatch(each -> !each.digests().isEmpty())
        ? Optional.of("runs different images under one tag")
        : Optional.empty();
  }

  /// With a digest, if the spec has one or all tasks have found the same.
  public String reference() {
    var image = health.service().spec().taskTemplate().containerSpec().image();
    var images = images();
    return image.contains("@") || images.isEmpty()
        ? image
        : images.getFirst().digests().stream()
            .filter(digest -> images.stream().allMatch(each -> each.digests().contains(digest)))
            .findFirst()
            .map(digest -> image + "@" + digest)
            .orElse(image);
  }

  /// Whether these tasks are known to run another image.
  public boolean differsFrom(List<Task> tasks) {
    var ids = images().stream().map(TaskImage::id).toList();
    return !ids.isEmpty()
        && tasks.stream()
            .filter(Task::isLive)
            .flatMap(task -> task.image().stream())
            .anyMatch(image -> !ids.contains(image.id()));
  }

  private List<TaskImage> images() {
    return health.slots().stream()
        .flatMap(slot -> slot.getFirst().task().image().stream())
        .toList();
  }
}
