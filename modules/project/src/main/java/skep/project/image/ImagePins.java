package skep.project.image;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.compose.StackSpecs;
import skep.core.images.HostPins;
import skep.project.stack.SpecJson;
import skep.text.ImageName;
import skep.text.Value;

/// Pins the images of a stack to the digests that their registries name.
///
/// @param sendsLogins whether the specs get the user's registry logins
/// @param unresolvedFlag the command's flag that asks no registry, for a hint
public record ImagePins(PlanContext context, boolean sendsLogins, String unresolvedFlag) {

  /// For which images registries are asked for a digest.
  public enum Resolve {
    ALWAYS,
    /// All, and a failed lookup ends the command, as a failed pull does in Compose.
    PULL,
    /// Those that the stack does not run yet.
    CHANGED,
    NEVER
  }

  public static ImagePins ofProject(PlanContext context, boolean sendsLogins) {
    return new ImagePins(context, sendsLogins, "--pull never");
  }

  public StackSpecs pinned(StackSpecs specs, Resolve resolve) {
    var services = new TreeMap<>(specs.services());
    var logins = new TreeMap<String, String>();
    if (sendsLogins) {
      services.replaceAll((_, service) -> withCredentials(service, logins));
    }
    var images = new TreeSet<String>();
    if (resolve != Resolve.NEVER) {
      services.values().forEach(service -> images.add(SpecJson.image(service)));
    }
    if (resolve == Resolve.CHANGED) {
      currentImages(specs.stack()).forEach(image -> images.remove(ImageName.withoutDigest(image)));
    }
    // The leader pins a stack's own builds, but not those of other stacks.
    var pushed = new StackImages(context, specs.stack());
    var all = services.values().stream().map(SpecJson::image);
    all.filter(image -> pushed.lender(image).isPresent()).forEach(images::add);
    var resolver = new ImageResolver(pushed, images, logins, unresolvedFlag);
    if (resolve == Resolve.PULL) {
      resolver.refuseFailed();
    } else {
      resolver.warnOfFailed(context, () -> currentImages(specs.stack()));
    }
    services.replaceAll((_, service) -> resolver.pinned(service));
    return specs.withServices(services);
  }

  private List<String> currentImages(String stack) {
    return context.get(ServicesApi.ofStack(stack)).stream()
        .map(service -> service.spec().taskTemplate().containerSpec().image())
        .filter(image -> !HostPins.isOne(image))
        .toList();
  }

  /// @param logins those found so far, by registry
  private Value withCredentials(Value service, Map<String, String> logins) {
    var image = SpecJson.image(service);
    return SpecJson.withLogin(
        service,
        logins.computeIfAbsent(
            RegistryAuth.registry(image), _ -> RegistryAuth.of(image, context.environment())));
  }
}
