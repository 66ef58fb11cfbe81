package skep.core.volumes;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.CopyLocation;
import skep.model.Limits;
import skep.model.RetiredCopy;
import skep.model.Standby;
import skep.model.Standby.StandbyCopy;
import skep.model.StandbyPolicy;
import skep.model.Volume;
import skep.model.Volume.Marker;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MovePhase;
import skep.protocol.model.CopyJob;
import skep.protocol.model.CopyJob.CopyAction;
import skep.protocol.model.CopyJob.CopyOutcome;

/// The jobs that follow from moves, standby copies and obsolete copies, and what their outcomes
/// change. A job exists until its outcome is in the log, so neither side keeps anything else.
public final class CopyJobs {
  /// After a live round that took longer, too much has changed meanwhile to stop the services.
  private static final Duration SHORT_ROUND = Duration.ofSeconds(3);

  private static final int LIVE_ROUNDS_MAX = 3;

  private CopyJobs() {}

  public static List<CopyJob> of(ClusterState state, String nodeId) {
    var jobs = new ArrayList<CopyJob>();
    state.all(VolumeMove.KIND).values().forEach(move -> job(state, move).ifPresent(jobs::add));
    for (var standby : state.all(Standby.KIND).values()) {
      job(state, standby).ifPresent(jobs::add);
      if (standby.target().filter(target -> target.nodeId().equals(nodeId)).isPresent()) {
        CopyImages.job(state, standby).ifPresent(jobs::add);
      }
    }
    state.all(RetiredCopy.KIND).values().forEach(copy -> job(state, copy).ifPresent(jobs::add));
    jobs.removeIf(
        job -> !nodeId.equals(job.action().isRound() ? job.sourceId() : job.copy().nodeId()));
    return jobs;
  }

  private static Optional<CopyJob> job(ClusterState state, VolumeMove move) {
    if (move.phase() == MovePhase.COPYING && move.round() == 0) {
      return Optional.of(CopyImages.job(state, move));
    }
    Optional<CopyAction> action =
        switch (move.phase()) {
          case COPYING -> Optional.of(CopyAction.LIVE_ROUND);
          case FINISHING -> Optional.of(CopyAction.FINAL_ROUND);
          case INSTALLING -> Optional.of(CopyAction.INSTALL);
          case WAITING, STOPPING, SWITCHING, REVERTING, DONE, FAILED -> Optional.empty();
        };
    return action.map(due ->
        checked(
            state,
            move.id() + "-" + due.wire() + "-" + move.round(),
            due,
            move.target(),
            move.volumes(),
            move.sourceId(),
            StandbyPolicy.DEFAULT_MAX_PAUSE));
  }

  private static Optional<CopyJob> job(ClusterState state, Standby standby) {
    return standby
        .target()
        .filter(_ -> !standby.roundId().isEmpty())
        .map(target ->
            checked(
                state,
                standby.roundId(),
                CopyAction.FROZEN_ROUND,
                target,
                standby.volumes(),
                standby.homeId(),
                standby.policy().maxPause()));
  }

  /// Returns the job that deletes an obsolete copy, unless the copy may be newer than its home. The
  /// leader creates no other job that deletes a copy.
  private static Optional<CopyJob> job(ClusterState state, RetiredCopy copy) {
    var newer = new VolumeFacts(state).newer();
    var known = newer.roundsIn(copy.location());
    return copy.isObsolete() && known.stream().noneMatch(newer::seemsNewer)
        ? Optional.of(
            checked(
                state,
                "drop-" + copy.id(),
                CopyAction.DROP,
                copy.location(),
                new TreeMap<>(),
                "",
                StandbyPolicy.DEFAULT_MAX_PAUSE))
        : Optional.empty();
  }

  private static CopyJob checked(
      ClusterState state,
      String id,
      CopyAction action,
      CopyLocation copy,
      SortedMap<String, Marker> volumes,
      String sourceId,
      Duration maxPause) {
    var known = new VolumeFacts(state).newer().roundsIn(copy);
    return new CopyJob(id, action, copy, volumes, sourceId, maxPause, List.of(), known, true);
  }

  /// The node's job that `outcome` ends; empty if it is not wanted any more.
  public static Optional<CopyJob> endedBy(ClusterState state, String nodeId, CopyOutcome outcome) {
    return of(state, nodeId).stream().filter(job -> job.id().equals(outcome.jobId())).findFirst();
  }

  /// Writes what follows from a node's report.
  public static void record(Draft draft, String nodeId, CopyOutcome outcome, Instant now) {
    var state = draft.state();
    var job = endedBy(state, nodeId, outcome);
    if (job.isEmpty()) {
      return;
    }
    var error = Limits.shortened(outcome.error(), Limits.TASK_TEXT_MAX);
    addReplaced(draft, job.get().copy(), outcome, now);
    for (var move : state.all(VolumeMove.KIND).values()) {
      if (job(state, move).equals(job)) {
        draft.put(error.isEmpty() ? advanced(state, move, now) : move.abandon(error, now));
      }
    }
    for (var standby : state.all(Standby.KIND).values()) {
      if (job(state, standby).equals(job)) {
        var ended = standby.withRoundId("").withError(error).withUpdatedAt(now);
        if (error.isEmpty()) {
          replaceCopy(draft, ended, job.get(), outcome.asOf().orElse(standby.triedAt()), now);
        } else {
          draft.put(ended.withTriedAt(now));
        }
      }
    }
    if (job.get().action() == CopyAction.DROP) {
      draft.remove(RetiredCopy.KIND, job.get().copy().id());
    }
  }

  private static void addReplaced(Draft draft, CopyLocation on, CopyOutcome outcome, Instant now) {
    for (var data : outcome.replaced()) {
      if (draft.state().object(RetiredCopy.KIND, data.copyId()).isEmpty()) {
        draft.put(
            new RetiredCopy(
                data.copyId(),
                Version.NONE,
                now,
                on.nodeId(),
                on.nodeName(),
                data.volumes(),
                false,
                data.volumes().stream()
                    .flatMap(name -> draft.state().object(Volume.KIND, name).stream())
                    .flatMap(volume -> volume.divergedOn(on.nodeId()).stream())
                    .findFirst(),
                Optional.empty()));
      }
    }
  }

  private static VolumeMove advanced(ClusterState state, VolumeMove move, Instant now) {
    if (move.phase() == MovePhase.COPYING) {
      boolean wasLong = now.isAfter(move.since().plus(SHORT_ROUND));
      return move.round() == 0 || (move.round() < LIVE_ROUNDS_MAX && wasLong)
          ? move.withRound(move.round() + 1).enter(MovePhase.COPYING, now)
          : move.enter(MovePhase.WAITING, now);
    }
    return move.phase() == MovePhase.FINISHING
        ? MoveRules.installing(new CopyFacts(state), move, now)
        : move.enter(MovePhase.SWITCHING, now);
  }

  /// The instant is within the round, whatever the node's clock says.
  private static void replaceCopy(
      Draft draft, Standby standby, CopyJob job, Instant reported, Instant now) {
    var notEarly = reported.isBefore(standby.triedAt()) ? standby.triedAt() : reported;
    var copy =
        new StandbyCopy(
            job.copy(),
            List.copyOf(job.volumes().keySet()),
            notEarly.isAfter(now) ? now : notEarly);
    draft.put(standby.withCopy(Optional.of(copy)));
    standby
        .copy()
        .map(StandbyCopy::location)
        .filter(old -> !old.id().equals(job.copy().id()))
        .ifPresent(old -> draft.put(RetiredCopy.obsolete(old, now)));
  }

  /// After the log went back, a job may have been done long ago, and must not be done again. A move
  /// is not reverted: it may have succeeded, and then the target's higher generation wins.
  static void withdraw(Draft draft, Instant now) {
    var facts = new CopyFacts(draft.state());
    facts
        .runningMoves()
        .map(move -> move.withError("the swarm was restored or recovered meanwhile"))
        .forEach(move -> draft.put(move.enter(MovePhase.FAILED, now)));
    facts
        .standbys()
        .forEach(standby -> draft.put(standby.withRoundId("").withTriedAt(Instant.EPOCH)));
  }
}
