package skep.cluster.engine;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import skep.core.overlay.plan.BridgeNetwork;
import skep.model.ContainerHooks.Hook;
import skep.model.NodeDescription;
import skep.model.NodeDescription.AttachedContainer;
import skep.model.NodeDescription.EngineOutage;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.TaskProbe;

/// The container engine of one node. It handles only containers created by {@link #create}, which
/// carry this swarm's labels; all others are never stopped or removed.
///
/// No method blocks. Futures fail with {@link EngineException}; they and listeners are called on
/// any thread. Every call has a time limit (a pull: 60 s without a byte).
public interface Engine {

  /// Host and engine as the engine describes them: hostname, platform, resources, version, plugins.
  CompletableFuture<NodeDescription> describe();

  /// All containers of this swarm on this engine, in any state.
  CompletableFuture<List<TaskContainer>> containers();

  /// The one of [#containers] that belongs to a task.
  default CompletableFuture<Optional<TaskContainer>> containerOf(String taskId) {
    return containers()
        .thenApply(all -> all.stream().filter(each -> each.taskId().equals(taskId)).findFirst());
  }

  /// The containers, in any state, that Docker Compose or another swarm has made for this service
  /// of a Compose project.
  default CompletableFuture<List<ForeignContainer>> foreignContainers(
      String project, String service) {
    return CompletableFuture.completedFuture(List.of());
  }

  /// Pulls the task's image if it is absent or named by a tag without a digest, unless its pull
  /// policy says otherwise. If a tag cannot be pulled, the node's cached image is used, and {@link
  /// TaskContainer#image} says so. Fails with the registry's own message.
  ///
  /// @param progress called now and then with a short text, `downloading 3.1 MB of 12 MB, 1.2 MB/s`
  CompletableFuture<Void> pull(Task task, Consumer<String> progress);

  /// Creates the container of `task`, with Swarm's names and labels. If it already exists,
  /// completes with its current state. Listeners are not called.
  ///
  /// @param networks that exist on this engine
  CompletableFuture<TaskContainer> create(Task task, TaskNetworks networks);

  /// Creates the container with its secrets and configs. Without them for an engine whose
  /// containers have no files.
  ///
  /// @param fileData data of secrets and configs, by version id
  default CompletableFuture<TaskContainer> create(
      Task task, TaskNetworks networks, SortedMap<String, FileSpec> fileData) {
    return create(task, networks);
  }

  /// The bridge networks of this swarm on this engine.
  CompletableFuture<List<BridgeNetwork>> networks();

  /// Creates a bridge network unless it exists. Refused if another network has that name.
  CompletableFuture<Void> createNetwork(BridgeNetwork network);

  /// Removes a bridge network if it exists. Refused while a running container is in it.
  CompletableFuture<Void> removeNetwork(BridgeNetwork network);

  /// Containers that somebody attached to attachable networks of this swarm, without its tasks.
  default CompletableFuture<List<PlainContainer>> plainContainers() {
    return CompletableFuture.completedFuture(List.of());
  }

  /// Those of them that were created and have not started yet, without names and addresses. Answers
  /// while they start.
  default CompletableFuture<List<PlainContainer>> startingContainers() {
    return CompletableFuture.completedFuture(List.of());
  }

  /// Attaches a container that is not a task of the swarm to a network.
  default CompletableFuture<Void> connect(Connection connection) {
    return CompletableFuture.failedFuture(withoutPlainContainers());
  }

  /// Detaches such a container.
  ///
  /// @param isForced even if the engine has lost track of the container
  default CompletableFuture<Void> disconnect(Connection connection, boolean isForced) {
    return CompletableFuture.failedFuture(withoutPlainContainers());
  }

  private static EngineException withoutPlainContainers() {
    return EngineException.refused("this node has no containers besides those of the swarm");
  }

  /// Calls `changed` when a container has joined or left any network of the engine, and when the
  /// engine is back. The swarm's own containers may be left out. Reconnects by itself until closed.
  default AutoCloseable watchNetworks(Runnable changed) {
    return () -> {};
  }

  CompletableFuture<Void> start(String containerId);

  /// Gives a container that somebody else may have started what [#start] would have set up. Works
  /// in the background, and may be repeated.
  default void restoreRules(String containerId) {}

  /// Sends the stop signal, and SIGKILL after `grace`. Completes when the container has stopped, or
  /// if it was not running.
  CompletableFuture<Void> stop(String containerId, Duration grace);

  /// Runs the hooks in a running container, one after the other, until one fails. Completes with
  /// that failure, such as `hook 2 exited with 1: its last line`.
  ///
  /// @param limit for all hooks. One that exceeds it fails, and ends only with its container
  default CompletableFuture<Optional<String>> runHooks(
      String containerId, List<Hook> hooks, Duration limit) {
    return CompletableFuture.failedFuture(EngineException.refused("this engine runs no commands"));
  }

  /// Renames a container, running or not. Refused if another container has the name; succeeds if
  /// this one has it.
  ///
  /// @param name empty: the one that it was created with
  CompletableFuture<Void> rename(String containerId, Optional<String> name);

  /// Removes a container, running or not. Succeeds if it does not exist.
  CompletableFuture<Void> remove(String containerId);

  /// The current state; fails with {@link EngineException.Kind#NOT_FOUND} when there is no such
  /// container.
  CompletableFuture<TaskContainer> inspect(String containerId);

  /// The ports on which a running container listens, and its memory. Nothing for an engine whose
  /// containers have no sockets.
  default CompletableFuture<TaskProbe> probe(TaskContainer container) {
    return CompletableFuture.completedFuture(TaskProbe.NONE);
  }

  /// Runs the container's own health check once, unless a run of it is still open. The health that
  /// the engine reports does not change. A check that exceeds its timeout fails, and stays open.
  default CompletableFuture<CheckOutcome> runHealthCheck(String containerId) {
    return CompletableFuture.completedFuture(CheckOutcome.LEFT_TO_ENGINE);
  }

  /// Whether a command or a copy is open in a running container. Health checks do not count.
  default CompletableFuture<ContainerUse> use(TaskContainer container) {
    return CompletableFuture.completedFuture(ContainerUse.NONE);
  }

  /// Calls `listener` with the task id of each changed container (started, died, became healthy or
  /// unhealthy, was removed), and {@link EngineListener#reachable} when the engine comes or goes.
  /// Reconnects by itself until closed.
  AutoCloseable watch(EngineListener listener);

  EngineVolumes volumes();

  /// Empty for an engine whose containers have no files.
  default Optional<EngineMounts> mounts() {
    return Optional.empty();
  }

  /// Returns the paths that an image declares as `VOLUME`; none if the image is absent.
  default CompletableFuture<List<String>> declaredVolumes(String image) {
    return CompletableFuture.completedFuture(List.of());
  }

  /// Empty for an engine whose volumes have no files.
  default Optional<EngineData> data() {
    return Optional.empty();
  }

  /// Empty for an engine that stores no images.
  default Optional<EngineImages> images() {
    return Optional.empty();
  }

  /// Empty if the engine keeps nothing on a disk.
  default Optional<EngineDisks> disks() {
    return Optional.empty();
  }

  /// Empty if the engine pulls from no registry.
  default Optional<EngineRegistries> registries() {
    return Optional.empty();
  }

  /// Empty for an engine whose containers have no files and ports.
  default Optional<ContainerAccess> access() {
    return Optional.empty();
  }

  /// Returns the engine's scratch containers, or empty if its containers cannot run programs.
  default Optional<ScratchContainers> scratch() {
    return Optional.empty();
  }

  /// Logs, commands and usage of the containers.
  default TaskStreams streams() {
    return TaskStreams.NONE;
  }

  /// The result of [#runHealthCheck].
  enum CheckOutcome {
    PASSED,
    /// The check has failed, or another run of it is still open.
    NOT_PASSED,
    /// Nothing was run: the container has no check, or one with a start interval.
    LEFT_TO_ENGINE
  }

  /// One of [#foreignContainers].
  ///
  /// @param isRunning also true while it is paused or about to be restarted
  record ForeignContainer(String name, boolean isRunning) {}

  /// A container that is not a task of the swarm.
  ///
  /// @param resolvConf the file that it has as `/etc/resolv.conf`
  /// @param places one for each attachable network of the swarm that it is in
  record PlainContainer(String id, Path resolvConf, List<AttachedContainer> places) {
    public PlainContainer {
      places = List.copyOf(places);
    }
  }

  /// The place of a plain container in a network.
  ///
  /// @param network its name
  /// @param container name or id
  /// @param aliases other names of the container in the network
  /// @param ips requested addresses; empty: the engine chooses
  record Connection(String network, String container, List<String> aliases, List<String> ips) {
    public Connection {
      aliases = List.copyOf(aliases);
      ips = List.copyOf(ips);
    }
  }

  /// Receives an engine's events, on any thread.
  interface EngineListener {
    void changed(String taskId);

    /// The kernel has killed a process of the task's container for lack of memory.
    default void oomKilled(String taskId) {
      changed(taskId);
    }

    /// @param reachable whether the engine answers; when it comes back, anything may have changed
    void reachable(boolean reachable);

    /// The engine is unreachable, although it has not crashed. Repeated while that lasts.
    default void outage(EngineOutage outage) {
      reachable(false);
    }
  }

  /// An engine call failed; the message is the engine's or the registry's own.
  final class EngineException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /// Kind of failure, as far as callers distinguish it.
    public enum Kind {
      /// No such container or image.
      NOT_FOUND,
      /// The engine refused; a retry will not help.
      REFUSED,
      /// The engine does not answer; a later retry may help.
      UNREACHABLE
    }

    private final Kind kind;

    public EngineException(Kind kind, String message) {
      super(message);
      this.kind = kind;
    }

    public static EngineException notFound(String message) {
      return new EngineException(Kind.NOT_FOUND, message);
    }

    public static EngineException refused(String message) {
      return new EngineException(Kind.REFUSED, message);
    }

    public static EngineException unreachable(String message) {
      return new EngineException(Kind.UNREACHABLE, message);
    }

    public Kind kind() {
      return kind;
    }
  }
}
