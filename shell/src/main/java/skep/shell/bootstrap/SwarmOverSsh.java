package skep.shell.bootstrap;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import skep.base.ProgressWait;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.HostFacts.MemberStanding;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.PoolSettings;
import skep.bootstrap.plan.BootstrapPlan;
import skep.bootstrap.plan.HostReport.ListedNode;
import skep.bootstrap.plan.HostReport.SwarmEncryption;
import skep.bootstrap.plan.Work;
import skep.bootstrap.run.RunContext.WaitLimits;
import skep.bootstrap.run.SwarmAdmin;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.SwarmStatus;
import skep.client.UnreachableException;
import skep.cluster.api.MemberState;
import skep.cluster.api.VolumeGeneration;
import skep.common.ApiRead;
import skep.common.ApiWrite;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.NodesApi;
import skep.common.SystemApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.VersionConflicts;
import skep.common.VolumesApi;
import skep.model.Cluster;
import skep.model.Cluster.JoinTokens;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.SkepVersion;
import skep.model.Task.TaskState;
import skep.model.TunnelUse;
import skep.protocol.OtherSide;
import skep.protocol.model.VolumeInfo;
import skep.shell.context.RemoteDaemon.ApiOverSsh;
import skep.shell.swarm.EncryptFlag;
import skep.text.JsonText;
import skep.text.Value;

/// The swarm of hosts that are reached over SSH, through their daemons' API. Tokens go from one
/// daemon to the other through it and are seen nowhere else.
final class SwarmOverSsh implements SwarmAdmin {
  /// An init or a join gets longer, because the daemon ends one that makes no progress.
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(2);

  /// On a slow host, a daemon that has just started needs long for its first responses.
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(45);

  private static ApiClient api(RemoteHost host) {
    return ApiOverSsh.client("its socket", host);
  }

  @Override
  public SwarmMembership membership(RemoteHost host) throws HostException {
    var info = ask(host, SystemApi.info().json());
    var self = SystemApi.membership().parse(JsonText.write(info));
    var version = ask(host, SystemApi.version()).version();
    var labels = new TreeMap<String, String>();
    if (!self.nodeId().isEmpty() && self.isActive()) {
      try {
        labels.putAll(ask(host, NodesApi.get(self.nodeId())).spec().labels());
      } catch (HostException _) {
        // without a quorum they are not known; then nothing is done either
      }
    }
    // The first release has no address pool, and the record would fill in the default one.
    var cluster = info.at("Swarm.Cluster");
    var member =
        self.localNodeState().equals("inactive")
            ? Optional.<MemberState>empty()
            : memberState(host);
    var membership =
        new SwarmMembership(
            self.localNodeState(),
            member.map(MemberState::nodeId).orElse(self.nodeId()),
            member.map(MemberState::clusterId).or(() -> self.cluster().map(Cluster::id)).orElse(""),
            self.controlAvailable(),
            version,
            self.error(),
            labels,
            self.nodeAddr(),
            new PoolSettings(
                cluster.get("DefaultAddrPool").texts(), (int) cluster.get("SubnetSize").number()),
            member
                .map(it ->
                    new MemberStanding(
                        it.epoch().number(),
                        it.epoch().id(),
                        it.hasLog(),
                        self.controlAvailable() && self.isActive() && hasQuorum(host),
                        Optional.empty()))
                .orElse(MemberStanding.UNKNOWN));
    if (member.filter(MemberState::isOutdated).isPresent()) {
      return membership.leftBehind(MemberStanding.Lapse.EARLIER_EPOCH);
    }
    return member.filter(MemberState::hasExpired).isPresent()
        ? membership.leftBehind(MemberStanding.Lapse.EXPIRED)
        : membership;
  }

  /// A manager that does not respond may have a quorum.
  private static boolean hasQuorum(RemoteHost manager) {
    try {
      return ask(manager, ManagersApi.status()).writable();
    } catch (HostException _) {
      return true;
    }
  }

  /// Empty if the daemon is locked, is still joining, or is of a version before 0.8.0.
  private static Optional<MemberState> memberState(RemoteHost host) throws HostException {
    return answer(() -> {
      try {
        return Optional.of(read(host, ManagersApi.member(MemberState.class)));
      } catch (ApiException _) {
        return Optional.empty();
      }
    });
  }

  @Override
  public void rejoin(RemoteHost host, RemoteHost manager) throws HostException {
    var id = membership(host).node();
    send(host, ManagersApi.rejoin(send(manager, NodesApi.rejoinTicket(id))));
    awaitReady(manager, id);
  }

  private static void awaitReady(RemoteHost manager, String id) throws HostException {
    WaitLimits.USUAL.await(
        "it has joined the swarm",
        () -> {
          var node = ask(manager, NodesApi.get(id));
          boolean isOutdated = !node.description().outdatedManager().isEmpty();
          return pending(!isReady(node) || isOutdated, "its node is not ready");
        });
  }

  List<VolumeInfo> volumes(RemoteHost manager) throws HostException {
    return ask(manager, VolumesApi.matching(Map.of()));
  }

  List<VolumeGeneration> ownVolumes(RemoteHost host) throws HostException {
    return ask(host, ManagersApi.memberVolumes(VolumeGeneration.class));
  }

  /// Asks the kept side to raise the generations of its volumes above those of the other side's
  /// copies.
  ///
  /// @throws HostException for a failure that a retry may resolve
  /// @throws UserError if the swarm refuses
  void keepHomes(RemoteHost manager, OtherSide other, boolean isDry) throws HostException {

    answer(() -> {
      try {
        return write(manager, VolumesApi.keepHomes(other, isDry));
      } catch (ApiException e) {
        if (e.status() != 400) {
          throw e;
        }
        throw new UserError(
            Exit.CONFLICT,
            ApiException.reason(e) + "; no node was brought back",
            e.hint().orElse(""));
      }
    });
  }

  @Override
  public void found(RemoteHost host, Work.Found work) throws HostException {
    var spec = Value.noFields().with("Name", "default");
    var request =
        Value.noFields()
            .with("ListenAddr", work.listen() + ":" + work.port())
            .with("AdvertiseAddr", work.advertise() + ":" + work.port())
            .withFilled("DefaultAddrPool", Value.ofTexts(work.pool().ranges()))
            .withFilled("SubnetSize", Value.of(work.pool().maskLength()))
            .with("Spec", work.isEncrypted() ? spec : EncryptFlag.set(spec, false));
    enter(host, ManagersApi.init(JsonText.write(request)));
  }

  @Override
  public void join(RemoteHost host, Work.Join work, RemoteHost manager, String address)
      throws HostException {
    var tokens = ask(manager, ManagersApi.swarm()).joinTokens();
    var token =
        tokens
            .map(work.role() == Role.MANAGER ? JoinTokens::manager : JoinTokens::worker)
            .orElse("");
    var request =
        Value.noFields()
            .with("ListenAddr", "0.0.0.0:" + work.port())
            .with("AdvertiseAddr", work.advertise() + ":" + work.port())
            .with("RemoteAddrs", Value.ofTexts(List.of(address)))
            .with("JoinToken", token);
    try {
      enter(host, ManagersApi.join(request));
    } catch (HostException e) {
      // The host was admitted and knows no obstacle, but it cannot see that the managers are slow.
      if (!e.text().contains("in the background")) {
        throw e;
      }
      awaitReady(manager, membership(host).node());
    }
  }

  @Override
  public void promote(RemoteHost manager, String node) throws HostException {
    update(manager, node, false, spec -> spec.with("Role", "manager"));
  }

  @Override
  public void label(RemoteHost manager, String node, Work.Label work) throws HostException {
    update(
        manager,
        node,
        false,
        spec -> {
          var labels = new TreeMap<>(spec.get("Labels").fields());
          work.labels().forEach((name, text) -> labels.put(name, Value.of(text)));
          return spec.with("Labels", new Value.Fields(labels));
        });
  }

  @Override
  public void encrypt(RemoteHost manager, boolean isOn) throws HostException {
    answer(() ->
        VersionConflicts.retried(() -> {
          var now = read(manager, ManagersApi.swarm().json());
          return write(
              manager,
              ManagersApi.update(
                  now.at("Version.Index").number(), EncryptFlag.set(now.get("Spec"), isOn)));
        }));
  }

  /// The encryption as a manager has stored it, also without a quorum.
  Optional<SwarmEncryption> encryption(RemoteHost manager) throws HostException {
    return ask(manager, SystemApi.membership())
        .cluster()
        .map(it ->
            new SwarmEncryption(
                it.spec().wantedTunnelUse() == TunnelUse.ALL,
                it.spec().encryptPorts().orElse(false),
                it.tunnelUse() == TunnelUse.ALL));
  }

  /// A node changes by itself, most of all just after it has joined: then the edit is made again.
  ///
  /// @param force see [NodesApi#update]; the consent to a node's removal includes this one
  private static void update(
      RemoteHost manager, String node, boolean force, UnaryOperator<Value> edit)
      throws HostException {
    answer(() ->
        VersionConflicts.retried(() -> {
          var now = read(manager, NodesApi.get(node).json());
          long version = now.at("Version.Index").number();
          return write(manager, NodesApi.update(node, version, edit.apply(now.get("Spec")), force));
        }));
  }

  @Override
  public Health health(RemoteHost host) throws HostException {
    var status = ask(host, ManagersApi.status());
    var nodes = visibleNodes(host);
    boolean hasQuorum = status.reachable() >= status.quorum();
    var unready =
        nodes.stream()
            .filter(node -> !isReady(hasQuorum ? node : node.withoutLeader()))
            .map(Node::hostname)
            .toList();
    return new Health(
        status.voters(),
        status.reachable(),
        status.managers().size(),
        status.tolerance(),
        status.writable(),
        nodes.size(),
        nodes.size() - unready.size(),
        status.leader().filter(id -> !id.isEmpty() && id.equals(status.self())).isPresent(),
        unready,
        nodes.stream().filter(node -> votes(node, status)).map(Node::id).toList());
  }

  private static boolean votes(Node node, SwarmStatus status) {
    var raftId = node.managerStatus().map(it -> it.raftId().isEmpty() ? node.id() : it.raftId());
    return status.managers().stream()
        .anyMatch(it -> it.voter() && it.reachable() && raftId.equals(Optional.of(it.id())));
  }

  /// All nodes; on a worker that may not see them, its own.
  private static List<Node> visibleNodes(RemoteHost host) throws HostException {
    try {
      return ask(host, NodesApi.list());
    } catch (HostException e) {
      var self = ask(host, SystemApi.membership());
      if (self.controlAvailable()) {
        throw e;
      }
      return List.of(ask(host, NodesApi.get(self.nodeId())));
    }
  }

  private static boolean isReady(Node node) {
    return node.status().state() == NodeState.READY;
  }

  private static boolean hasManagerAddress(Node node) {
    return node.managerStatus().filter(status -> !status.addr().isEmpty()).isPresent();
  }

  @Override
  public void handOver(RemoteHost manager) throws HostException {
    send(manager, ManagersApi.transferLeader(Optional.empty()));
  }

  @Override
  public void announceRestart(RemoteHost host, Duration gracePeriod) throws HostException {
    var node = ask(host, SystemApi.membership()).nodeId();
    send(host, NodesApi.announceRestart(node, gracePeriod));
  }

  @Override
  public void leave(RemoteHost host, List<RemoteHost> others) throws HostException {
    var membership = membership(host);
    if (!membership.isMember()) {
      return;
    }
    // a manager gives up its part before it leaves, so that the others do not miss it
    if (membership.isManager() && !others.isEmpty()) {
      update(others.getFirst(), membership.node(), true, spec -> spec.with("Role", "worker"));
      WaitLimits.USUAL.await(
          "it is a worker", () -> pending(membership(host).isManager(), "it is still a manager"));
    }
    send(host, ManagersApi.leave(true));
    if (!others.isEmpty()) {
      delete(others.getFirst(), membership.node());
    }
  }

  /// A node as the managers list it.
  ///
  /// @param address that other nodes dial
  /// @param inventoryName from its label; bootstrap sets none where that is the host name
  /// @param copies addresses of the hosts that are refused because they have its identity too
  record NodeRow(
      String id,
      String inventoryName,
      String hostname,
      String address,
      boolean isManager,
      NodeState state,
      List<String> copies) {
    boolean isReady() {
      return state == NodeState.READY;
    }
  }

  List<NodeRow> nodes(RemoteHost manager) throws HostException {
    return ask(manager, NodesApi.list()).stream()
        .map(node ->
            new NodeRow(
                node.id(),
                node.spec().labels().getOrDefault(BootstrapPlan.INVENTORY_NAME, node.hostname()),
                node.hostname(),
                node.status().addr(),
                node.spec().role() == NodeRole.MANAGER || hasManagerAddress(node),
                node.status().state(),
                node.status().copies()))
        .toList();
  }

  /// The nodes with their versions of skep.
  List<ListedNode> versions(RemoteHost manager) throws HostException {
    return ask(manager, NodesApi.list()).stream()
        .map(node ->
            new ListedNode(
                node.id(),
                node.hostname(),
                node.spec().role() == NodeRole.MANAGER || hasManagerAddress(node),
                isReady(node),
                SkepVersion.of(node.description())))
        .toList();
  }

  /// Removes a node that is down. A manager gives up its vote first, which the leader refuses when
  /// the others could not continue.
  void remove(RemoteHost manager, NodeRow node) throws HostException {
    if (node.isManager()) {
      update(manager, node.id(), true, spec -> spec.with("Role", "worker"));
      WaitLimits.USUAL.await(
          node.hostname() + " is a worker",
          () ->
              pending(
                  hasManagerAddress(ask(manager, NodesApi.get(node.id()))),
                  "it is still a manager"));
    }
    delete(manager, node.id());
  }

  /// Moves the tasks of a node to others; returns when none runs there, or when the node is down
  /// and so cannot report that.
  void drain(RemoteHost manager, String node) throws HostException {
    update(manager, node, false, SwarmOverSsh::drained);
    WaitLimits.USUAL.await("its tasks have moved", () -> runningTasks(manager, node));
  }

  private Optional<String> runningTasks(RemoteHost manager, String node) throws HostException {
    boolean isReady =
        nodes(manager).stream().anyMatch(row -> row.id().equals(node) && row.isReady());
    long count =
        ask(manager, TasksApi.list()).stream()
            .filter(task -> task.state() == TaskState.RUNNING || task.state() == TaskState.STARTING)
            .filter(task -> task.nodeId().equals(Optional.of(node)))
            .count();
    return pending(isReady && count > 0, count + " still running there");
  }

  /// The label tells this drain from an operator's, in case the command is interrupted.
  static Value drained(Value spec) {
    var labels = new LinkedHashMap<>(spec.get("Labels").fields());
    labels.put(Node.REMOVAL_LABEL, Value.of(""));
    return spec.with("Availability", "drain").with("Labels", new Value.Fields(labels));
  }

  private void delete(RemoteHost manager, String node) throws HostException {
    answer(() -> NodesApi.remove(node, true).to(api(manager)));
  }

  private static Optional<String> pending(boolean isPending, String state) {
    return isPending ? Optional.of(state) : Optional.empty();
  }

  private static <T> T ask(RemoteHost host, ApiRead<T> read) throws HostException {
    return answer(() -> read(host, read));
  }

  private static <T> T send(RemoteHost host, ApiWrite<T> write) throws HostException {
    return answer(() -> write(host, write));
  }

  /// Sends an init or a join with the longest timeout, because the daemon itself aborts one that
  /// makes no progress.
  private static void enter(RemoteHost host, ApiWrite<String> entry) throws HostException {
    answer(() -> entry.to(api(host).withTimeout(ProgressWait.LONGEST)));
  }

  private static <T> T read(RemoteHost host, ApiRead<T> read) {
    return read.from(api(host).withTimeout(READ_TIMEOUT));
  }

  private static <T> T write(RemoteHost host, ApiWrite<T> write) {
    return write.to(api(host).withTimeout(WRITE_TIMEOUT));
  }

  private static <T> T answer(Supplier<T> call) throws HostException {
    try {
      return call.get();
    } catch (UnreachableException e) {
      // A host whose sudo refuses is not away, and must get no advice to replace it.
      if (e.getCause() instanceof IOException dial
          && dial.getCause() instanceof HostException refusal
          && refusal.reason() == Reason.AUTHENTICATION) {
        throw refusal;
      }
      throw new HostException(Reason.UNREACHABLE, String.valueOf(e.getMessage()), e.hint());
    } catch (ApiException e) {
      throw new HostException(Reason.FAILED, ApiException.reason(e), e.hint().orElse(""));
    }
  }
}
