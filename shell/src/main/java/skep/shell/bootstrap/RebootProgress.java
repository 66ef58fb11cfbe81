package skep.shell.bootstrap;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeSpec;

/// How far the reboot of a node has come. It is stored in two labels of the node, so that any
/// administrator can continue a run. Pure.
record RebootProgress(NodeSpec spec) {
  /// Is set on all hosts of a run at its start. The value is the id of the boot that is to end.
  static final String DUE = "skep.reboot-due";

  static RebootProgress of(Node node) {
    return new RebootProgress(node.spec());
  }

  /// Empty if no run has this node.
  Optional<String> bootId() {
    return Optional.ofNullable(spec.labels().get(DUE));
  }

  /// Whether it is this node's turn.
  boolean hasBegun() {
    return spec.labels().containsKey(Node.REBOOT_LABEL);
  }

  /// The slots that did not serve before the node's turn, and that nobody waits for.
  SortedSet<String> unwell() {
    return new TreeSet<>(words().stream().skip(1).toList());
  }

  /// The previous availability, and then [#unwell].
  private List<String> words() {
    return List.of(spec.labels().getOrDefault(Node.REBOOT_LABEL, "").split(" ", -1));
  }

  NodeSpec queued(String bootId) {
    var labels = new TreeMap<>(spec.labels());
    labels.putIfAbsent(DUE, bootId);
    return spec.withLabels(labels);
  }

  /// A drained node stays drained.
  NodeSpec begun(Set<String> unwell) {
    var words = Stream.concat(Stream.of(spec.availability().wire()), unwell.stream()).toList();
    var labels = new TreeMap<>(spec.labels());
    labels.putIfAbsent(Node.REBOOT_LABEL, String.join(" ", words));
    boolean isDrained = spec.availability() == Availability.DRAIN;
    return spec.withLabels(labels)
        .withAvailability(isDrained ? Availability.DRAIN : Availability.PAUSE);
  }

  /// Ends the node's turn. An availability that somebody has set meanwhile stays.
  NodeSpec ended() {
    var labels = new TreeMap<>(spec.labels());
    labels.remove(Node.REBOOT_LABEL);
    boolean wasActive = words().getFirst().equals(Availability.ACTIVE.wire());
    boolean isActive = wasActive && spec.availability() == Availability.PAUSE;
    return spec.withLabels(labels)
        .withAvailability(isActive ? Availability.ACTIVE : spec.availability());
  }

  /// Takes the node out of the run. This comes last, because a command that finds no node of a run
  /// begins a new one.
  NodeSpec done() {
    var labels = new TreeMap<>(spec.labels());
    labels.remove(DUE);
    return spec.withLabels(labels);
  }
}
