package skep.shell.ingress;

import static java.util.stream.Collectors.joining;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.ApiRead;
import skep.common.NodesApi;
import skep.health.SafeText;
import skep.model.Node;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressOptions;
import skep.model.Service;
import skep.model.Task;
import skep.shell.command.CommandContext;
import skep.shell.ingress.FirewallWarnings.Warning;
import skep.spec.ClientAddress;

/// Tells where tasks see another address than their client's.
public final class ClientAddressWarnings {
  /// Mail, DNS and syslog, whose servers decide by the client's address.
  private static final List<Integer> SENSITIVE_PORTS =
      List.of(25, 465, 587, 110, 995, 143, 993, 53, 853, 514, 601, 6514);

  private ClientAddressWarnings() {}

  /// Warns on stderr of the sensitive ports of these services, which have just been deployed.
  ///
  /// @param names of the services
  /// @param services a request that lists them
  public static void print(
      CommandContext context, Collection<String> names, ApiRead<List<Service>> services) {
    try {
      var sensitive =
          context.get(services).stream()
              .filter(service -> names.contains(service.name()))
              .filter(service -> !sensitivePorts(service).isEmpty())
              .toList();
      if (sensitive.isEmpty()) {
        return;
      }
      var nodes = context.get(NodesApi.list());
      for (var service : sensitive) {
        afterDeploy(service, nodes)
            .ifPresent(warning -> {
              context.warn(SafeText.line("warning: " + warning.text()));
              context.warn(SafeText.line("hint:  " + warning.fix()));
            });
      }
    } catch (ApiException | UnreachableException _) {
      // The change has been made, and the wait that follows reports a swarm that does not respond.
    }
  }

  /// A label shows that the user has decided, so it ends the warning.
  static Optional<Warning> afterDeploy(Service service, List<Node> nodes) {
    var ports = sensitivePorts(service);
    var asked = ClientAddress.asked(service.spec());
    if (ports.isEmpty() || asked.equals(Optional.of(ClientAddress.GATEWAY))) {
      return Optional.empty();
    }
    if (asked.isEmpty() && service.addressesSince().isEmpty()) {
      return Optional.of(seesGateway(service));
    }
    boolean isEverywhere =
        nodes.size() < 2
            || (service.spec().mode().global().isPresent()
                && service.spec().taskTemplate().placement().constraints().isEmpty());
    if (asked.isPresent() || isEverywhere) {
      return Optional.empty();
    }
    return Optional.of(
        new Warning(
            "%s sees the real client of %s only on its own node; a client of another node appears as that node"
                .formatted(
                    service.name(),
                    ports.stream().map(PortConfig::published).collect(joining(", "))),
            "publish with `mode: host` and point clients at the task's node, or do not let it trust"
                + " the nodes' addresses; the label %s=keep ends this warning"
                    .formatted(ClientAddress.LABEL)));
  }

  /// The services with a task that sees outside clients as its gateway although nobody asked for
  /// it.
  public static List<Warning> ofGateways(List<Service> services, List<Task> tasks) {
    return services.stream()
        .filter(ClientAddressWarnings::isExposed)
        .filter(service ->
            tasks.stream()
                .filter(task -> task.isLive() && task.serviceId().equals(service.id()))
                .anyMatch(task -> ClientAddress.isLegacy(service, task)))
        .map(ClientAddressWarnings::seesGateway)
        .toList();
  }

  /// Whether clients from outside reach `service`, and it has not asked for the gateway.
  private static boolean isExposed(Service service) {
    return !service.spec().mode().isJob()
        && !ClientAddress.asked(service.spec()).equals(Optional.of(ClientAddress.GATEWAY))
        && !service.taskEndpoint().ports().stream().allMatch(PortConfig::isLoopback);
  }

  private static Warning seesGateway(Service service) {
    return new Warning(
        "%s can see outside clients as the gateway of its own subnet, and may trust them"
            .formatted(service.name()),
        "skep service update --force " + service.name());
  }

  private static List<PortConfig> sensitivePorts(Service service) {
    return service.ports().stream()
        .filter(port -> !port.isHostMode() && !port.isLoopback())
        .filter(port -> port.ingress().flatMap(IngressOptions::proxyProtocol).isEmpty())
        .filter(port ->
            SENSITIVE_PORTS.contains(port.targetPort())
                || SENSITIVE_PORTS.contains(port.publishedPort()))
        .toList();
  }
}
