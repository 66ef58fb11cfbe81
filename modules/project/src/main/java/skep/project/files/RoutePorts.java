package skep.project.files;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.model.Service;
import skep.protocol.MountSources.DeclaredVolumes;

/// Gives a Traefik router without a port the one that its image exposes. A wrong guess would also
/// mislead a project's own Traefik, because the container exposes the port of its route.
///
/// @param labels by service, the label that gets the port
record RoutePorts(Map<String, String> labels, List<Service> deployed, FilePlan plan) {
  private static final String HTTP = "80";

  /// @param images by service, where known
  void set(List<ServiceMounts> services, Map<String, DeclaredVolumes> images) {
    for (var service : services) {
      var label = labels.get(service.name());
      if (label != null) {
        var exposed =
            Optional.ofNullable(images.get(service.name())).stream()
                .flatMap(image -> image.ports().stream().map(String::valueOf))
                .toList();
        var port = choose(exposed, current(service, label));
        service.setLabel(label, port);
        if (!exposed.contains(port)) {
          plan.warnings.add(
              "the routes of %s lead to port %s; for another one, list it under expose:"
                  .formatted(service.name(), port));
        }
      }
    }
  }

  /// Empty if the service is new or gets another image.
  private Optional<String> current(ServiceMounts service, String label) {
    return deployed.stream()
        .filter(old -> old.name().equals(service.name()))
        .filter(_ -> SwarmFacts.deployedImage(service, deployed).isPresent())
        .findFirst()
        .map(old -> old.labels().get(label));
  }

  /// Earlier versions always chose 80, and another port would replace the tasks.
  ///
  /// @param exposed by the image, ascending
  static String choose(List<String> exposed, Optional<String> current) {
    if (exposed.isEmpty()) {
      return current.orElse(HTTP);
    }
    return exposed.contains(HTTP) || current.equals(Optional.of(HTTP)) ? HTTP : exposed.getFirst();
  }
}
