package skep.project.image;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import skep.common.ImagesApi;
import skep.common.PlanContext;
import skep.model.PushedImage;
import skep.model.Service;
import skep.protocol.PushedImages.ImageUse;
import skep.text.ImageName;

/// Resolves image names to pushed images for one stack. The same name can refer to a different
/// build in each stack.
///
/// @param stack empty for a service that belongs to no stack
public record StackImages(PlanContext context, String stack) {

  List<PushedImage> all() {
    return context.get(ImagesApi.list()).stream().map(ImageUse::image).toList();
  }

  /// Returns the image that `name` refers to. If only other stacks have built that name, the
  /// managers decide whether this stack may use one of their builds.
  public Optional<PushedImage> find(String name) {
    var all = all();
    var own = all.stream().filter(image -> image.isBuildOf(stack, name)).findFirst();
    if (own.isPresent() || all.stream().allMatch(image -> builders(image, name).isEmpty())) {
      return own.or(() -> all.stream().filter(image -> image.hasTag(name)).findFirst());
    }
    return context.get(ImagesApi.lentTo(stack, name)).stream().map(ImageUse::image).findFirst();
  }

  /// Whether the name refers to a pushed image rather than to an image in a registry.
  public boolean has(String name) {
    return find(name).isPresent();
  }

  /// Returns the other stack's name if `name` refers to a build of another stack.
  Optional<String> lender(String name) {
    return find(name)
        .filter(image -> !image.isBuildOf(stack, name) && !image.hasTag(name))
        .map(image -> builders(image, name));
  }

  /// Whether any pushed image has this complete name, for one stack or for the whole swarm.
  boolean isTaken(String name) {
    return all().stream().anyMatch(image -> image.allTags().contains(name));
  }

  /// Returns the pinned reference of the project's own last build of a complete name. Earlier
  /// versions of skep gave each name to one image in the whole swarm, and that image may be the
  /// build of another copy of the project. The project then keeps its deployed image, unless the
  /// named image is waiting for its deployment.
  Optional<String> lastBuild(String name, List<Service> deployed) {
    var found = find(name).filter(image -> image.isBuildOf(stack, name) || isMeant(image, name));
    if (found.isPresent()) {
      return found.map(image -> digest(image).isEmpty() ? name : name + "@" + digest(image));
    }
    return deployed.stream()
        .map(service -> service.taskSpec().containerSpec().image())
        .filter(image -> ImageName.isPinned(image, name) && PushedImage.idIn(image).isPresent())
        .findFirst()
        .filter(_ -> isTaken(name));
  }

  private static boolean isMeant(PushedImage image, String name) {
    return image.hasTag(name)
        && (!image.builtTags().contains(name) || image.heldUntil().isPresent());
  }

  /// Returns the image's digest, or an empty string if this user may not see it. The leader then
  /// finds the image by its name.
  public static String digest(PushedImage image) {
    return image.variants().stream().anyMatch(it -> it.config().isEmpty()) ? "" : image.digest();
  }

  /// Returns, for messages, the stacks whose last build of `name` is this image.
  public static String builders(PushedImage image, String name) {
    return image.builds().stream()
        .filter(build -> build.name().equals(ImageName.complete(name)))
        .map(PushedImage.StackBuild::stack)
        .collect(Collectors.joining(", "));
  }
}
