package skep.project.image;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import skep.client.PushedImages.ImageUse;
import skep.common.ImagesApi;
import skep.common.PlanContext;
import skep.model.Feature;
import skep.model.PushedImage;
import skep.model.Service;
import skep.text.ImageName;

/// Finds the pushed image that a name means for one stack.
///
/// @param stack empty for a service that is in none
public record StackImages(PlanContext context, String stack) {

  /// Empty if the managers are too old for pushed images.
  List<PushedImage> all() {
    return context.get(ImagesApi.list().ifFound()).orElse(List.of()).stream()
        .map(ImageUse::image)
        .toList();
  }

  /// The managers decide whether the stack may have a name that only others have built.
  public Optional<PushedImage> find(String name) {
    var all = all();
    var own = all.stream().filter(image -> image.isBuildOf(stack, name)).findFirst();
    if (own.isPresent() || all.stream().allMatch(image -> builders(image, name).isEmpty())) {
      return own.or(() -> all.stream().filter(image -> image.hasTag(name)).findFirst());
    }
    return context.get(ImagesApi.lentTo(stack, name)).stream().map(ImageUse::image).findFirst();
  }

  /// Whether the name means an image that was sent to the nodes, and not a registry's.
  public boolean has(String name) {
    return find(name).isPresent();
  }

  /// The other stack whose build the name means, if it does.
  Optional<String> lender(String name) {
    return find(name)
        .filter(image -> !image.isBuildOf(stack, name) && !image.hasTag(name))
        .map(image -> builders(image, name));
  }

  /// Whether any stack, or the whole swarm, has an image with this complete name.
  boolean isTaken(String name) {
    return all().stream().anyMatch(image -> image.allTags().contains(name));
  }

  /// The pinned reference for a complete name that the project builds, without the builds of
  /// others. A name that an earlier version gave in the whole swarm may have gone to a copy of the
  /// project, so the project keeps what it runs, unless that image awaits its deployment.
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

  private boolean isMeant(PushedImage image, String name) {
    return image.hasTag(name)
        && (!image.builtTags().contains(name)
            || image.heldUntil().isPresent()
            || !SwarmImages.managersKnow(SwarmImages.read(context).nodes(), Feature.STACK_BUILDS));
  }

  /// Empty for an image whose digests this user is not shown. The leader then finds it by its name.
  public static String digest(PushedImage image) {
    return image.variants().stream().anyMatch(it -> it.config().isEmpty()) ? "" : image.digest();
  }

  /// The stacks whose last build under this name is the image, for people.
  public static String builders(PushedImage image, String name) {
    return image.builds().stream()
        .filter(build -> build.name().equals(ImageName.complete(name)))
        .map(PushedImage.StackBuild::stack)
        .collect(Collectors.joining(", "));
  }
}
