package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.text.ImageName;

/// The image that a task's container was created from, see [Task#image] (skep's own).
///
/// @param id on the task's node, `sha256:...`
/// @param digests under which its registry knows it; none for an image that was built or loaded on
///   the node, or if the task's spec has a digest
/// @param pullError why the node used its cached image without knowing that it is current; empty if
///   it did not
@Json
public record TaskImage(
    @Json.Property("ID") String id,
    @Json.Property("Digests") List<String> digests,
    @Json.Property("PullError") String pullError) {
  private static final int DIGESTS_MAX = 4;

  public TaskImage {
    id = Limits.shortened(Fields.text(id), Limits.TASK_TEXT_MAX);
    digests =
        Fields.list(digests).stream()
            .limit(DIGESTS_MAX)
            .map(digest -> Limits.shortened(digest, Limits.TASK_TEXT_MAX))
            .toList();
    pullError = Limits.shortened(Fields.text(pullError), Limits.TASK_TEXT_MAX);
  }

  /// The first digits of an image's id, as `docker images` shows them.
  public static String shortId(String id) {
    return id.replaceFirst("^sha256:(.{12}).*", "$1");
  }

  /// Whether `image` is `tagged` with a digest of this image.
  public boolean isPinnedBy(String image, String tagged) {
    return ImageName.isPinned(image, tagged)
        && digests.contains(image.substring(tagged.length() + 1));
  }
}
