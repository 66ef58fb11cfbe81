package skep.core.overlay.table;

import io.avaje.jsonb.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import skep.core.overlay.table.OverlayTable.OverlayContainer;
import skep.core.overlay.table.OverlayTable.OverlayMember;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.core.overlay.table.OverlayTable.OverlayService;
import skep.core.overlay.table.OverlayTable.OverlaySettings;
import skep.model.Fields;

/// Difference from one {@link OverlayTable} to the next, so that a task that starts costs one
/// service and not the networks it is in.
///
/// @param version of the table it leads to
/// @param base the version it changes; 0: it holds the whole table, the first of a session
/// @param nodes new or changed
/// @param removedNodes ids
/// @param networks new or changed
/// @param removedNetworks ids
@Json
public record OverlayChange(
    @Json.Property("Version") long version,
    @Json.Property("Base") long base,
    @Json.Property("Nodes") List<OverlayNode> nodes,
    @Json.Property("RemovedNodes") List<String> removedNodes,
    @Json.Property("Networks") List<NetworkChange> networks,
    @Json.Property("RemovedNetworks") List<String> removedNetworks) {

  public OverlayChange {
    nodes = Fields.list(nodes);
    removedNodes = Fields.list(removedNodes);
    networks = Fields.list(networks);
    removedNetworks = Fields.list(removedNetworks);
  }

  /// Changes of one network.
  ///
  /// @param settings there when the network is new or its settings changed
  /// @param removed ids of nodes, services and containers that are in the network no more
  @Json
  public record NetworkChange(
      @Json.Property("ID") String id,
      @Json.Property("Settings") Optional<OverlaySettings> settings,
      @Json.Property("Members") List<OverlayMember> members,
      @Json.Property("Services") List<OverlayService> services,
      @Json.Property("Containers") List<OverlayContainer> containers,
      @Json.Property("Removed") List<String> removed) {

    public NetworkChange {
      id = Fields.need(id, "ID");
      settings = Fields.option(settings);
      members = Fields.list(members);
      services = Fields.list(services);
      containers = Fields.list(containers);
      removed = Fields.list(removed);
    }
  }

  public static OverlayChange between(OverlayTable before, OverlayTable after) {
    var old = byId(before.networks(), OverlayNetwork::id);
    return new OverlayChange(
        after.version(),
        before.version(),
        changed(before.nodes(), after.nodes(), OverlayNode::id),
        removed(before.nodes(), after.nodes(), OverlayNode::id),
        changed(before.networks(), after.networks(), OverlayNetwork::id).stream()
            .map(network -> between(Optional.ofNullable(old.get(network.id())), network))
            .toList(),
        removed(before.networks(), after.networks(), OverlayNetwork::id));
  }

  public boolean isEmpty() {
    return nodes.isEmpty()
        && removedNodes.isEmpty()
        && networks.isEmpty()
        && removedNetworks.isEmpty();
  }

  /// The table that follows `before`.
  ///
  /// @throws IllegalArgumentException when this does not follow `before`
  public OverlayTable applyTo(OverlayTable before) {
    if (base != before.version()) {
      throw new IllegalArgumentException(
          "a change of table " + base + " came to table " + before.version());
    }
    var kept = byId(before.networks(), OverlayNetwork::id);
    removedNetworks.forEach(kept::remove);
    for (var change : networks) {
      kept.put(change.id(), apply(change, Optional.ofNullable(kept.get(change.id()))));
    }
    return new OverlayTable(
        version,
        merged(before.nodes(), nodes, removedNodes, OverlayNode::id),
        new ArrayList<>(kept.values()));
  }

  private static NetworkChange between(Optional<OverlayNetwork> before, OverlayNetwork after) {
    var members = before.map(OverlayNetwork::members).orElse(List.of());
    var services = before.map(OverlayNetwork::services).orElse(List.of());
    var containers = before.map(OverlayNetwork::containers).orElse(List.of());
    var removed = new ArrayList<String>();
    removed.addAll(removed(members, after.members(), OverlayMember::nodeId));
    removed.addAll(removed(services, after.services(), OverlayService::id));
    removed.addAll(removed(containers, after.containers(), OverlayContainer::id));
    boolean isSame = before.filter(old -> old.settings().equals(after.settings())).isPresent();
    return new NetworkChange(
        after.id(),
        isSame ? Optional.empty() : Optional.of(after.settings()),
        changed(members, after.members(), OverlayMember::nodeId),
        changed(services, after.services(), OverlayService::id),
        changed(containers, after.containers(), OverlayContainer::id),
        removed);
  }

  private static OverlayNetwork apply(NetworkChange change, Optional<OverlayNetwork> before) {
    return new OverlayNetwork(
        change.id(),
        change
            .settings()
            .or(() -> before.map(OverlayNetwork::settings))
            .orElseThrow(() -> new IllegalArgumentException("no settings of " + change.id())),
        merged(
            before.map(OverlayNetwork::members).orElse(List.of()),
            change.members(),
            change.removed(),
            OverlayMember::nodeId),
        merged(
            before.map(OverlayNetwork::services).orElse(List.of()),
            change.services(),
            change.removed(),
            OverlayService::id),
        merged(
            before.map(OverlayNetwork::containers).orElse(List.of()),
            change.containers(),
            change.removed(),
            OverlayContainer::id));
  }

  private static <T> List<T> changed(List<T> before, List<T> after, Function<T, String> id) {
    var old = byId(before, id);
    return after.stream().filter(each -> !each.equals(old.get(id.apply(each)))).toList();
  }

  private static <T> List<String> removed(List<T> before, List<T> after, Function<T, String> id) {
    var gone = byId(before, id);
    after.forEach(each -> gone.remove(id.apply(each)));
    return List.copyOf(gone.keySet());
  }

  private static <T> List<T> merged(
      List<T> before, List<T> changed, List<String> removed, Function<T, String> id) {
    var all = byId(before, id);
    removed.forEach(all::remove);
    changed.forEach(each -> all.put(id.apply(each), each));
    return new ArrayList<>(all.values());
  }

  private static <T> TreeMap<String, T> byId(List<T> given, Function<T, String> id) {
    var byId = new TreeMap<String, T>();
    given.forEach(each -> byId.put(id.apply(each), each));
    return byId;
  }
}
