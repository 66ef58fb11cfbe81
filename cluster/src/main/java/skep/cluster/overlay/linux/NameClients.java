package skep.cluster.overlay.linux;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.cluster.overlay.OverlayNames.Asker;
import skep.core.overlay.table.OverlayTable;
import skep.model.Fields;

/// The tasks of this node as clients of its resolver. An address belongs to the last task that got
/// it, which also limits the number of entries.
///
/// @param clients by network id and address, separated by a space
@Json
record NameClients(@Json.Property("Clients") SortedMap<String, NameClient> clients) {
  static final NameClients NONE = new NameClients(new TreeMap<>());

  NameClients {
    clients = Fields.map(clients);
  }

  /// A container that resolves names. A task must be known before its container starts.
  ///
  /// @param ips its addresses by network id
  /// @param servers to forward other names to; empty: those of the host. Only tasks that an earlier
  ///   version started have any
  /// @param taskId empty if it is not a task or an earlier version started it; likewise `serviceId`
  ///   and `slot`
  /// @param stack the stack to use if the client's service is in no stack, as with the job of `skep
  ///   run`; may be empty
  /// @param links names of services by the alias that only this client uses, in lower case
  /// @param hasNextResolver whether it asks another resolver when this one refuses
  /// @param isInternal whether it has no way out, so that no query may leave for it
  @Json
  record NameClient(
      @Json.Property("IPs") SortedMap<String, List<String>> ips,
      @Json.Property("Servers") List<String> servers,
      @Json.Property("Task") String taskId,
      @Json.Property("Service") String serviceId,
      @Json.Property("Slot") String slot,
      @Json.Property("Stack") String stack,
      @Json.Property("Links") SortedMap<String, String> links,
      @Json.Property("NextResolver") boolean hasNextResolver,
      @Json.Property("Internal") boolean isInternal) {
    static final NameClient UNKNOWN =
        new NameClient(new TreeMap<>(), List.of(), "", "", "", "", new TreeMap<>(), false, false);

    NameClient {
      ips = Fields.map(ips);
      servers = Fields.list(servers);
      taskId = Fields.text(taskId);
      serviceId = Fields.text(serviceId);
      slot = Fields.text(slot);
      stack = Fields.text(stack);
      links = Fields.map(links);
    }

    Asker askerIn(String networkId) {
      return new Asker(serviceId, taskId, slot, ips.getOrDefault(networkId, List.of()));
    }

    /// A container that was started by hand: it has Docker's resolver too.
    static NameClient plain(SortedMap<String, List<String>> ips) {
      return new NameClient(ips, List.of(), "", "", "", "", new TreeMap<>(), true, false);
    }
  }

  interface Visitor {
    void visit(String networkId, String ip, NameClient client);
  }

  /// With `client` at each of its addresses.
  NameClients with(NameClient client) {
    var all = new TreeMap<>(clients);
    client.ips().forEach((id, own) -> own.forEach(ip -> all.put(id + " " + ip, client)));
    return new NameClients(all);
  }

  /// Without the addresses in networks that the node has no more.
  NameClients within(OverlayTable table) {
    var all = new TreeMap<>(clients);
    all.keySet().removeIf(key -> table.network(key.split(" ", 2)[0]).isEmpty());
    return new NameClients(all);
  }

  /// Visits each address with its last owner. A client's own list of addresses may be outdated.
  void forEach(Visitor visitor) {
    clients.forEach((key, client) -> {
      var place = key.split(" ", 2);
      visitor.visit(place[0], place[1], client);
    });
  }
}
