package skep.core.requests;

import static skep.core.requests.ControlException.invalid;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.core.allocator.PublishedPorts;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressOptions;
import skep.model.RunState;
import skep.model.Service;
import skep.spec.PortSpec;

/// Validates the ports of a service, alone and against those of other services, with swarmkit's
/// messages where it has one.
final class PortRules {
  private static final int PORT_MAX = 65_535;

  private PortRules() {}

  /// @param service as it would be stored
  /// @throws ControlException naming the port and the reason
  static void check(ClusterState state, Service service) {
    var published = new ArrayList<PortConfig>();
    var spec = service.spec().endpointSpec();
    for (var port : spec.ports()) {
      alone(port);
      if (spec.mode().equals("dnsrr") && !port.isHostMode()) {
        throw invalid(
            "EndpointSpec: port published with ingress mode can't be used with dnsrr mode");
      }
      if (published.stream().anyMatch(port::overlaps)) {
        throw invalid("EndpointSpec: duplicate published ports provided");
      }
      published.add(port);
    }
    boolean isStopping = RunState.of(service).isScaledToZero();
    if (!service.rules().keepsContainer()) {
      PublishedPorts.conflict(state, service).ifPresent(PortRules::refuse);
    } else if (!isStopping) {
      checkStart(state, service);
    }
    for (var lacking : PublishedPorts.give(state, service).lacking()) {
      throw ControlException.rpc(Kind.PRECONDITION, PublishedPorts.noneFree(lacking));
    }
  }

  /// Refuses to start a service in place while another service has one of its ports.
  static void checkStart(ClusterState state, Service service) {
    var conflict = PublishedPorts.conflict(state, service);
    if (conflict.isPresent()) {
      var owner = conflict.get().owner();
      throw new ControlException(
          Kind.INVALID,
          "cannot start %s: %s".formatted(service.name(), conflict.get().text()),
          "%s %s, or publish another port in one of the two"
              .formatted(owner.rules().keepsContainer() ? "stop" : "remove", owner.name()));
    }
  }

  private static void refuse(PublishedPorts.Conflict conflict) {
    throw invalid(
        "port '%d' is already in use by service '%s' (%s) as %s port"
            .formatted(
                conflict.port().publishedPort(),
                conflict.owner().spec().name(),
                conflict.owner().id(),
                conflict.isIngress() ? "an ingress" : "a host-published"));
  }

  private static void alone(PortConfig port) {
    if (port.targetPort() < 1 || port.targetPort() > PORT_MAX) {
      throw invalid("EndpointSpec: invalid target port " + port.targetPort());
    }
    if (port.publishedPort() < 0 || port.publishedPort() > PORT_MAX) {
      throw invalid("EndpointSpec: invalid published port " + port.publishedPort());
    }
    if (!port.isHostMode() && !port.publishMode().equals("ingress")) {
      throw invalid("EndpointSpec: invalid publish mode " + port.publishMode());
    }
    if (!port.isHostMode() && port.protocol().equals("sctp")) {
      throw new ControlException(
          Kind.UNIMPLEMENTED,
          "port %d: the ingress carries tcp and udp, publish sctp with mode=host"
              .formatted(port.targetPort()));
    }
    port.ingress().ifPresent(options -> options(port, options));
    port.hostIps().forEach(address -> hostIp(port, address));
  }

  private static void hostIp(PortConfig port, String address) {
    try {
      if (!PortSpec.hostIps(address, port.publishMode()).equals(List.of(address))) {
        throw new IllegalArgumentException(
            "write the address as 127.0.0.1, ::1, 0.0.0.0 or ::, or leave it out");
      }
    } catch (IllegalArgumentException e) {
      throw invalid("port %d: %s".formatted(port.targetPort(), e.getMessage()));
    }
    if (!PortConfig.coversFamily(port.hostIps(), PortConfig.ANY_IPV4)
        && port.ingress()
            .filter(
                options -> options.accelerate().isPresent() || options.clientAddress().isPresent())
            .isPresent()) {
      throw invalid(
          "port %d: accelerate and client-address do not work on %s"
              .formatted(port.targetPort(), address));
    }
  }

  private static void options(PortConfig port, IngressOptions options) {
    one(port, "proxy-protocol", options.proxyProtocol(), IngressOptions.PROXY_V2);
    one(port, "client-address", options.clientAddress(), IngressOptions.KEEP);
    one(port, "accelerate", options.accelerate(), IngressOptions.NFT);
    if (options.proxyProtocol().isPresent() && !port.protocol().equals("tcp")) {
      throw invalid(
          "port %d: proxy-protocol is for tcp, not %s"
              .formatted(port.targetPort(), port.protocol()));
    }
  }

  private static void one(PortConfig port, String name, Optional<String> given, String allowed) {
    if (given.isEmpty()) {
      return;
    }
    if (port.isHostMode()) {
      throw invalid(
          "port %d: %s is for publish mode ingress, not host".formatted(port.targetPort(), name));
    }
    if (!given.get().equals(allowed)) {
      throw invalid(
          "port %d: invalid %s '%s', must be %s"
              .formatted(port.targetPort(), name, given.get(), allowed));
    }
  }
}
