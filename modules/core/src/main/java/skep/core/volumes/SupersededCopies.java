package skep.core.volumes;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.NodeVolumes;
import skep.model.RetiredCopy;
import skep.model.Standby;
import skep.model.Standby.StandbyCopy;
import skep.model.Volume.Home;
import skep.model.Volume.Marker;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MoveCause;
import skep.model.VolumeMove.MovePhase;
import skep.model.VolumeRound;

/// Decides which copies a new generation of a volume may overwrite: only those whose data the
/// previous home still has. Any other copy is kept as diverged data in the batch that raises the
/// generation, because the home's record is about to be replaced, and nothing can be compared
/// afterwards. That applies in these cases:
///
/// - The home lacks the copy's last round.
/// - The copy's node reports its last round only after the generation has risen.
/// - The copy is the standby copy of a home that is down or has lost its data.
///
/// The copy that a promotion or restore installs stays in its place, so that the command can be
/// repeated after a failure.
public record SupersededCopies(CopyFacts before, CopyFacts after) {
  /// @param before the state without the changes of `draft`
  public static void keep(ClusterState before, Draft draft, Instant now) {
    var rule = new SupersededCopies(new CopyFacts(before), new CopyFacts(draft.state()));
    for (var report : draft.state().all(NodeVolumes.KIND).values()) {
      for (var round : report.rounds()) {
        if (rule.hasDiverged(round, report.id())) {
          setAside(draft, rule.after.volumes().newer().copyWith(round), Optional.of(now), now);
        }
      }
    }
    for (var standby : draft.state().all(Standby.KIND).values()) {
      standby
          .copy()
          .filter(copy -> rule.outlivesHome(standby, copy))
          .ifPresent(copy -> setAside(draft, copy, Optional.of(now), now));
    }
  }

  /// Whether the copy with this round has to be stored as diverged. A copy that the state does not
  /// record is never overwritten or deleted, and [UnnamedCopies] lists it. Such a copy is therefore
  /// stored only if it seemed newer than its home, so that the home stops waiting for it.
  private boolean hasDiverged(VolumeRound round, String nodeId) {
    var name = round.volume();
    var earlier = before.volumes().newer();
    boolean isUnseen = !earlier.roundsOn(nodeId).contains(round);
    if (!(isUnseen || hasRisen(name))
        || !isSuperseded(round)
        || earlier.isKept(round.copyId())
        || isInstalled(name, round.copyId())) {
      return false;
    }
    return earlier.seemsNewer(round)
        || (isUnseen
            && after.isKeptOrStandby(round.copyId())
            && earlier.holders(round).findAny().isEmpty());
  }

  /// A paused home protects its copies until the operator resumes them.
  private boolean outlivesHome(Standby standby, StandbyCopy copy) {
    return copy.volumes().stream()
            .anyMatch(name ->
                hasRisen(name) && !keepsData(name) && !isInstalled(name, copy.location().id()))
        && before.homes(standby.volumes()).entrySet().stream()
            .anyMatch(it -> isLost(it.getKey(), it.getValue()))
        && !CopyFacts.isPaused(after.homes(standby.volumes()).values());
  }

  /// A move takes the data along, and a reverted move leaves the data in place.
  private boolean keepsData(String name) {
    return after
        .runningMove(name)
        .filter(it -> it.cause() == MoveCause.MOVE || it.phase() == MovePhase.REVERTING)
        .isPresent();
  }

  private boolean isLost(String name, Home home) {
    return !before.isReady(home.nodeId()) || !before.isIntact(name, home);
  }

  private boolean hasRisen(String name) {
    return generation(after, name) > generation(before, name);
  }

  private boolean isInstalled(String name, String copyId) {
    return installation(after, name).anyMatch(move -> move.target().id().equals(copyId));
  }

  /// The running promotion or restore, once it has its markers.
  private static Stream<VolumeMove> installation(CopyFacts facts, String name) {
    return facts.runningMove(name).stream()
        .filter(move -> move.cause() != MoveCause.MOVE && move.phase().isInstalling());
  }

  private static Stream<Marker> installed(CopyFacts facts, String name) {
    return installation(facts, name).flatMap(move -> Stream.ofNullable(move.volumes().get(name)));
  }

  private static long generation(CopyFacts facts, String name) {
    return Stream.concat(
            facts.volumes().homes(name).stream().map(Home::marker), installed(facts, name))
        .mapToLong(Marker::generation)
        .max()
        .orElse(0);
  }

  private boolean isSuperseded(VolumeRound round) {
    var name = round.volume();
    for (var home : after.volumes().homes(name)) {
      List<VolumeRound> record =
          after.hasData(name, home) ? after.volumes().newer().record(name, home) : List.of();
      if (RoundRules.isSuperseded(round, home.marker(), record)) {
        return true;
      }
    }
    return installed(after, name).anyMatch(it -> RoundRules.isSuperseded(round, it, List.of()));
  }

  /// Keeps the standby copy of a home as replaced data, which a plain prune deletes.
  public static void setStandbyAside(Draft draft, String name, Home home, Instant now) {
    new CopyFacts(draft.state())
        .standby(name, home)
        .flatMap(Standby::copy)
        .ifPresent(copy -> setAside(draft, copy, Optional.empty(), now));
  }

  /// Keeps a copy like data that a restore has replaced. Later rounds go to a new copy.
  private static void setAside(
      Draft draft, StandbyCopy copy, Optional<Instant> divergedAt, Instant now) {
    var at = copy.location();
    draft.put(
        new RetiredCopy(
            at.id(),
            Version.NONE,
            now,
            at.nodeId(),
            at.nodeName(),
            copy.volumes(),
            false,
            divergedAt,
            Optional.of(new VolumeFacts(draft.state()).newer().dataTime(copy))));
    for (var standby : draft.state().all(Standby.KIND).values()) {
      var rest =
          standby
              .withCopy(standby.copy().filter(it -> !it.location().id().equals(at.id())))
              .withTarget(standby.target().filter(it -> !it.id().equals(at.id())));
      if (!rest.equals(standby)) {
        draft.put(rest.withRoundId("").withCreatedAt(now).withUpdatedAt(now));
      }
    }
    for (var move : draft.state().all(VolumeMove.KIND).values()) {
      if (move.ownsCopy() && move.target().id().equals(at.id())) {
        draft.put(move.withOwnsCopy(false));
      }
    }
  }
}
