package skep.core.requests;

import java.util.List;
import java.util.Optional;
import skep.core.orchestrator.Capacity;
import skep.core.requests.BackupRequests.BackupChange;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StateSize;
import skep.core.store.StoreAction;
import skep.model.Service;

/// Refuses a request that makes the state grow beyond the managers' {@link Capacity}. A request
/// that does not make it grow always passes, so that a full swarm can still be changed.
///
/// There is no tolerance for small growth, because repeated requests would add it up.
final class CapacityCheck {
  private static final int DEPLOYERS_PERCENT_MAX = 110;

  private CapacityCheck() {}

  /// @param own has the changes of the request and nothing else
  /// @throws ControlException if they do not fit
  static void require(ControlRequest request, ClusterState before, Draft own) {
    var after = Capacity.of(own.state());
    if (!after.isExceeded()
        || after.requested() <= Capacity.of(before).requested()
        || isAlwaysAllowed(request)) {
      return;
    }
    var services =
        own.batch().actions().stream()
            .filter(action -> action instanceof StoreAction.Put(Service _))
            .flatMap(action -> own.state().service(action.id()).stream())
            .toList();
    throw refusal(before, own.state(), services);
  }

  /// A rollback brings back a spec that no longer counted. A deployer could alternate it with
  /// changes that do not grow the state, so a deployer's requests end at a fixed margin.
  static void requireMargin(ClusterState before, Draft own) {
    var after = Capacity.of(own.state());
    if (after.percent() > DEPLOYERS_PERCENT_MAX
        && after.requested() > Capacity.of(before).requested()) {
      throw refusal(before, own.state(), List.of());
    }
  }

  /// Refuses more tasks when the tasks alone do not fit, also in a rollback. This comes before the
  /// checks that take time or memory for each replica.
  static void requireTasks(ClusterState before, Service service) {
    var own = new Draft(before);
    own.put(service);
    var after = Capacity.of(own.state());
    if (after.isExceededByTasks() && after.taskBytes() > Capacity.of(before).taskBytes()) {
      throw refusal(before, own.state(), List.of(service));
    }
  }

  /// The requests that free capacity, undo a change, or keep the swarm and its data alive. Each may
  /// add a little, but only for an object or a node that exists, so repeating it adds no more. A
  /// new kind of request is checked until it is listed here.
  private static boolean isAlwaysAllowed(ControlRequest request) {
    return switch (request) {
      case ControlRequest.UpdateService update -> update.isRollback();
      case ControlRequest.ChangeBackup(_, var change) ->
          !(change instanceof BackupChange.StorePlan);
      case ControlRequest.RollBack _,
          ControlRequest.Remove _,
          ControlRequest.RemoveNode _,
          ControlRequest.NoteWrites _,
          ControlRequest.ForgetWrites _,
          ControlRequest.UpdateCluster _,
          ControlRequest.StoreResult _,
          ControlRequest.ReportImages _,
          ControlRequest.IgnoreCluster _,
          ControlRequest.SetVolumeHome _,
          ControlRequest.KeepHomes _,
          ControlRequest.MoveVolume _,
          ControlRequest.PromoteVolume _,
          ControlRequest.InstallVolumes _,
          ControlRequest.CancelMove _,
          ControlRequest.PruneCopy _,
          ControlRequest.AddNode _,
          ControlRequest.AppointManager _,
          ControlRequest.MoveManager _,
          ControlRequest.DismissManager _,
          ControlRequest.RetireManager _,
          ControlRequest.ForgetManager _ ->
          true;
      default -> false;
    };
  }

  /// The advice is in the message, because Docker's clients show no hint.
  private static ControlException refusal(
      ClusterState before, ClusterState after, List<Service> changed) {
    var capacity = Capacity.of(after);
    return ControlException.invalid(
        changed.stream()
            .flatMap(service ->
                tooManyTasks(before, after, service)
                    .map(text ->
                        changed.size() > 1 ? "service " + service.name() + ": " + text : text)
                    .stream())
            .findFirst()
            .map(text -> text + "; " + capacity.advice())
            .orElseGet(() ->
                "this change does not fit into the memory of the managers: the swarm would need %d %% of its capacity, mostly for %s; remove what is not needed, or %s"
                    .formatted(
                        Math.max(101, capacity.percent()),
                        Capacity.largestPart(after),
                        capacity.advice())));
  }

  /// Empty unless the service gets more tasks, and tasks are what does not fit.
  private static Optional<String> tooManyTasks(
      ClusterState before, ClusterState after, Service service) {
    long had = before.service(service.id()).map(old -> Capacity.wanted(before, old)).orElse(0L);
    long wanted = Capacity.wanted(after, service);
    long room =
        wanted + Math.floorDiv(Capacity.of(after).spareBytes(), StateSize.slotBytes(service));
    if (wanted <= had || (room < 0 && !Capacity.of(after).isExceededByTasks())) {
      return Optional.empty();
    }
    var what =
        service.spec().mode().isReplicated()
            ? "%d replicas do".formatted(service.spec().mode().replicas())
            : "a task on each of %d nodes does".formatted(wanted);
    return Optional.of(
        "%s not fit into the memory of the managers: %d do".formatted(what, Math.max(0, room)));
  }
}
