package skep.ingress;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import skep.spec.ClientAddress;

/// Round-robin over the tasks of a port, without those that recently did not answer. A task that
/// fails is skipped for a while; then the node probes it with a connection of its own instead of a
/// client's, and uses it again if it accepts. If all tasks have failed, all are tried, because a
/// wrong guess must not close a port. Tasks that see their clients' addresses go before all others.
///
/// Taking a turn is one atomic increment, so the order holds across threads. Any thread may call
/// it.
///
/// If tasks that see their clients did not go first, only some of a client's connections would show
/// its address. The cost is that one node's clients are not spread over the other nodes.
public final class Rotation {
  private static final int MAX_ATTEMPTS = 8;

  private final long ejectionNanos;
  private final AtomicInteger turn = new AtomicInteger();
  private volatile Target[] ready = {};
  private volatile boolean isAnyEjected;
  private volatile int attempts;
  private List<Target> all = List.of();
  private List<Target> leaving = List.of();

  public Rotation(Duration ejection) {
    this.ejectionNanos = ejection.toNanos();
  }

  /// Replaces the tasks. Remaining tasks keep their counters and ejection, and the turn continues,
  /// so frequent changes favour no task.
  public synchronized void replace(List<Target> targets) {
    var before = new ArrayList<>(all);
    before.addAll(leaving);
    all = targets.stream().map(target -> known(before, target)).toList();
    leaving =
        before.stream().filter(target -> !all.contains(target) && target.active() > 0).toList();
    before.forEach(target -> target.leave(!all.contains(target), !all.isEmpty()));
    all.forEach(target -> target.leave(false, true));
    attempts = Math.clamp(all.size(), 2, MAX_ATTEMPTS);
    select();
  }

  /// The next task; empty if there is none.
  public Optional<Target> next() {
    var targets = ready;
    if (targets.length == 0) {
      return Optional.empty();
    }
    return Optional.of(targets[Math.floorMod(turn.getAndIncrement(), targets.length)]);
  }

  /// The task with this id if it is ready, else the next one.
  ///
  /// @param taskId empty: none in particular
  public Optional<Target> next(String taskId) {
    var named = find(taskId);
    return named.isPresent() ? named : next();
  }

  /// The task with this id if it is ready.
  private Optional<Target> find(String taskId) {
    if (!taskId.isEmpty()) {
      for (var target : ready) {
        if (target.taskId().equals(taskId)) {
          return Optional.of(target);
        }
      }
    }
    return Optional.empty();
  }

  /// The attempts in one round of [ConnectRetries]. A single task is tried twice: it may be
  /// restarting, or this node may briefly lack source ports.
  int attempts() {
    return attempts;
  }

  /// The tasks that take turns now.
  List<Target> ready() {
    return List.of(ready);
  }

  boolean hasTasks() {
    return ready.length > 0;
  }

  /// False if the last connection to each task failed.
  public boolean reachesAny() {
    var targets = ready;
    return targets.length > 0 && !targets[0].isEjected();
  }

  /// Whether `target`, which just failed, is the only task.
  boolean isAlone(Target target) {
    var targets = ready;
    return targets.length == 1 && targets[0].equals(target);
  }

  /// `target` did not accept a connection.
  public synchronized void failed(Target target, long nowNanos) {
    target.countFailure();
    target.eject(nowNanos + ejectionNanos);
    select();
  }

  /// `target` accepted a connection.
  public void answered(Target target) {
    if (target.isEjected()) {
      readmit(target);
    }
  }

  /// A task that was skipped long enough and must be probed; returned to one caller only.
  public Optional<Target> dueProbe(long nowNanos) {
    return isAnyEjected ? claimProbe(nowNanos) : Optional.empty();
  }

  private synchronized void readmit(Target target) {
    target.admit();
    select();
  }

  private synchronized Optional<Target> claimProbe(long nowNanos) {
    for (var target : all) {
      if (target.isEjected() && nowNanos - target.probeAtNanos() >= 0) {
        target.eject(nowNanos + ejectionNanos);
        return Optional.of(target);
      }
    }
    return Optional.empty();
  }

  synchronized List<Target> everyone() {
    leaving = leaving.stream().filter(target -> target.active() > 0).toList();
    var everyone = new ArrayList<>(all);
    everyone.addAll(leaving);
    everyone.sort(Comparator.comparing(Target::taskId));
    return everyone;
  }

  private void select() {
    var healthy = all.stream().filter(target -> !target.isEjected()).toList();
    isAnyEjected = healthy.size() < all.size();
    var preferred = healthy.stream().filter(each -> each.source() == ClientAddress.KEEP).toList();
    var usable = healthy.isEmpty() ? all : healthy;
    ready = (preferred.isEmpty() ? usable : preferred).toArray(Target[]::new);
  }

  private static Target known(List<Target> before, Target target) {
    var known = before.stream().filter(target::isSameAs).findFirst().orElse(target);
    known.follow(target);
    return known;
  }
}
