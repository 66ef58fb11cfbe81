package skep.core.orchestrator;

import java.util.List;
import java.util.Optional;
import skep.core.members.Member;
import skep.core.members.ServiceCluster;
import skep.core.store.ClusterState;
import skep.core.volumes.CopyFacts;
import skep.model.ClusterInfo;
import skep.model.ClusterInfo.MemberInfo;
import skep.model.DeployHold;
import skep.model.Service;
import skep.model.Task;
import skep.model.VolumeMove;

/// Applies [ServiceCluster#obstacle] to the reasons for which the leader stops tasks.
public final class MemberStops {
  private MemberStops() {}

  public static Optional<Member> obstacle(ClusterState state, Task task) {
    return ServiceCluster.of(state, task).flatMap(cluster -> obstacle(state, cluster, task));
  }

  /// A task that its lost node does not keep is given up, which stops nothing that skep can reach.
  static Optional<Member> obstacle(ClusterState state, ServiceCluster cluster, Task task) {
    return !NodeFitness.mayBeRunning(state, task)
            && NodeFitness.evictionReason(state, task).isPresent()
        ? Optional.empty()
        : cluster.obstacle(task);
  }

  /// The member because of which the tasks at the homes of a move may not be stopped now.
  public static Optional<Member> obstacle(CopyFacts facts, VolumeMove move) {
    return facts.tasks(facts.homes(move.volumes())).stream()
        .filter(task -> NodeFitness.mayBeRunning(facts.state(), task))
        .flatMap(task -> obstacle(facts.state(), task).stream())
        .findFirst();
  }

  /// The member that keeps the update of `service` waiting until somebody repairs it.
  public static Optional<Member> awaitedByUpdate(ClusterState state, Service service) {
    return ServiceCluster.of(state, service).stream()
        .flatMap(cluster ->
            cluster
                .membersOf(service)
                .filter(Member::isOutdated)
                .flatMap(member -> awaited(cluster, member).stream()))
        .filter(member -> !member.trouble().repair().isEmpty())
        .findFirst();
  }

  /// The member because of which `member` may not be stopped, or keeps its earlier version.
  private static Optional<Member> awaited(ServiceCluster cluster, Member member) {
    var state = member.state();
    return new ClusterRelease(state, member.service())
        .awaitedBy(member.name())
        .or(() -> member.running().flatMap(task -> obstacle(state, cluster, task)));
  }

  /// Whether an update, a drain or a move is to stop the running task.
  public static boolean isDue(ClusterState state, Task task) {
    return Member.runs(task)
        && (NodeFitness.evictionReason(state, task).isPresent()
            || state
                .service(task.serviceId())
                .filter(own -> !own.rollout().isPaused() && own.isOutdated(task, state::node))
                .filter(own -> own.rollout().hold().filter(DeployHold::hasFailed).isEmpty())
                .isPresent());
  }

  /// All clusters, as clients see them.
  public static List<ClusterInfo> infos(ClusterState state) {
    return ServiceCluster.all(state).stream()
        .map(cluster ->
            new ClusterInfo(
                cluster.stack(),
                cluster.name(),
                cluster.members().stream().map(member -> info(cluster, member)).toList()))
        .toList();
  }

  private static MemberInfo info(ServiceCluster cluster, Member member) {
    var state = member.state();
    var task = member.running();
    boolean isDue = task.filter(own -> isDue(state, own)).isPresent();
    var awaited =
        isDue ? awaited(cluster, member) : task.flatMap(own -> obstacle(state, cluster, own));
    var trouble = member.isWell() ? new Member.Trouble("", "") : member.trouble();
    return new MemberInfo(
        member.name(),
        member.service().name(),
        task.map(Task::id).orElse(""),
        member.nodeId().orElse(""),
        member.volumes(),
        member.isHealthy(),
        trouble.text(),
        trouble.repair(),
        awaited.map(Member::name).orElse(""),
        isDue);
  }
}
