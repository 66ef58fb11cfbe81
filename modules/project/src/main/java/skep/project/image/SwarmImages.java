package skep.project.image;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import skep.common.ImagesApi;
import skep.common.NodesApi;
import skep.common.PlanContext;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.protocol.PushedImages.ImageUse;

/// The swarm's pushed images and nodes, as read at one moment.
public record SwarmImages(List<ImageUse> images, List<Node> nodes) {

  public static SwarmImages read(PlanContext context) {
    context.prefetch(ImagesApi.list(), NodesApi.list());
    return new SwarmImages(context.get(ImagesApi.list()), context.get(NodesApi.list()));
  }

  /// The nodes that images are built for. An Engine that is silent now may only be slow.
  public List<Node> usable() {
    return nodes.stream()
        .filter(node -> takesWork(node) || NodeAbility.of(node) == NodeAbility.ENGINE_SILENT)
        .toList();
  }

  static boolean takesWork(Node node) {
    return NodeAbility.of(node).takesWork();
  }

  /// The nodes that have a variant and can send it now.
  public List<Node> holders(ImageVariant variant) {
    return usable().stream()
        .filter(node -> takesWork(node) && variant.nodes().contains(node.id()))
        .toList();
  }

  Optional<PushedImage> find(String id) {
    return images.stream().map(ImageUse::image).filter(image -> image.id().equals(id)).findFirst();
  }

  /// Returns the image that consists of this config alone. Images of other users never match,
  /// because the swarm hides their configs.
  Optional<ImageVariant> withConfig(String digest) {
    return images.stream()
        .map(use -> use.image().variants())
        .filter(variants -> variants.size() == 1 && variants.getFirst().config().equals(digest))
        .map(List::getFirst)
        .filter(variant -> !variant.config().isEmpty())
        .findFirst();
  }

  /// The nodes to send a variant to, best first: by their ability, then those with most of its
  /// layers, then those that need no relay.
  ///
  /// @param entrance id of the node that this client talks to; asked only to break a tie
  List<Node> receivers(ImageVariant variant, Supplier<String> entrance) {
    return usable().stream()
        .filter(variant::runsOn)
        .sorted(
            Comparator.comparing(NodeAbility::of)
                .thenComparingLong(node -> -sharedLayers(node, variant))
                .thenComparing(node -> !node.id().equals(entrance.get()))
                .thenComparing(node -> node.managerStatus().isEmpty()))
        .toList();
  }

  /// The layers that a node will probably ask for: those above the longest base that the image
  /// shares with one that a node has.
  List<String> aboveSharedBase(List<String> layers) {
    int shared =
        images.stream()
            .flatMap(use -> use.image().variants().stream())
            .filter(other -> !holders(other).isEmpty())
            .mapToInt(other -> Arrays.mismatch(layers.toArray(), other.layers().toArray()))
            .map(index -> index < 0 ? layers.size() : index)
            .max()
            .orElse(0);
    return layers.subList(shared, layers.size());
  }

  private long sharedLayers(Node node, ImageVariant variant) {
    return images.stream()
        .flatMap(use -> use.image().variants().stream())
        .filter(other -> other.nodes().contains(node.id()))
        .flatMap(other -> other.layers().stream())
        .distinct()
        .filter(variant.layers()::contains)
        .count();
  }
}
