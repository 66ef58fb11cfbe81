package skep.cluster.agent;

import java.util.Collection;
import java.util.List;
import java.util.Optional;

/// Keeps a container from starting on data that a stopping container still writes. Two PostgreSQL
/// servers would both accept writes there: each is process 1, so the lock file means nothing.
///
/// The leader cannot decide this, because it forgets the tasks of a removed service. Pure.
final class OneWriter {
  private OneWriter() {}

  /// The volume or host path for which `starting` must wait.
  ///
  /// @param all tasks of the node
  static Optional<String> busyMount(AssignedTask starting, Collection<AssignedTask> all) {
    if (starting.allowsManyWriters()) {
      return Optional.empty();
    }
    for (var source : starting.mounts().written()) {
      var writers =
          all.stream().filter(other -> other != starting && other.writes(source)).toList();
      for (var old : writers) {
        if (old.isLeaving()
            && old.mayBeRunning()
            && (old.name().equals(starting.name()) || !isServiceStaying(old, writers))) {
          return Optional.of(source);
        }
      }
    }
    return Optional.empty();
  }

  /// Then the data is meant to have several writers: a web server does not wait for a worker that
  /// shares its uploads and takes an hour to stop.
  private static boolean isServiceStaying(AssignedTask old, List<AssignedTask> writers) {
    return writers.stream()
        .anyMatch(other -> !other.isLeaving() && other.serviceName().equals(old.serviceName()));
  }
}
