package skep.cluster.dispatcher;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.SessionLink;
import skep.core.orchestrator.OrdersCodec;
import skep.core.orchestrator.RestartOrder;
import skep.core.orchestrator.TaskOrders;
import skep.model.ContainerOrder;
import skep.model.ContainerSpec.Mount;
import skep.model.NodeDescription;
import skep.model.PortConfig;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.model.CopyJob;
import skep.protocol.model.VolumeClaim;

/// The leader's end of one node's session: what was sent to the node, and when it last sent a
/// message. Runs on the dispatcher's loop.
final class NodeSession {
  private final SessionLink link;
  private final TreeMap<String, Sent> sentStates = new TreeMap<>();
  private final TreeSet<String> touched = new TreeSet<>();
  private final Function<FileReference, Optional<FileSpec>> fileData;
  private long assignmentsSent;
  private long lastContactNanos;
  private Optional<Long> engineGoneNanos = Optional.empty();
  private boolean isCalledDown;
  private NodeDescription description;
  private long claimsSent;
  private long jobsSent;
  private Optional<List<CopyJob>> jobs = Optional.empty();
  private Optional<AgentMessage.Volumes> volumes = Optional.empty();
  private Optional<List<VolumeClaim>> claims = Optional.empty();

  /// An agent enforces a withdrawn claim until it gets the assignments that follow from that.
  private boolean isClaimWithdrawn;

  /// What can change in a task that its node has, and matters to the node.
  ///
  /// @param composeLabels the labels of its service if `skep up` made that, else none. They include
  ///   all {@link TaskOrders}, so only the orders that other services get need their own component.
  private record Sent(
      TaskState desiredState,
      Optional<Duration> stopTimeout,
      Optional<ContainerOrder> order,
      boolean isLeaving,
      Optional<RestartOrder> restart,
      String hostname,
      List<Mount> mounts,
      SortedMap<String, String> composeLabels,
      List<PortConfig> maskedPorts) {
    static Sent of(Task task) {
      var orders = OrdersCodec.read(task);
      return new Sent(
          task.desiredState(),
          task.stopTimeout(),
          task.order(),
          orders.isLeaving(),
          orders.restart(),
          task.spec().containerSpec().hostname(),
          task.spec().containerSpec().mounts(),
          task.rules().hasComposeLabels() ? task.serviceLabels() : Collections.emptySortedMap(),
          orders.maskedPorts(task));
    }
  }

  /// @param fileData finds the data of a secret or config
  NodeSession(
      SessionLink link,
      NodeDescription description,
      long nowNanos,
      Function<FileReference, Optional<FileSpec>> fileData) {
    this.fileData = fileData;
    this.link = link;
    this.description = description;
    this.lastContactNanos = nowNanos;
  }

  SessionLink link() {
    return link;
  }

  /// The description that the agent last sent.
  NodeDescription description() {
    return description;
  }

  void described(NodeDescription given) {
    description = given;
  }

  /// The list of volumes that the agent last sent.
  Optional<AgentMessage.Volumes> volumes() {
    return volumes;
  }

  /// @return whether the list is newer than the last one
  boolean accept(AgentMessage.Volumes report) {
    if (volumes.filter(last -> last.number() >= report.number()).isPresent()) {
      return false;
    }
    volumes = Optional.of(report);
    return true;
  }

  /// Tells the node whose home it is, unless it knows.
  void sendClaims(List<VolumeClaim> current) {
    if (!claims.equals(Optional.of(current))) {
      isClaimWithdrawn |=
          claims.orElse(List.of()).stream()
              .anyMatch(
                  old -> current.stream().noneMatch(claim -> claim.name().equals(old.name())));
      claims = Optional.of(current);
      link.send(new AgentMessage.VolumeHomes(++claimsSent, current));
    }
  }

  /// Tells the node its copy jobs, unless it knows.
  void sendJobs(List<CopyJob> current) {
    if (!jobs.equals(Optional.of(current))) {
      jobs = Optional.of(current);
      link.send(new AgentMessage.CopyOrders(++jobsSent, current));
    }
  }

  /// Makes the node repeat its outcomes, which may have been lost with a batch.
  void repeatJobs() {
    jobs.filter(list -> !list.isEmpty())
        .ifPresent(list -> link.send(new AgentMessage.CopyOrders(++jobsSent, list)));
  }

  void recordContact(long nowNanos) {
    lastContactNanos = nowNanos;
  }

  long silentNanos(long nowNanos) {
    return nowNanos - lastContactNanos;
  }

  void engineUp() {
    engineGoneNanos = Optional.empty();
    isCalledDown = false;
  }

  void engineGone(long nowNanos) {
    engineGoneNanos = engineGoneNanos.or(() -> Optional.of(nowNanos));
  }

  boolean isEngineGoneFor(long limitNanos, long nowNanos) {
    return engineGoneNanos.filter(since -> nowNanos - since >= limitNanos).isPresent();
  }

  /// Whether the node is Down only because its engine is unreachable.
  boolean isCalledDown() {
    return isCalledDown;
  }

  void callDown() {
    isCalledDown = true;
  }

  void touch(String taskId) {
    touched.add(taskId);
  }

  /// Sends the node all of its tasks.
  ///
  /// @param shown a task as the node should see it now
  void sendWhole(Iterable<Task> tasks, UnaryOperator<Task> shown) {
    sentStates.clear();
    touched.clear();
    var all = new ArrayList<Task>();
    for (var bound : tasks) {
      if (isAssigned(bound)) {
        var task = shown.apply(bound);
        sentStates.put(task.id(), Sent.of(task));
        all.add(task);
      }
    }
    sendFiles(all);
    send(true, all, List.of());
  }

  /// Sends the node the changes of its tasks. The agent needs no copy of its own reports: only a
  /// new task, another desired state, other settings of `skep up` or a removal is sent.
  ///
  /// @param tasks currently bound to the node
  /// @param shown a task as the node should see it now
  void sendChanges(Map<String, Task> tasks, UnaryOperator<Task> shown) {
    var changed = new ArrayList<Task>();
    var added = new ArrayList<Task>();
    var removed = new ArrayList<String>();
    for (var id : touched) {
      var task = tasks.get(id);
      if (task == null) {
        if (sentStates.remove(id) != null) {
          removed.add(id);
        }
      } else if (isAssigned(task)) {
        var now = shown.apply(task);
        var before = sentStates.put(id, Sent.of(now));
        if (before == null) {
          added.add(now);
        }
        if (!Objects.equals(before, sentStates.get(id))) {
          changed.add(now);
        }
      }
    }
    touched.clear();
    sendFiles(added);
    if (!changed.isEmpty() || !removed.isEmpty() || isClaimWithdrawn) {
      isClaimWithdrawn = false;
      send(false, changed, removed);
    }
  }

  /// Tasks of a global service are bound to their node from the start, but assigned to the agent
  /// only after the scheduler has checked the node.
  private static boolean isAssigned(Task task) {
    return task.state().compareTo(TaskState.ASSIGNED) >= 0;
  }

  /// Sends each file that these tasks need for their containers, once.
  private void sendFiles(List<Task> tasks) {
    var files = new TreeMap<String, FileReference>();
    for (var task : tasks) {
      boolean needsContainer =
          task.state().compareTo(TaskState.READY) < 0
              && task.desiredState().compareTo(TaskState.COMPLETE) <= 0;
      if (needsContainer) {
        task.spec().containerSpec().files().forEach(file -> files.put(file.dataId(), file));
      }
    }
    files.forEach((id, file) ->
        fileData.apply(file).ifPresent(spec -> link.send(new AgentMessage.FileData(id, spec))));
  }

  private void send(boolean whole, List<Task> tasks, List<String> removed) {
    link.send(new AgentMessage.Assignments(++assignmentsSent, whole, tasks, removed));
  }
}
