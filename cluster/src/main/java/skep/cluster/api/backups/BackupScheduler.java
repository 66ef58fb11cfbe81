package skep.cluster.api.backups;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.loop.EventLoop;
import skep.core.requests.ControlRequest;
import skep.core.requests.RestoreModels;
import skep.core.store.ClusterState;
import skep.core.volumes.BackupRuns;
import skep.core.volumes.BackupSources.BackupObstacle;
import skep.core.volumes.MountedParts;
import skep.core.volumes.ProjectValues;
import skep.core.volumes.RetentionGuard;
import skep.core.volumes.VerifyRuns;
import skep.core.volumes.VolumeFacts;
import skep.model.Cluster;
import skep.model.ModelJson;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupRun;
import skep.protocol.BackupCalls;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.BackupCalls.BackupProgress;

/// The leader's part in backups. It stores what {@link BackupRuns} decides, and sends each stored
/// run to its node until that responds with a result. It keeps nothing that a new leader would
/// need. Runs on the leader's loop.
public final class BackupScheduler {
  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
  private static final int RECORDS_PER_WRITE = 100;

  private final EventLoop loop;
  private final ManagerAccess manager;
  private final BooleanSupplier isLeading;
  private final Supplier<String> ids;

  /// Ids of the runs with an open call.
  private final Set<String> calling = new TreeSet<>();

  private long plannedRevision = -1;
  private boolean isWriting;

  public BackupScheduler(
      EventLoop loop, ManagerAccess manager, BooleanSupplier isLeading, Supplier<String> ids) {
    this.loop = loop;
    this.manager = manager;
    this.isLeading = isLeading;
    this.ids = ids;
  }

  public void start() {
    loop.schedule(PERIOD, this::tick);
  }

  private void tick() {
    loop.schedule(PERIOD, this::tick);
    if (!isLeading.getAsBoolean()) {
      plannedRevision = -1;
      return;
    }
    try {
      var state = manager.state();
      plan(state);
      state.all(VolumeBackup.KIND).values().forEach(backup -> call(state, backup));
    } catch (RuntimeException bug) {
      loop.contained("backups cannot be planned", bug);
    }
  }

  private void plan(ClusterState state) {
    var now = loop.now();
    boolean isDue =
        state.all(VolumeBackup.KIND).values().stream()
            .flatMap(
                backup -> Stream.concat(backup.nextRun().stream(), VerifyRuns.due(backup).stream()))
            .anyMatch(next -> !next.isAfter(now));
    if (isWriting || (state.revision() == plannedRevision && !isDue)) {
      return;
    }
    var changes = runs(state).changes();
    plannedRevision = changes.isEmpty() ? state.revision() : -1;
    if (!changes.isEmpty()) {
      isWriting = true;
      store(
          changes.subList(0, Math.min(changes.size(), RECORDS_PER_WRITE)), () -> isWriting = false);
    }
  }

  private BackupRuns runs(ClusterState state) {
    return new BackupRuns(new VolumeFacts(state), loop.now(), ids);
  }

  private void call(ClusterState state, VolumeBackup backup) {
    var run = backup.run().orElse(null);
    if (run == null || !calling.add(run.id())) {
      return;
    }
    BackupOrder order;
    try {
      order =
          new BackupOrder(
              backup.id(),
              run,
              RepositorySecrets.access(
                  state,
                  run.plan().repository(),
                  new RestoreModels(state).of(backup.id(), run),
                  Map.of()),
              state.cluster().map(Cluster::id).orElseThrow(),
              BackupRuns.mayCreateRepository(backup, run),
              RetentionGuard.forOrder(new VolumeFacts(state), backup),
              new ProjectValues(new VolumeFacts(state)).secrets(run),
              MountedParts.of(new VolumeFacts(state), run.source()));
    } catch (BackupObstacle e) {
      record(backup.id(), run, Optional.of(failure(run, String.valueOf(e.getMessage()))));
      return;
    }
    var request = NodeRequests.post(BackupCalls.RUN_PATH, new TreeMap<>(), ModelJson.write(order));
    var _ =
        manager
            .nodeCalls()
            .call(run.source().nodeId(), request, CALL_TIMEOUT)
            .thenApply(response -> Optional.of(progress(run, response)))
            // A node that stays away goes Down, which ends the run.
            .exceptionally(_ -> Optional.empty())
            .thenAccept(progress -> loop.execute(() -> record(backup.id(), run, progress)));
  }

  private static BackupProgress progress(BackupRun run, ApiResponse response) {
    return response.status() == 200
        ? ModelJson.read(BackupProgress.class, response.text())
        : failure(run, ErrorBody.parse(response.status(), response.text()).message());
  }

  private static BackupProgress failure(BackupRun run, String error) {
    return BackupProgress.of(run.failed(error));
  }

  private void record(String volume, BackupRun run, Optional<BackupProgress> progress) {
    var state = manager.state();
    var changed =
        state
            .object(VolumeBackup.KIND, volume)
            .filter(backup -> backup.run().filter(it -> it.id().equals(run.id())).isPresent())
            .flatMap(backup ->
                progress.map(it -> with(state, backup, it)).filter(it -> !it.equals(backup)));
    if (changed.isPresent()) {
      store(List.of(changed.get().withUpdatedAt(loop.now())), () -> calling.remove(run.id()));
    } else {
      calling.remove(run.id());
    }
  }

  private VolumeBackup with(ClusterState state, VolumeBackup backup, BackupProgress progress) {
    var unsaved = backup.run().flatMap(new ProjectValues(new VolumeFacts(state))::unsaved);
    return progress
        .result()
        .map(result -> result.takenAt().isEmpty() ? result : result.withUnsaved(unsaved))
        .map(result -> runs(state).ended(backup, result, progress.retention()))
        .orElseGet(() -> backup.withRun(backup.run().map(run -> run.withStep(progress.step()))));
  }

  /// When the write fails, a later tick comes to the same result.
  private void store(List<VolumeBackup> backups, Runnable ended) {
    var _ =
        manager
            .submit("backups-" + ids.get(), new ControlRequest.StoreResult(List.copyOf(backups)))
            .whenComplete((_, _) -> loop.execute(ended));
  }
}
