package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.Event;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskContainer;

/// Tells a container that finished its work from one that was told to stop. Many programs exit with
/// 0 on SIGTERM, and Docker's state of the container is the same for both. The agent may not have
/// run when it happened, so the evidence comes from the Engine: its recent events, and when it
/// started.
final class DockerExits {
  /// The Engine keeps this many events in memory.
  private static final int EVENTS_KEPT = 256;

  /// The Engine logs a stop within this time after the container's exit.
  private static final Duration STOP_EVENT_DELAY = Duration.ofMillis(300);

  /// SIGHUP, SIGUSR1 and SIGUSR2, which ask for a reload or the like.
  private static final Set<String> NOT_STOPPING = Set.of("1", "10", "12");

  /// SIGKILL and SIGTERM from an Engine that shuts down, and what it reports after a power cut.
  private static final Set<Integer> SHUTDOWN_CODES = Set.of(137, 143, 255);

  private static final int SIGKILL_EXIT = 137;

  private final DockerClient client;
  private final KernelOomKills oomKills;
  private final InstantSource clock;

  /// By container id: whether the kernel has probably killed it for lack of memory.
  private final Map<String, Boolean> suspicions = new ConcurrentHashMap<>();

  /// By container id. The first verdict stays: a later restart of the Engine changes the evidence.
  private final Map<String, Boolean> verdicts = new ConcurrentHashMap<>();

  /// By container id: whether another client has stopped it.
  private final Map<String, Boolean> stopsByHand = new ConcurrentHashMap<>();

  /// By container id: the start of the run that the other maps are about.
  private final Map<String, Instant> runs = new ConcurrentHashMap<>();

  DockerExits(DockerClient client, KernelOomKills oomKills, InstantSource clock) {
    this.oomKills = oomKills;
    this.clock = clock;
    this.client = client;
  }

  /// `container`, marked if it exited with 0 because it was stopped, ended with the Engine, or
  /// probably ran out of memory.
  ///
  /// @param startedAt when it started
  TaskContainer explained(TaskContainer container, Instant startedAt) {
    oomKills.read(clock.instant());
    var id = container.containerId();
    if (runs.getOrDefault(id, startedAt).isBefore(startedAt)) {
      forget(id);
    }
    runs.putIfAbsent(id, startedAt);
    if (container.phase() != TaskContainer.Phase.EXITED) {
      return container;
    }
    if (!stopsByHand.containsKey(id)) {
      stopsByHand.putIfAbsent(id, isStoppedByHand(container, startedAt));
    }
    return withCause(container, startedAt).withIsStoppedByHand(stopsByHand.getOrDefault(id, false));
  }

  private boolean isStoppedByHand(TaskContainer container, Instant startedAt) {
    var evidence = evidence(container, startedAt);
    if (evidence == StopEvidence.SIGNALLED) {
      LockSupport.parkNanos(STOP_EVENT_DELAY.toNanos());
      evidence = evidence(container, startedAt);
    }
    return evidence == StopEvidence.STOPPED;
  }

  private StopEvidence evidence(TaskContainer container, Instant startedAt) {
    var own = events().stream().filter(event -> isOf(container, event)).toList();
    return StopEvidence.of(own, startedAt, container.changedAt(), engineStart());
  }

  private TaskContainer withCause(TaskContainer container, Instant startedAt) {
    int code = container.exitCode();
    if (code != 0 && !SHUTDOWN_CODES.contains(code)) {
      return container;
    }
    var verdict = verdicts.get(container.containerId());
    if (verdict == null) {
      verdict =
          code == 0
              ? isInterrupted(container)
              : container.error().isEmpty()
                  && engineStart().filter(startedAt::isBefore).isPresent();
      verdicts.put(container.containerId(), verdict);
    }
    return verdict
        ? container.interrupted()
        : container.withIsOomSuspected(isOomSuspected(container));
  }

  /// On cgroup v2 the Engine can miss such a kill, because systemd removes the emptied cgroup
  /// first.
  private boolean isOomSuspected(TaskContainer container) {
    if (container.exitCode() != SIGKILL_EXIT) {
      return false;
    }
    var isSuspected = suspicions.get(container.containerId());
    if (isSuspected == null) {
      isSuspected =
          oomKills.roseAround(container.changedAt())
              && events().stream()
                  .noneMatch(event -> isOf(container, event) && isStopSignal(event, container));
      suspicions.put(container.containerId(), isSuspected);
    }
    return isSuspected;
  }

  /// The agent has stopped the container itself, so the Engine need not be asked.
  void stopped(String containerId) {
    verdicts.putIfAbsent(containerId, true);
    stopsByHand.put(containerId, false);
  }

  void forget(String containerId) {
    verdicts.remove(containerId);
    suspicions.remove(containerId);
    stopsByHand.remove(containerId);
    runs.remove(containerId);
  }

  private boolean isInterrupted(TaskContainer container) {
    var started = engineStart();
    if (started.filter(container.changedAt()::isBefore).isPresent()) {
      return true;
    }
    var events = events();
    var own = events.stream().filter(event -> isOf(container, event)).toList();
    if (own.stream().anyMatch(event -> isStopSignal(event, container))) {
      return true;
    }
    // This Engine process has all its events and did not see the exit, so an earlier one did.
    return started.isEmpty()
        && events.size() < EVENTS_KEPT
        && own.stream().noneMatch(event -> "die".equals(event.getAction()));
  }

  /// The Engine creates its default network at each start, unless containers kept running in the
  /// meantime (`live-restore`). Empty with `--bridge=none`.
  private Optional<Instant> engineStart() {
    return DockerErrors.ifFound(() -> client.inspectNetworkCmd().withNetworkId("bridge").exec())
        .map(network -> network.getCreated())
        .map(created -> created.toInstant());
  }

  /// The events that the Engine still has. Its own clock ends the list; a later time would wait.
  private List<Event> events() {
    var now = OffsetDateTime.parse(String.valueOf(client.infoCmd().exec().getSystemTime()));
    var events = new CopyOnWriteArrayList<Event>();
    try (var stream = new ResponseStream<Event>(events::add)) {
      client
          .eventsCmd()
          .withSince("1")
          .withUntil(
              now.toEpochSecond()
                  + "."
                  + String.valueOf(1_000_000_000L + now.getNano()).substring(1))
          .exec(stream)
          .awaitEnd();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw EngineException.unreachable("interrupted while reading events");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return events;
  }

  private static boolean isOf(TaskContainer container, Event event) {
    var actor = event.getActor();
    return actor != null && container.containerId().equals(actor.getId());
  }

  private boolean isStopSignal(Event event, TaskContainer container) {
    var time = StopEvidence.time(event);
    return "kill".equals(event.getAction())
        && !NOT_STOPPING.contains(StopEvidence.signal(event))
        && !time.isBefore(runs.getOrDefault(container.containerId(), time))
        && time.plus(StopEvidence.STOP_TIME_MAX).isAfter(container.changedAt());
  }
}
