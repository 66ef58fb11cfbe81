package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.BackupPlan.BackupRepository;
import skep.model.BackupResult;
import skep.model.BackupRetention;
import skep.model.BackupVerification.RestoredMount;
import skep.model.Fields;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.VolumeBackup.BackupRun;
import skep.protocol.model.MountedPart;
import skep.protocol.model.ProjectSecrets;

/// The leader's calls about backups, in a node's session.
public final class BackupCalls {
  /// A {@link BackupOrder} starts a run, unless the node knows it. The response is its {@link
  /// BackupProgress}.
  public static final String RUN_PATH = "/local/backups/run";

  /// Ends the run whose id is the body.
  public static final String CANCEL_PATH = "/local/backups/cancel";

  /// The node keeps a {@link RepositoryAccess} for one transfer, and responds with the ticket's id.
  public static final String TICKET_PATH = "/local/backups/ticket";

  private BackupCalls() {}

  /// A repository with its credentials.
  ///
  /// @param secrets the data of each secret that the repository names
  /// @param model the template of the containers that load or check the repository's data
  @Json
  public record RepositoryAccess(
      @Json.Property("Repository") BackupRepository repository,
      @Json.Property("Secrets") SortedMap<String, String> secrets,
      @Json.Property("Model") Optional<ScratchModel> model) {
    public RepositoryAccess {
      repository = Fields.need(repository, "Repository");
      secrets = Fields.map(secrets);
      model = Fields.option(model);
    }

    /// Without the secrets.
    @Override
    public String toString() {
      return repository.location();
    }
  }

  /// The template from which a node creates isolated containers. Its task is not stored.
  ///
  /// @param files the data of the task's secrets and configs, by version id
  /// @param mounts where the service has its named volumes
  /// @param volume the volume that is checked or loaded, as the service names it
  /// @param loadCommand the shell command that loads a dump; empty if the service has none
  @Json
  public record ScratchModel(
      @Json.Property("Task") Task task,
      @Json.Property("Files") SortedMap<String, FileSpec> files,
      @Json.Property("Mounts") List<RestoredMount> mounts,
      @Json.Property("Volume") String volume,
      @Json.Property("LoadCommand") String loadCommand) {
    public ScratchModel {
      task = Fields.need(task, "Task");
      files = Fields.map(files);
      mounts = Fields.list(mounts);
      volume = Fields.text(volume);
      loadCommand = Fields.text(loadCommand);
    }

    /// Without the secrets.
    @Override
    public String toString() {
      return task.serviceName();
    }
  }

  /// @param volume whose plan or command the run is for
  /// @param swarm the swarm's id; retention leaves the snapshots of other swarms alone
  /// @param mayCreate whether a missing repository is to be created
  /// @param previous what a scheduled backup is compared with before retention
  /// @param secrets to store before the volume
  /// @param parts of the run's volumes
  @Json
  public record BackupOrder(
      @Json.Property("Volume") String volume,
      @Json.Property("Run") BackupRun run,
      @Json.Property("Access") RepositoryAccess access,
      @Json.Property("Swarm") String swarm,
      @Json.Property("MayCreate") boolean mayCreate,
      @Json.Property("Previous") Optional<BackupRetention> previous,
      @Json.Property("Secrets") Optional<ProjectSecrets> secrets,
      @Json.Property("Parts") List<MountedPart> parts) {
    public BackupOrder {
      previous = Fields.option(previous);
      secrets = Fields.option(secrets);
      parts = Fields.list(parts);
    }
  }

  /// @param result absent while it runs
  /// @param retention with the result of a good scheduled backup
  @Json
  public record BackupProgress(
      @Json.Property("Step") String step,
      @Json.Property("Result") Optional<BackupResult> result,
      @Json.Property("Retention") Optional<BackupRetention> retention) {
    public BackupProgress {
      step = Fields.text(step);
      result = Fields.option(result);
      retention = Fields.option(retention);
    }

    public static BackupProgress of(BackupResult result) {
      return new BackupProgress("", Optional.of(result), Optional.empty());
    }
  }
}
