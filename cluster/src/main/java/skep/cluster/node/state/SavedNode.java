package skep.cluster.node.state;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.cluster.api.Admission.JoinResponse;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.HostPort;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.text.Failures;

/// Notes that a node of a swarm needs to start again, beside its certificate: `node.json` in the
/// state directory. Holds no secret.
///
/// @param listen `host:port` of the swarm port
/// @param advertise `host:port` that others dial
/// @param managers `host:port` of the last known managers
/// @param raftId this manager's id in the group; empty on a worker, and on a manager that has its
///   node's id for one
/// @param founders raft ids the manager group began with; empty on a worker
/// @param raftPeers `host:port` of the raft transport of each last known manager, by raft id
/// @param dataPath address that overlay networks use; empty: the advertised one
/// @param interfaces name of the interface by address, as last seen, for the interfaces that this
///   node uses; see {@link skep.cluster.node.AddressChange}
@Json
@RecordBuilder
public record SavedNode(
    @Json.Property("Listen") String listen,
    @Json.Property("Advertise") String advertise,
    @Json.Property("Managers") List<String> managers,
    @Json.Property("RaftID") String raftId,
    @Json.Property("Founders") List<String> founders,
    @Json.Property("RaftPeers") SortedMap<String, String> raftPeers,
    @Json.Property("DataPath") String dataPath,
    @Json.Property("Interfaces") SortedMap<String, String> interfaces)
    implements SavedNodeBuilder.With {
  static final String FILE = "node.json";

  /// With overlay networks at the advertised address.
  public SavedNode(
      String listen,
      String advertise,
      List<String> managers,
      String raftId,
      List<String> founders,
      SortedMap<String, String> raftPeers) {
    this(listen, advertise, managers, raftId, founders, raftPeers, "", new TreeMap<>());
  }

  @Json.Creator
  public SavedNode {
    dataPath = Optional.ofNullable(dataPath).orElse("");
    raftId = Optional.ofNullable(raftId).orElse("");
    interfaces = Fields.map(interfaces);
    managers = List.copyOf(managers);
    founders = List.copyOf(founders);
    raftPeers = Collections.unmodifiableSortedMap(new TreeMap<>(raftPeers));
  }

  /// @throws IOException naming the file and what to do, when it is missing or damaged
  public static SavedNode load(Path directory) throws IOException {
    var file = directory.resolve(FILE);
    try {
      return ModelJson.read(SavedNode.class, Files.readAllBytes(file));
    } catch (IOException | IllegalArgumentException | NullPointerException e) {
      throw new IOException(
          "%s is missing or damaged (%s): restore it from a backup, or delete %s and join this node to the swarm again"
              .formatted(file, Failures.message(e), directory),
          e);
    }
  }

  /// Replaces the file so that a crash leaves the old one or this one.
  public void save(Path directory) throws IOException {
    AtomicFile.at(directory.resolve(FILE)).write(ModelJson.write(this));
  }

  /// The same node at other addresses, also where it lists itself as a manager.
  public SavedNode at(HostPort newListen, HostPort newAdvertise) {
    var own = newAdvertise.toString();
    var ownRaft = Addresses.raftAddress(advertiseAddress());
    var peers = new TreeMap<>(raftPeers);
    peers.replaceAll(
        (_, peer) -> peer.equals(ownRaft) ? Addresses.raftAddress(newAdvertise) : peer);
    var known =
        managers.stream().map(each -> isManager() && each.equals(advertise) ? own : each).toList();
    return with()
        .listen(newListen.toString())
        .advertise(own)
        .managers(known)
        .raftPeers(peers)
        .build();
  }

  /// Whether the advertised address was never seen on this host.
  public boolean isBehindNat() {
    var host = advertiseAddress().host();
    return !interfaces.containsKey(host)
        && !Addresses.isLoopback(host)
        && !Addresses.isLoopback(listenAddress().host());
  }

  /// Where this manager dials itself. A NAT need not lead a host back to itself.
  public String selfAddress() {
    if (!isBehindNat()) {
      return advertise;
    }
    return listenAddress().isAny() ? "127.0.0.1:" + listenAddress().port() : listen;
  }

  /// The notes of a swarm's only manager.
  public static SavedNode alone(
      String listen, HostPort advertise, String raftId, List<String> founders) {
    var peers = new TreeMap<String, String>();
    peers.put(raftId, Addresses.raftAddress(advertise));
    var own = advertise.toString();
    return new SavedNode(listen, own, List.of(own), raftId, founders, peers);
  }

  /// The same node as the manager it is to be from now on.
  public SavedNode asManager(JoinResponse response) {
    return withManagers(response.managers())
        .withRaftId(response.raftId())
        .withFounders(response.founders())
        .withRaftPeers(response.raftPeers());
  }

  /// The same node without a part in the manager group.
  public SavedNode asWorker() {
    return with().raftId("").founders(List.of()).raftPeers(new TreeMap<>()).build();
  }

  /// Whether this node has a part in the manager group, and so a log.
  public boolean isManager() {
    return !founders.isEmpty();
  }

  /// This manager's id in the group.
  public String raftIdOf(String nodeId) {
    return raftId.isEmpty() ? nodeId : raftId;
  }

  /// A manager's own agent asks itself first.
  public List<String> managersForAgent() {
    return founders.isEmpty()
        ? managers
        : Stream.concat(Stream.of(advertise), managers.stream()).distinct().toList();
  }

  /// Known addresses on the network that carries the overlay networks.
  public List<String> underlayAddresses() {
    return dataPath.isEmpty()
        ? managersForAgent().stream()
            .map(manager -> HostPort.parse(manager, Addresses.SWARM_PORT).host())
            .toList()
        : List.of(dataPath);
  }

  public HostPort listenAddress() {
    return HostPort.parse(listen, Addresses.SWARM_PORT);
  }

  public HostPort advertiseAddress() {
    return HostPort.parse(advertise, Addresses.SWARM_PORT);
  }
}
