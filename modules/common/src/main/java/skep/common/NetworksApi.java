package skep.common;

import java.util.List;
import java.util.Map;
import skep.model.Network;
import skep.protocol.NetworkProblem;
import skep.protocol.NetworkRequests.NetworkCreated;
import skep.protocol.NetworkRequests.NetworkResource;
import skep.protocol.NetworkRequests.NetworksPruned;
import skep.text.Value;

/// The routes about overlay networks.
public final class NetworksApi {
  private NetworksApi() {}

  public static ApiRead<List<Network>> list() {
    return CallPath.of("skep", "networks").list(Network.class);
  }

  /// Lists what the nodes report as wrong with their networks.
  public static ApiRead<List<NetworkProblem>> problems() {
    return CallPath.of("skep", "networks", "problems").list(NetworkProblem.class);
  }

  /// The networks in Docker's form.
  public static ApiRead<List<NetworkResource>> resources() {
    return CallPath.of("networks").list(NetworkResource.class);
  }

  public static ApiRead<NetworkResource> get(String name) {
    return CallPath.of("networks", name).one(NetworkResource.class);
  }

  public static ApiRead<Value> inspect(String name, boolean isVerbose) {
    return CallPath.of("networks", name).with("verbose", isVerbose).text().json();
  }

  public static ApiWrite<NetworkCreated> create(Value network) {
    return CallPath.of("networks", "create").post(network, NetworkCreated.class);
  }

  public static ApiWrite<String> connect(String name, Value request) {
    return CallPath.of("networks", name, "connect").post(request);
  }

  public static ApiWrite<String> disconnect(String name, Value request) {
    return CallPath.of("networks", name, "disconnect").post(request);
  }

  public static ApiWrite<NetworksPruned> prune(Map<String, List<String>> filters) {
    return CallPath.of("networks", "prune").filtered(filters).post("{}", NetworksPruned.class);
  }

  public static ApiWrite<String> remove(String name) {
    return CallPath.of("networks", name).delete();
  }
}
