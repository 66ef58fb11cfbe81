package skep.bootstrap.run;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.PortScripts;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.plan.Addressing;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.plan.Preflight.PortTry;

/// Tries a manager's other addresses from each new host that does not reach the advertised one.
/// Success shows that the cause is the address, and not a firewall.
///
/// @param reports of the hosts that have facts and a login
/// @param sshNames by host, the name or address that SSH connected to
record Detours(
    Inventory.Network network,
    List<HostReport> reports,
    Map<String, ? extends RemoteHost> hosts,
    Map<String, String> sshNames) {

  /// The same tries, each with the address at which its closed swarm port is open.
  List<PortTry> addTo(List<PortTry> tries) throws HostException {
    return HostProber.each(
        tries.stream().<Callable<PortTry>>map(one -> () -> one.withOpenAt(openAt(one))).toList());
  }

  private Optional<String> openAt(PortTry one) {
    var from = report(one.from()).facts().orElseThrow();
    var to = report(one.to());
    var member = to.facts().orElseThrow();
    if (one.isOpen()
        || one.purpose() != PortTry.Purpose.SWARM
        || from.isMember()
        || !member.isMember()) {
      return Optional.empty();
    }
    // In separate networks both hosts may have the same private address.
    var own = from.addresses().stream().map(HostFacts.Address::address).toList();
    var ssh = Optional.ofNullable(sshNames.get(one.to())).flatMap(AddressProber::resolve);
    var others =
        Addressing.alternatives(member, Addressing.of(to.entry(), member, network), ssh).stream()
            .filter(address -> !own.contains(address))
            .toList();
    return others.isEmpty() ? Optional.empty() : firstOpen(one.from(), others, one.port());
  }

  private Optional<String> firstOpen(String from, List<String> addresses, int port) {
    var script = PortScripts.connect(addresses.stream().map(one -> one + ":" + port).toList());
    try {
      var reached = PortScripts.reached(Objects.requireNonNull(hosts.get(from)).run(script).out());
      return addresses.stream()
          .filter(address -> reached.get(address + ":" + port) == PortScripts.Reach.OK)
          .findFirst();
    } catch (HostException _) {
      return Optional.empty(); // The next operation on the host reports that it is gone.
    }
  }

  private HostReport report(String name) {
    return reports.stream().filter(report -> report.name().equals(name)).findFirst().orElseThrow();
  }
}
