package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.BackupVerification.VerifyJob;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Volume.Marker;

/// The backup plan of a volume, and the state of its backups. It holds no credentials.
///
/// @param id the volume's name
/// @param isFromLabels whether the volume's labels define the plan
/// @param nextRun moves forward in the write that begins a run, so no other leader repeats it
/// @param run the backup or verification in progress
/// @param lastResult of the last run, good or not
/// @param lastBackup the last good backup, to any destination
/// @param lastPlanned the last good backup of the plan
/// @param failure why the plan's last backup failed or the next cannot begin; empty: neither
/// @param failures runs of the plan that have failed in a row
/// @param retention absent before the first scheduled backup
@Json
@RecordBuilder
public record VolumeBackup(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Plan") Optional<BackupPlan> plan,
    @Json.Property("FromLabels") boolean isFromLabels,
    @Json.Property("NextRun") Optional<Instant> nextRun,
    @Json.Property("Run") Optional<BackupRun> run,
    @Json.Property("LastResult") Optional<BackupResult> lastResult,
    @Json.Property("LastBackup") Optional<BackupResult> lastBackup,
    @Json.Property("LastPlanned") Optional<BackupResult> lastPlanned,
    @Json.Property("Failure") String failure,
    @Json.Property("Failures") int failures,
    @Json.Property("Retention") Optional<BackupRetention> retention,
    @Json.Property("Verification") Optional<BackupVerification> verification)
    implements ClusterObject, VolumeBackupBuilder.With {
  public static final ObjectKind<VolumeBackup> KIND =
      new ObjectKind<>("VolumeBackup", "VOLUME_BACKUP", VolumeBackup.class, Access.HIDDEN);

  /// The id of the record for the swarm's own state. No volume can have this name.
  public static final String OF_SWARM = "_swarm";

  /// Begins the id of the record for a single file of a project that runs in place.
  public static final String FILE_PREFIX = "in-place-file--";

  public VolumeBackup {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    plan = Fields.option(plan);
    nextRun = Fields.option(nextRun);
    run = Fields.option(run);
    lastResult = Fields.option(lastResult);
    lastBackup = Fields.option(lastBackup);
    lastPlanned = Fields.option(lastPlanned);
    failure = Fields.text(failure);
    retention = Fields.option(retention);
    verification = Fields.option(verification);
  }

  /// Without a plan and without backups.
  public static VolumeBackup of(String volume) {
    return VolumeBackupBuilder.builder().id(volume).build();
  }

  public Optional<JobSchedule> schedule() {
    return plan.flatMap(BackupPlan::schedule);
  }

  @Override
  public ObjectKind<VolumeBackup> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public VolumeBackup withVersion(Version version) {
    return VolumeBackupBuilder.With.super.withVersion(version);
  }

  /// Where the data of a backup is.
  ///
  /// @param volumes the named volume and the others that its tasks write
  /// @param markers that the volumes must have, as far as they are known
  /// @param taskId the task that runs a dump command; empty without such a command
  @Json
  public record BackupSource(
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Node") String node,
      @Json.Property("Volumes") List<String> volumes,
      @Json.Property("Markers") SortedMap<String, Marker> markers,
      @Json.Property("TaskID") String taskId) {
    public BackupSource {
      nodeId = Fields.need(nodeId, "NodeID");
      node = Fields.text(node);
      volumes = Fields.list(volumes);
      markers = Fields.map(markers);
      taskId = Fields.text(taskId);
    }
  }

  /// A backup in progress.
  ///
  /// @param isPlanned whether it follows the stored plan; on request, without schedule and
  ///   retention
  /// @param step what the node is doing, for people
  /// @param verify present if it makes no backup, but verifies the newest one
  /// @param restic present if the run makes no backup, but runs restic with these arguments for a
  ///   client
  @Json
  @RecordBuilder
  public record BackupRun(
      @Json.Property("ID") String id,
      @Json.Property("Plan") BackupPlan plan,
      @Json.Property("Planned") boolean isPlanned,
      @Json.Property("Source") BackupSource source,
      @Json.Property("StartedAt") Instant startedAt,
      @Json.Property("Step") String step,
      @Json.Property("Verify") Optional<VerifyJob> verify,
      @Json.Property("Restic") Optional<List<String>> restic)
      implements BackupRunBuilder.With {
    public BackupRun {
      id = Fields.need(id, "ID");
      plan = Fields.need(plan, "Plan");
      source = Fields.need(source, "Source");
      startedAt = Fields.or(startedAt, Instant.EPOCH);
      step = Fields.text(step);
      verify = Fields.option(verify);
      restic = Fields.option(restic);
    }

    public boolean isBackup() {
      return verify.isEmpty() && restic.isEmpty();
    }

    /// Names the run in messages: `backup`, `verification` or `restic command`.
    public String noun() {
      return isBackup() ? "backup" : verify.isPresent() ? "verification" : "restic command";
    }

    /// Whether the schedule began it, so that retention applies to its snapshot.
    public boolean hasSchedule() {
      return isPlanned && plan.schedule().isPresent();
    }

    /// The result of this run if it makes no backup.
    public BackupResult failed(String error) {
      return BackupResultBuilder.builder()
          .runId(id)
          .destination(plan.repository().location())
          .node(source.node())
          .volumes(source.volumes())
          .isDump(!plan.command().isEmpty())
          .error(Limits.shortened(error, Limits.TASK_TEXT_MAX))
          .build();
    }
  }
}
