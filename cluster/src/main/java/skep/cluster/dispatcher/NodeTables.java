package skep.cluster.dispatcher;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import skep.cluster.dispatcher.ConnectionDrain.Versions;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.Store;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.SessionLink;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.volumes.VolumeFacts;
import skep.model.Cluster;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.IngressConfig;
import skep.model.Node;
import skep.model.Task;

/// All tables that the leader publishes to nodes. Lets a task stop when no node sends it
/// connections any more. Runs on the dispatcher's loop.
final class NodeTables {
  final IngressPublisher ingress;
  final OverlayPublisher overlay = new OverlayPublisher();
  final CertificatePublisher certificates = new CertificatePublisher();

  /// In the order of sending: routes come after the networks and certificates that they use.
  private final List<TablePublisher<?>> all;

  private final EventLoop loop;
  private final Store store;
  private final BiConsumer<String, String> onReleased;
  private final ConnectionDrain gate;
  private Optional<EventLoop.Timer> timer = Optional.empty();
  private boolean isReleasePlanned;

  /// @param onReleased called with node and task when the stop order may be sent
  NodeTables(EventLoop loop, Store store, BiConsumer<String, String> onReleased) {
    this.loop = loop;
    this.store = store;
    this.onReleased = onReleased;
    this.ingress = new IngressPublisher(loop);
    this.gate = new ConnectionDrain(ingress.feed);
    this.all = List.of(overlay, certificates, ingress);
  }

  /// This manager has become the leader, or is no longer the leader.
  void restart() {
    gate.clear();
    all.forEach(table -> table.restart(store.state()));
    timer.ifPresent(EventLoop.Timer::cancel);
    timer = Optional.empty();
  }

  /// A node's session begins.
  void opened(SessionLink link) {
    flush();
    gate.returned(link.peerNodeId());
    all.forEach(table -> table.opened(link, store.state()));
  }

  /// A node's session has ended. Tasks no longer wait for it, unless the log says that it is ready.
  void closed(String nodeId) {
    all.forEach(table -> table.nodes.remove(nodeId));
    release();
  }

  void applied(ClusterState before, ClusterState after, Batch batch) {
    all.forEach(table -> table.applied(before, after, batch));
    for (var action : batch.actions()) {
      if (action.kind().equals(Task.KIND)
          && after.task(action.id()).filter(t -> !t.state().isTerminal()).isEmpty()) {
        gate.forget(action.id());
      } else if (action.kind().equals(Node.KIND)) {
        // Tasks do not wait for nodes that are not ready.
        planRelease();
      }
    }
  }

  /// Sends the changes since the last call to the nodes.
  void flush() {
    all.forEach(table -> table.flush(store.state()));
  }

  void served(String nodeId, AgentMessage.IngressServed report) {
    ingress.node(nodeId).ifPresent(node -> node.served(report));
    release();
  }

  void served(String nodeId, AgentMessage.OverlayServed report) {
    overlay.served(nodeId, report);
    release();
  }

  /// `task` as its node should see it now. A task whose volume has got another home stops at once,
  /// because its writes would be lost, and because its node would start it again if it is fenced.
  Task shown(Task task) {
    if (!task.isLive() && new VolumeFacts(store.state()).hasLostHome(task)) {
      return task;
    }
    var shown =
        gate.shown(
            task,
            new Versions(ingress.version(store.state()), overlay.version(store.state())),
            loop.nanoTime());
    if (shown.desiredState() != task.desiredState()) {
      // All nodes may already have confirmed the table before this task was marked, so no further
      // report would come.
      planRelease();
    }
    return shown;
  }

  private void planRelease() {
    if (!isReleasePlanned) {
      isReleasePlanned = true;
      loop.execute(this::release);
    }
  }

  private void release() {
    isReleasePlanned = false;
    var awaited = new TreeSet<String>();
    ingress.nodes.values().forEach(node -> awaited.addAll(node.awaited()));
    var state = store.state();
    var served = new Versions(ingress.servedEverywhere(state), overlay.servedEverywhere(state));
    var released = gate.release(served, awaited, timeouts(), loop.nanoTime());
    released.forEach(task -> onReleased.accept(task.nodeId(), task.taskId()));
    scheduleCheck();
  }

  private void scheduleCheck() {
    timer.ifPresent(EventLoop.Timer::cancel);
    timer =
        gate.nextCheck(timeouts(), loop.nanoTime()).map(wait -> loop.schedule(wait, this::release));
  }

  private ConnectionDrain.Timeouts timeouts() {
    var config =
        store
            .state()
            .cluster()
            .map(Cluster::spec)
            .flatMap(ClusterSpec::ingress)
            .orElse(IngressConfig.DEFAULTS);
    return new ConnectionDrain.Timeouts(config.deadline(), config.grace());
  }
}
