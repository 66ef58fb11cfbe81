package skep.shell.bootstrap;

import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts.MemberStanding;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.plan.LeftBehind;

/// The part of `bootstrap apply` that needs no SSH, for daemons in this process.
public record LocalHosts(List<String> names, Function<String, Path> sockets) {

  /// Brings back the hosts that `apply --keep` would.
  public void apply(String keep) throws HostException {
    apply(keep, "");
  }

  /// @param starting the manager that preflight sees before its election
  public void apply(String keep, String starting) throws HostException {
    var admin = new SwarmOverSsh();
    var reports = new ArrayList<HostReport>();
    for (var name : names) {
      var member = admin.membership(host(name));
      reports.add(report(name, name.equals(starting) ? withoutLeader(member) : member));
    }
    var marked = LeftBehind.marked(reports, SideChoice.kept(reports, keep));
    var volumes = new KeptVolumes(marked, report -> host(report.name()));
    volumes.check();
    volumes.confirm();
    for (var report : marked) {
      if (report.member().orElseThrow().standing().lapse().isPresent()) {
        admin.rejoin(host(report.name()), host(keep));
      }
    }
  }

  private static SwarmMembership withoutLeader(SwarmMembership member) {
    var own = member.standing();
    return new SwarmMembership(
        member.state(),
        member.node(),
        member.swarm(),
        member.isManager(),
        member.version(),
        member.error(),
        member.labels(),
        member.address(),
        member.pool(),
        new MemberStanding(own.epoch(), own.epochId(), own.hasLog(), false, own.lapse()));
  }

  /// The ids of the nodes that vote, as bootstrap sees them at this manager.
  public List<String> voting(String manager) {
    try {
      return new SwarmOverSsh().health(host(manager)).voting();
    } catch (HostException e) {
      throw new AssertionError(e);
    }
  }

  static HostReport report(String name, SwarmMembership member) throws HostException {
    var facts =
        FactsScript.read("uid=0\nsudo=root\nkernel=Linux\nend=yes\n", Instant.EPOCH, Instant.EPOCH);
    var entry =
        new HostEntry(
            name, name, Role.MANAGER, HostEntry.Login.BY_CONFIGURATION, "", "", new TreeMap<>());
    return new HostReport(
        entry, 1, "known", List.of(), Optional.of(facts.withMembership(member)), Optional.empty());
  }

  private RemoteHost host(String name) {
    return new SwarmOverSshTest.ApiOnlyHost(UnixDomainSocketAddress.of(sockets.apply(name)));
  }
}
