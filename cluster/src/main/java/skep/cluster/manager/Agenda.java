package skep.cluster.manager;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import skep.cluster.loop.EventLoop;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.Plan;

/// Work of the leader's next pass: everything that changed since the last one, and the services
/// whose time has come. Used by the leader only, on its loop.
final class Agenda {

  /// Longest wait between checks, because the wall clock may be changed meanwhile.
  private static final Duration LONGEST_SLEEP = Duration.ofSeconds(15);

  private final EventLoop loop;
  private final Runnable onWake;
  private final TreeSet<String> dirtyServices = new TreeSet<>();
  private final TreeSet<String> dirtyNodes = new TreeSet<>();
  private final TreeSet<String> dirtyVolumes = new TreeSet<>();

  /// Next check by service id, from the last plan for that service.
  private final NavigableMap<String, Instant> wakeAt = new TreeMap<>();

  /// The services that are not due before their time in [#wakeAt], or until they are resumed.
  private final TreeSet<String> postponed = new TreeSet<>();

  /// Start of the last pass. If it is later than now, the wall clock was set back.
  private Instant lastPass = Instant.EPOCH;

  private EventLoop.@Nullable Timer wake;

  /// @param onWake called when a service may be due
  Agenda(EventLoop loop, Runnable onWake) {
    this.loop = loop;
    this.onWake = onWake;
  }

  void add(Dirty changed) {
    dirtyServices.addAll(changed.services());
    dirtyNodes.addAll(changed.nodes());
    dirtyVolumes.addAll(changed.volumes());
  }

  /// Everything that a pass starting now must check. It stays on the agenda until {@link #planned}.
  ///
  /// @param changed what the inputs of that pass have changed
  Dirty due(Instant now, Dirty changed) {
    boolean isSetBack = now.isBefore(lastPass);
    lastPass = now;
    wakeAt.forEach((service, at) -> {
      if (isSetBack || !at.isAfter(now)) {
        dirtyServices.add(service);
        postponed.remove(service);
      }
    });
    var all = new Dirty(dirtyServices, dirtyNodes, dirtyVolumes).plus(changed);
    var services = new TreeSet<>(all.services());
    services.removeAll(postponed);
    return new Dirty(services, all.nodes(), all.volumes());
  }

  /// Removes what the pass has checked.
  ///
  /// @param plan contains the times of the next checks
  void planned(Dirty seen, Plan plan) {
    dirtyServices.removeAll(seen.services());
    dirtyNodes.removeAll(seen.nodes());
    dirtyVolumes.removeAll(seen.volumes());
    seen.services().forEach(wakeAt::remove);
    wakeAt.putAll(plan.wakeAt());
  }

  /// Delays the check of these services until `later`, even if their tasks or nodes change.
  void postpone(Collection<String> services, Instant later) {
    postponed.addAll(services);
    services.forEach(service -> wakeAt.put(service, later));
  }

  /// Ends the delay of each postponed service whose id is accepted by `isResumed`.
  void resume(Predicate<String> isResumed) {
    postponed.removeIf(isResumed);
  }

  /// Schedules the next service's check.
  void sleep() {
    cancelWake();
    wakeAt.values().stream()
        .min(Instant::compareTo)
        .ifPresent(at -> wake = loop.schedule(untilWake(at), onWake));
  }

  void clear() {
    dirtyServices.clear();
    dirtyNodes.clear();
    dirtyVolumes.clear();
    wakeAt.clear();
    postponed.clear();
    cancelWake();
  }

  private Duration untilWake(Instant at) {
    var length = Duration.between(loop.now(), at);
    return length.compareTo(LONGEST_SLEEP) < 0 ? length : LONGEST_SLEEP;
  }

  private void cancelWake() {
    if (wake != null) {
      wake.cancel();
      wake = null;
    }
  }
}
