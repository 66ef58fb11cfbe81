package skep.project.image;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.common.PlanContext;
import skep.compose.StackSpecs;
import skep.model.PushedImage;
import skep.model.Service;
import skep.project.stack.SpecJson;
import skep.project.stack.Stacks;
import skep.text.ImageName;
import skep.text.Value;

/// Gives a tag that the stack already runs its digest, without a registry. Nodes have pulled that
/// digest and do not know the tag, so a task with the bare tag would need the registry.
public final class RunningDigests {
  private RunningDigests() {}

  /// Pins the services that are new to their tags. The leader keeps the digests of the others.
  ///
  /// @param isCreated whether the service with this name is created although it is deployed: as the
  ///   job of a one-off command, or after its removal
  public static StackSpecs applied(
      PlanContext context, StackSpecs specs, List<Service> deployed, Predicate<String> isCreated) {
    var services = new TreeMap<>(specs.services());
    services.replaceAll((name, spec) -> {
      var tagged = SpecJson.image(spec);
      var model =
          deployed.stream()
              .filter(service -> Stacks.runs(service, tagged))
              .min(Comparator.comparing(service -> !service.name().equals(name)));
      if (model.isEmpty() || (model.get().name().equals(name) && !isCreated.test(name))) {
        return spec;
      }
      return pinned(context, spec, model.get(), specs);
    });
    return specs.withServices(services);
  }

  /// The leader pins a pushed name. If this deployment gives `model` a newer digest, that counts.
  private static Value pinned(PlanContext context, Value spec, Service model, StackSpecs specs) {
    var tagged = SpecJson.image(spec);
    var template = model.spec().taskTemplate();
    var image =
        Optional.ofNullable(specs.services().get(model.name()))
            .map(SpecJson::image)
            .filter(next -> ImageName.isPinned(next, tagged))
            .orElse(template.containerSpec().image());
    if (!ImageName.isPinned(image, tagged)
        || PushedImage.idIn(image).isPresent()
        || new StackImages(context, specs.stack()).has(tagged)) {
      return spec;
    }
    return SpecJson.withPlatforms(
        SpecJson.withImage(spec, image), template.placement().platforms());
  }
}
