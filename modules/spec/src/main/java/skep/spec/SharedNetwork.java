package skep.spec;

import java.util.List;
import java.util.Optional;
import skep.model.ContainerSpec;
import skep.model.Fields;
import skep.model.Limits;
import skep.model.RouteLabels;
import skep.model.ServiceSpec;
import skep.model.TaskSpec.NetworkTarget;

/// Compose's `network_mode: service:x`: the tasks run in the network namespace of another service's
/// task, the owner. The template has a container label and the network `none`, so whatever ignores
/// the label leaves the container without a network, and never in the ordinary one.
///
/// A task is assigned as soon as its owner is, because the owner's ports and health check may
/// depend on it.
public final class SharedNetwork {
  /// The container label with the name of the owner's service.
  public static final String LABEL = "skep.network-of";

  private SharedNetwork() {}

  /// The name of the service whose network the container uses.
  public static Optional<String> owner(ContainerSpec container) {
    return Optional.ofNullable(container.labels().get(LABEL));
  }

  /// What is wrong with a service that has the label.
  public static Optional<String> problem(ServiceSpec spec) {
    var template = spec.taskTemplate();
    return owner(template.containerSpec())
        .flatMap(owner -> {
          var networks = template.networks().stream().map(NetworkTarget::target).toList();
          if (owner.isEmpty() || owner.equals(spec.name())) {
            return Optional.of("container label %s must name another service".formatted(LABEL));
          }
          boolean isApart =
              !networks.equals(List.of("none"))
                  || !spec.endpointSpec().ports().isEmpty()
                  || !RouteLabels.read(spec.labels(), Fields.map(null)).routes().isEmpty();
          if (isApart) {
            return Optional.of(
                "a service in the network of %1$s has no networks, ports or routes of its own; give them to %1$s"
                    .formatted(Limits.shortened(owner)));
          }
          return spec.mode().isReplicated()
              ? Optional.empty()
              : Optional.of(
                  "a global service cannot use the network of " + Limits.shortened(owner));
        });
  }
}
