package skep.project.image;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import skep.common.ServicesApi;
import skep.compose.StackSpecs;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.project.image.ImagePins.Resolve;
import skep.project.stack.SpecJson;
import skep.protocol.ImageRequests.ResolvedImage;
import skep.spec.ContainerOption;
import skep.text.ImageName;
import skep.text.Value;

/// Pins the images that `up` does not build. `--pull always` and `pull_policy: always` ask the
/// registry, even if a pushed image has the name. For other names it must respond.
public record RegistryImages(StackImages pushed, List<Service> deployed) {

  /// @param isByPolicy whether a service's `pull_policy` counts
  public static StackSpecs pinned(
      ImagePins pins, StackSpecs specs, Resolve resolve, boolean isByPolicy) {
    var context = pins.context();
    var always = new TreeMap<>(specs.services());
    always
        .values()
        .removeIf(service -> resolve != Resolve.PULL && !(isByPolicy && asksAlways(service)));
    var rest = new TreeMap<>(specs.services());
    rest.keySet().removeAll(always.keySet());
    var unmoved = EarlierImages.applied(context, specs.withServices(rest));
    var services = new TreeMap<>(pins.pinned(specs.withServices(always), Resolve.PULL).services());
    services.putAll(pins.pinned(unmoved, resolve).services());
    var pushed = new StackImages(context, specs.stack());
    if (!services.isEmpty() && !pushed.all().isEmpty()) {
      var images = new RegistryImages(pushed, context.get(ServicesApi.ofStack(specs.stack())));
      specs
          .services()
          .forEach((name, given) ->
              services.computeIfPresent(
                  name,
                  (_, spec) ->
                      images.chosen(name, SpecJson.image(given), spec, always.containsKey(name))));
    }
    return specs.withServices(services);
  }

  private static boolean asksAlways(Value service) {
    return SpecJson.container(service)
        .options()
        .get(ContainerOption.PULL_POLICY)
        .text()
        .equals("always");
  }

  /// @param image as the files name it
  private Value chosen(String service, String image, Value spec, boolean asks) {
    var hiding = pushed.find(image);
    if (hiding.isEmpty() || isGenerated(image, service)) {
      return spec;
    }
    var id = hiding.get().id();
    var earlier = earlierChoice(service, image, id);
    var found =
        asks
            ? ask(image, SpecJson.login(spec), earlier.isPresent())
            : Optional.<ResolvedImage>empty();
    return found
        .or(() -> earlier)
        .map(registry ->
            SpecJson.withLabel(
                ImageResolver.pinnedTo(spec, registry), ComposeLabels.REPLACES_IMAGE, id))
        .orElse(spec);
  }

  /// A build without `image:` is called PROJECT-SERVICE. Docker Hub's image of that name is
  /// another.
  private static boolean isGenerated(String image, String service) {
    return image.replace('_', '-').equals(service.toLowerCase(Locale.ROOT).replaceAll("[._]", "-"));
  }

  /// A pushed name may exist in no registry, so a failed lookup is only a warning, unless the
  /// service already runs the registry's image (`hasEarlier`).
  private Optional<ResolvedImage> ask(String image, String login, boolean hasEarlier) {
    var context = pushed.context();
    var response = ImageResolver.ofRegistry(context, image, login);
    if (response.filter(found -> !found.digest().isEmpty()).isPresent()) {
      return response;
    }
    var reason =
        response
            .map(ResolvedImage::error)
            .filter(error -> !error.isEmpty())
            .orElse("no registry was asked");
    if (hasEarlier) {
      throw ImageResolver.cannotPull(image, reason);
    }
    context.warn(
        "warning: %s is not pulled, and stays the pushed image: %s".formatted(image, reason));
    return Optional.empty();
  }

  /// The registry's image that this service runs in place of the pushed one. A service that is new
  /// to the name follows the others of its project.
  private Optional<ResolvedImage> earlierChoice(String service, String image, String pushedId) {
    var users =
        deployed.stream()
            .map(Service::spec)
            .filter(spec -> ImageName.isPinned(imageOf(spec), image))
            .toList();
    var own = users.stream().filter(spec -> spec.name().equals(service)).toList();
    return (own.isEmpty() ? users : own)
        .stream()
            .filter(spec -> pushedId.equals(spec.labels().get(ComposeLabels.REPLACES_IMAGE)))
            .map(spec ->
                new ResolvedImage(
                    image,
                    imageOf(spec).substring(image.length() + 1),
                    spec.taskTemplate().placement().platforms(),
                    false,
                    ""))
            .findFirst();
  }

  private static String imageOf(ServiceSpec spec) {
    return spec.taskTemplate().containerSpec().image();
  }
}
