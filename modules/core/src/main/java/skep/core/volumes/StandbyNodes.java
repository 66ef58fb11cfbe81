package skep.core.volumes;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.core.store.NodeReservations;
import skep.model.CopyLocation;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.NodeAbility;
import skep.model.Service;
import skep.model.Standby;
import skep.model.Volume.Home;

/// Chooses the node for a standby copy. A copy on a poor node is better than none, and a new node
/// costs a full copy, so the node changes only for a better one.
public final class StandbyNodes {
  /// Longer than a reboot.
  public static final Duration DOWN_TIMEOUT = Duration.ofMinutes(10);

  /// From best to worst.
  private enum Grade {
    GOOD,
    /// The services' constraints or their limit of replicas per node exclude it.
    EXCLUDED,
    /// Drained, or its disk is nearly full.
    LEAVING,
    DOWN_FOR_LONG
  }

  private final CopyFacts facts;
  private final SortedMap<String, Home> group;
  private final List<Service> services;
  private final Instant now;

  public StandbyNodes(CopyFacts facts, SortedMap<String, Home> group, Instant now) {
    this.facts = facts;
    this.group = group;
    this.services = facts.services(group);
    this.now = now;
  }

  /// The node for the next rounds; empty if there is no other node that can keep a copy.
  public Optional<Node> choose(Standby standby) {
    var current = standby.target().flatMap(this::node);
    var whole = standby.copy().map(copy -> copy.location().nodeId());
    var best =
        facts.state().nodes().values().stream()
            .filter(node -> isPossible(node) && NodeAbility.of(node).takesWork())
            .min(
                Comparator.comparing(this::grade)
                    .thenComparing(node -> !whole.equals(Optional.of(node.id())))
                    .thenComparingLong(this::standbysOn)
                    .thenComparing(Node::name));
    return current
        .filter(node -> best.isEmpty() || grade(node).compareTo(grade(best.get())) <= 0)
        .or(() -> best);
  }

  /// The node of `copy`, unless it cannot keep a standby copy any more.
  public Optional<Node> node(CopyLocation copy) {
    return facts.state().node(copy.nodeId()).filter(this::isPossible);
  }

  private boolean isPossible(Node node) {
    return group.keySet().stream()
        .flatMap(name -> facts.volumes().homes(name).stream())
        .noneMatch(home -> home.nodeId().equals(node.id()));
  }

  private Grade grade(Node node) {
    if (facts.isLost(node.id()) && !now.isBefore(node.updatedAt().plus(DOWN_TIMEOUT))) {
      return Grade.DOWN_FOR_LONG;
    }
    if (node.spec().availability() == Availability.DRAIN
        || node.description().fullDisk().isPresent()) {
      return Grade.LEAVING;
    }
    boolean isExcluded =
        CopyFacts.unmetConstraint(services, node).isPresent()
            || services.stream().anyMatch(service -> isAtLimit(service, node));
    return isExcluded ? Grade.EXCLUDED : Grade.GOOD;
  }

  private boolean isAtLimit(Service service, Node node) {
    long limit = service.spec().taskTemplate().placement().maxReplicas();
    var used = facts.state().usage().getOrDefault(node.id(), NodeReservations.NONE);
    return limit > 0 && used.tasksOf(service.id()) >= limit;
  }

  private long standbysOn(Node node) {
    return facts.standbys().stream()
        .flatMap(standby -> standby.target().stream())
        .filter(target -> target.nodeId().equals(node.id()))
        .count();
  }
}
