package skep.project.image;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.common.Exit;
import skep.common.ImagesApi;
import skep.common.PlanContext;
import skep.common.UserError;
import skep.core.access.Owners;
import skep.model.StatusTexts;
import skep.project.stack.SpecJson;
import skep.protocol.ImageRequests.ResolvedImage;
import skep.protocol.ImageRequests.TaggedImage;
import skep.text.ImageName;
import skep.text.Value;

/// Resolves the tags of images to digests, so that all tasks of a service run the same image. The
/// node that is asked has its Docker Engine ask the registries. When a registry gives no response,
/// the caller refuses or warns; a service then keeps its digest for the tag, or uses the tag.
public final class ImageResolver {

  private final Map<String, ResolvedImage> resolved = new TreeMap<>();

  /// Asks for all of `images` at once.
  ///
  /// @param logins of `--with-registry-auth`, by registry
  /// @param unresolvedFlag the command's flag that asks no registry, for a hint
  /// @throws UserError when a registry says that there is no such image
  public ImageResolver(
      StackImages pushed,
      Collection<String> images,
      Map<String, String> logins,
      String unresolvedFlag) {
    var context = pushed.context();
    var questions = new ArrayList<TaggedImage>();
    for (var image : new TreeSet<>(images)) {
      var built = pushed.find(image).filter(found -> !found.hasTag(image));
      if (built.isPresent()) {
        var digest = StackImages.digest(built.get());
        resolved.put(image, new ResolvedImage(image, digest, built.get().platforms(), false, ""));
        pushed
            .lender(image)
            .ifPresent(it -> context.warn("note: %s is the build of %s".formatted(image, it)));
      } else if (!image.contains("@")) {
        var login = logins.get(RegistryAuth.registry(image));
        questions.add(new TaggedImage(image, login == null ? credentials(context, image) : login));
      }
    }
    if (!questions.isEmpty()) {
      context
          .get(ImagesApi.resolve(questions, false))
          .forEach(response -> resolved.put(response.image(), response));
    }
    refuseInvalid();
    refuseMissing(unresolvedFlag);
  }

  /// The spec of a service with the digest of its image.
  public Value pinned(Value spec) {
    var response = resolved.get(SpecJson.image(spec));
    return response == null || response.digest().isEmpty() ? spec : pinnedTo(spec, response);
  }

  /// @param response has a digest
  public static Value pinnedTo(Value spec, ResolvedImage response) {
    var pinned = SpecJson.withImage(spec, response.image() + "@" + response.digest());
    return SpecJson.withPlatforms(pinned, response.platforms());
  }

  /// The service's image is the only one.
  ///
  /// @param current its image before the change; none for a new service
  public static Value pinned(PlanContext context, Value spec, String... current) {
    var image = SpecJson.image(spec);
    var login = SpecJson.login(spec);
    Map<String, String> logins =
        login.isEmpty() ? Map.of() : Map.of(RegistryAuth.registry(image), login);
    var pushed = new StackImages(context, Owners.stackOf(SpecJson.read(spec)));
    var resolver = new ImageResolver(pushed, List.of(image), logins, "--no-resolve-image");
    resolver.warnOfFailed(context, () -> List.of(current));
    return resolver.pinned(spec);
  }

  /// The spec for `service update --image`. Naming the service's tag again asks for what it means
  /// now, also without resolving: a service with a digest gets the current one, and the tasks of a
  /// service without one are replaced, so that their nodes pull.
  ///
  /// @param before the service's spec
  public static Value updated(PlanContext context, Value before, Value spec, boolean resolves) {
    var current = SpecJson.image(before);
    var image = SpecJson.image(spec);
    if (resolves || ImageName.isPinned(current, image)) {
      return pinned(context, spec, current);
    }
    return image.equals(current) && !image.contains("@") ? SpecJson.restarted(spec) : spec;
  }

  /// What the registry says of a service's image, even if a pushed image has its name.
  ///
  /// @param login of `--with-registry-auth`; empty: none
  public static Optional<ResolvedImage> ofRegistry(
      PlanContext context, String image, String login) {
    var question = new TaggedImage(image, login.isEmpty() ? credentials(context, image) : login);
    return context.get(ImagesApi.resolve(List.of(question), true)).stream().findFirst();
  }

  /// Asks no credential helper: it may want a passphrase, and most images need no login.
  private static String credentials(PlanContext context, String image) {
    try {
      return RegistryAuth.inFile(image, context.environment());
    } catch (UserError _) {
      return "";
    }
  }

  /// What can be no image's name, such as one in capitals.
  private void refuseInvalid() {
    for (var response : resolved.values()) {
      if (StatusTexts.isInvalidImageName(response.error())) {
        throw UserError.usage(
            response.error(),
            "given: %s; did you mean %s?"
                .formatted(response.image(), response.image().toLowerCase(Locale.ROOT)));
      }
    }
  }

  private void refuseMissing(String unresolvedFlag) {
    var missing = resolved.values().stream().filter(ResolvedImage::isMissing).toList();
    if (!missing.isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "No such image: "
              + String.join(", ", missing.stream().map(ResolvedImage::image).toList()),
          "the registry says: %s; nothing was changed. Send an image of this machine with"
                  .formatted(missing.getFirst().error())
              + " `skep image push %s`. For one that only the nodes have, use %s"
                  .formatted(missing.getFirst().image(), unresolvedFlag));
    }
  }

  private List<ResolvedImage> failed() {
    return resolved.values().stream().filter(response -> !response.error().isEmpty()).toList();
  }

  /// @throws UserError if a registry could not be asked
  void refuseFailed() {
    var failed = failed();
    if (!failed.isEmpty()) {
      throw cannotPull(failed.getFirst().image(), failed.getFirst().error());
    }
  }

  static UserError cannotPull(String image, String reason) {
    return new UserError(
        Exit.FAILED,
        "cannot pull %s: %s".formatted(image, reason),
        "nothing was changed. `skep up --pull missing` deploys the images that the project has");
  }

  /// Prints one line for all images with the same reason.
  ///
  /// @param current the images of the services before the change; called only if a registry fails
  void warnOfFailed(PlanContext context, Supplier<List<String>> current) {
    var failed = failed();
    var known = new TreeSet<>(failed.isEmpty() ? List.<String>of() : current.get());
    var reasons = new TreeMap<String, List<String>>();
    for (var response : failed) {
      var kept =
          known.stream().filter(image -> ImageName.isPinned(image, response.image())).toList();
      kept.forEach(image -> context.warn(response.keeps(image)));
      if (kept.isEmpty()) {
        reasons.computeIfAbsent(response.error(), _ -> new ArrayList<>()).add(response.image());
      }
    }
    reasons.forEach((reason, images) ->
        context.warn(
            "nodes use the tag of %s, without a digest: %s"
                .formatted(String.join(", ", images), reason)));
  }
}
