package skep.project.image;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.common.EngineApi;
import skep.common.PlanContext;
import skep.core.images.HostPins;
import skep.model.Node;
import skep.model.PushedImage;
import skep.project.origin.ThisNode;
import skep.text.ImageName;
import skep.text.Value;

/// Reads the images of the node on which the command runs, through the daemon's socket.
public record HostEngine(PlanContext context, Node node) {

  /// @param digests `repository@sha256:...`
  /// @param content all that a container can tell; unlike the id, it is the same in both image
  ///   stores, and for builds that differ only in their attestations
  record HostImage(String id, List<String> digests, Instant created, List<Value> content) {
    /// With the digest that the name's repository has for it, so that a node can pull it again.
    String reference(String name, boolean isBuilt) {
      var prefix = ImageName.repository(name) + "@";
      return digests.stream()
          .map(ImageName::complete)
          .filter(digest -> !isBuilt && digest.startsWith(prefix))
          .findFirst()
          .map(digest -> name + "@" + digest.substring(prefix.length()))
          .orElseGet(() -> HostPins.of(name, id));
    }
  }

  /// Empty over SSH, and on a node without an Engine, as in the demo.
  public static Optional<HostEngine> find(PlanContext context) {
    return new ThisNode(context)
        .find()
        .map(own -> new HostEngine(context, own))
        .filter(engine -> engine.pushedImages().isPresent());
  }

  public boolean has(String name) {
    return image(name).isPresent();
  }

  public Optional<String> idOf(String name) {
    return image(name).map(HostImage::id);
  }

  /// @param name a tag, or any pinned reference
  Optional<HostImage> image(String name) {
    var pushed = PushedImage.idIn(name);
    var local = pushed.isPresent() ? pushedTag(pushed.get()) : Optional.of(name);
    return local
        .flatMap(it -> context.get(EngineApi.image(HostPins.idIn(it).orElse(it)).ifFound()))
        .map(HostEngine::parsed);
  }

  private static HostImage parsed(Value image) {
    var created = image.get("Created").text();
    return new HostImage(
        image.get("Id").text(),
        image.get("RepoDigests").texts(),
        created.isEmpty() ? Instant.EPOCH : OffsetDateTime.parse(created).toInstant(),
        Stream.of("RootFS", "Config", "Created", "Architecture").map(image::get).toList());
  }

  private Optional<String> pushedTag(String id) {
    return pushedImages().stream()
        .flatMap(images -> images.items().stream())
        .flatMap(image -> image.get("RepoTags").texts().stream())
        .filter(tag -> tag.contains(":" + id + "-"))
        .findFirst();
  }

  private Optional<Value> pushedImages() {
    return context.get(EngineApi.images("skep.local/*").ifFound());
  }
}
