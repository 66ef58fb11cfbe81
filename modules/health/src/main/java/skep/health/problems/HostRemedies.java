package skep.health.problems;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import skep.health.Advice;
import skep.health.NodeData;
import skep.health.NodeHealth;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.ProblemStep.StepKind;
import skep.health.Remedy;
import skep.health.Remedy.Consent;
import skep.health.Remedy.Rank;
import skep.health.ServiceHealth;
import skep.health.StandbyText;
import skep.health.TaskHealth;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.StatusTexts;
import skep.protocol.model.VolumeInfo;
import skep.spec.RebootTurn;

/// Chooses the remedies for a node that cannot run tasks.
///
/// - A host that is expected back gets no remedy that loses data. That applies if the host is
///   rebooting, if only its Engine or its link has failed, if its skep is too old, or if it does
///   not count as down yet.
/// - For a dead host, the remedies that lose nothing come first, and then the rescue of its data.
///   Giving up the node is last, because that abandons whatever was not rescued.
record HostRemedies(
    Node node, List<Node> nodes, List<ServiceHealth> services, SwarmData data, Instant now) {

  /// @param waiting the services that cannot run without the node
  /// @param caused the problems that follow from the node's absence
  /// @param linkFix the fix for the broken link, which is used if the node is cut off
  Advice advice(List<ServiceHealth> waiting, List<Problem> caused, String linkFix) {
    var engineFix = NodeHealth.engineFix(node);
    var lost = data.volumes().stream().filter(it -> ProblemList.hasHomeOn(it, node)).toList();
    if (StatusTexts.isVersionRefused(node.status().message())) {
      var action = "the host itself answers, so upgrade its skep over SSH";
      return Advice.of(
          Remedy.of(
              StepKind.REPAIR_HOST.of(node.id()), action, Problem.repairOfHosts(), Consent.ASKS));
    } else if (node.isCutOff()) {
      return Advice.of(Remedy.byHand("its link to the leader is broken, so repair that", linkFix));
    } else if (engineFix.isPresent()) {
      return Advice.of(
          Remedy.byHand("the host itself answers, so repair its Docker Engine", engineFix.get()));
    } else if (new RebootTurn(node).isOnTime(now)) {
      return whileRebooting(lost);
    } else if (node.status().state() != NodeState.DOWN) {
      return Advice.of(start().withRank(Rank.NEXT));
    }
    var all = new ArrayList<>(List.of(start(), repair(node).withRank(Rank.MENTIONED)));
    waiting.forEach(row -> all.addAll(new ServiceRemedies(row, nodes).forUnmetConstraints()));
    var rescues = new ArrayList<Remedy>();
    // A volume that is being moved needs no command, so it must not hide one that does.
    lost.stream()
        .sorted(Comparator.comparing(volume -> StandbyText.runningMove(volume).isPresent()))
        .map(it -> Advice.ofVolume(ProblemKind.NODE_DOWN, it, data.volumes(), services, nodes, now))
        .forEach(advice -> rescues.addAll(advice.remedies()));
    rescues.sort(Comparator.comparing(Remedy::rank));
    caused.stream()
        .flatMap(problem -> problem.advice().remedies().stream())
        .filter(remedy -> remedy.target(StepKind.PUSH_IMAGE).isPresent())
        .forEach(rescues::add);
    all.addAll(rescues);
    all.addAll(forLostHost(lost, rescues.stream().anyMatch(it -> it.consent() != Consent.BY_HAND)));
    return new Advice(all);
  }

  private Advice whileRebooting(List<VolumeInfo> lost) {
    var all =
        new ArrayList<>(
            List.of(Remedy.byHand("it is rebooting, so wait for it", "skep node wait " + word())));
    for (var volume : lost) {
      var action = "only if it never returns, see how to continue without it";
      var command = "skep volume inspect --pretty " + volume.name();
      all.add(
          Remedy.of(StepKind.RECOVER_VOLUME.of(volume.name()), action, command, Consent.BY_HAND)
              .withRank(Rank.MENTIONED));
    }
    return new Advice(all);
  }

  static Remedy repair(Node node) {
    var action = "if the host of %s runs, repair it over SSH".formatted(node.name());
    return Remedy.of(
            StepKind.REPAIR_HOST.of(node.id()), action, Problem.repairOfHosts(), Consent.ASKS)
        .withNote("That keeps its volumes. The command shows its plan first.");
  }

  private Remedy start() {
    boolean hasDivergedData =
        data.volumes().stream()
            .flatMap(volume -> volume.copyOn(node.id()).stream())
            .anyMatch(copy -> copy.divergedAt().isPresent());
    var action = "start %s if you can, and wait for it".formatted(node.name());
    return Remedy.of(
            StepKind.START_HOST.of(node.id()), action, "skep node wait " + word(), Consent.ASKS)
        .withNote(
            hasDivergedData
                ? "Its volumes continue elsewhere. If it returns, its data is kept to compare."
                : "Nothing is lost if you start the host at your provider, or restore its network.")
        .withRank(Rank.MENTIONED);
  }

  private List<Remedy> forLostHost(List<VolumeInfo> lost, boolean followsRescue) {
    var tasks =
        services.stream().flatMap(row -> row.tasks().stream()).map(TaskHealth::task).toList();
    var left = new NodeData(node.id(), node.name(), data.volumes(), tasks).removalEffects();
    boolean hasMembers = lost.stream().anyMatch(volume -> volume.cluster().isPresent());
    var loss = left.isEmpty() ? "" : "Its data is not copied: " + String.join("; ", left) + ".";
    if (lost.stream().anyMatch(it -> it.cluster().isEmpty()) && followsRescue) {
      loss = "Its data is not copied, so rescue that first.";
    } else if (hasMembers) {
      loss = "Its cluster members start empty, and copy their data from the other members.";
    }
    boolean isManager = node.spec().role() == NodeRole.MANAGER;
    var unneeded = loss.isEmpty() ? "No service needs data on it." : "";
    var step = StepKind.REPLACE_NODE.of(node.id());
    return List.of(
        Remedy.of(
                step,
                "replace %s with a new host if it is lost for good".formatted(node.name()),
                "skep bootstrap replace %s root@HOST".formatted(word()),
                Consent.PLACEHOLDER)
            .withLoss(loss)
            .withNote("The new host gets skep over SSH, with the same role and labels.")
            .withRank(hasMembers ? Rank.MENTIONED : Rank.LISTED),
        Remedy.of(
                step,
                "remove %s without a replacement".formatted(node.name()),
                (isManager ? "skep node demote " + word() + " && " : "") + "skep node rm " + word(),
                Consent.TYPE_NAME)
            .withLoss(hasMembers ? "Its data is not copied." : loss)
            .withNote(
                ((isManager ? "The swarm then has one manager less. " : "") + unneeded).strip()));
  }

  private String word() {
    return NodeHealth.word(node, nodes);
  }
}
