package skep.project.up;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import skep.common.ProjectContext;
import skep.compose.ComposeApp;
import skep.compose.ComposeBuild;
import skep.compose.StackSpecs;
import skep.model.Service;
import skep.project.image.ImagePins;
import skep.project.image.ImagePins.Resolve;
import skep.project.image.ImagesFrom;
import skep.project.image.PendingPulls;
import skep.project.image.ProjectImages;
import skep.project.image.RegistryImages;
import skep.project.image.RunningDigests;
import skep.project.stack.SpecJson;
import skep.project.stack.Stacks;
import skep.project.up.UpOptions.ImageOptions;
import skep.project.up.UpOptions.PullMode;

/// Gives the services of a project pinned images: those of `build:` are built and pushed, and the
/// others resolved. Used for one run, which builds only once unless the builds change.
final class UpImages {
  private final ProjectContext context;
  private final UpOptions options;
  private final ImageOptions images;
  private final ImagePins pins;
  private Map<String, ComposeBuild> lastBuilds = Map.of();

  /// What [#lastBuilds] have given, by image name. Another deployment may have moved the names.
  private final Map<String, String> references = new TreeMap<>();

  /// By the name of a service.
  private final Map<String, String> kept = new TreeMap<>();

  UpImages(ProjectContext context, UpOptions options) {
    this.context = context;
    this.options = options;
    this.images = options.images();
    this.pins = ImagePins.ofProject(context, images.sendsLogins());
  }

  /// Makes later attempts use the images of these specs, whose services are about to be removed.
  void keep(StackSpecs specs) {
    specs.services().forEach((name, spec) -> kept.put(name, SpecJson.image(spec)));
  }

  /// The specs with the images of [#keep].
  StackSpecs withKept(StackSpecs specs) {
    var services = new TreeMap<>(specs.services());
    kept.forEach(
        (name, image) ->
            services.computeIfPresent(name, (_, spec) -> SpecJson.withImage(spec, image)));
    return specs.withServices(services);
  }

  /// @param reuses whether an earlier build of a service's image will do
  StackSpecs pinned(ComposeApp app, List<Service> deployed, Predicate<String> reuses) {
    if (images.source().isPresent()) {
      return ImagesFrom.pinned(
          pins,
          images.source().get(),
          app,
          deployed,
          options.isDry(),
          !options.isDry() && !options.files().allowsLarge());
    }
    var oneOff =
        options.overrides().oneOff().map(run -> StackSpecs.serviceName(app.name(), run.key()));
    UnaryOperator<StackSpecs> others =
        specs ->
            RunningDigests.applied(
                context,
                PendingPulls.applied(resolved(specs), deployed),
                deployed,
                name -> oneOff.filter(name::equals).isPresent());
    if (!images.builds()) {
      return ProjectImages.withoutBuilding(context, app, deployed, options.isDry(), others);
    }
    if (!app.builds().equals(lastBuilds)) {
      lastBuilds = app.builds();
      references.clear();
    }
    return new ProjectImages(context, app, images.isQuiet())
        .reusing(reuses)
        .keeping(references)
        .pinned(app.specs(), options.isDry(), others);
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
        .removeIf(
            each ->
                !options.isNamed(specs.stack(), each.getKey())
                    && !Stacks.isOneShot(each.getValue()));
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
