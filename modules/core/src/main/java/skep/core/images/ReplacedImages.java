package skep.core.images;

import java.util.Optional;
import java.util.TreeMap;
import skep.core.store.Draft;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.TaskImage;

/// Owns [Service#replacedImages]. An updater such as Watchtower replaces a container in place by a
/// copy with the same labels and another image. That image may migrate the data, so later tasks get
/// it too, until somebody deploys or rolls back.
///
/// A deployment of another image leaves the entry of the earlier one, because the earlier version
/// serves on if the new one fails.
public final class ReplacedImages {
  private ReplacedImages() {}

  public static boolean isId(String text) {
    return text.matches("sha256:[0-9a-f]{64}");
  }

  /// The id of `seen`, if the container of `stored` had another image.
  public static Optional<String> change(Task stored, Optional<TaskImage> seen) {
    return stored
        .image()
        .flatMap(old -> seen.map(TaskImage::id).filter(id -> isId(id) && !id.equals(old.id())));
  }

  /// Records the image of a task's container, if the report has changed it.
  public static void record(Draft draft, Task stored, Task reported) {
    var state = draft.state();
    var id = change(stored, reported.image());
    var service = state.service(stored.serviceId());
    if (id.isEmpty()
        || service.filter(it -> it.rules().keepsContainer() && !it.spec().runsToEnd()).isEmpty()) {
      return;
    }
    var tasks = state.tasksOfService(stored.serviceId()).values().stream();
    var images = new TreeMap<>(service.orElseThrow().replacedImages());
    images.keySet().retainAll(tasks.map(it -> it.spec().containerSpec().image()).toList());
    images.put(stored.spec().containerSpec().image(), id.get());
    draft.put(service.orElseThrow().withReplacedImages(images));
  }

  /// Present if `wanted` returns the service to an image that an updater has replaced.
  public static Optional<String> warning(Service service, ServiceSpec wanted) {
    return service
        .replacedImage(wanted.taskTemplate())
        .map(id ->
            "%s returns to its deployed image from the image %s, which another tool gave it; what that image did to the data is not undone"
                .formatted(service.name(), TaskImage.shortId(id)));
  }

  /// `wanted` with a restart, because the task of an updater's container is not outdated.
  public static ServiceSpec restarted(Service service, ServiceSpec wanted) {
    var template = wanted.taskTemplate();
    long count = Math.max(template.forceUpdate(), service.spec().taskTemplate().forceUpdate() + 1);
    return wanted.withTaskTemplate(template.withForceUpdate(count));
  }

  /// Gives new tasks the image of the service's spec again. That spec must be [#restarted].
  public static void end(Draft draft, String serviceId) {
    var service = draft.state().service(serviceId).orElseThrow();
    var images = new TreeMap<>(service.replacedImages());
    if (images.remove(service.spec().taskTemplate().containerSpec().image()) != null) {
      draft.put(service.withReplacedImages(images));
    }
  }
}
