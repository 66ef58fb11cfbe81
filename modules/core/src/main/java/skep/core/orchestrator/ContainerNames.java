package skep.core.orchestrator;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import skep.core.store.ClusterState;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.Service;
import skep.model.Task;
import skep.model.User;
import skep.model.User.UserRole;

/// The names that Docker Compose gives containers: `shop-db-1`, or the service's `container_name`.
/// The leader adds the name to a task on the way to its node, so it makes no task outdated.
///
/// The agent creates the container under the task's name, which keeps a repeated create harmless,
/// and renames it before the start.
public final class ContainerNames {
  private static final Pattern VALID = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}");

  /// The names of skep's helper containers, and those that containers of tasks are created with.
  private static final Pattern RESERVED =
      Pattern.compile("skep-(scratch|image-check)-.*|.*\\.[a-z0-9]{25}");

  private ContainerNames() {}

  /// The name that the task's container should have. Empty if two containers of the service may run
  /// at once.
  public static Optional<String> of(ClusterState state, Service service, Task task) {
    if (isNamedRun(service)) {
      return given(service).filter(ContainerNames::isAllowed);
    }
    if (!Handover.appliesTo(service)
        || !isInProject(service)
        || !hasOneReplica(service)
        || (!ComposeOrder.of(service.spec()).isOneShot()
            && UpdateOrder.planned(state, service, task).isStartFirst())) {
      return Optional.empty();
    }
    return given(service)
        .filter(ContainerNames::isAllowed)
        .filter(name -> !isForeign(state, service, name))
        .or(() -> Optional.of(prefix(service) + 1));
  }

  /// Whether it is the job of a `compose run --name` in place. Other jobs of `run` have the
  /// `container_name` of their service, which is not theirs to take.
  private static boolean isNamedRun(Service service) {
    return service.spec().mode().isJob()
        && service.rules().keepsContainer()
        && given(service).equals(Optional.of(service.name()));
  }

  public static boolean isAllowed(String name) {
    return VALID.matcher(name).matches() && !RESERVED.matcher(name).matches();
  }

  public static boolean hasOneReplica(Service service) {
    return service.spec().mode().isReplicated() && service.spec().mode().replicas() == 1;
  }

  /// The service's `container_name`.
  public static Optional<String> given(Service service) {
    return Optional.ofNullable(service.labels().get(ComposeLabels.CONTAINER_NAME));
  }

  /// The number of the replica that Compose would call `name`.
  public static OptionalInt replica(Service service, String name) {
    if (!isInProject(service)) {
      return OptionalInt.empty();
    }
    if (given(service).equals(Optional.of(name))) {
      return OptionalInt.of(1);
    }
    var prefix = prefix(service);
    return name.startsWith(prefix) && name.substring(prefix.length()).matches("[1-9]\\d{0,8}")
        ? OptionalInt.of(Integer.parseInt(name.substring(prefix.length())))
        : OptionalInt.empty();
  }

  private static boolean isInProject(Service service) {
    return !service.stack().isEmpty() && service.name().startsWith(service.stack() + "_");
  }

  private static String prefix(Service service) {
    return prefix(service.stack(), service.name());
  }

  private static String prefix(String stack, String service) {
    return stack + "-" + service.substring(stack.length() + 1) + "-";
  }

  /// `shop-db-2`; empty for a task of a global service, or outside a project.
  ///
  /// @param slot its number, or a node's id
  public static Optional<String> numbered(String stack, String service, String slot) {
    return !stack.isEmpty() && service.startsWith(stack + "_") && slot.matches("[1-9]\\d{0,8}")
        ? Optional.of(prefix(stack, service) + slot)
        : Optional.empty();
  }

  /// Whether the name also means a service that one of this stack's deployers has no right to. An
  /// administrator's script could otherwise send its data into the deployer's container.
  private static boolean isForeign(ClusterState state, Service service, String name) {
    return state.all(User.KIND).values().stream()
        .filter(user -> user.role() == UserRole.DEPLOY && user.grants().hasStack(service.stack()))
        .anyMatch(user ->
            state.services().values().stream()
                .filter(other -> replica(other, name).isPresent())
                .anyMatch(other -> !user.grants().hasStack(other.stack())));
  }
}
