package skep.cluster.api;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.ca.SignedText;
import skep.core.dispatch.HostRule.PeerHost;
import skep.core.requests.ControlException;
import skep.model.Feature;
import skep.model.Fields;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;

/// Admission of nodes to the swarm, on managers. Never blocks; any thread may call it. Refusals are
/// {@link skep.core.requests.ControlException}s with Docker's text.
public interface Admission {

  /// PEM of the root certificates; public.
  String rootPem();

  /// Information for nodes without a valid certificate.
  ///
  /// @param nodeId empty: about no node
  Standing standing(String nodeId);

  /// Handles another manager's [Greeting], even if that manager was removed, and returns this
  /// manager's epoch.
  CompletableFuture<Epoch> greeted(SignedText greeting);

  /// Checks that a request with a node's certificate comes from that node's host.
  ///
  /// @param isRenewal whether it asks for a certificate, which can also move a manager's address
  /// @return the refusal; empty if the request may pass
  default Optional<ControlException> refusal(String nodeId, PeerHost peer, boolean isRenewal) {
    return Optional.empty();
  }

  /// Admits a new node in the role that its token determines. For a second node, it briefly blocks
  /// to test this host's WireGuard.
  ///
  /// @param client address of the host that joins; empty when unknown
  CompletableFuture<JoinResponse> join(JoinAsk ask, String client);

  /// Issues a new certificate for a member, in its current role; a promoted worker also gets its
  /// status in the manager group. Only the leader answers, after a majority has confirmed it: other
  /// managers refuse, because the connection's certificate identifies the node.
  ///
  /// @param nodeId from the node's current certificate
  CompletableFuture<JoinResponse> renew(String nodeId, RenewAsk ask);

  /// @param csrPem request for a key that never leaves its node
  /// @param advertiseAddr `host:port` where other nodes can dial this one
  /// @param lostRaftId raft id of a manager whose log is damaged. It must not vote under this id
  ///   again and needs another one. Empty otherwise. A leader of the first release ignores the
  ///   field and answers with the same id; then demoting and promoting the node has the same effect
  @Json
  record RenewAsk(
      @Json.Property("CSR") String csrPem,
      @Json.Property("AdvertiseAddr") String advertiseAddr,
      @Json.Property("LostRaftID") String lostRaftId) {
    public RenewAsk {
      csrPem = Fields.text(csrPem);
      advertiseAddr = Fields.text(advertiseAddr);
      lostRaftId = Fields.text(lostRaftId);
    }
  }

  /// @param time the manager's clock
  /// @param removed whether the node in question was removed from the swarm
  /// @param epoch the manager's epoch; absent unless the node was removed
  @Json
  record Standing(
      @Json.Property("Time") Instant time,
      @Json.Property("Removed") boolean removed,
      @Json.Property("Epoch") Optional<Epoch> epoch) {
    public Standing {
      epoch = Fields.option(epoch);
    }

    public static Standing of(ManagerAccess manager, String nodeId, Instant now) {
      return manager.state().isRemoved(nodeId)
          ? new Standing(now, true, Optional.of(manager.epoch()))
          : new Standing(now, false, Optional.empty());
    }
  }

  /// @param token a secret
  /// @param csrPem request for a key that never leaves its node
  /// @param advertiseAddr `host:port` where other nodes can dial the new one
  /// @param level the new node's {@link Feature} level
  /// @param hostId the same in each join of one host
  /// @param canEncrypt whether the host has WireGuard; absent from 0.10.0, whose hosts are admitted
  @Json
  record JoinAsk(
      @Json.Property("Token") String token,
      @Json.Property("CSR") String csrPem,
      @Json.Property("Availability") Optional<Availability> availability,
      @Json.Property("AdvertiseAddr") String advertiseAddr,
      @Json.Property("SkepLevel") int level,
      @Json.Property("SkepHostID") Optional<String> hostId,
      @Json.Property("SkepCanEncrypt") Optional<Boolean> canEncrypt) {

    public JoinAsk {
      token = Fields.text(token);
      csrPem = Fields.text(csrPem);
      availability = Fields.option(availability);
      hostId = Fields.option(hostId);
      canEncrypt = Fields.option(canEncrypt);
      advertiseAddr = Fields.text(advertiseAddr);
    }

    @Override
    public String toString() {
      return "JoinAsk[token=***, advertiseAddr=" + advertiseAddr + "]";
    }
  }

  /// @param chainPem the node's certificate, leaf first
  /// @param rootsPem the roots that it must trust
  /// @param managers `host:port` of every manager
  /// @param raftId a manager's id in the group; empty on a worker
  /// @param founders the group's first raft ids; for a new manager
  /// @param raftPeers `host:port` of every manager's raft transport, by raft id; for a new manager
  /// @param epoch of the swarm
  @Json
  record JoinResponse(
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Role") NodeRole role,
      @Json.Property("Chain") String chainPem,
      @Json.Property("Roots") String rootsPem,
      @Json.Property("Managers") List<String> managers,
      @Json.Property("RaftID") String raftId,
      @Json.Property("Founders") List<String> founders,
      @Json.Property("RaftPeers") SortedMap<String, String> raftPeers,
      @Json.Property("Epoch") Epoch epoch) {

    public JoinResponse {
      managers = List.copyOf(managers);
      founders = List.copyOf(founders);
      raftPeers = Collections.unmodifiableSortedMap(new TreeMap<>(raftPeers));
      epoch = Epoch.orFirst(epoch);
    }
  }
}
