package skep.cluster.data.backups;

import static skep.model.ContainerOption.PULL_POLICY;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import skep.base.Failures;
import skep.client.BackupCalls.ScratchModel;
import skep.cluster.agent.MountPreparer;
import skep.cluster.engine.ScratchContainers;
import skep.cluster.engine.ScratchContainers.ScratchContainer;
import skep.cluster.engine.ScratchContainers.ScratchMount;
import skep.cluster.engine.ScratchContainers.ScratchSpec;
import skep.model.ProjectMount;
import skep.model.TaskSpec;

/// Starts containers from a model, with its image, secrets, configs and read-only project files.
///
/// @param files provides project files
public record ScratchStarter(
    Optional<ScratchContainers> containers, ImageSupplier images, MountPreparer files) {
  /// Gets the image as a task with this spec would.
  @FunctionalInterface
  public interface ImageSupplier {
    void pull(TaskSpec spec) throws IOException;
  }

  /// @param command empty: that of the service
  ScratchContainer start(ScratchModel model, List<String> command, List<ScratchMount> mounts)
      throws IOException, InterruptedException {
    var engine =
        containers.orElseThrow(() -> new IOException("this node's engine cannot run a command"));
    var container = model.task().spec().containerSpec();
    var shipped =
        container.mounts().stream().filter(it -> ProjectMount.shippedTree(it).isPresent()).toList();
    // An image that the node has will do, so that a registry's outage fails nothing.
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
