package skep.project.image;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import skep.common.Exit;
import skep.common.StacksApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeBuild;
import skep.compose.StackSpecs;
import skep.model.ComposeLabels;
import skep.model.NodeDescription.Platform;
import skep.model.Service;
import skep.project.image.HostEngine.HostImage;
import skep.project.image.ImageWish.Supply;
import skep.project.image.ImageWish.When;
import skep.project.stack.SpecJson;
import skep.text.ImageName;
import skep.text.Value;

/// Pins the services of a project that runs in place to the images that their tags name on the
/// host, and finds out what has to be pulled or built first. Changes nothing. Used for one run.
public final class HostImages {
  private final HostEngine engine;
  private final boolean trustsTags;

  /// The results of [HostWork#run].
  private final Map<String, Optional<String>> fetched = new TreeMap<>();

  private Map<String, ComposeBuild> lastBuilds = Map.of();

  /// @param specs with the images that exist
  public record HostPlan(StackSpecs specs, HostWork work) {}

  /// The image that a service has for its tag, or had before `down`.
  ///
  /// @param platforms only a registry's lookup and a push give them, never the host's tag
  private record Pin(String reference, List<Platform> platforms, HostImage image) {}

  /// @param trustsTags whether a tag counts even if the swarm has given its service a newer image
  public HostImages(HostEngine engine, boolean trustsTags) {
    this.engine = engine;
    this.trustsTags = trustsTags;
  }

  public void add(Map<String, Optional<String>> ids) {
    fetched.putAll(ids);
  }

  /// @param wishes by the name of a service
  /// @param others pins the images that the host's tags do not give
  /// @throws UserError if an image is missing, and may be neither pulled nor built
  public HostPlan plan(
      ComposeApp app,
      List<Service> deployed,
      Function<String, ImageWish> wishes,
      UnaryOperator<StackSpecs> others) {
    if (!app.builds().equals(lastBuilds)) {
      lastBuilds = app.builds();
      fetched.clear();
    }
    var work = new HostWork(app, engine.node(), new TreeSet<>(), new TreeSet<>());
    var services = new TreeMap<>(app.specs().services());
    var rest = new TreeMap<String, Value>();
    var built = BuildGraph.of(app).builds().keySet();
    app.specs()
        .services()
        .forEach((service, spec) -> {
          var name = SpecJson.image(spec);
          var old = deployed.stream().filter(it -> it.name().equals(service)).findFirst();
          var pin = pin(app.name(), service, name, old);
          // A service that only names another one's build follows that one.
          var wish = wishes.apply(builderOf(app, service, name));
          var supply = supply(app.name(), name, wish, pin, old);
          switch (supply) {
            case HOST -> services.put(service, pinned(spec, pin, old, built.contains(name)));
            case SWARM -> rest.put(service, spec);
            case PULL, BUILD -> {
              if (supply == Supply.PULL) {
                work.pulls().add(name);
              }
              if (supply == Supply.BUILD || (wish.build() != When.NEVER && !engine.has(name))) {
                work.builds().add(name);
              }
            }
            case NONE ->
                throw new UserError(
                    Exit.FAILED,
                    "No such image on this host: " + name,
                    "pull, load or build it, or let `up` do that; no service was changed");
          }
        });
    services.putAll(others.apply(app.specs().withServices(rest)).services());
    return new HostPlan(app.specs().withServices(services), work);
  }

  private static String builderOf(ComposeApp app, String service, String name) {
    return app.builds().entrySet().stream()
        .filter(build -> ImageName.complete(build.getValue().image()).equals(name))
        .map(Map.Entry::getKey)
        .filter(other -> other.equals(service) || !app.builds().containsKey(service))
        .findFirst()
        .orElse(service);
  }

  private Supply supply(
      String stack, String name, ImageWish wish, Optional<Pin> pin, Optional<Service> old) {
    var tagged = engine.image(name);
    var result = fetched.get(name);
    if (result != null) {
      if (result.isPresent() && !result.equals(tagged.map(HostImage::id))) {
        throw new UserError(
            Exit.FAILED,
            "the Engine of %s does not have the %s that `docker` has just pulled or built"
                .formatted(engine.node().name(), name),
            "unset DOCKER_HOST and run `docker context use default`; no service was changed");
      }
      return result.isPresent() ? Supply.HOST : Supply.SWARM;
    }
    // Nodes pull by digest, which moves no tag. So a tag may be left from long before.
    var ofSwarm = pin.filter(it -> !it.platforms().isEmpty()).map(Pin::image);
    boolean isOutdated =
        !trustsTags
            && tagged.isPresent()
            && ofSwarm.isPresent()
            && isOlder(tagged.get(), ofSwarm.get());
    boolean isPending =
        old.map(it -> it.labels().get(ComposeLabels.PULLED))
            .filter(pulled -> ImageName.isPinned(pulled, name))
            .isPresent();
    boolean isOnHost = tagged.isPresent() && !isOutdated && !isPending;
    var supply =
        wish.supply(
            isOnHost,
            !isOnHost
                && (ofSwarm.isPresent()
                    || isPending
                    || new StackImages(engine.context(), stack).has(name)));
    if (isOutdated && supply == Supply.SWARM) {
      engine
          .context()
          .warn(
              "warning: this host's %s is older than the deployed image, which stays; `up --pull never` takes the host's"
                  .formatted(name));
    }
    return supply;
  }

  private static boolean isOlder(HostImage image, HostImage other) {
    return !image.content().equals(other.content()) && !image.created().isAfter(other.created());
  }

  /// Empty also if the host no longer has that image.
  private Optional<Pin> pin(String stack, String service, String name, Optional<Service> old) {
    if (old.isPresent()) {
      var template = old.get().spec().taskTemplate();
      return pin(name, template.containerSpec().image(), template.placement().platforms());
    }
    return engine.context().get(StacksApi.keptImages(stack)).stream()
        .filter(kept -> kept.service().equals(service))
        .findFirst()
        .flatMap(kept -> pin(name, kept.image(), kept.platforms()));
  }

  private Optional<Pin> pin(String name, String reference, List<Platform> platforms) {
    return ImageName.isPinned(reference, name)
        ? engine.image(reference).map(image -> new Pin(reference, platforms, image))
        : Optional.empty();
  }

  /// A service that has the tag's image keeps its reference, whatever form that has.
  private Value pinned(Value spec, Optional<Pin> pin, Optional<Service> old, boolean isBuilt) {
    var name = SpecJson.image(spec);
    var image = engine.image(name).orElseThrow();
    if (ImageName.digest(name).isPresent()
        || old.filter(it -> runsTag(it, name, image)).isPresent()) {
      return spec;
    }
    if (old.isEmpty() || pin.isEmpty() || !pin.get().image().content().equals(image.content())) {
      return SpecJson.withImage(spec, image.reference(name, isBuilt));
    }
    var kept = SpecJson.withImage(spec, pin.get().reference());
    return pin.get().platforms().isEmpty()
        ? kept
        : SpecJson.withPlatforms(kept, pin.get().platforms());
  }

  /// Whether the service has the tag without a digest, and all of its tasks run this image.
  private boolean runsTag(Service service, String name, HostImage image) {
    return service.spec().taskTemplate().containerSpec().image().equals(name)
        && engine.context().get(TasksApi.ofStack(service.stack())).stream()
            .filter(task -> task.serviceId().equals(service.id()) && task.isLive())
            .map(task -> task.image().filter(it -> it.id().equals(image.id())).isPresent())
            .distinct()
            .toList()
            .equals(List.of(true));
  }
}
