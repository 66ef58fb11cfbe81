package skep.core.volumes;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.core.members.ServiceCluster;
import skep.core.store.ClusterState;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.RetiredCopy;
import skep.model.Service;
import skep.model.Task;
import skep.model.Volume.Home;
import skep.model.Volume.Marker;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MoveCause;
import skep.model.VolumeMove.MovePhase;

/// What a move requires, checked when it is requested and again in each phase that can still be
/// given up for free. Texts are a cause, a semicolon, and the way out.
///
/// @param fit the scheduler's result
public record MoveRules(CopyFacts facts, NodeFit fit) {
  /// What a move needs to know of the scheduler.
  @FunctionalInterface
  public interface NodeFit {
    /// Why the node would not take all of these tasks.
    Optional<String> refusal(ClusterState state, List<Task> tasks, Node node);
  }

  /// Why the move cannot continue. A node that only reconnects is not a reason.
  public Optional<String> obstacle(VolumeMove move) {
    var homes = facts.homes(move.volumes());
    var target = facts.state().node(move.target().nodeId());
    if (target.isEmpty() || facts.isLost(target.get().id())) {
      return Optional.of(lost(move.target().nodeId(), move.target().nodeName()));
    }
    return sharedPerNode(move)
        .or(() -> InnerMounts.obstacle(facts.volumes(), move))
        .or(() -> move.cause() == MoveCause.MOVE ? ofSource(move, homes) : Optional.empty())
        .or(() -> ofTarget(move, homes, target.get()));
  }

  /// Why the node is lost, in a few words.
  public String lost(String nodeId, String name) {
    return name + (facts.state().node(nodeId).isEmpty() ? " was removed" : " is down");
  }

  /// Such a service would keep writing the old data, or be using the volume on the target.
  private Optional<String> sharedPerNode(VolumeMove move) {
    return move.volumes().keySet().stream()
        .flatMap(name -> facts.volumes().usersOf(name).stream())
        .filter(facts.volumes()::isPerNode)
        .findFirst()
        .map(user ->
            "service %s has its own volume %s on each of its nodes; stop that service, or remove its mount"
                .formatted(user.service().name(), user.volume()));
  }

  private Optional<String> ofSource(VolumeMove move, SortedMap<String, Home> homes) {
    if (facts.state().object(RetiredCopy.KIND, move.target().id()).isPresent()) {
      return Optional.of("its copy on the target was set aside; repeat the command");
    }
    if (facts.isLost(move.sourceId())) {
      return Optional.of(lost(move.sourceId(), move.sourceName()));
    }
    for (var name : move.volumes().keySet()) {
      var home = homes.get(name);
      if (home == null || !home.nodeId().equals(move.sourceId())) {
        return Optional.of(
            "volume %s no longer has its home on %s".formatted(name, move.sourceName()));
      }
      var newer = facts.volumes().newer().newest(name, home);
      if (newer.isPresent()) {
        return Optional.of(VolumeTexts.wentBack(name, newer.get()).text());
      }
      if (home.pausedAt().isPresent()) {
        return Optional.of(
            "volume %1$s was replaced, and a move would overwrite its copies; first keep the new data: `skep volume home %1$s %2$s`"
                .formatted(name, move.sourceName()));
      }
      if (home.isInDoubt() || !facts.hasData(name, home)) {
        return Optional.of(
            "%1$s has not reported the data of volume %2$s; see `skep volume inspect --pretty %2$s`"
                .formatted(move.sourceName(), name));
      }
    }
    return Optional.empty();
  }

  private Optional<String> ofTarget(VolumeMove move, SortedMap<String, Home> homes, Node node) {
    for (var name : move.volumes().keySet()) {
      var there = facts.volumes().volume(name).flatMap(volume -> volume.homeOn(node.id()));
      if (there.isPresent() && !there.get().equals(homes.get(name))) {
        return Optional.of(
            "%s is the home of other data in a volume %s; choose another node"
                .formatted(node.name(), name));
      }
    }
    // A promotion is checked once, by [#unableToRun]: it holds its services from the start.
    if (move.cause() == MoveCause.PROMOTION
        || homes.values().stream().allMatch(home -> home.nodeId().equals(node.id()))) {
      return Optional.empty();
    }
    return leftBehind(move, homes)
        .or(() -> unsuitable(homes, node))
        .or(() ->
            move.phase().isHolding()
                ? Optional.empty()
                : lackOfRoom(homes, node, ServiceCluster::isMember));
  }

  /// Why the tasks of these homes could not run on the node, including those that wait for one.
  public Optional<String> unableToRun(SortedMap<String, Home> homes, Node node) {
    return unsuitable(homes, node)
        .or(() ->
            lackOfRoom(homes, node, _ -> true)
                .map(why -> why + "; make room there, or restore a backup on another node"));
  }

  private Optional<String> leftBehind(VolumeMove move, SortedMap<String, Home> homes) {
    return homes.entrySet().stream()
        .flatMap(each -> facts.group(each.getKey(), each.getValue()).keySet().stream())
        .filter(name -> !move.volumes().containsKey(name))
        .findFirst()
        .map(name -> "volume %s is needed on the same node, and would stay behind".formatted(name));
  }

  private Optional<String> unsuitable(SortedMap<String, Home> homes, Node node) {
    if (node.spec().availability() != Availability.ACTIVE) {
      return Optional.of(
          "%1$s takes no tasks; first run `skep node activate %1$s`".formatted(node.name()));
    }
    return CopyFacts.unmetConstraint(facts.servicesWithTied(homes), node)
        .map(constraint ->
            "the constraint %s excludes %s; first change it so that it allows both nodes"
                .formatted(constraint, node.name()));
  }

  /// @param countsWaiting whether a service's tasks without a node need room too
  private Optional<String> lackOfRoom(
      SortedMap<String, Home> homes, Node node, Predicate<Service> countsWaiting) {
    var sources = homes.values().stream().map(Home::nodeId).toList();
    var tied =
        facts.servicesWithTied(homes).stream()
            .filter(service -> TiedGroup.of(facts.volumes(), service).isPresent())
            .flatMap(service -> facts.state().tasksOfService(service.id()).values().stream())
            .filter(task -> task.nodeId().filter(sources::contains).isPresent());
    var waiting =
        facts.services(homes).stream()
            .filter(countsWaiting)
            .flatMap(service -> facts.state().tasksOfService(service.id()).values().stream())
            .filter(task -> task.nodeId().isEmpty())
            .filter(task ->
                facts.volumes().needs(task).stream()
                    .anyMatch(user -> homes.containsKey(user.volume())));
    var tasks =
        Stream.of(facts.tasks(homes).stream(), tied, waiting)
            .flatMap(each -> each)
            .distinct()
            .filter(Task::isLive)
            .map(this::successor)
            .toList();
    return VolumeFacts.isReady(node) ? fit.refusal(facts.state(), tasks, node) : Optional.empty();
  }

  /// A task keeps its old placement if a new one allows its node too.
  private Task successor(Task task) {
    return facts
        .state()
        .service(task.serviceId())
        .map(service -> task.withSpec(task.spec().withPlacement(service.taskSpec().placement())))
        .orElse(task);
  }

  /// The move in the phase [MovePhase#INSTALLING], with generations above all known ones.
  public static VolumeMove installing(CopyFacts facts, VolumeMove move, Instant now) {
    var next = new TreeMap<String, Marker>();
    move.volumes()
        .forEach((name, marker) ->
            next.put(
                name,
                new Marker(
                    facts.home(move.volumes(), name).map(Home::marker).orElse(marker).id(),
                    facts.volumes().nextGeneration(name))));
    return move.withVolumes(next).enter(MovePhase.INSTALLING, now);
  }
}
