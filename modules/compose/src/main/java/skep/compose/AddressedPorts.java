package skep.compose;

import java.util.List;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ComposeNode.Sequence;
import skep.spec.PortSpec;

/// Gives `mode: host` to the ports on one address of a host, such as `192.0.2.11:25:25`.
///
/// @param refusals collects what is wrong with them unless the project runs in place
record AddressedPorts(ComposeFaults refusals) {
  Mapping complete(String name, Mapping service) {
    var ports = service.items("ports");
    var bound =
        ports.stream().filter(port -> isBound(name, port)).map(AddressedPorts::key).toList();
    if (bound.isEmpty()) {
      return service;
    }
    // The entries for the other addresses of a port change too, so that they stay one port.
    var changed =
        ports.stream()
            .map(port ->
                port instanceof Mapping fields && bound.contains(key(port))
                    ? fields.with("mode", ComposeNode.text("host", port.place()))
                    : port)
            .toList();
    return service.with("ports", new Sequence(changed, service.get("ports").orElseThrow().place()));
  }

  private boolean isBound(String service, ComposeNode port) {
    try {
      var _ = PortSpec.hostIps(port.text("host_ip"), port.text("mode"));
      return false;
    } catch (IllegalArgumentException e) {
      var text = e.getMessage() + ", or run the project there with --in-place";
      refusals.fault(port.place(), "services." + service + ".ports", text);
      return true;
    }
  }

  private static List<String> key(ComposeNode port) {
    var protocol = port.has("protocol") ? port.text("protocol") : "tcp";
    return List.of(port.text("published"), port.text("target"), protocol);
  }
}
