package skep.cluster.data.backups;

import static skep.spec.ContainerOption.PULL_POLICY;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import skep.cluster.agent.MountPreparer;
import skep.cluster.engine.ScratchContainers;
import skep.cluster.engine.ScratchContainers.ScratchContainer;
import skep.cluster.engine.ScratchContainers.ScratchMount;
import skep.cluster.engine.ScratchContainers.ScratchSpec;
import skep.model.TaskSpec;
import skep.protocol.BackupCalls.ScratchModel;
import skep.spec.ProjectMount;
import skep.text.Failures;

/// Starts a scratch container from a [ScratchModel], with the model's image, secrets, configs and
/// read-only project files.
///
/// @param files provides project files
public record ScratchStarter(
    Optional<ScratchContainers> containers, ImageSupplier images, MountPreparer files) {
  /// Pulls an image in the same way as a task with the given spec would.
  @FunctionalInterface
  public interface ImageSupplier {
    void pull(TaskSpec spec) throws IOException;
  }

  /// @param command the command to run; if empty, the service's own command runs
  ScratchContainer start(ScratchModel model, List<String> command, List<ScratchMount> mounts)
      throws IOException, InterruptedException {
    var engine =
        containers.orElseThrow(() -> new IOException("this node's engine cannot run a command"));
    var container = model.task().spec().containerSpec();
    var shipped =
        container.mounts().stream().filter(it -> ProjectMount.shippedTree(it).isPresent()).toList();
    // Use the node's image if there is one, so that a registry outage does not fail the run.
    boolean isNever = container.options().get(PULL_POLICY).text().equals("never");
    var options = container.options().with(PULL_POLICY, isNever ? "never" : "missing");
    var isolated = container.withMounts(shipped).withOptions(options);
    var task = model.task().withSpec(model.task().spec().withContainerSpec(isolated));
    images.pull(task.spec());
    try {
      files.prefetch(task, _ -> {}).get();
      var obstacle = files.prepare(task, false).get();
      if (obstacle.isPresent()) {
        throw new IOException(obstacle.get());
      }
    } catch (ExecutionException e) {
      throw new IOException(Failures.message(Failures.unwrap(e)), e);
    }
    return engine.start(new ScratchSpec(files.localized(task), model.files(), command, mounts));
  }
}
