package skep.core.volumes;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.images.HostPins;
import skep.core.images.RegistryLogins;
import skep.core.store.ClusterState;
import skep.model.ContainerSpec;
import skep.model.CopyLocation;
import skep.model.PushedImage;
import skep.model.Standby;
import skep.model.Task.TaskState;
import skep.model.Volume.Marker;
import skep.model.VolumeMove;
import skep.protocol.model.CopyJob;
import skep.protocol.model.CopyJob.CopyAction;
import skep.protocol.model.CopyJob.JobImage;
import skep.spec.ContainerOption;

/// The images that the node of a copy gets in advance, so that no stopped service waits for a pull.
public final class CopyImages {
  private CopyImages() {}

  /// Whether a move begins with round 0, in which its target pulls.
  public static boolean comeFirst(ClusterState state, VolumeMove move) {
    return !images(state, move.volumes(), false).isEmpty();
  }

  /// Whether a node may fetch this pushed image for a copy.
  public static boolean isNeededOn(ClusterState state, String nodeId, String imageId) {
    return CopyJobs.of(state, nodeId).stream()
        .flatMap(job -> job.images().stream())
        .anyMatch(image -> PushedImage.idIn(image.name()).equals(Optional.of(imageId)));
  }

  static CopyJob job(ClusterState state, VolumeMove move) {
    return job(move.id(), move.target(), images(state, move.volumes(), false));
  }

  /// Runs beside each round, and its outcome changes nothing: the data matters more.
  static Optional<CopyJob> job(ClusterState state, Standby standby) {
    if (standby.roundId().isEmpty()) {
      return Optional.empty();
    }
    return standby
        .target()
        .map(target -> job(standby.roundId(), target, images(state, standby.volumes(), true)))
        .filter(job -> !job.images().isEmpty());
  }

  private static CopyJob job(String owner, CopyLocation target, List<JobImage> images) {
    return new CopyJob(
        owner + "-images",
        CopyAction.PULL,
        target,
        new TreeMap<>(),
        "",
        Duration.ZERO,
        images,
        List.of(),
        false);
  }

  /// Only those of running tasks, so that a broken service does not hold its data back.
  ///
  /// @param isRepeated whether an image that the node has will do, without a request to a registry
  private static List<JobImage> images(
      ClusterState state, SortedMap<String, Marker> volumes, boolean isRepeated) {
    var facts = new CopyFacts(state);
    return facts.tasks(facts.homes(volumes)).stream()
        .filter(task -> task.isLive() && task.state() == TaskState.RUNNING)
        .map(task -> RegistryLogins.forNode(state, task))
        .map(task -> task.spec().containerSpec())
        .filter(container -> !HostPins.isOne(container.image()))
        .map(container -> forPull(container, isRepeated))
        .distinct()
        .toList();
  }

  private static JobImage forPull(ContainerSpec container, boolean isRepeated) {
    var own = container.options().get(ContainerOption.PULL_POLICY).text();
    var policy = isRepeated && !own.equals("never") ? "missing" : own;
    var login = container.pullOptions().map(options -> options.registryAuth()).orElse("");
    return new JobImage(container.image(), login, policy);
  }
}
