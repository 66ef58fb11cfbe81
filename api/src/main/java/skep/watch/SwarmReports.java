package skep.watch;

import java.util.List;
import skep.client.IngressPort;
import skep.client.NetworkProblem;
import skep.client.RouteInfo;
import skep.client.SwarmStatus.Manager;

/// What [ProblemList] needs besides the stored objects. A part that could not be read is empty.
public record SwarmReports(
    List<Manager> managers,
    List<IngressPort> ports,
    List<RouteInfo> routes,
    List<NetworkProblem> networks,
    SwarmData data) {

  public static final SwarmReports NONE =
      new SwarmReports(List.of(), List.of(), List.of(), List.of(), SwarmData.NONE);

  public SwarmReports {
    managers = List.copyOf(managers);
    ports = List.copyOf(ports);
    routes = List.copyOf(routes);
    networks = List.copyOf(networks);
  }
}
