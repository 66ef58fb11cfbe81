package skep.project.image;

import java.util.List;
import java.util.TreeMap;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.VersionConflicts;
import skep.compose.StackSpecs;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.project.stack.SpecJson;
import skep.text.ImageName;

/// What `skep compose pull` has found for the next `up`. It waits in a label of the service, which
/// replaces no task, and which that `up` drops.
public final class PendingPulls {
  private static final String LABEL = ComposeLabels.PULLED;

  private PendingPulls() {}

  /// @param image with its digest
  /// @return whether the service runs another image
  public static boolean store(ProjectContext context, Service service, String image) {
    boolean isNew = !service.spec().taskTemplate().containerSpec().image().equals(image);
    if (!service.labels().getOrDefault(LABEL, "").equals(isNew ? image : "")) {
      VersionConflicts.retry(() -> setLabel(context, service.id(), isNew ? image : ""));
    }
    return isNew;
  }

  /// @param image empty removes the label
  private static void setLabel(ProjectContext context, String serviceId, String image) {
    var document = context.get(ServicesApi.get(serviceId).json());
    var spec = document.get("Spec");
    context.send(
        ServicesApi.update(
            document,
            image.isEmpty()
                ? SpecJson.withoutLabels(spec, LABEL::equals)
                : SpecJson.withLabel(spec, LABEL, image)));
  }

  /// Pins the tags that have no digest yet, and were pulled.
  public static StackSpecs applied(StackSpecs specs, List<Service> deployed) {
    var services = new TreeMap<>(specs.services());
    for (var service : deployed) {
      var pulled = service.labels().getOrDefault(LABEL, "");
      services.computeIfPresent(
          service.name(),
          (_, spec) ->
              ImageName.isPinned(pulled, SpecJson.image(spec))
                  ? SpecJson.withImage(spec, pulled)
                  : spec);
    }
    return specs.withServices(services);
  }
}
