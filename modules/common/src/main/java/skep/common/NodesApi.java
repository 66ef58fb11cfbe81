package skep.common;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.model.HostList;
import skep.model.Node;
import skep.protocol.NodeDisks;
import skep.text.Value;

/// The routes about nodes. A name may also be an id.
public final class NodesApi {
  private NodesApi() {}

  public static ApiRead<List<Node>> list() {
    return CallPath.of("nodes").list(Node.class);
  }

  public static ApiRead<Node> get(String name) {
    return CallPath.of("nodes", name).one(Node.class);
  }

  /// @param force whether the change may take the last node from a running service
  public static ApiWrite<String> update(String name, long version, Value spec, boolean force) {
    return CallPath.of("nodes", name, "update")
        .with("version", version)
        .flag("force", force)
        .post(spec);
  }

  public static ApiWrite<String> remove(String name, boolean force) {
    return CallPath.of("nodes", name).with("force", force).delete();
  }

  public static ApiWrite<String> forgetWrites(String name) {
    return CallPath.of("skep", "nodes", name, "writes").delete();
  }

  /// Requests the current state of each task's container from the node's Engine, by task id.
  public static ApiRead<Value> containers(String id) {
    return CallPath.of("skep", "nodes", id, "containers").text().json();
  }

  public static ApiRead<List<NodeDisks>> disks(Optional<String> name) {
    return CallPath.of("skep", "disks").withIfPresent("node", name).list(NodeDisks.class);
  }

  public static ApiWrite<String> announceRestart(String id, Duration gracePeriod) {
    return CallPath.of("skep", "nodes", id, "await")
        .with("seconds", gracePeriod.toSeconds())
        .post("");
  }

  public static ApiWrite<String> rejoinTicket(String id) {
    return CallPath.of("skep", "nodes", id, "rejoin-ticket").post("");
  }

  /// Lists the hosts that `skep bootstrap` manages.
  public static ApiRead<HostList> hosts() {
    return CallPath.of("skep", "hosts").one(HostList.class);
  }

  public static ApiWrite<String> storeHosts(HostList hosts) {
    return CallPath.of("skep", "hosts").post(hosts);
  }
}
