package skep.common;

import java.util.List;
import java.util.Optional;
import skep.model.BackupResult;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupSource;
import skep.protocol.VolumeBackups.BackupRequest;
import skep.protocol.VolumeBackups.BackupStarted;
import skep.protocol.VolumeBackups.RepositoryTicket;

/// The routes about the backups of a volume. [VolumeBackup#OF_SWARM] names the swarm's state.
public final class BackupsApi {
  private BackupsApi() {}

  public static ApiRead<VolumeBackup> get(String volume) {
    return CallPath.of("skep", "volume-backups", volume).one(VolumeBackup.class);
  }

  /// @param isDump whether the backup is a dump; empty: the stored plan decides
  public static ApiRead<BackupSource> source(
      String volume, Optional<String> service, Optional<Boolean> isDump) {
    return CallPath.of("skep", "volume-backups", volume, "source")
        .withIfPresent("service", service)
        .withIfPresent("dump", isDump.map(it -> it ? 1 : 0))
        .one(BackupSource.class);
  }

  public static ApiWrite<String> storePlan(String volume, BackupRequest plan) {
    return CallPath.of("skep", "volume-backups", volume, "plan").post(plan);
  }

  public static ApiWrite<String> removePlan(String volume) {
    return CallPath.of("skep", "volume-backups", volume, "plan").delete();
  }

  public static ApiWrite<BackupStarted> run(String volume, BackupRequest request) {
    return CallPath.of("skep", "volume-backups", volume, "run").post(request, BackupStarted.class);
  }

  public static ApiWrite<String> cancel(String volume) {
    return CallPath.of("skep", "volume-backups", volume, "run").delete();
  }

  public static ApiWrite<String> resumeRetention(String volume) {
    return CallPath.of("skep", "volume-backups", volume, "hold").delete();
  }

  public static ApiWrite<BackupStarted> verify(String volume, BackupRequest request) {
    return CallPath.of("skep", "volume-backups", volume, "verify")
        .post(request, BackupStarted.class);
  }

  public static ApiWrite<String> planVerification(String volume, BackupRequest plan) {
    return CallPath.of("skep", "volume-backups", volume, "verify-plan").post(plan);
  }

  public static ApiWrite<BackupStarted> restic(String volume, BackupRequest request) {
    return CallPath.of("skep", "volume-backups", volume, "restic")
        .post(request, BackupStarted.class);
  }

  public static ApiWrite<RepositoryTicket> ticket(String volume, BackupRequest request) {
    return CallPath.of("skep", "volume-backups", volume, "ticket")
        .post(request, RepositoryTicket.class);
  }

  public static ApiWrite<String> noteFile(String volume, BackupResult result) {
    return CallPath.of("skep", "volume-backups", volume, "file").post(result);
  }

  /// Asks why these services could not run on the node. The result is empty if they could.
  public static ApiWrite<Optional<String>> restoreRefusal(
      String nodeId, List<ServiceSpec> services) {
    return CallPath.of("skep", "restore-nodes", nodeId)
        .post("{\"Services\":%s}".formatted(ModelJson.write(services)))
        .map(body -> ModelJson.readList(String.class, body).stream().findFirst());
  }
}
