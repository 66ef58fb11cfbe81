package skep.project.up;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.client.ApiPath;
import skep.compose.StackSpecs;
import skep.model.Network;
import skep.model.Service;
import skep.project.env.DeployRights;
import skep.project.env.SpecBackups;
import skep.project.kit.Exit;
import skep.project.kit.ProjectContext;
import skep.project.kit.UserError;
import skep.project.stack.Stacks;
import skep.spec.ProjectBackup;
import skep.text.Value;

/// What `up` leaves out of the files, so that a deployer can run a copy of the project. It names
/// each omission.
final class UpOmissions {
  private static final String NETWORKS = "TaskTemplate.Networks";

  private UpOmissions() {}

  /// For `--no-backups`.
  ///
  /// @throws UserError if the stack has backups now
  static StackSpecs withoutBackups(ProjectContext context, StackSpecs specs) {
    for (var service : context.get(Stacks.servicesOf(specs.stack())).items()) {
      if (SpecBackups.areIn(service.get("Spec"))) {
        throw new UserError(
            Exit.CONFLICT,
            "%s has backups, and --no-backups would end them; nothing was changed"
                .formatted(specs.stack()),
            "name a copy with -p; to end the backups, remove %s and the volumes' backup labels from the files"
                .formatted(ProjectBackup.KEY));
      }
    }
    if (specs.services().values().stream().anyMatch(SpecBackups::areIn)) {
      context.warn("note: %s gets no backups, because of --no-backups".formatted(specs.stack()));
    }
    var services = new TreeMap<>(specs.services());
    services.replaceAll((_, spec) -> SpecBackups.without(spec));
    return specs.withServices(services);
  }

  /// Leaves out a service's short name in a shared network where it means another stack's service.
  /// A deployer may not take that name.
  static StackSpecs withoutTakenAliases(ProjectContext context, StackSpecs specs) {
    var shared = new TreeSet<String>();
    specs.services().values().forEach(spec -> shared.addAll(networksOf(spec)));
    shared.removeAll(specs.networks().keySet());
    if (shared.isEmpty() || DeployRights.deployer(context).isEmpty()) {
      return specs;
    }
    var swarm = context.list(Service.class, ApiPath.of("services"));
    var services = new TreeMap<>(specs.services());
    for (var network : context.list(Network.class, ApiPath.of("skep", "networks"))) {
      if (shared.contains(network.name())) {
        services.replaceAll(
            (name, spec) ->
                isOnlyWay(specs, name, network)
                    ? spec
                    : withoutTakenAlias(context, specs.stack(), spec, network, swarm));
      }
    }
    return specs.withServices(services);
  }

  /// Whether a service of the project reaches this one only there. Without the alias, it would get
  /// the other stack's service under the same name.
  private static boolean isOnlyWay(StackSpecs specs, String name, Network network) {
    var own =
        networksOf(specs.services().getOrDefault(name, Value.nothing())).stream()
            .filter(key -> specs.networks().containsKey(key))
            .toList();
    return specs.services().entrySet().stream()
        .filter(other -> !other.getKey().equals(name))
        .map(other -> networksOf(other.getValue()))
        .anyMatch(others -> others.contains(network.name()) && Collections.disjoint(others, own));
  }

  private static Value withoutTakenAlias(
      ProjectContext context, String stack, Value spec, Network network, List<Service> swarm) {
    var name = spec.get("Name").text();
    var uses = new ArrayList<Value>();
    for (var use : spec.at(NETWORKS).items()) {
      var aliases = new ArrayList<>(use.get("Aliases").texts());
      for (var alias :
          use.get("Target").text().equals(network.name())
              ? use.get("Aliases").texts()
              : List.<String>of()) {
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
      uses.add(
          aliases.equals(use.get("Aliases").texts())
              ? use
              : use.with("Aliases", Value.ofTexts(aliases)));
    }
    return spec.withFilled(NETWORKS, new Value.Items(uses));
  }

  private static boolean hasName(Service service, Network network, String name) {
    return service.spec().taskTemplate().networks().stream()
        .filter(use -> use.target().equals(network.id()))
        .anyMatch(
            use ->
                service.name().equalsIgnoreCase(name)
                    || use.aliases().stream().anyMatch(name::equalsIgnoreCase));
  }

  private static List<String> networksOf(Value spec) {
    return spec.at(NETWORKS).items().stream().map(use -> use.get("Target").text()).toList();
  }
}
