package skep.common;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.base.Backoff;
import skep.client.ApiException;
import skep.client.UnreachableException;

/// Decides which failures of a command's requests are temporary, and waits for their end. Used for
/// one command; thread-safe.
public final class Retries {
  private static final Duration FIRST_PAUSE = Duration.ofMillis(250);
  private static final Duration PAUSE_MAX = Duration.ofSeconds(4);

  /// An election usually ends within this time. A longer wait is reported to the user.
  private static final Duration BRIEF = Duration.ofSeconds(3);

  private static final ScopedValue<Boolean> IS_OFF = ScopedValue.newInstance();

  private final Pacer pacer;
  private final Duration timeout;
  private final BooleanSupplier hasReachedLeader;
  private final Consumer<String> warnings;
  private final Set<String> reported = ConcurrentHashMap.newKeySet();

  /// The command has waited for these until its timeout, and does not wait for them again.
  private final Set<Obstacle> givenUp = ConcurrentHashMap.newKeySet();

  private enum Obstacle {
    SWARM,
    NODE
  }

  /// A request has failed because of a node that is Ready, but slow.
  static final class SlowNode extends RuntimeException {
    private static final long serialVersionUID = 1L;

    SlowNode(String nodes) {
      super(nodes, null, false, false);
    }

    SlowNode(String nodes, ApiException refusal) {
      super(nodes, refusal, false, false);
    }

    Optional<ApiException> refusal() {
      return getCause() instanceof ApiException refusal ? Optional.of(refusal) : Optional.empty();
    }
  }

  /// A write may have been carried out, and there is no way to find out. The cause is the last
  /// failure.
  static final class UnknownOutcome extends RuntimeException {
    private static final long serialVersionUID = 1L;

    UnknownOutcome(RuntimeException cause) {
      super(
          ApiException.reason(
              cause instanceof SlowNode slow ? slow.refusal().orElseThrow() : cause),
          cause,
          false,
          false);
    }
  }

  Retries(
      Pacer pacer, Duration timeout, BooleanSupplier hasReachedLeader, Consumer<String> warnings) {
    this.pacer = pacer;
    this.timeout = timeout;
    this.hasReachedLeader = hasReachedLeader;
    this.warnings = warnings;
  }

  /// Runs code whose requests are sent only once, because it has its own deadline or must end now.
  public static <T> T off(Supplier<T> code) {
    return ScopedValue.where(IS_OFF, true).call(code::get);
  }

  /// Whether the failure says nothing about the request, but only about the way to the leader.
  static boolean isOutage(RuntimeException failure) {
    return failure instanceof UnreachableException
        || isWithoutLeader(failure)
        || isUnanswered(failure);
  }

  /// The same, or whether the daemon of a member is starting or stopping.
  public static boolean isTemporary(RuntimeException failure) {
    return isOutage(failure) || kind(failure).equals("NOT_IN_SWARM");
  }

  private static boolean isWithoutLeader(RuntimeException failure) {
    return failure instanceof ApiException refusal
        && (Exit.of(refusal) == Exit.NO_LEADER || Exit.of(refusal) == Exit.UNREACHABLE);
  }

  private static boolean isUnanswered(RuntimeException failure) {
    return failure instanceof UnreachableException lost
        ? lost.isOutcomeUnknown() || lost.isSlow()
        : kind(failure).equals("OUTCOME_UNKNOWN");
  }

  private static String kind(RuntimeException failure) {
    return failure instanceof ApiException refusal
        ? refusal.kind().orElse("").toUpperCase(Locale.ROOT)
        : "";
  }

  /// Returns the response to the request. After the timeout it throws the last failure.
  ///
  /// @throws UnknownOutcome instead of a failure that does not tell the result of a write
  <T> T send(boolean isWrite, Supplier<T> request) {
    var start = pacer.now();
    boolean isInDoubt = false;
    for (int failures = 0; ; failures++) {
      try {
        return request.get();
      } catch (ApiException | UnreachableException | SlowNode failure) {
        if (IS_OFF.isBound() || (failures == 0 && Thread.currentThread().isInterrupted())) {
          throw failure;
        }
        isInDoubt |= isWrite && isUnanswered(failure);
        var obstacle = failure instanceof SlowNode ? Obstacle.NODE : Obstacle.SWARM;
        var limit = limit(failure, isInDoubt);
        var waited = Duration.between(start, pacer.now());
        if (limit.isPresent() && waited.compareTo(timeout) >= 0) {
          givenUp.add(obstacle);
        }
        if (limit.isEmpty() || waited.compareTo(limit.get()) >= 0 || givenUp.contains(obstacle)) {
          boolean saysNothing =
              limit.isPresent() || Set.of("FORBIDDEN", "UNAUTHENTICATED").contains(kind(failure));
          throw isInDoubt && saysNothing ? new UnknownOutcome(failure) : failure;
        }
        if (isInDoubt || waited.compareTo(BRIEF) >= 0) {
          report(failure, isInDoubt);
        }
        pause(Backoff.delay(FIRST_PAUSE, PAUSE_MAX, failures), isInDoubt);
      }
    }
  }

  /// How long a request with this failure is repeated; empty if the failure is final. A swarm that
  /// has been unavailable since the command's start is not waited for.
  private Optional<Duration> limit(RuntimeException failure, boolean isInDoubt) {
    if (failure instanceof SlowNode || isUnanswered(failure)) {
      return Optional.of(timeout);
    }
    if (isInDoubt || hasReachedLeader.getAsBoolean()) {
      return isTemporary(failure) ? Optional.of(timeout) : Optional.empty();
    }
    return isWithoutLeader(failure) ? Optional.of(BRIEF) : Optional.empty();
  }

  private void report(RuntimeException failure, boolean isInDoubt) {
    String text;
    if (failure instanceof SlowNode) {
      text = "waiting for a slow node: " + ApiException.reason(failure);
    } else if (isInDoubt) {
      text = "the response to a change was lost; asking the swarm whether it was made";
    } else if (failure instanceof UnreachableException lost) {
      text = lost.isSlow() ? "waiting for the daemon, which is slow" : "connecting again";
    } else {
      text = "waiting for the swarm's leader";
    }
    if (reported.add(text)) {
      warnings.accept("note: " + text);
    }
  }

  private void pause(Duration length, boolean isInDoubt) {
    try {
      pacer.pause(length);
    } catch (InterruptedException _) {
      throw UserError.interrupted(
          "interrupted", isInDoubt ? "the last request may be carried out in the background" : "");
    }
  }
}
