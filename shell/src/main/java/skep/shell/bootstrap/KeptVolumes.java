package skep.shell.bootstrap;

import static java.util.stream.Collectors.joining;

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
import skep.bootstrap.plan.Deletions;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.run.RunContext.WaitLimits;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.Node.NodeState;
import skep.model.VolumeInfo.CopyInfo;
import skep.model.VolumeInfo.CopyRole;
import skep.model.VolumeInfo.VolumeState;

/// Makes the data of the side that `--keep` names outrank that of the other sides, before their
/// nodes return. The highest generation wins, so a promotion there would displace the kept data.
final class KeptVolumes {
  /// The states of a node that is neither ready nor down yet.
  private static final List<String> UNDECIDED =
      List.of(NodeState.UNKNOWN.wire(), NodeState.DISCONNECTED.wire());

  private final SwarmOverSsh admin = new SwarmOverSsh();
  private final List<HostReport> hosts;
  private final Function<HostReport, RemoteHost> connection;

  /// A copy of a volume as another side knows it.
  private record OtherCopy(String volume, String nodeId, long generation) {}

  /// Data of the kept side that a copy of another side would displace.
  ///
  /// @param behind the number of generations by which that copy is ahead
  private record Outranked(String volume, CopyInfo home, long behind) {}

  KeptVolumes(List<HostReport> hosts, Function<HostReport, RemoteHost> connection) {
    this.hosts = hosts;
    this.connection = connection;
  }

  /// Changes nothing, and asks nothing unless a host is marked as not kept.
  ///
  /// @throws HostException if a side does not tell which data it has
  /// @throws UserError if data that would be displaced is on a node that is down
  void check() throws HostException {
    var _ = compared();
  }

  /// Checks again, and raises the generations.
  void confirm() throws HostException {
    for (var data : compared()) {
      var manager = connection.apply(keptManager().orElseThrow());
      // Each choice raises the generation by at least one.
      for (long i = 0; i <= data.behind(); i++) {
        admin.chooseHome(manager, data.volume(), data.home().nodeId());
      }
    }
  }

  private List<Outranked> compared() throws HostException {
    var kept = keptManager();
    var others = kept.isEmpty() ? List.<OtherCopy>of() : otherCopies(standing(kept.get()).epoch());
    if (others.isEmpty()) {
      return List.of();
    }
    var manager = connection.apply(kept.orElseThrow());
    WaitLimits.USUAL.await("the side that you keep is ready", () -> obstacle(manager, others));
    var outranked = outranked(manager, others);
    requireUp(outranked);
    return outranked;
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

  /// Why the kept side cannot tell yet which data it has, as just after the start of its manager.
  private Optional<String> obstacle(RemoteHost manager, List<OtherCopy> others)
      throws HostException {
    if (!SwarmOverSsh.isWritable(manager)) {
      return Optional.of("it has no leader");
    }
    return outranked(manager, others).stream()
        .map(Outranked::home)
        .filter(home -> UNDECIDED.contains(home.nodeState()))
        .findFirst()
        .map(home -> "%s is %s".formatted(home.node(), home.nodeState()));
  }

  private List<Outranked> outranked(RemoteHost manager, List<OtherCopy> others)
      throws HostException {
    var outranked = new ArrayList<Outranked>();
    for (var volume : admin.volumes(manager)) {
      var homes = volume.copies(CopyRole.HOME);
      // One home never displaces another.
      long highest =
          others.stream()
              .filter(copy -> copy.volume().equals(volume.name()))
              .filter(copy -> homes.stream().noneMatch(it -> it.nodeId().equals(copy.nodeId())))
              .mapToLong(OtherCopy::generation)
              .reduce(0, Math::max);
      for (var home : homes) {
        long behind = highest - home.generation().orElse(highest);
        if (behind > 0 && volume.state() != VolumeState.MISSING && isOfKeptSide(home)) {
          outranked.add(new Outranked(volume.name(), home, behind));
        }
      }
    }
    return outranked;
  }

  /// The kept side has no data of its own on a node that it has removed, or that is about to
  /// return.
  private boolean isOfKeptSide(CopyInfo home) {
    boolean isReturning =
        isDown(home)
            && hosts.stream()
                .flatMap(host -> host.member().stream())
                .anyMatch(
                    it -> it.node().equals(home.nodeId()) && it.standing().lapse().isPresent());
    return !isReturning && !home.nodeState().equals(CopyInfo.REMOVED);
  }

  private static boolean isDown(CopyInfo home) {
    return home.nodeState().equals(NodeState.DOWN.wire());
  }

  private static void requireUp(List<Outranked> outranked) {
    var down = outranked.stream().filter(it -> isDown(it.home())).toList();
    if (!down.isEmpty()) {
      var nodes = down.stream().map(it -> it.home().node()).distinct().collect(joining(" "));
      throw new UserError(
          Exit.CONFLICT,
          "the other side's data would replace data on a node that is down: %s; no node was brought back"
              .formatted(
                  down.stream()
                      .map(it -> "volume %s on %s".formatted(it.volume(), it.home().node()))
                      .collect(joining(", "))),
          "start %1$s, or use the other side's data with `skep node rm --force %1$s` on the side that you keep%2$s; then run this command again"
              .formatted(nodes, Deletions.NODE));
    }
  }

  private static MemberStanding standing(HostReport host) {
    return host.member().map(SwarmMembership::standing).orElse(MemberStanding.UNKNOWN);
  }
}
