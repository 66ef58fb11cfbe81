package skep.cluster.dispatcher;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.client.NetworkProblem;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.Store;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.FromAgent;
import skep.cluster.session.AgentMessage.Trust;
import skep.cluster.session.SessionLink;
import skep.cluster.session.SessionLink.SessionHandler;
import skep.core.canary.SideCounts;
import skep.core.dispatch.HostRule;
import skep.core.dispatch.HostRule.Verdict;
import skep.core.dispatch.NodeTasks;
import skep.core.orchestrator.HealthOrder;
import skep.core.orchestrator.RestartOrder;
import skep.core.orchestrator.StopOrder;
import skep.core.routing.SourceAddresses;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.volumes.CopyJobs;
import skep.core.volumes.NodeOrders;
import skep.core.volumes.VolumeReports;
import skep.ingress.table.IngressFacts;
import skep.model.Cluster;
import skep.model.ClusterSpec.DispatcherConfig;
import skep.model.Epoch;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineOutage;
import skep.model.NodeDescription.TlsInfo;
import skep.model.NodeVolumes;
import skep.model.RetiredCopy;
import skep.model.RootKey;
import skep.model.Service;
import skep.model.SlotHostnames;
import skep.model.Standby;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Volume;
import skep.model.VolumeMove;
import skep.view.GroupView;

/// The leader's end of all agent sessions: tells agents their tasks, and reports nodes' states to
/// the leader loop.
///
/// Only the leader dispatches; other managers redirect agents to it. A node whose connection is
/// closed is Disconnected at once; {@link Liveness} decides when a node is Down.
///
/// Runs on the leader loop's event loop.
public final class Dispatcher implements SessionHandler, Store.Listener {
  private static final System.Logger LOG = System.getLogger(Dispatcher.class.getName());

  private static final Duration CHECK_EVERY = Duration.ofMillis(250);

  private final EventLoop loop;
  private final Store store;
  private final LeaderLoop leader;
  private final NodeTables tables;
  private final Epoch epoch;

  /// By node id.
  private final TreeMap<String, NodeSession> sessions = new TreeMap<>();

  /// Links whose agent has named this epoch, until its hello.
  private final Set<SessionLink> inEpoch = new LinkedHashSet<>();

  private final CanaryTally canaries = new CanaryTally();

  private final NodeContacts contacts;
  private Liveness liveness;
  private HostWatch hosts = new HostWatch(this::heartbeat);
  private boolean hasSeenLeader;

  private boolean isLeading;
  private boolean isStopping;
  private boolean isFlushPlanned;
  private boolean areJobsChanged;
  private EventLoop.@Nullable Timer check;

  /// In the swarm's first epoch.
  ///
  /// @param epoch of the group this manager belongs to
  public Dispatcher(EventLoop loop, Store store, LeaderLoop leader, Epoch epoch) {
    this.loop = loop;
    this.store = store;
    this.leader = leader;
    this.tables = new NodeTables(loop, store, this::touch);
    this.epoch = epoch;
    this.liveness = new Liveness(loop, store, this::heartbeat, true);
    this.contacts = new NodeContacts(loop, store, leader, this::heartbeat);
    store.addListener(this);
  }

  public NodeContacts contacts() {
    return contacts;
  }

  @Override
  public void opened(SessionLink link) {
    contacts.heard(link.peerNodeId());
    if (!epoch.isFirst()) {
      link.send(new AgentMessage.ManagerEpoch(epoch));
    }
    if (!isLeading) {
      sendOn(link);
    }
  }

  /// A message that triggers a bug ends its own node's session, which then restarts from the log.
  @Override
  public void received(SessionLink link, AgentMessage message) {
    try {
      take(link, message);
    } catch (RuntimeException bug) {
      loop.contained("the session of node " + link.peerNodeId() + " was closed", bug);
      closed(link);
      link.close();
    }
  }

  private void take(SessionLink link, AgentMessage message) {
    if (!isLeading) {
      sendOn(link);
      return;
    }
    if (!(message instanceof FromAgent fromAgent)) {
      LOG.log(Level.WARNING, () -> link.peerNodeId() + " sent a manager's message, link closed");
      link.close();
      return;
    }
    var nodeId = link.peerNodeId();
    if (fromAgent instanceof AgentMessage.AgentEpoch(var seen)) {
      if (seen.equals(epoch)) {
        inEpoch.add(link);
      } else if (!epoch.isNewerThan(seen)) {
        LOG.log(Level.WARNING, () -> nodeId + " has seen epoch " + seen + ", this is " + epoch);
        link.close();
      }
      return;
    }
    if (fromAgent instanceof AgentMessage.Hello(var description)) {
      // An agent of an earlier epoch may stay with its own side, so it is not ready here yet. Older
      // agents always follow.
      boolean follows =
          inEpoch.remove(link)
              || epoch.isFirst()
              || description.level() < Feature.KEPT_WRITES.level();
      // Before a new leader has caught up, it must not tell a node that the node is unknown.
      if (follows && leader.isReady()) {
        welcome(link, description);
      } else {
        sendOn(link);
      }
      return;
    }
    if (fromAgent instanceof AgentMessage.Skipped) {
      return;
    }
    var session = sessions.get(nodeId);
    if (session == null || !session.link().equals(link)) {
      link.close();
      return;
    }
    contacts.heard(nodeId);
    session.recordContact(liveness.now());
    switch (fromAgent) {
      case AgentMessage.Hello _, AgentMessage.AgentEpoch _, AgentMessage.Skipped _ -> {}
      case AgentMessage.Heartbeat(var engineUp) -> {
        link.send(new AgentMessage.HeartbeatTaken());
        engine(nodeId, session, engineUp);
        session.repeatJobs();
      }
      case AgentMessage.Described(var description) -> {
        session.described(description);
        entrust(session);
        leader.nodeDescribed(nodeId, description);
      }
      case AgentMessage.Goodbye _ -> {
        sessions.remove(nodeId);
        tables.closed(nodeId);
        leader.nodeSeen(nodeId, NodeState.DOWN, StatusTexts.NODE_LEFT, "");
        link.close();
      }
      case AgentMessage.IngressServed version -> tables.served(nodeId, version);
      case AgentMessage.Volumes report -> {
        if (session.accept(report)) {
          leader.volumesSeen(nodeId, report.copies(), report.engineId(), report.rounds());
        }
      }
      case AgentMessage.CopyEnded(var outcome) -> leader.copySeen(nodeId, outcome);
      case AgentMessage.CertificatesServed served ->
          tables.certificates.served(nodeId, served.revision());
      case AgentMessage.OverlayServed served -> tables.served(nodeId, served);
      case AgentMessage.PathsPinged round -> tables.overlay.pinged(store.state(), nodeId, round);
      case AgentMessage.IngressTraffic traffic -> tables.ingress.traffic(nodeId, traffic);
      case AgentMessage.CanariesCounted(var reports) ->
          canaries.take(store.state(), nodeId, reports, loop.now());
      case AgentMessage.Report(var number, var statuses) ->
          leader.report(nodeId, statuses, () -> link.send(new AgentMessage.ReportTaken(number)));
    }
  }

  /// A node whose engine is gone for as long as a silent agent is allowed counts as Down. A restart
  /// of the engine takes less. An engine that only hangs is up; see [NodeAbility].
  private void engine(String nodeId, NodeSession session, boolean isUp) {
    if (!isUp) {
      session.engineGone(liveness.now());
      return;
    }
    if (session.isCalledDown()) {
      leader.nodeSeen(nodeId, NodeState.READY, "", session.link().peerAddress());
    }
    session.engineUp();
    liveness.healthy(nodeId);
  }

  @Override
  public void closed(SessionLink link) {
    inEpoch.remove(link);
    var nodeId = link.peerNodeId();
    var session = sessions.get(nodeId);
    if (session != null && session.link().equals(link)) {
      sessions.remove(nodeId);
      tables.closed(nodeId);
      liveness.closed(nodeId);
      if (!isStopping) {
        leader.nodeSeen(nodeId, NodeState.DISCONNECTED, "the node's session broke", "");
      }
    }
  }

  /// Announces that this manager closes its port. The sessions that end with it say nothing about
  /// their nodes, so the next leader judges them, as it does after a crash.
  public void stopping() {
    isStopping = true;
  }

  @Override
  public void applied(ClusterState before, ClusterState after, Batch batch) {
    if (!isLeading) {
      return;
    }
    tables.applied(before, after, batch);
    if (batch.isAbout(Volume.KIND) || batch.isAbout(NodeVolumes.KIND)) {
      areJobsChanged = true;
      sessions.forEach((id, session) -> session.sendClaims(NodeOrders.claims(after, id)));
    }
    areJobsChanged |=
        batch.isAbout(VolumeMove.KIND)
            || batch.isAbout(Standby.KIND)
            || batch.isAbout(RetiredCopy.KIND);
    planFlush();
    if (batch.isAbout(Node.KIND)
        && Stream.of(Feature.CONTAINER_NAMES, Feature.STOPPED_CONTAINERS, Feature.LOCAL_RESTARTS)
            .anyMatch(
                it ->
                    before.managersWithout(it).isEmpty() != after.managersWithout(it).isEmpty())) {
      after.services().keySet().forEach(id -> touchTasks(after, id));
    }
    for (var task : new NodeTasks(after).toProbe(before, batch)) {
      task.nodeId().ifPresent(node -> touch(node, task.id()));
    }
    HealthOrder.changed(before, after, batch).forEach(service -> touchTasks(after, service.id()));
    RestartOrder.changed(before, after, batch).forEach(id -> touchTasks(after, id));
    for (var action : batch.actions()) {
      switch (after.subject(action, before).orElse(null)) {
        case Task task -> task.nodeId().ifPresent(node -> touch(node, task.id()));
        case Service service
            when !looksSameToNodes(before, service)
                || StopOrder.isLeaving(before, service.id())
                    != StopOrder.isLeaving(after, service.id())
                || SourceAddresses.differ(before.service(service.id()).orElse(service), service) ->
            touchTasks(after, service.id());
        case SlotHostnames names -> touchTasks(after, names.serviceId());
        case Node node when after.node(node.id()).isEmpty() -> removed(node.id());
        case Node node -> {
          if (!before.node(node.id()).flatMap(Node::managerStatus).equals(node.managerStatus())) {
            sessions.values().forEach(s -> s.link().send(new AgentMessage.Managers(managers())));
          }
          tellRole(before, node);
        }
        case RootKey _ -> sessions.values().forEach(this::entrust);
        case Cluster _ -> newSettings(before);
        case null, default -> {}
      }
    }
  }

  @Override
  public void groupChanged(GroupView group) {
    if (group.isLeader() && !isLeading) {
      isLeading = true;
      contacts.elected();
      tables.restart();
      liveness = new Liveness(loop, store, this::heartbeat, !hasSeenLeader);
      hosts = new HostWatch(this::heartbeat);
      check = loop.schedule(CHECK_EVERY, this::checkLiveness);
    } else if (!group.isLeader() && isLeading) {
      isLeading = false;
      canaries.clear();
      tables.restart();
      if (check != null) {
        check.cancel();
      }
      var links = sessions.values().stream().map(NodeSession::link).toList();
      sessions.clear();
      links.forEach(this::sendOn);
    }
    hasSeenLeader |= group.leader().isPresent();
  }

  /// Sends all nodes on to a newer epoch, so that the whole side stops with its leader.
  public void yieldTo(Epoch newer, Optional<String> address) {
    for (var session : List.copyOf(sessions.values())) {
      session.link().send(new AgentMessage.ManagerEpoch(newer));
      session.link().send(new AgentMessage.NotLeader(address, List.of()));
    }
  }

  /// The nodes' ingress reports; empty unless this manager leads. Callable from any thread.
  public CompletableFuture<IngressFacts> ingress() {
    var facts = new CompletableFuture<IngressFacts>();
    loop.execute(() -> facts.complete(ingressServed()));
    return facts;
  }

  /// Measured against a table that has all changes of the state. On the loop only.
  public IngressFacts ingressServed() {
    tables.flush();
    return tables.ingress.facts();
  }

  /// What the nodes have counted for the versions on trial. On the loop only.
  public List<SideCounts> sideCounts() {
    return canaries.sums(store.state(), id -> CanaryTally.isRouted(store.state(), id), loop.now());
  }

  /// The revision whose web certificates every node serves at least. On the loop only.
  public long certificatesServed() {
    return tables.certificates.servedEverywhere(store.state());
  }

  /// Problems of overlay networks, from the nodes' reports; empty unless this manager leads.
  /// Callable from any thread.
  public CompletableFuture<List<NetworkProblem>> networkProblems() {
    var problems = new CompletableFuture<List<NetworkProblem>>();
    loop.execute(() -> problems.complete(tables.overlay.problems(store.state())));
    return problems;
  }

  /// Sends a request to a node. Completes with whether the node has a session here; the response
  /// arrives separately. A Ready node without a session is on its way to a new leader, and is
  /// awaited until the caller completes the future. Callable from any thread.
  public CompletableFuture<Boolean> call(String nodeId, AgentMessage.Call call) {
    var sent = new CompletableFuture<Boolean>();
    loop.execute(() -> call(nodeId, call, sent));
    return sent;
  }

  private void call(String nodeId, AgentMessage.Call call, CompletableFuture<Boolean> sent) {
    if (sent.isDone()) {
      return;
    }
    var session = sessions.get(nodeId);
    if (session != null) {
      session.link().send(call);
      sent.complete(true);
    } else if (isLeading
        && store
            .state()
            .node(nodeId)
            .filter(n -> n.status().state() == NodeState.READY)
            .isPresent()) {
      loop.schedule(CHECK_EVERY, () -> call(nodeId, call, sent));
    } else {
      sent.complete(false);
    }
  }

  private void welcome(SessionLink link, NodeDescription description) {
    var nodeId = link.peerNodeId();
    if (store.state().cluster().isEmpty()) {
      // The swarm is being created, or the log was lost: no reason to refuse a node.
      sendOn(link);
      return;
    }
    var node = store.state().node(nodeId);
    if (node.isEmpty()) {
      link.send(new AgentMessage.NodeRemoved());
      link.close();
      return;
    }
    var peer =
        new HostRule.PeerHost(link.peerAddress(), link.isPeerLocal(), description.addresses());
    var verdict =
        hosts.judge(node.get(), Optional.ofNullable(sessions.get(nodeId)), peer, liveness.now());
    if (verdict != Verdict.ACCEPT) {
      refuse(link, node.get(), peer, verdict);
      return;
    }
    var session =
        new NodeSession(link, description, liveness.now(), use -> store.state().fileData(use));
    var old = sessions.put(nodeId, session);
    if (old != null && !old.link().equals(link)) {
      old.link().close();
    }
    liveness.opened(node.get());
    leader.nodeSeen(nodeId, NodeState.READY, "", link.peerAddress());
    leader.nodeDescribed(nodeId, description);
    link.allowSilence(liveness.linkSilence());
    link.send(welcome());
    entrust(session);
    tables.opened(link, description.level());
    session.sendClaims(NodeOrders.claims(store.state(), nodeId));
    session.sendWhole(store.state().tasksOfNode(nodeId).values(), shown());
    link.send(AgentMessage.Role.of(node.get()));
    session.sendJobs(CopyJobs.of(store.state(), nodeId));
  }

  private void refuse(SessionLink link, Node node, HostRule.PeerHost peer, Verdict verdict) {
    boolean isCopy = verdict == Verdict.COPY;
    if (isCopy && !node.status().copies().contains(peer.address())) {
      leader.hostCopySeen(node.id(), peer.address(), true);
    }
    link.send(new AgentMessage.HostRefused(HostRule.refusal(node, verdict), isCopy));
    link.close();
  }

  /// Gives tasks as their nodes should see them in the current state.
  private UnaryOperator<Task> shown() {
    var tasks = new NodeTasks(store.state());
    return task -> tasks.shown(tables.shown(task));
  }

  private AgentMessage.Welcome welcome() {
    return new AgentMessage.Welcome(
        heartbeat(), managers(), Feature.LEVEL, metricsAddress(store.state()));
  }

  private void tellRole(ClusterState before, Node node) {
    var session = sessions.get(node.id());
    var role = AgentMessage.Role.of(node);
    if (session != null
        && !before.node(node.id()).map(AgentMessage.Role::of).equals(Optional.of(role))) {
      session.link().send(role);
    }
  }

  private void entrust(NodeSession session) {
    TrustUpdate.of(store.state(), session.description()).ifPresent(session.link()::send);
  }

  private void newSettings(ClusterState before) {
    if (!heartbeat(before).equals(heartbeat())
        || !metricsAddress(before).equals(metricsAddress(store.state()))) {
      var welcome = welcome();
      for (var session : sessions.values()) {
        session.link().allowSilence(liveness.linkSilence());
        session.link().send(welcome);
      }
    }
  }

  private void removed(String nodeId) {
    var session = sessions.remove(nodeId);
    tables.closed(nodeId);
    if (session != null) {
      session.link().send(new AgentMessage.NodeRemoved());
      session.link().close();
    }
  }

  /// The name of a project's container depends on more than the labels.
  private static boolean looksSameToNodes(ClusterState before, Service service) {
    return before.service(service.id()).stream()
        .allMatch(
            old ->
                service.rules().hasComposeLabels()
                    ? old.spec().equals(service.spec())
                        && old.replacedImages().equals(service.replacedImages())
                    : old.labels().equals(service.labels()));
  }

  private void touchTasks(ClusterState state, String serviceId) {
    for (var task : state.tasksOfService(serviceId).values()) {
      task.nodeId().ifPresent(node -> touch(node, task.id()));
    }
  }

  private void touch(String nodeId, String taskId) {
    var session = sessions.get(nodeId);
    if (session != null) {
      session.touch(taskId);
      planFlush();
    }
  }

  /// Sends all changes of one turn of the loop to a node in one message.
  private void planFlush() {
    if (!isFlushPlanned) {
      isFlushPlanned = true;
      loop.execute(
          () -> {
            isFlushPlanned = false;
            tables.flush();
            var shown = shown();
            sessions.forEach(
                (id, session) -> session.sendChanges(store.state().tasksOfNode(id), shown));
            if (areJobsChanged) {
              areJobsChanged = false;
              sessions.forEach((id, session) -> session.sendJobs(CopyJobs.of(store.state(), id)));
            }
          });
    }
  }

  private void checkLiveness() {
    if (!isLeading) {
      return;
    }
    if (leader.isReady()) {
      downSilentNodes();
    }
    check = loop.schedule(CHECK_EVERY, this::checkLiveness);
  }

  private void downSilentNodes() {
    long now = liveness.now();

    for (var node : store.state().nodes().values()) {
      sayAgain(node);
      hosts
          .goneCopies(store.state(), node, now)
          .forEach(address -> leader.hostCopySeen(node.id(), address, false));
      if (node.status().state() == NodeState.DOWN) {
        contacts.record(node);
        continue;
      }
      var session = sessions.get(node.id());
      long limit = liveness.silenceLimit(node.id());
      if (session == null) {
        if (liveness.isOverdue(node)) {
          down(node);
        } else if (node.status().state() == NodeState.READY && liveness.isLate(node)) {
          leader.nodeSeen(
              node.id(), NodeState.DISCONNECTED, "it has not connected to the new leader", "");
        }
      } else if (session.silentNanos(now) >= limit) {
        down(node);
        session.link().close();
      } else if (session.isEngineGoneFor(limit, now) && !session.isCalledDown()) {
        session.callDown();
        leader.nodeSeen(node.id(), NodeState.DOWN, withoutEngine(session), "");
      }
    }
  }

  private static String withoutEngine(NodeSession session) {
    return session.description().engineOutage().equals(Optional.of(EngineOutage.STOPPED))
        ? NodeAbility.ENGINE_STOPPED.reason()
        : "the node's container engine does not answer";
  }

  /// Repeats reports to the leader loop, which may have been lost with a batch that was not
  /// committed. So a connected node does not stay Down, or without its description.
  private void sayAgain(Node node) {
    var session = sessions.get(node.id());
    if (session == null) {
      return;
    }
    if (node.status().state() != NodeState.READY && !session.isCalledDown()) {
      leader.nodeSeen(node.id(), NodeState.READY, "", session.link().peerAddress());
    } else if (session.isCalledDown() && !node.status().message().equals(withoutEngine(session))) {
      leader.nodeSeen(node.id(), NodeState.DOWN, withoutEngine(session), "");
    }
    if (!session.description().equals(node.description())) {
      leader.nodeDescribed(node.id(), session.description());
    }
    session
        .volumes()
        .filter(
            list ->
                VolumeReports.isNews(
                    store.state(), node.id(), list.copies(), list.engineId(), list.rounds()))
        .ifPresent(
            list -> leader.volumesSeen(node.id(), list.copies(), list.engineId(), list.rounds()));
  }

  private void down(Node node) {
    LOG.log(Level.INFO, () -> "node " + node.id() + " (" + node.hostname() + ") is down");
    sessions.remove(node.id());
    tables.closed(node.id());
    leader.nodeSeen(node.id(), NodeState.DOWN, "heartbeat failure", "");
    contacts.record(node);
  }

  private void sendOn(SessionLink link) {
    link.send(new AgentMessage.NotLeader(leaderAddress(), managers()));
    link.close();
  }

  private Duration heartbeat() {
    return heartbeat(store.state());
  }

  private static Duration heartbeat(ClusterState state) {
    return state
        .cluster()
        .map(Cluster::spec)
        .map(spec -> spec.dispatcher().heartbeat())
        .orElse(DispatcherConfig.DEFAULT_HEARTBEAT);
  }

  private static String metricsAddress(ClusterState state) {
    return state.cluster().flatMap(cluster -> cluster.spec().metricsAddress()).orElse("");
  }

  private List<String> managers() {
    return managerStatuses().stream().map(ManagerStatus::addr).toList();
  }

  private Optional<String> leaderAddress() {
    return store
        .group()
        .leader()
        .flatMap(
            id ->
                managerStatuses().stream()
                    .filter(manager -> manager.raftId().equals(id))
                    .map(ManagerStatus::addr)
                    .findFirst());
  }

  private List<ManagerStatus> managerStatuses() {
    return store.state().nodes().values().stream()
        .flatMap(node -> node.managerStatus().stream())
        .toList();
  }

  /// The trust update for a node: compares its reported roots with what they should be. Empty if
  /// they are right and no node was removed.
  static final class TrustUpdate {
    private TrustUpdate() {}

    static Optional<Trust> of(ClusterState state, NodeDescription description) {
      var key = state.rootKey();
      var wanted = state.cluster().flatMap(cluster -> cluster.tlsInfo());
      if (key.isEmpty() || wanted.isEmpty()) {
        return Optional.empty();
      }
      var removed = List.copyOf(key.get().removedNodes().keySet());
      var issuer = wanted.get().certIssuerPublicKey();
      boolean isRight =
          description.tlsInfo().map(has -> isRight(has, key.get().rootsPem(), issuer)).orElse(true);
      return isRight && removed.isEmpty()
          ? Optional.empty()
          : Optional.of(new Trust(key.get().rootsPem(), issuer, removed));
    }

    private static boolean isRight(TlsInfo has, String rootsPem, String issuer) {
      return has.trustRoot().equals(rootsPem) && has.certIssuerPublicKey().equals(issuer);
    }
  }
}
