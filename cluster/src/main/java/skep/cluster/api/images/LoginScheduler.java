package skep.cluster.api.images;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import skep.cluster.api.ManagerAccess;
import skep.cluster.loop.EventLoop;
import skep.core.images.LoginNeed;
import skep.model.Task.TaskState;

/// Runs the [LoginChecks] once a day. The times are only in memory, so a new leader checks all
/// logins. Runs on the leader's loop.
public final class LoginScheduler {
  private static final Duration TICK = Duration.ofMinutes(2);
  private static final Duration PERIOD = Duration.ofDays(1);

  /// After a check without a result, and after a task was rejected, as one is whose pull fails.
  private static final Duration RETRY = Duration.ofHours(1);

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int NEEDS_PER_TICK = 8;

  private final EventLoop loop;
  private final ManagerAccess manager;
  private final BooleanSupplier isLeading;
  private final Supplier<String> ids;

  /// By the key of the need.
  private final Map<String, LastCheck> checks = new TreeMap<>();

  private record LastCheck(Instant at, boolean hasResult) {}

  public LoginScheduler(
      EventLoop loop, ManagerAccess manager, BooleanSupplier isLeading, Supplier<String> ids) {
    this.loop = loop;
    this.manager = manager;
    this.isLeading = isLeading;
    this.ids = ids;
  }

  public void start() {
    loop.schedule(TICK, this::tick);
  }

  private void tick() {
    loop.schedule(TICK, this::tick);
    try {
      if (isLeading.getAsBoolean()) {
        checkDue();
      }
    } catch (RuntimeException bug) {
      loop.contained("registry logins cannot be checked", bug);
    }
  }

  private void checkDue() {
    var needs = LoginNeed.all(manager.state());
    checks.keySet().retainAll(needs.stream().map(LoginNeed::key).toList());
    var due = needs.stream().filter(this::isDue).limit(NEEDS_PER_TICK).toList();
    if (due.isEmpty()) {
      return;
    }
    var now = loop.now();
    due.forEach(need -> checks.put(need.key(), new LastCheck(now, false)));
    var _ =
        new LoginChecks(manager, TIMEOUT)
            .check(due, "logins-" + ids.get())
            .thenAcceptAsync(
                result ->
                    due.stream()
                        .filter(need -> !result.unchecked().contains(need))
                        .forEach(need -> checks.put(need.key(), new LastCheck(now, true))),
                loop);
  }

  private boolean isDue(LoginNeed need) {
    var last = checks.get(need.key());
    if (last == null || last.at().isAfter(loop.now())) {
      return true;
    }
    boolean wasRejected =
        need.services().stream()
            .flatMap(service -> manager.state().tasksOfService(service.id()).values().stream())
            .anyMatch(it -> it.state() == TaskState.REJECTED && it.updatedAt().isAfter(last.at()));
    return !loop.now().isBefore(last.at().plus(last.hasResult() && !wasRejected ? PERIOD : RETRY));
  }
}
