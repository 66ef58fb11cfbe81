package skep.health;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.model.Service;
import skep.model.Task;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.spec.DataMounts;

/// The data of services on one node, and what a drain or a removal of the node means for it.
///
/// @param volumes of any nodes
/// @param tasks of any nodes
public record NodeData(String nodeId, String node, List<VolumeInfo> volumes, List<Task> tasks) {
  /// Names of the tasks that cannot leave, because the node is the home of their volumes.
  public List<String> heldTasks() {
    return volumes.stream()
        .flatMap(volume -> home(volume).stream())
        .flatMap(home -> home.tasks().stream())
        .distinct()
        .toList();
  }

  /// Names of the volumes that hold these tasks.
  public List<String> holdingVolumes() {
    return volumes.stream()
        .filter(volume -> home(volume).filter(home -> !home.tasks().isEmpty()).isPresent())
        .map(VolumeInfo::name)
        .toList();
  }

  /// Names of the node's unfinished tasks of jobs and one-shots.
  public List<String> jobTasks(List<Service> services) {
    var jobs = services.stream().filter(it -> it.spec().runsToEnd()).map(Service::id).toList();
    return tasks.stream()
        .map(Task::asEnded)
        .filter(task -> task.isLive() && !task.state().isTerminal() && !task.staysStopped())
        .filter(
            task -> jobs.contains(task.serviceId()) && task.nodeId().equals(Optional.of(nodeId)))
        .map(task -> task.number() > 0 ? task.name() : task.serviceName() + "." + node)
        .sorted(NaturalOrder.ORDER)
        .toList();
  }

  /// One line for each of the [#jobTasks], which a drain interrupts.
  public List<String> jobEffects(List<Service> services) {
    return jobTasks(services).stream()
        .map(name -> "the drain of %s interrupts the job %s".formatted(node, name))
        .toList();
  }

  /// One line for each volume and bind mount that a drain affects.
  public List<String> drainEffects() {
    return effects(_ -> "until " + node + " is active again");
  }

  /// One line for each volume and bind mount that the swarm loses with the node.
  public List<String> removalEffects() {
    var lines =
        effects(volume ->
            "until the host joins again or you follow `skep volume inspect --pretty %s`"
                .formatted(volume.name()));
    if (volumes.stream().anyMatch(it -> home(it).isPresent() && StandbyText.isCutOff(it))) {
      lines.addFirst(node + " still runs behind a broken link; see `skep swarm status`");
    }
    for (var volume : volumes) {
      if (StandbyText.isPromotable(volume)
          && volume.standby().orElseThrow().nodeId().equals(nodeId)) {
        lines.add(
            "volume %s loses its standby copy on %s, which may be all that is left of its data"
                .formatted(volume.name(), node));
      }
      volume
          .copyOn(nodeId)
          .filter(copy -> home(volume).isEmpty() && copy.tasks().isEmpty())
          .filter(copy ->
              isOnDisk(volume) && (copy.role() != CopyRole.COPY || !volume.services().isEmpty()))
          .ifPresent(
              _ -> lines.add("a copy of volume %s stays on %s".formatted(volume.name(), node)));
    }
    return lines;
  }

  /// @param until when a volume with its home here is available again
  private List<String> effects(Function<VolumeInfo, String> until) {
    var lines = new ArrayList<String>();
    var homesFirst =
        volumes.stream().sorted(Comparator.comparing(volume -> home(volume).isEmpty())).toList();
    for (var volume : homesFirst) {
      var users = String.join(", ", volume.copyOn(nodeId).map(CopyInfo::tasks).orElse(List.of()));
      var stays = "volume %s stays on %s: ".formatted(volume.name(), node);
      if (home(volume).isPresent()) {
        lines.add(
            stays
                + (users.isEmpty() ? "no service can use it " : users + " cannot run ")
                + until.apply(volume));
      } else if (isOnDisk(volume) && !users.isEmpty()) {
        lines.add(stays + "other nodes do not have what %s wrote to it".formatted(users));
      }
    }
    for (var task : tasks) {
      if (task.isLive() && task.number() > 0 && task.nodeId().equals(Optional.of(nodeId))) {
        for (var path : DataMounts.writableBinds(task.spec().containerSpec())) {
          lines.add(
              "bind mount %s stays on %s: other nodes do not have what %s wrote to it"
                  .formatted(path, node, task.name()));
        }
      }
    }
    return lines;
  }

  private Optional<CopyInfo> home(VolumeInfo volume) {
    return volume
        .copyOn(nodeId)
        .filter(copy -> copy.role() == CopyRole.HOME && volume.type() == VolumeType.LOCAL);
  }

  private static boolean isOnDisk(VolumeInfo volume) {
    return volume.type() == VolumeType.LOCAL || volume.type() == VolumeType.PER_NODE;
  }
}
