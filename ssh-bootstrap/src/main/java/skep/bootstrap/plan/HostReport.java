package skep.bootstrap.plan;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.HostEntry;
import skep.model.SkepVersion;

/// A host of the inventory with everything that was found out about it.
///
/// @param connectMillis time that logging in took
/// @param key `known`, `NEW` or `pinned`; empty without a login
/// @param newKeys `host fingerprint` of each new key, including those of jump hosts
/// @param trouble reason why some or all facts are missing
/// @param shownName for people; see [skep.bootstrap.inventory.ShownNames]
/// @param nodes all nodes of its swarm; empty unless it is a manager that lists them
/// @param encryption of its swarm; empty unless it is a manager
@RecordBuilder
public record HostReport(
    HostEntry entry,
    long connectMillis,
    String key,
    List<String> newKeys,
    Optional<HostFacts> facts,
    Optional<Trouble> trouble,
    String shownName,
    List<ListedNode> nodes,
    Optional<SwarmEncryption> encryption)
    implements HostReportBuilder.With {

  public HostReport {
    newKeys = List.copyOf(newKeys);
    nodes = List.copyOf(nodes);
  }

  public HostReport(
      HostEntry entry,
      long connectMillis,
      String key,
      List<String> newKeys,
      Optional<HostFacts> facts,
      Optional<Trouble> trouble) {
    this(
        entry,
        connectMillis,
        key,
        newKeys,
        facts,
        trouble,
        entry.name(),
        List.of(),
        Optional.empty());
  }

  /// The shown name of the host that the inventory calls `name`.
  public static String shownName(List<HostReport> hosts, String name) {
    return hosts.stream()
        .filter(host -> host.name().equals(name))
        .map(HostReport::shownName)
        .findFirst()
        .orElse(name);
  }

  /// A node as a manager lists it.
  ///
  /// @param version that it ran when it last described itself
  public record ListedNode(
      String id, String hostname, boolean isManager, boolean isReady, SkepVersion version) {}

  /// @param isOn the swarm's setting
  /// @param hasPorts whether ports are encrypted even without that setting
  /// @param hasSwitched whether all traffic is encrypted now
  public record SwarmEncryption(boolean isOn, boolean hasPorts, boolean hasSwitched) {}

  /// @param fix what to do
  public record Trouble(HostException.Reason reason, String text, String fix) {
    public static Trouble of(HostException e) {
      return new Trouble(e.reason(), e.text(), e.hint());
    }
  }

  public static HostReport unseen(HostEntry entry, HostException why) {
    return new HostReport(entry, 0, "", List.of(), Optional.empty(), Optional.of(Trouble.of(why)));
  }

  public String name() {
    return entry.name();
  }

  /// What its daemon reports about swarm membership, even if that is `inactive`.
  public Optional<SwarmMembership> membership() {
    return facts.flatMap(known -> known.skep().membership());
  }

  /// Empty unless the host is known to be in a swarm.
  public Optional<SwarmMembership> member() {
    return membership().filter(SwarmMembership::isMember);
  }

  /// The files tell for a host whose daemon does not run, as right after a power cut.
  public boolean isInSwarm() {
    return membership()
        .map(SwarmMembership::isMember)
        .or(() -> facts.map(known -> known.skep().file("member").equals("yes")))
        .orElse(false);
  }

  /// Whether the host does not answer at all. A host that refuses the login or lacks something is
  /// not away.
  public boolean isAway() {
    return trouble
        .filter(why ->
            why.reason() == HostException.Reason.UNREACHABLE
                || why.reason() == HostException.Reason.TIMED_OUT)
        .isPresent();
  }
}
