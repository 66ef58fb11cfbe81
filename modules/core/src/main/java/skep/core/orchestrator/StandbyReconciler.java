package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.Draft;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.StandbyLabels;
import skep.core.volumes.StandbyNodes;
import skep.model.CopyLocation;
import skep.model.Node;
import skep.model.RetiredCopy;
import skep.model.Standby;
import skep.model.Standby.StandbyCopy;
import skep.model.StandbyBuilder;
import skep.model.StandbyPolicy;
import skep.model.Task.TaskState;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MovePhase;
import skep.spec.DataMounts;

/// Keeps one [Standby] for each group of volumes that asks for it, chooses its node and starts its
/// rounds. While the home's data is not available or was replaced, the copy may be all that is
/// left: then nothing writes to it or drops it.
public final class StandbyReconciler implements Reconciler {
  private static final String NO_NODE = "no other node can keep the copy; add a node";

  private static final int RETRY_SECONDS_MIN = 10;
  private static final int RETRY_SECONDS_MAX = 300;

  /// How long a round waits for a task that starts.
  private static final Duration START_WAIT = Duration.ofMinutes(1);

  @Override
  public Plan reconcile(Inputs inputs) {
    // A dirty id without a service belongs to a removed service, or to a standby that is due.
    boolean isConcerned =
        !inputs.dirty().volumes().isEmpty()
            || inputs.dirty().services().stream()
                .map(inputs.state()::service)
                .anyMatch(service ->
                    service.isEmpty() || DataMounts.hasVolumes(service.get().taskSpec()));
    return isConcerned ? new StandbyRun(inputs).plan() : Plan.NOTHING;
  }

  /// One call; each step sees the steps before it.
  private static final class StandbyRun {
    private final Inputs inputs;
    private final Instant now;
    private final Draft draft;
    private final PlanBuilder plan = new PlanBuilder();
    private CopyFacts facts;

    /// `NAME NODE` of the homes that have their standby.
    private final Set<String> covered = new TreeSet<>();

    StandbyRun(Inputs inputs) {
      this.inputs = inputs;
      this.now = inputs.now();
      this.draft = new Draft(inputs.state());
      this.facts = new CopyFacts(inputs.state());
    }

    Plan plan() {
      facts.standbys().forEach(this::keep);
      var names = new TreeSet<>(inputs.dirty().volumes());
      inputs.dirty().services().stream()
          .flatMap(id -> inputs.state().service(id).stream())
          .flatMap(service -> facts.volumes().mounts(service).stream())
          .forEach(user -> names.add(user.volume()));
      if (!plan.plan().decisions().isEmpty()) {
        // Volumes that have left a group need a standby of their own.
        inputs
            .state()
            .all(Standby.KIND)
            .values()
            .forEach(old -> names.addAll(old.volumes().keySet()));
      }
      names.forEach(name -> facts.volumes().homes(name).forEach(home -> create(name, home)));
      return plan.plan();
    }

    private void create(String name, Home home) {
      if (home.state() != HomeState.MARKED
          || isCovered(name, home)
          || new StandbyLabels(facts)
              .policy(new TreeMap<>(Collections.singletonMap(name, home)))
              .isEmpty()) {
        return;
      }
      var group = markedGroup(name, home);
      if (group.entrySet().stream().noneMatch(each -> isCovered(each.getKey(), each.getValue()))) {
        var standby =
            StandbyBuilder.builder()
                .id(inputs.ids().get())
                .createdAt(now)
                .updatedAt(now)
                .volumes(CopyFacts.markers(group))
                .homeId(home.nodeId())
                .policy(new StandbyLabels(facts).policy(group).orElseThrow())
                .build();
        put(standby, "created");
        keep(standby);
      }
    }

    private boolean isCovered(String name, Home home) {
      return covered.contains(name + " " + home.nodeId());
    }

    private void cover(SortedMap<String, Home> homes) {
      homes.forEach((name, home) -> covered.add(name + " " + home.nodeId()));
    }

    private SortedMap<String, Home> markedGroup(String name, Home home) {
      var group = facts.group(name, home);
      group.values().removeIf(each -> each.state() != HomeState.MARKED);
      return group;
    }

    private void keep(Standby standby) {
      var homes = facts.homes(standby.volumes());
      var move =
          standby.volumes().keySet().stream()
              .flatMap(name -> facts.runningMove(name).stream())
              .filter(each -> each.phase().isHolding() || uses(each, standby))
              .findFirst();
      if (move.isPresent() || !mayCopy(homes)) {
        cover(homes);
        boolean isSpent = move.filter(each -> hasSpent(each, standby, homes)).isPresent();
        var kept =
            without(
                standby.withRoundId(""),
                locations(standby).stream()
                    .filter(copy ->
                        inputs.state().node(copy.nodeId()).isEmpty()
                            || (isSpent && copy.equals(move.orElseThrow().target())))
                    .toList());
        change(standby, kept, "paused");
        return;
      }
      for (var each : homes.entrySet()) {
        if (isCovered(each.getKey(), each.getValue())) {
          continue;
        }
        boolean isUnused = facts.services(homes).isEmpty();
        var group =
            isUnused
                ? onNodeOf(each.getValue(), homes)
                : markedGroup(each.getKey(), each.getValue());
        var labels = new StandbyLabels(facts);
        // The labels of mounts end with `stack rm`, but the data is still worth its copy.
        var policy =
            labels
                .policy(group)
                .or(() ->
                    Optional.of(standby.policy())
                        .filter(_ -> isUnused && group.keySet().stream().noneMatch(labels::isOff)));
        if (policy.isPresent()) {
          cover(group);
          change(standby, next(standby, group, policy.get()), "updated");
          return;
        }
      }
      plan.remove("standby of " + standby.name() + " -> removed", Standby.KIND, standby.id());
      draft.remove(Standby.KIND, standby.id());
      facts = new CopyFacts(facts.volumes().at(draft.state()));
      locations(standby).forEach(this::drop);
    }

    private boolean mayCopy(SortedMap<String, Home> homes) {
      return facts.areAvailable(homes) && !CopyFacts.isPaused(homes.values());
    }

    private static SortedMap<String, Home> onNodeOf(Home home, SortedMap<String, Home> homes) {
      var group = new TreeMap<>(homes);
      group.values().removeIf(each -> !each.nodeId().equals(home.nodeId()));
      return group;
    }

    private static boolean uses(VolumeMove move, Standby standby) {
      return locations(standby).contains(move.target());
    }

    /// An installed copy leaves the store. One whose installation was begun may have, and is given
    /// up if the home can send another.
    private boolean hasSpent(VolumeMove move, Standby standby, SortedMap<String, Home> homes) {
      return uses(move, standby)
          && (move.phase() == MovePhase.SWITCHING
              || (move.phase() == MovePhase.REVERTING
                  && facts.isReady(move.sourceId())
                  && homes.entrySet().stream()
                      .allMatch(each -> facts.isIntact(each.getKey(), each.getValue()))));
    }

    private Standby next(Standby before, SortedMap<String, Home> group, StandbyPolicy policy) {
      var nodes = new StandbyNodes(facts, group, now);
      var home = group.values().iterator().next();
      var standby =
          without(
                  before,
                  locations(before).stream().filter(copy -> nodes.node(copy).isEmpty()).toList())
              .withPolicy(policy)
              .withVolumes(CopyFacts.markers(group))
              .withHomeId(home.nodeId());
      if (inputs.state().node(home.nodeId()).isEmpty()) {
        return standby.withRoundId("");
      }
      var node = nodes.choose(standby);
      if (node.isEmpty()) {
        return standby.withRoundId("").withError(NO_NODE);
      }
      standby = standby.withTarget(Optional.of(location(standby, node.get())));
      if (!standby.target().equals(before.target())
          || !standby.volumes().equals(before.volumes())
          || !standby.homeId().equals(before.homeId())) {
        standby = standby.withRoundId("").withTriedAt(Instant.EPOCH).withError("");
      }
      return mayCopy(group) ? scheduled(standby, group, node.get()) : standby.withRoundId("");
    }

    private CopyLocation location(Standby standby, Node node) {
      return locations(standby).stream()
          .filter(copy -> copy.nodeId().equals(node.id()))
          .findFirst()
          .orElseGet(() -> CopyLocation.on(node, "standby-" + inputs.ids().get()));
    }

    private Standby scheduled(Standby standby, SortedMap<String, Home> group, Node target) {
      if (facts.isLost(target.id())) {
        var end = target.updatedAt().plus(StandbyNodes.DOWN_TIMEOUT);
        if (end.isAfter(now)) {
          plan.wakeAt(standby.id(), end);
        }
        return standby.withRoundId("");
      }
      if (!standby.roundId().isEmpty() || !facts.isReady(target.id())) {
        return standby;
      }
      var due = standby.triedAt().plus(delay(standby));
      // A time in the future was written with a wrong clock.
      if (due.isAfter(now) && !standby.triedAt().isAfter(now)) {
        plan.wakeAt(standby.id(), due);
        return standby;
      }
      var started = startingUntil(group);
      if (started.isPresent()) {
        plan.wakeAt(standby.id(), started.get());
        return standby;
      }
      return standby.withRoundId(inputs.ids().get()).withTriedAt(now);
    }

    /// A container that starts during a round voids it, as it would right after each move.
    private Optional<Instant> startingUntil(SortedMap<String, Home> group) {
      return facts.services(group).stream()
          .flatMap(service -> inputs.state().tasksOfService(service.id()).values().stream())
          .filter(task -> task.desiredState() == TaskState.RUNNING)
          .filter(task -> task.state().compareTo(TaskState.RUNNING) < 0)
          .filter(task -> !task.createdAt().isAfter(now))
          .map(task -> task.createdAt().plus(START_WAIT))
          .filter(now::isBefore)
          .min(Comparator.naturalOrder());
    }

    /// A failed round may have frozen the services, so it is not repeated at once.
    private static Duration delay(Standby standby) {
      var interval = standby.policy().interval();
      var retry = Math.clamp(interval.toSeconds() / 4, RETRY_SECONDS_MIN, RETRY_SECONDS_MAX);
      return standby.error().isEmpty() ? interval : Duration.ofSeconds(retry);
    }

    private static List<CopyLocation> locations(Standby standby) {
      return Stream.concat(
              standby.copy().map(StandbyCopy::location).stream(), standby.target().stream())
          .distinct()
          .toList();
    }

    private static Standby without(Standby standby, List<CopyLocation> gone) {
      return standby
          .withCopy(standby.copy().filter(copy -> !gone.contains(copy.location())))
          .withTarget(standby.target().filter(target -> !gone.contains(target)));
    }

    /// Drops the copies that `after` has no longer. A round that is given up is due again at once.
    private void change(Standby before, Standby next, String cause) {
      boolean isGivenUp = !before.roundId().isEmpty() && next.roundId().isEmpty();
      var after = isGivenUp ? next.withTriedAt(Instant.EPOCH) : next;
      if (!after.equals(before)) {
        boolean hasLostCopy = before.copy().isPresent() && after.copy().isEmpty();
        put(hasLostCopy ? after.withCreatedAt(now) : after, cause);
        locations(before).stream()
            .filter(copy -> !locations(after).contains(copy))
            .forEach(this::drop);
      }
    }

    private void drop(CopyLocation copy) {
      if (inputs.state().node(copy.nodeId()).isPresent()) {
        plan.put(
            "standby copy on " + copy.nodeName() + " -> dropped", RetiredCopy.obsolete(copy, now));
      }
    }

    private void put(Standby standby, String cause) {
      var changed = standby.withUpdatedAt(now);
      plan.put("standby of " + standby.name() + " -> " + cause, changed);
      draft.put(changed);
      facts = new CopyFacts(facts.volumes().at(draft.state()));
    }
  }
}
