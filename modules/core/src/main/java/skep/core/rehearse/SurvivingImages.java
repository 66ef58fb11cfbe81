package skep.core.rehearse;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeSet;
import skep.core.images.LoginNeed;
import skep.core.store.ClusterState;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.model.RehearsalReport.LostImage;

/// Which images can still be fetched after nodes were lost.
///
/// @param variants of all pushed images that a tag or a service names
/// @param refusing by the name of a service, the registry that refuses its logins
/// @param before the state without an outage
record SurvivingImages(
    List<Held> variants, SortedMap<String, String> refusing, ClusterState before) {

  /// @param holders ids of the nodes that have it and are not Down
  record Held(PushedImage image, ImageVariant variant, List<String> holders, List<String> users) {
    private boolean isGoneWith(List<String> nodeIds) {
      return nodeIds.containsAll(holders);
    }
  }

  static SurvivingImages of(ClusterState state, SortedMap<String, String> refusing) {
    var variants = new ArrayList<Held>();
    for (var image : state.all(PushedImage.KIND).values()) {
      var users =
          state.services().values().stream()
              .filter(service -> isOf(image, service.spec().taskTemplate().containerSpec().image()))
              .toList();
      if (!users.isEmpty() || !image.allTags().isEmpty()) {
        var names = users.stream().map(Service::name).sorted().toList();
        for (var variant : image.variants()) {
          variants.add(new Held(image, variant, holders(state, image, variant, users), names));
        }
      }
    }
    return new SurvivingImages(variants, refusing, state);
  }

  /// A node reports its images only now and then; one that runs the image has it.
  private static List<String> holders(
      ClusterState state, PushedImage image, ImageVariant variant, List<Service> users) {
    var ids = new TreeSet<>(variant.nodes());
    users.stream()
        .flatMap(service -> state.tasksOfService(service.id()).values().stream())
        .filter(task -> task.state() == TaskState.RUNNING)
        .filter(task -> isOf(image, task.spec().containerSpec().image()))
        .forEach(task -> task.nodeId().ifPresent(ids::add));
    return ids.stream()
        .flatMap(id -> state.node(id).stream())
        .filter(node -> node.status().state() != NodeState.DOWN && variant.runsOn(node))
        .map(Node::id)
        .toList();
  }

  private static boolean isOf(PushedImage image, String reference) {
    return PushedImage.idIn(reference).equals(Optional.of(image.id()));
  }

  /// The images whose last copies are on these nodes.
  List<LostImage> lostWith(List<String> nodeIds) {
    return variants.stream()
        .filter(held -> !held.holders.isEmpty() && held.isGoneWith(nodeIds))
        .map(held -> new LostImage(held.image.name(), held.variant.platformName(), held.users))
        .toList();
  }

  /// Why `node` cannot get the task's image without the lost nodes.
  Optional<String> missing(Task task, Node node, List<String> lostIds) {
    var registry = refusing.get(task.serviceName());
    if (registry != null && !runs(node, task.spec().containerSpec().image())) {
      return Optional.of(
          "%s refuses the login for its image; run `%s`"
              .formatted(registry, LoginNeed.fix(registry)));
    }
    return PushedImage.idIn(task.spec().containerSpec().image())
        .flatMap(id ->
            variants.stream()
                .filter(held -> held.image.id().equals(id) && held.variant.runsOn(node))
                .filter(held -> held.isGoneWith(lostIds))
                .findFirst())
        .map(held -> "no node that is left has image " + held.image.name());
  }

  /// The log does not say which pulled images a node has, apart from those that it runs.
  private boolean runs(Node node, String image) {
    return before.tasksOfNode(node.id()).values().stream()
        .filter(task -> task.state() == TaskState.RUNNING)
        .anyMatch(task -> task.spec().containerSpec().image().equals(image));
  }
}
