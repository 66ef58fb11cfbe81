package skep.cluster.data.backups;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import skep.model.ModelJson;
import skep.model.ProjectSecrets;
import skep.spec.ProjectBackup;

/// Keeps a project's secrets in its repository, with a snapshot for each change. They reach restic
/// through a pipe, never through the node's disk.
record SecretSnapshots(Restic restic) {
  /// Compares the content, which also replaces a snapshot that a crash has cut short.
  void store(ProjectSecrets secrets, String swarm) throws IOException {
    var name = ProjectBackup.secretsName(secrets.project());
    var wanted = ModelJson.bytes(secrets);
    var own =
        restic.snapshots().stream()
            .filter(each -> each.swarm().equals(swarm) && each.volumes().contains(name))
            .toList();
    var stored = new ByteArrayOutputStream();
    if (!own.isEmpty()) {
      restic.dump(own.getLast().id(), stored);
    }
    if (!Arrays.equals(stored.toByteArray(), wanted)) {
      restic.backUpBytes(name, swarm, wanted);
    }
  }
}
