package skep.core.requests;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.core.members.Member;
import skep.core.orchestrator.MemberStops;
import skep.core.requests.ControlException.Kind;
import skep.core.scheduler.Scheduler;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.CopyImages;
import skep.core.volumes.MoveRules;
import skep.core.volumes.SupersededCopies;
import skep.core.volumes.UnnamedCopies;
import skep.core.volumes.VolumeFacts;
import skep.model.CopyLocation;
import skep.model.Limits;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.model.RetiredCopy;
import skep.model.Standby;
import skep.model.Task;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MoveCause;
import skep.model.VolumeMove.MovePhase;
import skep.model.VolumeMoveBuilder;

/// Begins and cancels moves. Each request returns the id of its move, and a request that is
/// repeated while its move runs returns the same id.
final class MoveRequests {
  private final Draft draft;
  private final ClusterState state;
  private final CopyFacts facts;
  private final MoveRules rules;
  private final VolumeRequests volumes;
  private final Instant now;
  private final Supplier<String> ids;

  MoveRequests(Draft draft, Instant now, Supplier<String> ids) {
    this.draft = draft;
    this.state = draft.state();
    this.facts = new CopyFacts(state);
    this.rules = new MoveRules(facts, Scheduler::refusal);
    this.volumes = new VolumeRequests(draft, now, ids);
    this.now = now;
    this.ids = ids;
  }

  String move(ControlRequest.MoveVolume request) {
    var name = volumes.find(request.name()).name();
    var wanted = request.node().map(reference -> Lookup.connectedNode(state, reference));
    var running =
        facts
            .runningMove(name)
            .filter(move -> move.cause() == MoveCause.MOVE)
            .filter(
                move -> wanted.map(node -> node.id().equals(move.target().nodeId())).orElse(true));
    if (running.isPresent()) {
      return running.get().id();
    }
    var home = home(name, request.from());
    var group = facts.group(name, home);
    group.keySet().forEach(each -> VolumeGuards.checkNotMoving(state, each));
    if (wanted.filter(node -> node.id().equals(home.nodeId())).isPresent()) {
      throw new ControlException(
          Kind.EXISTS, "volume %s is on %s already".formatted(name, home.nodeName()));
    }
    if (home.state() == HomeState.NEW) {
      throw new ControlException(
          Kind.PRECONDITION,
          "volume %s has no data yet".formatted(name),
          "choose its node with `skep volume home %s NODE --empty`".formatted(name));
    }
    VolumeGuards.checkNotCutOff(state, name, List.of(home));
    if (!facts.isReady(home.nodeId())) {
      throw new ControlException(
          Kind.PRECONDITION,
          "volume %s is on %s, which does not answer".formatted(name, home.nodeName()),
          "a move reads the data there; see `skep volume inspect --pretty %s`".formatted(name));
    }
    return begin(
        wanted
            .map(node -> moveTo(group, home, node))
            .orElseGet(() -> bestMove(name, group, home, request.avoid())));
  }

  /// A standby copy on the target is the base of the move, so that only the changes are sent.
  private VolumeMove moveTo(SortedMap<String, Home> group, Home home, Node node) {
    var base =
        facts
            .standby(group.firstKey(), group.values().iterator().next())
            .filter(standby -> standby.volumes().keySet().equals(group.keySet()))
            .flatMap(Standby::target)
            .filter(copy -> copy.nodeId().equals(node.id()));
    var move =
        created(
                MoveCause.MOVE,
                CopyFacts.markers(group),
                base.orElseGet(() -> CopyLocation.on(node, "move-" + ids.get())))
            .withSourceId(home.nodeId())
            .withSourceName(home.nodeName())
            .withOwnsCopy(base.isEmpty())
            .enter(MovePhase.COPYING, now);
    return CopyImages.comeFirst(state, move) ? move.withRound(0) : move;
  }

  /// Returns a move to the node of the standby copy, or else to the node with the fewest tasks.
  private VolumeMove bestMove(
      String name, SortedMap<String, Home> group, Home home, List<String> avoid) {
    var moves =
        state.nodes().values().stream()
            .filter(node -> NodeAbility.of(node).takesWork() && !node.id().equals(home.nodeId()))
            .filter(node -> !avoid.contains(node.id()))
            .sorted(
                Comparator.comparing(NodeAbility::of)
                    .thenComparingLong(this::liveTasks)
                    .thenComparing(Node::name))
            .map(node -> moveTo(group, home, node))
            .sorted(Comparator.comparing(VolumeMove::ownsCopy))
            .toList();
    var reasons = new ArrayList<String>();
    for (var move : moves) {
      var obstacle = rules.obstacle(move);
      if (obstacle.isEmpty()) {
        return move;
      }
      reasons.add(obstacle.get());
    }
    throw refusal(
        "no node can take volume %s: ".formatted(name)
            + reasons.stream().findFirst().orElse("no other node is ready"));
  }

  private long liveTasks(Node node) {
    return state.tasksOfNode(node.id()).values().stream().filter(Task::isLive).count();
  }

  String promote(ControlRequest.PromoteVolume request) {
    var name = volumes.find(request.name()).name();
    var running = facts.runningMove(name).filter(move -> move.cause() == MoveCause.PROMOTION);
    if (running.isPresent()) {
      return running.get().id();
    }
    var home = home(name, request.from());
    var standby = facts.standby(name, home);
    var copy =
        facts.volumes().newer().of(name, home).stream()
            .findFirst()
            .or(() -> standby.flatMap(Standby::copy))
            .filter(whole -> whole.volumes().contains(name))
            .orElseThrow(() ->
                new ControlException(
                    Kind.PRECONDITION,
                    "volume %s has no standby copy".formatted(name),
                    "see `skep volume inspect --pretty %s`".formatted(name)));
    var homes = new TreeMap<>(facts.homes(standby.map(Standby::volumes).orElseGet(TreeMap::new)));
    homes.keySet().retainAll(copy.volumes());
    for (var each : copy.volumes()) {
      VolumeGuards.checkNotMoving(state, each);
      if (!homes.containsKey(each)) {
        facts.volumes().homes(each).stream()
            .filter(other -> other.nodeId().equals(home.nodeId()))
            .forEach(other -> homes.put(each, other));
      }
      if (!Optional.ofNullable(homes.get(each))
          .map(Home::nodeId)
          .orElse("")
          .equals(home.nodeId())) {
        throw refusal(
            "the standby copy includes volume %s, which no longer has its home on %s"
                .formatted(each, home.nodeName()));
      }
    }
    requireLoss(name, homes, home, copy.location());
    var unable =
        state
            .node(copy.location().nodeId())
            .filter(VolumeFacts::isReady)
            .flatMap(node -> rules.unableToRun(homes, node));
    if (unable.isPresent()) {
      throw refusal(unable.get());
    }
    return begin(
        created(MoveCause.PROMOTION, CopyFacts.markers(homes), copy.location())
            .withSourceId(home.nodeId())
            .withSourceName(home.nodeName())
            .enter(MovePhase.STOPPING, now));
  }

  /// A promotion loses writes, so it is refused while the home can still provide its data.
  private void requireLoss(
      String name, SortedMap<String, Home> homes, Home home, CopyLocation copy) {
    VolumeGuards.checkNotCutOff(state, name, List.of(home));
    if (facts.isLost(home.nodeId())) {
      return;
    }
    if (!facts.isReady(home.nodeId())) {
      throw refusal(
          "%s is not known to be down yet; try again in a few seconds".formatted(home.nodeName()));
    }
    if (!CopyFacts.isPaused(homes.values())
        && homes.entrySet().stream()
            .allMatch(each -> facts.isIntact(each.getKey(), each.getValue()))) {
      throw refusal(
          "%1$s is up and has volume %2$s; `skep volume mv %2$s %3$s` loses nothing"
              .formatted(home.nodeName(), name, copy.nodeName()));
    }
  }

  String install(ControlRequest.InstallVolumes request) {
    var node = Lookup.connectedNode(state, request.node());
    if (request.names().isEmpty()
        || request.names().size() > Limits.ENTRIES_MAX
        || !VolumeRequests.NAME.matcher(request.copyId()).matches()) {
      throw new ControlException(Kind.INVALID, "the volumes and the id of a copy are required");
    }
    var copy = CopyLocation.on(node, request.copyId());
    var running = facts.runningMoves().filter(move -> move.target().equals(copy)).findFirst();
    if (running.isPresent()) {
      return running.get().id();
    }
    var markers = new TreeMap<String, Marker>();
    for (var name : request.names()) {
      VolumeRequests.requireName(name);
      VolumeRequests.requireLocal(name, facts.volumes().storage(name));
      VolumeGuards.checkNotMoving(state, name);
      var homes = facts.volumes().homes(name);
      VolumeGuards.checkNotCutOff(state, name, homes);
      markers.put(
          name,
          homes.isEmpty()
              ? new Marker(ids.get(), facts.volumes().nextGeneration(name))
              : home(name, Optional.of(node.id()).filter(_ -> homes.size() > 1)).marker());
    }
    // A failed restore drops only the copy that was unpacked for it.
    boolean isKnown =
        facts.isKeptOrStandby(copy.id()) || new UnnamedCopies(facts).find(copy.id()).isPresent();
    var id = begin(created(MoveCause.RESTORE, markers, copy).withOwnsCopy(!isKnown));
    request.takenAt().ifPresent(at -> setOlderStandbysAside(facts.homes(markers), at));
    return id;
  }

  /// Sets the standby copies of lost data aside as replaced data, if the backup is newer than all
  /// of them. Otherwise [SupersededCopies] keeps the copies as diverged. The data of a cluster's
  /// member never counts as lost here, because the member gets the current data from the other
  /// members.
  private void setOlderStandbysAside(SortedMap<String, Home> homes, Instant takenAt) {
    boolean replacesLostData = false;
    for (var each : homes.entrySet()) {
      var name = each.getKey();
      var home = each.getValue();
      var copy = facts.standby(name, home).flatMap(Standby::copy);
      if (copy.isPresent()) {
        if (!takenAt.isAfter(facts.volumes().newer().dataTime(copy.get()))) {
          return;
        }
        replacesLostData |=
            (facts.isLost(home.nodeId()) || facts.isMissing(name, home))
                && facts.volumes().clusterOf(name).isEmpty();
      }
    }
    if (replacesLostData) {
      homes.forEach((name, home) -> SupersededCopies.setStandbyAside(draft, name, home, now));
    }
  }

  String cancel(String name) {
    var move =
        facts
            .runningMove(volumes.find(name).name())
            .orElseThrow(() -> refusal("volume %s is not being moved".formatted(name)));
    if (move.phase().isInstalling()) {
      throw refusal(
          "%1$s is installing the data, which cannot be cancelled; if that node is gone for good: `skep node rm --force %1$s`"
              .formatted(move.target().nodeName()));
    }
    draft.put(move.abandon("it was cancelled", now));
    return move.id();
  }

  /// Makes the node delete a copy of old data.
  ///
  /// @param mayBeDiverged whether the user has asked for diverged data to be deleted
  String prune(String copyId, boolean mayBeDiverged) {
    var copy =
        state
            .object(RetiredCopy.KIND, copyId)
            .or(() -> new UnnamedCopies(facts).find(copyId))
            .orElseThrow(() ->
                new ControlException(
                    Kind.NOT_FOUND, "copy %s not found".formatted(Limits.shortened(copyId))));
    if (copy.divergedAt().isPresent() && !mayBeDiverged) {
      throw refusal(
          "copy %s has diverged data; `skep volume prune --diverged %s` deletes it"
              .formatted(copyId, String.join(" ", copy.volumes())));
    }
    for (var name : copy.volumes()) {
      VolumeGuards.checkNotMoving(state, name);
      for (var home : facts.volumes().homes(name)) {
        if (!facts.isReady(home.nodeId()) || home.isInDoubt() || !facts.isIntact(name, home)) {
          throw refusal(
              "the copy is kept while the data of volume %1$s is not available; see `skep volume inspect --pretty %1$s`"
                  .formatted(name));
        }
      }
    }
    draft.put(RetiredCopy.obsolete(copy.location(), now));
    return copyId;
  }

  private Home home(String name, Optional<String> from) {
    VolumeRequests.requireLocal(name, facts.volumes().storage(name));
    var all = facts.volumes().homes(name);
    var homes =
        all.stream()
            .filter(home ->
                from.map(node -> List.of(home.nodeId(), home.nodeName()).contains(node))
                    .orElse(true))
            .toList();
    if (homes.size() == 1) {
      return homes.getFirst();
    }
    var nodes = String.join(", ", all.stream().map(Home::nodeName).toList());
    throw refusal(
        all.isEmpty()
            ? "volume %1$s has no home; see `skep volume inspect --pretty %1$s`".formatted(name)
            : "volume %s has its home on %s; name one with --from".formatted(name, nodes));
  }

  private VolumeMove created(MoveCause cause, SortedMap<String, Marker> markers, CopyLocation to) {
    return VolumeMoveBuilder.builder()
        .id(ids.get())
        .createdAt(now)
        .updatedAt(now)
        .cause(cause)
        .volumes(markers)
        .target(to)
        .phase(MovePhase.WAITING)
        .since(now)
        .round(1)
        .build();
  }

  private String begin(VolumeMove move) {
    var obstacle =
        MemberStops.obstacle(facts, move)
            .map(Member::trouble)
            .filter(trouble -> !trouble.repair().isEmpty())
            .map(Member.Trouble::refusal)
            .or(() -> rules.obstacle(move));
    if (obstacle.isPresent()) {
      throw refusal(obstacle.get());
    }
    if (!facts.isReady(move.target().nodeId())) {
      throw refusal(move.target().nodeName() + " does not answer; try again when it is back");
    }
    draft.put(move);
    return move.id();
  }

  /// @param text the cause and, after a semicolon, the way out
  private static ControlException refusal(String text) {
    var parts = text.split("; ", 2);
    return new ControlException(Kind.PRECONDITION, parts[0], parts.length > 1 ? parts[1] : "");
  }
}
