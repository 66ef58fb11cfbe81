package skep.core.requests;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Optional;
import org.pcollections.PSortedMap;
import skep.base.text.ClosestWord;
import skep.core.store.ClusterState;
import skep.health.NaturalOrder;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.Network;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.Task;

/// Finds an object by exact id, then by name, then by a unique prefix of its id.
public final class Lookup {
  private static final int NAMES_SHOWN = 10;

  private Lookup() {}

  /// @throws ControlException NOT_FOUND, or INVALID when several match
  public static Node node(ClusterState state, String reference) {
    return find(state, Node.KIND, reference);
  }

  /// @throws ControlException NOT_FOUND, or INVALID when several match
  public static Service service(ClusterState state, String reference) {
    return find(state, Service.KIND, reference);
  }

  /// @throws ControlException NOT_FOUND, also when it was removed and its last tasks are ending; or
  ///   INVALID when several match
  public static Network network(ClusterState state, String reference) {
    var network = find(state, Network.KIND, reference);
    if (network.isLeaving()) {
      throw notFound(state, Network.KIND, reference);
    }
    return network;
  }

  private static ControlException notFound(
      ClusterState state, ObjectKind<?> kind, String reference) {
    var names =
        state.all(kind).values().stream()
            .flatMap(each -> each.names().stream())
            .sorted(NaturalOrder.ORDER)
            .toList();
    boolean isShort = kind.equals(Node.KIND) && names.size() <= NAMES_SHOWN;
    return new ControlException(
        ControlException.Kind.NOT_FOUND,
        kind.word() + " " + reference + " not found",
        ClosestWord.of(reference, names)
            .map("did you mean %s?"::formatted)
            .orElse(isShort ? "there are: " + String.join(", ", names) : ""));
  }

  /// @throws ControlException NOT_FOUND, or INVALID when several match
  public static <T extends ClusterObject> T find(
      ClusterState state, ObjectKind<T> kind, String reference) {
    var byId = state.all(kind);
    var exact = byId.get(reference);
    if (exact != null) {
      return exact;
    }
    var named = reference.isEmpty() ? List.<T>of() : current(named(state, kind, reference));
    var candidates = named.isEmpty() ? withPrefix(reference, byId) : named;
    if (candidates.isEmpty()) {
      throw notFound(state, kind, reference);
    }
    if (candidates.size() > 1) {
      throw new ControlException(
          ControlException.Kind.INVALID,
          "%s %s is ambiguous (%d matches found)"
              .formatted(kind.word(), reference, candidates.size()),
          "use an id: " + candidates.stream().map(Lookup::described).collect(joining(", ")));
    }
    return candidates.getFirst();
  }

  private static String described(ClusterObject object) {
    return object instanceof Node node
        ? "%s (%s)".formatted(node.id(), node.status().state().wire())
        : object.id();
  }

  /// The node that somebody wants to remove. Of several with one name it is the only one that is
  /// down: a host that joined again has left it behind.
  ///
  /// @throws ControlException NOT_FOUND, or INVALID when several match
  static Node nodeToRemove(ClusterState state, String reference) {
    var down =
        state.all(Node.KIND).containsKey(reference)
            ? List.<Node>of()
            : named(state, Node.KIND, reference).stream()
                .filter(node -> node.status().state() == NodeState.DOWN)
                .toList();
    return down.size() == 1 ? down.getFirst() : node(state, reference);
  }

  /// Of several nodes with one name, the only one that is ready: its host has joined again.
  ///
  /// @throws ControlException NOT_FOUND, or INVALID when several match
  public static Node connectedNode(ClusterState state, String reference) {
    var ready =
        named(state, Node.KIND, reference).stream()
            .filter(node -> node.status().state() == NodeState.READY)
            .toList();
    return state
        .node(reference)
        .orElseGet(() -> ready.size() == 1 ? ready.getFirst() : node(state, reference));
  }

  /// Without the earlier tasks of a slot, which have the name of the one that runs.
  private static <T extends ClusterObject> List<T> current(List<T> named) {
    var live =
        named.stream().filter(object -> object instanceof Task task && task.isLive()).toList();
    return live.isEmpty() ? named : live;
  }

  private static <T extends ClusterObject> List<T> named(
      ClusterState state, ObjectKind<T> kind, String name) {
    return kind.access() == Access.FULL
        ? Optional.ofNullable(state.ids(kind).get(name))
            .flatMap(id -> state.object(kind, id))
            .stream()
            .toList()
        : state.all(kind).values().stream()
            .filter(object -> object.names().contains(name))
            .toList();
  }

  private static <T> List<T> withPrefix(String prefix, PSortedMap<String, T> byId) {
    if (prefix.isEmpty()) {
      return List.of();
    }
    return List.copyOf(byId.subMap(prefix, prefix + Character.MAX_VALUE).values());
  }
}
