package skep.cluster.sim;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.requests.ControlRequest;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.core.volumes.CopyFacts;
import skep.model.Standby;
import skep.model.StandbyPolicy;
import skep.model.Volume;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MoveCause;
import skep.model.VolumeMove.MovePhase;

/// An operator who keeps moving the volumes of a {@link SimStack}, and promotes a standby copy
/// whenever a home is down. Containers write all the time. A move may lose nothing, and a promotion
/// nothing from before the last round that the log knows.
final class SimMoves {
  private static final List<String> VOLUMES = List.of("rows", "files", "kv-1");

  private final SimScheduler world;
  private final SimCluster cluster;
  private final SimStack stack;
  private final SimStack.Client client;
  private final Random random;

  /// What was written when a round began, by round and volume.
  private final Map<String, Map<String, Long>> atRoundStart = new TreeMap<>();

  /// What the standby copy must have at least, by volume.
  private final Map<String, Long> promised = new TreeMap<>();

  private final Set<String> seen = new TreeSet<>();
  private int requests;
  private boolean isOver;

  SimMoves(SimScheduler world, SimCluster cluster, SimStack stack, SimStack.Client client) {
    this.world = world;
    this.cluster = cluster;
    this.stack = stack;
    this.client = client;
    this.random = world.random("moves");
  }

  void start() {
    world.schedule(Duration.ofSeconds(5), this::operate);
  }

  void stop() {
    isOver = true;
  }

  /// `CAUSE PHASE` of all moves that were in the log.
  Set<String> seen() {
    return seen;
  }

  private void operate() {
    var facts = new CopyFacts(cluster.committed());
    if (isOver) {
      // The stack's job never ends.
      facts
          .runningMoves()
          .filter(move -> move.phase() == MovePhase.WAITING && move.volumes().containsKey("rows"))
          .forEach(_ -> ask(new ControlRequest.CancelMove("rows")));
      if (facts.runningMoves().findAny().isPresent()) {
        world.schedule(Duration.ofSeconds(5), this::operate);
      }
      return;
    }
    stack.writeAll();
    for (var name : VOLUMES) {
      var volume = facts.volumes().volume(name).filter(known -> !known.homes().isEmpty());
      volume.flatMap(known -> request(facts, known)).ifPresent(this::ask);
    }
    world.schedule(Duration.ofMillis(500 + random.nextInt(3_000)), this::operate);
  }

  private Optional<ControlRequest> request(CopyFacts facts, Volume volume) {
    var name = volume.name();
    if (!volume.labels().containsKey(StandbyPolicy.INTERVAL_LABEL)) {
      var labels = new TreeMap<>(Map.of(StandbyPolicy.INTERVAL_LABEL, "10s"));
      return Optional.of(new ControlRequest.UpdateVolume(name, labels, List.of()));
    }
    if (facts.isLost(volume.homes().getFirst().nodeId())) {
      return Optional.of(new ControlRequest.PromoteVolume(name, Optional.empty()));
    }
    var node = SimCluster.nodeId("h" + (1 + random.nextInt(cluster.hosts().size())));
    return switch (random.nextInt(30)) {
      case 0 -> Optional.of(new ControlRequest.CancelMove(name));
      case 1, 2 ->
          Optional.of(
              new ControlRequest.MoveVolume(
                  name,
                  Optional.of(node).filter(_ -> random.nextBoolean()),
                  Optional.empty(),
                  List.of()));
      default -> Optional.empty();
    };
  }

  private void ask(ControlRequest request) {
    client.ask("move " + ++requests, request);
  }

  void committed(ClusterState before, Batch batch) {
    for (var action : batch.actions()) {
      if (action instanceof StoreAction.Put(VolumeMove move)) {
        seen.add(move.cause() + " " + move.phase());
        if (move.cause() == MoveCause.PROMOTION && move.phase() == MovePhase.SWITCHING) {
          promoted(move);
        }
      } else if (action instanceof StoreAction.Put(Standby standby)) {
        before
            .object(Standby.KIND, standby.id())
            .filter(old -> standby.copy().isPresent() && !old.copy().equals(standby.copy()))
            .ifPresent(old -> promised.putAll(atRoundStart.getOrDefault(old.roundId(), Map.of())));
        var written = new TreeMap<String, Long>();
        standby.volumes().keySet().forEach(name -> written.put(name, stack.written(name)));
        atRoundStart.putIfAbsent(standby.roundId(), written);
      }
    }
  }

  private void promoted(VolumeMove move) {
    var host = host(move.target().nodeId());
    for (var name : move.volumes().keySet()) {
      long found = host.content.getOrDefault(name, 0L);
      if (found < promised.getOrDefault(name, 0L)) {
        throw new AssertionError(
            "the promoted copy of %s has write %d, not %d"
                .formatted(name, found, promised.get(name)));
      }
      stack.goBackTo(name, found);
    }
  }

  private SimCluster.Host host(String nodeId) {
    return Objects.requireNonNull(cluster.hosts().get(nodeId.replace(SimCluster.nodeId(""), "")));
  }

  /// Empty when no move runs, and each standby has its copy on a node that is not the home.
  Optional<String> whatIsMissing() {
    var facts = new CopyFacts(cluster.committed());
    return facts
        .runningMoves()
        .findFirst()
        .map(move -> "a move does not end: " + move)
        .or(() ->
            facts.standbys().stream()
                .filter(standby -> !hasCopy(standby))
                .findFirst()
                .map(standby -> "no copy: " + standby));
  }

  private boolean hasCopy(Standby standby) {
    return standby
        .copy()
        .filter(copy -> copy.volumes().containsAll(standby.volumes().keySet()))
        .map(Standby.StandbyCopy::location)
        .filter(copy -> !copy.nodeId().equals(standby.homeId()))
        .filter(copy -> host(copy.nodeId()).copyStore.containsKey(copy.id()))
        .isPresent();
  }
}
