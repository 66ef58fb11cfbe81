package skep.cluster.data.backups;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import skep.protocol.BackupCalls.RepositoryAccess;
import skep.protocol.backup.BackupFile;
import skep.protocol.backup.BackupSecret;
import skep.protocol.model.Backup;
import skep.text.Failures;

/// The swarm's state as a file of `skep swarm backup`. It is sealed although restic encrypts, so
/// that the same code can read backup files and snapshots.
///
/// @param warning why a host like this one would refuse to restore it; empty: it would not
@SuppressWarnings("ArrayRecordComponent") // never compared
record SealedState(byte[] bytes, String warning) {
  static SealedState of(Supplier<CompletableFuture<Backup>> state, RepositoryAccess access)
      throws IOException {
    Backup backup;
    try {
      backup = state.get().get(1, TimeUnit.MINUTES);
    } catch (InterruptedException e) {
      throw Failures.interrupted("it was cancelled");
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException(
          "cannot read the swarm's state: " + Failures.message(Failures.unwrap(e)), e);
    }
    var password = access.secrets().getOrDefault(access.repository().passwordSecret(), "");
    return new SealedState(
        BackupFile.seal(backup, BackupSecret.ofRepository(password), new SecureRandom()),
        BackupFile.sizeWarning(backup, Runtime.getRuntime().maxMemory()).orElse(""));
  }
}
