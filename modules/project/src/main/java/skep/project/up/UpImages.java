package skep.project.up;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import skep.common.PlanContext;
import skep.compose.ComposeApp;
import skep.compose.StackSpecs;
import skep.model.Service;
import skep.project.image.HostEngine;
import skep.project.image.HostImages;
import skep.project.image.HostWork;
import skep.project.image.ImagePins;
import skep.project.image.ImagePins.Resolve;
import skep.project.image.ImageResolver;
import skep.project.image.ImageWish;
import skep.project.image.ImagesFrom;
import skep.project.image.PendingPulls;
import skep.project.image.ProjectImages;
import skep.project.image.ProjectImages.ImagePlan;
import skep.project.image.RegistryImages;
import skep.project.image.RunningDigests;
import skep.project.origin.OriginList;
import skep.project.stack.FailedRelease;
import skep.project.stack.SpecJson;
import skep.project.stack.Stacks;
import skep.project.up.UpOptions.ImageOptions;
import skep.project.up.UpOptions.PullMode;
import skep.protocol.RevisionInfo;

/// Reads which images the services of a project get, and which have to be built first. Used for one
/// run.
final class UpImages {
  private final PlanContext context;
  private final UpOptions options;
  private final ImageOptions images;
  private final ImagePins pins;
  private final ProjectImages built;

  /// The references of another stack's builds.
  private final Set<String> taken = new TreeSet<>();

  /// By the name of a service.
  private final Map<String, String> kept = new TreeMap<>();

  /// Set when it is first needed.
  private Optional<HostImages> host = Optional.empty();

  UpImages(PlanContext context, UpOptions options) {
    this.context = context;
    this.options = options;
    this.images = options.images();
    this.pins = ImagePins.ofProject(context, images.sendsLogins());
    this.built = new ProjectImages(context, images.buildNode(), images.isQuiet());
  }

  ProjectImages built() {
    return built;
  }

  /// The images of these specs, by service, with the digests that the deployed services run.
  SortedMap<String, String> running(StackSpecs specs, List<Service> deployed) {
    var running = new TreeMap<String, String>();
    RunningDigests.applied(context, specs, deployed, _ -> true)
        .services()
        .forEach((name, spec) -> running.put(name, SpecJson.image(spec)));
    return running;
  }

  /// Makes later plans use these images, by service.
  void keep(Map<String, String> byService) {
    kept.putAll(byService);
  }

  /// The specs with the images that this run has pushed, and those of [#keep].
  StackSpecs completed(StackSpecs specs) {
    var services = new TreeMap<>(built.withPushed(specs).services());
    kept.forEach((name, image) ->
        services.computeIfPresent(name, (_, spec) -> SpecJson.withImage(spec, image)));
    return specs.withServices(services);
  }

  /// The references whose names the deployment has to move.
  List<String> names() {
    return Stream.concat(built.pushed().stream(), taken.stream()).toList();
  }

  /// @param reuses whether an earlier build of a service's image will do
  ImagePlan plan(ComposeApp app, List<Service> deployed, Predicate<String> reuses) {
    if (images.source().isPresent()) {
      taken.clear();
      var source = images.source().get();
      Consumer<RevisionInfo> check =
          release ->
              FailedRelease.confirm(
                  context, source, release, options.isDry(), options.files().assumesYes());
      return new ImagePlan(
          ImagesFrom.pinned(pins, source, app, deployed, check, taken::add), Optional.empty());
    }
    var others = bySwarm(app, deployed);
    return images.builds()
        ? built.plan(app, deployed, reuses, others)
        : built.withoutBuilding(app, deployed, images.pull() == PullMode.ALWAYS, others);
  }

  private UnaryOperator<StackSpecs> bySwarm(ComposeApp app, List<Service> deployed) {
    var oneOff =
        options.overrides().oneOff().map(run -> StackSpecs.serviceName(app.name(), run.key()));
    return specs ->
        RunningDigests.applied(
            context,
            PendingPulls.applied(resolved(specs), deployed),
            deployed,
            name -> oneOff.filter(name::equals).isPresent());
  }

  /// Whether a project that runs in place gets the images of this host.
  boolean canUseHost() {
    if (host.isEmpty() && images.source().isEmpty()) {
      host =
          HostEngine.find(context).map(it -> new HostImages(it, images.pull() == PullMode.NEVER));
    }
    return host.isPresent();
  }

  /// Whether the stack will get them, as far as that is known before any question.
  boolean expectsHost(String stack) {
    boolean isInPlace =
        switch (options.site()) {
          case IN_PLACE, AS_COMPOSE, THIS_DIRECTORY -> true;
          case NOT_IN_PLACE, MOVABLE -> false;
          case UNSTATED -> OriginList.site(context, stack).isPresent();
        };
    return isInPlace && canUseHost();
  }

  /// The specs with the images that the host has. Only if it [#canUseHost].
  ///
  /// @param steps gets the step that supplies the others
  StackSpecs planOnHost(
      ComposeApp app,
      List<Service> deployed,
      Function<String, ImageWish> wishes,
      Consumer<UpStep> steps) {
    var plan = host.orElseThrow().plan(app, deployed, wishes, bySwarm(app, deployed));
    plan.work().requireNoOther(images.buildNode());
    if (!plan.work().isEmpty()) {
      var quiet = new HostWork.Quiet(images.isPullQuiet(), images.isQuiet());
      steps.accept(new UpStep.FetchImages(plan.work(), quiet));
    }
    return images.sendsLogins() ? pins.pinned(plan.specs(), Resolve.NEVER) : plan.specs();
  }

  void addFetched(Map<String, Optional<String>> ids) {
    host.orElseThrow().add(ids);
  }

  boolean isInRegistry(String image) {
    return ImageResolver.ofRegistry(context, image, "")
        .filter(found -> !found.digest().isEmpty())
        .isPresent();
  }

  /// As in Compose, a tag that has moved does not change a running service unless that is asked
  /// for. That request concerns the named services and the one-shots that prepare them; their other
  /// dependencies keep their images.
  private StackSpecs resolved(StackSpecs specs) {
    if (images.pull() != PullMode.ALWAYS) {
      var resolve = images.pull() == PullMode.NEVER ? Resolve.NEVER : Resolve.CHANGED;
      // A one-off command deploys no version, so it runs the image that the project has.
      boolean isByPolicy =
          images.pull() == PullMode.BY_POLICY && options.overrides().oneOff().isEmpty();
      return RegistryImages.pinned(pins, specs, resolve, isByPolicy);
    }
    var pulled = new TreeMap<>(specs.services());
    pulled
        .entrySet()
        .removeIf(each ->
            !options.isNamed(specs.stack(), each.getKey()) && !Stacks.isOneShot(each.getValue()));
    var kept = new TreeMap<>(specs.services());
    kept.keySet().removeAll(pulled.keySet());
    var all =
        new TreeMap<>(
            RegistryImages.pinned(pins, specs.withServices(pulled), Resolve.PULL, false)
                .services());
    all.putAll(
        RegistryImages.pinned(pins, specs.withServices(kept), Resolve.CHANGED, false).services());
    return specs.withServices(all);
  }
}
