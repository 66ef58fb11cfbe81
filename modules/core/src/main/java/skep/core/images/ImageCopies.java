package skep.core.images;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.NodeAbility;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.Task;
import skep.model.TaskSpec;
import skep.protocol.model.ImageSync.ImageOrders;
import skep.protocol.model.ImageSync.ImageReport;
import skep.text.ImageName;

/// Which nodes get, keep and remove copies of pushed images. No registry has them, so each one that
/// is tagged or named is kept on two nodes of each of its platforms.
public final class ImageCopies {
  public static final int COPIES = 2;

  private ImageCopies() {}

  /// The nodes that have a variant and can send it now, sorted by id.
  public static List<String> readyHolders(ClusterState state, ImageVariant variant) {
    return holders(state, variant, NodeAbility::takesWork);
  }

  /// The nodes to fetch a variant from. Those with a silent Engine are named only if there is no
  /// other, because the fetch then waits for them.
  public static List<String> sources(ClusterState state, ImageVariant variant) {
    var ready = readyHolders(state, variant);
    return ready.isEmpty() ? holders(state, variant, NodeAbility.ENGINE_SILENT::equals) : ready;
  }

  private static List<String> holders(
      ClusterState state, ImageVariant variant, Predicate<NodeAbility> test) {
    return variant.nodes().stream()
        .filter(id -> state.node(id).map(NodeAbility::of).filter(test).isPresent())
        .toList();
  }

  /// The nodes that should fetch a variant: those that [expect][#expecting] it, and others until it
  /// has enough copies. Of the others, those with room come first; then active nodes, since they
  /// may need it anyway; then managers, which need no relay.
  private static List<String> fetchers(
      ClusterState state, PushedImage image, ImageVariant variant) {
    int copies = readyHolders(state, variant).size();
    var expecting = expecting(state, image);
    if (copies == 0 || (copies >= COPIES && expecting.isEmpty())) {
      return List.of();
    }
    var able =
        state.nodes().values().stream()
            .filter(node -> NodeAbility.of(node).takesWork() && variant.runsOn(node))
            .filter(node -> !variant.nodes().contains(node.id()))
            .sorted(
                Comparator.comparing((Node node) -> !expecting.contains(node.id()))
                    .thenComparing(NodeAbility::of)
                    .thenComparing(node -> node.spec().availability() != Availability.ACTIVE)
                    .thenComparing(node -> node.managerStatus().isEmpty()))
            .map(Node::id)
            .toList();
    long wanted = Math.max(COPIES - copies, able.stream().filter(expecting::contains).count());
    return able.stream().limit(wanted).toList();
  }

  /// The nodes that run an earlier image of the same name, while this one is the latest build and
  /// waits for its deployment. They are likely to get its tasks, so they fetch it meanwhile.
  /// Services that share a build run that earlier image under other names, and count too.
  private static Set<String> expecting(ClusterState state, PushedImage image) {
    var nodes = new TreeSet<String>();
    if (image.heldUntil().isEmpty() || isSuperseded(state, image)) {
      return nodes;
    }
    var earlierIds =
        state.services().values().stream()
            .map(service -> service.taskSpec().containerSpec().image())
            .filter(it -> ImageName.complete(ImageName.withoutDigest(it)).equals(image.name()))
            .flatMap(it -> PushedImage.idIn(it).stream())
            .toList();
    for (var service : state.services().values()) {
      var current = PushedImage.idIn(service.taskSpec().containerSpec().image());
      if (current.filter(earlierIds::contains).isPresent()) {
        state.tasksOfService(service.id()).values().stream()
            .filter(Task::isLive)
            .forEach(task -> task.nodeId().ifPresent(nodes::add));
      }
    }
    return nodes;
  }

  private static boolean isSuperseded(ClusterState state, PushedImage image) {
    return state.all(PushedImage.KIND).values().stream()
        .anyMatch(other ->
            other.name().equals(image.name()) && other.updatedAt().isAfter(image.updatedAt()));
  }

  /// All nodes that should fetch something.
  public static SortedSet<String> fetchers(ClusterState state) {
    var nodes = new TreeSet<String>();
    for (var image : state.all(PushedImage.KIND).values()) {
      image.variants().forEach(variant -> nodes.addAll(fetchers(state, image, variant)));
    }
    return nodes;
  }

  /// Whether a node needs an image for a task, for the successor of a task, or as a copy.
  public static boolean isNeededOn(ClusterState state, String nodeId, String imageId) {
    boolean isForTask =
        state.tasksOfNode(nodeId).values().stream()
            .flatMap(task -> Stream.concat(Stream.of(task.spec()), nextSpec(state, task).stream()))
            .map(spec -> PushedImage.idIn(spec.containerSpec().image()))
            .anyMatch(Optional.of(imageId)::equals);
    return isForTask
        || state.object(PushedImage.KIND, imageId).stream()
            .anyMatch(image -> isFetcher(state, image, nodeId));
  }

  private static Optional<TaskSpec> nextSpec(ClusterState state, Task task) {
    return task.isLive()
        ? state.service(task.serviceId()).map(service -> service.spec().taskTemplate())
        : Optional.empty();
  }

  private static boolean isFetcher(ClusterState state, PushedImage image, String nodeId) {
    return image.variants().stream()
        .anyMatch(variant -> fetchers(state, image, variant).contains(nodeId));
  }

  /// An image as it is after a node's report, without the nodes that have left the swarm.
  public static PushedImage reported(
      ClusterState state, PushedImage image, Node node, List<String> heldIds) {
    Predicate<String> stays = id -> !id.equals(node.id()) && state.node(id).isPresent();
    var variants = new ArrayList<ImageVariant>();
    for (var variant : image.variants()) {
      var nodes = new ArrayList<>(variant.nodes().stream().filter(stays).toList());
      if (variant.runsOn(node) && heldIds.contains(image.id())) {
        nodes.add(node.id());
      }
      variants.add(variant.withNodes(nodes));
    }
    return image.withVariants(variants);
  }

  /// Whether the swarm can forget an image.
  public static boolean isGarbage(PushedImage image, NamedImages named) {
    return !isWanted(image) && !named.contains(image);
  }

  /// Whether it has a name, or a deployment is under way for it.
  private static boolean isWanted(PushedImage image) {
    return !image.allTags().isEmpty() || image.heldUntil().isPresent();
  }

  /// What a node is to do, once its report is in the state.
  public static ImageOrders orders(ClusterState state, Node node, ImageReport report) {
    var named = NamedImages.of(state);
    var images = state.all(PushedImage.KIND);
    var fetch =
        images.values().stream()
            .filter(image -> !isGarbage(image, named))
            .filter(image -> isFetcher(state, image, node.id()))
            .map(PushedImage::reference)
            .toList();
    var remove =
        report.pushed().stream()
            .filter(id -> !named.pushedIds().contains(id))
            .filter(id ->
                state
                    .object(PushedImage.KIND, id)
                    .filter(image -> isWanted(image) && !isSpare(state, image, node))
                    .isEmpty())
            .toList();
    var pulled = report.pulled().stream().filter(named::contains).toList();
    var required = pulled.isEmpty() ? named : NamedImages.required(state);
    return new ImageOrders(
        fetch,
        remove,
        remove.stream().filter(id -> !images.containsKey(id)).toList(),
        report.pulled().stream().filter(name -> !named.contains(name)).toList(),
        pulled.stream().filter(name -> !required.contains(name)).toList());
  }

  /// A copy is spare only if two nodes with lower ids have one. So nodes that decide at the same
  /// time never each count on the other.
  private static boolean isSpare(ClusterState state, PushedImage image, Node node) {
    return !expecting(state, image).contains(node.id())
        && image
            .variantFor(node)
            .filter(variant -> readyHolders(state, variant).indexOf(node.id()) >= COPIES)
            .isPresent();
  }
}
