package skep.cluster.agent;

import java.util.concurrent.CompletableFuture;
import skep.model.CopyJob;
import skep.model.CopyJob.CopyOutcome;

/// Makes one attempt at a job about copies of volumes.
@FunctionalInterface
public interface CopyWorker {
  /// Returns at once.
  CopyAttempt start(CopyJob job);

  /// @param outcome completes normally, on any thread, when the attempt does nothing any more
  /// @param cancel asks it to end early
  record CopyAttempt(CompletableFuture<CopyOutcome> outcome, Runnable cancel) {}
}
