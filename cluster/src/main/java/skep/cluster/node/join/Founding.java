package skep.cluster.node.join;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import skep.base.ProgressWait;
import skep.cluster.api.ManagerAccess;
import skep.cluster.ca.JoinToken;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.NodeKey;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.ca.RandomIds;
import skep.cluster.ca.RootCa;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.manager.SwarmAdmission;
import skep.cluster.node.state.SavedNode;
import skep.cluster.seal.UnlockKey;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.ingress.pem.CaException;
import skep.model.AddressPool;
import skep.model.Cluster;
import skep.model.Cluster.JoinTokens;
import skep.model.ClusterObject.Version;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.EncryptionConfig;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Feature;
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
import skep.protocol.SwarmRequests.InitRequest;
import skep.text.Failures;

/// First state of a new swarm, before any of it is running: root, first certificate, tokens, first
/// log entry.
///
/// @param saved the first manager's own notes
public record Founding(
    NodeIdentity identity, SavedNode saved, ControlRequest.InitCluster firstEntry) {
  private static final Duration LEADING_TIMEOUT = Duration.ofSeconds(20);
  private static final int CONNECT_TIMEOUT_MS = 3_000;

  public static final String WRONG_ADDRESS =
      "no swarm was made: this host does not reach itself at the address that other nodes are to dial";
  public static final String UNCONNECTED =
      "no swarm was made: this node did not connect to its own manager in time";

  /// @param minExpiry the shortest certificate validity that may be requested
  /// @throws ControlException when an address or a setting is invalid
  public static Founding of(InitRequest request, Addresses addresses, Duration minExpiry) {
    var listen = addresses.listen(request.listenAddr());
    var advertise = addresses.advertise(request.advertiseAddr(), listen);
    var given = request.spec().orElse(ClusterSpec.defaults());
    refuseCredentials(given);
    boolean isLocked = request.autoLockManagers() || given.encryption().autoLockManagers();
    var spec =
        given
            .withCaConfig(given.caConfig().withoutSigningRoot())
            .withEncryption(new EncryptionConfig(isLocked))
            .withWorkerAccess(Optional.of(given.workerAccess().orElse(WorkerAccess.NONE)));
    if (spec.caConfig().expiry().compareTo(minExpiry) < 0) {
      throw ControlException.invalid("minimum certificate expiry time is: 1h0m0s");
    }
    spec.raft()
        .problem()
        .or(spec::labelProblem)
        .ifPresent(problem -> {
          throw ControlException.invalid(problem);
        });
    var pool = AddressPool.initial(request.defaultAddrPool(), request.subnetSize());
    if (pool.problem().isPresent()) {
      throw ControlException.invalid(pool.problem().get());
    }
    checkDataPathPort(request.dataPathPort());
    var dataPath = addresses.dataPath(request.dataPathAddr());
    var random = new SecureRandom();
    var ids = new RandomIds(random);
    var now = InstantSource.system().instant();
    var clusterId = ids.get();
    var nodeId = ids.get();
    var root = RootCa.create(clusterId, now, random);
    var identity =
        identity(root, new PeerIdentity(nodeId, NodeRole.MANAGER, clusterId), spec, random);
    var raftId = ids.get();
    var status = SwarmAdmission.managerStatus(raftId, advertise);
    var saved =
        SavedNode.alone(listen.toString(), advertise, raftId, List.of(raftId))
            .withDataPath(dataPath);
    var cluster =
        new Cluster(
            clusterId,
            Version.NONE,
            now,
            now,
            spec,
            Optional.of(identity.tlsInfo()),
            false,
            Optional.of(
                new JoinTokens(
                    JoinToken.random(root.digest(), random).text(),
                    JoinToken.random(root.digest(), random).text())),
            pool.ranges(),
            pool.subnetSize(),
            request.dataPathPort(),
            Optional.of(spec.wantedTunnelUse()));
    var unlockKey = isLocked ? UnlockKey.random().text() : "";
    var key = RootKey.first(now, root.certificatePem(), root.keyPem(), unlockKey);
    var node =
        manager(nodeId, now, request.availability().orElse(Availability.ACTIVE), advertise, status);
    return new Founding(identity, saved, new ControlRequest.InitCluster(cluster, key, node));
  }

  /// @throws ControlException when it is not one of Docker's range; 0 is the default
  static void checkDataPathPort(int port) {
    if (port != 0 && (port < 1024 || port > 49_151)) {
      throw ControlException.invalid(
          "invalid data path port %d: must be between 1024 and 49151".formatted(port));
    }
  }

  /// Read-only clients see the spec, and only an update stores these credentials apart from it.
  private static void refuseCredentials(ClusterSpec spec) {
    if (spec.webhook().isPresent()
        || spec.acme().flatMap(ClusterSpec.AcmeConfig::externalAccount).isPresent()) {
      throw ControlException.invalid(
          "a webhook or an external account binding cannot be set at init; set it afterwards with"
              + " `skep swarm update`");
    }
  }

  /// The row of a swarm's only manager.
  static Node manager(
      String nodeId,
      Instant now,
      Availability availability,
      HostPort advertise,
      ManagerStatus status) {
    return NodeBuilder.builder()
        .id(nodeId)
        .createdAt(now)
        .updatedAt(now)
        .spec(new NodeSpec("", new TreeMap<>(), NodeRole.MANAGER, availability))
        .description(NodeDescription.ofLevel(Feature.LEVEL))
        .status(new NodeStatus(NodeState.UNKNOWN, "", advertise.host()))
        .managerStatus(Optional.of(status))
        .build();
  }

  /// A certificate for `self` that is signed on this host, without a leader.
  public static NodeIdentity identity(
      RootCa root, PeerIdentity self, ClusterSpec spec, SecureRandom random) {
    var key = NodeKey.generate(random);
    var now = InstantSource.system().instant();
    try {
      return NodeIdentity.of(
          key, root.sign(key.csrPem(random), self, spec.caConfig().expiry(), now, random));
    } catch (CaException e) {
      throw new IllegalStateException("a certificate made here is not valid", e);
    }
  }

  /// Waits until the new group of one leads itself, and makes the swarm exist.
  ///
  /// @throws IOException when that takes too long
  public void writeFirstEntry(ManagerAccess manager) throws IOException, InterruptedException {
    var wait = new ProgressWait(LEADING_TIMEOUT);
    do {
      var written = manager.submit("init-" + firstEntry.cluster().id(), firstEntry);
      try {
        wait.get(written);
        return;
      } catch (ExecutionException | TimeoutException e) {
        // A repeated request is written only once, because it keeps its id.
        if (!isTemporary(e.getCause() == null ? e : e.getCause())) {
          throw new IOException("the swarm could not be formed: " + Failures.message(e), e);
        }
      }
    } while (wait.pause());
    throw new IOException("the swarm could not be formed: its log was not written in time");
  }

  private static boolean isTemporary(Throwable failure) {
    return failure instanceof ControlException refusal
        ? refusal.kind() == Kind.NO_LEADER || refusal.kind() == Kind.OUTCOME_UNKNOWN
        : failure instanceof TimeoutException;
  }

  /// Explains why the first node has no session with its own manager, which must still listen. The
  /// kernel accepts a connection however slow the daemon is, so only a failed one blames the
  /// address.
  public String whyUnconnected() {
    var address = saved.advertiseAddress();
    try (var socket = new Socket()) {
      if (saved.listenAddress().isAny()) {
        socket.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_TIMEOUT_MS);
      }
      return UNCONNECTED;
    } catch (IOException e) {
      return "%s: %s (%s)".formatted(WRONG_ADDRESS, address, Failures.message(e));
    }
  }
}
