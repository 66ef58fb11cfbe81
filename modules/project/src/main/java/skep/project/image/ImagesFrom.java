package skep.project.image;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.common.StacksApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.StackSpecs;
import skep.core.images.HostPins;
import skep.health.ServiceHealth;
import skep.model.ComposeLabels;
import skep.model.PushedImage;
import skep.model.Service;
import skep.project.image.ImagePins.Resolve;
import skep.project.stack.SpecJson;
import skep.protocol.RevisionInfo;
import skep.text.ImageName;
import skep.text.Value;

/// `up --images-from`: gives a project the images that another stack runs.
public final class ImagesFrom {

  private ImagesFrom() {}

  /// The project's specs with the other stack's images.
  ///
  /// @param deployed the services that the project has now
  /// @param check receives the release whose images are taken, and may refuse it
  /// @param named receives the references whose names the deployment has to move
  public static StackSpecs pinned(
      ImagePins pins,
      String source,
      ComposeApp app,
      List<Service> deployed,
      Consumer<RevisionInfo> check,
      Consumer<String> named) {
    var context = pins.context();
    if (source.isEmpty() || source.equals(app.name())) {
      throw UserError.usage(
          "--images-from needs another stack than " + app.name(), "`skep stack ls` lists them");
    }
    var tested = tested(context, source, app);
    lastRelease(context, source).ifPresent(check);
    var pushed = new StackImages(context, source).all();
    var services = new TreeMap<>(app.specs().services());
    tested.forEach((name, image) -> {
      var spec = services.getOrDefault(name, Value.noFields());
      var own = SpecJson.image(spec);
      var reference = image.reference();
      if (HostPins.isOne(reference)) {
        throw new UserError(
            Exit.FAILED,
            "%s runs in place, and only its host has its image".formatted(image.health().name()),
            "release from a movable project, or give the image to a registry; nothing was changed");
      }
      var id = PushedImage.idIn(reference);
      var stored = pushed.stream().filter(it -> id.equals(Optional.of(it.id()))).findFirst();
      if (stored.filter(it -> StackImages.digest(it).isEmpty()).isPresent()) {
        throw new UserError(
            Exit.FAILED,
            "only a deployer of %s may take its images; nothing was changed".formatted(source),
            "release with a key for both projects, or as an administrator");
      }
      var built = stored.filter(_ -> isBuilt(app, own));
      if (built.isPresent()) {
        reference = own + "@" + built.get().digest();
        named.accept(reference);
        Optional.ofNullable(app.builds().get(name))
            .flatMap(it -> BuildArguments.warning(built.get(), it, image.health().name()))
            .ifPresent(context::warn);
      }
      var released = withImage(spec, reference, image.health().service());
      services.put(
          name, reference.contains("@") ? released : withTag(context, released, image, deployed));
      context.line(
          "%s gets the image of %s: %s".formatted(name, image.health().name(), image.reference()));
    });
    return pins.pinned(app.specs().withServices(services), Resolve.NEVER);
  }

  /// Empty if the managers keep no revisions, or the user may not read them.
  private static Optional<RevisionInfo> lastRelease(PlanContext context, String source) {
    try {
      return context.get(StacksApi.revisions(source)).reversed().stream().findFirst();
    } catch (ApiException e) {
      if (e.status() == 404 || e.status() == 403) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /// By the name of the project's service.
  private static Map<String, TestedImage> tested(
      PlanContext context, String source, ComposeApp app) {
    var services = context.get(ServicesApi.ofStack(source));
    if (services.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          source + " is not deployed, so it has no images",
          "deploy it with `skep up -p %s`, or see `skep stack ls`".formatted(source));
    }
    var tasks = context.get(TasksApi.ofStack(source));
    var nodes = context.get(NodesApi.list());
    var tested = new TreeMap<String, TestedImage>();
    var faults = new ArrayList<String>();
    for (var name : app.specs().services().keySet()) {
      var twin = source + name.substring(app.name().length());
      var service = services.stream().filter(each -> each.name().equals(twin)).findFirst();
      if (service.isEmpty()) {
        faults.add("there is no service " + twin);
        continue;
      }
      var own = tasks.stream().filter(task -> task.serviceId().equals(service.get().id())).toList();
      var image = new TestedImage(ServiceHealth.of(service.get(), own, nodes, context.now()));
      image.fault().ifPresent(fault -> faults.add(twin + " " + fault));
      tested.put(name, image);
    }
    if (!faults.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "%s cannot be released; nothing was changed:\n  %s"
              .formatted(source, String.join("\n  ", faults)),
          "see `skep stack ps %1$s`, and deploy %1$s again; or name only the other services, with --no-deps"
              .formatted(source));
    }
    return tested;
  }

  private static boolean isBuilt(ComposeApp app, String image) {
    return app.builds().values().stream()
        .anyMatch(build -> ImageName.complete(build.image()).equals(image));
  }

  private static Value withImage(Value spec, String reference, Service twin) {
    var released = SpecJson.withImage(spec, reference);
    var replaced = twin.labels().get(ComposeLabels.REPLACES_IMAGE);
    if (replaced != null) {
      released = SpecJson.withLabel(released, ComposeLabels.REPLACES_IMAGE, replaced);
    }
    var platforms = twin.spec().taskTemplate().placement().platforms();
    return platforms.isEmpty() ? released : SpecJson.withPlatforms(released, platforms);
  }

  /// An image that was loaded on the nodes has no digest, and its id differs between Docker's two
  /// image stores. Tasks that run another image under the tag are replaced.
  private static Value withTag(
      PlanContext context, Value spec, TestedImage image, List<Service> deployed) {
    context.warn(
        "warning: %1$s has no digest, so each node uses its own image of that name; `skep image push %1$s` pins it"
            .formatted(image.reference()));
    var name = SpecJson.read(spec).name();
    for (var old : deployed) {
      if (old.name().equals(name)
          && old.schedule().isEmpty()
          && image.differsFrom(
              context.get(TasksApi.ofStack(old.stack())).stream()
                  .filter(task -> task.serviceId().equals(old.id()))
                  .toList())) {
        return SpecJson.restarted(spec, old.spec());
      }
    }
    return spec;
  }
}
