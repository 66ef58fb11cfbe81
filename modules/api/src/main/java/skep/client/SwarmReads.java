package skep.client;

import java.util.List;
import skep.client.DaemonInfo.DaemonVersion;
import skep.client.DaemonInfo.SwarmInfo;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;

/// Reads a swarm's objects as records. Each call is one request, and throws {@link ApiException} if
/// the daemon refuses it, with status 404 for an unknown name. A name may also be an id.
@FunctionalInterface
public interface SwarmReads {
  /// The body of the response to a GET.
  String read(ApiPath path);

  default DaemonVersion version() {
    return one(DaemonVersion.class, "version");
  }

  /// The state of the daemon's own node in the swarm; `inactive` outside a swarm.
  default SwarmInfo membership() {
    return one(DaemonInfo.class, "info")
        .swarm()
        .orElseGet(() -> ModelJson.read(SwarmInfo.class, "{}"));
  }

  /// The swarm's settings, root CA and join tokens.
  default Cluster cluster() {
    return one(Cluster.class, "swarm");
  }

  /// The quorum and the managers.
  default SwarmStatus status() {
    return one(SwarmStatus.class, "skep", "status");
  }

  default List<Node> nodes() {
    return list(Node.class, ApiPath.of("nodes"));
  }

  default Node node(String name) {
    return one(Node.class, "nodes", name);
  }

  default List<Service> services() {
    return list(Service.class, ApiPath.of("services"));
  }

  /// All services, each with the task counts of its {@link Service#serviceStatus}.
  default List<Service> servicesWithStatus() {
    return list(Service.class, ApiPath.of("services").with("status", "true"));
  }

  /// Empty if there is no such stack.
  default List<Service> servicesOfStack(String stack) {
    var label = ClusterObject.STACK_LABEL + "=" + stack;
    return list(Service.class, ApiPath.of("services").filter("label", label));
  }

  default Service service(String name) {
    return one(Service.class, "services", name);
  }

  /// All tasks, including the ended ones that the swarm still keeps.
  default List<Task> tasks() {
    return list(Task.class, ApiPath.of("tasks"));
  }

  default List<Task> tasksOfService(String name) {
    return list(Task.class, ApiPath.of("tasks").filter("service", name));
  }

  default List<Task> tasksOfNode(String name) {
    return list(Task.class, ApiPath.of("tasks").filter("node", name));
  }

  default Task task(String id) {
    return one(Task.class, "tasks", id);
  }

  default List<Network> networks() {
    return list(Network.class, ApiPath.of("skep", "networks"));
  }

  default List<RouteInfo> routes() {
    return list(RouteInfo.class, ApiPath.of("skep", "routes"));
  }

  default List<IngressPort> ingressPorts() {
    return list(IngressPort.class, ApiPath.of("skep", "ingress"));
  }

  private <T> T one(Class<T> type, String... path) {
    return ModelJson.read(type, read(ApiPath.of(path)));
  }

  private <T> List<T> list(Class<T> type, ApiPath path) {
    return ModelJson.readList(type, read(path));
  }
}
