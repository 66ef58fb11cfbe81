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
import org.jspecify.annotations.Nullable;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.Store;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.FromAgent;
import skep.cluster.session.SessionLink;
import skep.cluster.session.SessionLink.SessionHandler;
import skep.core.canary.SideCounts;
import skep.core.dispatch.HostRule;
import skep.core.dispatch.HostRule.Verdict;
import skep.core.dispatch.NodeTasks;
import skep.core.dispatch.VersionRule;
import skep.core.orchestrator.HealthOrder;
import skep.core.orchestrator.RestartOrder;
import skep.core.orchestrator.StopOrder;
import skep.core.routing.SourceAddresses;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.volumes.CopyJobs;
import skep.core.volumes.NodeOrders;
import skep.core.volumes.VolumeReports;
import skep.health.GroupView;
import skep.ingress.table.IngressFacts;
import skep.model.Cluster;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineOutage;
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
import skep.protocol.NetworkProblem;
import skep.protocol.model.Epoch;

/// The leader's end of the sessions with all agents.
///
/// The transport calls [#received] for each message of an agent, and the dispatcher passes the
/// agent's reports to the [LeaderLoop]. In the other direction, the store calls [#applied] after
/// each commit, and the dispatcher sends each agent its changed tasks ([NodeSession]) and routing
/// tables ([NodeTables]).
///
/// - Only the leader accepts sessions. Other managers redirect agents to the leader.
/// - A node has at most one session. A new session gets all of the node's tasks, and then only
///   changes, so sessions are never stored.
/// - The dispatcher never writes to the store. It reports node states to the leader loop.
/// - A node is Disconnected as soon as its connection closes. A node is Down when it leaves the
///   swarm, or when its agent or Docker Engine is missing for longer than [Liveness] allows.
/// - All methods run on the manager's event loop, unless their comment allows any thread.
public final class Dispatcher implements SessionHandler, Store.Listener {
  private static final System.Logger LOG = System.getLogger(Dispatcher.class.getName());

  private static final Duration CHECK_EVERY = Duration.ofMillis(250);

  /// Docker's message for a node that is Down because nothing is heard of it.
  private static final String SILENT = "heartbeat failure";

  private final EventLoop loop;
  private final Store store;
  private final LeaderLoop leader;
  private final NodeTables tables;
  private final SwarmMessages messages;
  private final Epoch epoch;

  /// The open sessions, by node id.
  private final TreeMap<String, NodeSession> sessions = new TreeMap<>();

  /// The connections whose agent has confirmed this manager's epoch but has not yet sent its Hello.
  private final Set<SessionLink> linksInThisEpoch = new LinkedHashSet<>();

  private final CanaryTally canaries = new CanaryTally();

  private final NodeContacts contacts;
  private Liveness liveness;
  private HostWatch hosts = new HostWatch(this::heartbeat);
  private boolean hasSeenLeader;

  private boolean isLeading;
  private boolean isStopping;
  private boolean isFlushScheduled;
  private boolean areJobsChanged;
  private EventLoop.@Nullable Timer livenessTimer;

  /// Creates the dispatcher and registers it as a listener of `store`.
  ///
  /// @param epoch the epoch of this manager's Raft group; each recovery of the swarm starts a new
  ///   one
  public Dispatcher(EventLoop loop, Store store, LeaderLoop leader, Epoch epoch) {
    this.loop = loop;
    this.store = store;
    this.leader = leader;
    this.tables = new NodeTables(loop, store, this::touch);
    this.messages = new SwarmMessages(store);
    this.epoch = epoch;
    this.liveness = new Liveness(loop, store, this::heartbeat, true);
    this.contacts = new NodeContacts(loop, store, leader, this::heartbeat);
    store.addListener(this);
  }

  /// Returns the record of which nodes this manager hears from. Any thread may call this method.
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
      redirect(link);
    }
  }

  /// Handles one message of an agent. If the message triggers a bug, only that agent's session is
  /// closed. The agent then reconnects and gets its state again.
  @Override
  public void received(SessionLink link, AgentMessage message) {
    try {
      handle(link, message);
    } catch (RuntimeException bug) {
      loop.contained("the session of node " + link.peerNodeId() + " was closed", bug);
      closed(link);
      link.close();
    }
  }

  private void handle(SessionLink link, AgentMessage message) {
    if (!isLeading) {
      redirect(link);
      return;
    }
    if (!(message instanceof FromAgent fromAgent)) {
      LOG.log(Level.WARNING, () -> link.peerNodeId() + " sent a manager's message, link closed");
      link.close();
      return;
    }
    var nodeId = link.peerNodeId();
    if (fromAgent instanceof AgentMessage.AgentEpoch(var agentEpoch)) {
      if (agentEpoch.equals(epoch)) {
        linksInThisEpoch.add(link);
      } else if (!epoch.isNewerThan(agentEpoch)) {
        LOG.log(
            Level.WARNING, () -> nodeId + " has seen epoch " + agentEpoch + ", this is " + epoch);
        link.close();
      }
      return;
    }
    if (fromAgent instanceof AgentMessage.Hello(var description)) {
      // After a recovery, an agent that has not confirmed this epoch may stay with its old
      // managers, so its node must not become Ready.
      boolean acceptsEpoch = linksInThisEpoch.remove(link) || epoch.isFirst();
      // A new leader must catch up first, or it might tell a valid node that the node was removed.
      // An agent that is too old is refused in any epoch, so its node cannot become Ready.
      if ((acceptsEpoch || VersionRule.isTooOld(description.level())) && leader.isReady()) {
        openSession(link, description);
      } else {
        redirect(link);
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
        recordEngineState(nodeId, session, engineUp);
        session.repeatJobs();
      }
      case AgentMessage.Described(var description) -> {
        session.described(description);
        sendTrust(session);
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

  /// Records whether a heartbeat found the node's Docker Engine up. A node without an Engine
  /// becomes Down after the same timeout as a silent node, which is longer than a restart of the
  /// Engine takes. An Engine that merely hangs counts as up; see [NodeAbility].
  private void recordEngineState(String nodeId, NodeSession session, boolean isUp) {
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
    linksInThisEpoch.remove(link);
    var nodeId = link.peerNodeId();
    var session = sessions.get(nodeId);
    if (session != null && session.link().equals(link)) {
      disconnect(nodeId, "the node's session broke");
    }
  }

  private void disconnect(String nodeId, String why) {
    sessions.remove(nodeId);
    tables.closed(nodeId);
    liveness.closed(nodeId);
    if (!isStopping) {
      leader.nodeSeen(nodeId, NodeState.DISCONNECTED, why, "");
    }
  }

  /// Notes that this manager is about to close its port. The sessions that then end do not mean
  /// that their nodes have failed, so the nodes are not marked Disconnected. The next leader judges
  /// them, as it would after a crash.
  public void stopping() {
    isStopping = true;
  }

  /// Passes a committed batch on to the agents. Tasks that may have changed for their agent are
  /// only marked here ([#touch]), and [#scheduleFlush] sends them.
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
    scheduleFlush();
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
        case Node node when after.node(node.id()).isEmpty() -> closeRemovedNode(node.id());
        case Node node -> {
          if (!before.node(node.id()).flatMap(Node::managerStatus).equals(node.managerStatus())) {
            sessions.values().forEach(s -> s.link().send(messages.managers()));
          }
          sendRoleIfChanged(before, node);
        }
        case RootKey _ -> sessions.values().forEach(this::sendTrust);
        case Cluster _ -> sendSettingsIfChanged(before);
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
      livenessTimer = loop.schedule(CHECK_EVERY, this::checkLiveness);
    } else if (!group.isLeader() && isLeading) {
      isLeading = false;
      canaries.clear();
      tables.restart();
      if (livenessTimer != null) {
        livenessTimer.cancel();
      }
      var links = sessions.values().stream().map(NodeSession::link).toList();
      sessions.clear();
      links.forEach(this::redirect);
    }
    hasSeenLeader |= group.leader().isPresent();
  }

  /// Redirects all connected agents to a newer epoch. A recovery has replaced this leader, and its
  /// nodes must leave the old epoch together with it.
  public void yieldTo(Epoch newer, Optional<String> address) {
    for (var session : List.copyOf(sessions.values())) {
      session.link().send(new AgentMessage.ManagerEpoch(newer));
      session.link().send(new AgentMessage.NotLeader(address, List.of()));
    }
  }

  /// Returns the nodes' reports on their proxies; empty unless this manager leads. Any thread may
  /// call this method.
  public CompletableFuture<IngressFacts> ingress() {
    var facts = new CompletableFuture<IngressFacts>();
    loop.execute(() -> facts.complete(ingressServed()));
    return facts;
  }

  /// Returns the nodes' reports on their proxies. Pending changes are sent first, so that the
  /// reports are compared with an up-to-date ingress table.
  public IngressFacts ingressServed() {
    tables.flush();
    return tables.ingress.facts();
  }

  /// Returns the requests that the nodes have counted for the old and the new version of services
  /// that are being updated.
  public List<SideCounts> sideCounts() {
    return canaries.sums(store.state(), id -> CanaryTally.isRouted(store.state(), id), loop.now());
  }

  /// Returns the newest revision of the web certificates that all nodes have reached.
  public long certificatesServed() {
    return tables.certificates.servedEverywhere(store.state());
  }

  /// Returns the problems of overlay networks that follow from the nodes' reports; empty unless
  /// this manager leads. Any thread may call this method.
  public CompletableFuture<List<NetworkProblem>> networkProblems() {
    var problems = new CompletableFuture<List<NetworkProblem>>();
    loop.execute(() -> problems.complete(tables.overlay.problems(store.state())));
    return problems;
  }

  /// Sends a request to a node, and completes with whether the request was sent. The node's
  /// response arrives separately. A Ready node without a session is still connecting to a new
  /// leader, so this method keeps trying until the caller completes the future. Any thread may call
  /// this method.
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

  /// Answers an agent's Hello. If the node is a member and the host is not a clone of it, opens a
  /// session and sends everything that the agent needs.
  private void openSession(SessionLink link, NodeDescription description) {
    var nodeId = link.peerNodeId();
    if (store.state().cluster().isEmpty()) {
      // The swarm is being created, or the log was lost. Neither means that the node was removed.
      redirect(link);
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
    var tooOld = VersionRule.sessionRefusal(description);
    if (tooOld.isPresent()) {
      refuseVersion(link, node.get(), description, tooOld.get());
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
    link.send(messages.welcome());
    sendTrust(session);
    tables.opened(link);
    session.sendClaims(NodeOrders.claims(store.state(), nodeId));
    session.sendWhole(store.state().tasksOfNode(nodeId).values(), agentView());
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

  /// Refuses an agent that is too old, and stores the reason once. The node becomes Down after the
  /// usual timeout, so an upgrade within that time moves no tasks.
  private void refuseVersion(SessionLink link, Node node, NodeDescription described, String why) {
    Optional.ofNullable(sessions.get(node.id()))
        .map(NodeSession::link)
        .ifPresent(earlier -> {
          closed(earlier);
          earlier.close();
        });
    if (!node.status().message().equals(why)) {
      LOG.log(Level.WARNING, () -> "node " + node.name() + " is " + why);
      boolean isDown = node.status().state() == NodeState.DOWN;
      leader.nodeSeen(
          node.id(), isDown ? NodeState.DOWN : NodeState.DISCONNECTED, why, link.peerAddress());
      leader.nodeDescribed(node.id(), described);
    }
    link.send(new AgentMessage.HostRefused(why, /* isCopy= */ false));
    link.close();
  }

  /// Returns a function that converts a stored task into the task that its agent is sent.
  private UnaryOperator<Task> agentView() {
    var tasks = new NodeTasks(store.state());
    return task -> tasks.shown(tables.shown(task));
  }

  private void sendRoleIfChanged(ClusterState before, Node node) {
    var session = sessions.get(node.id());
    var role = AgentMessage.Role.of(node);
    if (session != null
        && !before.node(node.id()).map(AgentMessage.Role::of).equals(Optional.of(role))) {
      session.link().send(role);
    }
  }

  private void sendTrust(NodeSession session) {
    messages.trust(session.description()).ifPresent(session.link()::send);
  }

  private void sendSettingsIfChanged(ClusterState before) {
    if (messages.hasNewSettings(before)) {
      var welcome = messages.welcome();
      for (var session : sessions.values()) {
        session.link().allowSilence(liveness.linkSilence());
        session.link().send(welcome);
      }
    }
  }

  private void closeRemovedNode(String nodeId) {
    var session = sessions.remove(nodeId);
    tables.closed(nodeId);
    if (session != null) {
      session.link().send(new AgentMessage.NodeRemoved());
      session.link().close();
    }
  }

  /// Returns whether a change of `service` leaves its tasks the same for their agents. Usually only
  /// the labels matter, but the container names of a Compose project depend on more of the spec.
  private static boolean looksSameToNodes(ClusterState before, Service service) {
    return before.service(service.id()).stream()
        .allMatch(old ->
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

  /// Marks a task as possibly changed, so that the next flush compares it with what the agent has.
  private void touch(String nodeId, String taskId) {
    var session = sessions.get(nodeId);
    if (session != null) {
      session.touch(taskId);
      scheduleFlush();
    }
  }

  /// Schedules the sending of all pending changes, unless that is already scheduled. Changes that
  /// arrive together thus reach each node in one message.
  private void scheduleFlush() {
    if (!isFlushScheduled) {
      isFlushScheduled = true;
      loop.execute(() -> {
        isFlushScheduled = false;
        tables.flush();
        var agentView = agentView();
        sessions.forEach(
            (id, session) -> session.sendChanges(store.state().tasksOfNode(id), agentView));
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
      checkNodes();
    }
    livenessTimer = loop.schedule(CHECK_EVERY, this::checkLiveness);
  }

  /// Marks as Down the nodes whose agent or Docker Engine has been missing for too long.
  private void checkNodes() {
    long now = liveness.now();
    liveness.countSilent(node -> {
      var session = sessions.get(node.id());
      return session == null || 2 * session.silentNanos(now) >= liveness.silenceLimit(node.id());
    });

    for (var node : store.state().nodes().values()) {
      repeatLostReports(node);
      hosts
          .goneCopies(store.state(), node, now)
          .forEach(address -> leader.hostCopySeen(node.id(), address, false));
      if (node.status().state() == NodeState.DOWN) {
        if (isVersionRefused(node) && contacts.isSilent(node)) {
          leader.nodeSeen(node.id(), NodeState.DOWN, SILENT, "");
        }
        contacts.record(node);
        continue;
      }
      var session = sessions.get(node.id());
      long limit = liveness.silenceLimit(node.id());
      if (session == null) {
        if (liveness.isOverdue(node)) {
          markDown(node);
        } else if (node.status().state() == NodeState.READY && liveness.isLate(node)) {
          leader.nodeSeen(
              node.id(), NodeState.DISCONNECTED, "it has not connected to the new leader", "");
        }
      } else if (session.silentNanos(now) >= limit) {
        if (liveness.isSpared(node)) {
          disconnect(node.id(), "most nodes fell silent at once, so the leader waits a minute");
        } else {
          markDown(node);
        }
        session.link().close();
      } else if (session.isEngineGoneFor(limit, now) && !session.isCalledDown()) {
        session.callDown();
        leader.nodeSeen(node.id(), NodeState.DOWN, engineDownMessage(session), "");
      }
    }
  }

  private static String engineDownMessage(NodeSession session) {
    return session.description().engineOutage().equals(Optional.of(EngineOutage.STOPPED))
        ? NodeAbility.ENGINE_STOPPED.reason()
        : "the node's container engine does not answer";
  }

  /// Reports to the leader loop again whatever the store lacks about a connected node. The first
  /// report may have been lost with a batch that was not committed, and the node would otherwise
  /// stay Down, or without its description or volumes.
  private void repeatLostReports(Node node) {
    var session = sessions.get(node.id());
    if (session == null) {
      return;
    }
    if (node.status().state() != NodeState.READY && !session.isCalledDown()) {
      leader.nodeSeen(node.id(), NodeState.READY, "", session.link().peerAddress());
    } else if (session.isCalledDown()
        && !node.status().message().equals(engineDownMessage(session))) {
      leader.nodeSeen(node.id(), NodeState.DOWN, engineDownMessage(session), "");
    }
    if (!store.state().storable(session.description()).equals(node.description())) {
      leader.nodeDescribed(node.id(), session.description());
    }
    session
        .volumes()
        .filter(list ->
            VolumeReports.isNews(
                store.state(), node.id(), list.copies(), list.engineId(), list.rounds()))
        .ifPresent(
            list -> leader.volumesSeen(node.id(), list.copies(), list.engineId(), list.rounds()));
  }

  private void markDown(Node node) {
    LOG.log(Level.INFO, () -> "node " + node.id() + " (" + node.hostname() + ") is down");
    sessions.remove(node.id());
    tables.closed(node.id());
    var why = isVersionRefused(node) ? node.status().message() : SILENT;
    leader.nodeSeen(node.id(), NodeState.DOWN, why, "");
    contacts.record(node);
  }

  private static boolean isVersionRefused(Node node) {
    return StatusTexts.isVersionRefused(node.status().message());
  }

  private void redirect(SessionLink link) {
    link.send(messages.notLeader());
    link.close();
  }

  private Duration heartbeat() {
    return SwarmMessages.heartbeat(store.state());
  }
}
