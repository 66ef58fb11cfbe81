package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.core.members.Member;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.CopyImages;
import skep.core.volumes.MoveRules;
import skep.core.volumes.MoveRules.NodeFit;
import skep.model.HomeBuilder;
import skep.model.RetiredCopy;
import skep.model.Task;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.Volume.SetAside;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MoveCause;
import skep.model.VolumeMove.MovePhase;

/// Takes moves through the phases that no node ends, and gives up those that cannot continue. The
/// phases with a job end in [skep.core.volumes.CopyJobs].
///
/// A pass makes one step of a move. A batch may be written in pieces, so the decision to switch or
/// to revert is in the log before any home changes, and the hold ends only after all have.
public final class MoveReconciler implements Reconciler {
  /// For a phase in which services are stopped, unless the live rounds took longer.
  private static final Duration HOLD_TIMEOUT = Duration.ofMinutes(10);

  private static final Duration RETENTION = Duration.ofDays(1);

  private final NodeFit fit;

  public MoveReconciler(NodeFit fit) {
    this.fit = fit;
  }

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    var facts = new CopyFacts(inputs.state());
    for (var move : inputs.state().all(VolumeMove.KIND).values()) {
      new MoveStep(facts, new MoveRules(facts, fit), move, inputs.now(), plan).take();
    }
    for (var copy : inputs.state().all(RetiredCopy.KIND).values()) {
      if (inputs.state().node(copy.nodeId()).isEmpty()) {
        plan.remove("copy " + copy.id() + " -> forgotten   node removed", copy.kind(), copy.id());
      }
    }
    return plan.plan();
  }

  private record MoveStep(
      CopyFacts facts, MoveRules rules, VolumeMove move, Instant now, PlanBuilder plan) {

    void take() {
      switch (move.phase()) {
        case COPYING, WAITING, STOPPING, FINISHING ->
            rules.obstacle(move).or(this::timeout).ifPresentOrElse(this::abandon, this::advance);
        case INSTALLING -> watchTarget();
        case SWITCHING -> changeHomes(true);
        case REVERTING -> changeHomes(false);
        case DONE, FAILED -> cleanUp();
      }
    }

    private Optional<String> timeout() {
      if (move.heldAt().isEmpty()) {
        return Optional.empty();
      }
      var live = Duration.between(move.createdAt(), move.heldAt().get());
      var end = move.since().plus(live.compareTo(HOLD_TIMEOUT) > 0 ? live : HOLD_TIMEOUT);
      if (now.isBefore(end)) {
        plan.wakeAt(move.id(), end);
        return Optional.empty();
      }
      return Optional.of("timed out in the phase " + move.phase().wire());
    }

    private void advance() {
      if (move.phase() == MovePhase.COPYING && move.round() == 0) {
        if (!CopyImages.comeFirst(facts.state(), move)) {
          put(move.withRound(1).enter(MovePhase.COPYING, now));
        }
      } else if (move.phase() == MovePhase.WAITING && areNodesReady() && !isJobRunning()) {
        var awaited = MemberStops.obstacle(facts, move).map(Member::trouble);
        if (awaited.isEmpty()) {
          put(move.enter(MovePhase.STOPPING, now));
        } else if (!awaited.get().repair().isEmpty()) {
          abandon(awaited.get().refusal());
        }
      } else if (move.phase() == MovePhase.STOPPING && tasks().isEmpty()) {
        put(
            move.cause() == MoveCause.MOVE
                ? move.enter(MovePhase.FINISHING, now)
                : MoveRules.installing(facts, move, now));
      }
    }

    private boolean areNodesReady() {
      return facts.isReady(move.target().nodeId())
          && (move.cause() != MoveCause.MOVE || facts.isReady(move.sourceId()));
    }

    private boolean isJobRunning() {
      return tasks().stream()
          .filter(Task::isLive)
          .flatMap(task -> facts.state().service(task.serviceId()).stream())
          .anyMatch(service -> service.spec().mode().isJob());
    }

    /// Those whose container may run, as far as a node can tell.
    private List<Task> tasks() {
      return facts.tasks(facts.homes(move.volumes())).stream()
          .filter(task -> NodeFitness.mayBeRunning(facts.state(), task))
          .toList();
    }

    /// Without an old home to go back to, a target that is down is waited for.
    private void watchTarget() {
      var target = move.target();
      var homes = facts.homes(move.volumes());
      boolean canGoBack = !homes.isEmpty() && facts.areAvailable(homes);
      if (facts.state().node(target.nodeId()).isEmpty()
          || (facts.isLost(target.nodeId()) && canGoBack)) {
        abandon(rules.lost(target.nodeId(), target.nodeName()));
      } else if (canGoBack && homes.values().stream().noneMatch(this::isOnTarget)) {
        timeout().ifPresent(this::abandon);
      }
    }

    private boolean isOnTarget(Home home) {
      return home.nodeId().equals(move.target().nodeId());
    }

    private void changeHomes(boolean isSwitch) {
      boolean isComplete = true;
      for (var each : move.volumes().entrySet()) {
        var name = each.getKey();
        var before = facts.volumes().volume(name).orElseGet(() -> Volume.named(name, now));
        var home = facts.home(move.volumes(), name);
        var after =
            isSwitch
                ? switched(before, home, each.getValue())
                : home.map(old -> reverted(before, old, each.getValue())).orElse(before);
        if (!after.equals(before)) {
          isComplete = false;
          plan.put(
              "volume %s -> %s   %s".formatted(name, after.reason(), move.phase().wire()),
              after.withUpdatedAt(now));
        }
      }
      if (isComplete) {
        put(move.enter(isSwitch ? MovePhase.DONE : MovePhase.FAILED, now));
      }
    }

    private Volume switched(Volume volume, Optional<Home> old, Marker marker) {
      boolean isSwitched =
          old.filter(home -> isOnTarget(home) && !home.isInDoubt())
              .filter(home -> home.marker().generation() >= marker.generation())
              .isPresent();
      if (isSwitched || facts.volumes().ownStorage(volume.name()) != Volume.Storage.LOCAL) {
        return volume;
      }
      var target = move.target();
      var services = old.map(Home::services).orElse(List.of());
      var home =
          HomeBuilder.builder()
              .nodeId(target.nodeId())
              .nodeName(target.nodeName())
              .marker(marker)
              .state(HomeState.MARKED)
              .services(services)
              .isFixed(true)
              .since(now)
              .build();
      return old.map(left ->
              volume
                  .minusHome(left.nodeId())
                  .plusSetAside(
                      new SetAside(
                          left.nodeId(), left.nodeName(), now, divergedAt(volume.name(), left))))
          .orElse(volume)
          .plusHome(home);
    }

    /// Only a move takes all writes along. After a promotion or a restore, the old home has those
    /// that came after the copy, unless it has lost the volume. A node that is cut off cannot tell
    /// whether it wrote anything.
    private Optional<Instant> divergedAt(String name, Home left) {
      boolean isDiverged =
          move.cause() != MoveCause.MOVE
              && (!facts.isReady(left.nodeId())
                  || facts.isIntact(name, left)
                  || facts
                      .volumes()
                      .marker(left.nodeId(), name)
                      .map(Marker::id)
                      .equals(Optional.of(left.marker().id())));
      return isDiverged ? Optional.of(now) : Optional.empty();
    }

    /// The target may have `installed`, or get it later, and the highest generation wins.
    private Volume reverted(Volume volume, Home home, Marker installed) {
      if (isOnTarget(home) || home.marker().generation() > installed.generation()) {
        return volume;
      }
      var raised = home.withMarker(new Marker(home.marker().id(), installed.generation() + 1));
      return volume
          .plusHome(
              facts.hasCurrentData(volume.name(), home)
                  ? raised.withState(HomeState.EXISTING)
                  : raised)
          .plusSetAside(
              new SetAside(
                  move.target().nodeId(), move.target().nodeName(), now, Optional.empty()));
    }

    /// After a failure, the copy stays for as long as it may be the only one.
    private void cleanUp() {
      boolean isDone = move.phase() == MovePhase.DONE;
      var end = move.since().plus(RETENTION);
      var target = move.target();
      if (move.ownsCopy()) {
        if (isDone || facts.areAvailable(facts.homes(move.volumes()))) {
          drop();
          plan.put(describe("releases its copy"), move.withOwnsCopy(false).withUpdatedAt(now));
        }
      } else if (isDone && isReplacedData(target.id())) {
        drop();
      } else if (now.isBefore(end)) {
        plan.wakeAt(move.id(), end);
      } else {
        plan.remove(describe("forgotten"), VolumeMove.KIND, move.id());
      }
    }

    private boolean isReplacedData(String id) {
      return facts.state().object(RetiredCopy.KIND, id).filter(c -> !c.isObsolete()).isPresent();
    }

    private void drop() {
      if (facts.state().node(move.target().nodeId()).isPresent()) {
        plan.put(describe("drops its copy"), RetiredCopy.obsolete(move.target(), now));
      }
    }

    private void abandon(String reason) {
      put(move.abandon(reason, now));
    }

    private void put(VolumeMove next) {
      plan.put(describe((next.phase().wire() + "   " + next.error()).strip()), next);
    }

    private String describe(String what) {
      return "%s of %s to %s -> %s"
          .formatted(move.cause().wire(), move.name(), move.target().nodeName(), what);
    }
  }
}
