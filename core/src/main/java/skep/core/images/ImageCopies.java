package skep.core.images;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.core.store.ClusterState;
import skep.model.Feature;
import skep.model.ImageSync.ImageOrders;
import skep.model.ImageSync.ImageReport;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;

/// Which nodes get, keep and remove copies of pushed images. No registry has them, so each one that
/// is tagged or named is kept on two nodes of each of its platforms.
public final class ImageCopies {
  public static final int COPIES = 2;

  private ImageCopies() {}

  /// The Ready nodes that have a variant, sorted by id.
  public static List<String> readyHolders(ClusterState state, ImageVariant variant) {
    return variant.nodes().stream()
        .filter(id -> state.node(id).filter(ImageCopies::isReady).isPresent())
        .toList();
  }

  private static boolean isReady(Node node) {
    return node.status().state() == NodeState.READY;
  }

  /// The nodes that should fetch a variant so that it has enough copies. Active nodes come first,
  /// since they may need it anyway; then managers, which need no relay.
  static List<String> fetchers(ClusterState state, ImageVariant variant) {
    int copies = readyHolders(state, variant).size();
    if (copies == 0 || copies >= COPIES) {
      return List.of();
    }
    return state.nodes().values().stream()
        .filter(node -> isReady(node) && variant.runsOn(node))
        .filter(node -> node.description().level() >= Feature.PUSHED_IMAGES.level())
        .filter(node -> !variant.nodes().contains(node.id()))
        .sorted(
            Comparator.comparing((Node node) -> node.spec().availability() != Availability.ACTIVE)
                .thenComparing(node -> node.managerStatus().isEmpty()))
        .limit(COPIES - copies)
        .map(Node::id)
        .toList();
  }

  /// All nodes that should fetch something.
  public static SortedSet<String> fetchers(ClusterState state) {
    var nodes = new TreeSet<String>();
    for (var image : state.all(PushedImage.KIND).values()) {
      image.variants().forEach(variant -> nodes.addAll(fetchers(state, variant)));
    }
    return nodes;
  }

  /// Whether a node needs an image for a task or as a copy.
  public static boolean isNeededOn(ClusterState state, String nodeId, String imageId) {
    boolean isForTask =
        state.tasksOfNode(nodeId).values().stream()
            .map(task -> PushedImage.idIn(task.spec().containerSpec().image()))
            .anyMatch(Optional.of(imageId)::equals);
    return isForTask
        || state.object(PushedImage.KIND, imageId).stream()
            .flatMap(image -> image.variants().stream())
            .anyMatch(variant -> fetchers(state, variant).contains(nodeId));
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
    return !image.tags().isEmpty() || image.heldUntil().isPresent();
  }

  /// What a node is to do, once its report is in the state.
  public static ImageOrders orders(ClusterState state, Node node, ImageReport report) {
    var named = NamedImages.of(state);
    var images = state.all(PushedImage.KIND);
    var fetch =
        images.values().stream()
            .filter(image -> !isGarbage(image, named))
            .filter(
                image ->
                    image.variants().stream()
                        .anyMatch(variant -> fetchers(state, variant).contains(node.id())))
            .map(PushedImage::reference)
            .toList();
    var remove =
        report.pushed().stream()
            .filter(id -> !named.pushedIds().contains(id))
            .filter(
                id ->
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
    return image
        .variantFor(node)
        .filter(variant -> readyHolders(state, variant).indexOf(node.id()) >= COPIES)
        .isPresent();
  }
}
