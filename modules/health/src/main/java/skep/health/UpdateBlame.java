package skep.health;

import java.time.Duration;
import java.time.Instant;
import skep.health.ServiceHealth.ServiceState;
import skep.model.Service;
import skep.model.Service.UpdateStatus;

/// What a service itself tells about its last update. The list of problems weighs this against
/// other causes before it advises a rollback.
public final class UpdateBlame {
  /// Failures that begin later than this after an update has completed have another cause.
  private static final Duration PROBATION = Duration.ofMinutes(10);

  private UpdateBlame() {}

  /// Whether the trouble is of a kind that the last update can have caused.
  ///
  /// @param hasSuspectCode whether its release has brought a new image, or has inherited blame
  public static boolean fitsUpdate(ServiceHealth health, boolean hasSuspectCode) {
    var service = health.service();
    // A scheduled job runs long after its update, or was updated to fix the failed run.
    if (service.schedule().isPresent()
        || service.rollout().isHeld()
        || health.isHeld()
        || health.isInitializing()
        || health.trouble().filter(TaskHealth::isInterrupted).isPresent()) {
      return false;
    }
    if (health.state() == ServiceState.PENDING && !changesPlacement(service)) {
      return false;
    }
    // After a kill for memory, the limit is the likelier cause.
    return health.trouble().filter(row -> OomText.isFatal(row.task())).isEmpty()
        || hasSuspectCode
        || changesImage(service);
  }

  /// Whether an update that changed the tasks was under way at `time`, or had just completed. The
  /// previous spec of a service that was rolled back is the bad one.
  public static boolean isRecent(Service service, Instant time) {
    var template = service.spec().taskTemplate();
    boolean changesTasks =
        service
            .previousSpec()
            .map(before -> before.taskTemplate().withForceUpdate(template.forceUpdate()))
            .filter(before -> !before.equals(template))
            .isPresent();
    var completed = service.updateStatus().flatMap(UpdateStatus::completedAt);
    boolean isProven = completed.filter(end -> end.plus(PROBATION).isBefore(time)).isPresent();
    return changesTasks
        && !service.rollout().isRollback()
        && (service.rollout().isPaused() || !isProven);
  }

  private static boolean changesImage(Service service) {
    var image = service.spec().taskTemplate().containerSpec().image();
    return service
        .previousSpec()
        .filter(before -> !before.taskTemplate().containerSpec().image().equals(image))
        .isPresent();
  }

  private static boolean changesPlacement(Service service) {
    var now = service.spec().taskTemplate();
    return service
        .previousSpec()
        .map(before -> before.taskTemplate())
        .filter(before ->
            !before.placement().equals(now.placement())
                || !before.resources().equals(now.resources()))
        .isPresent();
  }
}
