package skep.core.images;

import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.revisions.Releases;
import skep.core.revisions.RevisionHistory;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.model.PushedImage;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.TaskSpec;
import skep.text.ImageName;

/// The images that the swarm names. No node removes a pushed one of them, nor a pulled one that is
/// [required][#required].
///
/// @param keys each image's digest if it is pinned, else its complete name
/// @param pushedIds of the pushed ones among them
public record NamedImages(SortedSet<String> keys, SortedSet<String> pushedIds) {

  /// Those of every spec from which a container was or may be created.
  public static NamedImages of(ClusterState state) {
    return of(
        state.services().values().stream().flatMap(service -> Revisions.specs(state, service)),
        state.tasks().values().stream());
  }

  /// Those that a task or a rollback must find without a registry. The others are merely retained.
  public static NamedImages required(ClusterState state) {
    var targets =
        state.services().values().stream()
            .filter(service -> Revisions.lastStored(state, service).isPresent())
            .map(Service::stack)
            .filter(stack -> !stack.isEmpty())
            .distinct()
            .flatMap(stack -> rollbackTargets(state, stack));
    return of(
        Stream.concat(state.services().values().stream().flatMap(Revisions::ownSpecs), targets),
        state.tasks().values().stream().filter(task -> !task.state().isTerminal()));
  }

  /// The specs of the revision to which `skep rollback` returns.
  private static Stream<ServiceSpec> rollbackTargets(ClusterState state, String stack) {
    var history = RevisionHistory.ofStack(state, stack);
    return new Releases(history)
        .rollbackTarget().stream()
            .flatMap(number ->
                history.members().stream().flatMap(member -> history.at(member, number).stream()))
            .map(ServiceRevision::spec);
  }

  private static NamedImages of(Stream<ServiceSpec> specs, Stream<Task> tasks) {
    var named = new NamedImages(new TreeSet<>(), new TreeSet<>());
    Stream.concat(specs.map(ServiceSpec::taskTemplate), tasks.map(Task::spec))
        .flatMap(NamedImages::images)
        .distinct()
        .forEach(image -> {
          named.keys.add(key(image));
          PushedImage.idIn(image).ifPresent(id -> named.pushedIds.add(id));
        });
    return named;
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
