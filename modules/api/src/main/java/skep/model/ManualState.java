package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// What somebody has done to the container of a task that runs in place. The task keeps its own
/// state meanwhile, see [Task#containerState]. [RunState] reads the phase and the exit.
///
/// @param since when the container last started or ended, by its engine's clock
/// @param order number of the last [ContainerOrder] that the node has carried out
/// @param problem why the node cannot start the container yet; empty otherwise
/// @param exit present while the container is stopped because it has exited by itself. The text is
///   the task's error, which is empty after a success; see [Task#asEnded]
@Json
public record ManualState(
    @Json.Property("Phase") ManualPhase phase,
    @Json.Property("Since") Instant since,
    @Json.Property("Order") long order,
    @Json.Property("Problem") String problem,
    @Json.Property("Exit") Optional<String> exit) {

  /// Of a container that nobody has touched.
  public static final ManualState NONE = new ManualState(ManualPhase.RUNNING, Instant.EPOCH, 0, "");

  @Json.Creator
  public ManualState {
    phase = Fields.or(phase, ManualPhase.RUNNING);
    since = Fields.or(since, Instant.EPOCH);
    problem = Fields.text(problem);
    exit = Fields.option(exit);
  }

  /// Of a container that has not exited by itself.
  public ManualState(ManualPhase phase, Instant since, long order, String problem) {
    this(phase, since, order, problem, Optional.empty());
  }

  public ManualState withExit(Optional<String> given) {
    return new ManualState(phase, since, order, problem, given);
  }

  /// A copy with this time, and with texts that have passed `shorten`.
  public ManualState limited(Instant time, UnaryOperator<String> shorten) {
    return new ManualState(phase, time, order, shorten.apply(problem), exit.map(shorten));
  }

  /// State of the container.
  public enum ManualPhase {
    /// It is as the task's state says.
    RUNNING,
    /// It was started again, and its health check has no result yet.
    STARTING,
    PAUSED,
    /// It was stopped or has exited, and may have been removed too.
    STOPPED;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
