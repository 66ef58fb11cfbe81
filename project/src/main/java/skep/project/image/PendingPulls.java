package skep.project.image;

import java.util.List;
import java.util.TreeMap;
import skep.client.ApiPath;
import skep.compose.StackSpecs;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.project.kit.ProjectContext;
import skep.text.ImageName;
import skep.text.Value;

/// What `skep compose pull` has found for the next `up`. It waits in a label of the service, which
/// replaces no task, and which that `up` drops.
public final class PendingPulls {
  private static final String LABEL = ComposeLabels.MARK + ".pulled";
  private static final String IMAGE = "TaskTemplate.ContainerSpec.Image";

  private PendingPulls() {}

  /// @param image with its digest
  /// @return whether the service runs another image
  public static boolean store(ProjectContext context, Service service, String image) {
    boolean isNew = !service.spec().taskTemplate().containerSpec().image().equals(image);
    if (!service.labels().getOrDefault(LABEL, "").equals(isNew ? image : "")) {
      var document = context.get("services", service.id());
      var labels = new TreeMap<>(document.at("Spec.Labels").fields());
      if (isNew) {
        labels.put(LABEL, Value.of(image));
      } else {
        labels.remove(LABEL);
      }
      context.post(
          ApiPath.of("services", service.id(), "update")
              .with("version", document.at("Version.Index").text())
              .with("registryAuthFrom", "spec"),
          document.get("Spec").with("Labels", new Value.Fields(labels)));
    }
    return isNew;
  }

  /// Pins the tags that have no digest yet, and were pulled.
  public static StackSpecs applied(StackSpecs specs, List<Service> deployed) {
    var services = new TreeMap<>(specs.services());
    for (var service : deployed) {
      var pulled = service.labels().getOrDefault(LABEL, "");
      services.computeIfPresent(
          service.name(),
          (_, spec) ->
              ImageName.isPinned(pulled, spec.at(IMAGE).text()) ? spec.with(IMAGE, pulled) : spec);
    }
    return specs.withServices(services);
  }
}
