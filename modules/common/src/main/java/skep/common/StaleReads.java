package skep.common;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.client.ApiClient.ApiAnswer;
import skep.client.ApiException;
import skep.health.problems.Freshness;

/// Handles the responses that a manager without a leader gives from its own copy of the state. Each
/// read of a command passes here. Used for one command; thread-safe.
public final class StaleReads {
  private static final ScopedValue<Boolean> ARE_REFUSED = ScopedValue.newInstance();

  private final Consumer<String> warnings;
  private Optional<Freshness> last = Optional.empty();
  private boolean hasWarned;

  /// @param warnings receives one warning, at the first stale response
  public StaleReads(Consumer<String> warnings) {
    this.warnings = warnings;
  }

  /// Runs code whose reads fail without a leader, as writes do.
  public static <T> T refused(Supplier<T> code) {
    return ScopedValue.where(ARE_REFUSED, true).call(code::get);
  }

  /// @throws ApiException for a stale response within [#refused]
  public synchronized void check(ApiAnswer response) {
    var stale = Freshness.of(response);
    if (stale.isEmpty()) {
      if (ARE_REFUSED.isBound() && response.header("Skep-Linearizable").isPresent()) {
        last = Optional.empty(); // The result of a wait comes from its last check.
      }
      return;
    }
    if (!hasWarned) {
      hasWarned = true;
      warnings.accept("warning: " + stale.get().text());
    }
    if (ARE_REFUSED.isBound()) {
      throw new ApiException(503, stale.get().text(), "NO_LEADER", "see `skep swarm status`");
    }
    last = stale;
  }

  /// The last stale response that the command has used.
  public synchronized Optional<Freshness> last() {
    return last;
  }
}
