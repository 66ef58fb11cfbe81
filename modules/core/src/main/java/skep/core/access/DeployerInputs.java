package skep.core.access;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.model.ClusterObject.Version;
import skep.model.PushedImage;
import skep.model.Service;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.Volume;
import skep.spec.SharedNetwork;
import skep.text.ImageName;

/// Keeps what a deployer has stored from getting the rights of an administrator whose command picks
/// it up.
public final class DeployerInputs {
  private DeployerInputs() {}

  /// The rights with which the user has written to this stack, also if the user has lost them
  /// since.
  public static User rightsOf(ClusterState state, String name, String stack) {
    var grants = state.object(User.KIND, name).map(User::grants).orElse(UserGrants.NONE);
    var stacks = Stream.concat(grants.stacks().stream(), Stream.of(stack)).toList();
    return new User(
        name,
        Version.NONE,
        Instant.EPOCH,
        UserRole.DEPLOY,
        List.of(),
        new UserGrants(stacks, grants.hosts(), grants.images(), grants.ports(), grants.networks()));
  }

  /// Returns the stack's services that the user may not change. These services keep their stored
  /// source when the user deploys. Otherwise a later change of their variables would be applied
  /// with only that user's rights.
  public static List<Service> closedTo(User user, ClusterState state, String stack) {
    var held = new Holdings(user, state, state);
    return Revisions.servicesOf(state, stack).stream().filter(it -> !held.mayChange(it)).toList();
  }

  /// Why an administrator's write of these services is refused; empty if it is not.
  ///
  /// @param isDeployment whether the specs come from files, and not from flags for a service
  public static Optional<String> check(
      ClusterState before, ClusterState after, List<Service> services, boolean isDeployment) {
    return first(services, it -> image(before, after, it, isDeployment))
        .or(() -> first(isDeployment ? services : List.of(), it -> keptChanges(before, after, it)))
        .or(() -> volumes(before, services))
        .or(() -> first(services, it -> sharedNetwork(before, after, it)));
  }

  private static Optional<String> first(
      List<Service> services, Function<Service, Optional<String>> refusal) {
    return services.stream().map(refusal).flatMap(Optional::stream).findFirst();
  }

  /// [Owners] reads all services of the swarm, so a write builds it at most once.
  private static Optional<String> volumes(ClusterState before, List<Service> services) {
    var mounting =
        services.stream()
            .filter(it -> !Owners.stackOf(it.spec()).isEmpty() && !added(before, it).isEmpty())
            .toList();
    if (mounting.isEmpty()) {
      return Optional.empty();
    }
    var owners = new Owners(before);
    return first(mounting, it -> volume(before, owners, it));
  }

  /// The sources of the volumes that the service did not mount before.
  private static List<String> added(ClusterState before, Service service) {
    var had =
        before.service(service.id()).stream().flatMap(it -> Owners.sources(it.spec())).toList();
    return Owners.sources(service.spec()).filter(source -> !had.contains(source)).toList();
  }

  /// `shop_x_data` looks like a new volume of the stack `shop_x`, but `shop` may have it already.
  private static Optional<String> volume(ClusterState before, Owners owners, Service service) {
    var stack = Owners.stackOf(service.spec());
    var added = added(before, service);
    for (var name : added.stream().flatMap(source -> owners.volumes(source).stream()).toList()) {
      var owner = owners.ofVolume(name);
      boolean isGuarded =
          deployers(before, owner).findAny().isPresent()
              || before
                  .object(Volume.KIND, name)
                  .filter(it -> it.labels().containsKey(Volume.OWNER_LABEL))
                  .isPresent();
      if (!owner.equals(stack) && isGuarded && Owners.isCloser(stack, owner, name)) {
        return Optional.of(
            "service %s would mount volume %s, which belongs to stack %s; choose another name, or take it with its data by `skep volume update --label-add %s=%s %s`"
                .formatted(service.name(), name, owner, Volume.OWNER_LABEL, stack, name));
      }
    }
    return Optional.empty();
  }

  private static Stream<User> deployers(ClusterState state, String stack) {
    return state.all(User.KIND).values().stream()
        .filter(user -> user.role() == UserRole.DEPLOY && user.grants().hasStack(stack));
  }

  /// A deployer's service may wait for the network of a service that does not exist yet.
  private static Optional<String> sharedNetwork(
      ClusterState before, ClusterState after, Service owner) {
    for (var guest : after.referrers().values()) {
      var container = guest.spec().taskTemplate().containerSpec();
      if (!SharedNetwork.owner(container).equals(Optional.of(owner.name()))
          || before.service(guest.id()).isEmpty()) {
        continue;
      }
      for (var user : deployers(before, Owners.stackOf(guest.spec())).toList()) {
        var privileges =
            new ServiceNeeds(new Holdings(user, before, after), guest.spec()).privileges();
        var was = before.service(guest.id()).orElseThrow();
        if (!privileges.isEmpty() && new Holdings(user, before, before).mayChange(was)) {
          return Optional.of(
              "service %1$s, which %2$s may have changed, uses the network of %3$s and would get %4$s; remove it first with `skep service rm %1$s`"
                  .formatted(
                      guest.name(), user.name(), owner.name(), privileges.getFirst().what()));
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<String> image(
      ClusterState before, ClusterState after, Service service, boolean isDeployment) {
    var name = Holdings.imageOf(service.spec());
    var id = PushedImage.idIn(name);
    var image = id.flatMap(it -> before.object(PushedImage.KIND, it)).filter(it -> !it.isTrusted());
    if (image.isEmpty()) {
      return Optional.empty();
    }
    var stack = Owners.stackOf(service.spec());
    var old = before.service(service.id());
    boolean isSame = old.flatMap(it -> PushedImage.idIn(Holdings.imageOf(it.spec()))).equals(id);
    for (var pusher : image.get().owners()) {
      var held = new Holdings(rightsOf(before, pusher, stack), before, after);
      if (isSame && (!isDeployment || !held.privileges(old.orElseThrow()).isEmpty())) {
        return Optional.empty();
      }
      // Any other name could as well mean a registry's image.
      boolean isMeant =
          held.namesake(Owners.repository(name), "-_").isPresent()
              || before
                  .object(User.KIND, pusher)
                  .filter(it -> it.grants().hasStack(stack))
                  .isPresent()
              || Revisions.servicesOf(before, stack).stream()
                  .flatMap(each -> Revisions.specs(before, each))
                  .anyMatch(spec -> PushedImage.idIn(Holdings.imageOf(spec)).equals(id));
      if ((isSame || isMeant) && new ServiceNeeds(held, service.spec()).privileges().isEmpty()) {
        return Optional.empty();
      }
    }
    var tag = ImageName.withoutDigest(name);
    return Optional.of(
        "service %1$s would run %2$s, which %3$s has pushed, with rights that %3$s lacks; build and push it yourself%4$s"
            .formatted(
                service.name(),
                tag,
                image.get().owners().getFirst(),
                image.get().hasTag(tag) ? ", or remove it with `skep image rm " + tag + "`" : ""));
  }

  private static Optional<String> keptChanges(
      ClusterState before, ClusterState after, Service service) {
    var old = before.service(service.id());
    if (old.isEmpty() || service.spec().setByCommand().isEmpty()) {
      return Optional.empty();
    }
    for (var user : deployers(before, service.stack()).toList()) {
      var held = new Holdings(user, before, after);
      var privileges = new ServiceNeeds(held, service.spec()).privileges();
      if (new Holdings(user, before, before).mayChange(old.get()) && !privileges.isEmpty()) {
        return Optional.of(
            "service %s gets %s, and would keep changes by command that %s may have made; `skep up --reset` drops them"
                .formatted(service.name(), privileges.getFirst().what(), user.name()));
      }
    }
    return Optional.empty();
  }
}
