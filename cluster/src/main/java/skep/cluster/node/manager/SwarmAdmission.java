package skep.cluster.node.manager;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import skep.cluster.api.Admission;
import skep.cluster.api.Greeting;
import skep.cluster.api.http.JoinClient;
import skep.cluster.ca.Issuer;
import skep.cluster.ca.JoinToken;
import skep.cluster.ca.NodeCertificate;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.ca.RandomIds;
import skep.cluster.ca.RootCa;
import skep.cluster.ca.SignedText;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.HostPort;
import skep.core.dispatch.HostRule;
import skep.core.dispatch.HostRule.PeerHost;
import skep.core.dispatch.HostRule.Presence;
import skep.core.dispatch.VersionRule;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.core.store.ClusterState;
import skep.ingress.pem.CaException;
import skep.model.Cluster;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeSpec;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeBuilder;
import skep.model.NodeDescription;
import skep.model.RootKey;
import skep.model.TunnelUse;
import skep.protocol.model.Epoch;
import skep.text.Hashes;

/// The door of the swarm: checks tokens, signs certificates, writes the new node's row. The leader
/// decides; another manager hands the request on to it.
public final class SwarmAdmission implements Admission {
  private static final int SUBMIT_SECONDS = 10;
  private static final SecureRandom RANDOM = new SecureRandom();

  /// A TLS handshake between two slow managers takes many seconds.
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(15);

  private final ManagerRuntime manager;
  private final SwarmTls tls;
  private final BooleanSupplier canEncrypt;

  SwarmAdmission(ManagerRuntime manager, SwarmTls tls, BooleanSupplier canEncrypt) {
    this.canEncrypt = canEncrypt;
    this.manager = manager;
    this.tls = tls;
  }

  @Override
  public String rootPem() {
    return rootKey(manager.state()).rootsPem();
  }

  @Override
  public Standing standing(String nodeId) {
    return Standing.of(manager, nodeId, InstantSource.system().instant());
  }

  @Override
  public CompletableFuture<Epoch> greeted(SignedText greeting) {
    var author =
        greeting
            .author(tls.identity(), InstantSource.system().instant())
            .filter(peer -> peer.role() == NodeRole.MANAGER)
            .orElseThrow(() ->
                new ControlException(Kind.UNAUTHENTICATED, "a manager's signature is needed"));
    return manager
        .reports()
        .epochs()
        .greeted(author.nodeId(), ModelJson.read(Greeting.class, greeting.text()));
  }

  /// The leader has recorded where a node's session comes from. Other managers may see the node at
  /// another address, and so may the leader if a NAT has several. There, an undecided peer passes:
  /// it gets no grant and no call without a session.
  @Override
  public Optional<ControlException> refusal(String nodeId, PeerHost peer, boolean isRenewal) {
    var node = manager.state().node(nodeId).orElse(null);
    if (node == null) {
      return Optional.empty();
    }
    var verdict = HostRule.verdict(node, Presence.of(node), peer);
    boolean isRefused =
        switch (verdict) {
          case ACCEPT -> false;
          case UNDECIDED ->
              isRenewal || (manager.group().isLeader() && !HostRule.isBehindNat(node));
          case COPY -> true;
        };
    return isRefused
        ? Optional.of(new ControlException(Kind.FORBIDDEN, HostRule.refusal(node, verdict)))
        : Optional.empty();
  }

  @Override
  public CompletableFuture<JoinResponse> join(JoinAsk ask, String client) {
    var tooOld = VersionRule.joinRefusal(ask.level());
    if (tooOld.isPresent()) {
      return CompletableFuture.failedFuture(new ControlException(Kind.INVALID, tooOld.get()));
    }
    if (!manager.group().isLeader()) {
      return atLeader(leader -> leader.joinFor(client, leaderAddress(), ask));
    }
    try {
      var cluster = cluster(manager.state());
      var role = role(cluster, ask.token());
      requireEncryption(cluster, ask);
      var nodeId = new RandomIds(RANDOM).get();
      var certificate = sign(ask.csrPem(), new PeerIdentity(nodeId, role, cluster.id()));
      // The hash has a fixed size, whatever the host has sent.
      var node = row(nodeId, role, ask).withHostId(ask.hostId().map(Hashes::sha256Hex));
      var raftId = node.managerStatus().map(ManagerStatus::raftId).orElse("");
      return manager
          .submit("join-" + nodeId, new ControlRequest.AddNode(node))
          .orTimeout(SUBMIT_SECONDS, TimeUnit.SECONDS)
          .thenApply(_ -> answer(nodeId, raftId, certificate));
    } catch (CaException e) {
      return CompletableFuture.failedFuture(
          ControlException.invalid(String.valueOf(e.getMessage())));
    } catch (ControlException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /// A swarm of one node has needed no WireGuard so far, and that node is this leader.
  private void requireEncryption(Cluster cluster, JoinAsk ask) {
    if (!cluster.tunnelUse().includes(TunnelUse.PORTS)
        || !cluster.spec().wantedTunnelUse().includes(TunnelUse.PORTS)) {
      return;
    }
    if (!ask.canEncrypt().orElse(true)) {
      throw withoutWireGuard(cluster, "the joining host");
    }
    var nodes = manager.state().nodes().values();
    if (nodes.size() == 1 && !canEncrypt.getAsBoolean()) {
      throw withoutWireGuard(cluster, "its only node " + nodes.iterator().next().hostname());
    }
  }

  private static ControlException withoutWireGuard(Cluster cluster, String host) {
    var ports = cluster.spec().encryptPorts().orElse(false) ? " --encrypt-ports=false" : "";
    return new ControlException(
        Kind.INVALID,
        ("the swarm encrypts traffic between its nodes, but %s has no WireGuard: install the package wireguard-tools there, and wireguard-go if its kernel lacks the module, "
                + "or run `skep swarm update --encrypt=false%s` on a manager")
            .formatted(host, ports));
  }

  @Override
  public CompletableFuture<JoinResponse> renew(String nodeId, RenewAsk ask) {
    if (!manager.group().isLeader()) {
      // Not forwarded: the leader would see this manager's certificate and sign for this manager.
      return CompletableFuture.failedFuture(ControlException.noLeader());
    }
    return manager
        .readBarrier()
        .thenCompose(state -> appointed(member(state, nodeId), ask))
        .orTimeout(SUBMIT_SECONDS, TimeUnit.SECONDS)
        .thenApply(raftId -> renewed(nodeId, raftId, ask.csrPem()));
  }

  /// The node's raft id. A worker that was promoted gets one of its own each time: what an earlier
  /// one promised to the group must not be held against it.
  private CompletableFuture<String> appointed(Node node, RenewAsk ask) {
    var known = node.managerStatus().map(ManagerStatus::raftId);
    if (known.filter(ask.lostRaftId()::equals).isPresent()) {
      return manager
          .submit(
              "retire-" + ask.lostRaftId(),
              new ControlRequest.RetireManager(node.id(), ask.lostRaftId()))
          .thenApply(_ -> ask.lostRaftId());
    }
    if (!ask.advertiseAddr().isEmpty()
        && node.managerStatus()
            .filter(own -> !own.addr().equals(ask.advertiseAddr()))
            .isPresent()) {
      var moved = managerStatus(known.orElseThrow(), Addresses.dialable(ask.advertiseAddr()));
      return manager.submit(
          "move-" + new RandomIds(RANDOM).get(), new ControlRequest.MoveManager(node.id(), moved));
    }
    if (known.isPresent() || node.spec().role() == NodeRole.WORKER) {
      return CompletableFuture.completedFuture(known.orElse(""));
    }
    var raftId = new RandomIds(RANDOM).get();
    var status = managerStatus(raftId, Addresses.dialable(ask.advertiseAddr()));
    return manager.submit(
        "appoint-" + raftId, new ControlRequest.AppointManager(node.id(), status));
  }

  private JoinResponse renewed(String nodeId, String raftId, String csrPem) {
    try {
      var cluster = cluster(manager.state());
      var role = raftId.isEmpty() ? NodeRole.WORKER : NodeRole.MANAGER;
      return answer(nodeId, raftId, sign(csrPem, new PeerIdentity(nodeId, role, cluster.id())));
    } catch (CaException e) {
      throw ControlException.invalid(String.valueOf(e.getMessage()));
    }
  }

  private static Node member(ClusterState state, String nodeId) {
    return state
        .node(nodeId)
        .orElseThrow(() -> new ControlException(Kind.FORBIDDEN, "node " + nodeId + " was removed"));
  }

  /// @throws ControlException while this manager has not learnt of the swarm's root
  private static RootKey rootKey(ClusterState state) {
    return state
        .rootKey()
        .orElseThrow(() ->
            new ControlException(
                Kind.NOT_IN_SWARM, "this manager is still catching up, try again soon"));
  }

  /// The root that join tokens pin. During a rotation it is still the old one.
  public static RootCa rootCa(ClusterState state) {
    var key = rootKey(state);
    try {
      return RootCa.fromPem(key.certificatePem(), key.keyPem());
    } catch (CaException e) {
      throw new IllegalStateException("the swarm's own root cannot be read", e);
    }
  }

  private static Cluster cluster(ClusterState state) {
    return state
        .cluster()
        .orElseThrow(() -> new ControlException(Kind.NOT_IN_SWARM, "this swarm is being formed"));
  }

  private static NodeRole role(Cluster cluster, String given) throws CaException {
    var tokens =
        cluster
            .joinTokens()
            .orElseThrow(() -> new ControlException(Kind.NOT_IN_SWARM, "this swarm has no tokens"));
    return JoinToken.parse(given)
        .roleAmong(JoinToken.parse(tokens.worker()), JoinToken.parse(tokens.manager()));
  }

  private NodeCertificate sign(String csrPem, PeerIdentity subject) throws CaException {
    var expiry = cluster(manager.state()).spec().caConfig().expiry();
    return Issuer.of(rootKey(manager.state()))
        .sign(csrPem, subject, expiry, InstantSource.system().instant(), RANDOM);
  }

  private static Node row(String nodeId, NodeRole role, JoinAsk ask) {
    var now = InstantSource.system().instant();
    var advertise = Addresses.dialable(ask.advertiseAddr());
    return NodeBuilder.builder()
        .id(nodeId)
        .createdAt(now)
        .updatedAt(now)
        .spec(
            new NodeSpec("", new TreeMap<>(), role, ask.availability().orElse(Availability.ACTIVE)))
        .description(NodeDescription.ofLevel(ask.level()))
        .status(new NodeStatus(NodeState.UNKNOWN, "", advertise.host()))
        .managerStatus(
            role == NodeRole.MANAGER
                ? Optional.of(managerStatus(new RandomIds(RANDOM).get(), advertise))
                : Optional.empty())
        .build();
  }

  public static ManagerStatus managerStatus(String raftId, HostPort advertise) {
    return ManagerStatus.of(advertise.toString(), raftId, Addresses.raftAddress(advertise));
  }

  private JoinResponse answer(String nodeId, String raftId, NodeCertificate certificate) {
    var managers = new TreeMap<String, ManagerStatus>();
    for (var node : manager.state().nodes().values()) {
      node.managerStatus().ifPresent(status -> managers.put(status.raftId(), status));
    }
    var raftPeers = new TreeMap<String, String>();
    managers.forEach((id, status) -> raftPeers.put(id, status.raftAddr()));
    return new JoinResponse(
        nodeId,
        raftId.isEmpty() ? NodeRole.WORKER : NodeRole.MANAGER,
        certificate.chainPem(),
        certificate.rootsPem(),
        managers.values().stream().map(ManagerStatus::addr).toList(),
        raftId,
        manager.founders(),
        raftPeers,
        manager.epoch());
  }

  private String leaderAddress() {
    return manager
        .group()
        .leader()
        .flatMap(id ->
            manager.state().nodes().values().stream()
                .flatMap(node -> node.managerStatus().stream())
                .filter(status -> status.raftId().equals(id))
                .map(ManagerStatus::addr)
                .findFirst())
        .orElseThrow(ControlException::noLeader);
  }

  private CompletableFuture<JoinResponse> atLeader(
      Function<JoinClient, CompletableFuture<JoinResponse>> ask) {
    var client = new JoinClient(tls.mutual(Set.of(NodeRole.MANAGER)), CONNECT_TIMEOUT);
    try {
      return ask.apply(client).whenComplete((_, _) -> Thread.startVirtualThread(client::close));
    } catch (ControlException e) {
      client.close();
      return CompletableFuture.failedFuture(e);
    }
  }
}
