package skep.project.stack;

import java.util.Collection;
import java.util.List;
import skep.client.ApiException;
import skep.client.IngressPort;
import skep.client.UnreachableException;
import skep.common.IngressApi;
import skep.common.PlanContext;
import skep.health.SafeText;
import skep.health.problems.ExposedPort;
import skep.model.DatabasePorts;
import skep.model.ServiceSpec;

/// Warns when a deployment publishes a database's port on all addresses.
public final class DatabaseWarnings {
  private DatabaseWarnings() {}

  /// Warns before the deployment. For a port that is already published, the warning says whether
  /// firewalls protect it.
  public static void before(PlanContext context, Collection<ServiceSpec> specs) {
    for (var port : read(context, specs)) {
      context.warn(SafeText.line("warning: " + port.text()));
      context.warn(SafeText.line("hint:  " + port.advice()));
    }
  }

  /// Reports whether firewalls protect the newly published ports, if the nodes have reported that.
  ///
  /// @param earlier the specs before the deployment
  public static void after(
      PlanContext context, Collection<ServiceSpec> specs, Collection<ServiceSpec> earlier) {
    for (var each : read(context, specs)) {
      var service = each.spec().name();
      boolean isKnown =
          earlier.stream()
              .filter(old -> old.name().equals(service))
              .anyMatch(old -> DatabasePorts.exposed(old).contains(each.port()));
      if (!isKnown && !each.port().isHostMode()) {
        var level = each.mayBeOpen() ? "warning: " : "note: ";
        each.firewalls("port %d of %s".formatted(each.port().targetPort(), service))
            .ifPresent(text -> context.warn(SafeText.line(level + text)));
      }
    }
  }

  /// Returns the exposed database ports. Sends a request only if a service has such a port.
  public static List<ExposedPort> read(PlanContext context, Collection<ServiceSpec> specs) {
    if (specs.stream().allMatch(spec -> DatabasePorts.exposed(spec).isEmpty())) {
      return List.of();
    }
    var published = published(context);
    return specs.stream().flatMap(spec -> ExposedPort.of(spec, published).stream()).toList();
  }

  private static List<IngressPort> published(PlanContext context) {
    try {
      return context.get(IngressApi.ports());
    } catch (ApiException | UnreachableException _) {
      return List.of(); // The warning then says nothing about firewalls.
    }
  }
}
