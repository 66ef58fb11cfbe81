package skep.project.image;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import skep.common.Exit;
import skep.common.ImagesApi;
import skep.common.PlanContext;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeBuild;
import skep.compose.StackSpecs;
import skep.model.PushedImage;
import skep.model.Service;
import skep.project.stack.SpecJson;
import skep.text.Failures;
import skep.text.ImageName;
import skep.text.Value;

/// Finds out which images of a Compose project have to be built or sent. Used for one run.
public final class ProjectImages {
  private final PlanContext context;
  private final Optional<String> node;
  private final boolean isQuiet;

  /// The pinned references of the images that this run has pushed, by name.
  private final Map<String, String> pushed = new TreeMap<>();

  private Map<String, ComposeBuild> lastBuilds = Map.of();

  /// The specs with the images that exist, and the work that gives the others.
  public record ImagePlan(StackSpecs specs, Optional<ImageBuild> build) {}

  /// @param node the node whose Engine builds, in place of this machine's
  /// @param isQuiet whether the builder's output is shown only when it fails, even on a terminal
  public ProjectImages(PlanContext context, Optional<String> node, boolean isQuiet) {
    this.context = context;
    this.node = node;
    this.isQuiet = isQuiet;
  }

  /// Takes the result of [ImageBuild#run].
  public void add(Map<String, String> references) {
    pushed.putAll(references);
  }

  /// The references of the images that this run has pushed.
  public Collection<String> pushed() {
    return pushed.values();
  }

  public boolean hasPushed(ImageBuild build) {
    return pushed.keySet().containsAll(build.names());
  }

  /// The specs with the images that this run has pushed.
  public StackSpecs withPushed(StackSpecs specs) {
    var services = new TreeMap<>(specs.services());
    pushed.forEach((name, reference) -> pin(services, name, reference));
    return specs.withServices(services);
  }

  /// A run builds each image once, unless its definition changes or the swarm loses it.
  ///
  /// @param reuses whether an earlier build will do for a service
  /// @param others pins the images that are not built
  public ImagePlan plan(
      ComposeApp app,
      List<Service> deployed,
      Predicate<String> reuses,
      UnaryOperator<StackSpecs> others) {
    var open = new TreeSet<>(BuildGraph.of(app).builds().keySet());
    var services = pinnedExcept(open, app.specs(), others);
    if (!app.builds().equals(lastBuilds)) {
      lastBuilds = app.builds();
      pushed.clear();
    }
    var local = new TreeMap<String, String>();
    var images = new StackImages(context, app.name());
    for (var name : namesOf(app, reuses)) {
      images
          .lastBuild(name, deployed)
          .filter(_ -> !pushed.containsKey(name) && open.remove(name))
          .ifPresent(reference -> pin(services, name, reference));
      // If the swarm has the name, this machine's image may be the build of another copy of the
      // project, and is not reused.
      if (!images.isTaken(name)) {
        local.put(name, "");
      }
    }
    if (!pushed.isEmpty()) {
      var swarm = SwarmImages.read(context);
      // An image can be removed from the swarm between its push and the deployment.
      for (var known : new TreeMap<>(pushed).entrySet()) {
        if (PushedImage.idIn(known.getValue()).flatMap(swarm::find).isEmpty()) {
          pushed.remove(known.getKey());
          local.put(known.getKey(), known.getValue());
        }
      }
    }
    open.removeAll(pushed.keySet());
    var build = new ImageBuild(app, open, local, true, node, isQuiet);
    return new ImagePlan(
        app.specs().withServices(services), Optional.of(build).filter(_ -> !open.isEmpty()));
  }

  /// The complete names of the images that these services build.
  private static Set<String> namesOf(ComposeApp app, Predicate<String> services) {
    var names = new TreeSet<String>();
    app.builds().entrySet().stream()
        .filter(build -> services.test(build.getKey()))
        .forEach(build -> names.add(ImageName.complete(build.getValue().image())));
    return names;
  }

  /// Removes the name of a stack's built image in the swarm and on this machine.
  public static void remove(ProjectContext context, String stack, String image) {
    var name = ImageName.complete(image);
    // Do not remove an image that only other stacks have built.
    var images = new StackImages(context, stack);
    if (images.has(name) && images.lender(name).isEmpty()) {
      context.send(ImagesApi.removeBuild(name, stack));
    }
    try (var docker = new DockerCli(context)) {
      if (docker.hasImage(name)) {
        var removal = docker.run("image", "rm", name);
        context.warn(
            removal.isOk()
                ? "Removing image " + name
                : "warning: %s stays on this machine: %s"
                    .formatted(name, removal.output().strip()));
      }
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED, "cannot remove %s: %s".formatted(name, Failures.message(e)), "");
    }
  }

  /// The plan for `--no-build`. An earlier build that the swarm no longer has, as after `down`, is
  /// sent from this machine, unless its name can mean a registry's image.
  ///
  /// @param deployed the services that the stack has now; they keep their images
  /// @param pulls whether `--pull always` asks the registries for images
  public ImagePlan withoutBuilding(
      ComposeApp app, List<Service> deployed, boolean pulls, UnaryOperator<StackSpecs> others) {
    var images = new StackImages(context, app.name());
    var lost = new TreeSet<>(namesOf(app, _ -> true));
    lost.removeIf(name -> name.contains("/"));
    for (var service : deployed) {
      var image = service.spec().taskTemplate().containerSpec().image();
      lost.remove(ImageName.complete(ImageName.withoutDigest(image)));
    }
    if (!lost.isEmpty()) {
      var _ = SwarmImages.read(context); // It refuses managers that know no pushed images.
    }
    lost.removeIf(name -> images.has(name) || !isOnThisMachine(app.name(), name));
    var services = new TreeMap<>(app.specs().services());
    for (var name : namesOf(app, _ -> true)) {
      var last = images.lastBuild(name, deployed);
      var other = images.lender(name).filter(_ -> last.isEmpty() && !pulls);
      if (other.isPresent()) {
        throw new UserError(
            Exit.CONFLICT,
            "%s has no build of %s, and %s has; nothing was changed"
                .formatted(app.name(), name, other.get()),
            "leave out --no-build, take that build with --images-from, or a registry's with --pull always");
      }
      // If the swarm records no build of this name for the project, keep the deployed image.
      if (images.find(name).filter(image -> image.isBuildOf(app.name(), name)).isEmpty()) {
        last.ifPresent(own -> pin(services, name, own));
      }
    }
    var pinned = pinnedExcept(lost, app.specs().withServices(services), others);
    var send = new ImageBuild(app, lost, new TreeMap<>(), false, Optional.empty(), isQuiet);
    return new ImagePlan(
        app.specs().withServices(pinned), Optional.of(send).filter(_ -> !lost.isEmpty()));
  }

  /// @throws UserError if this machine's image of that name is another project's build
  private boolean isOnThisMachine(String stack, String name) {
    var image = DockerCli.inspect(context, name);
    if (image.isPresent() && !image.get().suits(stack)) {
      throw new UserError(
          Exit.CONFLICT,
          "%s has no build of %s, and the one on this machine was built for %s; nothing was changed"
              .formatted(stack, name, image.get().builtFor()),
          "leave out --no-build, or first run `skep image push %s`".formatted(name));
    }
    return image.isPresent();
  }

  private static SortedMap<String, Value> pinnedExcept(
      Set<String> images, StackSpecs specs, UnaryOperator<StackSpecs> others) {
    var rest = new TreeMap<>(specs.services());
    rest.values().removeIf(service -> images.contains(imageOf(service)));
    var services = new TreeMap<>(specs.services());
    services.putAll(others.apply(specs.withServices(rest)).services());
    return services;
  }

  private static void pin(Map<String, Value> services, String name, String reference) {
    services.replaceAll((_, service) ->
        imageOf(service).equals(name) ? SpecJson.withImage(service, reference) : service);
  }

  private static String imageOf(Value service) {
    return ImageName.complete(SpecJson.image(service));
  }
}
