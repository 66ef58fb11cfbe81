package skep.cluster.agent;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import skep.cluster.agent.CopyWorker.CopyAttempt;
import skep.cluster.loop.EventLoop;
import skep.cluster.session.AgentMessage;
import skep.protocol.model.CopyJob;
import skep.protocol.model.CopyJob.CopyAction;
import skep.protocol.model.CopyJob.CopyOutcome;

/// Runs the copy jobs that the leader lists for this node, and reports their outcomes for as long
/// as they are listed. Jobs continue without a session. Owned by the loop.
final class CopyRunner {
  /// With the delay, enough to outlast an election or the start of the engine.
  private static final int ATTEMPTS_MAX = 4;

  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);
  private static final Duration DROP_RETRY_DELAY = Duration.ofSeconds(30);
  private static final Duration WRITER_POLL = Duration.ofMillis(100);

  /// Standby rounds that run at once; they share the disk with the services.
  private static final int FROZEN_ROUNDS_MAX = 2;

  private record Running(CopyJob job, CopyAttempt attempt) {}

  private final EventLoop loop;
  private final CopyWorker worker;
  private final VolumeTracker volumes;
  private final Predicate<Collection<String>> mayBeWritten;
  private final Consumer<AgentMessage.FromAgent> sender;

  // All by job id.
  private final Map<String, CopyJob> listed = new LinkedHashMap<>();
  private final Map<String, Running> running = new TreeMap<>();
  private final Map<String, CopyOutcome> outcomes = new TreeMap<>();
  private final Map<String, Integer> failures = new TreeMap<>();
  private final Set<String> delayed = new TreeSet<>();

  /// @param mayBeWritten whether a task's container may run on one of these volumes
  CopyRunner(
      EventLoop loop,
      CopyWorker worker,
      VolumeTracker volumes,
      Predicate<Collection<String>> mayBeWritten,
      Consumer<AgentMessage.FromAgent> sender) {
    this.loop = loop;
    this.worker = worker;
    this.volumes = volumes;
    this.mayBeWritten = mayBeWritten;
    this.sender = sender;
  }

  /// Replaces all jobs. A round that is not listed any more is cancelled; an installation is not,
  /// since it would leave volumes without markers.
  void listed(List<CopyJob> jobs) {
    listed.clear();
    jobs.forEach(job -> listed.put(job.id(), job));
    outcomes.keySet().retainAll(listed.keySet());
    failures.keySet().retainAll(listed.keySet());
    List.copyOf(running.values()).stream()
        .filter(each -> each.job().action().isRound() && !listed.containsKey(each.job().id()))
        .forEach(each -> each.attempt().cancel().run());
    outcomes.values().forEach(outcome -> sender.accept(new AgentMessage.CopyEnded(outcome)));
    startDue();
  }

  void stop() {
    listed(List.of());
  }

  private void startDue() {
    for (var job : List.copyOf(listed.values())) {
      if (outcomes.containsKey(job.id()) || delayed.contains(job.id()) || isBlocked(job)) {
        continue;
      }
      boolean needsStop =
          job.action() == CopyAction.FINAL_ROUND || job.action() == CopyAction.INSTALL;
      if (needsStop && mayBeWritten.test(job.volumes().keySet())) {
        // The leader forgets the tasks of a removed service before they have stopped.
        delay(job, WRITER_POLL);
      } else {
        start(job);
      }
    }
  }

  private boolean isBlocked(CopyJob job) {
    var others = running.values().stream().map(Running::job).toList();
    long alike = others.stream().filter(other -> other.action() == job.action()).count();
    // A pull does not touch its copy, and must not delay a promotion.
    boolean isPull = job.action() == CopyAction.PULL;
    return others.stream()
            .filter(other -> (other.action() == CopyAction.PULL) == isPull)
            .anyMatch(other -> other.copy().id().equals(job.copy().id()))
        || (job.action() == CopyAction.INSTALL && alike > 0)
        || (job.action() == CopyAction.FROZEN_ROUND && alike >= FROZEN_ROUNDS_MAX);
  }

  private void start(CopyJob job) {
    var attempt = worker.start(job);
    running.put(job.id(), new Running(job, attempt));
    var ended = attempt.outcome();
    if (job.action() == CopyAction.INSTALL) {
      // The leader has to see the new markers before it changes the homes.
      ended = ended.thenComposeAsync(outcome -> volumes.scan().handle((_, _) -> outcome), loop);
    } else if (job.action() == CopyAction.DROP) {
      // Report the store before the outcome. The leader forgets the copy when the outcome arrives,
      // and would list the copy again if the node's last report still had it.
      ended =
          ended.thenComposeAsync(
              outcome -> volumes.reportCopyStore().handle((_, _) -> outcome), loop);
    }
    var _ = ended.thenAcceptAsync(outcome -> ended(job, outcome), loop);
  }

  private void ended(CopyJob job, CopyOutcome outcome) {
    running.remove(job.id());
    if (job.action() == CopyAction.INSTALL) {
      volumes.readCopyStore();
    }
    if (listed.containsKey(job.id())) {
      if (outcome.error().isEmpty() || !retries(job)) {
        outcomes.put(job.id(), outcome);
        sender.accept(new AgentMessage.CopyEnded(outcome));
      }
    }
    startDue();
  }

  /// The leader repeats a standby round itself, and has no use for a drop that failed.
  private boolean retries(CopyJob job) {
    int count = failures.merge(job.id(), 1, Integer::sum);
    Optional<Duration> delay =
        switch (job.action()) {
          case FROZEN_ROUND -> Optional.empty();
          case DROP -> Optional.of(count < ATTEMPTS_MAX ? RETRY_DELAY : DROP_RETRY_DELAY);
          case LIVE_ROUND, FINAL_ROUND, INSTALL, PULL ->
              Optional.of(RETRY_DELAY).filter(_ -> count < ATTEMPTS_MAX);
        };
    delay.ifPresent(time -> delay(job, time));
    return delay.isPresent();
  }

  private void delay(CopyJob job, Duration time) {
    delayed.add(job.id());
    loop.schedule(
        time,
        () -> {
          delayed.remove(job.id());
          startDue();
        });
  }
}
