package skep.api;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import skep.client.SwarmStatus.Freshness;
import skep.manager.ControlException;
import skep.manager.ControlException.Kind;
import skep.model.Node;
import skep.store.ClusterState;
import skep.view.QuorumState;

/// Requests that every manager answers from its own data, without a leader: headers with the age of
/// an answer, and the stream of changes.
record ManagerEndpoints(InstantSource clock) {

  /// Time limit for a leader to confirm that it still leads.
  static final Duration BARRIER_PATIENCE = Duration.ofSeconds(2);

  CompletableFuture<ApiResponse> events(ManagerAccess manager, Call call) {
    var log = manager.events();
    var from = call.request().query("from");
    if (from.isPresent()) {
      var lines = log.from(LogQuery.time(from.get()).orElse(Instant.EPOCH), call.flag("follow"));
      return CompletableFuture.completedFuture(
          ApiResponse.lines(lines).withHeader("Skep-Source", hostname(manager)));
    }
    long since = call.request().query("since").map(ManagerEndpoints::revision).orElse(log.newest());
    var response =
        log.since(since)
            .map(ApiResponse::lines)
            .orElseGet(
                () ->
                    ApiResponse.error(
                        410,
                        "changes since revision %d are no longer kept".formatted(since),
                        "read the objects again, then ask for changes since the `Skep-Revision` of"
                            + " that answer"));
    return CompletableFuture.completedFuture(response.withHeader("Skep-Source", hostname(manager)));
  }

  CompletableFuture<ApiResponse> dockerEvents(ManagerAccess manager, Call call) {
    var events = DockerEvents.of(call.request(), clock.instant());
    return CompletableFuture.completedFuture(ApiResponse.lines(manager.events().docker(events)));
  }

  CompletableFuture<ApiResponse> ingress(ManagerAccess manager) {
    return manager
        .ingress()
        .thenApply(facts -> ApiResponse.json(200, new IngressView(manager.state(), facts).ports()));
  }

  CompletableFuture<ApiResponse> metrics(ManagerAccess manager) {
    return manager
        .ingress()
        .thenCombine(
            new UsageEndpoints(clock).sample(manager),
            (facts, usage) ->
                ApiResponse.plain(
                    200,
                    new Metrics(manager.state(), manager.group(), manager.asOf(), facts, usage)
                        .text()));
  }

  CompletableFuture<ApiResponse> routes(ManagerAccess manager) {
    return manager
        .ingress()
        .thenApply(
            facts ->
                ApiResponse.json(
                    200, new RouteView(manager.state(), facts).routes(clock.instant())));
  }

  /// Adds headers with the age of the data to `response`.
  ApiResponse marked(ApiResponse response, ManagerAccess manager, ClusterState state, boolean now) {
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
        .withHeader("Skep-Revision", String.valueOf(state.revision()));
  }

  /// A state that a majority of managers has confirmed to be up to date.
  static CompletableFuture<ClusterState> barrier(ManagerAccess manager) {
    // A copy, because cancelling it must not fail the original future.
    return manager
        .readBarrier()
        .copy()
        .orTimeout(BARRIER_PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
  }

  /// `NO QUORUM 1/3`
  private static String quorum(ManagerAccess manager) {
    var sight = manager.group();
    var quorum = sight.quorum();
    return "%s %d/%d".formatted(QuorumState.of(sight).word(), quorum.reachable(), quorum.voters());
  }

  private static String hostname(ManagerAccess manager) {
    return nameOf(manager.state(), manager.group().self());
  }

  /// A manager's name for people.
  static String nameOf(ClusterState state, String raftId) {
    return state.nodes().values().stream()
        .filter(node -> node.managerStatus().filter(s -> s.raftId().equals(raftId)).isPresent())
        .map(Node::hostname)
        .filter(name -> !name.isEmpty())
        .findFirst()
        .orElse(raftId);
  }

  private static long revision(String text) {
    try {
      return Long.parseUnsignedLong(text);
    } catch (NumberFormatException e) {
      throw new ControlException(Kind.INVALID, "invalid since '" + text + "': not a revision");
    }
  }
}
