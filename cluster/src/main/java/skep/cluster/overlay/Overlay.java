package skep.cluster.overlay;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import skep.cluster.engine.Engine.Connection;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.seal.DataKeys;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.PathPing;
import skep.model.NodeDescription;
import skep.model.Task;

/// This node's overlay networks. Methods may be called from any thread and do not block.
public interface Overlay {

  /// Builds nothing and refuses no task: for simulated containers.
  Overlay SIMULATED =
      new Overlay() {
        @Override
        public Optional<NodeDescription.DataPath> dataPath() {
          return Optional.of(
              new NodeDescription.DataPath(
                  "",
                  1500,
                  "simulated",
                  List.of(),
                  true,
                  true,
                  Optional.empty(),
                  Optional.empty()));
        }

        @Override
        public CompletableFuture<SortedMap<String, String>> serve(OverlayTable table) {
          return CompletableFuture.completedFuture(new TreeMap<>());
        }

        @Override
        public CompletableFuture<TaskNetworks> join(Task task) {
          return CompletableFuture.completedFuture(TaskNetworks.NONE);
        }
      };

  /// Has no networks: for nodes that share a host with another.
  Overlay NONE =
      new Overlay() {
        @Override
        public Optional<NodeDescription.DataPath> dataPath() {
          return Optional.empty();
        }

        @Override
        public CompletableFuture<SortedMap<String, String>> serve(OverlayTable table) {
          var problems = new TreeMap<String, String>();
          table.networks().forEach(each -> problems.put(each.id(), "not supported on this node"));
          return CompletableFuture.completedFuture(problems);
        }

        @Override
        public CompletableFuture<TaskNetworks> join(Task task) {
          return task.networks().isEmpty()
              ? CompletableFuture.completedFuture(TaskNetworks.NONE)
              : CompletableFuture.failedFuture(
                  EngineException.refused("this node has no overlay networks"));
        }
      };

  /// How other nodes' networks reach this node; empty: it can have none, and gets no such task.
  Optional<NodeDescription.DataPath> dataPath();

  /// Gives the keys that seal the tunnel's private key on disk, and restores the networks of the
  /// previous daemon. It is called once, before the other methods.
  default void sealWith(DataKeys keys) {}

  /// Seals the tunnel's private key with the current data key. Blocks.
  default void reseal() throws IOException {}

  /// Names addresses on the network between the nodes, whose routes give the MTU of {@link
  /// #dataPath} before this node has peers in any table. The first call reads the routes before it
  /// returns.
  default void underlayAddresses(List<String> addresses) {}

  /// Builds the node's networks of `table`, removes others, and puts back what is taken away, until
  /// the next table comes. Tables are served in the order in which they are given.
  ///
  /// @return once no new connection is sent by an older table: why networks are not there, by id
  CompletableFuture<SortedMap<String, String>> serve(OverlayTable table);

  /// Completes with a task's networks when they are there; fails with {@link EngineException} when
  /// they cannot be.
  CompletableFuture<TaskNetworks> join(Task task);

  /// Attaches a container that is not a task to a network of this node. Fails with {@link
  /// EngineException}: NOT_FOUND when the node has no such network or container.
  ///
  /// @param connection its network may be a name, an id or the beginning of an id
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

  /// Docker's refusal of a container in a network that is for services only.
  static String notAttachable(String network) {
    return ("Could not attach to network %1$s: rpc error: code = PermissionDenied desc = network"
            + " %1$s not manually attachable")
        .formatted(network);
  }

  /// @param listener called on any thread when {@link #dataPath} has changed
  default void onDataPath(Runnable listener) {}

  /// @param listener called on any thread with all problems of the last table that was served, when
  ///   they have changed since
  default void onProblems(Consumer<SortedMap<String, String>> listener) {}

  /// Signals that the node has lost its leader. The next call of {@link #serve} means that the node
  /// has a leader again.
  default void leaderLost() {}

  /// @param listener called on any thread with each round of pings to other nodes, and with whether
  ///   this node has lost Docker's firewall rules
  default void onPings(BiConsumer<List<PathPing>, Boolean> listener) {}

  /// @param owner called when a bug has stopped this; it must then be closed and replaced
  default void onFailure(Consumer<Throwable> owner) {}

  /// Whether this has ended by a bug.
  default boolean hasFailed() {
    return false;
  }
}
