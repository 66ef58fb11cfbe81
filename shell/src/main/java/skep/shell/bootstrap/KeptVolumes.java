package skep.shell.bootstrap;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts.MemberStanding;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.run.RunContext.WaitLimits;
import skep.common.UserError;
import skep.core.requests.KeptHomes;
import skep.protocol.OtherSide;
import skep.protocol.OtherSide.OtherCopy;

/// Tells the side that `--keep` names which copies of volumes the other sides have, before their
/// nodes return. Its leader then protects the kept data; see [KeptHomes].
final class KeptVolumes {
  private final SwarmOverSsh admin = new SwarmOverSsh();
  private final List<HostReport> hosts;
  private final Function<HostReport, RemoteHost> connection;

  KeptVolumes(List<HostReport> hosts, Function<HostReport, RemoteHost> connection) {
    this.hosts = hosts;
    this.connection = connection;
  }

  /// Changes nothing, and asks nothing unless a host is marked as not kept.
  ///
  /// @throws HostException if a side does not tell which data it has
  /// @throws UserError if the kept side refuses, as for data on a node that is down
  void check() throws HostException {
    send(/* isDry= */ true);
  }

  /// Checks again, and lets the leader raise the generations.
  void confirm() throws HostException {
    send(/* isDry= */ false);
  }

  /// Repeats the request while the kept side has no leader or waits for a node, as just after the
  /// start of its manager.
  private void send(boolean isDry) throws HostException {
    var kept = keptManager();
    var copies = kept.isEmpty() ? List.<OtherCopy>of() : otherCopies(standing(kept.get()).epoch());
    if (copies.isEmpty()) {
      return;
    }
    var returning =
        hosts.stream()
            .flatMap(host -> host.member().stream())
            .filter(member -> member.standing().lapse().isPresent())
            .map(SwarmMembership::node)
            .toList();
    var other = new OtherSide(copies, returning);
    WaitLimits.USUAL.await(
        "the side that you keep is ready",
        () -> {
          admin.keepHomes(connection.apply(kept.orElseThrow()), other, isDry);
          return Optional.empty();
        });
  }

  private Optional<HostReport> keptManager() {
    return hosts.stream()
        .filter(host -> host.member().filter(SwarmMembership::isManager).isPresent())
        .max(Comparator.comparing(host -> standing(host).hasQuorum()));
  }

  /// A manager knows the copies of its whole side as they were last reported, even without a
  /// leader. The hosts of another recovery are also asked for their own copies, because their
  /// managers may be off, or may have missed the last report.
  ///
  /// @param epoch number of the kept side's epoch
  private List<OtherCopy> otherCopies(long epoch) throws HostException {
    var others = SideChoice.notKept(hosts).toList();
    var copies = new ArrayList<OtherCopy>();
    var knownSides = new HashSet<String>();
    for (var host : others) {
      if (standing(host).hasLog() && admin.membership(connection.apply(host)).isManager()) {
        knownSides.add(standing(host).epochId());
        for (var volume : admin.volumes(connection.apply(host))) {
          for (var copy : volume.copies()) {
            copies.add(new OtherCopy(volume.name(), copy.nodeId(), copy.generation().orElse(0L)));
          }
        }
      }
    }
    for (var host : others) {
      if (standing(host).epoch() == epoch) {
        copies.addAll(ownCopies(host, knownSides.contains(standing(host).epochId())));
      }
    }
    return copies;
  }

  /// @param isSideKnown whether a manager has answered for this host, which may run 0.8.0
  private List<OtherCopy> ownCopies(HostReport host, boolean isSideKnown) throws HostException {
    var nodeId = host.member().orElseThrow().node();
    try {
      return admin.ownVolumes(connection.apply(host)).stream()
          .map(it -> new OtherCopy(it.name(), nodeId, it.generation()))
          .toList();
    } catch (HostException e) {
      if (isSideKnown) {
        return List.of();
      }
      throw new HostException(
          e.reason(),
          "cannot compare the volumes of %s with those that you keep: %s"
              .formatted(host.shownName(), e.text()),
          "repair that host, or start a manager of its side; then run this command again");
    }
  }

  private static MemberStanding standing(HostReport host) {
    return host.member().map(SwarmMembership::standing).orElse(MemberStanding.UNKNOWN);
  }
}
