package skep.core.orchestrator;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.store.StoreAction;
import skep.core.store.TaskSize;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.Task;

/// The decisions of a reconciler.
///
/// @param decisions in order
/// @param wakeAt by id of a service, a move or a standby: the earliest time at which the same state
///   leads to another plan for it; absent: never
public record Plan(List<Decision> decisions, SortedMap<String, Instant> wakeAt) {

  public static final Plan NOTHING = new Plan(List.of(), new TreeMap<>());

  public Plan {
    decisions = List.copyOf(decisions);
    wakeAt = Collections.unmodifiableSortedMap(new TreeMap<>(wakeAt));
  }

  /// @param cause for people: logged and shown as an event, never parsed
  public record Decision(String cause, StoreAction action) {}

  /// Builder of a plan, for one call of a reconciler. Not thread-safe.
  public static final class PlanBuilder {
    /// Approximate limit for one reconciler in one pass. Writing a batch needs several times its
    /// size in memory, and other requests wait for the pass.
    private static final int DECISIONS_MAX = 2_000;

    private static final long BYTES_MAX = 4 << 20;

    private final List<Plan.Decision> decisions = new ArrayList<>();
    private final SortedMap<String, Task> tasks = new TreeMap<>();
    private long bytes;
    private final SortedMap<String, Instant> wakeAt = new TreeMap<>();

    /// Stores `object`.
    public void put(String cause, ClusterObject object) {
      decisions.add(new Plan.Decision(cause, new StoreAction.Put(object)));
      if (object instanceof Task task) {
        tasks.put(task.id(), task);
        bytes += TaskSize.bytes(task.spec());
      }
    }

    /// The task as it was last [#put], or else `stored`.
    Task latest(Task stored) {
      return tasks.getOrDefault(stored.id(), stored);
    }

    public void remove(String cause, ObjectKind<?> kind, String id) {
      decisions.add(new Plan.Decision(cause, new StoreAction.Remove(kind, id)));
    }

    /// Schedules the next check of the service at `at`, unless an earlier one is scheduled.
    public void wakeAt(String serviceId, Instant at) {
      wakeAt.merge(serviceId, at, (one, other) -> one.isBefore(other) ? one : other);
    }

    /// Whether this pass has reached its limit. The remaining decisions for the service are left to
    /// the next pass, which follows at once.
    public boolean isFull(String serviceId, Instant now) {
      if (decisions.size() < DECISIONS_MAX && bytes < BYTES_MAX) {
        return false;
      }
      wakeAt(serviceId, now);
      return true;
    }

    /// Adds all decisions of `plan`.
    public void addAll(Plan plan) {
      decisions.addAll(plan.decisions());
      plan.wakeAt().forEach(this::wakeAt);
    }

    public Plan plan() {
      return decisions.isEmpty() && wakeAt.isEmpty() ? Plan.NOTHING : new Plan(decisions, wakeAt);
    }
  }
}
