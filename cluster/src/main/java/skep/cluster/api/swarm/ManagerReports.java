package skep.cluster.api.swarm;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ForwardLimit;
import skep.cluster.api.PeerCalls;
import skep.cluster.api.RequestLimits;
import skep.model.ModelJson;
import skep.protocol.ManagerReport;
import skep.text.Failures;

/// Asks managers for their reports and keeps the last one of each. Thread-safe.
public final class ManagerReports {
  static final String PATH = "/skep/manager";

  private final PeerCalls peers;
  private final InstantSource clock;
  private final ConcurrentSkipListMap<String, ManagerReport> remembered =
      new ConcurrentSkipListMap<>();

  public ManagerReports(PeerCalls peers, InstantSource clock) {
    this.peers = peers;
    this.clock = clock;
  }

  /// Result of asking a manager.
  public sealed interface Reply {
    /// @param skew its clock minus this node's, within the time of the request
    record Reported(ManagerReport report, Duration skew) implements Reply {}

    record Silent(String reason) implements Reply {}
  }

  /// Completes within `limit` and never fails. A later answer is kept for the next request.
  public CompletableFuture<Reply> ask(String address, Duration limit) {
    var sent = clock.instant();
    var request =
        new ApiRequest(
            "GET",
            PATH,
            Collections.emptySortedMap(),
            Collections.emptySortedMap(),
            "",
            new Origin.Local());
    return peers
        .call(address, ForwardLimit.last(request), RequestLimits.FORWARD)
        .thenApply(response -> parse(address, response, sent))
        // A copy, because after a timeout the late answer must still be kept.
        .copy()
        .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionally(failure -> new Reply.Silent(reason(address, failure, limit)));
  }

  /// The last report of each manager that has ever sent one, by raft id.
  SortedMap<String, ManagerReport> remembered() {
    return new TreeMap<>(remembered);
  }

  private Reply parse(String address, ApiResponse response, Instant sent) {
    if (response.status() != 200) {
      return new Reply.Silent(
          address + ": " + ErrorBody.parse(response.status(), response.text()).message());
    }
    try {
      var report = ModelJson.read(ManagerReport.class, response.text());
      var took = Duration.between(sent, clock.instant());
      remembered.put(report.id(), report);
      return new Reply.Reported(
          report, Duration.between(sent.plus(took.dividedBy(2)), report.now()));
    } catch (IllegalArgumentException e) {
      return new Reply.Silent(address + ": " + e.getMessage());
    }
  }

  private static String reason(String address, Throwable failure, Duration limit) {
    Optional<Throwable> inner = Optional.ofNullable(failure.getCause());
    var text = inner.orElse(failure).getMessage();
    return failure instanceof TimeoutException || text == null
        ? address + ": no answer within " + limit.toMillis() + " ms"
        : Failures.message(inner.orElse(failure));
  }
}
