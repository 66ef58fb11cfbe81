package skep.cluster.node;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import skep.base.Directories;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.node.Membership.Parts;
import skep.cluster.node.NodePlan.NodeStep;
import skep.cluster.node.NodePlan.Part;
import skep.cluster.node.Renewal.Issued;
import skep.cluster.node.manager.ManagerRuntime;
import skep.cluster.node.manager.ManagerRuntime.LogUse;
import skep.cluster.node.manager.ManagerRuntime.OutdatedException;
import skep.cluster.node.state.SavedNode;
import skep.cluster.node.state.StateDirectory;
import skep.cluster.session.AgentMessage;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;
import skep.text.Failures;

/// Carries out the steps that {@link NodePlan} chooses: changes of the role, and restarts of failed
/// parts. Runs on the node's own thread, except for {@link #role}, {@link #epochSeen} and {@link
/// #failed}.
///
/// Within each step, the order of the writes is such that a node that crashes at any point starts
/// again and continues.
final class NodeSteps {
  private static final System.Logger LOG = System.getLogger(Membership.class.getName());
  private static final Duration RETRY = Duration.ofSeconds(1);

  final RestartPause agentPause;
  final RestartPause managerPause;
  private final Membership member;
  private final StateDirectory directory;
  private final NodeThread thread;
  private final Consumer<String> onUnstoppable;

  /// The role that a manager last sent for this node.
  private volatile Optional<AgentMessage.Role> role = Optional.empty();

  /// That role until this node acts on it, then empty.
  private final AtomicReference<Optional<AgentMessage.Role>> newRole =
      new AtomicReference<>(Optional.empty());

  /// Certificate that the leader has issued and this node does not use yet.
  private Optional<Issued> granted = Optional.empty();

  /// Manager that was stopped after a failure; its threads may still run.
  private Optional<ManagerRuntime> lastManager = Optional.empty();

  /// The last manager that could not write its log.
  private Optional<ManagerRuntime> withFailedLog = Optional.empty();

  private boolean isRemoved;
  private boolean isRetryPlanned;

  NodeSteps(
      Membership member,
      StateDirectory directory,
      NodeThread thread,
      Consumer<String> onUnstoppable) {
    this.member = member;
    this.directory = directory;
    this.thread = thread;
    this.onUnstoppable = onUnstoppable;
    this.agentPause = new RestartPause("this node's agent", thread, this::followPlan);
    this.managerPause = new RestartPause("this node's manager", thread, this::followPlan);
  }

  Optional<AgentMessage.Role> role() {
    return role;
  }

  void role(AgentMessage.Role assigned) {
    var message = assigned.message();
    if (!message.isEmpty() && !role.map(AgentMessage.Role::message).orElse("").equals(message)) {
      LOG.log(Level.WARNING, () -> "this manager has no vote: " + message);
    }
    role = Optional.of(assigned);
    newRole.set(role);
    thread.later(this::followPlan);
  }

  void epochSeen(Epoch seen, boolean isFollowed) {
    try {
      if (isFollowed) {
        member.epochs().follow(seen);
      } else {
        member.epochs().saw(seen);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the new epoch of the swarm could not be saved", e);
    }
    thread.later(this::followPlan);
  }

  void removedFromSwarm() {
    LOG.log(Level.WARNING, "this node was removed from the swarm");
    isRemoved = true;
    followPlan();
  }

  void failed(RestartPause pause, Throwable cause) {
    thread.later(() -> {
      pause.because(cause);
      followPlan();
    });
  }

  /// The manager has left its group, because it could not write its log. Like one with a damaged
  /// log, the node stays active and passes requests on to the other managers.
  void logFailed(String why) {
    withFailedLog = member.manager();
    member.setCondition(
        LocalState.ACTIVE, why + "; the manager starts again by itself once its disk has room");
    managerPause.because(new IOException(why));
    followPlan();
  }

  /// Forgets what the managers of the last swarm have sent.
  void reset() {
    role = Optional.empty();
    newRole.set(Optional.empty());
    granted = Optional.empty();
    lastManager = Optional.empty();
    withFailedLog = Optional.empty();
    isRemoved = false;
  }

  void followPlan() {
    while (member.parts().isPresent()) {
      var step = next(member.parts().orElseThrow());
      if (step == NodeStep.REST) {
        return;
      }
      try {
        carryOut(step, member.parts().orElseThrow());
      } catch (IOException e) {
        var wanted = role.map(AgentMessage.Role::role).orElse(NodeRole.WORKER).wire();
        LOG.log(
            Level.WARNING,
            () ->
                "this node cannot become a %s yet, and tries again: %s"
                    .formatted(wanted, Failures.message(e)));
        step = NodeStep.WAIT;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
      if (step == NodeStep.WAIT) {
        newRole.compareAndSet(Optional.empty(), role);
        retry();
        return;
      }
    }
  }

  private void retry() {
    if (!isRetryPlanned) {
      isRetryPlanned = true;
      thread.later(
          RETRY,
          () -> {
            isRetryPlanned = false;
            followPlan();
          });
    }
  }

  private NodeStep next(Parts now) {
    return NodePlan.next(
        new NodePlan.Saved(now.identity().role(), now.raftId(), member.lostRaftId()),
        new NodePlan.Running(
            agentPause.state() == Part.RUNS && now.hasAgentFailed()
                ? Part.FAILED
                : agentPause.state(),
            managerPart(now),
            now.manager().map(ManagerRuntime::epoch).orElse(Epoch.FIRST)),
        new NodePlan.Wanted(
            member.epochs().newest(),
            isRemoved,
            newRole.get(),
            granted
                .map(Issued::response)
                .map(a -> new AgentMessage.Role(a.role(), a.raftId(), ""))));
  }

  private Part managerPart(Parts now) {
    if (member.isOutdated()) {
      return Part.OUTDATED;
    }
    if (managerPause.state() != Part.RUNS) {
      return managerPause.state();
    }
    if (withFailedLog.isPresent() && withFailedLog.equals(now.manager())) {
      return directory.hasRoomForLog() ? Part.FAILED : Part.DISK_FULL;
    }
    return now.manager()
        .map(own -> own.hasFailed() ? Part.FAILED : own.isReadOnly() ? Part.READ_ONLY : Part.RUNS)
        .orElse(Part.ABSENT);
  }

  private void carryOut(NodeStep step, Parts now) throws IOException, InterruptedException {
    switch (step) {
      case REST -> {}
      case WAIT -> granted = Optional.empty();
      case LEAVE -> {
        var epoch = member.epochs().newest();
        var aside = member.forgetSwarm();
        LOG.log(
            Level.WARNING,
            () ->
                "this node has left the swarm%s; its named volumes stay in Docker%s"
                    .formatted(
                        epoch.isFirst() ? "" : ", which was recovered in epoch " + epoch.number(),
                        aside.isEmpty() ? "" : ", and its log is kept in " + aside));
      }
      case STOP_FAILED_AGENT -> {
        now.closeAgent();
        agentPause.begin();
      }
      case START_AGENT -> startAgent(now);
      case STOP_FAILED_MANAGER -> {
        // This gives up what is left of the leadership, too: the other managers elect another.
        lastManager = now.manager();
        stopManager(now, now.saved());
        managerPause.begin();
      }
      case START_MANAGER -> startManager(now);
      case RETIRE_MANAGER -> {
        now.manager().orElseThrow().reports().sayFarewell(thread::later);
        member.retired(
            OutdatedException.text(now.manager().orElseThrow().epoch(), member.epochs().newest()));
        stopManager(now, now.saved());
      }
      case ASK_LEADER -> {
        var asked = newRole.get();
        granted = Optional.of(now.renewal().issue());
        // Unless a manager has assigned another role meanwhile.
        newRole.compareAndSet(asked, Optional.empty());
      }
      case KEEP_CERTIFICATE -> now.renewal().keep(granted().identity());
      case BECOME_MANAGER -> becomeManager(now, granted());
      case BECOME_WORKER -> becomeWorker(now, granted().identity());
    }
  }

  private Issued granted() {
    var taken = granted.orElseThrow();
    granted = Optional.empty();
    return taken;
  }

  void startAgent(Parts now) {
    try {
      member.runAgent(
          now.tls(), member.means(now.identity()), now.saved(), now.manager(), now.trust());
      agentPause.end();
      LOG.log(Level.INFO, "this node's agent runs again");
    } catch (RuntimeException e) {
      agentPause.again(e);
    }
  }

  void startManager(Parts now) {
    try {
      if (lastManager.filter(last -> !last.hasEnded()).isPresent()) {
        if (lastManager.get().isComputing()) {
          onUnstoppable.accept("a thread of this node's manager cannot be stopped");
        }
        throw new IOException("a thread of its last run has not ended yet");
      }
      var started = member.startManager(now.saved(), now.tls(), now.trust(), LogUse.RESUME);
      lastManager = Optional.empty();
      managerPause.end();
      member.setParts(now.with(now.saved(), started));
      if (started.filter(manager -> !manager.isReadOnly()).isPresent()) {
        member.setCondition(LocalState.ACTIVE, "");
        LOG.log(Level.INFO, "this node's manager runs again");
      }
    } catch (IOException | RuntimeException e) {
      managerPause.again(e);
    }
  }

  private void becomeManager(Parts now, Issued issued) throws IOException {
    var response = issued.response();
    var saved = now.saved();
    stopManager(now, saved);
    member.setCondition(LocalState.ACTIVE, "");
    if (!saved.isManager() || !saved.raftId().equals(response.raftId())) {
      dropLog();
      saved = saved.asManager(response);
      saved.save(directory.path());
    }
    // Its peers must see a manager from the first connection on; the certificate is kept once the
    // log it goes with is there.
    now.tls().update(issued.identity());
    var started = member.startManager(saved, now.tls(), now.trust(), LogUse.BEGIN);
    if (started.isPresent()) {
      member.setParts(now.with(saved, started));
      now.renewal().keep(issued.identity());
      LOG.log(Level.INFO, () -> "this node is a manager now, raft id " + response.raftId());
    }
  }

  private void becomeWorker(Parts now, NodeIdentity next) throws IOException {
    var saved = now.saved().asWorker();
    stopManager(now, saved);
    lastManager = Optional.empty();
    managerPause.end();
    member.setCondition(LocalState.ACTIVE, "");
    saved.save(directory.path());
    dropLog();
    Directories.deleteTreeQuietly(directory.stats());
    now.trust().becameWorker();
    now.renewal().keep(next);
    LOG.log(Level.INFO, "this node is a worker now");
  }

  void stopManager(Parts now, SavedNode saved) {
    member.setParts(now.with(saved, Optional.empty()));
    withFailedLog = Optional.empty();
    now.manager().ifPresent(ManagerRuntime::close);
  }

  private void dropLog() throws IOException {
    if (member.hasLostLog()) {
      var aside = directory.setLogAside(InstantSource.system().instant());
      LOG.log(Level.WARNING, () -> "the damaged log is kept in " + aside);
    } else {
      directory.forgetLog();
    }
  }
}
