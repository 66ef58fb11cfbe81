package skep.shell.bootstrap;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts.MemberStanding.Lapse;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.run.RunContext.WaitLimits;
import skep.model.Node.NodeState;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyRole;
import skep.view.StandbyText;

/// Makes the data of the side that `--keep` names outrank that of the other sides, before their
/// nodes return. The highest generation wins, so a promotion there would displace the kept data.
final class KeptVolumes {
  /// The states of a node that is neither ready nor down yet.
  private static final List<String> UNDECIDED =
      List.of(NodeState.UNKNOWN.wire(), NodeState.DISCONNECTED.wire());

  private KeptVolumes() {}

  /// Does nothing unless a host is marked as not kept.
  ///
  /// @throws HostException if the kept side does not get a leader
  static void confirm(List<HostReport> hosts, Function<HostReport, RemoteHost> connection)
      throws HostException {
    var admin = new SwarmOverSsh();
    var rivals = new TreeMap<String, Long>();
    for (var host : hosts) {
      // A manager without a leader still knows what its side has written.
      if (isRival(host) && admin.membership(connection.apply(host)).isManager()) {
        admin
            .volumes(connection.apply(host))
            .forEach(it -> rivals.merge(it.name(), generation(it), Math::max));
      }
    }
    var kept =
        hosts.stream()
            .filter(host -> host.member().filter(SwarmMembership::isManager).isPresent())
            .max(Comparator.comparing(host -> host.member().orElseThrow().standing().hasQuorum()));
    if (rivals.isEmpty() || kept.isEmpty()) {
      return;
    }
    var manager = connection.apply(kept.get());
    WaitLimits.USUAL.await(
        "the side that you keep is ready", () -> obstacle(admin, manager, rivals));
    for (var volume : admin.volumes(manager)) {
      var homes = volume.copies(CopyRole.HOME);
      long behind = rivals.getOrDefault(volume.name(), 0L) - generation(volume);
      // Data that the kept side cannot use, such as that on a node of another side, is not its own.
      if (behind > 0 && homes.size() == 1 && isUsable(volume, homes.getFirst())) {
        // Each choice raises the generation by at least one.
        for (long i = 0; i <= behind; i++) {
          admin.chooseHome(manager, volume.name(), homes.getFirst().nodeId());
        }
      }
    }
  }

  private static boolean isRival(HostReport host) {
    return host.member()
        .map(SwarmMembership::standing)
        .filter(it -> it.hasLog() && it.lapse().equals(Optional.of(Lapse.NOT_KEPT)))
        .isPresent();
  }

  /// Why the kept side cannot tell yet which data it has, as just after the start of its manager.
  private static Optional<String> obstacle(
      SwarmOverSsh admin, RemoteHost manager, Map<String, Long> rivals) throws HostException {
    if (!SwarmOverSsh.isWritable(manager)) {
      return Optional.of("it has no leader");
    }
    return admin.volumes(manager).stream()
        .filter(volume -> rivals.getOrDefault(volume.name(), 0L) > generation(volume))
        .flatMap(volume -> volume.copies(CopyRole.HOME).stream())
        .filter(home -> UNDECIDED.contains(home.nodeState()))
        .findFirst()
        .map(home -> "%s is %s".formatted(home.node(), home.nodeState()));
  }

  private static boolean isUsable(VolumeInfo volume, VolumeInfo.CopyInfo home) {
    return home.generation().isPresent() && !StandbyText.isLost(volume);
  }

  private static long generation(VolumeInfo volume) {
    return volume.copies().stream().flatMap(it -> it.generation().stream()).reduce(0L, Math::max);
  }
}
