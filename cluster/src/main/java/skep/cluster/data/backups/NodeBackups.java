package skep.cluster.data.backups;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.ScratchContainers;
import skep.cluster.engine.TaskStreams;
import skep.cluster.loop.BackgroundJob;
import skep.cluster.transfer.TransferHandler;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.BackupCalls.BackupProgress;
import skep.protocol.BackupCalls.RepositoryAccess;
import skep.protocol.TransferGrant;
import skep.protocol.TransferStream;
import skep.protocol.VolumeBackups;
import skep.protocol.model.Backup;
import skep.text.Failures;
import skep.text.GoDuration;

/// A node's backups: the runs that the leader orders, and the transfers of clients. Credentials are
/// only in memory. Thread-safe.
public final class NodeBackups implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(NodeBackups.class.getName());
  private static final Duration TICKET_LIFETIME = Duration.ofMinutes(1);
  private static final Duration SWEEP_DELAY = Duration.ofMinutes(1);
  private static final Duration SWEEP_PERIOD = Duration.ofHours(1);

  /// A response waits this long for the result, so that a short backup needs one call.
  private static final Duration RESULT_WAIT = Duration.ofMillis(500);

  private final TemporaryCopies copies;
  private final RepositoryBackup backups;
  private final TrialRestore trials;
  private final ResticSessions sessions;
  private final BackgroundJob cleanup =
      new BackgroundJob("removing temporary copies of volumes", this::sweep);
  private final Map<String, RepositoryAccess> tickets = new ConcurrentHashMap<>();

  /// The last run of each volume. It is kept after its end, for a leader that asks again.
  private final Map<String, Run> runs = new ConcurrentHashMap<>();

  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(2, Thread.ofVirtual().name("skep-backup-timer").factory());

  @FunctionalInterface
  private interface Work {
    void serve(TransferGrant grant, TransferStream stream) throws IOException;
  }

  /// @param transfers registers a kind of transfer
  /// @param state of the swarm, on a manager
  public NodeBackups(
      VolumeCopier copier,
      TaskStreams streams,
      ScratchStarter scratch,
      InstantSource clock,
      BiConsumer<String, TransferHandler> transfers,
      Supplier<CompletableFuture<Backup>> state) {
    this.copies = new TemporaryCopies(copier, clock);
    this.backups = new RepositoryBackup(copier, copies, streams, clock, state);
    var containers = new IsolatedContainers(scratch, clock);
    this.trials = new TrialRestore(copier, containers);
    this.sessions = new ResticSessions(copier);
    timer.setRemoveOnCancelPolicy(true);
    var served = new BackupTransfers(copier, copies, streams, containers, clock);
    transfers.accept(
        VolumeBackups.RESTIC,
        watched((grant, stream) ->
            sessions.serve(grant.param(VolumeBackups.RUN), stream, this::cancel)));
    transfers.accept(VolumeBackups.EXPORT, watched((_, stream) -> served.export(stream)));
    transfers.accept(VolumeBackups.IMPORT, watched((_, stream) -> served.importArchive(stream)));
    transfers.accept(
        VolumeBackups.LIST,
        watched((grant, stream) ->
            served.list(
                redeem(grant),
                grant.param(VolumeBackups.SIZE_OF),
                !grant.param(VolumeBackups.MAY_BE_MISSING).isEmpty(),
                stream)));
    transfers.accept(
        VolumeBackups.RESTORE, watched((grant, stream) -> served.restore(redeem(grant), stream)));
    transfers.accept(
        VolumeBackups.RESTORE_FILE,
        watched((grant, stream) -> served.restoreFile(redeem(grant), stream)));
    transfers.accept(
        VolumeBackups.DUMP, watched((grant, stream) -> served.dump(redeem(grant), stream)));
    transfers.accept(
        VolumeBackups.DISCARD,
        (grant, stream) -> served.discard(grant.param(VolumeBackups.COPY), stream));
  }

  public void start() {
    timer.execute(this::removeTrials);
    var _ =
        timer.scheduleWithFixedDelay(
            cleanup, SWEEP_DELAY.toSeconds(), SWEEP_PERIOD.toSeconds(), TimeUnit.SECONDS);
  }

  public BackgroundJob cleanup() {
    return cleanup;
  }

  /// The containers go first: they may still write to their scratch space.
  private void removeTrials() {
    try {
      trials.containers().starter().containers().ifPresent(ScratchContainers::removeLeftovers);
      trials.copier().removeLeftovers();
    } catch (IOException | EngineException e) {
      LOG.log(
          Level.DEBUG, () -> "cannot remove what verifications have left: " + Failures.message(e));
    }
  }

  private void sweep() {
    removeTrials();
    try {
      copies.sweep();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, () -> "cannot list the copies of backups: " + Failures.message(e));
    }
  }

  /// Cancels the work when its client is gone, also while it neither reads nor writes.
  private TransferHandler watched(Work work) {
    return (grant, stream) -> {
      var thread = Thread.currentThread();
      Runnable check =
          () -> {
            try {
              stream.requireConnected();
            } catch (IOException gone) {
              thread.interrupt();
              throw new IllegalStateException("ends the periodic check", gone);
            }
          };
      var watch = timer.scheduleWithFixedDelay(check, 1, 1, TimeUnit.SECONDS);
      try {
        work.serve(grant, stream);
      } catch (IllegalArgumentException e) {
        throw new IOException(e.getMessage(), e);
      } finally {
        watch.cancel(false);
      }
    };
  }

  /// Keeps credentials for one transfer.
  ///
  /// @return the ticket's id
  public String ticket(RepositoryAccess access) {
    var id = UUID.randomUUID().toString();
    tickets.put(id, access);
    var _ = timer.schedule(() -> tickets.remove(id), TICKET_LIFETIME.toSeconds(), TimeUnit.SECONDS);
    return id;
  }

  private RepositoryAccess redeem(TransferGrant grant) throws IOException {
    return Optional.ofNullable(tickets.remove(grant.param(VolumeBackups.TICKET)))
        .orElseThrow(() -> new IOException("the repository's ticket has expired; try again"));
  }

  /// Starts the run unless it is known. An earlier run of the volume is cancelled: the leader has
  /// given it up.
  public BackupProgress run(BackupOrder order) {
    var run =
        runs.compute(
            order.volume(),
            (_, known) ->
                known != null && known.id.equals(order.run().id())
                    ? known
                    : new Run(order, Optional.ofNullable(known)));
    try {
      return run.result.get(RESULT_WAIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException stillRunning) {
      // The leader asks again.
    }
    return new BackupProgress(run.step, Optional.empty(), Optional.empty());
  }

  public void cancel(String runId) {
    runs.values().stream().filter(run -> run.id.equals(runId)).forEach(Run::cancel);
  }

  /// A run that this ends has no result, so the next daemon starts it again.
  @Override
  public void close() {
    timer.shutdownNow();
    runs.values().forEach(Run::cancel);
  }

  private final class Run {
    private final String id;
    private final Thread thread;
    private final CompletableFuture<BackupProgress> result = new CompletableFuture<>();
    private volatile String step = "";
    private volatile boolean isOverdue;

    Run(BackupOrder order, Optional<Run> earlier) {
      id = order.run().id();
      earlier.ifPresent(Run::cancel);
      var before = earlier.map(run -> run.thread);
      thread = Thread.ofPlatform().daemon().name("skep-backup").unstarted(() -> run(order, before));
      thread.start();
    }

    private void cancel() {
      thread.interrupt();
    }

    private void run(BackupOrder order, Optional<Thread> before) {
      var timeout = order.run().plan().timeout();
      try {
        var limit = timer.schedule(this::expire, timeout.toMillis(), TimeUnit.MILLISECONDS);
        try {
          if (before.isPresent()) {
            before.get().join();
          }
          end(order, perform(order, text -> step = text));
        } finally {
          limit.cancel(false);
        }
      } catch (InterruptedException e) {
        end(order, BackupProgress.of(order.run().failed("it was cancelled")));
      } catch (RuntimeException e) {
        LOG.log(timer.isShutdown() ? Level.DEBUG : Level.ERROR, "a backup has failed", e);
        end(order, BackupProgress.of(order.run().failed("internal error: " + e)));
      }
    }

    private BackupProgress perform(BackupOrder order, Consumer<String> steps)
        throws InterruptedException {
      var run = order.run();
      if (run.restic().isPresent()) {
        return BackupProgress.of(sessions.run(order, run.restic().get()));
      }
      return run.verify()
          .map(job -> BackupProgress.of(trials.run(order, job, steps)))
          .orElseGet(() -> backups.run(order, steps));
    }

    private void expire() {
      isOverdue = true;
      cancel();
    }

    private void end(BackupOrder order, BackupProgress progress) {
      if (timer.isShutdown()) {
        return;
      }
      var outcome = progress.result().orElseThrow();
      var timeout = GoDuration.format(order.run().plan().timeout());
      var ended =
          isOverdue && !outcome.error().isEmpty()
              ? outcome.withError("timed out after %s, while %s".formatted(timeout, step))
              : outcome;
      var success = ended.snapshot().isEmpty() ? "ended" : "snapshot " + ended.snapshot();
      var text = ended.error().isEmpty() ? success : ended.error();
      LOG.log(
          ended.error().isEmpty() ? Level.INFO : Level.WARNING,
          () -> "%s of volume %s: %s".formatted(order.run().noun(), order.volume(), text));
      result.complete(new BackupProgress("", Optional.of(ended), progress.retention()));
    }
  }
}
