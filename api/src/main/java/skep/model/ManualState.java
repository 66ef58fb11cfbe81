package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Locale;

/// What somebody has done to the container of a task that runs in place. The task keeps its own
/// state meanwhile, see [Task#containerState].
///
/// @param since when the container last started or ended, by its engine's clock
/// @param order number of the last [ContainerOrder] that the node has carried out
/// @param problem why the node cannot start the container yet; empty otherwise
@Json
public record ManualState(
    @Json.Property("Phase") ManualPhase phase,
    @Json.Property("Since") Instant since,
    @Json.Property("Order") long order,
    @Json.Property("Problem") String problem) {

  /// Of a container that nobody has touched.
  public static final ManualState NONE = new ManualState(ManualPhase.RUNNING, Instant.EPOCH, 0, "");

  public ManualState {
    phase = Fields.or(phase, ManualPhase.RUNNING);
    since = Fields.or(since, Instant.EPOCH);
    problem = Fields.text(problem);
  }

  /// State of the container.
  public enum ManualPhase {
    /// It is as the task's state says.
    RUNNING,
    /// It was started again, and its health check has no result yet.
    STARTING,
    PAUSED,
    /// It was stopped, and may have been removed too.
    STOPPED;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
