package skep.core.orchestrator;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.ClusterState;
import skep.core.volumes.VolumeFacts;
import skep.model.Service;
import skep.model.Task;
import skep.model.TaskSpec.PlacementPreference;
import skep.model.Volume.Home;
import skep.spec.DataMounts.Scope;

/// Keeps each dirty replicated service at its number of replicas. New slots get the lowest free
/// number, from 1.
public final class ReplicatedReconciler implements Reconciler {
  private final Room room;

  public ReplicatedReconciler(Room room) {
    this.room = room;
  }

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var service : inputs.dirtyServices()) {
      if (service.spec().mode().replicated().isPresent()) {
        reconcile(inputs, service, plan);
      }
    }
    return plan.plan();
  }

  private void reconcile(Inputs inputs, Service before, PlanBuilder plan) {
    var slots = Slot.byNumber(inputs.state().tasksOfService(before.id()).values());
    var occupied = new ArrayList<Slot>();
    for (var slot : slots.values()) {
      if (slot.newest().isPresent()) {
        occupied.add(slot.in(inputs.state(), before));
      }
    }
    var service = new UpdateProgress(inputs, plan).advance(before, occupied);
    if (!service.equals(before)) {
      occupied.replaceAll(slot -> slot.in(inputs.state(), service));
    }
    var keeper = new SlotKeeper(inputs, service, plan);
    int replicas =
        Capacity.slots(inputs.state(), service.spec().mode().replicas(), occupied.size());
    if (occupied.size() > replicas) {
      var gone = new TreeSet<Integer>();
      for (var slot : victims(inputs.state(), service, occupied, replicas)) {
        if (replicas == 0) {
          keeper.removeInOrder(slot, "scaled down to 0");
        } else {
          keeper.remove(slot, "scaled down to " + replicas);
        }
        gone.add(slot.number());
      }
      occupied.removeIf(slot -> gone.contains(slot.number()));
    }
    new Rollout(inputs, service, plan, room).keep(occupied);
    fillFree(keeper, slots, replicas - occupied.size());
  }

  private static void fillFree(SlotKeeper keeper, SortedMap<Integer, Slot> slots, int count) {
    int left = count;
    for (int number = 1; left > 0 && !keeper.isPassFull(); number++) {
      var slot = slots.getOrDefault(number, new Slot(number, Optional.empty(), List.of()));
      if (slot.newest().isEmpty()) {
        keeper.fill(slot, "slot " + number + " empty");
        left--;
      }
    }
  }

  /// @param index the slot's place, from 1, among those of its node or of its label's value; 0
  ///   without a node
  private record Ranked(Slot slot, boolean isAtHome, boolean isRunning, int index) {
    static final Comparator<Ranked> KEPT_FIRST =
        Comparator.comparing((Ranked one) -> !one.isAtHome())
            .thenComparing(one -> !one.isRunning())
            .thenComparingInt(Ranked::index)
            .thenComparingInt(one -> one.slot().number());
  }

  /// The slots to remove when only `kept` may remain: first those that do not run, then those of
  /// the fullest values of the spread preferences, then those on the nodes with most tasks of this
  /// service, higher slots first. A slot at the home of the service's volume always stays. Slots
  /// with volumes of their own go by number alone, so that scaling up again finds the same data.
  private static List<Slot> victims(
      ClusterState state, Service service, List<Slot> slots, int kept) {
    var facts = new VolumeFacts(state);
    var volumes = facts.mounts(service, 1);
    if (volumes.stream()
        .anyMatch(user -> user.use().scope() == Scope.SLOT && facts.needsHome(user))) {
      return List.copyOf(slots.subList(kept, slots.size()));
    }
    var homes =
        volumes.stream()
            .flatMap(user ->
                facts
                    .homeOf(user)
                    .map(List::of)
                    .orElseGet(() -> facts.homes(user.volume()))
                    .stream())
            .map(Home::nodeId)
            .toList();
    var byRunning = new ArrayList<>(slots);
    byRunning.sort(Comparator.comparing((Slot slot) -> !slot.isRunning()));
    var onNode = new TreeMap<String, Integer>();
    var ranked = new ArrayList<Ranked>();
    for (var slot : byRunning) {
      var node = slot.newest().flatMap(Task::nodeId);
      int index = node.isEmpty() ? 0 : onNode.merge(node.get(), 1, Integer::sum);
      boolean isAtHome = index == 1 && node.filter(homes::contains).isPresent();
      boolean isRunning =
          slot.newest().filter(task -> NodeFitness.isHealthy(state, task)).isPresent();
      ranked.add(new Ranked(slot, isAtHome, isRunning, index));
    }
    ranked.sort(Ranked.KEPT_FIRST);
    var preferences = service.spec().taskTemplate().placement().preferences();
    for (int depth = preferences.size(); depth > 0; depth--) {
      interleave(state, ranked, preferences.subList(0, depth));
    }
    return ranked.subList(kept, ranked.size()).stream().map(Ranked::slot).toList();
  }

  /// Orders the slots so that the values of these preferences take turns. The slots of one value
  /// keep their order.
  private static void interleave(
      ClusterState state, List<Ranked> ranked, List<PlacementPreference> preferences) {
    var counts = new LinkedHashMap<List<String>, Integer>();
    ranked.replaceAll(one -> {
      var node = one.slot().newest().flatMap(Task::nodeId).flatMap(state::node);
      var values = node.map(it -> preferences.stream().map(by -> by.labelValue(it)).toList());
      int index = values.map(key -> counts.merge(key, 1, Integer::sum)).orElse(0);
      return new Ranked(one.slot(), one.isAtHome(), one.isRunning(), index);
    });
    ranked.sort(Ranked.KEPT_FIRST);
  }
}
