package skep.cluster.agent;

import java.util.concurrent.CompletableFuture;
import skep.protocol.model.CopyJob.CopyOutcome;

/// Stand-ins for the services of a node that a test of its agent does not need.
public final class NoServices {
  public static final CopyWorker COPIES =
      job ->
          new CopyWorker.CopyAttempt(
              CompletableFuture.completedFuture(
                  CopyOutcome.failed(job, "this node cannot copy volumes")),
              () -> {});
  public static final LogKeeper LOGS = _ -> CompletableFuture.allOf();
  public static final MountPreparer MOUNTS = new MountPreparer() {};

  private NoServices() {}
}
