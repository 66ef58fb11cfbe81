package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import skep.model.BackupVerification.VerifyPlan;

/// How a volume is backed up to a restic repository.
///
/// @param schedule absent: only on request
/// @param keep rules of `restic forget`, such as `daily` with `7`; empty: keep all snapshots
/// @param command a shell command in the task, whose output is the backup; empty: the files are
/// @param service whose data and task are meant; empty: the only one
/// @param verify absent: on request, without a command
/// @param loadCommand a shell command that loads the output of `command` into an empty service
/// @param live present if the files are read in place, without a freeze
@Json
@RecordBuilder
public record BackupPlan(
    @Json.Property("Repository") BackupRepository repository,
    @Json.Property("Schedule") Optional<JobSchedule> schedule,
    @Json.Property("Keep") SortedMap<String, String> keep,
    @Json.Property("MaxPauseMillis") long maxPauseMillis,
    @Json.Property("TimeoutMillis") long timeoutMillis,
    @Json.Property("Command") String command,
    @Json.Property("Service") String service,
    @Json.Property("Verify") Optional<VerifyPlan> verify,
    @Json.Property("LoadCommand") Optional<String> loadCommand,
    @Json.Property("Live") Optional<Boolean> live)
    implements BackupPlanBuilder.With {

  public BackupPlan {
    repository = Fields.need(repository, "Repository");
    schedule = Fields.option(schedule);
    keep = Fields.map(keep);
    command = Fields.text(command);
    service = Fields.text(service);
    verify = Fields.option(verify);
    loadCommand = Fields.option(loadCommand);
    live = Fields.option(live).filter(isLive -> isLive);
  }

  /// How the data gets into a snapshot.
  public enum BackupMethod {
    /// The output of a command. The snapshot holds one volume.
    DUMP,
    /// A copy of all volumes that the same tasks write, taken while those tasks are frozen.
    FROZEN,
    /// The files of one volume, read in place while its tasks keep writing.
    LIVE
  }

  public BackupMethod method() {
    if (!command.isEmpty()) {
      return BackupMethod.DUMP;
    }
    return live.isPresent() ? BackupMethod.LIVE : BackupMethod.FROZEN;
  }

  public Duration maxPause() {
    return Duration.ofMillis(maxPauseMillis);
  }

  public Duration timeout() {
    return Duration.ofMillis(timeoutMillis);
  }

  /// A restic repository, with the names of the secrets that open it. Unused names are empty.
  ///
  /// @param location as restic's `--repo` takes it
  @Json
  public record BackupRepository(
      @Json.Property("Location") String location,
      @Json.Property("PasswordSecret") String passwordSecret,
      @Json.Property("S3KeyIDSecret") String s3KeyIdSecret,
      @Json.Property("S3KeySecret") String s3KeySecret,
      @Json.Property("S3Region") String s3Region,
      @Json.Property("SSHKeySecret") String sshKeySecret,
      @Json.Property("KnownHostsSecret") String knownHostsSecret) {

    public BackupRepository {
      location = Fields.text(location);
      passwordSecret = Fields.text(passwordSecret);
      s3KeyIdSecret = Fields.text(s3KeyIdSecret);
      s3KeySecret = Fields.text(s3KeySecret);
      s3Region = Fields.text(s3Region);
      sshKeySecret = Fields.text(sshKeySecret);
      knownHostsSecret = Fields.text(knownHostsSecret);
    }

    /// Whether it is a directory on the node that runs restic.
    public boolean isDirectory() {
      return location.startsWith("/");
    }

    public boolean isS3() {
      return location.startsWith("s3:");
    }

    public boolean isSftp() {
      return location.startsWith("sftp:");
    }

    public List<String> secretNames() {
      return Stream.of(passwordSecret, s3KeyIdSecret, s3KeySecret, sshKeySecret, knownHostsSecret)
          .filter(name -> !name.isEmpty())
          .toList();
    }
  }
}
