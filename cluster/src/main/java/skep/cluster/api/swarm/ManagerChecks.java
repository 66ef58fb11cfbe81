package skep.cluster.api.swarm;

import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import skep.client.ApiException.ErrorBody;
import skep.client.SwarmStatus;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ForwardLimit;
import skep.cluster.api.PeerCalls;
import skep.core.requests.ControlException.Kind;
import skep.protocol.RegistryRequests;

/// Tests whether each manager can run commands, which its part in the Raft group does not show. It
/// is sent a read that needs a manager's rights and that it must forward to the leader.
public record ManagerChecks(PeerCalls peers) {
  /// A worker waits 4 s for the whole status.
  private static final Duration TIMEOUT = Duration.ofMillis(2_500);

  private static final Executor RETRY =
      CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS);

  /// Why managers cannot run commands, by raft id. Only voters that take part in a group with a
  /// leader are tested; the status explains the others. Never fails.
  CompletableFuture<SortedMap<String, String>> problems(SwarmStatus status) {
    var checks = new TreeMap<String, CompletableFuture<Optional<String>>>();
    for (var manager : status.managers()) {
      boolean isSelf = manager.id().equals(status.self());
      if (status.writable()
          && manager.voter()
          && manager.reachable()
          && !manager.addr().isEmpty()) {
        if (manager.leader() && !isSelf) {
          // What this manager does with each of its own commands.
          checks.put(status.self(), check(manager.addr()));
        } else if (!isSelf) {
          checks.put(manager.id(), check(manager.addr()));
        }
      }
    }
    return CompletableFuture.allOf(checks.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> {
          var problems = new TreeMap<String, String>();
          checks.forEach((id, check) -> check.join().ifPresent(why -> problems.put(id, why)));
          // The requests to the others were this manager's, so they may have failed with it.
          return problems.containsKey(status.self())
              ? problems.subMap(status.self(), true, status.self(), true)
              : problems;
        });
  }

  /// Tries twice, because one failure may be a change of leader or of a connection.
  private CompletableFuture<Optional<String>> check(String address) {
    return ask(address)
        .thenCompose(problem ->
            problem.isEmpty()
                ? CompletableFuture.completedFuture(problem)
                : CompletableFuture.supplyAsync(() -> address, RETRY).thenCompose(this::ask))
        .completeOnTimeout(
            Optional.of("no response from %s within %d ms".formatted(address, TIMEOUT.toMillis())),
            TIMEOUT.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  private CompletableFuture<Optional<String>> ask(String address) {
    var request =
        new ApiRequest(
            "GET", RegistryRequests.PATH, new TreeMap<>(), new TreeMap<>(), "", new Origin.Local());
    return peers
        .call(address, ForwardLimit.next(request), TIMEOUT)
        .thenApply(ManagerChecks::problem)
        .exceptionally(_ -> Optional.of("the request to " + address + " failed"));
  }

  private static Optional<String> problem(ApiResponse response) {
    if (response.status() == 200) {
      return "false".equals(response.headers().get("Skep-Linearizable"))
          ? Optional.of("it gets no current data from the leader")
          : Optional.empty();
    }
    var error = ErrorBody.parse(response.status(), response.text());
    return Optional.of(
        error.kind().filter(Kind.NOT_A_MANAGER.name()::equals).isPresent()
            ? "the leader treats it as a worker"
            : error.message());
  }
}
