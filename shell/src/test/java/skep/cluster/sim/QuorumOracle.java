package skep.cluster.sim;

import static skep.cluster.sim.OperatorInvariants.require;

import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import skep.client.SwarmStatus;
import skep.cluster.sim.OperatorInvariants.Check;
import skep.model.ModelJson;
import skep.shell.Operator.Screen;

/// Judges what skep says and does about its managers by their logs and by the network.
final class QuorumOracle {
  private static final Duration PERIOD = Duration.ofSeconds(5);

  /// For so long after a fault, a status may not show it yet.
  private static final Duration NOTICED = Duration.ofSeconds(15);

  private static final Pattern RECOVERY = Pattern.compile("skep swarm recover|--force-new-cluster");

  private final RaftSwarm swarm;
  private final OperatorInvariants invariants;

  QuorumOracle(RaftSwarm swarm, OperatorInvariants invariants) {
    this.swarm = swarm;
    this.invariants = invariants;
    swarm.onRecovery =
        node -> {
          var witnesses = witnesses(node);
          // In an event, because the API would turn the failure into a response.
          swarm.world.schedule(
              Duration.ZERO,
              () ->
                  require(
                      witnesses.isEmpty(),
                      Check.NEEDLESS_RECOVERY,
                      "%s recovers while %s have a working leader",
                      node,
                      witnesses));
        };
  }

  void start() {
    watch(0);
  }

  /// The other managers that `node` reaches and that have a working leader.
  List<RaftNode> witnesses(RaftNode node) {
    var leaders = swarm.leaders();
    return swarm.managers().stream()
        .filter(it -> !it.equals(node) && node.canCall(it))
        .filter(it -> it.group().leader().map(swarm::node).filter(leaders::contains).isPresent())
        .toList();
  }

  /// @param before the [#witnesses] when the command began
  void operatorHasTyped(RaftNode node, Screen screen, List<RaftNode> before) {
    require(
        !RECOVERY.matcher(screen.text()).find()
            || witnesses(node).stream().noneMatch(before::contains),
        Check.NEEDLESS_RECOVERY,
        "`%s` on %s advises a recovery while %s have a working leader:\n%s",
        screen.line(),
        node,
        before,
        screen.text());
  }

  /// Whether the status on this manager says "can lose 1".
  boolean claimsTolerance(RaftNode node) {
    var response = node.handle(SimConnection.requestOf("GET", "/skep/status", "")).resultNow();
    var status = ModelJson.read(SwarmStatus.class, response.text());
    return status.writable() && status.tolerance() > 0;
  }

  /// @param committed the commit index one period ago
  private void watch(long committed) {
    var able = swarm.managers().stream().filter(it -> it.group().lastIndex() >= committed).toList();
    // Any two of the three must be able to go on alone.
    boolean isTolerant =
        able.size() == swarm.founders.size()
            && able.stream().allMatch(it -> able.stream().allMatch(it::canCall));
    if (!isTolerant && invariants.isUnchangedSince(swarm.world.now().minus(NOTICED))) {
      for (var node : swarm.managers()) {
        require(
            !claimsTolerance(node),
            Check.FALSE_TOLERANCE,
            "%s says \"can lose 1\", but a link is broken or only %s have entry %d",
            node,
            able,
            committed);
      }
    }
    long next = swarm.leaders().stream().mapToLong(it -> it.group().commitIndex()).max().orElse(0);
    swarm.world.schedule(PERIOD, () -> watch(next));
  }
}
