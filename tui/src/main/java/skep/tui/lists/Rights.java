package skep.tui.lists;

import java.util.Optional;
import skep.health.problems.SwarmView;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Service;
import skep.model.Task;
import skep.model.User;
import skep.model.User.UserRole;

/// What the managers would refuse this user, so that the dashboard does not offer it. The methods
/// return the reason, or an empty text if it is allowed. They only predict: the managers decide.
///
/// Trying a request instead would record each refusal in the history.
public record Rights(User user, String nodeId, SwarmView swarm) {
  /// `ann: view`; empty for an operator with all rights.
  public String title() {
    if (isReadOnlySocket()) {
      return "READ-ONLY SOCKET";
    }
    return user.name().isEmpty() ? "" : user.name() + ": " + user.role().wire();
  }

  /// To change or enter an object. Outside of stacks, only administrators may.
  public String toChange(Ref ref) {
    return toChangeStack(stack(ref));
  }

  public String toAdminister() {
    return toChangeStack("");
  }

  /// Whether there is anything that the user may change.
  public boolean canChange() {
    return !isReadOnlySocket() && user.role().includes(UserRole.DEPLOY);
  }

  /// To read the logs or revisions of an object. A search finds only what may be read.
  public String toRead(Ref ref) {
    var stack = stack(ref);
    if (ref.kind() == Ref.Kind.SEARCH || user.has(UserRole.VIEW, stack)) {
      return "";
    }
    return stack.isEmpty() ? "only for administrators" : notGranted(stack);
  }

  public String toFetch(Fetched.Request request) {
    if (request instanceof Fetched.Request.Revisions(var stack)) {
      return toRead(Ref.stack(stack));
    }
    if (request instanceof Fetched.Request.Printout printout) {
      return toChangeStack(printout.project());
    }
    return request instanceof Fetched.Request.Rehearse ? toAdminister() : "";
  }

  public String toTake(RepairStep step) {
    return step.service().map(this::toChange).orElseGet(this::toAdminister);
  }

  private String toChangeStack(String stack) {
    if (isReadOnlySocket()) {
      return "this worker's socket is read-only";
    }
    if (user.has(UserRole.DEPLOY, stack)) {
      return "";
    }
    if (stack.isEmpty()) {
      return "only for administrators";
    }
    return user.role() == UserRole.VIEW ? user.name() + " may only view" : notGranted(stack);
  }

  private String notGranted(String stack) {
    return "stack %s is not granted to %s".formatted(stack, user.name());
  }

  private boolean isReadOnlySocket() {
    return swarm
        .objects()
        .node(nodeId)
        .filter(node -> !node.isManagerOrToBe())
        .flatMap(_ -> swarm.status())
        .flatMap(status -> swarm.objects().object(Cluster.KIND.constant(), status.clusterId()))
        .filter(cluster -> ((Cluster) cluster).spec().workersMay() != WorkerAccess.FULL)
        .isPresent();
  }

  /// Empty for an object that belongs to none.
  private String stack(Ref ref) {
    var objects = swarm.objects();
    Optional<? extends ClusterObject> object =
        switch (ref.kind()) {
          case SERVICE, NETWORK, SECRET, CONFIG -> objects.object(ref.kind().name(), ref.id());
          case TASK -> objects.task(ref.id()).map(Task::serviceId).flatMap(objects::service);
          default -> Optional.empty();
        };
    return ref.kind() == Ref.Kind.STACK ? ref.id() : object.map(Rights::stack).orElse("");
  }

  /// The job of `skep run` belongs to the stack of its containers.
  private static String stack(ClusterObject object) {
    return object instanceof Service job && job.stack().isEmpty() && job.spec().mode().isJob()
        ? job.spec()
            .taskTemplate()
            .containerSpec()
            .labels()
            .getOrDefault(ClusterObject.STACK_LABEL, "")
        : object.stack();
  }
}
