package skep.core.access;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.model.Feature;
import skep.model.PushedImage;
import skep.model.PushedImage.StackBuild;
import skep.model.Service;
import skep.model.User;
import skep.model.User.UserRole;
import skep.text.ImageName;

/// Decides which pushed image a name means for one stack. The name of a build belongs to the stack
/// that built it, so copies of a project can use the same name, and it hides no registry's image
/// from other stacks.
///
/// @param stack empty for the services that are in none
public record ImageNames(ClusterState state, String stack) {

  /// Until all managers know this, a build gets a name of the whole swarm.
  public static boolean belongToStacks(ClusterState state) {
    return state.managersWithout(Feature.STACK_BUILDS).isEmpty();
  }

  /// The stack's own build, or else the image that has the name in the whole swarm.
  public Optional<PushedImage> find(String name) {
    return own(name).or(() -> ofSwarm(name));
  }

  /// Like [#find], but it may also be the build of another stack. That needs a stack which runs a
  /// pushed image under the name already, or an administrator and a name that is new to the stack.
  public Optional<PushedImage> findShared(String given, boolean isAdmin) {
    var name = ImageName.complete(given);
    var running =
        services(stack)
            .map(service -> Holdings.imageOf(service.spec()))
            .filter(image -> ImageName.complete(ImageName.withoutDigest(image)).equals(name))
            .toList();
    var ids = running.stream().flatMap(image -> PushedImage.idIn(image).stream()).toList();
    // An earlier version gave its builds names of the whole swarm. A stack's build is newer.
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

  /// Of several stacks with the name, only the one that has run the same image counts.
  ///
  /// @param ids of the images that this stack runs under the name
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

  /// Whoever can change the build could also deploy this stack, or the name says whose build it is.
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
