package skep.common;

import java.util.List;
import java.util.Map;
import skep.client.ServiceCreated;
import skep.client.ServiceCreated.ServiceUpdated;
import skep.model.ClusterInfo;
import skep.model.ContainerOrder.ContainerAction;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.SlotNodes.SlotNode;
import skep.protocol.DataWarning;
import skep.protocol.SavedLogs;
import skep.text.Value;

/// The routes about services. A name may also be an id. [SpecUpdate] changes a service.
public final class ServicesApi {
  private ServicesApi() {}

  public static ApiRead<List<Service>> list() {
    return CallPath.of("services").list(Service.class);
  }

  /// Lists the services with their task counts.
  public static ApiRead<List<Service>> withStatus() {
    return CallPath.of("services").with("status", true).list(Service.class);
  }

  public static ApiRead<List<Service>> ofStack(String stack) {
    return list().filtered(StacksApi.filter(stack));
  }

  /// @param label `KEY` or `KEY=VALUE`
  public static ApiRead<List<Service>> labeled(String label) {
    return list().filtered(Map.of("label", List.of(label)));
  }

  public static ApiRead<List<Service>> named(String prefix) {
    return list().filtered(Map.of("name", List.of(prefix)));
  }

  public static ApiRead<Service> get(String name) {
    return CallPath.of("services", name).one(Service.class);
  }

  public static ApiRead<Value> withDefaults(String name) {
    return CallPath.of("services", name).with("insertDefaults", true).text().json();
  }

  public static ApiWrite<ServiceCreated> create(Value spec) {
    return CallPath.of("services", "create").post(spec, ServiceCreated.class);
  }

  /// Replaces the spec. The request fails if the service has changed in any way since the document
  /// `read` was read.
  public static ApiWrite<String> update(Value read, Value spec) {
    return CallPath.of("services", read.get("ID").text(), "update")
        .with("version", read.at("Version.Index").text())
        .with("registryAuthFrom", "spec")
        .post(spec);
  }

  public static ApiWrite<String> remove(String name) {
    return CallPath.of("services", name).delete();
  }

  public static ApiWrite<ServiceUpdated> orderContainers(String id, ContainerAction action) {
    return CallPath.of("skep", "services", id, "containers")
        .with("action", action.wire())
        .post("", ServiceUpdated.class);
  }

  /// Lists the nodes on which the service's slots have left data without a home, in slot order. The
  /// list is empty for an unknown service.
  public static ApiRead<List<SlotNode>> lastNodes(String id) {
    return CallPath.of("skep", "services", id, "last-nodes").list(SlotNode.class).orElse(List.of());
  }

  public static ApiRead<List<DataWarning>> dataWarnings(String id) {
    return CallPath.of("skep", "services", id, "data-warnings").list(DataWarning.class);
  }

  /// The list is empty for a daemon without this route, because `skep bootstrap` reads it before it
  /// upgrades a single host from any release.
  public static ApiRead<List<ClusterInfo>> clusters() {
    return CallPath.of("skep", "clusters").list(ClusterInfo.class).orElse(List.of());
  }

  public static ApiStream progress(List<String> ids) {
    return new ApiStream(CallPath.of("skep", "progress").with("services", String.join(",", ids)));
  }

  public static ApiRead<List<SavedLogs>> savedLogs(List<String> names) {
    return saved(names).list(SavedLogs.class);
  }

  public static ApiWrite<List<SavedLogs>> purgeLogs(List<String> names) {
    return saved(names).delete().map(body -> ModelJson.readList(SavedLogs.class, body));
  }

  private static CallPath saved(List<String> names) {
    return CallPath.of("skep", "saved-logs").with(SavedLogs.PARAMETER, String.join(",", names));
  }
}
