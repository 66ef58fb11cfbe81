package skep.cluster.api.server;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ForwardLimit;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.PeerCalls;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.swarm.ManagerReports;
import skep.cluster.api.swarm.ManagerReports.Reply;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.health.GroupView;
import skep.model.Node.ManagerStatus;
import skep.protocol.ManagerReport;

/// Forwards requests to a manager that can answer them, skipping dead or unreachable ones.
record RequestForwarder(PeerCalls peers, ManagerReports reports) {
  /// Time limit for a manager that was just reachable. After that the request is sent again, with
  /// the same request id.
  private static final Duration RESPONSE_TIMEOUT = RequestLimits.FORWARD;

  private static final Executor LEADER_CHECK =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS);

  private static final Executor IMPATIENCE =
      CompletableFuture.delayedExecutor(RequestLimits.PROMPT.toMillis(), TimeUnit.MILLISECONDS);
  private static final Executor LAST_WORD = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);

  /// Asks all managers for their state at once, then sends the request to one that knows a leader,
  /// or else to the one with the newest data. A request is never sent to a manager that may be
  /// dead, because it could be carried out much later.
  ///
  /// Fails with {@link ControlException}: NO_MANAGER when none answers, otherwise like {@link
  /// PeerCalls#call}.
  CompletableFuture<ApiResponse> toAnyManager(List<String> addresses, ApiRequest request) {
    var next = ForwardLimit.next(request);
    return found(addresses)
        .thenCompose(found ->
            peers
                .call(found, next, RESPONSE_TIMEOUT)
                .exceptionallyCompose(RequestForwarder::retried));
  }

  /// Gives up on the leader when this manager does, because an unreachable leader never answers.
  CompletableFuture<ApiResponse> toLeader(ManagerAccess here, String leaderId, ApiRequest request) {
    var next = ForwardLimit.next(request);
    var address =
        here.state().nodes().values().stream()
            .flatMap(node -> node.managerStatus().stream())
            .filter(status -> status.raftId().equals(leaderId))
            .map(ManagerStatus::addr)
            .findFirst()
            .orElseThrow(ControlException::noLeader);
    var response =
        peers.call(address, next, RESPONSE_TIMEOUT).exceptionallyCompose(RequestForwarder::retried);
    watch(here, leaderId, response);
    return response;
  }

  private static void watch(
      ManagerAccess here, String leaderId, CompletableFuture<ApiResponse> response) {
    LEADER_CHECK.execute(() -> {
      if (response.isDone()) {
        return;
      }
      if (here.group().leader().filter(leaderId::equals).isPresent()) {
        watch(here, leaderId, response);
      } else if (here.group().member(leaderId).filter(GroupView.Member::isLinked).isPresent()) {
        // It no longer leads but is reachable, so it can report the result itself.
        LAST_WORD.execute(() -> lost(response));
      } else {
        lost(response);
      }
    });
  }

  private static void lost(CompletableFuture<ApiResponse> response) {
    response.completeExceptionally(
        ControlException.rpc(Kind.OUTCOME_UNKNOWN, "the leader was lost while it was asked"));
  }

  /// A manager that was found and has gone is treated like an election.
  private static CompletableFuture<ApiResponse> retried(Throwable failure) {
    var cause = failure.getCause() == null ? failure : failure.getCause();
    return CompletableFuture.failedFuture(
        cause instanceof ControlException e && e.kind() == Kind.NO_MANAGER
            ? ControlException.noLeader()
            : cause);
  }

  private CompletableFuture<String> found(List<String> addresses) {
    if (addresses.isEmpty()) {
      return CompletableFuture.failedFuture(
          new ControlException(Kind.NO_MANAGER, "this node knows no manager"));
    }
    var search = new Search(addresses.size());
    for (var address : addresses) {
      var _ =
          reports
              .ask(address, RESPONSE_TIMEOUT)
              .thenAccept(response -> search.answered(address, response));
    }
    IMPATIENCE.execute(search::hurry);
    return search.found;
  }

  /// Collects the managers' answers as they arrive.
  private static final class Search {
    private final CompletableFuture<String> found = new CompletableFuture<>();
    private final List<Candidate> candidates = new ArrayList<>();
    private final List<String> reasons = new ArrayList<>();
    private int awaited;
    private boolean isHurried;

    private record Candidate(String address, ManagerReport report) {}

    Search(int awaited) {
      this.awaited = awaited;
    }

    synchronized void answered(String address, Reply response) {
      awaited--;
      switch (response) {
        case Reply.Reported(var report, var _) -> {
          candidates.add(new Candidate(address, report));
          if (report.isLed()) {
            found.complete(address);
          }
        }
        case Reply.Silent(var reason) -> reasons.add(reason);
      }
      decide();
    }

    /// From now on any manager will do. Slow ones are still awaited while none has answered.
    synchronized void hurry() {
      isHurried = true;
      decide();
    }

    private void decide() {
      if (awaited == 0 || isHurried) {
        best().ifPresent(best -> found.complete(best.address()));
      }
      if (awaited == 0 && !found.isDone()) {
        found.completeExceptionally(noManager());
      }
    }

    private Optional<Candidate> best() {
      return candidates.stream().max(Comparator.comparingLong(each -> each.report().commitIndex()));
    }

    private ControlException noManager() {
      reasons.sort(Comparator.naturalOrder());
      return new ControlException(
          Kind.NO_MANAGER,
          "no manager answers this worker: " + String.join(", ", reasons),
          "start one of them, or look at this host's network; `skep swarm status` shows what is"
              + " known here");
    }
  }
}
