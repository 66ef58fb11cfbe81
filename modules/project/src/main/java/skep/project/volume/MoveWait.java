package skep.project.volume;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.common.Exit;
import skep.common.MovesApi;
import skep.common.ProjectContext;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.Wait;
import skep.health.SafeText;
import skep.health.StandbyText;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MovePhase;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.text.GoDuration;

/// Follows a move, a promotion or a restore until its services run again, and reports on stderr.
/// The leader does the work, so ending the wait changes nothing.
public final class MoveWait {
  /// How long copying takes depends on the data.
  public static final Duration DEFAULT_TIMEOUT = Duration.ofHours(24);

  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration POLL = Duration.ofMillis(200);

  private final ProjectContext context;
  private final Duration timeout;
  private String lastShown = "";

  public MoveWait(ProjectContext context) {
    this(context, DEFAULT_TIMEOUT);
  }

  public MoveWait(ProjectContext context, Duration timeout) {
    this.context = context;
    this.timeout = timeout;
  }

  /// @return the move when it is done and its services run
  /// @throws UserError if it fails, the time is up, or the user interrupts
  public VolumeMove follow(VolumeMove begun) {
    var name = begun.volumes().firstKey();
    var what = "the %s of volume %s".formatted(begun.cause().wire(), begun.name());
    var hint = "see `skep volume inspect --pretty %s`".formatted(name);
    var stillRunning = "it goes on; %s, or run `skep volume mv --cancel %s`".formatted(hint, name);
    var start = context.pacer().now();
    try (var _ = context.pacer().onInterrupt(() -> context.warn("Interrupted; " + stillRunning))) {
      var move =
          new Wait(context.pacer(), timeout, POLL)
              .found(
                  () -> ended(begun.id()),
                  () -> {
                    throw new UserError(
                        Exit.TIMED_OUT,
                        "%s has not ended within %s".formatted(what, GoDuration.format(timeout)),
                        stillRunning);
                  });
      if (move.phase() == MovePhase.FAILED) {
        throw new UserError(
            Exit.FAILED,
            "%s failed: %s".formatted(what, SafeText.line(move.error())),
            "the home was not changed, and the command can be repeated; " + hint);
      }
      var left = timeout.minus(Duration.between(start, context.pacer().now()));
      awaitTasks(move, left.compareTo(START_TIMEOUT) < 0 ? left : START_TIMEOUT);
      return move;
    } catch (InterruptedException _) {
      throw new UserError(Exit.INTERRUPTED, "stopped waiting for " + what, stillRunning);
    }
  }

  private Optional<VolumeMove> ended(String id) {
    var move = context.get(MovesApi.get(id));
    // Without a job to wait for, that phase lasts a few milliseconds.
    boolean isPassing =
        move.phase() == MovePhase.WAITING
            && context.pacer().now().isBefore(move.since().plusSeconds(1));
    if (!move.phase().isOver() && !isPassing) {
      say(StandbyText.phase(move));
    }
    return Optional.of(move).filter(_ -> move.phase().isOver());
  }

  private void awaitTasks(VolumeMove move, Duration limit) throws InterruptedException {
    var waiting = new ArrayList<Task>();
    new Wait(context.pacer(), limit, POLL)
        .found(
            () -> {
              var found = waitingTasks(move);
              waiting.clear();
              waiting.addAll(found);
              if (!found.isEmpty()) {
                say("starting " + String.join(", ", found.stream().map(Task::name).toList()));
              }
              return Optional.of(move).filter(_ -> found.stream().allMatch(MoveWait::needsAction));
            },
            () -> move);
    if (!waiting.isEmpty()) {
      var task = waiting.getFirst();
      var cause = task.status().err().isEmpty() ? task.state().wire() : task.status().err();
      throw new UserError(
          Exit.TIMED_OUT,
          "volume %s is on %s now, but %s does not run: %s"
              .formatted(move.name(), move.target().nodeName(), task.name(), SafeText.line(cause)),
          "see `skep service why %s`".formatted(task.serviceName()));
    }
  }

  private static boolean needsAction(Task task) {
    return task.status().cause().kind() == CauseKind.VOLUME_BLOCKED && task.nodeId().isEmpty();
  }

  /// The tasks that need the volumes and do not run yet.
  private List<Task> waitingTasks(VolumeMove move) {
    var waiting = new TreeMap<String, Task>();
    for (var name : move.volumes().keySet()) {
      var volume = new VolumeClient(context).get(name);
      var names =
          volume
              .copyOn(move.target().nodeId())
              .filter(copy -> copy.role() == CopyRole.HOME)
              .stream()
              .flatMap(home -> home.tasks().stream())
              .toList();
      for (var service : volume.services()) {
        context.get(TasksApi.ofService(service)).stream()
            .filter(task -> task.isLive() && task.state() != TaskState.RUNNING)
            .filter(task -> names.contains(task.name()))
            .forEach(task -> waiting.put(task.name(), task));
      }
    }
    return List.copyOf(waiting.values());
  }

  private void say(String text) {
    if (!text.equals(lastShown)) {
      lastShown = text;
      context.warn(SafeText.line(text));
    }
  }
}
