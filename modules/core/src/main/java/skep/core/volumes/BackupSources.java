package skep.core.volumes;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import skep.core.volumes.InPlaceFiles.FileWriter;
import skep.model.BackupPlan;
import skep.model.BackupPlan.BackupMethod;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupSource;
import skep.spec.ProjectVolume;

/// Finds the node, the volumes and the task of a backup. It never chooses a copy that is not known
/// to be the current data.
public record BackupSources(VolumeFacts facts) {

  /// Why a backup or restore cannot begin; the message has the cause and the fix.
  public static final class BackupObstacle extends Exception {
    private static final long serialVersionUID = 1L;

    public BackupObstacle(String message) {
      super(message, null, false, false);
    }
  }

  /// Returns the source of a run.
  ///
  /// @param isBackup false if the run only reads the repository
  BackupSource find(String name, BackupPlan plan, boolean isBackup) throws BackupObstacle {
    var method =
        plan.method() == BackupMethod.DUMP && !isBackup ? BackupMethod.LIVE : plan.method();
    var source = find(name, plan.service(), method);
    if (plan.loadCommand().isPresent()) {
      requireWhole(name);
    }
    return source;
  }

  /// Refuses a volume of which services mount subpaths. Loading a dump replaces the whole volume,
  /// including the parts that the dump does not cover.
  private void requireWhole(String name) throws BackupObstacle {
    if (facts.usersIncludingStopped(name).stream()
        .flatMap(user -> user.taskSpec().containerSpec().mounts().stream())
        .anyMatch(mount -> mount.source().equals(name) && !MountedParts.subpath(mount).isEmpty())) {
      throw new BackupObstacle(
          "services mount parts of volume %s, and a dump has to stand for all of it; give the database a volume of its own"
              .formatted(name));
    }
  }

  /// @param service whose data is meant; empty: the only data
  public BackupSource find(String name, String service, BackupMethod method) throws BackupObstacle {
    boolean isDump = method == BackupMethod.DUMP;
    if (name.equals(VolumeBackup.OF_SWARM)) {
      return manager();
    }
    if (name.startsWith(VolumeBackup.FILE_PREFIX)) {
      return file(name, isDump);
    }
    var users = users(name, service);
    if (!service.isEmpty() && users.isEmpty()) {
      throw new BackupObstacle("service %s does not mount volume %s".formatted(service, name));
    }
    var node = node(name, service);
    var volumes = method == BackupMethod.FROZEN ? group(name, users, isOn(node)) : List.of(name);
    var markers = new TreeMap<String, Marker>();
    for (var volume : volumes) {
      facts
          .volume(volume)
          .flatMap(stored -> stored.homeOn(node.id()))
          .filter(home -> home.state() == HomeState.MARKED)
          .ifPresent(home -> markers.put(volume, home.marker()));
    }
    var taskId = isDump ? task(name, node, users).id() : "";
    return new BackupSource(node.id(), node.name(), volumes, markers, taskId);
  }

  private BackupSource file(String name, boolean isDump) throws BackupObstacle {
    var path = ProjectVolume.hostFile(name).orElse(name);
    var nodes =
        InPlaceFiles.writers(facts.state(), name).stream()
            .map(FileWriter::nodeId)
            .distinct()
            .toList();
    if (nodes.isEmpty()) {
      throw new BackupObstacle(
          "no project backs up the file %s now; see `skep status`".formatted(path));
    }
    if (nodes.size() > 1) {
      throw new BackupObstacle(
          "projects on several nodes write a file %s; rename or exclude all but one"
              .formatted(path));
    }
    if (isDump) {
      throw new BackupObstacle("%s is a single file, which takes no --command".formatted(path));
    }
    var node = able(nodes.getFirst(), facts.nodeName(nodes.getFirst()));
    return new BackupSource(node.id(), node.name(), List.of(name), new TreeMap<>(), "");
  }

  /// The same one while it is ready, because a directory repository is on its disk.
  private BackupSource manager() throws BackupObstacle {
    var node =
        facts.state().nodes().values().stream()
            .filter(each -> each.managerStatus().isPresent() && VolumeFacts.isReady(each))
            .min(Comparator.comparing(Node::name))
            .orElseThrow(() -> new BackupObstacle("no manager is ready"));
    return new BackupSource(
        node.id(), node.name(), List.of(VolumeBackup.OF_SWARM), new TreeMap<>(), "");
  }

  private Node node(String name, String service) throws BackupObstacle {
    if (facts.storage(name) == Storage.SHARED) {
      throw new BackupObstacle(
          "volume %s is on shared storage; back it up on its server".formatted(name));
    }
    var homes =
        facts.homes(name).stream()
            .filter(home -> service.isEmpty() || home.services().contains(service))
            .toList();
    if (homes.size() > 1) {
      throw new BackupObstacle(
          "volume %s has several homes; name the service whose data is meant".formatted(name));
    }
    if (homes.size() == 1) {
      return current(name, homes.getFirst());
    }
    var copies = facts.copies(name).keySet();
    if (copies.size() != 1) {
      throw new BackupObstacle(
          copies.isEmpty()
              ? "volume %s has no data yet".formatted(name)
              : "volume %s has no home, and %d nodes have their own data under this name"
                  .formatted(name, copies.size()));
    }
    var id = copies.iterator().next();
    return able(id, facts.nodeName(id));
  }

  private Node current(String name, Home home) throws BackupObstacle {
    var node = able(home.nodeId(), home.nodeName());
    boolean exists = facts.copy(node.id(), name).isPresent();
    if (!exists && home.state() == HomeState.NEW) {
      throw new BackupObstacle("volume %s has no data yet".formatted(name));
    }
    if (!exists
        || home.isInDoubt()
        || (home.state() == HomeState.MARKED
            && !facts.marker(node.id(), name).equals(Optional.of(home.marker())))) {
      throw new BackupObstacle(
          "%s may not have the current data; see `skep volume inspect --pretty %s`"
              .formatted(node.name(), name));
    }
    return node;
  }

  /// The node, if it can run backups and restores now.
  public Node able(String nodeId, String nodeName) throws BackupObstacle {
    var node = facts.state().node(nodeId);
    if (node.filter(VolumeFacts::isReady).isEmpty()) {
      var state = node.map(known -> known.status().state().wire()).orElse("removed");
      throw new BackupObstacle("node %s is %s".formatted(nodeName, state));
    }
    return node.get();
  }

  /// Returns the plans that cover each volume, by volume name and regardless of the nodes' states.
  /// A volume's own plan comes first, followed by the plans of other volumes whose backups include
  /// it. A plan is left out if its service does not mount the plan's volume.
  public SortedMap<String, List<BackupPlan>> plans() {
    var own = new TreeMap<String, BackupPlan>();
    for (var backup : facts.state().all(VolumeBackup.KIND).values()) {
      if (!backup.isFromLabels() && backup.schedule().isPresent()) {
        own.put(backup.id(), backup.plan().orElseThrow());
      }
    }
    for (var labelled : BackupLabels.all(facts).entrySet()) {
      try {
        own.put(labelled.getKey(), labelled.getValue().plan());
      } catch (IllegalArgumentException _) {
        own.remove(labelled.getKey()); // An earlier version has stored these labels unchecked.
      }
    }
    var plans = new TreeMap<String, List<BackupPlan>>();
    own.forEach((name, plan) -> {
      var users = users(name, plan.service());
      if (plan.service().isEmpty() || !users.isEmpty()) {
        boolean isFrozen = plan.method() == BackupMethod.FROZEN;
        for (var each : group(name, isFrozen ? users : List.of(), (_, _) -> true)) {
          var all = plans.computeIfAbsent(each, _ -> new ArrayList<>());
          all.add(each.equals(name) ? 0 : all.size(), plan);
        }
      }
    });
    return plans;
  }

  private List<Service> users(String name, String service) {
    return facts.usersIncludingStopped(name).stream()
        .filter(user -> service.isEmpty() || user.name().equals(service))
        .toList();
  }

  /// The volume, and the local volumes that its writers also write.
  private List<String> group(
      String name, List<Service> users, BiPredicate<String, Service> isReached) {
    var names = new TreeSet<>(List.of(name));
    for (var service : users) {
      for (int slot : slots(name, service)) {
        var written =
            facts.mounts(service, slot).stream()
                .filter(user -> user.use().isWritable() && facts.storage(user) == Storage.LOCAL)
                .filter(user -> user.volume().equals(name) || !ProjectPlans.isExcluded(user))
                .filter(
                    it -> it.volume().equals(name) || !new ProjectPlans(facts).isApart(it.volume()))
                .map(VolumeUser::volume)
                .filter(volume -> isReached.test(volume, service))
                .toList();
        if (written.contains(name)) {
          names.addAll(written);
        }
      }
    }
    return List.copyOf(names);
  }

  /// Returns a test of whether `node` has a volume and the service has no other home for it.
  private BiPredicate<String, Service> isOn(Node node) {
    return (volume, service) ->
        facts.copy(node.id(), volume).isPresent()
            && facts
                .volume(volume)
                .flatMap(stored -> stored.homeOf(service.name()))
                .map(home -> home.nodeId().equals(node.id()))
                .orElse(true);
  }

  /// A stopped service has no slots, but would have those that the name contains.
  public static TreeSet<Integer> slots(String name, Service service) {
    var slots = new TreeSet<>(List.of(1));
    if (service.spec().mode().isReplicated()) {
      slots.addAll(VolumeFacts.numbersIn(name));
    }
    return slots;
  }

  private Task task(String name, Node node, List<Service> users) throws BackupObstacle {
    var ids = users.stream().map(Service::id).toList();
    var tasks =
        facts
            .tasksOn(node.id(), name)
            .filter(task -> task.isLive() && task.containerState() == TaskState.RUNNING)
            .filter(task -> ids.contains(task.serviceId()))
            .toList();
    var services = tasks.stream().map(Task::serviceName).distinct().sorted().toList();
    if (services.size() != 1) {
      throw new BackupObstacle(
          services.isEmpty()
              ? "no task that mounts volume %s is running, so the command cannot run"
                  .formatted(name)
              : "%s mount volume %s; name the service that is to run the command"
                  .formatted(String.join(", ", services), name));
    }
    return tasks.getFirst();
  }
}
