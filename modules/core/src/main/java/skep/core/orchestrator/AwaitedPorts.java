package skep.core.orchestrator;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.members.ServiceCluster;
import skep.core.store.ClusterState;
import skep.model.ComposeOrder;
import skep.model.PortConfig;
import skep.model.RolloutLabels;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskProbe;

/// A new task without a health check is ready when it listens on one of these ports. The ports also
/// decide when an early health check counts, see [EarlyChecks].
///
/// @param ports as `8000/tcp`, or [#ANY]; none: the task is ready when it has started
public record AwaitedPorts(List<String> ports) {
  public static final AwaitedPorts NONE = new AwaitedPorts(List.of());

  private static final String ANY = "any";

  static final AwaitedPorts ANY_PORT = new AwaitedPorts(List.of(ANY));

  /// Linux gives ports from here on to sockets that ask for none.
  private static final int FIRST_EPHEMERAL = 32_768;

  public AwaitedPorts {
    ports = List.copyOf(ports);
  }

  /// For a task of `service`, from the probe of its predecessor. The ports of a shared network
  /// belong to other programs too, and so tell nothing.
  public static AwaitedPorts of(ClusterState state, Service service, Task task) {
    if (!appliesTo(service, task)) {
      return NONE;
    }
    return predecessor(state, service, task)
        .filter(old -> !UpdateOrder.isInHostNetwork(old.spec()))
        .filter(old -> !UpdateOrder.sharesNetwork(state, service, old.spec()))
        .map(old -> learnedFrom(state, service, old, task))
        .orElse(NONE);
  }

  /// Returns the ports on one of which a task must listen before it gets connections. This applies
  /// to a task that replaces no serving task, as after a crash, a `scale` or a failover. The task
  /// counts as running meanwhile. Outside `skep up`, only the successor of a silent task waits. The
  /// members of a cluster are exempt, because they must reach each other in order to start.
  public static AwaitedPorts beforeConnections(ClusterState state, Service service, Task task) {
    boolean isDue =
        task.state() != TaskState.RUNNING
            || task.status().cause().kind() == CauseKind.NOT_LISTENING;
    if (!isDue
        || !task.isLive()
        || !RolloutLabels.of(service.labels()).awaitsPorts()
        || UpdateOrder.isInHostNetwork(task.spec())
        || ServiceCluster.isMember(service)
        || ComposeOrder.of(service.spec()).isOneShot()) {
      return NONE;
    }
    var others = state.tasksOfService(service.id()).values().stream().filter(Task::isLive);
    if (!Handover.appliesTo(service)) {
      return task.endpoint().ports().isEmpty() || others.noneMatch(it -> isSilentIn(task, it))
          ? NONE
          : new AwaitedPorts(declared(service, task));
    }
    var declared = declared(service, task);
    if (others.noneMatch(
            it -> !it.name().equals(task.name()) || (!declared.isEmpty() && isSilentIn(task, it)))
        || predecessor(state, service, task).isPresent()
        || UpdateOrder.sharesNetwork(state, service, task.spec())) {
      return NONE;
    }
    return declared.isEmpty() ? ANY_PORT : new AwaitedPorts(declared);
  }

  /// Returns whether `other` waits on a silent node for `successor` to serve in its slot.
  private static boolean isSilentIn(Task successor, Task other) {
    return other.slot() == successor.slot() && other.slot() > 0 && LostContact.isNoted(other);
  }

  private static boolean appliesTo(Service service, Task task) {
    return Handover.appliesTo(service)
        && RolloutLabels.of(service.labels()).awaitsPorts()
        && !UpdateOrder.isInHostNetwork(task.spec());
  }

  private static List<String> declared(Service service, Task task) {
    return Stream.concat(
            targets(task).stream(), RolloutLabels.of(service.labels()).exposed().stream())
        .distinct()
        .toList();
  }

  /// A task that had the same spec knows best, as in a rollback. A slot that the update adds takes
  /// the ports of another. After the update, only a task that still runs counts.
  private static Optional<Task> predecessor(ClusterState state, Service service, Task task) {
    boolean isUpdating = service.rollout().isUpdating() || service.rollout().isPaused();
    return state.tasksOfService(service.id()).values().stream()
        .filter(other -> other.probe().isPresent() && (isUpdating || other.isLive()))
        .filter(other ->
            other.specVersion().index() < task.specVersion().index()
                || other.probe().orElseThrow().successorId().equals(task.id()))
        .max(
            Comparator.comparing((Task other) -> isPrecedent(state, service, other))
                .thenComparing(other -> other.isLive() && other.name().equals(task.name()))
                .thenComparing(Task::isLive)
                .thenComparingLong(other -> other.specVersion().index())
                .thenComparing(Task::createdAt));
  }

  /// A version that never listened may have been broken, unless a rollback asks for it.
  private static boolean isPrecedent(ClusterState state, Service service, Task old) {
    return !service.isOutdated(old, state::node)
        && (service.rollout().isRollback()
            || !old.probe().orElse(TaskProbe.NONE).ports().isEmpty());
  }

  /// The ports that `task` has to open, judging by those on which `old` has listened.
  static AwaitedPorts learnedFrom(ClusterState state, Service service, Task old, Task task) {
    var declared = declared(service, task);
    var listened =
        old.probe().orElse(TaskProbe.NONE).ports().stream()
            .filter(port -> isServer(port) || declared.contains(port))
            .toList();
    if (listened.isEmpty()) {
      return NONE;
    }
    // Clients come to a declared port, so a port for metrics that opens earlier must not count.
    if (!declared.isEmpty()
        && listened.stream()
            .anyMatch(port -> declared.contains(port) || targets(old).contains(port))) {
      return new AwaitedPorts(declared);
    }
    // A random port never comes again, and an earlier version may have had another port.
    boolean isUnknown =
        listened.stream().allMatch(AwaitedPorts::isEphemeral)
            || (service.rollout().isRollback() && service.isOutdated(old, state::node));
    return new AwaitedPorts(
        isUnknown
            ? List.of(ANY)
            : Stream.concat(listened.stream(), declared.stream()).distinct().toList());
  }

  private static List<String> targets(Task task) {
    return task.endpoint().ports().stream().map(PortConfig::target).toList();
  }

  /// A UDP client has a socket that looks like a server's, on an ephemeral port.
  private static boolean isServer(String port) {
    return port.endsWith("/tcp") || !isEphemeral(port);
  }

  private static boolean isEphemeral(String port) {
    return !port.matches("\\d{1,5}/.*")
        || Integer.parseInt(port.substring(0, port.indexOf('/'))) >= FIRST_EPHEMERAL;
  }

  public boolean isEmpty() {
    return ports.isEmpty();
  }

  /// Whether a task that listens on these ports is ready.
  public boolean isMetBy(List<String> listening) {
    return isEmpty()
        || listening.stream()
            .anyMatch(port -> ports.contains(port) || (ports.contains(ANY) && isServer(port)));
  }

  /// Why a task that listens on these ports is not ready.
  public String missing(List<String> listening) {
    var others = listening.stream().filter(AwaitedPorts::isServer).limit(5).toList();
    return "not listening on %s%s"
        .formatted(
            ports.contains(ANY) ? "any port" : String.join(" or ", ports),
            others.isEmpty()
                ? ""
                : ", only on %s; if the port has changed, list it under expose:"
                    .formatted(String.join(", ", others)));
  }
}
