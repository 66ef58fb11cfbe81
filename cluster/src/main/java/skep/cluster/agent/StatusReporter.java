package skep.cluster.agent;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import skep.cluster.loop.EventLoop;
import skep.cluster.session.AgentMessage.Observed;
import skep.cluster.session.AgentMessage.Report;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;

/// Delivers the statuses of a node's tasks to the leader. [Agent] adds each status that
/// [TaskRunner] observes, and this class sends the statuses over the [AgentSession] in numbered
/// reports.
///
/// - All state belongs to the agent's event loop.
/// - Only the latest status of each task is kept.
/// - A status is kept until the leader confirms its report, or until its task is removed. After a
///   lost connection, leader or message, the status is sent again.
/// - Statuses are batched, because each report becomes an entry in the managers' Raft log.
/// - Adding a status sends nothing. The caller must also call [#reportSoon].
final class StatusReporter {
  /// The minimum time between reports. Statuses observed during this time are sent together.
  private static final Duration REPORT_PERIOD = Duration.ofMillis(100);

  /// The longer time between reports that applies while no unsent status is urgent. Waiting saves
  /// entries in the managers' Raft log.
  private static final Duration STEP_PERIOD = Duration.ofMillis(500);

  /// How long a report may stay unconfirmed before its statuses are sent again.
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(5);

  /// The most statuses in one report, which keeps a report well below the size limit of a Raft log
  /// entry.
  private static final int MAX_STATUSES = 500;

  private static final long UNSENT = 0;

  private final EventLoop loop;
  private final AgentSession session;

  /// Tells whether the engine is currently starting a container.
  private final BooleanSupplier isStarting;

  private final TreeMap<String, Entry> entries = new TreeMap<>();

  /// The number of the last report sent in this session, or 0 before the first report.
  private long lastNumber;

  private Optional<EventLoop.Timer> reportTimer = Optional.empty();
  private Optional<EventLoop.Timer> resendTimer = Optional.empty();
  private long reportedNanos;
  private long reportDueNanos;

  /// A task's status that the leader has not confirmed yet.
  ///
  /// @param sentIn the number of the report that carried the status, or [#UNSENT]
  private record Entry(TaskStatus status, long sentIn) {}

  StatusReporter(EventLoop loop, AgentSession session, BooleanSupplier isStarting) {
    this.loop = loop;
    this.session = session;
    this.isStarting = isStarting;
    this.reportedNanos = loop.nanoTime() - REPORT_PERIOD.toNanos();
  }

  void add(String taskId, TaskStatus status) {
    entries.put(taskId, new Entry(status, UNSENT));
  }

  /// Discards the status of a task that no longer exists.
  void drop(String taskId) {
    entries.remove(taskId);
  }

  /// Discards the statuses of all tasks except the given ones.
  void retain(Set<String> taskIds) {
    entries.keySet().retainAll(taskIds);
  }

  /// Begins a new session. Report numbers restart at 1, and all unconfirmed statuses will be sent
  /// again.
  void connected() {
    lastNumber = 0;
    markAllUnsent();
  }

  /// Discards the statuses of a report that the leader has committed to the Raft log.
  void confirmed(long number) {
    entries.values().removeIf(entry -> entry.sentIn == number);
  }

  void stop() {
    reportTimer.ifPresent(EventLoop.Timer::cancel);
    resendTimer.ifPresent(EventLoop.Timer::cancel);
  }

  /// Schedules a report of the unsent statuses for the earliest time that the batching period
  /// allows. Does nothing while there is no session.
  void reportSoon() {
    if (!session.isEstablished() || !hasUnsent()) {
      return;
    }
    var period = hasUrgent(isStarting.getAsBoolean()) ? REPORT_PERIOD : STEP_PERIOD;
    long due = reportedNanos + period.toNanos();
    if (reportTimer.isPresent() && reportDueNanos - due <= 0) {
      return;
    }
    reportTimer.ifPresent(EventLoop.Timer::cancel);
    reportDueNanos = due;
    var delay = Duration.ofNanos(Math.max(0, due - loop.nanoTime()));
    reportTimer = Optional.of(loop.schedule(delay, this::reportNow));
  }

  private void reportNow() {
    reportTimer = Optional.empty();
    if (!session.isEstablished()) {
      return;
    }
    reportedNanos = loop.nanoTime();
    flush().ifPresent(this::scheduleResend);
  }

  private void scheduleResend(long number) {
    if (resendTimer.isEmpty()) {
      resendTimer = Optional.of(loop.schedule(REPORT_TIMEOUT, () -> resendIfUnconfirmed(number)));
    }
  }

  /// Sends all statuses again if the given report or an earlier report is still unconfirmed.
  /// Otherwise restarts the timeout for any later unconfirmed report.
  private void resendIfUnconfirmed(long number) {
    resendTimer = Optional.empty();
    if (hasUnconfirmedUpTo(number)) {
      markAllUnsent();
      reportSoon();
    } else if (hasUnconfirmedUpTo(lastNumber)) {
      scheduleResend(lastNumber);
    }
  }

  private boolean hasUnsent() {
    return entries.values().stream().anyMatch(entry -> entry.sentIn == UNSENT);
  }

  /// Returns whether an unsent status should be reported quickly. PREPARING and STARTING are not
  /// urgent, because they only show the progress of a start.
  ///
  /// @param areMoreStarting whether other containers are still starting. RUNNING is then not urgent
  ///   either, so that the routing tables of all nodes change once for many tasks
  private boolean hasUrgent(boolean areMoreStarting) {
    return entries.values().stream()
        .filter(entry -> entry.sentIn == UNSENT)
        .map(entry -> entry.status.state())
        .filter(state -> state != TaskState.RUNNING || !areMoreStarting)
        .anyMatch(state -> state != TaskState.PREPARING && state != TaskState.STARTING);
  }

  /// Marks every status as unsent, because the reports that carried them may have been lost.
  private void markAllUnsent() {
    entries.replaceAll((_, entry) -> new Entry(entry.status, UNSENT));
  }

  /// Sends all unsent statuses, in as many reports as needed.
  ///
  /// @return the number of the last report sent, or empty if there was nothing to send
  private Optional<Long> flush() {
    boolean hasSent = false;
    List<Observed> batch = new ArrayList<>();
    for (var entry : entries.entrySet()) {
      if (entry.getValue().sentIn == UNSENT) {
        if (batch.isEmpty()) {
          lastNumber++;
        }
        batch.add(new Observed(entry.getKey(), entry.getValue().status));
        entry.setValue(new Entry(entry.getValue().status, lastNumber));
      }
      if (batch.size() == MAX_STATUSES) {
        session.send(new Report(lastNumber, batch));
        batch.clear();
        hasSent = true;
      }
    }
    if (!batch.isEmpty()) {
      session.send(new Report(lastNumber, batch));
      hasSent = true;
    }
    return hasSent ? Optional.of(lastNumber) : Optional.empty();
  }

  /// Returns whether the report with this number, or an earlier report, still has an unconfirmed
  /// status.
  private boolean hasUnconfirmedUpTo(long number) {
    return entries.values().stream()
        .anyMatch(entry -> entry.sentIn != UNSENT && entry.sentIn <= number);
  }
}
