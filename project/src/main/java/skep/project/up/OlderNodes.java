package skep.project.up;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.PlanContext;
import skep.common.UserError;
import skep.compose.StackSpecs;
import skep.model.CanaryRule;
import skep.model.ClusterInfo;
import skep.model.ContainerSpec;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.SharedNetwork;
import skep.model.StackOrigin.InPlaceSite;
import skep.project.image.SwarmImages;
import skep.project.stack.SpecJson;

/// What the planner of `up` does differently, or refuses, while nodes run earlier versions of skep.
/// The code for files, images, ports and backups checks its own features.
public record OlderNodes(List<Node> nodes) {
  /// Names of the managers that lack a feature.
  private List<String> managersWithout(Feature feature) {
    return without(feature, Node::isManagerOrToBe);
  }

  private List<String> without(Feature feature, Predicate<Node> counts) {
    return nodes.stream()
        .filter(node -> counts.test(node) && node.description().level() < feature.level())
        .map(Node::name)
        .sorted()
        .toList();
  }

  /// Whether the leader follows `depends_on`, and can remove some services of a stack and leave
  /// others.
  public boolean knowComposeRules() {
    return managersWithout(Feature.ORDERED_DEPLOYS).isEmpty();
  }

  boolean holdImages() {
    return SwarmImages.holdsImages(nodes);
  }

  Optional<String> warning() {
    if (!knowComposeRules()) {
      return Optional.of(
          "warning: skep on %s is too old for Compose's rules, so updates do not wait for depends_on and services run by Swarm's rules; `up` also drops what was set by command; `skep bootstrap apply` upgrades it"
              .formatted(String.join(", ", managersWithout(Feature.ORDERED_DEPLOYS))));
    }
    // The start timeout changed no format, and was released with this feature.
    var agents = without(Feature.SLOT_HOSTNAMES, node -> node.status().state() == NodeState.READY);
    return agents.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "warning: skep on %s is too old to wait for slow starts, and stops tasks whose health check fails; `skep bootstrap apply` upgrades it"
                .formatted(String.join(", ", agents)));
  }

  /// An older leader would ignore the request, and roll the new version out at once.
  ///
  /// @param asked by the flag
  void requireCanaries(Optional<CanaryRule> asked, StackSpecs specs) {
    boolean hasKey =
        specs.services().values().stream()
            .anyMatch(spec -> spec.get("Labels").get(CanaryRule.LABEL).isPresent());
    var older = managersWithout(Feature.CANARIES);
    if (asked.map(rule -> !rule.isOff()).orElse(hasKey) && !older.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "a canary needs a newer version of skep on " + String.join(", ", older),
          "upgrade with `skep bootstrap apply`, or deploy with --canary 0; nothing was changed");
    }
  }

  /// An earlier leader would run the service without any network, and call that a success.
  void requireSharedNetworks(StackSpecs specs) {
    require(
        Feature.SHARED_NETWORKS, specs, spec -> !SharedNetwork.owner(spec).orElse("").isEmpty());
  }

  /// An earlier leader would drop them without a word.
  void requireHooks(StackSpecs specs) {
    require(Feature.HOOKS, specs, spec -> spec.hooks().isPresent());
  }

  /// An earlier leader would store the label, and stop the members all the same.
  void requireClusters(StackSpecs specs) {
    if (specs.services().values().stream()
        .anyMatch(spec -> spec.get("Labels").get(ClusterInfo.LABEL).isPresent())) {
      refuse(Feature.CLUSTERS, managersWithout(Feature.CLUSTERS));
    }
  }

  private void require(Feature feature, StackSpecs specs, Predicate<ContainerSpec> needsIt) {
    if (specs.services().values().stream().map(SpecJson::container).anyMatch(needsIt)) {
      refuse(feature, managersWithout(feature));
    }
  }

  void require(Feature feature, InPlaceSite site) {
    refuse(feature, without(feature, site));
  }

  private static void refuse(Feature feature, List<String> older) {
    if (!older.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "%s needs a newer version of skep on %s"
              .formatted(feature.name(), String.join(", ", older)),
          "upgrade with `skep bootstrap apply`; nothing was changed");
    }
  }

  /// The nodes that cannot run a project in place; an older leader would drop that choice without a
  /// word.
  List<String> withoutInPlace(Node own) {
    return without(Feature.IN_PLACE, node -> node.isManagerOrToBe() || node.id().equals(own.id()));
  }

  /// The managers that lack a feature, and the project's node if it does.
  List<String> without(Feature feature, InPlaceSite site) {
    return without(feature, node -> node.isManagerOrToBe() || node.id().equals(site.nodeId()));
  }

  /// Older managers refuse a deployer's unknown labels, and would start a created service.
  boolean knowCreatedServices() {
    return managersWithout(Feature.CREATED_SERVICES).isEmpty();
  }

  /// Older managers refuse a deployer's label about the parallelism.
  boolean knowWaves() {
    return managersWithout(Feature.WAVES).isEmpty();
  }

  public static OlderNodes of(PlanContext context) {
    return new OlderNodes(context.get(NodesApi.list()));
  }
}
