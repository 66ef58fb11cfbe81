package skep.project.image;

import java.util.List;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.PushedImages.ImageUse;
import skep.common.PlanContext;
import skep.compose.StackSpecs;
import skep.model.Feature;
import skep.model.PushedImage;
import skep.model.Service;
import skep.project.stack.SpecJson;
import skep.text.ImageName;

/// Finds the pushed image that a name means for one stack.
///
/// @param stack empty for a service that is in none
public record StackImages(PlanContext context, String stack) {

  /// Empty if the managers are too old for pushed images.
  List<PushedImage> all() {
    try {
      return context.list(ImageUse.class, SwarmImages.path()).stream()
          .map(ImageUse::image)
          .toList();
    } catch (ApiException e) {
      if (e.status() != 404) {
        throw e;
      }
      return List.of();
    }
  }

  /// The managers decide whether the stack may have a name that only others have built.
  public Optional<PushedImage> find(String name) {
    var all = all();
    var own = all.stream().filter(image -> image.isBuildOf(stack, name)).findFirst();
    if (own.isPresent() || all.stream().allMatch(image -> builders(image, name).isEmpty())) {
      return own.or(() -> all.stream().filter(image -> image.hasTag(name)).findFirst());
    }
    var path = SwarmImages.path().with("stack", stack).with("name", name);
    return context.list(ImageUse.class, path).stream().map(ImageUse::image).findFirst();
  }

  /// Whether the name means an image that only other stacks have built.
  boolean isShared(String name) {
    return find(name).filter(it -> !it.isBuildOf(stack, name) && !it.hasTag(name)).isPresent();
  }

  /// Whether any stack, or the whole swarm, has an image with this complete name.
  boolean isTaken(String name) {
    return all().stream().anyMatch(image -> image.allTags().contains(name));
  }

  /// The pinned reference for a complete name that the project builds, without the builds of
  /// others. A name that an earlier version gave in the whole swarm may have gone to a copy of the
  /// project, so the project keeps what it runs, unless that image awaits its deployment.
  Optional<String> lastBuild(String name, List<Service> deployed) {
    var swarm = SwarmImages.read(context);
    var images = swarm.images().stream().map(ImageUse::image).toList();
    return images.stream()
        .filter(image -> image.isBuildOf(stack, name))
        .findFirst()
        .or(
            () ->
                images.stream()
                    .filter(image -> image.hasTag(name))
                    .filter(
                        image ->
                            !image.builtTags().contains(name)
                                || image.heldUntil().isPresent()
                                || !SwarmImages.managersKnow(swarm.nodes(), Feature.STACK_BUILDS))
                    .findFirst())
        .map(image -> digest(image).isEmpty() ? name : name + "@" + digest(image))
        .or(
            () ->
                deployed.stream()
                    .map(service -> service.spec().taskTemplate().containerSpec().image())
                    .filter(
                        image ->
                            ImageName.isPinned(image, name) && PushedImage.idIn(image).isPresent())
                    .filter(_ -> isTaken(name))
                    .findFirst());
  }

  /// Names each service that is about to get an image which only other stacks have built.
  public void noteBuildsOfOthers(StackSpecs specs, List<Service> deployed) {
    var running =
        deployed.stream().map(it -> it.spec().taskTemplate().containerSpec().image()).toList();
    for (var service : specs.services().entrySet()) {
      var reference = SpecJson.image(service.getValue());
      var name = ImageName.withoutDigest(reference);
      all().stream()
          .filter(image -> PushedImage.idIn(reference).equals(Optional.of(image.id())))
          .filter(image -> !running.contains(reference) && !image.hasTag(name))
          .map(image -> builders(image, name))
          .filter(builders -> !builders.isEmpty() && !builders.contains(stack))
          .forEach(
              builders ->
                  context.warn(
                      "note: %s gets the image %s that %s has built"
                          .formatted(service.getKey(), name, builders.getFirst())));
    }
  }

  /// Empty for an image whose digests this user is not shown. The leader then finds it by its name.
  public static String digest(PushedImage image) {
    return image.variants().stream().anyMatch(it -> it.config().isEmpty()) ? "" : image.digest();
  }

  /// The stacks whose last build under this name is the image.
  public static List<String> builders(PushedImage image, String name) {
    return image.builds().stream()
        .map(PushedImage.StackBuild::stack)
        .filter(stack -> image.isBuildOf(stack, name))
        .distinct()
        .toList();
  }
}
