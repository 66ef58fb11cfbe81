package skep.shell.stack;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import skep.common.Pacer;
import skep.model.Task;

/// Keeps a wait going while tasks that were told to stop may still use their grace periods. Each
/// counts from when this machine first saw the stop, because dependents stop one after another.
public final class GracePeriods {
  private final Pacer pacer;
  private final Duration margin;
  private final Set<String> seen = new HashSet<>();
  private Instant until = Instant.MIN;

  /// @param margin how long the wait goes on after a grace period
  public GracePeriods(Pacer pacer, Duration margin) {
    this.pacer = pacer;
    this.margin = margin;
  }

  public void observe(Collection<Task> tasks) {
    for (var task : tasks) {
      if (!task.isLive() && !task.state().isTerminal() && seen.add(task.id())) {
        var end = pacer.now().plus(task.stopLimit()).plus(margin);
        until = end.isAfter(until) ? end : until;
      }
    }
  }

  public boolean areRunning() {
    return pacer.now().isBefore(until);
  }
}
