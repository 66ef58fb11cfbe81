package skep.core.urls;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.ingress.table.IngressTable.Backend;

/// The state of a release at one moment, as far as the checks of its URLs depend on it.
///
/// @param changed names of the services that the release changes
/// @param compared names of the services whose visitors are counted
/// @param requiredUrls names of the URLs that have to work, even if they do not now
/// @param oldTasks ids of the serving tasks that the release replaces, in all its services
/// @param observedAt the end of the observation, after which a working URL is probed less often
public record Surroundings(
    ReleaseStage stage,
    TaskCoverage coverage,
    List<String> changed,
    Collection<String> compared,
    Collection<String> requiredUrls,
    Collection<String> oldTasks,
    Instant observedAt) {

  /// How far the release has come.
  public enum ReleaseStage {
    /// It has neither started nor stopped a task yet.
    UNTOUCHED,
    ROLLING,
    /// Only the new version serves.
    ROLLED_OUT
  }

  /// Whether the services of the release and their dependencies have tasks.
  public enum TaskCoverage {
    READY,
    /// A service of the release awaits its first new task.
    STARTING,
    /// A service of the release has no task yet, a dependency is down, or a host of the project is
    /// missing.
    GAP
  }

  boolean changes(UrlTarget target) {
    return changed.contains(target.service());
  }

  public List<Backend> oldTasksOf(UrlTarget target) {
    return target.backends().stream().filter(it -> oldTasks.contains(it.taskId())).toList();
  }

  List<Backend> newTasksOf(UrlTarget target) {
    return target.backends().stream().filter(it -> !oldTasks.contains(it.taskId())).toList();
  }
}
