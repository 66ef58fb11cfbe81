package skep.protocol.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.Fields;
import skep.model.SharedHost;

/// What failures would cost: the output of `skep rehearse --format json`.
///
/// @param revision of the state that was copied
/// @param managers that have a vote
/// @param reachableManagers those of them that answer now
/// @param downNodes names of the nodes that are Down already
/// @param shortAlready services that lack replicas without any failure
/// @param named the one failure or drain that was asked for; then the three lists are empty
/// @param sharedHosts services whose replicas could be spread
@Json
public record RehearsalReport(
    @Json.Property("Revision") long revision,
    @Json.Property("Managers") int managers,
    @Json.Property("ReachableManagers") int reachableManagers,
    @Json.Property("DownNodes") List<String> downNodes,
    @Json.Property("ShortAlready") List<ShortService> shortAlready,
    @Json.Property("Hosts") List<FailureVerdict> hosts,
    @Json.Property("Pairs") List<FailureVerdict> pairs,
    @Json.Property("Labels") List<FailureVerdict> labels,
    @Json.Property("Named") Optional<FailureVerdict> named,
    @Json.Property("SharedHosts") List<SharedHost> sharedHosts) {

  public RehearsalReport {
    downNodes = Fields.list(downNodes);
    shortAlready = Fields.list(shortAlready);
    hosts = Fields.list(hosts);
    pairs = Fields.list(pairs);
    labels = Fields.list(labels);
    named = Fields.option(named);
    sharedHosts = Fields.list(sharedHosts);
  }

  /// All verdicts of the report.
  public Stream<FailureVerdict> verdicts() {
    return Stream.concat(Stream.of(hosts, pairs, labels).flatMap(List::stream), named.stream());
  }

  /// The cost of losing some nodes at once.
  ///
  /// @param nodes their names
  /// @param label `rack=r1` if the nodes were chosen by it; otherwise empty
  /// @param isDrain whether the nodes are only drained, so that they keep their votes and data
  /// @param services those with fewer tasks than before
  /// @param volumes those whose home is lost
  /// @param perNodeVolumes the lost nodes' own copies
  /// @param bindMounts writable ones on the lost nodes
  /// @param images pushed images that no other node has
  /// @param moves tasks that start elsewhere; only in a named verdict
  /// @param clusters those with fewer healthy members than before, as `STACK/NAME`; their services
  ///   are not among `services`
  @Json
  public record FailureVerdict(
      @Json.Property("Nodes") List<String> nodes,
      @Json.Property("Label") String label,
      @Json.Property("Drain") boolean isDrain,
      @Json.Property("ManagersLeft") int managersLeft,
      @Json.Property("QuorumHolds") boolean quorumHolds,
      @Json.Property("Services") List<ShortService> services,
      @Json.Property("Volumes") List<LostVolume> volumes,
      @Json.Property("PerNodeVolumes") List<LostData> perNodeVolumes,
      @Json.Property("BindMounts") List<LostData> bindMounts,
      @Json.Property("Images") List<LostImage> images,
      @Json.Property("Moves") List<MovedTask> moves,
      @Json.Property("Clusters") List<ShortService> clusters) {

    public FailureVerdict {
      nodes = Fields.list(nodes);
      label = Fields.text(label);
      services = Fields.list(services);
      volumes = Fields.list(volumes);
      perNodeVolumes = Fields.list(perNodeVolumes);
      bindMounts = Fields.list(bindMounts);
      images = Fields.list(images);
      moves = Fields.list(moves);
      clusters = Fields.list(clusters);
    }
  }

  /// A service that has fewer tasks than it should.
  ///
  /// @param running tasks that run or will; 0: the service is down
  /// @param atBest more than `running` if the order in which the hosts are noticed matters
  /// @param before running tasks without the failure
  /// @param wanted its replicas
  @Json
  public record ShortService(
      @Json.Property("Name") String name,
      @Json.Property("Running") long running,
      @Json.Property("AtBest") long atBest,
      @Json.Property("Before") long before,
      @Json.Property("Wanted") long wanted,
      @Json.Property("Reason") String reason) {}

  /// A volume whose home is a lost node.
  ///
  /// @param services names of those that mount it
  /// @param standby its standby copy, unless that is on a lost or Down node
  /// @param backup its newest backup that is not on such a node
  @Json
  public record LostVolume(
      @Json.Property("Name") String name,
      @Json.Property("Node") String node,
      @Json.Property("Services") List<String> services,
      @Json.Property("Standby") Optional<SurvivingCopy> standby,
      @Json.Property("Backup") Optional<SurvivingCopy> backup) {

    public LostVolume {
      services = Fields.list(services);
      standby = Fields.option(standby);
      backup = Fields.option(backup);
    }

    /// Whether only the writes since a standby copy or backup are lost.
    public boolean hasFallback() {
      return standby.isPresent() || backup.isPresent();
    }
  }

  /// An earlier state of a lost volume.
  ///
  /// @param node name of the node that has it; empty if it is outside the swarm
  @Json
  public record SurvivingCopy(
      @Json.Property("Node") String node, @Json.Property("AgeSeconds") long ageSeconds) {}

  /// Data that a service wrote on a lost node, and that has no home.
  ///
  /// @param source name of a volume, or path on the host
  @Json
  public record LostData(
      @Json.Property("Source") String source,
      @Json.Property("Node") String node,
      @Json.Property("Service") String service) {}

  /// A pushed image whose copies are all on lost nodes.
  ///
  /// @param services names of those that run it
  @Json
  public record LostImage(
      @Json.Property("Name") String name,
      @Json.Property("Platform") String platform,
      @Json.Property("Services") List<String> services) {

    public LostImage {
      services = Fields.list(services);
    }
  }

  /// A slot whose task is replaced on another node.
  @Json
  public record MovedTask(
      @Json.Property("Service") String service,
      @Json.Property("Slot") int slot,
      @Json.Property("Node") String node) {}
}
