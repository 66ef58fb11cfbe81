package skep.cluster.api;

import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import skep.core.store.ClusterState;
import skep.health.QuorumState;
import skep.health.problems.Freshness;
import skep.model.Node;

/// What handlers need to know about managers: their names, and how current their data is.
public final class Managers {
  /// Header with the epoch of the answering manager. Revisions of different epochs are unrelated.
  public static final String EPOCH = "Skep-Epoch";

  private Managers() {}

  /// Adds headers with the age of the data to `response`.
  public static ApiResponse marked(
      ApiResponse response,
      ManagerAccess manager,
      ClusterState state,
      boolean now,
      InstantSource clock) {
    var asOf = now ? clock.instant() : manager.asOf();
    var marked =
        now
            ? response
            : response
                .withHeader(Freshness.QUORUM, quorum(manager))
                .withHeader(
                    Freshness.AGE_MS,
                    String.valueOf(Duration.between(asOf, clock.instant()).toMillis()));
    return marked
        .withHeader("Skep-As-Of", asOf.toString())
        .withHeader("Skep-Source", hostname(manager))
        .withHeader("Skep-Linearizable", String.valueOf(now))
        .withHeader(EPOCH, manager.epoch().toString())
        .withHeader("Skep-Revision", String.valueOf(state.revision()));
  }

  /// A state that a majority of managers has confirmed to be up to date.
  public static CompletableFuture<ClusterState> barrier(ManagerAccess manager) {
    // A copy, because cancelling it must not fail the original future.
    return manager
        .readBarrier()
        .copy()
        .orTimeout(RequestLimits.ON_LEADER.toMillis(), TimeUnit.MILLISECONDS);
  }

  /// `NO QUORUM 1/3`
  private static String quorum(ManagerAccess manager) {
    var sight = manager.group();
    var quorum = sight.quorum();
    return "%s %d/%d".formatted(QuorumState.of(sight).word(), quorum.reachable(), quorum.voters());
  }

  public static String hostname(ManagerAccess manager) {
    return nameOf(manager.knownState(), manager.group().self());
  }

  /// A manager's name for people.
  public static String nameOf(ClusterState state, String raftId) {
    return state.nodes().values().stream()
        .filter(node -> node.managerStatus().filter(s -> s.raftId().equals(raftId)).isPresent())
        .map(Node::hostname)
        .filter(name -> !name.isEmpty())
        .findFirst()
        .orElse(raftId);
  }
}
