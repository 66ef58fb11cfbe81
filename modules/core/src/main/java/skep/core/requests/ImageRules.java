package skep.core.requests;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.core.access.ImageNames;
import skep.core.access.Owners;
import skep.core.canary.Trials;
import skep.core.images.BuiltTags;
import skep.core.images.ImageCopies;
import skep.core.images.NamedImages;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.model.Limits;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.PushedImage.StackBuild;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.text.ImageName;
import skep.text.Sha256;

/// Changes of pushed images, and their use in services' specs.
public final class ImageRules {
  /// An Engine allows about 125.
  private static final int LAYERS_MAX = 256;

  private static final int VARIANTS_MAX = 16;
  private static final int NAME_CHARS_MAX = 255;

  private final Draft draft;
  private final Instant now;

  ImageRules(Draft draft, Instant now) {
    this.draft = draft;
    this.now = now;
  }

  /// Stores an image and moves its tag to it. A stack's build gets the tag only in that stack. Any
  /// other image gets a swarm-wide tag, and the stacks' builds lose that tag.
  String push(PushedImage given) {
    var name = ImageName.complete(given.name());
    if (!given.builds().isEmpty()) {
      return nameBuild(new StackBuild(given.builds().getFirst().stack(), name), given);
    }
    dropBuilds(build -> build.name().equals(name));
    return nameInSwarm(given);
  }

  private String nameBuild(StackBuild build, PushedImage given) {
    var id = hold(given);
    dropBuilds(build::equals);
    var image = draft.state().object(PushedImage.KIND, id).orElseThrow();
    draft.put(image.withBuilds(Stream.concat(image.builds().stream(), Stream.of(build)).toList()));
    return id;
  }

  private void dropBuilds(Predicate<StackBuild> isDropped) {
    draft.state().all(PushedImage.KIND).values().stream()
        .filter(image -> image.builds().stream().anyMatch(isDropped))
        .forEach(image -> draft.put(withoutBuilds(image, isDropped)));
  }

  private String nameInSwarm(PushedImage given) {
    check(given);
    var state = draft.state();
    var name = ImageName.complete(given.name());
    var image = PushedImage.of(name, given.variants()).withUpdatedAt(now);
    var known = state.object(PushedImage.KIND, image.id());
    new ImageNames(state, "")
        .ofSwarm(name)
        .filter(other -> !other.id().equals(image.id()))
        .ifPresent(other -> draft.put(withoutTag(other, name)));
    var merged = known.map(before -> merged(before, image)).orElse(image);
    boolean isBuilt = !given.builtTags().isEmpty();
    draft.put(BuiltTags.pushed(merged, known, isBuilt, isDeployed(state, image), now));
    return image.id();
  }

  /// Stores an image for a deployment that is under way, and moves no name.
  String hold(PushedImage given) {
    check(given);
    var state = draft.state();
    var image =
        PushedImage.of(ImageName.complete(given.name()), given.variants())
            .withTags(List.of())
            .withArguments(given.arguments())
            .withUpdatedAt(now);
    var known = state.object(PushedImage.KIND, image.id());
    var merged =
        known.map(before -> merged(before, image).withBuiltTags(before.builtTags())).orElse(image);
    draft.put(BuiltTags.held(merged, isDeployed(state, image), now));
    return image.id();
  }

  /// Moves the name of a build to a stored image.
  ///
  /// @param stack empty for a service that belongs to no stack
  /// @param reference `name@digest`
  void name(String stack, String reference) {
    var name = ImageName.complete(ImageName.withoutDigest(reference));
    var image = stored(draft.state(), reference).orElseThrow(() -> missing(reference));
    var named = PushedImage.of(name, image.variants());
    if (!stack.isEmpty()) {
      if (!image.isBuildOf(stack, name)) {
        var _ = nameBuild(new StackBuild(stack, name), named);
      }
    } else if (!image.hasTag(name)) {
      var _ = nameInSwarm(named.withBuiltTags(List.of(name)));
    }
  }

  /// Lets the name of a build follow its service to another pushed image, whatever in this pass has
  /// caused the change. So no command finds a rejected build by its name. A name stays if it means
  /// a third image, such as a later build, or if `skep image push` has given it.
  public static void followServices(ClusterState before, Draft draft, Instant now) {
    for (var action : draft.batch().actions()) {
      if (action instanceof StoreAction.Put(Service service)) {
        before
            .service(service.id())
            .map(old -> chosenImage(before, old))
            .ifPresent(left -> new ImageRules(draft, now).changed(service, left));
      }
    }
  }

  private void changed(Service service, String left) {
    var chosen = chosenImage(draft.state(), service);
    var name = ImageName.complete(ImageName.withoutDigest(chosen));
    follow(service, name, left, chosen);
    // Remove the swarm-wide tag that an earlier version of skep gave to the superseded build, so
    // that no command finds that build by its name.
    stored(draft.state(), left)
        .filter(image -> image.builtTags().contains(name) && isSuperseded(service, image, name))
        .ifPresent(image -> draft.put(withoutTag(image, name)));
  }

  /// Whether the stacks of `service` and of all services that run `image` have their own build with
  /// this name.
  private boolean isSuperseded(Service service, PushedImage image, String name) {
    var state = draft.state();
    return Stream.concat(state.service(service.id()).stream(), users(state, image))
        .allMatch(it -> new ImageNames(state, Owners.stackOf(it.spec())).own(name).isPresent());
  }

  private void follow(Service service, String name, String left, String chosen) {
    var state = draft.state();
    var stack = Owners.stackOf(service.spec());
    var old = stored(state, left).filter(_ -> !chosen.equals(left));
    var next = stored(state, chosen);
    if (old.isEmpty() || next.isEmpty() || !old.equals(new ImageNames(state, stack).find(name))) {
      return;
    }
    if (old.get().isBuildOf(stack, name)
        || (old.get().builtTags().contains(name) && mayName(service, next.get(), name))) {
      name(stack, chosen);
    }
  }

  /// The image of the service's own version, or of the one that serves once that has failed.
  private static String chosenImage(ClusterState state, Service service) {
    return imageOf(Trials.of(state, service).servingAfterFailure().orElse(service.spec()));
  }

  /// Whether a swarm-wide tag may follow the service to `image`. A stack that uses another stack's
  /// build gets no tag of its own, because that tag would shadow the other stack's later builds.
  /// Outside a stack, a deployer must not move a tag that other stacks use.
  private boolean mayName(Service service, PushedImage image, String name) {
    if (!Owners.stackOf(service.spec()).isEmpty()) {
      return image.builds().stream().noneMatch(build -> build.name().equals(name));
    }
    return image.name().equals(name)
        || draft.state().services().values().stream()
            .filter(other -> other.stack().isEmpty() || !other.stack().equals(service.stack()))
            .map(other -> ImageName.complete(ImageName.withoutDigest(imageOf(other.spec()))))
            .noneMatch(name::equals);
  }

  private static Optional<PushedImage> stored(ClusterState state, String reference) {
    return PushedImage.idIn(reference).flatMap(id -> state.object(PushedImage.KIND, id));
  }

  private static ControlException missing(String reference) {
    return new ControlException(
        Kind.NOT_FOUND,
        "No such pushed image: " + reference,
        "push it again with `skep image push`");
  }

  /// Whether running this spec counts as deploying its image. A one-off job, such as the migration
  /// before an `up`, does not, so its image stays held for that deployment.
  private static boolean deploys(ServiceSpec spec) {
    return !spec.mode().isJob() || spec.labels().containsKey(Service.STACK_LABEL);
  }

  private static boolean isDeployed(ClusterState state, PushedImage image) {
    return users(state, image).anyMatch(service -> deploys(service.spec()));
  }

  /// A service has got this spec, so its image needs no hold any more.
  void deployed(ServiceSpec spec) {
    stored(draft.state(), imageOf(spec))
        .filter(image -> image.heldUntil().isPresent() && deploys(spec))
        .ifPresent(image -> draft.put(image.withHeldUntil(Optional.empty())));
  }

  private static void check(PushedImage image) {
    var name = image.name();
    if (!ImageName.isValid(name) || name.contains("@") || name.length() > NAME_CHARS_MAX) {
      throw new ControlException(Kind.INVALID, "invalid image name \"%s\"".formatted(name));
    }
    if ((image.arguments() + " " + image.builds()).length() > Limits.SPEC_BYTES_MAX) {
      throw ControlException.invalid("the image's builds and arguments are too long");
    }
    var variants = image.variants();
    if (variants.isEmpty()
        || variants.size() > VARIANTS_MAX
        || variants.stream().map(ImageVariant::platform).distinct().count() < variants.size()
        || !variants.stream().allMatch(ImageRules::isValid)) {
      throw new ControlException(
          Kind.INVALID,
          "an image needs 1 to %d different platforms, each with valid digests and at most %d layers"
              .formatted(VARIANTS_MAX, LAYERS_MAX));
    }
  }

  private static boolean isValid(ImageVariant variant) {
    return Sha256.isDigest(variant.config())
        && variant.platformName().matches("[a-z0-9]{1,20}/[a-z0-9_]{1,20}")
        && variant.layers().size() <= LAYERS_MAX
        && variant.layers().stream().allMatch(Sha256::isDigest);
  }

  private static PushedImage merged(PushedImage before, PushedImage pushed) {
    if (!before.digest().equals(pushed.digest())) {
      throw new ControlException(Kind.EXISTS, "another image has the id " + before.id());
    }
    var variants = new ArrayList<ImageVariant>();
    for (int i = 0; i < before.variants().size(); i++) {
      var variant = before.variants().get(i);
      variants.add(variant.withNodes(union(variant.nodes(), pushed.variants().get(i).nodes())));
    }
    return pushed
        .withOwners(before.owners())
        .withBuilds(before.builds())
        .withArguments(pushed.arguments().isEmpty() ? before.arguments() : pushed.arguments())
        .withTags(union(before.tags(), pushed.tags()))
        .withVariants(variants);
  }

  private static List<String> union(List<String> some, List<String> others) {
    return Stream.concat(some.stream(), others.stream()).distinct().sorted().toList();
  }

  private static PushedImage withoutTag(PushedImage image, String tag) {
    return image.withTags(image.tags().stream().filter(it -> !it.equals(tag)).toList());
  }

  private static PushedImage withoutBuilds(PushedImage image, Predicate<StackBuild> isDropped) {
    return image.withBuilds(image.builds().stream().filter(isDropped.negate()).toList());
  }

  /// Removes a tag from all images. If `name` is the id of an image, removes all tags of that
  /// image.
  ///
  /// @param stack if this stack has a build with the name, only that build loses it
  String untag(String name, String stack, boolean isForced) {
    var state = draft.state();
    var tag = ImageName.complete(name);
    var own = new ImageNames(state, stack).own(name);
    if (own.isPresent()) {
      return store(withoutBuilds(own.get(), new StackBuild(stack, tag)::equals), name, true);
    }
    var id = "";
    for (var image : state.all(PushedImage.KIND).values()) {
      if (image.hasTag(tag) || (stack.isEmpty() && image.allTags().contains(tag))) {
        var rest = withoutBuilds(image, build -> stack.isEmpty() && build.name().equals(tag));
        id = store(withoutTag(rest, tag), name, isForced);
      } else if (image.id().equals(name)) {
        id = store(image.withTags(List.of()).withBuilds(List.of()), name, isForced);
      }
    }
    if (id.isEmpty()) {
      throw new ControlException(
          Kind.NOT_FOUND, "No such pushed image: " + name, "`skep image ls` lists them");
    }
    return id;
  }

  /// Stores an image that has lost a name.
  private String store(PushedImage image, String name, boolean isForced) {
    var state = draft.state();
    var users = services(state, image);
    if (image.allTags().isEmpty() && !users.isEmpty() && !isForced) {
      throw new ControlException(
          Kind.EXISTS,
          "image %s is in use by service %s".formatted(name, String.join(", ", users)),
          "--force removes the name; the image stays while a service needs it");
    }
    var rest = image.allTags().isEmpty() ? image.withHeldUntil(Optional.empty()) : image;
    if (ImageCopies.isGarbage(rest, NamedImages.of(state))) {
      draft.remove(PushedImage.KIND, image.id());
    } else {
      draft.put(rest);
    }
    return image.id();
  }

  /// Records which images a node has, and forgets those that nothing needs.
  String report(String nodeId, List<String> heldIds) {
    var state = draft.state();
    var node = Lookup.node(state, nodeId);
    var named = NamedImages.of(state);
    for (var image : state.all(PushedImage.KIND).values()) {
      var reported =
          ImageCopies.reported(state, BuiltTags.expired(image, named, now), node, heldIds);
      if (ImageCopies.isGarbage(reported, named)) {
        draft.remove(PushedImage.KIND, image.id());
      } else if (!reported.equals(image)) {
        draft.put(reported);
      }
    }
    return nodeId;
  }

  /// Names of the services that run an image.
  public static List<String> services(ClusterState state, PushedImage image) {
    return users(state, image).map(Service::name).sorted().toList();
  }

  private static Stream<Service> users(ClusterState state, PushedImage image) {
    return state.services().values().stream()
        .filter(it -> PushedImage.idIn(imageOf(it.spec())).equals(Optional.of(image.id())));
  }

  private static String imageOf(ServiceSpec spec) {
    return spec.taskTemplate().containerSpec().image();
  }

  /// The spec with the digest and platforms of the pushed image that it names, if any.
  static ServiceSpec pinned(ClusterState state, ServiceSpec spec) {
    var name = imageOf(spec);
    var id = PushedImage.idIn(name);
    var names = new ImageNames(state, Owners.stackOf(spec));
    // Only an administrator has services in no stack. For a stack, the client chooses another's
    // build, because only it knows whether the files have a `build:` of their own.
    var found =
        id.isPresent()
            ? state.object(PushedImage.KIND, id.get())
            : names.stack().isEmpty() ? names.findShared(name, true) : names.find(name);
    if (found.isEmpty()) {
      if (id.isPresent()) {
        throw missing(name);
      }
      return spec;
    }
    var template = spec.taskTemplate();
    var reference = id.isPresent() ? name : name + "@" + found.get().digest();
    return spec.withTaskTemplate(
        template
            .withContainerSpec(template.containerSpec().withImage(reference))
            .withPlacement(template.placement().withPlatforms(found.get().platforms())));
  }
}
