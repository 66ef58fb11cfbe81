package skep.ingress;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.VersionTasks;

/// The [HttpRoute#versions] of one table, from which the proxy chooses the task to ask for a
/// missing file. Any thread may call it.
public final class ServedVersions {
  private final HttpRoute route;
  private final List<Target> targets;

  /// @param targets the tasks of all versions
  ServedVersions(HttpRoute route, List<Target> targets) {
    this.route = route;
    this.targets = targets;
  }

  /// Returns a random task that runs another version than `first` and is still in the table. Among
  /// several versions, this method prefers one that gets ordinary requests. Otherwise it takes the
  /// oldest version, which got such requests until recently.
  public Optional<Target> otherThan(Target first) {
    var version =
        route.versions().stream()
            .map(VersionTasks::backends)
            .filter(tasks -> !contains(tasks, first))
            .min(Comparator.comparing(tasks -> Collections.disjoint(tasks, route.backends())))
            .orElse(List.of());
    var others = targets.stream().filter(it -> !it.isLeaving() && contains(version, it)).toList();
    return others.isEmpty()
        ? Optional.empty()
        : Optional.of(others.get(ThreadLocalRandom.current().nextInt(others.size())));
  }

  /// Whether shared caches must not store the responses of `task`, because it does not serve all
  /// visitors: it is a canary, is not admitted yet, or is leaving.
  public boolean isPrivate(Target task) {
    return !contains(route.backends(), task);
  }

  private static boolean contains(List<Backend> backends, Target task) {
    return backends.stream().anyMatch(backend -> backend.taskId().equals(task.taskId()));
  }
}
