package skep.health;

import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.model.NodeFaults;
import skep.model.StatusTexts;

/// Health of a node.
///
/// @param role leader, manager or worker; `joining` before the node is a manager, `leaving` while
///   it stops being one
/// @param running number of its running tasks
/// @param others number of its other tasks that have not ended
public record NodeHealth(Node node, String role, int running, int others) {

  /// How a node gets what overlay networks need.
  ///
  /// Its place is for the node's name.
  public static final String GET_NETWORKS =
      "skep bootstrap apply, or on %s: sudo skep install --service; sudo systemctl restart skep";

  public static final Comparator<NodeHealth> BY_NAME =
      Comparator.comparing(NodeHealth::name, NaturalOrder.ORDER)
          .thenComparing(row -> row.node().id());

  /// The status message of a node that is Down, for people. The message is Docker's, also when the
  /// host only restarts.
  public static String cause(String message) {
    return StatusTexts.hasNodeLeft(message) ? "it was shut down or has left the swarm" : message;
  }

  /// Whether the node takes no tasks with overlay networks: its systemd unit is of an earlier skep,
  /// or programs are missing. A node does not report this until its Engine answers.
  public static boolean lacksNetworks(Node node) {
    return node.description().dataPath().isEmpty()
        && !node.description().engine().engineVersion().isEmpty();
  }

  /// What helps against a full disk.
  public static final String FREE_DISK =
      "`skep node df` shows what fills it, `skep image prune` removes unused images, and `sudo docker builder prune -af` on the node frees its build cache";

  /// What helps on a host whose disk at `directory` has few inodes left.
  public static String freeInodes(String directory) {
    return "`sudo du --inodes -xd4 $(stat -c %%m %s) | sort -n | tail` shows where the files are"
        .formatted(directory);
  }

  /// The problem of a node whose description names a full disk, to follow the node's name.
  public static String diskProblem(String directory) {
    return "has a nearly full disk at " + directory;
  }

  /// The problems of a node's disks and of its host's other resources.
  public static List<Problem> resourceProblems(Node node) {
    return Stream.of(ResourceProblems.disk(node), ResourceProblems.others(node))
        .flatMap(Optional::stream)
        .toList();
  }

  /// Returns the repeated fault of a node, to follow its name; empty if it has none.
  public static Optional<String> fault(Node node, Instant now) {
    var faults = node.faults().orElse(NodeFaults.NONE);
    if (faults.failedStarts() > 1 && faults.failsStarts(now)) {
      return Optional.of(
          "failed to start %d tasks that then ran on other nodes: %s"
              .formatted(faults.failedStarts(), faults.error().strip().replace('\n', ' ')));
    }
    return faults.isUnstable(now)
        ? Optional.of(
            "has gone down %d times within %d minutes"
                .formatted(NodeFaults.MANY_OUTAGES, NodeFaults.RECENT.toMinutes()))
        : Optional.empty();
  }

  /// What to do about a node that [Node#isCutOff], in place of all advice that gives up its host or
  /// its data; empty for any other node.
  public static Optional<String> linkAdvice(Node node) {
    return node.status()
        .reachedBy()
        .map(manager ->
            "%s still reaches %s, so see `skep swarm status` for the broken link"
                .formatted(manager, node.name()));
  }

  /// Whether `problem` is a broken link of `node`. A link is named after its ends: `m1/m3`.
  public static boolean isLinkOf(Problem problem, Node node) {
    return problem.kind() == ProblemKind.LINK_BROKEN
        && List.of(problem.name().split("/")).contains(node.name());
  }

  /// Returns the argument that identifies the node in a command: its name, or its id if another
  /// node has the same name.
  public static String word(Node node, Collection<Node> nodes) {
    long namesakes = nodes.stream().filter(it -> it.name().equals(node.name())).count();
    return namesakes > 1 ? node.id() : ShellWords.quoted(node.name());
  }

  /// What helps a node whose Docker Engine is silent or stopped; empty for any other node.
  public static Optional<String> engineFix(Node node) {
    return switch (NodeAbility.of(node)) {
      case ENGINE_SILENT ->
          Optional.of(
              "on %s: check the load and `journalctl -u docker`; if it hangs, `sudo systemctl restart docker`"
                  .formatted(node.name()));
      case ENGINE_STOPPED ->
          Optional.of("on %s: sudo systemctl start docker".formatted(node.name()));
      case ANY_WORK, DISK_FULL, ABSENT -> Optional.empty();
    };
  }

  /// @param leader raft id of the leader; empty: taken from the node's own status
  static NodeHealth of(Node node, String leader, int running, int others) {
    return new NodeHealth(node, role(node, leader), running, others);
  }

  private static String role(Node node, String leader) {
    boolean isWanted = node.spec().role() == NodeRole.MANAGER;
    if (node.managerStatus().isEmpty()) {
      return isWanted ? "joining" : "worker";
    }
    boolean isLeader =
        node.managerStatus()
            .filter(known -> leader.isEmpty() ? known.leader() : known.raftId().equals(leader))
            .isPresent();
    return isLeader ? "leader" : isWanted ? "manager" : "leaving";
  }

  public String name() {
    return node.name();
  }

  /// Whether the node is connected and gets new tasks.
  public boolean isReady() {
    return NodeAbility.of(node).takesWork() && node.spec().availability() == Availability.ACTIVE;
  }

  /// State and availability for people, in capitals if they need attention: `ready`, `DRAIN`, `DOWN
  /// PAUSE`.
  public String word() {
    if (isReady()) {
      return "ready";
    } else if (node.status().state() == NodeState.UNKNOWN && node.hostname().isEmpty()) {
      return "joining";
    }
    var availability = node.spec().availability();
    if (availability == Availability.ACTIVE) {
      return stateWord(node);
    }
    var restriction = stateWord(availability.wire());
    return NodeAbility.of(node).takesWork() ? restriction : stateWord(node) + " " + restriction;
  }

  /// The node's state as skep's own views spell it. A connected node whose Engine does not answer
  /// is `STALLED`.
  public static String stateWord(Node node) {
    boolean isStalled = node.status().state() == NodeState.READY && engineFix(node).isPresent();
    return stateWord(isStalled ? "stalled" : node.status().state().wire());
  }

  /// Formats a state or an availability from Docker's JSON for skep's own views. `ready` stays in
  /// lower case, and every other value is in capitals.
  public static String stateWord(String wire) {
    return wire.equals(NodeState.READY.wire()) ? wire : wire.toUpperCase(Locale.ROOT);
  }

  public Tone tone() {
    return node.status().state() == NodeState.DOWN
        ? Tone.BAD
        : isReady() && resourceProblems(node).isEmpty() ? Tone.GOOD : Tone.WARNING;
  }

  /// Why the node is not ready, why a manager has no vote, or what its host is short of; empty
  /// without a reason.
  public String reason() {
    if (engineFix(node).isPresent()) {
      return NodeAbility.of(node).reason();
    }
    return isReady() || node.status().message().isEmpty()
        ? node.managerStatus()
            .map(ManagerStatus::message)
            .filter(text -> !text.isEmpty())
            .or(() -> resourceProblems(node).stream().map(Problem::cause).findFirst())
            .orElse("")
        : cause(node.status().message());
  }
}
