package skep.cluster.api.server;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiResponse;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.text.Failures;

/// Retries a request until its response is final, through elections and the loss of a manager. Safe
/// because the request keeps its id, by which the log recognises it.
///
/// @param timeout shorter than a client's time limit, so that the client gets the reason
record LeaderRetry(Duration timeout) {
  private static final Executor PAUSE =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

  /// @param attempt sends the request once; its future never fails, refusals are responses
  CompletableFuture<ApiResponse> keepTrying(Supplier<CompletableFuture<ApiResponse>> attempt) {
    var deadline = System.nanoTime() + timeout.toNanos();
    return keepTrying(attempt, deadline, Optional.empty());
  }

  /// Retries only while there is no leader, so the request is never carried out twice.
  CompletableFuture<ApiResponse> awaitLeader(Supplier<CompletableFuture<ApiResponse>> attempt) {
    return awaitLeader(attempt, System.nanoTime() + timeout.toNanos());
  }

  private CompletableFuture<ApiResponse> awaitLeader(
      Supplier<CompletableFuture<ApiResponse>> attempt, long deadline) {
    return attempt
        .get()
        .thenCompose(response ->
            refusal(response).equals(Optional.of(Kind.NO_LEADER))
                    && System.nanoTime() - deadline < 0
                ? CompletableFuture.runAsync(() -> {}, PAUSE)
                    .thenCompose(_ -> awaitLeader(attempt, deadline))
                : CompletableFuture.completedFuture(response));
  }

  /// The kind of a refusal; empty for any other response.
  static Optional<Kind> refusal(ApiResponse response) {
    if (response.status() < 400) {
      return Optional.empty();
    }
    var name = ErrorBody.parse(response.status(), response.text()).kind().orElse("");
    for (var kind : Kind.values()) {
      if (kind.name().equals(name)) {
        return Optional.of(kind);
      }
    }
    return Optional.empty();
  }

  /// @param lost the response to an earlier attempt whose response was lost
  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private CompletableFuture<ApiResponse> keepTrying(
      Supplier<CompletableFuture<ApiResponse>> attempt, long deadline, Optional<ApiResponse> lost) {
    return attempt
        .get()
        .thenCompose(response -> {
          var kind = refusal(response);
          boolean isLost = kind.filter(Kind.OUTCOME_UNKNOWN::equals).isPresent();
          boolean isElecting = kind.filter(Kind.NO_LEADER::equals).isPresent();
          var unknown = isLost ? Optional.of(response) : lost;
          if ((isLost || isElecting) && System.nanoTime() - deadline < 0) {
            return CompletableFuture.runAsync(() -> {}, PAUSE)
                .thenCompose(_ -> keepTrying(attempt, deadline, unknown));
          }
          return CompletableFuture.completedFuture(last(response, unknown));
        });
  }

  /// A refusal after an attempt whose response was lost does not tell the result of that attempt.
  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private ApiResponse last(ApiResponse response, Optional<ApiResponse> lost) {
    var kind = refusal(response);
    if (kind.isEmpty()) {
      return response;
    }
    return switch (kind.get()) {
      case NO_LEADER,
          NO_QUORUM,
          NO_MANAGER,
          OUTCOME_UNKNOWN,
          UNAUTHENTICATED,
          FORBIDDEN,
          NOT_IN_SWARM ->
          lost.map(LeaderRetry::unknown)
              .orElseGet(() ->
                  kind.get() == Kind.NO_LEADER ? ApiResponse.refused(noElection()) : response);
      case INVALID,
          NOT_FOUND,
          EXISTS,
          PRECONDITION,
          NEEDS_CONSENT,
          OUT_OF_SEQUENCE,
          UNIMPLEMENTED,
          NOT_A_MANAGER ->
          response;
    };
  }

  private static ApiResponse unknown(ApiResponse lost) {
    var error = ErrorBody.parse(lost.status(), lost.text());
    return ApiResponse.refused(
        new ControlException(
            Kind.OUTCOME_UNKNOWN,
            error.message(),
            "it is not known whether it was done: check before you repeat it, see `skep swarm"
                + " status`"));
  }

  private ControlException noElection() {
    var none = ControlException.noLeader();
    return new ControlException(
        Kind.NO_LEADER,
        "%s None was elected within %d s; nothing was done."
            .formatted(Failures.message(none), timeout.toSeconds()),
        "try again; `skep swarm status` shows who answers");
  }
}
