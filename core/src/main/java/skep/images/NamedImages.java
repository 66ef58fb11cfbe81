package skep.images;

import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.model.PushedImage;
import skep.model.ServiceSpec;
import skep.model.TaskSpec;
import skep.revisions.Revisions;
import skep.store.ClusterState;
import skep.text.ImageName;

/// The images that the swarm names. No node removes them.
///
/// @param keys each image's digest if it is pinned, else its complete name
/// @param pushedIds of the pushed ones among them
public record NamedImages(SortedSet<String> keys, SortedSet<String> pushedIds) {

  public static NamedImages of(ClusterState state) {
    var named = new NamedImages(new TreeSet<>(), new TreeSet<>());
    specs(state)
        .flatMap(NamedImages::images)
        .distinct()
        .forEach(
            image -> {
              named.keys.add(key(image));
              PushedImage.idIn(image).ifPresent(id -> named.pushedIds.add(id));
            });
    return named;
  }

  /// Every spec from which a container was or may be created.
  private static Stream<TaskSpec> specs(ClusterState state) {
    var revisions =
        state.services().values().stream()
            .flatMap(service -> Revisions.specs(state, service))
            .map(ServiceSpec::taskTemplate);
    return Stream.concat(revisions, state.tasks().values().stream().map(task -> task.spec()));
  }

  private static Stream<String> images(TaskSpec spec) {
    var mounted =
        spec.containerSpec().mounts().stream()
            .filter(mount -> mount.type().equals("image"))
            .map(mount -> mount.source());
    return Stream.concat(Stream.of(spec.containerSpec().image()), mounted);
  }

  private static String key(String image) {
    return ImageName.digest(image)
        .map(digest -> "@" + digest)
        .orElseGet(() -> ImageName.complete(image));
  }

  /// @param image a tag or a digest reference, in any spelling
  public boolean contains(String image) {
    return keys.contains(key(image));
  }

  public boolean contains(PushedImage image) {
    return pushedIds.contains(image.id());
  }
}
