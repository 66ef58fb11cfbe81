package skep.core.rehearse;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Handover;
import skep.core.rehearse.StateCopy.CopyHeader;
import skep.core.scheduler.SharedHosts;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.volumes.CopyFacts;
import skep.health.NaturalOrder;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.model.RehearsalReport;
import skep.protocol.model.RehearsalReport.FailureVerdict;
import skep.protocol.model.RehearsalReport.LostData;
import skep.protocol.model.RehearsalReport.LostVolume;
import skep.protocol.model.RehearsalReport.MovedTask;
import skep.protocol.model.RehearsalReport.ShortService;
import skep.protocol.model.RehearsalReport.SurvivingCopy;
import skep.spec.RebootTurn;

/// Compares the swarm after an outage with the swarm as it is. Thread-safe.
public final class Rehearser {
  private static final Comparator<ShortService> BY_NAME =
      Comparator.comparing(ShortService::name, NaturalOrder.ORDER);

  private final StateCopy copy;
  private final CopyHeader header;
  private final Set<String> failingSlots;
  private final SurvivingImages images;
  private final SortedMap<String, LocalData> data;

  /// The swarm without an outage.
  private final Aftermath present;

  /// Its running slots, by service id; without jobs.
  private final SortedMap<String, SortedMap<String, Task>> served = new TreeMap<>();

  public Rehearser(StateCopy copy) {
    this.copy = copy;
    header = copy.header();
    failingSlots = failingSlots(copy.state());
    images = SurvivingImages.of(copy.state(), header.refusing());
    data = LocalData.of(copy.state());
    present = new Aftermath(copy.state(), header.time(), failingSlots, images, List.of());
    if (copy.hasQuorumWithout(List.of())) {
      present.catchUp();
    }
    for (var service : present.state().services().values()) {
      if (!service.spec().mode().isJob()) {
        served.put(service.id(), present.served(service));
      }
    }
  }

  /// Slots whose task has failed or follows a failure, and does not run yet.
  private static Set<String> failingSlots(ClusterState state) {
    var slots = new TreeSet<String>();
    for (var task : state.tasks().values()) {
      boolean hasFailed = task.state() == TaskState.FAILED || task.state() == TaskState.REJECTED;
      if (task.desiredState().compareTo(TaskState.RUNNING) <= 0
          && (hasFailed || (task.attempt() > 0 && task.state() != TaskState.RUNNING))) {
        slots.add(task.name());
      }
    }
    return slots;
  }

  /// A report of the verdicts on many outages.
  public RehearsalReport report(
      List<FailureVerdict> hosts, List<FailureVerdict> pairs, List<FailureVerdict> labels) {
    return report(hosts, pairs, labels, Optional.empty());
  }

  /// A report of one outage, with the tasks that move.
  public RehearsalReport report(Outage outage) {
    return report(List.of(), List.of(), List.of(), Optional.of(verdict(outage, true)));
  }

  private RehearsalReport report(
      List<FailureVerdict> hosts,
      List<FailureVerdict> pairs,
      List<FailureVerdict> labels,
      Optional<FailureVerdict> named) {
    var down =
        present.state().nodes().values().stream()
            .filter(node -> node.status().state() == NodeState.DOWN)
            .map(Node::name)
            .sorted(NaturalOrder.ORDER)
            .toList();
    return new RehearsalReport(
        header.revision(),
        header.managers(),
        copy.votersWithout(List.of()).size(),
        down,
        shortAlready(),
        hosts,
        pairs,
        labels,
        named,
        SharedHosts.of(present.state(), header.time()));
  }

  private List<ShortService> shortAlready() {
    var found = new ArrayList<ShortService>();
    served.forEach((id, slots) -> {
      var service = present.state().service(id).orElseThrow();
      var lacking = new TreeSet<String>();
      var completed = new TreeSet<String>();
      var newest = new TreeMap<String, Task>();
      present.state().tasksOfService(id).values().stream()
          .sorted(Comparator.comparing(Task::createdAt).thenComparingInt(Task::attempt))
          .forEach(task -> newest.put(task.name(), task));
      for (var task : newest.values()) {
        if (!slots.containsKey(task.name())) {
          (task.state() == TaskState.COMPLETE ? completed : lacking).add(task.name());
        }
      }
      long wanted = wanted(service, slots.size());
      if (slots.size() + completed.size() < wanted) {
        var reason = present.reason(service, lacking);
        found.add(
            new ShortService(
                service.name(), slots.size(), slots.size(), slots.size(), wanted, reason));
      }
    });
    found.sort(BY_NAME);
    return found;
  }

  private long wanted(Service service, int running) {
    if (service.spec().mode().isReplicated()) {
      return service.spec().mode().replicas();
    }
    var constraints = service.spec().taskTemplate().placement().constraints();
    return Math.max(
        running,
        present.state().nodes().values().stream()
            .filter(node -> node.status().state() == NodeState.READY)
            .filter(node -> node.spec().availability() == Availability.ACTIVE)
            .filter(node -> Constraint.allMet(constraints, node))
            .count());
  }

  /// What the outage costs, without the tasks that move.
  public FailureVerdict verdict(Outage outage) {
    return verdict(outage, false);
  }

  /// The services that lack tasks while `bootstrap reboot` has the node down. The tasks that can
  /// move have left before, so the quorum and the node's images are there for them.
  public List<ShortService> reboot(String nodeId) {
    var node = present.state().node(nodeId).orElseThrow();
    var paused = rebooting(node);
    var after = new Aftermath(present.state(), header.time(), failingSlots, images, List.of());
    after.settle(after.change(List.of(paused)));
    after.change(List.of(paused.withStatus(node.status().withState(NodeState.DOWN))));
    return shortages(affected(Outage.of(node)), List.of(after), true);
  }

  /// Names of the services whose tasks all run on the node, and would not serve until their
  /// successors do if they have to leave for its reboot.
  public List<String> withoutHandover(String nodeId) {
    var node = present.state().node(nodeId).orElseThrow();
    var draft = new Draft(present.state());
    draft.put(rebooting(node));
    return affected(Outage.of(node)).stream()
        .filter(service ->
            present.served(service).values().stream()
                .allMatch(task ->
                    task.nodeId().equals(Optional.of(nodeId))
                        && !Handover.mayMove(draft.state(), service, task)))
        .map(Service::name)
        .toList();
  }

  private static Node rebooting(Node node) {
    var labels = new TreeMap<>(new RebootTurn(node).ended().labels());
    labels.put(Node.REBOOT_LABEL, "");
    return node.withSpec(node.spec().withLabels(labels).withAvailability(Availability.PAUSE));
  }

  private FailureVerdict verdict(Outage outage, boolean hasMoves) {
    var lostIds = outage.lostIds();
    boolean hasQuorum = copy.hasQuorumWithout(lostIds);
    var after = aftermath(outage, List.of(outage.ids()));
    var affected = affected(outage);
    var single = affected.stream().filter(service -> !ServiceCluster.isMember(service)).toList();
    var services = shortages(single, List.of(after), hasQuorum);
    if (outage.nodes().size() > 1
        && !services.isEmpty()
        && affected.stream().anyMatch(after::lacksRoom)) {
      // Hosts are noticed a moment apart, and the tasks of the first one take the room.
      var inTurn = outage.ids().stream().map(List::of).toList();
      var orders = List.of(after, aftermath(outage, inTurn), aftermath(outage, inTurn.reversed()));
      services = shortages(single, orders, hasQuorum);
    }
    var moves = new ArrayList<MovedTask>();
    if (hasMoves) {
      affected.forEach(service -> moves.addAll(moves(service, after.served(service))));
    }
    var disks = lostIds.stream().flatMap(id -> Optional.ofNullable(data.get(id)).stream()).toList();
    var clusters = new ClusterLosses(ServiceCluster.all(present.state()), present, after);
    Predicate<LostData> isLost = lost -> !clusters.survives(lost.service());
    return new FailureVerdict(
        outage.nodes().stream().map(Node::name).toList(),
        outage.label(),
        outage.isDrain(),
        copy.votersWithout(lostIds).size(),
        hasQuorum,
        services,
        disks.stream()
            .flatMap(disk -> volumes(disk, after.state()))
            .filter(volume -> !isCopied(volume, clusters))
            .toList(),
        disks.stream().flatMap(disk -> disk.perNodeVolumes().stream()).filter(isLost).toList(),
        disks.stream().flatMap(disk -> disk.bindMounts().stream()).filter(isLost).toList(),
        images.lostWith(lostIds),
        moves,
        clusters.shortages());
  }

  private static boolean isCopied(LostVolume volume, ClusterLosses clusters) {
    return !volume.services().isEmpty() && volume.services().stream().allMatch(clusters::survives);
  }

  /// @param steps node ids in the order in which the leader learns of them
  private Aftermath aftermath(Outage outage, List<List<String>> steps) {
    var lostIds = outage.lostIds();
    var after = new Aftermath(present.state(), header.time(), failingSlots, images, lostIds);
    for (var ids : steps) {
      var dirty = after.change(ids.stream().map(id -> closed(id, outage)).toList());
      if (copy.hasQuorumWithout(lostIds)) {
        after.settle(dirty);
      }
    }
    return after;
  }

  private List<ShortService> shortages(
      List<Service> services, List<Aftermath> outcomes, boolean hasQuorum) {
    return services.stream()
        .flatMap(service -> shortage(service, outcomes, hasQuorum).stream())
        .sorted(BY_NAME)
        .toList();
  }

  private Stream<LostVolume> volumes(LocalData disk, ClusterState after) {
    return disk.homes().entrySet().stream()
        .map(home -> {
          var own =
              header.fallbacks().stream()
                  .filter(each -> each.volume().equals(home.getKey()))
                  .filter(each -> each.homeId().equals(disk.node().id()))
                  .toList();
          return new LostVolume(
              home.getKey(),
              disk.node().name(),
              home.getValue(),
              newest(own.stream().filter(each -> !each.isBackup()), after),
              newest(own.stream().filter(VolumeFallback::isBackup), after));
        });
  }

  /// The newest copy that is not on a Down or removed node.
  private Optional<SurvivingCopy> newest(Stream<VolumeFallback> fallbacks, ClusterState after) {
    return fallbacks
        .filter(each -> each.nodeId().isEmpty() || !new CopyFacts(after).isLost(each.nodeId()))
        .max(Comparator.comparing(VolumeFallback::asOf))
        .map(each ->
            new SurvivingCopy(
                after.node(each.nodeId()).map(Node::name).orElse(""),
                Math.max(0, Duration.between(each.asOf(), header.time()).toSeconds())));
  }

  private Node closed(String id, Outage outage) {
    var node = present.state().node(id).orElseThrow();
    return outage.isDrain()
        ? node.withSpec(node.spec().withAvailability(Availability.DRAIN))
        : node.withStatus(new NodeStatus(NodeState.DOWN, "", node.status().addr()));
  }

  /// The services with a task on one of the nodes, by name; no other loses a task.
  private List<Service> affected(Outage outage) {
    var state = present.state();
    var services = new TreeMap<String, Service>();
    outage.ids().stream()
        .flatMap(id -> state.tasksOfNode(id).values().stream())
        .filter(task -> task.isLive() && served.containsKey(task.serviceId()))
        .flatMap(task -> state.service(task.serviceId()).stream())
        .forEach(service -> services.put(service.name(), service));
    return List.copyOf(services.values());
  }

  /// By the worst outcome. A global service wants no task on a node that is gone, so it is never
  /// short, only down.
  private Optional<ShortService> shortage(
      Service service, List<Aftermath> outcomes, boolean hasQuorum) {
    var after = outcomes.getFirst();
    var slots = after.served(service);
    int atBest = slots.size();
    for (var other : outcomes.subList(1, outcomes.size())) {
      var own = other.served(service);
      atBest = Math.max(atBest, own.size());
      if (own.size() < slots.size()) {
        after = other;
        slots = own;
      }
    }
    var before = served.getOrDefault(service.id(), slots);
    boolean isReplicated = service.spec().mode().isReplicated();
    if (slots.size() >= before.size() || (!isReplicated && !slots.isEmpty())) {
      return Optional.empty();
    }
    var lost = new TreeSet<>(before.keySet());
    lost.removeAll(slots.keySet());
    var reason =
        !isReplicated
            ? "global, and it runs on no other node"
            : hasQuorum ? after.reason(service, lost) : "no task is replaced without quorum";
    return Optional.of(
        new ShortService(
            service.name(),
            slots.size(),
            atBest,
            before.size(),
            wanted(service, before.size()),
            reason));
  }

  private List<MovedTask> moves(Service service, SortedMap<String, Task> slots) {
    var before = served.getOrDefault(service.id(), slots);
    return slots.values().stream()
        .filter(task ->
            Optional.ofNullable(before.get(task.name()))
                .filter(old -> !old.nodeId().equals(task.nodeId()))
                .isPresent())
        .sorted(Comparator.comparingInt(Task::slot))
        .map(task ->
            new MovedTask(
                service.name(),
                task.slot(),
                task.nodeId().flatMap(present.state()::node).orElseThrow().name()))
        .toList();
  }
}
