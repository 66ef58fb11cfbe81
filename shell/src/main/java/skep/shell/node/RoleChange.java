package skep.shell.node;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.base.ProgressWait;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.SystemApi;
import skep.common.Wait;
import skep.health.ManagerAdvice;
import skep.health.ManagerChange;
import skep.health.ManagerCount;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeState;
import skep.shell.command.CommandContext;

/// Messages on stderr about nodes that change their role, and the wait until they have: the next
/// command is to find them as it expects. Unlike Docker's, a promotion that gets stuck says so.
public final class RoleChange {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(200);
  private static final String MANAGER = "manager";

  private final CommandContext context;

  /// By node id.
  private final Map<String, Asked> asked = new LinkedHashMap<>();

  /// The leader's last error in dialling a new manager, by node id. It counts only when the time is
  /// up, since it may be from before that manager listened or opened its firewall.
  private final Map<String, String> dialErrors = new LinkedHashMap<>();

  /// Whether something is in the way of a change.
  private boolean isStuck;

  private boolean hasNotedWait;

  /// @param name as the user calls the node
  private record Asked(String name, boolean isPromotion) {}

  RoleChange(CommandContext context) {
    this.context = context;
  }

  /// What the change does to the managers, to be asked before it is made.
  String effect(Node node, String role) {
    var nodes = context.get(NodesApi.list());
    var before = ManagerCount.of(nodes);
    boolean isAnswering =
        nodes.stream()
            .filter(known -> known.id().equals(node.id()))
            .anyMatch(ManagerCount::isAnswering);
    var change =
        role.equals(MANAGER)
            ? ManagerChange.promotion(before, isAnswering)
            : ManagerChange.demotion(before, isAnswering);
    return change.effect();
  }

  /// The swarm has taken the change.
  void asked(String name, Node node, String role, String effect) {
    context.warn(effect);
    asked.put(node.id(), new Asked(name, role.equals(MANAGER)));
  }

  /// Waits until all changes are carried out or something is in the way, or none has made progress
  /// for 30 s.
  Exit await() {
    if (asked.isEmpty()) {
      return Exit.OK;
    }
    var changed = List.copyOf(asked.keySet());
    var demoted =
        asked.values().stream().filter(each -> !each.isPromotion()).map(Asked::name).toList();
    var progress = new ProgressWait(LIMIT, context.pacer()::now, context.pacer()::pause);
    var waited =
        new Wait(context.pacer(), LIMIT, POLL)
            .extendedWhile(() -> isExtended(progress))
            .until(
                context,
                "the change goes on in the background; see `skep node ls`",
                () -> isDone(progress),
                () -> {
                  asked.forEach(
                      (id, change) -> context.warn(late(change, dialErrors.getOrDefault(id, ""))));
                  return Exit.TIMED_OUT;
                });
    if (waited != Exit.INTERRUPTED) {
      advise(context, changed);
    }
    if (!demoted.isEmpty()) {
      warnOfTrust(demoted);
    }
    return waited == Exit.OK && isStuck ? Exit.TIMED_OUT : waited;
  }

  private boolean isExtended(ProgressWait progress) {
    if (progress.hasTimeLeft() && !hasNotedWait) {
      hasNotedWait = true;
      context.warn("note: waiting until the managers have carried out the change of role");
    }
    return progress.hasTimeLeft();
  }

  /// The managers refuse a demoted node's certificate, but the CA's key can issue any other.
  private void warnOfTrust(List<String> demoted) {
    context.warn(
        "%s had the CA key and all secrets, and can still control the swarm"
            .formatted(String.join(", ", demoted)));
    context.warn(
        "to end that: `skep node rm --force %s`, then `skep swarm ca --rotate`, and replace the secrets and any unlock key"
            .formatted(String.join(" ", demoted)));
  }

  /// Explains the risk of an unsuitable number of managers. Best effort: what was asked for is
  /// done.
  public static void advise(CommandContext context) {
    advise(context, List.of());
  }

  /// @param demoted ids of nodes that are not to be suggested as managers
  private static void advise(CommandContext context, List<String> demoted) {
    try {
      var nodes = context.get(NodesApi.list());
      var others = nodes.stream().filter(node -> !demoted.contains(node.id())).toList();
      ManagerAdvice.of(ManagerCount.of(nodes), ManagerCount.candidates(others))
          .ifPresent(advice -> context.warn(advice));
    } catch (ApiException | UnreachableException _) {
      // there is no more to say about a swarm that does not answer now
    }
  }

  /// Whether all changes are carried out, or cannot be.
  private boolean isDone(ProgressWait progress) {
    for (var node : found()) {
      dialErrors.put(node.id(), node.managerStatus().map(ManagerStatus::message).orElse(""));
      var open = Optional.ofNullable(asked.get(node.id()));
      open.ifPresent(_ -> progress.observe(node.managerStatus()));
      if (open.filter(change -> isDone(change, node)).isPresent()) {
        asked.remove(node.id());
      }
      var obstacle = open.flatMap(change -> obstacle(change, node));
      if (asked.containsKey(node.id()) && obstacle.isPresent()) {
        context.warn(obstacle.get());
        asked.remove(node.id());
        isStuck = true;
      }
    }
    return asked.isEmpty();
  }

  private static boolean isDone(Asked change, Node node) {
    return change.isPromotion()
        ? node.managerStatus().filter(ManagerStatus::voter).isPresent()
        : node.managerStatus().isEmpty();
  }

  /// What waiting will not fix.
  private static Optional<String> obstacle(Asked change, Node node) {
    return change.isPromotion() && node.status().state() == NodeState.DOWN
        ? Optional.of("%s is down: it becomes a manager when it is back".formatted(change.name()))
        : Optional.empty();
  }

  private static String late(Asked change, String dialError) {
    if (change.isPromotion() && !dialError.isEmpty()) {
      return "%s has no vote until this is fixed: %s".formatted(change.name(), dialError);
    }
    return "%s is not a %s yet; it goes on in the background, see `skep node ls`"
        .formatted(change.name(), change.isPromotion() ? "manager" : "worker");
  }

  /// Nothing while the managers sort out who leads, as they do when the leader is demoted.
  private List<Node> found() {
    try {
      return context.get(NodesApi.list());
    } catch (ApiException _) {
      forgetSelf();
      return List.of();
    } catch (UnreachableException _) {
      return List.of();
    }
  }

  /// A manager that has demoted itself is done once it is a worker, which may not see the other
  /// nodes ({@code swarm update --worker-access}).
  private void forgetSelf() {
    try {
      var swarm = context.get(SystemApi.membership());
      var self = swarm.nodeId();
      boolean isWorker = !swarm.controlAvailable();
      Optional.ofNullable(asked.get(self))
          .filter(change -> isWorker && !change.isPromotion())
          .ifPresent(_ -> asked.remove(self));
    } catch (ApiException | UnreachableException _) {
      // asked again soon
    }
  }
}
