package skep.project.image;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.common.Exit;
import skep.common.ImagesApi;
import skep.common.NodesApi;
import skep.common.PlanContext;
import skep.common.UserError;
import skep.common.UsersApi;
import skep.health.NodeHealth;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.ManagerStatus;
import skep.model.NodeAbility;
import skep.project.env.DeployRights;

/// Decides whether a node can run these builds. The same rules validate `--build-on` and choose the
/// node that hints suggest.
record BuildNodes(SwarmImages swarm, List<SharedBuild> builds) {
  private static final String OTHERWISE =
      "`--build-on=` builds on this machine, also if SKEP_BUILD_ON is set; nothing was changed";

  /// Reads all that [#require] needs in one round trip.
  static void prefetch(PlanContext context, String name) {
    context.prefetch(ImagesApi.list(), NodesApi.list(), NodesApi.get(name), UsersApi.caller());
  }

  /// @throws UserError if that node cannot build, or the user may not build on nodes
  Node require(PlanContext context, String name) {
    // This check only gives an early error. The leader enforces the rule on each transfer.
    var user = DeployRights.deployer(context);
    if (user.isPresent()) {
      throw new UserError(
          Exit.FAILED,
          "only administrators may build on a node, because a build has root's power there, and %s has the role %s"
              .formatted(user.get().name(), user.get().role().wire()),
          OTHERWISE);
    }
    var node = find(context, name);
    var refusal = refusal(node);
    if (refusal.isPresent()) {
      throw refusal.get();
    }
    return node;
  }

  private static Node find(PlanContext context, String name) {
    return context
        .get(NodesApi.get(name).ifFound())
        .orElseThrow(() ->
            new UserError(
                Exit.NOT_FOUND,
                "cannot build on %s: the swarm has no such node".formatted(name),
                "`skep node ls` lists the nodes, and " + OTHERWISE));
  }

  Optional<UserError> refusal(Node node) {
    var ability = NodeAbility.of(node);
    if (ability != NodeAbility.ANY_WORK) {
      var fix =
          ability == NodeAbility.DISK_FULL
              ? NodeHealth.FREE_DISK + ", which skep sees within a minute"
              : "wait for it, or name another node";
      return Optional.of(refused(node, ability.reason(), fix + "; " + OTHERWISE));
    }
    var own = BuildPlatforms.ofNodes(List.of(node));
    for (var build : builds) {
      var needed = ImageBuild.platforms(build, swarm.usable());
      if (BuildPlatforms.chosen(own, needed).size() < needed.size()) {
        var cause =
            "it runs %s, and %s is needed for %s"
                .formatted(String.join("", own), build.title(), String.join(" and ", needed));
        var fix =
            needed.size() == 1
                ? "name a node of that platform"
                : "limit the service to one platform with `platform:`";
        return Optional.of(refused(node, cause, fix + "; " + OTHERWISE));
      }
    }
    return Optional.empty();
  }

  private static UserError refused(Node node, String cause, String fix) {
    return new UserError(Exit.FAILED, "cannot build on %s: %s".formatted(node.name(), cause), fix);
  }

  /// Returns `--build-on NODE` for a hint, if this user can build on some node. A build slows its
  /// node down, so the order of preference is drained nodes, workers, and last the leader.
  Optional<String> flag(PlanContext context) {
    return swarm.nodes().stream()
        .filter(node -> refusal(node).isEmpty())
        .min(
            Comparator.comparing((Node node) -> node.spec().availability() != Availability.DRAIN)
                .thenComparing(Node::isManagerOrToBe)
                .thenComparing(
                    node -> node.managerStatus().filter(ManagerStatus::leader).isPresent())
                .thenComparing(Node::name))
        .filter(_ -> DeployRights.deployer(context).isEmpty())
        .map(node -> "`--build-on %s`".formatted(NodeHealth.word(node, swarm.nodes())));
  }
}
