package skep.project.image;

import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.common.PlanContext;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.StacksApi;
import skep.compose.StackSpecs;
import skep.model.ComposeLabels;
import skep.model.KeptImages.KeptImage;
import skep.model.PushedImage;
import skep.project.stack.SpecJson;
import skep.text.ImageName;
import skep.text.Value;

/// The [KeptImages] of a project: what its services ran before `down` or `rm`.
public final class EarlierImages {

  private EarlierImages() {}

  /// Pins the services that are not deployed to what they ran, if their tags are the same.
  static StackSpecs applied(PlanContext context, StackSpecs specs) {
    var absent = new TreeSet<>(specs.services().keySet());
    if (!absent.isEmpty()) {
      context
          .get(ServicesApi.ofStack(specs.stack()))
          .forEach(service -> absent.remove(service.name()));
    }
    if (absent.isEmpty()) {
      return specs;
    }
    var services = new TreeMap<>(specs.services());
    var images = new StackImages(context, specs.stack());
    for (var kept : context.get(StacksApi.keptImages(specs.stack()))) {
      if (absent.contains(kept.service())) {
        services.computeIfPresent(kept.service(), (_, spec) -> pinned(images, spec, kept));
      }
    }
    return specs.withServices(services);
  }

  /// An image that was pushed under the name meanwhile wins, as it does for a deployed service.
  private static Value pinned(StackImages images, Value spec, KeptImage kept) {
    var tagged = SpecJson.image(spec);
    if (!ImageName.isPinned(kept.image(), tagged)) {
      return spec;
    }
    var pushed = images.find(tagged).map(PushedImage::id);
    var pinned = SpecJson.withPlatforms(SpecJson.withImage(spec, kept.image()), kept.platforms());
    if (pushed.isEmpty()) {
      return pinned;
    }
    return pushed.equals(kept.replaces())
        ? SpecJson.withLabel(pinned, ComposeLabels.REPLACES_IMAGE, pushed.get())
        : spec;
  }

  /// Whether a digest of this tag is kept for the service.
  public static boolean has(PlanContext context, String stack, String service, String tagged) {
    return context.get(StacksApi.keptImages(stack)).stream()
        .anyMatch(
            kept -> kept.service().equals(service) && ImageName.isPinned(kept.image(), tagged));
  }

  /// Lets the next `up` ask the registries again.
  ///
  /// @param isMeant tests the name of a service
  public static void forget(ProjectContext context, String stack, Predicate<String> isMeant) {
    var kept = context.get(StacksApi.keptImages(stack));
    var names = kept.stream().map(KeptImage::service).filter(isMeant).toList();
    if (!names.isEmpty()) {
      context.send(StacksApi.forgetImages(stack, names));
    }
  }
}
