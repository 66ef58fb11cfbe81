package skep.core.volumes;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import skep.model.CopyLocation;
import skep.model.NodeVolumes;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.RetiredCopy;
import skep.model.Standby.StandbyCopy;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.VolumeRound;
import skep.protocol.model.VolumeInfo.NewerCopy;

/// Finds the copies that are newer than their home, because its disk went back in time. They follow
/// from the nodes' reports alone, since the rest of the log may have gone back with that disk.
///
/// After any round, the copy's report may arrive before the home's. So a copy that *seems* newer is
/// only protected. It *is* newer once the home has compared its disk with the round in its claim.
public record NewerCopies(VolumeFacts facts) {
  /// The rounds of all copies on a node, as last reported.
  List<VolumeRound> roundsOn(String nodeId) {
    return facts
        .state()
        .object(NodeVolumes.KIND, nodeId)
        .map(NodeVolumes::rounds)
        .orElse(List.of());
  }

  /// The rounds of all copies on all nodes.
  Stream<VolumeRound> rounds() {
    return facts.state().nodes().keySet().stream().flatMap(id -> roundsOn(id).stream());
  }

  Stream<VolumeRound> roundsOf(String name) {
    return rounds().filter(round -> round.volume().equals(name));
  }

  List<VolumeRound> roundsIn(CopyLocation copy) {
    return roundsOn(copy.nodeId()).stream().filter(it -> it.copyId().equals(copy.id())).toList();
  }

  /// Returns the time of the copy's data. The rounds that the copy's node reports count too,
  /// because the outcome of the last round may be missing from the state.
  public Instant dataTime(StandbyCopy copy) {
    return roundsIn(copy.location()).stream()
        .map(VolumeRound::at)
        .reduce(copy.asOf(), BinaryOperator.maxBy(Comparator.naturalOrder()));
  }

  boolean seemsNewer(VolumeRound round) {
    return facts.homes(round.volume()).stream()
        .flatMap(home -> facts.copy(home.nodeId(), round.volume()).stream())
        .anyMatch(data -> RoundRules.isNewer(round, data));
  }

  /// The copies that are newer than this home, newest first.
  public List<StandbyCopy> of(String name, Home home) {
    var data = facts.copy(home.nodeId(), name).filter(VolumeCopy::isBehind);
    if (data.isEmpty() || home.state() != HomeState.MARKED) {
      return List.of();
    }
    return roundsOf(name)
        .filter(round -> RoundRules.isNewer(round, data.get()))
        .distinct()
        .sorted(
            Comparator.comparingLong((VolumeRound round) -> round.marker().generation())
                .thenComparingLong(VolumeRound::number)
                .reversed())
        .map(this::copyWith)
        .toList();
  }

  /// A host that has joined again reports its copies under two node ids.
  StandbyCopy copyWith(VolumeRound round) {
    var node =
        facts.state().nodes().values().stream()
            .filter(each -> roundsOn(each.id()).contains(round))
            .max(Comparator.comparing(VolumeFacts::isReady));
    var at = CopyLocation.on(node.orElseThrow(), round.copyId());
    return new StandbyCopy(at, roundsIn(at).stream().map(VolumeRound::volume).toList(), round.at());
  }

  public boolean wentBack(String name, Home home) {
    return !of(name, home).isEmpty();
  }

  /// Whether a copy could become the volume's data, so that its tasks wait for that choice. A
  /// project in place cannot leave its node, and a member of a cluster catches up from the others.
  boolean hasChoice(String name) {
    return facts.clusterOf(name).isEmpty()
        && facts.usersIncludingStopped(name).stream()
            .noneMatch(user -> user.rules().acceptsReplacedVolumes());
  }

  /// The newest copy, for messages.
  public Optional<NewerCopy> newest(String name, Home home) {
    var homeAsOf =
        record(name, home).reversed().stream()
            .filter(it -> it.number() > 0)
            .findFirst()
            .map(VolumeRound::at);
    return of(name, home).stream()
        .findFirst()
        .map(copy ->
            new NewerCopy(
                copy.location(), copy.asOf(), home.nodeName(), homeAsOf, hasChoice(name)));
  }

  /// Returns the newer copy that keeps tasks from running at this home. A home whose marker was
  /// written by 0.8.0 has no record of rounds, and its tasks keep running.
  public Optional<NewerCopy> holding(String name, Home home) {
    return newest(name, home).filter(it -> it.isPromotable() && !record(name, home).isEmpty());
  }

  List<VolumeRound> record(String name, Home home) {
    return facts.copy(home.nodeId(), name).map(VolumeCopy::rounds).orElse(List.of());
  }

  /// Whether the copy is set aside.
  boolean isKept(String copyId) {
    return facts
        .state()
        .object(RetiredCopy.KIND, copyId)
        .filter(it -> !it.isObsolete())
        .isPresent();
  }

  /// Whether a home of the volume has all writes of the volume on this node. Only a move gives
  /// another node the record of this volume's last round, and a move copies that round after the
  /// services have stopped. A round with an earlier marker came here with a move, and so says
  /// nothing about the writes since.
  public boolean isInHome(String name, String nodeId) {
    var homes = facts.homes(name).stream().map(Home::nodeId).toList();
    return facts.copy(nodeId, name).stream()
        .flatMap(copy -> copy.rounds().reversed().stream().limit(1))
        .filter(last -> last.number() > 0)
        .filter(last -> facts.marker(nodeId, name).equals(Optional.of(last.marker())))
        .anyMatch(last -> holders(last).anyMatch(homes::contains));
  }

  /// The nodes whose volume has the data of this round, as last reported.
  Stream<String> holders(VolumeRound round) {
    return facts.copies(round.volume()).entrySet().stream()
        .filter(each -> RoundRules.isIn(round, each.getValue()))
        .map(Map.Entry::getKey);
  }

  /// The rounds with which a home has to compare its disk. For a home that is about to get a new
  /// marker, this omits the rounds whose data is safe in a copy that is set aside or on another
  /// node.
  List<VolumeRound> claimed(String name, Home home) {
    return roundsOf(name)
        .filter(round ->
            home.state() == HomeState.MARKED
                || (!isKept(round.copyId()) && holders(round).allMatch(home.nodeId()::equals)))
        .toList();
  }
}
