package skep.shell.bootstrap;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts.MemberStanding.Lapse;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.plan.HostReport;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyRole;
import skep.view.StandbyText;

/// Makes the data of the side that `--keep` names outrank that of the other sides, before their
/// nodes return. The highest generation wins, so a promotion there would displace the kept data.
final class KeptVolumes {
  private KeptVolumes() {}

  /// Does nothing unless a host is marked as not kept.
  static void confirm(List<HostReport> hosts, Function<HostReport, RemoteHost> connection)
      throws HostException {
    var admin = new SwarmOverSsh();
    var rivals = new TreeMap<String, Long>();
    var kept = Optional.<HostReport>empty();
    for (var host : hosts) {
      var standing = host.member().map(SwarmMembership::standing).filter(it -> it.hasQuorum());
      if (standing.flatMap(it -> it.lapse()).equals(Optional.of(Lapse.NOT_KEPT))) {
        admin
            .volumes(connection.apply(host))
            .forEach(it -> rivals.merge(it.name(), generation(it), Math::max));
      } else if (standing.isPresent()) {
        kept = Optional.of(host);
      }
    }
    if (rivals.isEmpty() || kept.isEmpty()) {
      return;
    }
    var manager = connection.apply(kept.get());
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

  private static boolean isUsable(VolumeInfo volume, VolumeInfo.CopyInfo home) {
    return home.generation().isPresent() && !StandbyText.isLost(volume);
  }

  private static long generation(VolumeInfo volume) {
    return volume.copies().stream().flatMap(it -> it.generation().stream()).reduce(0L, Math::max);
  }
}
