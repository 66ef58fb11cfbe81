package skep.core.requests;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.core.routing.PageConfigs;
import skep.core.store.ClusterState;
import skep.core.volumes.BackupLabels;
import skep.core.volumes.VolumeFacts;
import skep.model.StoredFile.Secret;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupRun;

/// Something that keeps a secret or config from being removed.
///
/// @param name of the service, or of the volume that is backed up
public record FileUser(UserKind kind, String name) {
  public enum UserKind {
    /// A service's containers get the file.
    SERVICE,
    /// A service's routes have the config as an error page.
    PAGE,
    /// A scheduled or running backup opens its repository with the secret.
    BACKUP
  }

  /// By the id of the secret or config.
  public static SortedMap<String, List<FileUser>> all(ClusterState state) {
    var users = new TreeMap<String, List<FileUser>>();
    for (var service : state.services().values()) {
      for (var use : service.spec().taskTemplate().containerSpec().files()) {
        new FileUser(UserKind.SERVICE, service.name()).addTo(users, use.id());
      }
      for (var page : PageConfigs.ofService(state, service)) {
        new FileUser(UserKind.PAGE, service.name()).addTo(users, page.id());
      }
    }
    var backups = state.all(VolumeBackup.KIND).values();
    if (backups.isEmpty()) {
      return users;
    }
    var labelled = BackupLabels.all(new VolumeFacts(state));
    for (var backup : backups) {
      // A stack's secrets are removed together with the labels that name them.
      var labels = Optional.ofNullable(labelled.get(backup.id()));
      var planned =
          backup.plan().filter(plan -> plan.schedule().isPresent()).stream()
              .flatMap(plan -> plan.repository().secretNames().stream())
              .filter(name ->
                  !backup.isFromLabels()
                      || labels.filter(now -> now.values().containsValue(name)).isPresent());
      var running =
          backup.run().map(BackupRun::plan).stream()
              .flatMap(plan -> plan.repository().secretNames().stream());
      Stream.concat(planned, running)
          .flatMap(name -> Stream.ofNullable(state.ids(Secret.KIND).get(name)))
          .forEach(id -> new FileUser(UserKind.BACKUP, backup.id()).addTo(users, id));
    }
    return users;
  }

  private void addTo(SortedMap<String, List<FileUser>> users, String fileId) {
    var known = users.computeIfAbsent(fileId, _ -> new ArrayList<>());
    if (!known.contains(this)) {
      known.add(this);
    }
  }
}
