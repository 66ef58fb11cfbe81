package skep.model;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/// What a node is to do with the container of a task that runs in place. The leader removes the
/// order when the task's [ManualState] has its number.
///
/// @param number higher than that of any earlier order
/// @param timeout between the stop signal and SIGKILL, in place of the task's grace period
/// @param isHeld whether it still waits for the service's dependencies
@Json
public record ContainerOrder(
    @Json.Property("Number") long number,
    @Json.Property("Action") ContainerAction action,
    @Json.Property("Timeout") Optional<Duration> timeout,
    @Json.Property("Held") boolean isHeld) {

  public ContainerOrder {
    action = Fields.need(action, "Action");
    timeout = Fields.option(timeout);
  }

  /// Whether the container is to run afterwards.
  public boolean starts() {
    return action != ContainerAction.STOP;
  }

  /// As Docker's commands of these names.
  public enum ContainerAction {
    STOP,
    START,
    RESTART;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
