package skep.core.history;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.volumes.ReplacedVolumes;
import skep.health.NodeHealth;
import skep.health.OomText;
import skep.health.ScheduleText;
import skep.model.Deployment;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.OomKills;
import skep.model.ScheduleStatus;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskImage;
import skep.model.Volume;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MovePhase;

/// Records the failures in one pass of the leader. Those of one service share an entry while they
/// continue, so a pass writes at most one entry for all tasks of a service.
public final class FailureRecorder {
  /// A failure that follows the last one later than this gets a new entry.
  private static final Duration EPISODE_GAP = Duration.ofMinutes(15);

  /// The action for tasks that were killed after their stop grace period. The history counts these
  /// tasks, but not as failures.
  private static final String KILLED = "task killed";

  private static final int CAUSES_MAX = 3;
  private static final int NODES_MAX = 20;

  private final ClusterState before;
  private final ClusterState after;
  private final Draft draft;
  private final Instant now;

  /// By service id.
  private final SortedMap<String, List<Task>> failed = new TreeMap<>();

  /// Tasks that ended with their host or its Engine, by service id.
  private final SortedMap<String, List<Task>> interrupted = new TreeMap<>();

  private FailureRecorder(ClusterState before, Draft draft, Instant now) {
    this.before = before;
    this.after = draft.state();
    this.draft = draft;
    this.now = now;
  }

  /// Records nothing before the first change: the history begins with that change.
  ///
  /// @param before the state after the requests of the pass
  public static void record(ClusterState before, Draft draft, Instant now) {
    if (!before.all(HistoryEntry.KIND).isEmpty()) {
      new FailureRecorder(before, draft, now).record();
    }
  }

  private void record() {
    for (var action : draft.batch().actions()) {
      switch (action) {
        case StoreAction.Put(Task task) -> task(task.asEnded());
        case StoreAction.Put(Node node) -> before.node(node.id()).ifPresent(old -> node(old, node));
        case StoreAction.Put(Service service) ->
            before.service(service.id()).ifPresent(old -> service(old, service));
        case StoreAction.Put(Volume volume) -> volume(volume);
        case StoreAction.Put(VolumeMove move) when move.phase().isOver() -> ended(move);
        case StoreAction.Put(Deployment deployment) when !deployment.isRunning() ->
            ended(deployment);
        default -> {}
      }
    }
    failed.forEach((id, tasks) -> count(id, "task failed", tasks));
    interrupted.forEach((id, tasks) -> count(id, "task interrupted", tasks));
  }

  private static boolean isFailed(Task task) {
    return task.state() == TaskState.FAILED || task.state() == TaskState.REJECTED;
  }

  private static boolean isKilled(Task task) {
    return task.status().cause().kind() == CauseKind.KILLED;
  }

  private static String lateStop(Task task) {
    return "it did not stop within " + String.join("", task.status().cause().subjects());
  }

  private void task(Task task) {
    var old = before.task(task.id()).map(Task::asEnded);
    int kills = OomKills.count(task.oomKills()) - OomKills.count(old.flatMap(Task::oomKills));
    if (kills > 0 && !OomText.isFatal(task)) {
      after
          .service(task.serviceId())
          .ifPresent(
              service -> count(service, "process killed", List.of(task), kills, OomText::cause));
    }
    int restarts =
        task.status().restarts().count() - old.map(it -> it.status().restarts().count()).orElse(0);
    if (restarts > 0) {
      after
          .service(task.serviceId())
          .ifPresent(service ->
              count(
                  service,
                  "restarted without a leader",
                  List.of(task),
                  restarts,
                  FailureRecorder::lastExit));
    }
    if (isKilled(task) && old.filter(FailureRecorder::isKilled).isEmpty()) {
      after
          .service(task.serviceId())
          .ifPresent(
              service -> count(service, KILLED, List.of(task), 1, FailureRecorder::lateStop));
    }
    if (isFailed(task) && old.filter(FailureRecorder::isFailed).isEmpty()) {
      var group = task.status().cause().kind() == CauseKind.INTERRUPTED ? interrupted : failed;
      group.computeIfAbsent(task.serviceId(), _ -> new ArrayList<>()).add(task);
    }
  }

  private static String lastExit(Task task) {
    var exit = task.status().restarts().lastExit();
    return exit.isEmpty()
        ? "exit code 0"
        : FailureCause.of(task.withStatus(task.status().withErr(exit)));
  }

  private void node(Node old, Node node) {
    boolean isDown = node.status().state() == NodeState.DOWN;
    boolean wasDown = old.status().state() == NodeState.DOWN;
    if (old.hostname().isEmpty()) {
      if (!node.hostname().isEmpty()) {
        event(HistoryEntry.of(now, EntryType.INFO, node, "joined", List.of()));
      }
    } else if (isDown && !wasDown) {
      var cause = List.of(NodeHealth.cause(node.reason()));
      event(HistoryEntry.of(now, EntryType.FAILURE, node, "down", cause));
    } else if (wasDown && !isDown) {
      event(HistoryEntry.of(now, EntryType.INFO, node, "back", List.of()));
    }
  }

  private void service(Service old, Service service) {
    for (var image : service.replacedImages().entrySet()) {
      if (!image.getValue().equals(old.replacedImages().get(image.getKey()))) {
        var detail = "another tool gave it the image " + TaskImage.shortId(image.getValue());
        event(HistoryEntry.of(now, EntryType.INFO, service, "image replaced", List.of(detail)));
      }
    }
    var was = old.rollout();
    var is = service.rollout();
    if (is.isPaused() && !(was.isPaused() && was.isRollback() == is.isRollback())) {
      failedUpdate(service, is.isRollback() ? "rollback paused" : "update paused");
    } else if (is.isRollback() && !was.isRollback()) {
      failedUpdate(service, "update rolled back");
    }
    var run =
        service.scheduleStatus().filter(status -> status.state() == ScheduleStatus.RunState.FAILED);
    if (run.isPresent() && old.scheduleStatus().filter(ScheduleStatus::isRunning).isPresent()) {
      var tasks =
          tasks(service)
              .filter(task -> task.specVersion().equals(run.get().run()))
              .filter(task -> task.state() != TaskState.COMPLETE);
      var exceeded = ScheduleText.exceededLimit(run.get());
      count(
          service, "run failed", tasks.toList(), 1, task -> exceeded.orElseGet(() -> cause(task)));
    }
  }

  private void volume(Volume volume) {
    for (var home : volume.homes()) {
      var old = before.object(Volume.KIND, volume.id()).flatMap(it -> it.homeOn(home.nodeId()));
      if (home.replacement().isPresent()
          && old.filter(it -> !it.replacement().equals(home.replacement())).isPresent()) {
        var details = ReplacedVolumes.consequences(volume.name(), home);
        event(HistoryEntry.of(now, EntryType.INFO, volume, "replaced", details));
      }
    }
  }

  private void ended(VolumeMove move) {
    if (before.object(VolumeMove.KIND, move.id()).filter(old -> old.phase().isOver()).isEmpty()) {
      boolean isDone = move.phase() == MovePhase.DONE;
      var action = move.cause().wire() + (isDone ? " done" : " failed");
      MoveEntries.of(after, move, isDone ? EntryType.INFO : EntryType.FAILURE, action, now)
          .forEach(this::event);
    }
  }

  /// Viewers of other stacks read the history too, so it has no output of a health check.
  private void ended(Deployment deployment) {
    var details = new ArrayList<String>();
    details.add(deployment.title() + " " + deployment.outcome());
    if (!deployment.reason().isEmpty()) {
      details.add(FailureCause.withoutCheckOutput(deployment.reason()));
    }
    var type =
        switch (deployment.verdict()) {
          case FAILED, ROLLED_BACK -> EntryType.FAILURE;
          case RUNNING, SUCCEEDED, REPLACED -> EntryType.INFO;
        };
    var action = deployment.verdict().wire().replace('-', ' ');
    var entry =
        HistoryEntry.of(now, type, deployment, action, details)
            .withAuthor(deployment.author())
            .withStartedAt(Optional.of(deployment.startedAt()));
    HistorySeries.DEPLOYMENTS.append(draft, entry);
  }

  private Stream<Task> tasks(Service service) {
    return after.tasksOfService(service.id()).values().stream();
  }

  private void failedUpdate(Service service, String action) {
    var since = before.service(service.id()).orElse(service).specVersion();
    var causes =
        tasks(service)
            .filter(task -> isFailed(task) && task.specVersion().equals(since))
            .limit(1)
            .map(FailureCause::of);
    event(HistoryEntry.of(now, EntryType.FAILURE, service, action, causes.toList()));
  }

  private void event(HistoryEntry entry) {
    HistorySeries.EVENTS.append(draft, entry);
  }

  private void count(String serviceId, String action, List<Task> tasks) {
    after
        .service(serviceId)
        .filter(service -> service.schedule().isEmpty())
        .ifPresent(service -> count(service, action, tasks, tasks.size(), this::cause));
  }

  /// Adds failures to the service's open entry, or to a new one.
  private void count(
      Service service, String action, List<Task> tasks, int count, Function<Task, String> cause) {
    var open = open(service, action);
    var type = action.equals(KILLED) ? EntryType.INFO : EntryType.FAILURE;
    var entry =
        open.orElseGet(() -> HistoryEntry.of(now, type, service, action, List.of()).withCount(0));
    var causes =
        tasks.isEmpty()
            ? Stream.of("no node could run it")
            : tasks.stream().limit(NODES_MAX).map(cause);
    var nodes = tasks.stream().flatMap(task -> task.nodeId().flatMap(after::node).stream());
    var counted =
        entry
            .withLastTime(now)
            .withCount(entry.count() + count)
            .withDetails(merged(entry.details(), causes, CAUSES_MAX))
            .withNodes(merged(entry.nodes(), nodes.map(Node::name), NODES_MAX));
    if (open.isPresent()) {
      draft.put(counted);
    } else {
      HistorySeries.TASKS.append(draft, counted);
    }
  }

  private String cause(Task task) {
    return isFailed(task) ? FailureCause.of(task) : "its node was down, drained or removed";
  }

  private static List<String> merged(List<String> known, Stream<String> more, int max) {
    return Stream.concat(known.stream(), more).distinct().limit(max).toList();
  }

  /// The entry of the service's last such failure, if it is recent and the service is unchanged
  /// since.
  private Optional<HistoryEntry> open(Service service, String action) {
    return newest(HistorySeries.TASKS, service, Instant.MIN, action::equals)
        .filter(last -> Duration.between(last.lastTime(), now).abs().compareTo(EPISODE_GAP) <= 0)
        .filter(
            last -> newest(HistorySeries.CHANGES, service, last.lastTime(), _ -> true).isEmpty());
  }

  private Optional<HistoryEntry> newest(
      HistorySeries series, Service service, Instant later, Predicate<String> isAction) {
    for (var entry : series.entries(draft.state()).descendingMap().values()) {
      if (!entry.time().isAfter(later)) {
        break;
      }
      if (entry.name().equals(service.name())
          && entry.objectKind().equals(Service.KIND.word())
          && isAction.test(entry.action())) {
        return Optional.of(entry);
      }
    }
    return Optional.empty();
  }
}
