package skep.cluster.agent;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import skep.model.VolumeRound;
import skep.protocol.model.CopyJob;
import skep.protocol.model.CopyJob.CopyOutcome;

/// Makes one attempt at a job about copies of volumes.
@FunctionalInterface
public interface CopyWorker {
  /// Returns at once.
  CopyAttempt start(CopyJob job);

  /// Returns the rounds of the complete copies in this node's store, except the temporary copies of
  /// backups and restores.
  default CompletableFuture<List<VolumeRound>> rounds() {
    return CompletableFuture.completedFuture(List.of());
  }

  /// @param outcome completes normally, on any thread, when the attempt does nothing any more
  /// @param cancel asks it to end early
  record CopyAttempt(CompletableFuture<CopyOutcome> outcome, Runnable cancel) {}
}
