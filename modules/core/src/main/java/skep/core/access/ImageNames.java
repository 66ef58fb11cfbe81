package skep.core.access;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.model.PushedImage;
import skep.model.PushedImage.StackBuild;
import skep.model.Service;
import skep.model.User;
import skep.model.User.UserRole;
import skep.text.ImageName;

/// Resolves an image name to a pushed image for one stack. The tag of a build belongs to the stack
/// that built it. Copies of a project can therefore use the same tag, and the tag does not shadow a
/// registry's image for other stacks.
///
/// @param stack empty for the services that belong to no stack
public record ImageNames(ClusterState state, String stack) {

  /// Returns the stack's own build with this name, or else the image with this swarm-wide tag.
  public Optional<PushedImage> find(String name) {
    return own(name).or(() -> ofSwarm(name));
  }

  /// Like [#find], but may also return the build of another stack. That requires either that this
  /// stack already runs a pushed image under the name, or that the caller is an administrator and
  /// the name is new to this stack.
  public Optional<PushedImage> findShared(String given, boolean isAdmin) {
    var name = ImageName.complete(given);
    var running =
        services(stack)
            .map(service -> Holdings.imageOf(service.spec()))
            .filter(image -> ImageName.complete(ImageName.withoutDigest(image)).equals(name))
            .toList();
    var ids = running.stream().flatMap(image -> PushedImage.idIn(image).stream()).toList();
    // Earlier versions of skep give their builds swarm-wide tags. Such a build comes last, because
    // a stack's build is newer.
    return own(name)
        .or(() -> ofSwarm(name).filter(image -> !image.builtTags().contains(name)))
        .or(() -> ofOther(name, ids).filter(_ -> running.isEmpty() ? isAdmin : !ids.isEmpty()))
        .or(() -> ofSwarm(name));
  }

  public Optional<PushedImage> own(String name) {
    return images().filter(image -> image.isBuildOf(stack, name)).findFirst();
  }

  public Optional<PushedImage> ofSwarm(String name) {
    return images().filter(image -> image.hasTag(name)).findFirst();
  }

  /// Returns another stack's build with this name, if it is unambiguous. If several stacks have
  /// such a build, only a stack that has run one of the images in `ids` counts.
  ///
  /// @param ids the ids of the images that this stack runs under the name
  private Optional<PushedImage> ofOther(String name, List<String> ids) {
    var builders =
        images()
            .flatMap(image -> image.builds().stream())
            .filter(build -> build.name().equals(name) && isOffered(build))
            .map(StackBuild::stack)
            .toList();
    var found =
        builders.stream()
            .filter(builder -> builders.size() == 1 || hasRun(builder, ids))
            .flatMap(builder -> new ImageNames(state, builder).own(name).stream())
            .distinct()
            .toList();
    return found.size() == 1 ? Optional.of(found.getFirst()) : Optional.empty();
  }

  /// Whether this stack may use the build. It may if the build is named after the stack that built
  /// it, or if every user who can replace the build can also deploy this stack.
  private boolean isOffered(StackBuild build) {
    return build.isNamedAfterStack()
        || state.all(User.KIND).values().stream()
            .filter(user -> user.has(UserRole.DEPLOY, build.stack()))
            .allMatch(user -> user.has(UserRole.DEPLOY, stack));
  }

  private boolean hasRun(String builder, List<String> ids) {
    return services(builder)
        .flatMap(service -> Revisions.specs(state, service))
        .flatMap(spec -> PushedImage.idIn(Holdings.imageOf(spec)).stream())
        .anyMatch(ids::contains);
  }

  private Stream<Service> services(String of) {
    return state.services().values().stream().filter(it -> Owners.stackOf(it.spec()).equals(of));
  }

  private Stream<PushedImage> images() {
    return state.all(PushedImage.KIND).values().stream();
  }
}
