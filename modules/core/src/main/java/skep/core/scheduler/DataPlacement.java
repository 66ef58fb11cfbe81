package skep.core.scheduler;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.Draft;
import skep.core.store.TaskReason;
import skep.core.upgrade.EarlierReservations;
import skep.core.volumes.FirstHomeDelay;
import skep.core.volumes.HomeSearch;
import skep.core.volumes.HomeSearch.Undecided;
import skep.core.volumes.LastNodes;
import skep.core.volumes.NetworkOwners;
import skep.core.volumes.TiedGroup;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeGroup;
import skep.core.volumes.VolumeTexts;
import skep.core.volumes.VolumeUser;
import skep.core.volumes.VolumeWarnings;
import skep.model.ClusterObject;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.model.Service;
import skep.model.SlotNodes;
import skep.model.SlotNodes.SlotNode;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskSpec.ResourceLimits;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.spec.DataMounts;
import skep.spec.SharedNetwork;

/// Places the tasks whose data decides their node, one by one and before all others. A task with a
/// home goes there or waits. One that left data on its last node returns there if it can. The tasks
/// that stay with their project follow. Used for one pass.
final class DataPlacement {
  private final Inputs inputs;
  private final SchedulerNodes table;
  private final PlanBuilder plan;
  private final ProjectTally tally;

  /// Has the homes and placements of this pass, which later tasks must follow.
  private final Draft draft;

  private VolumeFacts facts;

  /// Ids of the tasks that were placed or told to wait.
  private final Set<String> handled = new TreeSet<>();

  private String countedService = "";

  DataPlacement(Inputs inputs, SchedulerNodes table, PlanBuilder plan, ProjectTally tally) {
    this.tally = tally;
    this.inputs = inputs;
    this.table = table;
    this.plan = plan;
    this.draft = new Draft(inputs.state());
    this.facts = tally.facts(inputs.state());
  }

  /// The waiting tasks with mounts that this pass has to consider, by service and slot.
  static List<Task> candidates(Inputs inputs) {
    return Scheduler.dueTasks(inputs).stream()
        .filter(task -> !task.spec().containerSpec().mounts().isEmpty())
        .sorted(Comparator.comparing(Task::serviceName).thenComparingInt(Task::slot))
        .toList();
  }

  /// Tasks with the least choice come first, so that others do not take their room.
  void place(List<Task> tasks) {
    var homed = tasks.stream().filter(task -> !facts.needs(task).isEmpty()).toList();
    homed.stream()
        .filter(task -> facts.needs(task).stream().anyMatch(user -> facts.homeOf(user).isPresent()))
        .forEach(this::placeAtHome);
    homed.forEach(this::placeAtHome);
    var byService = new LinkedHashMap<String, List<Task>>();
    tasks.stream()
        .filter(task -> task.state() == TaskState.PENDING && !isHandled(task))
        .forEach(
            task -> byService.computeIfAbsent(task.serviceId(), _ -> new ArrayList<>()).add(task));
    byService.forEach((id, own) ->
        inputs
            .state()
            .service(id)
            .filter(service -> LastNodes.matter(facts, service))
            .ifPresent(service -> placeNearData(service, own)));
  }

  /// Places those of `tasks` that stay with their project, or apart from their cluster. Each sees
  /// the choices before it.
  void placeWithProject(List<Task> tasks) {
    for (var task : tasks) {
      if (isHandled(task) || projectService(task).isEmpty()) {
        continue;
      }
      handled.add(task.id());
      if (!plan.isFull(task.serviceId(), inputs.now()) && !waitsForTies(task)) {
        count(task.serviceId());
        var filters = filters(task, List.of());
        best(task, filters)
            .ifPresentOrElse(
                load -> assign(task, load, Optional.empty()),
                () -> hold(task, Scheduler.explanation(table, filters)));
      }
    }
  }

  /// Holds the task if the services that it is tied to cannot take it yet.
  private boolean waitsForTies(Task task) {
    var obstacle = TieRules.of(facts, table, task).obstacle();
    obstacle.ifPresent(reason -> hold(task, reason));
    return obstacle.isPresent();
  }

  /// Whether the task follows another task's placement, and so comes after all others.
  static boolean joinsNetwork(Task task) {
    return SharedNetwork.owner(task.spec().containerSpec()).isPresent();
  }

  boolean isHandled(Task task) {
    return handled.contains(task.id());
  }

  /// The service's tasks, with the placements made here.
  Collection<Task> tasksOf(String serviceId) {
    return draft.state().tasksOfService(serviceId).values();
  }

  private void placeAtHome(Task task) {
    var needs = facts.needs(task);
    if (needs.isEmpty() || !handled.add(task.id()) || plan.isFull(task.serviceId(), inputs.now())) {
      return;
    }
    boolean isPending = task.state() == TaskState.PENDING;
    if (!isPending && needs.stream().noneMatch(this::needsHomeEarly)) {
      return;
    }
    var group = VolumeGroup.of(facts, needs);
    var obstacle =
        group
            .obstacle(facts)
            .or(() ->
                group.nodeId().isPresent()
                    ? earlierWriter(task, group.nodeId().get())
                    : memberWithData(task));
    if (obstacle.isPresent()) {
      hold(task, obstacle.get());
      return;
    }
    // Its own data comes before a tie by discovery.
    boolean followsTies = group.nodeId().isEmpty() || joinsNetwork(task);
    if (followsTies && waitsForTies(task)) {
      return;
    }
    var delay = FirstHomeDelay.of(facts, group, inputs.now());
    if (delay.isPresent()) {
      hold(task, VolumeTexts.pending(delay.get().reason()));
      plan.wakeAt(task.serviceId(), delay.get().until());
      return;
    }
    count(task.serviceId());
    var peers =
        group.fresh().stream()
            .map(VolumeUser::service)
            .filter(peer -> !peer.id().equals(task.serviceId()))
            .distinct()
            .toList();
    var filters =
        followsTies
            ? filters(task, group.nodeId().isPresent() ? List.of() : peers)
            : NodeFilter.of(draft.state(), task);
    var load =
        group.nodeId().isPresent()
            ? suitable(group.nodeId().get(), filters)
            : firstHome(task, filters);
    if (load.isEmpty()) {
      hold(task, refusal(group, peers, filters));
      return;
    }
    group.fresh().forEach(user -> settle(user, load.get().node()));
    group.located().forEach(this::join);
    if (isPending) {
      assign(task, load.get(), lastNode(task));
    }
    // Before another group takes the room that was counted for them.
    peers.stream()
        .flatMap(peer -> tasksOf(peer.id()).stream())
        .filter(other -> other.isLive() && other.nodeId().isEmpty())
        .sorted(Comparator.comparing(DataPlacement::joinsNetwork))
        .toList()
        .forEach(this::placeAtHome);
  }

  private Optional<TaskReason> memberWithData(Task empty) {
    return ServiceCluster.of(draft.state(), empty)
        .flatMap(ServiceCluster::awaitedByEmpty)
        .map(member ->
            VolumeTexts.pending(
                "it starts empty, and waits until %s, which has data, is healthy"
                    .formatted(member.name())));
  }

  /// A task that waits for a dependency normally gets its home later. But by then a service with a
  /// volume on each node would have made several copies, and none could be identified as the right
  /// one.
  private boolean needsHomeEarly(VolumeUser user) {
    return facts.homeOf(user).isEmpty()
        && facts.usersOf(user.volume()).stream().anyMatch(facts::isPerNode);
  }

  /// The orchestrator orders the tasks of a slot only while their node answers, and knows nothing
  /// of a service that was removed and created again.
  private Optional<TaskReason> earlierWriter(Task task, String nodeId) {
    for (var user : facts.needs(task)) {
      var writer =
          facts
              .tasksOn(nodeId, user.volume())
              .filter(other ->
                  user.use().isWritable() && !other.isLive() && !other.state().isTerminal())
              .filter(other ->
                  other.serviceId().equals(task.serviceId())
                      ? other.slot() != task.slot() || task.desiredState() != TaskState.READY
                      : inputs.state().service(other.serviceId()).isEmpty())
              .findFirst();
      if (writer.isPresent()) {
        return Optional.of(
            VolumeTexts.pending(
                "waiting for the earlier task %s on %s to release volume %s"
                    .formatted(writer.get().name(), facts.nodeName(nodeId), user.volume())));
      }
    }
    return Optional.empty();
  }

  /// The filters of `task`, and those of the services that will have to run beside it.
  private List<NodeFilter> filters(Task task, List<Service> peers) {
    var filters = new ArrayList<NodeFilter>();
    TieRules.of(facts, table, task).filter().ifPresent(filters::add);
    filters.addAll(NodeFilter.of(draft.state(), task));
    var own = EarlierReservations.withoutSoftLimit(inputs.state(), task);
    long cpus = own.nanoCpus();
    long memory = own.memoryBytes();
    for (var peer : peers) {
      var live = tasksOf(peer.id()).stream().filter(Task::isLive).findFirst();
      filters.addAll(
          NodeFilter.of(draft.state(), live.orElseGet(() -> task.withSpec(peer.taskSpec()))));
      if (live.isPresent() && !peer.spec().mode().isJob()) {
        cpus += peer.taskSpec().resources().reservations().nanoCpus();
        memory += peer.taskSpec().resources().reservations().memoryBytes();
      }
    }
    if (cpus != own.nanoCpus() || memory != own.memoryBytes()) {
      filters.add(new NodeFilter.Reservations(new ResourceLimits(cpus, memory, 0)));
    }
    return filters;
  }

  /// Prefers the node with the task's bind-mounted data, then nodes that suit the replicas of other
  /// services on the volume too.
  private Optional<NodeLoad> firstHome(Task task, List<NodeFilter> filters) {
    var ideal = new ArrayList<>(filters);
    facts.needs(task).stream()
        .flatMap(user -> facts.usersOf(user.volume()).stream())
        .filter(facts::isPerNode)
        .forEach(user -> ideal.add(NodeFilter.Constraints.of(user.constraints())));
    return lastNode(task)
        .flatMap(last -> LastNodes.node(inputs.state(), last))
        .filter(node -> !hasFailedOn(task, node))
        .flatMap(node -> suitable(node.id(), filters))
        .or(() -> best(task, ideal))
        .or(() -> best(task, filters));
  }

  private Optional<SlotNode> lastNode(Task task) {
    return inputs.state().object(SlotNodes.KIND, task.serviceName()).stream()
        .flatMap(stored -> stored.slots().stream())
        .filter(last -> last.slot() == task.slot())
        .findFirst();
  }

  private TaskReason refusal(VolumeGroup group, List<Service> peers, List<NodeFilter> filters) {
    if (group.nodeId().isPresent()) {
      var load = table.load(group.nodeId().get()).orElseThrow();
      var filter = filters.stream().filter(each -> !each.check(load)).findFirst().orElseThrow();
      return VolumeTexts.unsuitable(
          group.located().getFirst().user().volume(), load.node(), filter.explain(1));
    }
    var reason = Scheduler.explanation(table, filters);
    var names = String.join(", ", peers.stream().map(Service::name).toList());
    return peers.isEmpty()
        ? reason
        : TaskReason.of(
            CauseKind.NO_NODE,
            "%s; it shares a volume with %s, so one node must suit them all"
                .formatted(reason.text(), names));
  }

  /// A service may have found its data only in this pass.
  private void join(VolumeGroup.Located found) {
    var user = found.user();
    if (facts.homeOf(user).isEmpty()) {
      var volume =
          facts.volume(user.volume()).orElseGet(() -> Volume.named(user.volume(), inputs.now()));
      var home =
          HomeSearch.storable(
              volume.homeOn(found.home().nodeId()).orElse(found.home()),
              inputs.now(),
              inputs.ids());
      put(
          "volume %s -> home on %s   used by %s"
              .formatted(volume.name(), home.nodeName(), user.service().name()),
          volume
              .plusHome(home.plusServices(List.of(user.service().name())))
              .withUpdatedAt(inputs.now()));
    }
  }

  /// Gives a new volume its home, in place of one that was never used.
  private void settle(VolumeUser user, Node node) {
    var name = user.volume();
    var before = facts.volume(name).orElseGet(() -> Volume.named(name, inputs.now()));
    var unused = facts.homeOf(user);
    var home =
        before
            .homeOn(node.id())
            .orElseGet(() ->
                Home.on(
                    node,
                    unused
                        .map(Home::marker)
                        .orElseGet(
                            () -> new Marker(inputs.ids().get(), facts.nextGeneration(name))),
                    HomeState.NEW,
                    inputs.now()));
    var after =
        unused
            .map(old -> before.minusHome(old.nodeId()))
            .orElse(before)
            .plusHome(home.plusServices(List.of(user.service().name())));
    if (!after.equals(before)) {
      put(
          "volume %s -> home on %s   new, for %s"
              .formatted(name, node.name(), user.service().name()),
          after.withUpdatedAt(inputs.now()));
    }
  }

  /// Tasks without a preferred node are left to the scheduler, unless their move has to be
  /// reported.
  private void placeNearData(Service service, List<Task> tasks) {
    count(service.id());
    var lastNodes = LastNodes.of(facts, service, inputs.now());
    var left = new ArrayList<Task>();
    for (var task : tasks) {
      if (waitsForTies(task)) {
        continue;
      }
      var last = Optional.ofNullable(lastNodes.get(task.slot()));
      var awaited =
          facts.mounts(task).stream().filter(user -> last.isEmpty() && isHomeDue(user)).findFirst();
      if (awaited.isPresent()) {
        hold(
            task,
            VolumeTexts.pending(
                "waiting for volume %s to get its home".formatted(awaited.get().volume())));
      } else if (!tryNode(task, last.flatMap(known -> returnTo(task, known)), last)) {
        left.add(task);
      }
    }
    for (var task : left) {
      var last = Optional.ofNullable(lastNodes.get(task.slot()));
      if (!tryNode(task, preferredHome(task, true), last)
          && last.isPresent()
          && !binds(task).isEmpty()) {
        best(task, filters(task, List.of())).ifPresent(load -> assign(task, load, last));
      }
    }
  }

  /// Whether another service is about to give the volume a home, which a new replica should share.
  private boolean isHomeDue(VolumeUser user) {
    return facts.homes(user.volume()).isEmpty()
        && facts.copies(user.volume()).size() <= 1
        && facts.usersOf(user.volume()).stream()
            .filter(facts::needsHome)
            .anyMatch(other ->
                !other.service().spec().mode().isJob()
                    && HomeSearch.find(facts, other) instanceof Undecided);
  }

  /// The slot's last node; but a replica that had to leave the home that it shared with another
  /// service goes back there.
  private Optional<Node> returnTo(Task task, SlotNode last) {
    return preferredHome(task, false)
        .filter(home -> home.name().equals(last.movedFrom()))
        .or(() -> LastNodes.node(inputs.state(), last));
  }

  /// @return whether the task is handled
  private boolean tryNode(Task task, Optional<Node> wanted, Optional<SlotNode> last) {
    if (plan.isFull(task.serviceId(), inputs.now())) {
      handled.add(task.id());
      return true;
    }
    if (wanted.isEmpty() || !wanted.get().takesOwnTasks() || hasFailedOn(task, wanted.get())) {
      return false;
    }
    var node = wanted.get();
    var ability = NodeAbility.of(node);
    if (ability.takesWork()) {
      suitable(node.id(), filters(task, List.of())).ifPresent(load -> assign(task, load, last));
    } else if (ability != NodeAbility.ABSENT) {
      var text = "waiting for %s, which has its data: %s".formatted(node.name(), ability.reason());
      hold(task, VolumeTexts.pending(text));
    } else {
      // It reboots, or its daemon restarts; otherwise it is Down in a few seconds.
      hold(
          task,
          VolumeTexts.pending(
              "waiting for %s, which has its data, to reconnect".formatted(node.name())));
    }
    return isHandled(task);
  }

  /// Of several replicas, one goes to the volume's home; all do if another service has its data
  /// there.
  ///
  /// @param countsOwnHome whether a home that no other service uses counts too
  private Optional<Node> preferredHome(Task task, boolean countsOwnHome) {
    for (var user : facts.mounts(task)) {
      for (var home :
          facts.homeOf(user).map(List::of).orElseGet(() -> facts.homes(user.volume()))) {
        boolean isShared = facts.hasLastingUser(user.volume(), home);
        var node =
            table
                .load(home.nodeId())
                .filter(load -> isShared || (countsOwnHome && load.serviceTasks() == 0))
                .map(NodeLoad::node)
                .filter(user::allows);
        if (node.isPresent() && VolumeGroup.obstacle(facts, user.volume(), home).isEmpty()) {
          return node;
        }
      }
    }
    return Optional.empty();
  }

  /// A replica leaves a node on which it keeps failing. A task with bind-mounted data leaves only
  /// when the path is not there: a failed pull or a crash is not a reason to start without the
  /// data.
  private boolean hasFailedOn(Task task, Node node) {
    if (task.attempt() == 0 || !retry(task).failedNodes().contains(node.id())) {
      return false;
    }
    return binds(task).isEmpty()
        || tasksOf(task.serviceId()).stream()
            .filter(other ->
                other.specVersion().equals(task.specVersion())
                    && other.nodeId().equals(Optional.of(node.id())))
            .anyMatch(other -> other.status().cause().kind() == CauseKind.BIND_SOURCE_MISSING);
  }

  private static List<String> binds(Task task) {
    return DataMounts.writableBinds(task.spec().containerSpec());
  }

  private Retry retry(Task task) {
    return Retry.divide(List.of(task), tasksOf(task.serviceId())).keySet().iterator().next();
  }

  private Optional<NodeLoad> suitable(String nodeId, List<NodeFilter> filters) {
    return table
        .load(nodeId)
        .filter(load -> filters.stream().allMatch(filter -> filter.check(load)));
  }

  private Optional<NodeLoad> best(Task task, List<NodeFilter> filters) {
    var retry = retry(task);
    var penalties = new NodePenalties(table, tasksOf(task.serviceId()), task, inputs.now());
    var faults = facts.needs(task).isEmpty() ? penalties.of(retry) : penalties.forNewHome(retry);
    var tree = Scheduler.candidates(table, task, filters, faults, retry.turn());
    if (tree.isEmpty()) {
      return Optional.empty();
    }
    var project =
        projectService(task).filter(own -> retry.turn().isEmpty() && !ServiceCluster.isMember(own));
    if (project.isEmpty()) {
      return Optional.of(table.load(tree.best()));
    }
    int fewest = faults[tree.best()];
    var suitable =
        IntStream.range(0, table.size())
            .filter(index -> faults[index] == fewest)
            .mapToObj(table::load)
            .filter(load -> filters.stream().allMatch(filter -> filter.check(load)))
            .toList();
    return Optional.of(
        ProjectNodes.choose(facts, tally, project.get(), task, suitable, table::claim));
  }

  private Optional<Service> projectService(Task task) {
    return inputs
        .state()
        .service(task.serviceId())
        .filter(service ->
            joinsNetwork(task)
                || ServiceCluster.isMember(service)
                || ProjectNodes.staysTogether(facts, service)
                || TiedGroup.of(facts, service).isPresent());
  }

  private void count(String serviceId) {
    if (!countedService.equals(serviceId)) {
      countedService = serviceId;
      table.count(tasksOf(serviceId));
    }
  }

  private void hold(Task task, TaskReason reason) {
    handled.add(task.id());
    if (task.state() == TaskState.PENDING) {
      Scheduler.explain(task, reason, inputs, plan);
    }
  }

  private void assign(Task task, NodeLoad load, Optional<SlotNode> last) {
    handled.add(task.id());
    var node = load.node();
    var owner = NetworkOwners.current(draft.state(), task).map(Task::id);
    var placed = Scheduler.assigned(load.place(task), node, inputs.now()).withNetworkOf(owner);
    var move =
        last.filter(from ->
                !from.nodeId().equals(node.id())
                    && !from.nodeName().equals(node.name())
                    && !binds(task).isEmpty())
            .map(from -> VolumeWarnings.moved(from.nodeName(), node.name(), binds(task)));
    put(
        task.name() + " -> " + node.name() + move.map(text -> "   " + text).orElse(""),
        move.map(text -> placed.withStatus(placed.status().withMessage(text))).orElse(placed));
  }

  private void put(String cause, ClusterObject object) {
    plan.put(cause, object);
    draft.put(object);
    tally.changed(object);
    facts = facts.at(draft.state());
  }
}
