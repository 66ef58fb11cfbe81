package skep.core.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.canary.Trials;
import skep.core.store.ClusterState;
import skep.core.volumes.SubpathBinds;
import skep.core.volumes.TypedMount;
import skep.model.Limits;
import skep.model.Node;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.TaskSpec;
import skep.spec.DataMounts;

/// Finds mounts of a part of a volume that lie inside a writable mount. While a node uses {@link
/// SubpathBinds}, both reach its host: the outer container can put a link in place of the part.
///
/// So such mounts are a privilege. Checking for links before the start would be a race, and `cp`
/// resolves the path again. Pinning the directory as Engine 26 does would need mounts in the
/// Engine's namespace, which the daemon's unit does not have.
final class NestedMounts {
  private final Optional<Node> oldNode;

  /// Of all services, and of tasks that may still have a running container.
  private final List<NamedMount> all = new ArrayList<>();

  /// @param source with its slot unexpanded
  private record NamedMount(TypedMount typed, String source) {
    boolean mayMean(String volume) {
      return source.contains("{{")
          ? Owners.pattern(source).matcher(volume).matches()
          : source.equals(volume);
    }
  }

  NestedMounts(ClusterState before, ClusterState after) {
    oldNode = before.nodes().values().stream().filter(SubpathBinds::areUsedOn).findFirst();
    if (oldNode.isPresent()) {
      for (var service : after.services().values()) {
        var specs = Trials.of(after, service).specsInUse();
        specs.forEach(spec -> all.addAll(mounts(spec.name(), spec.taskTemplate())));
      }
      before.all(Task.KIND).values().stream()
          .filter(task -> !task.state().isTerminal())
          .forEach(task -> all.addAll(mounts(task.serviceName(), task.spec())));
    }
  }

  private static List<NamedMount> mounts(String service, TaskSpec template) {
    return TypedMount.of(template.containerSpec()).stream()
        .filter(typed -> DataMounts.isNamedVolume(typed.mount()))
        .map(it -> new NamedMount(it, Owners.source(service, it.mount().source())))
        .toList();
  }

  List<Need> needs(ServiceSpec spec) {
    if (oldNode.isEmpty()) {
      return List.of();
    }
    var own = mounts(spec.name(), spec.taskTemplate());
    return Stream.concat(pairs(own, own), Stream.concat(pairs(own, all), pairs(all, own)))
        .distinct()
        .toList();
  }

  private Stream<Need> pairs(List<NamedMount> parts, List<NamedMount> writers) {
    return parts.stream()
        .map(NamedMount::typed)
        .filter(part -> !SubpathBinds.path(part).isEmpty())
        .flatMap(part ->
            writers.stream()
                .filter(writer -> writer.mayMean(part.mount().source()))
                .flatMap(writer -> SubpathBinds.replaceable(part, writer.typed()).stream())
                .map(path -> need(part.mount().source(), path)));
  }

  private Need need(String volume, String path) {
    return Need.privilege(
        "a mount of %s inside a writable mount of volume %s, which is unsafe until node %s has Docker Engine %d"
            .formatted(
                Limits.shortened(path),
                Limits.shortened(volume),
                oldNode.orElseThrow().name(),
                SubpathBinds.NATIVE_SINCE));
  }
}
