package skep.health.problems;

import java.util.Optional;
import skep.health.ServiceHealth;
import skep.model.ComposeLabels;
import skep.model.RunState;

/// A service that is down without having a problem: it was stopped, or has not started yet.
record DownService(String service, String text, String command) {
  static Optional<DownService> of(ServiceHealth row) {
    boolean isByHand = !row.stoppedByHand().isEmpty();
    if ((!isByHand && !isDown(row))
        || ForeignContainers.problem(row).isPresent()
        || ForeignContainers.missingImage(row).isPresent()) {
      return Optional.empty();
    }
    var text =
        isByHand
            ? "%s was stopped by hand (%s tasks run)".formatted(row.name(), row.count())
            : "%s is %s".formatted(row.name(), row.word());
    boolean canStart =
        isByHand || (row.desired() == 0 && row.service().spec().mode().isReplicated());
    var command = (canStart ? "skep start " : "skep why ") + row.name();
    return Optional.of(new DownService(row.name(), text, command));
  }

  /// A service that was deployed without replicas, or has completed, is missed only by the clients
  /// of its ports.
  private static boolean isDown(ServiceHealth row) {
    boolean hasClients = !row.service().ports().isEmpty();
    boolean isJob = row.service().spec().mode().isJob();
    return switch (row.state()) {
      case STOPPED, STOPPING ->
          row.desired() == 0
              && (hasClients
                  || RunState.of(row.service()).wasStopped()
                  || ComposeLabels.isCreated(row.service().labels()));
      case COMPLETE -> hasClients && !isJob;
      case STARTING, UPDATING -> row.running() == 0 && !isJob;
      case RUNNING, SCHEDULED, PENDING, PAUSED, FAILING -> false;
    };
  }
}
