package skep.core.requests;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.core.members.ServiceCluster;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.TaskReason;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeGroup;
import skep.core.volumes.VolumeUser;
import skep.core.volumes.VolumeWarnings;
import skep.health.NodeHealth;
import skep.model.ClusterObject;
import skep.model.Constraint;
import skep.model.ContainerSpec.Mount;
import skep.model.CopyLocation;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.RunState;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Standby;
import skep.model.StandbyPolicy;
import skep.model.Task;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.Storage;
import skep.model.Volume.VolumeSpec;
import skep.spec.DataMounts;
import skep.spec.ProjectBackup;

/// Refuses changes of services and nodes that would separate a task from its data.
final class VolumeGuards {
  private VolumeGuards() {}

  /// Refuses a constraint that excludes a home, and volumes with different homes. A conflict that
  /// was there before is not refused, so that such a service can still be changed.
  ///
  /// @param services as they are in `after`
  static void checkServices(ClusterState before, ClusterState after, List<Service> services) {
    var old = new VolumeFacts(before);
    var facts = new VolumeFacts(after);
    var conflicts = new LinkedHashSet<String>();
    for (var service : services) {
      var known = before.service(service.id()).map(was -> conflicts(old, was)).orElse(List.of());
      conflicts(facts, service).stream()
          .filter(conflict -> !known.contains(conflict))
          .forEach(conflicts::add);
      ServiceCluster.of(after, service).ifPresent(cluster -> checkOwnVolumes(facts, cluster));
      before.service(service.id()).ifPresent(was -> checkMembersFit(after, was, service));
      before.service(service.id()).ifPresent(was -> checkReplicas(old, was, facts, service));
    }
    if (!conflicts.isEmpty()) {
      throw new ControlException(
          Kind.INVALID,
          String.join("\n", conflicts),
          "nothing was changed; if the data may be lost: `skep volume update NAME --scratch`");
    }
  }

  /// Refuses several replicas for a service that keeps its data, if one of them could start on a
  /// node without that data. A service that could already do so before is not refused.
  private static void checkReplicas(
      VolumeFacts old, Service was, VolumeFacts facts, Service service) {
    if (!service.keepsData()) {
      return;
    }
    for (var mount : service.taskSpec().containerSpec().mounts()) {
      var home = homeLeftBehind(facts, service, mount.source());
      if (home.isPresent() && homeLeftBehind(old, was, mount.source()).isEmpty()) {
        var directory = DataMounts.hostDirectory(mount);
        var node = home.get().nodeName();
        throw new ControlException(
            Kind.PRECONDITION,
            "service %s cannot have %d replicas: %s is on %s, and a replica on another node would start without its data"
                .formatted(
                    service.name(),
                    service.spec().mode().replicas(),
                    directory.orElse("volume " + mount.source()),
                    node),
            "%s; or keep all replicas there with the constraint node.id==%s; or give the service the label %s=true, so that each node has its own data; nothing was changed"
                .formatted(
                    directory.isPresent() ? "use shared storage" : VolumeWarnings.REPLICA_ADVICE,
                    home.get().nodeId(),
                    Volume.SCRATCH_LABEL));
      }
    }
  }

  /// Returns the home of the service's volume or host directory, if the service has several
  /// replicas and its constraints allow another node.
  private static Optional<Home> homeLeftBehind(VolumeFacts facts, Service service, String name) {
    if (service.spec().mode().replicas() <= 1) {
      return Optional.empty();
    }
    var nodes = facts.state().nodes().values();
    return facts.mounts(service, 1).stream()
        .filter(user -> user.volume().equals(name) && facts.storage(user) == Storage.LOCAL)
        .flatMap(user ->
            facts
                .homeOf(user)
                .filter(home -> !facts.isUnused(name, home))
                .filter(home ->
                    nodes.stream()
                        .anyMatch(it -> user.allows(it) && !it.id().equals(home.nodeId())))
                .stream())
        .findFirst();
  }

  /// A global service stops its tasks wherever its constraints are not met, so a mistyped one would
  /// end a whole cluster.
  private static void checkMembersFit(ClusterState state, Service old, Service service) {
    if (ServiceCluster.isMember(service)
        && !service.spec().mode().isReplicated()
        && fitsSomeNode(state, old)
        && !fitsSomeNode(state, service)) {
      throw new ControlException(
          Kind.PRECONDITION,
          "no node meets the constraints of %s, so all members of its cluster would stop"
              .formatted(service.name()),
          "correct the constraints, or label the nodes first; nothing was changed");
    }
  }

  private static boolean fitsSomeNode(ClusterState state, Service service) {
    var constraints = service.taskSpec().placement().constraints();
    return state.nodes().values().stream().anyMatch(node -> Constraint.allMet(constraints, node));
  }

  private static void checkOwnVolumes(VolumeFacts facts, ServiceCluster cluster) {
    var writers = new TreeMap<String, String>();
    for (var member : cluster.members()) {
      for (var user : facts.mounts(member.service(), member.slot())) {
        if (user.use().isWritable() && facts.isPerNode(user) && member.slot() > 0) {
          throw new ControlException(
              Kind.INVALID,
              "%s is a member of cluster %s, and would start empty on another node, because each node has its own volume %s"
                  .formatted(member.name(), cluster.name(), user.volume()),
              "use {{.Task.Slot}} as the only template in the volume's name; nothing was changed");
        }
        boolean isOneCopy = facts.needsHome(user) || facts.storage(user) == Storage.SHARED;
        if (user.use().isWritable() && isOneCopy && !user.volume().contains("{{")) {
          var other = writers.put(user.volume(), member.name());
          if (other != null) {
            throw new ControlException(
                Kind.INVALID,
                "%s and %s are members of cluster %s, and would both write volume %s"
                    .formatted(other, member.name(), cluster.name(), user.volume()),
                "give each its own, for replicas with {{.Task.Slot}} in the volume's name; nothing was changed");
          }
        }
      }
    }
  }

  static void checkService(ClusterState state, Service service) {
    checkServices(state, with(state, service), List.of(service));
  }

  /// Refuses values that would be ignored.
  static void checkLabels(ServiceSpec spec) {
    checkLabel(spec.labels(), Volume.WRITERS_LABEL, List.of("one", "many"));
    checkLabel(spec.labels(), Volume.SCRATCH_LABEL, List.of("true", "false"));
    spec.taskTemplate()
        .containerSpec()
        .mounts()
        .forEach(mount -> checkLabels(DataMounts.spec(mount)));
    spec.taskTemplate().containerSpec().mounts().forEach(BackupRequests::checkLabels);
    ProjectBackup.of(spec.labels()).ifPresent(settings -> BackupRequests.plan(settings.options()));
    spec.taskTemplate().containerSpec().mounts().forEach(VolumeGuards::checkName);
  }

  /// The Engine would reject every task. Plugins have their own rules.
  private static void checkName(Mount mount) {
    if (DataMounts.isNamedVolume(mount)
        && !mount.source().contains("{{")
        && List.of("", "local").contains(mount.volumeOptions().at("DriverConfig.Name").text())) {
      VolumeRequests.requireName(mount.source());
    }
  }

  static void checkLabels(VolumeSpec spec) {
    checkLabel(spec.labels(), Volume.SCRATCH_LABEL, List.of("true", "false"));
    BackupRequests.checkLabels("", spec.labels());
    spec.labels()
        .forEach((label, value) ->
            StandbyPolicy.fault(label, value)
                .ifPresent(fault -> {
                  throw new ControlException(Kind.INVALID, fault);
                }));
  }

  /// Refuses to replace a home whose node is only cut off. Its task may still run, so a new home
  /// would lose writes and start a second writer.
  static void checkNotCutOff(ClusterState state, String name, List<Home> homes) {
    for (var home : homes) {
      var advice = state.node(home.nodeId()).flatMap(NodeHealth::linkAdvice);
      if (advice.isPresent()) {
        throw new ControlException(
            Kind.PRECONDITION,
            "volume %s is on %s, which runs and may be writing to it"
                .formatted(name, home.nodeName()),
            advice.get()
                + "; to give the host up, turn it off, and wait until `skep swarm status` shows no broken link");
      }
    }
  }

  static void checkNotMoving(ClusterState state, String name) {
    var move = new CopyFacts(state).runningMove(name);
    if (move.isPresent()) {
      throw new ControlException(
          Kind.PRECONDITION,
          "the %s of volume %s to %s has not ended"
              .formatted(move.get().cause().wire(), name, move.get().target().nodeName()),
          "wait for it, or run `skep volume mv --cancel %s`".formatted(name));
    }
  }

  private static Optional<CopyLocation> onlyCopy(CopyFacts facts, Standby standby) {
    return standby
        .copy()
        .map(Standby.StandbyCopy::location)
        .filter(_ -> !facts.areAvailable(facts.homes(standby.volumes())));
  }

  private static void checkLabel(Map<String, String> labels, String label, List<String> valid) {
    var value = labels.get(label);
    if (value != null && valid.stream().noneMatch(value::equalsIgnoreCase)) {
      throw new ControlException(
          Kind.INVALID,
          "invalid value \"%s\" for label %s (valid: %s)"
              .formatted(value, label, String.join(", ", valid)));
    }
  }

  /// Refuses a change of labels or role that would stop a task for which no other node has the
  /// data.
  static void checkNode(ClusterState state, Node changed) {
    if (VolumeFacts.isReady(changed) && changed.spec().availability() == Availability.ACTIVE) {
      checkRunning(state, with(state, changed), new VolumeFacts(state).heldOn(changed.id()));
    }
  }

  /// Refuses a change after which one of these tasks would be stopped and could not start again.
  static void checkRunning(ClusterState before, ClusterState after, List<Task> tasks) {
    var old = new VolumeFacts(before);
    var facts = new VolumeFacts(after);
    for (var task : tasks) {
      var conflict = conflict(facts, facts.needs(task));
      if (conflict.isPresent() && conflict(old, old.needs(task)).isEmpty()) {
        throw new ControlException(
            Kind.PRECONDITION,
            "%s would stop and could not start again: %s".formatted(task.name(), conflict.get()),
            "nothing was changed; to go ahead, stop it first: `skep service scale %s=0`"
                .formatted(task.serviceName()));
      }
    }
  }

  static void checkRemoval(ClusterState state, Node node) {
    var names = new VolumeFacts(state).homedOn(node.id()).stream().map(Volume::name).toList();
    if (!names.isEmpty()) {
      throw new ControlException(
          Kind.PRECONDITION,
          "node %s has the data of volume%s %s"
              .formatted(node.name(), names.size() > 1 ? "s" : "", String.join(", ", names)),
          NodeHealth.linkAdvice(node)
              .orElse(
                  "move the data with `skep volume mv %1$s NODE`, choose another home with `skep volume home %1$s NODE`, or remove the node with --force: tasks then wait until its host joins again"
                      .formatted(names.getFirst())));
    }
    var facts = new CopyFacts(state);
    for (var standby : facts.standbys()) {
      if (onlyCopy(facts, standby).filter(copy -> copy.nodeId().equals(node.id())).isPresent()) {
        throw new ControlException(
            Kind.PRECONDITION,
            "node %s has the standby copy of volume %s, whose home is not available"
                .formatted(node.name(), standby.name()),
            "the copy may be all that is left; to give it up, remove the node with --force");
      }
    }
  }

  /// A service without replicas has none: this is how its volumes are moved one by one.
  private static List<String> conflicts(VolumeFacts facts, Service service) {
    return RunState.of(service).isScaledToZero()
        ? List.of()
        : facts.mounts(service).stream()
            .map(VolumeUser::slot)
            .distinct()
            .map(slot -> facts.mounts(service, slot).stream().filter(facts::needsHome).toList())
            .flatMap(needs -> conflict(facts, needs).stream())
            .toList();
  }

  private static Optional<String> conflict(VolumeFacts facts, List<VolumeUser> needs) {
    return needs.isEmpty()
        ? Optional.empty()
        : VolumeGroup.of(facts, needs).conflict(facts.state()).map(TaskReason::text);
  }

  static ClusterState with(ClusterState state, ClusterObject object) {
    var draft = new Draft(state);
    draft.put(object);
    return draft.state();
  }
}
