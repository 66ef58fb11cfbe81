package skep.cluster.api.backups;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.core.store.ClusterState;
import skep.core.volumes.BackupRuns;
import skep.core.volumes.BackupSources.BackupObstacle;
import skep.model.BackupPlan.BackupRepository;
import skep.model.StoredFile.Secret;
import skep.protocol.BackupCalls.RepositoryAccess;
import skep.protocol.BackupCalls.ScratchModel;

/// Reads the newest data of a repository's secrets, for the node that runs restic.
final class RepositorySecrets {
  /// An RSA key of 8,192 bits has 6,400. All secrets travel in one message of a session.
  private static final int BYTES_MAX = 16_000;

  private RepositorySecrets() {}

  /// @param given base64 data by name, which wins over the stored secrets
  static RepositoryAccess access(
      ClusterState state,
      BackupRepository repository,
      Optional<ScratchModel> model,
      Map<String, String> given)
      throws BackupObstacle {
    BackupRuns.requireSecrets(
        state, repository.secretNames().stream().filter(name -> !given.containsKey(name)).toList());
    var secrets = new TreeMap<String, String>();
    for (var name : repository.secretNames()) {
      var id = state.ids(Secret.KIND).getOrDefault(name, "");
      var bytes =
          given.containsKey(name)
              ? Base64.getDecoder().decode(given.get(name))
              : state.object(Secret.KIND, id).orElseThrow().spec().bytes();
      var text = new String(bytes, UTF_8);
      if (bytes.length > BYTES_MAX || text.contains("\uFFFD") || text.contains("\0")) {
        throw new BackupObstacle(
            "secret %s must be UTF-8 text of at most %d bytes".formatted(name, BYTES_MAX));
      }
      secrets.put(name, text);
    }
    return new RepositoryAccess(repository, secrets, model);
  }
}
