package skep.compose;

import static skep.compose.StackSpecs.scoped;
import static skep.compose.StackSpecs.texts;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import skep.compose.StackSpecs.Document;
import skep.spec.PortSpec;
import skep.spec.ServiceParts;
import skep.text.Value;

/// Converts the networks and published ports of one service.
final class ServiceNetworks {
  /// Networks that each Engine has, and no swarm.
  static final List<String> ENGINES = List.of("host", "bridge", "none");

  private final ServiceReader reader;
  private final String stack;
  private final String name;
  private final ComposeNode service;
  private final ComposeNode deploy;
  private final ComposeNode file;

  ServiceNetworks(ServiceReader reader) {
    this.reader = reader;
    this.stack = reader.stack();
    this.name = reader.name();
    this.service = reader.service();
    this.deploy = reader.deploy();
    this.file = reader.project().tree();
  }

  /// The keys of the networks that the service is in.
  SortedSet<String> networks() {
    if (!hostMode().isEmpty()) {
      return new TreeSet<>(List.of(hostMode()));
    }
    var networks = new TreeSet<>(service.fields("networks").keySet());
    return networks.isEmpty() ? new TreeSet<>(List.of("default")) : networks;
  }

  /// `host` or `none`, when the service is in a network of its node only.
  String hostMode() {
    var mode = service.text("network_mode");
    boolean isOnlyMode = !service.isSet("networks") && !service.isSet("ports");
    return isOnlyMode && (mode.equals("host") || mode.equals("none")) ? mode : "";
  }

  Value attachments(SortedSet<String> wanted) {
    var attachments = new ArrayList<Value>();
    for (var network : networks()) {
      var use =
          service.fields("networks").getOrDefault(network, ComposeNode.text("", service.place()));
      var target = hostMode().isEmpty() ? scoped(stack, file, "networks", network) : network;
      var aliases = new ArrayList<>(use.texts("aliases"));
      if (!ENGINES.contains(target)) {
        aliases.addAll(wanted);
        var container = service.text("container_name");
        if (!container.isEmpty()) {
          aliases.add(container);
        }
        aliases.removeIf(name::equals);
        aliases.add(name);
      }
      attachments.add(
          ServiceParts.network(
              target, aliases.stream().distinct().toList(), texts(use, "driver_opts")));
    }
    attachments.sort(Comparator.comparing(each -> each.get("Target").text()));
    return new Value.Items(attachments);
  }

  Value endpoint() {
    var given = new ArrayList<PortSpec>();
    for (var port : service.items("ports")) {
      given.add(
          new PortSpec(
              (int) texts(port, "target").number(),
              (int) texts(port, "published").number(),
              port.text("protocol"),
              port.text("mode"),
              Value.noFields(),
              PortSpec.hostIps(port.text("host_ip"), port.text("mode"))));
    }
    for (var warning : PortSpec.widened(given)) {
      reader.faults().warn(reader.place("ports"), reader.path("ports"), warning);
    }
    var ports = new ArrayList<>(PortSpec.merged(given).stream().map(PortSpec::toValue).toList());
    // Docker's client 28 keeps the order of ports that are published alike.
    ports.sort(Comparator.comparingLong(port -> port.get("PublishedPort").number()));
    return new Document()
        .with("Mode", deploy.text("endpoint_mode"))
        .with("Ports", new Value.Items(ports))
        .value();
  }
}
