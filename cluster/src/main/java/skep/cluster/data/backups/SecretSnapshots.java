package skep.cluster.data.backups;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Arrays;
import skep.model.ModelJson;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.model.ProjectSecrets;
import skep.spec.ProjectBackup;

/// Keeps a project's secrets in its repository, with a snapshot for each change. They reach restic
/// through a pipe, never through the node's disk.
record SecretSnapshots(Restic restic) {
  /// Stores the secrets unless the newest snapshot has the same content. A snapshot that a crash
  /// has truncated, or that a repair has left without data, is thus replaced too. If the old
  /// snapshot was unreadable, the new one is read back, because restic may have reused the damaged
  /// data.
  void store(ProjectSecrets secrets, BackupOrder order) throws IOException {
    var name = ProjectBackup.secretsName(secrets.project());
    var wanted = ModelJson.bytes(secrets);
    boolean isDamaged = false;
    try {
      if (Arrays.equals(newest(name, order.swarm()), wanted)) {
        return;
      }
    } catch (InterruptedIOException e) {
      throw e;
    } catch (IOException _) {
      isDamaged = true;
    }
    restic.backUpBytes(name, order, wanted);
    if (isDamaged) {
      var _ = newest(name, order.swarm());
    }
  }

  private byte[] newest(String name, String swarm) throws IOException {
    var own =
        restic.snapshots().stream()
            .filter(each -> each.swarm().equals(swarm) && each.volumes().contains(name))
            .toList();
    var stored = new ByteArrayOutputStream();
    if (!own.isEmpty()) {
      restic.dump(own.getLast().id(), stored);
    }
    return stored.toByteArray();
  }
}
