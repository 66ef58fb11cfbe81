package skep.health.problems;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import skep.health.ProjectStatus.StatusState;
import skep.health.ProjectStatus.StatusTopic;
import skep.model.ClusterInfo;
import skep.model.ClusterInfo.MemberInfo;
import skep.model.ComposeLabels;

/// The part of [ProjectCheck] about one cluster.
record ClusterCheck(ClusterInfo cluster, SwarmView swarm, StatusSheet sheet) {
  private static final Pattern COMMAND = Pattern.compile("^`(skep [^`]*)`");

  void addLines() {
    addMajority();
    addVirtualAddresses();
    var seen = new TreeMap<String, MemberInfo>();
    for (var member : cluster.members()) {
      var node = Optional.ofNullable(swarm.objects().nodes().get(member.nodeId()));
      var other = seen.putIfAbsent(member.nodeId(), member);
      if (other != null && node.isPresent() && !member.taskId().isEmpty()) {
        add(
            StatusState.GAP,
            "%s and %s are both on %s".formatted(other.name(), member.name(), node.get().name()),
            member.volumes().isEmpty()
                ? "skep restart " + member.name()
                : "skep volume mv " + member.volumes().getFirst());
      }
    }
  }

  /// A peer that connects to a virtual address appears with the address of its node.
  private void addVirtualAddresses() {
    var names =
        cluster.members().stream()
            .filter(this::isBehindVirtualAddress)
            .map(MemberInfo::service)
            .toList();
    if (!names.isEmpty()) {
      add(
          StatusState.GAP,
          "a failover may not work, because virtual addresses hide the peers of "
              + String.join(", ", names),
          "skep up");
    }
  }

  private boolean isBehindVirtualAddress(MemberInfo member) {
    var task = swarm.objects().tasks().get(member.taskId());
    var service = task == null ? null : swarm.objects().services().get(task.serviceId());
    return task != null
        && service != null
        && service.labels().containsKey(ClusterInfo.LABEL)
        && !service.labels().containsKey(ComposeLabels.ASKS_VIP)
        && service.spec().mode().isReplicated()
        && service.spec().mode().replicas() == 1
        && service.endpoint().stream()
            .flatMap(it -> it.virtualIps().stream())
            .anyMatch(ip -> ip.isLackedBy(task));
  }

  private void addMajority() {
    int size = cluster.members().size();
    var text = new StringBuilder("%d of %d members are healthy".formatted(cluster.healthy(), size));
    if (!cluster.hasMajority()) {
      text.append(", which is no majority");
    } else if (!ClusterInfo.isMajority(cluster.healthy() - 1, size)) {
      text.append(", and the loss of one would leave no majority");
    }
    var unwell = cluster.members().stream().filter(member -> !member.isHealthy()).toList();
    unwell.forEach(member -> text.append("; ").append(member.trouble()));
    var broken = unwell.stream().filter(member -> !member.repair().isEmpty()).findFirst();
    if (broken.isEmpty()) {
      boolean isSafe = unwell.isEmpty() && ClusterInfo.isMajority(size - 1L, size);
      add(isSafe ? StatusState.OK : StatusState.NOTE, text.toString(), "");
    } else {
      add(
          cluster.hasMajority() ? StatusState.GAP : StatusState.FAILING,
          text.toString(),
          next(broken.get()));
    }
  }

  /// A repair that begins with its command needs no decision.
  private String next(MemberInfo member) {
    var command = COMMAND.matcher(member.repair());
    return sheet
        .cure(problem -> problem.services().contains(member.service()))
        .orElseGet(() -> command.find() ? command.group(1) : "skep why " + member.service());
  }

  private void add(StatusState state, String text, String next) {
    sheet.add(
        StatusTopic.HEALTH,
        cluster.name(),
        state,
        "cluster %s: %s".formatted(cluster.name(), text),
        next);
  }

  /// The volumes of the other members, once all those of one member have their backups.
  ///
  /// @param isBackedUp by the name of a volume
  List<String> coveredVolumes(Predicate<String> isBackedUp) {
    var volumes = cluster.members().stream().map(MemberInfo::volumes).toList();
    return volumes.stream().anyMatch(own -> !own.isEmpty() && own.stream().allMatch(isBackedUp))
        ? volumes.stream().flatMap(List::stream).filter(isBackedUp.negate()).toList()
        : List.of();
  }
}
