package skep.core.allocator;

import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.orchestrator.Plan;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.model.Network;
import skep.model.Node;
import skep.model.TunnelUse;

/// Decides which nodes are members of which networks: those with a task in the network that has not
/// ended, or a plain container; for a network that the user made attachable, all. Each member gets
/// an address in the network, and a number for its address in the tunnel; all nodes get one when
/// the tunnel connects them all. Deletes networks that are leaving after their last task.
public final class NetworkMembers implements Reconciler {

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    var state = inputs.state();
    var networks = state.all(Network.KIND);
    if (networks.isEmpty() && !state.usesTunnel(TunnelUse.IDLE)) {
      return plan.plan();
    }
    var addresses = new NetworkAddresses(state);
    var members = new TreeSet<String>();
    if (state.usesTunnel(TunnelUse.IDLE)) {
      members.addAll(state.nodes().keySet());
    }
    for (var network : networks.values()) {
      if (network.isLeaving()) {
        leave(inputs, network, plan);
        continue;
      }
      var nodes = new TreeSet<>(state.nodesOfNetwork(network.id()));
      if (network.spec().isOnAllNodes()) {
        nodes.addAll(state.nodes().keySet());
      } else if (network.spec().isAttachable()) {
        network.members().keySet().stream()
            .flatMap(id -> state.node(id).stream())
            .filter(node -> hasPlainContainer(node, network))
            .forEach(node -> nodes.add(node.id()));
      }
      nodes.removeIf(id -> state.node(id).isEmpty());
      members.addAll(nodes);
      if (!network.members().keySet().equals(nodes)) {
        var changed = changed(network, nodes, addresses);
        if (!changed.equals(network)) {
          plan.put(
              network.name() + " -> on " + changed.members().keySet(),
              changed.withUpdatedAt(inputs.now()));
        }
      }
    }
    number(inputs, members, plan);
    return plan.plan();
  }

  private static boolean hasPlainContainer(Node node, Network network) {
    return node.attachedContainers().stream()
        .anyMatch(container -> container.networkId().equals(network.id()));
  }

  /// After a rollback, services may use the network again.
  private static void leave(Inputs inputs, Network network, PlanBuilder plan) {
    var id = network.id();
    if (inputs.state().services().values().stream().anyMatch(s -> s.uses().contains(id))) {
      plan.put(
          network.name() + " -> stays   in use again",
          network.withIsLeaving(false).withUpdatedAt(inputs.now()));
    } else if (inputs.state().nodesOfNetwork(id).isEmpty()) {
      plan.remove(network.name() + " -> removed   its last task has ended", Network.KIND, id);
    }
  }

  private static Network changed(Network network, Set<String> nodes, NetworkAddresses addresses) {
    var members = new TreeMap<>(network.members());
    members.keySet().retainAll(nodes);
    var changed = network.withMembers(members);
    for (var id : nodes) {
      if (!members.containsKey(id)) {
        addresses.member(changed).ifPresent(member -> members.put(id, member));
        changed = network.withMembers(members);
      }
    }
    return changed;
  }

  private static void number(Inputs inputs, Set<String> members, PlanBuilder plan) {
    var taken = new TreeSet<Integer>();
    inputs.state().nodes().values().forEach(node -> taken.add(node.number()));
    for (var id : members) {
      var node = inputs.state().node(id).filter(known -> known.number() == 0);
      if (node.isPresent()) {
        int number = 1;
        while (!taken.add(number)) {
          number++;
        }
        var numbered = node.get().withNumber(number).withUpdatedAt(inputs.now());
        plan.put(node.get().name() + " -> number " + number, numbered);
      }
    }
  }
}
