package skep.shell.compose;

import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.client.ApiException;
import skep.client.RouteInfo;
import skep.common.CertificatesApi;
import skep.common.IngressApi;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.Service;
import skep.project.env.DeployedProject;
import skep.project.env.SwarmVariables;
import skep.project.env.VariablePlan;
import skep.project.up.StepExecutor;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.stack.StackMaintenance;

/// What outlasts the services and volumes of a project, until `compose down --purge`.
///
/// @param variables the names of the stored ones
/// @param hosts of the project's routes, which may have certificates
record ProjectRemains(List<String> variables, List<String> hosts, boolean isInMaintenance) {
  static final Option PURGE =
      Option.flag(
          "--purge",
          "",
          "As --volumes --rmi local, and delete the project's other volumes, variables and certificates");

  static final ProjectRemains NONE = new ProjectRemains(List.of(), List.of(), false);

  static ProjectRemains of(CommandContext context, String stack, List<Service> services) {
    var ids = services.stream().map(Service::id).toList();
    return new ProjectRemains(
        List.copyOf(new SwarmVariables(context).of(stack).keySet()),
        routes(context).stream()
            .filter(route -> ids.contains(route.serviceId()))
            .map(RouteInfo::host)
            .toList(),
        StackMaintenance.read(context).isOn(stack));
  }

  private static List<RouteInfo> routes(CommandContext context) {
    return context.get(IngressApi.routes());
  }

  void announce(CommandContext context, boolean isDry) {
    if (!variables.isEmpty()) {
      context.warn(
          "%s the stored variables %s"
              .formatted(isDry ? "It would delete" : "This deletes", String.join(", ", variables)));
    }
  }

  /// Comes after the removal of the services, which would need these.
  void remove(CommandContext context, String stack) {
    if (!variables.isEmpty()) {
      context.line("Removing variables " + String.join(", ", variables));
      var project = DeployedProject.read(context, stack);
      var plan = new VariablePlan(project, new TreeMap<>(), variables);
      var _ = StepExecutor.deploy(context, plan.write());
    }
    if (isInMaintenance) {
      context.line("Ending the maintenance of " + stack);
      context.send(IngressApi.endMaintenance(stack));
    }
    if (hosts.isEmpty()) {
      return;
    }
    var unused = new TreeSet<>(hosts);
    for (var route : routes(context)) {
      unused.remove(route.host());
      unused.remove(route.tls());
    }
    for (var certificate : context.get(CertificatesApi.list())) {
      // The swarm cannot get a certificate again that a user has added.
      if (unused.contains(certificate.name())
          && certificate.source() != CertificateSource.GIVEN
          && certificate.hosts().stream().allMatch(unused::contains)) {
        remove(context, certificate);
      }
    }
  }

  private static void remove(CommandContext context, Certificate certificate) {
    try {
      context.send(CertificatesApi.remove(certificate.id()));
      context.line("Removing certificate " + certificate.name());
    } catch (ApiException e) {
      if (e.status() != 403) {
        throw e;
      }
      context.warn(
          "note: certificate %1$s stays, and is not renewed; an administrator removes it with `skep certificate rm %1$s`"
              .formatted(certificate.name()));
    }
  }
}
