package skep.core.store;

import java.util.Optional;
import skep.model.SlotHostnames;
import skep.model.SocketAccess;
import skep.model.Task;
import skep.text.Hashes;

/// The host name that a task of `skep up` gets from its slot. It is added to the task on the way to
/// its node and is not part of the stored spec, so it makes no task outdated, and nodes of any
/// version apply it.
///
/// The name is a hash of service name and slot, so it needs no task history and also fits a volume
/// that is restored into another swarm.
public final class TaskHostnames {
  /// Length of Docker's default host name, the start of the container's id.
  private static final int LENGTH = 12;

  private TaskHostnames() {}

  /// `task` with its slot's host name, if it gets that.
  public static Task applied(ClusterState state, Task task) {
    var spec = task.spec();
    return of(state, task)
        .map(name -> task.withSpec(spec.withContainerSpec(spec.containerSpec().withHostname(name))))
        .orElse(task);
  }

  /// Empty if the task's spec or Docker decides.
  public static Optional<String> of(ClusterState state, Task task) {
    return state
        .object(SlotHostnames.KIND, task.serviceName())
        .filter(names -> names.serviceId().equals(task.serviceId()))
        .filter(_ -> isNamedByDocker(task) && !mountsEngineSocket(task))
        .map(names -> names.adopted().getOrDefault(slot(task), computed(task)));
  }

  /// The host name that Docker gave the task's container by itself, if it did.
  public static Optional<String> ofContainer(Task task) {
    return task.status()
        .containerStatus()
        .map(container -> container.containerId())
        .filter(id -> id.length() >= LENGTH && isNamedByDocker(task))
        .map(id -> id.substring(0, LENGTH));
  }

  /// The task's key in [SlotHostnames#adopted].
  public static String slot(Task task) {
    return task.slot() > 0 ? String.valueOf(task.slot()) : task.nodeId().orElse("");
  }

  /// Existing data is found by this name, so it must never change. It depends on no id of the
  /// swarm, and so fits a volume that is restored into another one. It begins with a letter,
  /// because resolvers read a number as an address.
  private static String computed(Task task) {
    return "c" + Hashes.sha256Hex(task.serviceName() + "." + slot(task)).substring(0, LENGTH - 1);
  }

  /// In the node's network or UTS namespace, a container has the node's name.
  private static boolean isNamedByDocker(Task task) {
    var container = task.spec().containerSpec();
    return container.hostname().isEmpty()
        && !container.options().get("UTSMode").text().equals("host")
        && task.spec().networks().stream().noneMatch(network -> network.target().equals("host"));
  }

  /// Programs ask the Engine about their own container by their host name.
  private static boolean mountsEngineSocket(Task task) {
    return task.spec().containerSpec().mounts().stream().anyMatch(SocketAccess::isAskedBy);
  }
}
