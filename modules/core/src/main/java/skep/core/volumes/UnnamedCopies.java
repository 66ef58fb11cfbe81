package skep.core.volumes;

import java.util.Collections;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.ClusterObject.Version;
import skep.model.RetiredCopy;
import skep.model.Standby.StandbyCopy;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MovePhase;
import skep.model.VolumeRound;

/// Finds the complete copies that nodes report but the state does not record, as after a recovery
/// or a restore of the swarm. The list is derived and not stored, so an outdated report leaves no
/// record behind. Such a copy is deleted only by a prune that names it.
///
/// A copy has diverged unless some node's volume is known to contain its data.
public record UnnamedCopies(CopyFacts facts) {
  /// Returns the unnamed copies that contain this volume.
  Stream<RetiredCopy> of(String name) {
    var newer = facts.volumes().newer();
    return newer
        .roundsOf(name)
        .filter(round -> !facts.isKeptOrStandby(round.copyId()))
        .map(newer::copyWith)
        .distinct()
        .filter(this::isListed)
        .map(this::retired);
  }

  public Optional<RetiredCopy> find(String copyId) {
    return facts
        .volumes()
        .newer()
        .rounds()
        .filter(round -> round.copyId().equals(copyId))
        .flatMap(round -> of(round.volume()))
        .filter(copy -> copy.id().equals(copyId))
        .findFirst();
  }

  /// Whether the copy counts as unnamed. It does not if a move may use it, or if it is newer than
  /// its home, in which case [NewerCopies] shows it. The copies of a node whose host has joined
  /// again are left out too, because the host reports them under its new node id.
  private boolean isListed(StandbyCopy copy) {
    var volumes = facts.volumes();
    return facts.state().all(VolumeMove.KIND).values().stream()
            .noneMatch(move -> mayUse(move, copy))
        && facts.state().node(copy.location().nodeId()).filter(volumes::hasRejoined).isEmpty()
        && copy.volumes().stream()
            .flatMap(name ->
                volumes.homes(name).stream()
                    .flatMap(home -> volumes.newer().of(name, home).stream()))
            .noneMatch(newer -> newer.location().equals(copy.location()));
  }

  /// Whether the copy may belong to the move. An installation sets the replaced data aside, but the
  /// state records that copy's id only when the installation ends. The node may also report the
  /// installed copy for a while after that.
  private static boolean mayUse(VolumeMove move, StandbyCopy copy) {
    if (move.target().id().equals(copy.location().id())) {
      return move.phase() != MovePhase.FAILED || move.ownsCopy();
    }
    return move.phase() == MovePhase.INSTALLING
        && move.target().nodeId().equals(copy.location().nodeId())
        && !Collections.disjoint(copy.volumes(), move.volumes().keySet());
  }

  private RetiredCopy retired(StandbyCopy copy) {
    var newer = facts.volumes().newer();
    var at = copy.location();
    var rounds = newer.roundsIn(at);
    boolean isContained = rounds.stream().allMatch(it -> newer.holders(it).findAny().isPresent());
    return new RetiredCopy(
        at.id(),
        Version.NONE,
        copy.asOf(),
        at.nodeId(),
        at.nodeName(),
        copy.volumes(),
        false,
        isContained ? Optional.empty() : Optional.of(copy.asOf()),
        rounds.stream().filter(it -> it.number() > 0).map(VolumeRound::at).findFirst());
  }
}
