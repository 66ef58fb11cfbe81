package skep.compose;

import static skep.compose.ComposeProject.eachService;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.compose.ComposeNode.Mapping;
import skep.model.SocketAccess;
import skep.spec.DiscoveryRole;
import skep.spec.ServiceParts;
import skep.spec.SoftMemoryLimit;

/// Gives the services of a project the labels that tell the scheduler what their keys mean under
/// Docker Compose.
final class PlacementRules {
  /// Prefixes of the container labels that well-known watchers look for.
  private static final List<String> TARGET_LABELS =
      List.of(
          "traefik.",
          "caddy",
          "com.github.nginx-proxy.",
          "homepage.",
          "ofelia.",
          "autoheal",
          "deunhealth.",
          "diun.",
          "docker-volume-backup.",
          "com.centurylinklabs.watchtower.");

  /// Options of Traefik and Dozzle that make them read the swarm, not their node's containers.
  private static final Pattern READS_SWARM =
      Pattern.compile("(?i)(?:providers[._]swarm|swarmmode|dozzle_mode=swarm)(?!=false)");

  /// Images of programs that always do.
  private static final Pattern SWARM_TOOLS =
      Pattern.compile(
          "(?:.*/)?(?:portainer(?:-[ce]e)?|swarmpit|visualizer|swarm-cronjob|shepherd)(?:[:@][^/]*)?");

  private PlacementRules() {}

  static Mapping complete(Mapping file) {
    return eachService(file, (_, service) -> withSoftLimit(withRole(service)));
  }

  private static Mapping withRole(Mapping service) {
    return role(service)
        .map(role -> withLabel(service, DiscoveryRole.LABEL, role.wire()))
        .orElse(service);
  }

  private static Optional<DiscoveryRole> role(Mapping service) {
    var variables = service.fields("environment");
    if (service.items("volumes").stream().anyMatch(m -> SocketAccess.isEngines(m.text("source")))) {
      var settings =
          Stream.of(
                  service.texts("entrypoint").stream(),
                  service.texts("command").stream(),
                  variables.entrySet().stream()
                      .map(each -> each.getKey() + "=" + each.getValue().toValue().text()))
              .flatMap(texts -> texts);
      if (settings.anyMatch(READS_SWARM.asPredicate())) {
        return Optional.empty();
      }
      if (!SWARM_TOOLS.matcher(service.text("image")).matches()) {
        return Optional.of(DiscoveryRole.WATCHER);
      }
    }
    var labels = new LinkedHashMap<>(service.fields("labels"));
    if (service
        .get("labels")
        .filter(all -> StackSpecs.isOff(all.text("traefik.enable")))
        .isPresent()) {
      labels.keySet().removeIf(label -> label.startsWith("traefik."));
    }
    boolean isTarget =
        variables.keySet().stream().anyMatch(name -> name.startsWith("VIRTUAL_HOST"))
            || labels.keySet().stream()
                .anyMatch(label -> TARGET_LABELS.stream().anyMatch(label::startsWith));
    return Optional.of(DiscoveryRole.TARGET).filter(_ -> isTarget);
  }

  /// A value that is invalid, or that `deploy` has too, is left to the converter.
  private static Mapping withSoftLimit(Mapping service) {
    boolean isReserved =
        service
            .get("deploy")
            .flatMap(deploy -> deploy.get("resources"))
            .flatMap(resources -> resources.get("reservations"))
            .filter(reservations -> reservations.has("memory"))
            .isPresent();
    if (!service.has("mem_reservation") || isReserved) {
      return service;
    }
    try {
      long bytes = ServiceParts.memory(service.text("mem_reservation")).number();
      return bytes <= 0
          ? service
          : withLabel(service, SoftMemoryLimit.LABEL, Long.toString(bytes))
              .without("mem_reservation");
    } catch (IllegalArgumentException _) {
      return service;
    }
  }

  /// The file's own value stays.
  private static Mapping withLabel(Mapping service, String label, String value) {
    var place = service.place();
    var deploy = service.mapping("deploy").orElse(new Mapping(new LinkedHashMap<>(), place));
    var labels = new LinkedHashMap<>(deploy.fields("labels"));
    labels.putIfAbsent(label, ComposeNode.text(value, place));
    return service.with("deploy", deploy.with("labels", new Mapping(labels, place)));
  }
}
