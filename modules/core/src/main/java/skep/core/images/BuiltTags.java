package skep.core.images;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.model.PushedImage;

/// The life of the names that `skep up` gives to its builds. They go when no service, kept revision
/// or task names the image. Any other name stays, also one that an earlier release has stored.
public final class BuiltTags {
  /// Between its push and its deploy, `up` asks questions and sends files.
  private static final Duration DEPLOY_GRACE = Duration.ofHours(6);

  private BuiltTags() {}

  /// `image` after a push under its name.
  ///
  /// @param before the same image before the push
  /// @param isBuilt whether `up` has pushed it
  /// @param isRun whether a service has it already, so that no deploy will end a hold
  public static PushedImage pushed(
      PushedImage image,
      Optional<PushedImage> before,
      boolean isBuilt,
      boolean isRun,
      Instant now) {
    var name = image.name();
    var built = new ArrayList<>(before.map(PushedImage::builtTags).orElse(List.of()));
    boolean isLasting = before.filter(old -> old.hasTag(name)).isPresent() && !built.contains(name);
    built.remove(name);
    if (isBuilt && !isLasting) {
      built.add(name);
    }
    var held =
        isBuilt && !isRun
            ? Optional.of(now.plus(DEPLOY_GRACE))
            : before.flatMap(PushedImage::heldUntil);
    return image.withBuiltTags(built).withHeldUntil(held.filter(_ -> !built.isEmpty()));
  }

  /// `image` after a push that leaves its name to a deployment.
  ///
  /// @param isRun whether a service has it already, so that no deploy will end a hold
  public static PushedImage held(PushedImage image, boolean isRun, Instant now) {
    return isRun ? image : image.withHeldUntil(Optional.of(now.plus(DEPLOY_GRACE)));
  }

  /// Returns `image` without its build tags and its hold, once nothing refers to the image and the
  /// hold has expired.
  public static PushedImage expired(PushedImage image, NamedImages named, Instant now) {
    if (named.contains(image) || image.heldUntil().filter(now::isBefore).isPresent()) {
      return image;
    }
    return image
        .withHeldUntil(Optional.empty())
        .withBuilds(List.of())
        .withTags(image.tags().stream().filter(tag -> !image.builtTags().contains(tag)).toList());
  }
}
