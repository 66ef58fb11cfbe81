package skep.project.up;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.common.Exit;
import skep.common.NetworksApi;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.compose.StackSpecs;
import skep.model.Network;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StandbyPolicy;
import skep.model.TaskSpec.NetworkTarget;
import skep.project.data.VolumeCensus;
import skep.project.env.DeployRights;
import skep.project.env.SpecBackups;
import skep.project.stack.SpecJson;
import skep.spec.ProjectBackup;

/// What `up` leaves out of the files, so that a deployer can run a copy of the project. It names
/// each omission.
final class UpOmissions {

  private UpOmissions() {}

  /// Removes the backup settings for `--no-backups`. Removes the standby settings too, unless the
  /// stack already has standby copies.
  ///
  /// @throws UserError if the stack has backups, or had them before `down`
  static StackSpecs withoutBackups(PlanContext context, StackSpecs specs, List<Service> deployed) {
    if (DeployRights.hasBackups(context, specs.stack())) {
      throw new UserError(
          Exit.CONFLICT,
          "%s has backups, and --no-backups would end them; nothing was changed"
              .formatted(specs.stack()),
          "name a copy with -p; to end the backups, an administrator deploys `schedule: off` in %s and in the volumes' backup labels, and then removes them from the files"
              .formatted(ProjectBackup.KEY));
    }
    if (specs.services().values().stream().anyMatch(SpecBackups::areIn)) {
      context.warn("note: %s gets no backups, because of --no-backups".formatted(specs.stack()));
    }
    var services = new TreeMap<>(specs.services());
    services.replaceAll((_, spec) -> SpecBackups.without(spec));
    if (deployed.stream().noneMatch(SpecBackups::asksForStandby)
        && VolumeCensus.volumesOf(context, specs.stack())
            .noneMatch(it -> it.services().isEmpty() && it.standby().isPresent())) {
      services.replaceAll(
          (_, spec) -> SpecJson.withoutVolumeLabels(spec, StandbyPolicy.INTERVAL_LABEL::equals));
    }
    return specs.withServices(services);
  }

  /// Leaves out a service's short name in a shared network where it means another stack's service.
  /// A deployer may not take that name.
  static StackSpecs withoutTakenAliases(PlanContext context, StackSpecs specs) {
    var parsed = SpecJson.read(specs);
    var shared = new TreeSet<String>();
    parsed.values().forEach(spec -> shared.addAll(networksOf(spec)));
    shared.removeAll(specs.networks().keySet());
    if (shared.isEmpty() || DeployRights.deployer(context).isEmpty()) {
      return specs;
    }
    var swarm = context.get(ServicesApi.list());
    var services = new TreeMap<>(specs.services());
    for (var network : context.get(NetworksApi.list())) {
      if (shared.contains(network.name())) {
        services.replaceAll((name, spec) ->
            isOnlyWay(specs, parsed, name, network)
                ? spec
                : SpecJson.withAliases(
                    spec, use -> freeAliases(context, specs.stack(), name, use, network, swarm)));
      }
    }
    return specs.withServices(services);
  }

  /// Whether a service of the project reaches this one only there. Without the alias, it would get
  /// the other stack's service under the same name.
  private static boolean isOnlyWay(
      StackSpecs specs, Map<String, ServiceSpec> services, String name, Network network) {
    var own =
        networksOf(Objects.requireNonNull(services.get(name))).stream()
            .filter(key -> specs.networks().containsKey(key))
            .toList();
    return services.entrySet().stream()
        .filter(other -> !other.getKey().equals(name))
        .map(other -> networksOf(other.getValue()))
        .anyMatch(others -> others.contains(network.name()) && Collections.disjoint(others, own));
  }

  private static List<String> freeAliases(
      PlanContext context,
      String stack,
      String name,
      NetworkTarget use,
      Network network,
      List<Service> swarm) {
    var aliases = new ArrayList<>(use.aliases());
    for (var alias : use.target().equals(network.name()) ? use.aliases() : List.<String>of()) {
      var holders = swarm.stream().filter(service -> hasName(service, network, alias)).toList();
      if (StackSpecs.serviceName(stack, alias).equals(name)
          && !holders.isEmpty()
          && holders.stream().noneMatch(holder -> holder.stack().equals(stack))) {
        aliases.remove(alias);
        context.warn(
            "note: in network %s, the name %s leads to %s, so %s has only its full name there"
                .formatted(network.name(), alias, holders.getFirst().name(), name));
      }
    }
    return aliases;
  }

  private static boolean hasName(Service service, Network network, String name) {
    return service.spec().taskTemplate().networks().stream()
        .filter(use -> use.target().equals(network.id()))
        .anyMatch(use ->
            service.name().equalsIgnoreCase(name)
                || use.aliases().stream().anyMatch(name::equalsIgnoreCase));
  }

  private static List<String> networksOf(ServiceSpec spec) {
    return spec.taskTemplate().networks().stream().map(NetworkTarget::target).toList();
  }
}
