package skep.cluster.node.manager;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.core.store.StoreCodec;
import skep.model.Node;
import skep.protocol.model.Backup;

/// Puts a state of the swarm into a backup. A state is immutable, so it is whole at one revision
/// whatever goes on meanwhile.
public final class SwarmBackups {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private SwarmBackups() {}

  /// The newest state when the manager leads or a leader is known, else what it has.
  public static CompletableFuture<Backup> of(ManagerRuntime manager, Instant now) {
    if (!manager.group().isLeader()) {
      return CompletableFuture.completedFuture(
          backup(manager, manager.knownState(), now, manager.asOf(), false));
    }
    return manager
        .readBarrier()
        .copy()
        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .handle((state, failure) ->
            failure == null
                ? backup(manager, state, now, now, true)
                : backup(manager, manager.knownState(), now, manager.asOf(), false));
  }

  /// Fails on a node that is no longer a manager.
  public static CompletableFuture<Backup> ofAny(Optional<ManagerRuntime> manager) {
    try {
      return of(
          manager.orElseThrow(
              () -> new ControlException(Kind.PRECONDITION, "this node is not a manager")),
          Instant.now());
    } catch (ControlException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static Backup backup(
      ManagerRuntime manager, ClusterState state, Instant now, Instant asOf, boolean isNewest) {
    var cluster =
        state
            .cluster()
            .orElseThrow(() ->
                new ControlException(
                    Kind.NOT_IN_SWARM, "this manager is still catching up, try again soon"));
    var self = manager.group().self();
    return new Backup(
        cluster.id(),
        cluster.spec().name(),
        now,
        asOf,
        isNewest,
        state.manager(self).map(Node::hostname).orElse(self),
        manager.epoch(),
        state.revision(),
        Backup.pieces(
            StoreCodec.snapshot(state).stream().map(chunk -> new String(chunk, UTF_8)).toList()));
  }

  /// @throws ControlException when it is not a state of the swarm that it names
  public static ClusterState state(Backup backup) {
    try {
      var state =
          StoreCodec.restore(backup.chunks().stream().map(text -> text.getBytes(UTF_8)).toList());
      boolean isWhole =
          state.rootKey().isPresent()
              && state.cluster().filter(known -> known.id().equals(backup.clusterId())).isPresent()
              && state.revision() == backup.revision();
      if (isWhole) {
        return state;
      }
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, "the backup cannot be read: " + e.getMessage());
    }
    throw new ControlException(Kind.INVALID, "the backup is not that of a whole swarm");
  }
}
