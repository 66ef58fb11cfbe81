package skep.core.volumes;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.core.store.ClusterState;
import skep.core.store.TaskReason;
import skep.model.HomeBuilder;
import skep.model.Node;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.spec.DataMounts.Scope;

/// Finds the data that one service expects in one volume. In order: its stored home, the node where
/// it runs, the home of the volume's other users, and the copies that nodes report.
public final class HomeSearch {
  /// Marker id of a home that was found and is not stored yet.
  private static final String NO_ID = "";

  /// The result of a search.
  public sealed interface Location {}

  /// The data is at this home, which may not be stored yet.
  public record AtHome(Home home) implements Location {}

  /// No node has data: the volume may be created.
  public record Nowhere() implements Location {}

  /// @param reason for the task's status, with the ways out
  public record Undecided(TaskReason reason) implements Location {}

  private final VolumeFacts facts;
  private final ClusterState state;
  private final VolumeUser user;
  private final String name;

  private HomeSearch(VolumeFacts facts, VolumeUser user) {
    this.facts = facts;
    this.state = facts.state();
    this.user = user;
    this.name = user.volume();
  }

  public static Location find(VolumeFacts facts, VolumeUser user) {
    return facts
        .homeOf(user)
        .<Location>map(AtHome::new)
        .orElseGet(() -> new HomeSearch(facts, user).search());
  }

  /// A found home as it is to be stored.
  public static Home storable(Home home, Instant now, Supplier<String> ids) {
    var marker = home.marker();
    return home.withSince(home.since().equals(Instant.EPOCH) ? now : home.since())
        .withMarker(
            marker.id().equals(NO_ID) ? new Marker(ids.get(), marker.generation()) : marker);
  }

  /// Whether constraints keep `user` away from every node that `other` may run on.
  public static boolean areApart(ClusterState state, VolumeUser user, VolumeUser other) {
    var own = state.nodes().values().stream().filter(user::allows).toList();
    return !own.isEmpty() && own.stream().noneMatch(other::allows);
  }

  private Location search() {
    var running = runningOn(user);
    for (var home : facts.homes(name)) {
      if (running.contains(home.nodeId())) {
        return new AtHome(home);
      }
    }
    if (running.size() > 1) {
      return new Undecided(VolumeTexts.severalCopies(name, names(running)));
    }
    if (running.size() == 1) {
      return new AtHome(ofRunningTask(running.first()));
    }
    var homes = homesOfOthers();
    var fitting = homes.values().stream().filter(home -> isAllowed(home.nodeId())).toList();
    if (fitting.size() > 1) {
      return new Undecided(
          VolumeTexts.severalHomes(user, fitting.stream().map(Home::nodeName).toList()));
    }
    return fitting.stream()
        .findFirst()
        .or(() ->
            homes.values().stream().filter(home -> !belongsToOthers(home.nodeId())).findFirst())
        .<Location>map(AtHome::new)
        .orElseGet(this::amongCopies);
  }

  /// Stored homes and those about to be adopted, by node id.
  private SortedMap<String, Home> homesOfOthers() {
    var homes = new TreeMap<String, Home>();
    facts.homes(name).forEach(home -> homes.put(home.nodeId(), home));
    for (var other : facts.usersOf(name)) {
      if (facts.needsHome(other) && facts.homeOf(other).isEmpty()) {
        runningOn(other).forEach(nodeId -> homes.computeIfAbsent(nodeId, this::ofRunningTask));
      }
    }
    return homes;
  }

  /// Nodes on which the last started task of a slot still runs.
  private SortedSet<String> runningOn(VolumeUser who) {
    var newest = new TreeMap<Integer, Task>();
    tasks(who).stream()
        .filter(task -> task.desiredState() != TaskState.REMOVE && hasStarted(task))
        .forEach(task -> newest.put(task.slot(), task));
    var nodes = new TreeSet<String>();
    for (var task : newest.values()) {
      if (!task.state().isTerminal()) {
        task.nodeId().ifPresent(nodes::add);
      }
    }
    return nodes;
  }

  /// Tasks that were assigned with this volume, oldest first.
  private List<Task> tasks(VolumeUser who) {
    return state.tasksOfService(who.service().id()).values().stream()
        .filter(task -> who.use().scope() != Scope.SLOT || task.slot() == who.slot())
        .filter(task -> task.nodeId().isPresent() && facts.isMountedBy(task, name))
        .sorted(Comparator.comparing(Task::createdAt))
        .toList();
  }

  /// Whether the task's container may have run.
  public static boolean hasStarted(Task task) {
    return task.state().compareTo(TaskState.STARTING) >= 0 && task.state() != TaskState.REJECTED;
  }

  /// A restored log shows tasks as running that ended long ago, so the home is in doubt when the
  /// log went back or another copy has a marker that the log does not know.
  private Home ofRunningTask(String nodeId) {
    boolean isMarkedElsewhere =
        facts.homes(name).isEmpty()
            && facts.copies(name).entrySet().stream()
                .anyMatch(
                    copy -> !copy.getKey().equals(nodeId) && copy.getValue().marker().isPresent());
    return adopted(nodeId)
        .withIsInDoubt(
            isMarkedElsewhere || facts.awaitedNodes().stream().anyMatch(facts::isOutdated));
  }

  /// Keeps the copy's marker, so that a higher generation that appears later still wins. Beside
  /// another home, the copy is other data and gets its own id.
  private Home adopted(String nodeId) {
    var marker =
        facts
            .marker(nodeId, name)
            .filter(own ->
                facts.homes(name).stream().noneMatch(home -> home.marker().id().equals(own.id())));
    return HomeBuilder.builder()
        .nodeId(nodeId)
        .nodeName(facts.nodeName(nodeId))
        .marker(marker.orElseGet(() -> new Marker(NO_ID, facts.nextGeneration(name))))
        .state(marker.isPresent() ? HomeState.MARKED : HomeState.EXISTING)
        .build();
  }

  private Location amongCopies() {
    var awaited = facts.awaitedNodes();
    if (!awaited.isEmpty()) {
      return new Undecided(VolumeTexts.awaited(name, awaited));
    }
    var copies = new TreeSet<>(facts.copies(name).keySet());
    copies.removeIf(id -> state.node(id).filter(facts::hasRejoined).isPresent());
    var tasks = tasks(user);
    var silent = new ArrayList<Node>();
    for (var node : state.nodes().values()) {
      if (facts.hasReported(node) || facts.hasRejoined(node) || belongsToOthers(node.id())) {
        continue;
      }
      boolean ranThere =
          tasks.stream()
              .anyMatch(task ->
                  task.nodeId().equals(Optional.of(node.id()))
                      && (hasStarted(task) || task.isLive()));
      if (ranThere || mayHaveRunOn(node)) {
        silent.add(node);
      }
    }
    if (!silent.isEmpty()) {
      return new Undecided(VolumeTexts.silent(name, silent));
    }
    copies.removeIf(this::belongsToOthers);
    if (copies.isEmpty()) {
      return withoutCopies(tasks);
    }
    var best = best(copies);
    return best.size() == 1
        ? new AtHome(adopted(best.getFirst()))
        : new Undecided(VolumeTexts.severalCopies(name, names(copies)));
  }

  /// An earlier version may have assigned the first task, which creates the volume any moment; or
  /// the service ran, and its volume is gone.
  private Location withoutCopies(List<Task> tasks) {
    var ran =
        tasks.reversed().stream()
            .filter(task -> hasStarted(task) && task.status().containerStatus().isPresent())
            .findFirst()
            .flatMap(Task::nodeId)
            .map(this::adopted);
    var assigned =
        tasks.stream()
            .filter(Task::isLive)
            .findFirst()
            .flatMap(Task::nodeId)
            .map(id -> adopted(id).withState(HomeState.NEW));
    return ran.or(() -> assigned).<Location>map(AtHome::new).orElseGet(Nowhere::new);
  }

  /// The task history is limited, and scaling to 0 erases it. It proves that the service never ran
  /// on a node only if it still has the first task, which is created with the service.
  private boolean mayHaveRunOn(Node node) {
    var created = user.service().createdAt();
    return user.allows(node)
        && node.updatedAt().isAfter(created)
        && state.tasksOfService(user.service().id()).values().stream()
            .allMatch(task -> task.createdAt().isAfter(created.plusSeconds(1)));
  }

  /// Of marked copies, the highest generation of each id; then those that the constraints allow.
  private List<String> best(SortedSet<String> copies) {
    var highest = new TreeMap<String, Long>();
    copies.forEach(id ->
        facts
            .marker(id, name)
            .ifPresent(marker -> highest.merge(marker.id(), marker.generation(), Math::max)));
    var current =
        copies.stream()
            .filter(id ->
                facts
                    .marker(id, name)
                    .map(marker -> marker.generation() == highest.getOrDefault(marker.id(), 0L))
                    .orElse(highest.isEmpty()))
            .toList();
    var allowed = current.stream().filter(this::isAllowed).toList();
    return allowed.isEmpty() ? current : allowed;
  }

  private boolean isAllowed(String nodeId) {
    return state.node(nodeId).map(user::allows).orElse(user.constraints().isEmpty());
  }

  /// Whether the volume on this node is not meant: the service may not run there, and the volume
  /// belongs to a service that is kept apart from it, or that has one on the allowed nodes too.
  private boolean belongsToOthers(String nodeId) {
    if (isAllowed(nodeId)) {
      return false;
    }
    for (var other : facts.usersOf(name)) {
      boolean isThere =
          facts
              .homeOf(other)
              .map(home -> home.nodeId().equals(nodeId))
              .orElseGet(() -> state.node(nodeId).filter(other::allows).isPresent());
      boolean isEverywhere =
          facts.isPerNode(other)
              && (!other.service().spec().mode().isReplicated()
                  || facts.copies(name).keySet().stream().anyMatch(this::isAllowed))
              && facts.homes(name).stream().noneMatch(home -> facts.hasLastingUser(name, home));
      if (isThere && (isEverywhere || areApart(state, user, other))) {
        return true;
      }
    }
    return false;
  }

  private List<String> names(Collection<String> nodeIds) {
    return nodeIds.stream().map(facts::nodeName).sorted().toList();
  }
}
