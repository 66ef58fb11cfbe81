package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import skep.cluster.session.AgentMessage.Observed;
import skep.core.SampleGroup;
import skep.core.SampleRecords;
import skep.core.reconcile.World;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.requests.SampleDeploys;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.core.volumes.NodeOrders;
import skep.core.volumes.RoundRules;
import skep.core.volumes.VolumeFacts;
import skep.health.GroupView.RaftRole;
import skep.model.ClusterObject;
import skep.model.ContainerSpec.Mount;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskSpec;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.model.VolumeRound;
import skep.protocol.model.VolumeClaim;

/// A {@link World} of three nodes with disks, whose users send real requests. Its agents create and
/// mark volumes but check nothing, so that tests see what the leader alone decides.
final class DataWorld {
  static final VolumeCopy UNMARKED = SampleRecords.volumeCopy(Storage.LOCAL);

  final World world = new World().nodes("n1", "n2", "n3");
  private final SortedMap<String, SortedMap<String, VolumeCopy>> disks = new TreeMap<>();

  /// By node id. An Engine without one reports none.
  final SortedMap<String, String> engineIds = new TreeMap<>();

  /// The rounds in each copy store, by node id.
  final SortedMap<String, List<VolumeRound>> stores = new TreeMap<>();

  private int ids;

  DataWorld() {
    world.put(StoredObjects.cluster(), StoredObjects.rootKey());
  }

  /// @param sources names of volumes, host paths, or a mount's JSON
  static ServiceSpec spec(String name, int replicas, String... sources) {
    var mounts = new ArrayList<Mount>();
    for (var source : sources) {
      var plain =
          "{\"Type\":\"%s\",\"Source\":\"%s\",\"Target\":\"/d%d\"}"
              .formatted(source.startsWith("/") ? "bind" : "volume", source, mounts.size());
      mounts.add(ModelJson.read(Mount.class, source.startsWith("{\"") ? source : plain));
    }
    var spec = World.spec(name, ServiceMode.replicated(replicas));
    return spec.withTaskTemplate(
            TaskSpec.of(spec.taskTemplate().containerSpec().withMounts(mounts)))
        .withLabels(new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, "app")));
  }

  static ServiceSpec on(String node, ServiceSpec spec) {
    return where("node.hostname==" + node, spec);
  }

  static ServiceSpec where(String constraint, ServiceSpec spec) {
    var template = spec.taskTemplate();
    return spec.withTaskTemplate(
        template.withPlacement(template.placement().withConstraints(List.of(constraint))));
  }

  /// The spec with Swarm's data rules, under which its volumes do not prevent scaling.
  static ServiceSpec likeSwarm(ServiceSpec spec) {
    var labels = new TreeMap<>(spec.labels());
    labels.put(Volume.SCRATCH_LABEL, "true");
    return spec.withLabels(labels);
  }

  static VolumeCopy marked(String id, long generation) {
    return SampleRecords.volumeCopy(Storage.LOCAL, Optional.of(new Marker(id, generation)));
  }

  SortedMap<String, VolumeCopy> disk(String node) {
    return disks.computeIfAbsent(node, _ -> new TreeMap<>());
  }

  VolumeFacts facts() {
    return new VolumeFacts(world.state());
  }

  /// Only the leader acts.
  String send(ControlRequest request) {
    report();
    return handle(request);
  }

  /// No node reports between these requests.
  void sendTogether(ControlRequest... requests) {
    List.of(requests).forEach(this::handle);
  }

  private String handle(ControlRequest request) {
    var draft = new Draft(world.state());
    var group = SampleGroup.group("n1", RaftRole.LEADER, 1, Optional.of("n1"), 0, List.of());
    var result = new ControlHandler(draft, world.now(), () -> "id" + ++ids, group).handle(request);
    world.commit(draft);
    world.settle();
    return result;
  }

  String ask(ControlRequest request) {
    var result = send(request);
    run();
    return result;
  }

  static ControlRequest stack(ServiceSpec... services) {
    return SampleDeploys.of("app", List.of(), List.of(), List.of(), List.of(services), true);
  }

  /// Makes these the only services.
  String deploy(ServiceSpec... services) {
    return ask(stack(services));
  }

  void home(String volume, String node, boolean mayBeEmpty) {
    ask(new ControlRequest.SetVolumeHome(volume, node, Optional.empty(), mayBeEmpty));
  }

  void redeploy(String name) {
    world.template(service(name).id(), task -> task.withForceUpdate(task.forceUpdate() + 1));
    run();
  }

  void set(String node, NodeState state) {
    world.nodeState(node, state);
    change(node, each -> each.withUpdatedAt(world.now()));
    run();
  }

  void set(String node, Availability availability) {
    world.availability(node, availability);
    run();
  }

  void change(String node, UnaryOperator<Node> change) {
    world.put(change.apply(world.state().node(node).orElseThrow()));
  }

  void level(int level, String... nodes) {
    for (var id : nodes) {
      change(id, node -> node.withDescription(node.description().withLevel(level)));
    }
  }

  /// An agent's report of the service's first live task.
  void observe(String service, TaskState state, String err) {
    var task = live(service).getFirst();
    var draft = new Draft(world.state());
    new Observations(draft, world.now())
        .task(
            task.nodeId().orElseThrow(),
            new Observed(task.id(), TaskStatus.of(world.now(), state, "").withErr(err)));
    world.commit(draft);
  }

  /// Everybody acts for half a minute. A new leader must then find nothing to do.
  void run() {
    for (int i = 0; i < 6; i++) {
      report();
      world.run();
      world.pass(Duration.ofSeconds(5));
    }
    world.settle();
    assertThat(world.reconcileAll()).isEmpty();
  }

  /// Only this node reports, and only the leader acts.
  void reportRounds(String node, List<VolumeRound> rounds) {
    stores.put(node, rounds);
    var draft = new Draft(world.state());
    new Observations(draft, world.now())
        .volumes(node, disk(node), Optional.empty(), Optional.of(rounds));
    world.commit(draft);
    world.settle();
  }

  private void report() {
    var draft = new Draft(world.state());
    for (var node : world.state().nodes().values()) {
      if (!VolumeFacts.isReady(node)) {
        continue;
      }
      var disk = disk(node.id());
      world.state().tasksOfNode(node.id()).values().stream()
          .filter(task -> task.state() == TaskState.RUNNING)
          .flatMap(task -> facts().mounts(task).stream())
          .forEach(user ->
              disk.putIfAbsent(user.volume(), SampleRecords.volumeCopy(user.use().storage())));
      for (var claim : NodeOrders.claims(world.state(), node.id())) {
        disk.computeIfPresent(
            claim.name(),
            (_, copy) ->
                claim.state() != HomeState.MARKED
                        && copy.marker().map(Marker::generation).orElse(0L)
                            < claim.marker().generation()
                    ? remarked(claim, copy)
                    : copy);
      }
      new Observations(draft, world.now())
          .volumes(
              node.id(),
              disk,
              Optional.ofNullable(engineIds.get(node.id())),
              Optional.ofNullable(stores.get(node.id())));
    }
    world.commit(draft);
  }

  /// These agents begin no new record, so that tests can compare their volumes with [#marked].
  private static VolumeCopy remarked(VolumeClaim claim, VolumeCopy own) {
    List<VolumeRound> record =
        RoundRules.isBehind(claim, own) ? RoundRules.marked(claim, own) : List.of();
    return new VolumeCopy(own.storage(), Optional.of(claim.marker()), false, record, false);
  }

  Service service(String name) {
    return Lookup.service(world.state(), name);
  }

  List<Task> live(String service) {
    return world.state().tasksOfService(service(service).id()).values().stream()
        .filter(Task::isLive)
        .sorted(Comparator.comparingInt(Task::slot).thenComparing(Task::name))
        .toList();
  }

  /// For each live task, by slot: its error, or else its node.
  String places(String service) {
    return String.join(
        " ",
        live(service).stream()
            .map(task ->
                task.status().err().isEmpty() ? task.nodeId().orElse("-") : task.status().err())
            .toList());
  }

  List<String> homes(String volume) {
    return facts().homes(volume).stream().map(Home::nodeId).toList();
  }
}
