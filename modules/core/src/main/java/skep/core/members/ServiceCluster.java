package skep.core.members;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.core.members.Member.Condition;
import skep.core.store.ClusterState;
import skep.health.NaturalOrder;
import skep.model.ClusterInfo;
import skep.model.ComposeLabels;
import skep.model.Constraint;
import skep.model.RunState;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.spec.StartTimeout;

/// The tasks of a project's services that have the same value in [ClusterInfo#LABEL], such as the
/// members of a database that replicates itself. Nothing of it is stored.
public record ServiceCluster(String stack, String name, List<Member> members) {
  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}");

  /// The name of the service's cluster, even if it [#isLeaving].
  public static Optional<String> nameOf(Service service) {
    return nameOf(service.spec())
        .or(() -> Optional.ofNullable(service.labels().get(ComposeLabels.LEAVES_CLUSTER)));
  }

  /// Whether the service has lost the label, and stays a member for the rest of that release.
  public static boolean isLeaving(Service service) {
    return isMember(service) && nameOf(service.spec()).isEmpty();
  }

  /// Returns the spec to store when `next` replaces the service's spec. If `next` drops the label
  /// of the cluster, the result records which cluster the service is leaving.
  public static ServiceSpec following(Service service, ServiceSpec next) {
    var labels = new TreeMap<>(left(next).labels());
    if (nameOf(next).isEmpty()) {
      nameOf(service).ifPresent(name -> labels.put(ComposeLabels.LEAVES_CLUSTER, name));
    }
    return next.withLabels(labels);
  }

  /// The spec of a service that has finished leaving its cluster.
  public static ServiceSpec left(ServiceSpec spec) {
    var labels = new TreeMap<>(spec.labels());
    labels.remove(ComposeLabels.LEAVES_CLUSTER);
    return spec.withLabels(labels);
  }

  public static Optional<String> nameOf(ServiceSpec spec) {
    return Optional.ofNullable(spec.labels().get(ClusterInfo.LABEL));
  }

  public static boolean isMember(Service service) {
    return nameOf(service).isPresent();
  }

  /// Why a service with this spec cannot have the label, if it has it.
  public static Optional<String> problem(ServiceSpec spec) {
    var name = nameOf(spec);
    if (name.isEmpty()) {
      return Optional.empty();
    }
    var test = spec.taskTemplate().containerSpec().healthcheck().map(check -> check.test());
    String need;
    if (!NAME.matcher(name.get()).matches()) {
      need = "a name of up to 63 letters, digits, '_', '.' or '-' as its value, such as pg";
    } else if (!spec.rules().handsOver() || spec.rules().keepsContainer()) {
      need = "a project of `skep up` that does not run in place; deploy it with `skep up`";
    } else if (spec.runsToEnd()) {
      need = "a service that keeps running; remove it from this job or one-shot";
    } else if (test.filter(words -> !words.isEmpty() && !words.contains("NONE")).isEmpty()) {
      need = "a health check that passes once a member has caught up; add healthcheck.test";
    } else {
      return Optional.empty();
    }
    return Optional.of("the label %s needs %s".formatted(ClusterInfo.LABEL, need));
  }

  /// The services of this one's cluster, by name; none if it has no cluster.
  public static List<Service> services(ClusterState state, Service service) {
    var name = nameOf(service);
    return name.isEmpty()
        ? List.of()
        : state.services().values().stream()
            .filter(other -> nameOf(other).equals(name) && other.stack().equals(service.stack()))
            .sorted(Comparator.comparing(Service::name))
            .toList();
  }

  public static boolean hasOutdatedMember(ClusterState state, Service service) {
    return isMember(service) && members(state, service, task -> task).anyMatch(Member::isOutdated);
  }

  /// By stack and name.
  public static List<ServiceCluster> all(ClusterState state) {
    var firsts = new TreeMap<String, Service>();
    for (var service : state.services().values()) {
      nameOf(service).ifPresent(name -> firsts.putIfAbsent(service.stack() + " " + name, service));
    }
    return firsts.values().stream().flatMap(service -> of(state, service).stream()).toList();
  }

  public static Optional<ServiceCluster> of(ClusterState state, Service service) {
    return of(state, service, task -> task);
  }

  public static Optional<ServiceCluster> of(ClusterState state, Task task) {
    return state.service(task.serviceId()).flatMap(service -> of(state, service));
  }

  /// @param latest gives a stored task as the current pass has left it
  public static Optional<ServiceCluster> of(
      ClusterState state, Service service, UnaryOperator<Task> latest) {
    return nameOf(service)
        .map(name ->
            new ServiceCluster(
                service.stack(),
                name,
                services(state, service).stream()
                    .flatMap(each -> members(state, each, latest))
                    .toList()));
  }

  /// A service that was stopped keeps its members, because the others still count them. One that
  /// was scaled down does not.
  private static Stream<Member> members(
      ClusterState state, Service service, UnaryOperator<Task> latest) {
    var slots = new TreeMap<String, List<Task>>(NaturalOrder.ORDER);
    state.tasksOfService(service.id()).values().stream()
        .map(latest)
        .filter(task -> task.desiredState() != TaskState.REMOVE)
        .sorted(Comparator.comparing(Task::createdAt).reversed())
        .forEach(task -> slots.computeIfAbsent(task.name(), _ -> new ArrayList<>()).add(task));
    var members = new ArrayList<Member>();
    slots.forEach((name, tasks) ->
        members.add(new Member(state, service, tasks.getFirst().slot(), name, tasks)));
    if (!service.spec().mode().isReplicated()) {
      return members.stream().filter(ServiceCluster::counts);
    }
    long wanted =
        RunState.of(service) instanceof RunState.ScaledToZero zero && zero.wasStopped()
            ? zero.replicas()
            : service.spec().mode().replicas();
    for (int slot = 1; members.size() < Math.min(wanted, Short.MAX_VALUE); slot++) {
      var name = service.name() + "." + slot;
      if (!slots.containsKey(name)) {
        members.add(new Member(state, service, slot, name, List.of()));
      }
    }
    return members.stream();
  }

  /// Whether a node that has had tasks of a global service still has one of its members.
  private static boolean counts(Member member) {
    return member.tasks().stream().anyMatch(Task::isLive)
        || member.condition() == Condition.CHANGING
        || member.isOrphaned()
        || isWanted(member);
  }

  /// Whether a global service would run on the member's node, if that took tasks.
  private static boolean isWanted(Member member) {
    var constraints = member.service().taskSpec().placement().constraints();
    return member
        .nodeId()
        .flatMap(member.state()::node)
        .filter(node -> Constraint.allMet(constraints, node))
        .isPresent();
  }

  /// The member because of which `task` may not be stopped now; empty if it may.
  ///
  /// A healthy member needs all others to be well. One that cannot be reached may be healthy, and
  /// would stop at an unknown time, so it waits for itself. Any other, and one that the operator
  /// has given up, only waits while another is being replaced. That includes the outdated members
  /// that do not run, which therefore go first.
  public Optional<Member> obstacle(Task task) {
    var own = member(task.name()).filter(_ -> Member.runs(task));
    if (own.isEmpty()) {
      return Optional.empty();
    }
    if (!isProtected(task)) {
      return others(task.name()).filter(it -> it.condition() == Condition.CHANGING).findFirst();
    }
    return own.filter(member -> member.condition() == Condition.UNREACHABLE)
        .or(() ->
            others(task.name())
                .filter(other -> !other.isWell())
                .min(Comparator.comparing(other -> other.trouble().repair().isEmpty())));
  }

  /// Whether the task's member may be serving, and the operator has not given it up.
  public boolean isProtected(Task task) {
    return task.ignoresCluster().isEmpty()
        && member(task.name()).filter(Member::mayServe).isPresent();
  }

  public boolean hasMajority() {
    return ClusterInfo.isMajority(
        members.stream().filter(Member::isHealthy).count(), members.size());
  }

  /// Whether a new node may get an empty member. While hosts are lost and no majority is left, that
  /// member could outvote the data.
  public boolean admitsEmpty() {
    return hasMajority() || members.stream().noneMatch(Member::isOnLostNode);
  }

  /// Whether skep may restart an unhealthy member by itself. Without a majority, the check of a
  /// sound member may fail too.
  public boolean allowsRestarts() {
    return hasMajority() && members.stream().noneMatch(it -> it.condition() == Condition.CHANGING);
  }

  public Optional<Member> member(String name) {
    return members.stream().filter(member -> member.name().equals(name)).findFirst();
  }

  public Stream<Member> membersOf(Service service) {
    return members.stream().filter(member -> member.service().id().equals(service.id()));
  }

  /// A member of `service` on a lost node, if its other members and a majority of the cluster are
  /// healthy, and none waits for an update.
  public Optional<Member> toleratedLoss(Service service) {
    boolean serves =
        hasMajority()
            && membersOf(service)
                .allMatch(it -> !it.isOutdated() && (it.isHealthy() || it.isOnLostNode()));
    return serves ? membersOf(service).filter(Member::isOnLostNode).findFirst() : Optional.empty();
  }

  public Optional<Member> memberWith(String volume) {
    return members.stream().filter(member -> member.volumes().contains(volume)).findFirst();
  }

  public Stream<Member> others(String name) {
    return members.stream().filter(member -> !member.name().equals(name));
  }

  /// Ids of the nodes that the member with this name must leave to the others, which have tasks or
  /// data there. It may stay where its own data is.
  public SortedSet<String> takenNodes(String name) {
    var taken = new TreeSet<String>();
    var own = member(name).filter(member -> member.slot() > 0);
    for (var other : others(name).toList()) {
      other.homes().forEach(home -> taken.add(home.nodeId()));
      other.tasks().stream()
          .filter(task -> !task.state().isTerminal())
          // Of two global tasks that wait for one node, the first by name gets it.
          .filter(task ->
              own.isPresent()
                  || task.state() != TaskState.PENDING
                  || task.name().compareTo(name) < 0)
          .forEach(task -> task.nodeId().ifPresent(taken::add));
    }
    own.filter(member -> StartTimeout.hasData(member.service().taskSpec()))
        .flatMap(Member::nodeId)
        .ifPresent(taken::remove);
    return taken;
  }

  /// The member that has to be healthy before an empty one may start, which could otherwise found a
  /// new cluster. Its data is from a restore, or from before its service was deployed.
  public Optional<Member> awaitedByEmpty() {
    return members.stream().anyMatch(Member::isHealthy)
        ? Optional.empty()
        : members.stream()
            .filter(
                member -> member.homes().stream().anyMatch(home -> hasEarlierData(member, home)))
            .findFirst();
  }

  private static boolean hasEarlierData(Member member, Home home) {
    return home.state() != HomeState.NEW
        && (home.isFixed() || home.since().isBefore(member.service().createdAt()));
  }
}
