package skep.core.rehearse;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.store.ClusterState;
import skep.health.NaturalOrder;
import skep.model.Node;
import skep.model.Node.NodeState;

/// Nodes that fail at the same time, or are drained.
///
/// @param label that they were chosen by, `rack=r1`; empty: none
public record Outage(List<Node> nodes, String label, boolean isDrain) {
  private static final Comparator<Node> BY_NAME =
      Comparator.comparing(Node::name, NaturalOrder.ORDER);

  public Outage {
    nodes = nodes.stream().distinct().sorted(BY_NAME).toList();
  }

  /// The failure of these nodes.
  public static Outage of(Node... nodes) {
    return new Outage(List.of(nodes), "", false);
  }

  /// The failure of each node that runs, also behind a broken link.
  public static List<Outage> hosts(ClusterState state) {
    return alive(state).stream().map(Outage::of).toList();
  }

  /// The failure of each two of them.
  public static List<Outage> pairs(ClusterState state) {
    var nodes = alive(state);
    var pairs = new ArrayList<Outage>();
    for (int first = 0; first < nodes.size(); first++) {
      for (int second = first + 1; second < nodes.size(); second++) {
        pairs.add(of(nodes.get(first), nodes.get(second)));
      }
    }
    return pairs;
  }

  /// The failure of the nodes of each label value, except the values that all nodes have.
  public static List<Outage> labels(ClusterState state) {
    var nodes = alive(state);
    return byLabel(nodes).entrySet().stream()
        .filter(label -> label.getValue().size() < nodes.size())
        .map(label -> new Outage(label.getValue(), label.getKey(), false))
        .toList();
  }

  /// Nodes by `key=value` of their own and their Engine's labels, without skep's labels.
  public static SortedMap<String, List<Node>> byLabel(Collection<Node> nodes) {
    var groups = new TreeMap<String, List<Node>>(NaturalOrder.ORDER.thenComparing(text -> text));
    for (var node : nodes) {
      var labels = new TreeMap<>(node.spec().labels());
      labels.keySet().removeIf(key -> key.startsWith("skep."));
      node.labels().forEach((key, value) -> labels.put("engine.labels." + key, value));
      labels.forEach((key, value) ->
          groups.computeIfAbsent(key + "=" + value, _ -> new ArrayList<>()).add(node));
    }
    return groups;
  }

  private static List<Node> alive(ClusterState state) {
    return state.nodes().values().stream()
        .filter(node -> node.status().state() != NodeState.DOWN || node.isCutOff())
        .sorted(BY_NAME)
        .toList();
  }

  /// The ids of the nodes whose votes, data and images are gone.
  List<String> lostIds() {
    return isDrain ? List.of() : ids();
  }

  List<String> ids() {
    return nodes.stream().map(Node::id).toList();
  }
}
