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
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskContainer;
import skep.model.Fields;

/// Tells a container that finished its work from one that was told to stop. Many programs exit with
/// 0 on SIGTERM, and Docker's state of the container is the same for both. The agent may not have
/// run when it happened, so the evidence comes from the Engine: its recent events, and when it
/// started.
final class DockerExits {
  /// The Engine keeps this many events in memory.
  private static final int EVENTS_KEPT = 256;

  /// A signal that came earlier did not end the container.
  private static final Duration STOP_TIME_MAX = Duration.ofMinutes(10);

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
    int code = container.exitCode();
    if (container.phase() != TaskContainer.Phase.EXITED
        || (code != 0 && !SHUTDOWN_CODES.contains(code))) {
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
                  .noneMatch(
                      event ->
                          isOf(container, event) && isStopSignal(event, container.changedAt()));
      suspicions.put(container.containerId(), isSuspected);
    }
    return isSuspected;
  }

  /// The agent has stopped the container itself, so the Engine need not be asked.
  void stopped(String containerId) {
    verdicts.putIfAbsent(containerId, true);
  }

  void forget(String containerId) {
    verdicts.remove(containerId);
    suspicions.remove(containerId);
  }

  private boolean isInterrupted(TaskContainer container) {
    var started = engineStart();
    if (started.filter(container.changedAt()::isBefore).isPresent()) {
      return true;
    }
    var events = events();
    var own = events.stream().filter(event -> isOf(container, event)).toList();
    if (own.stream().anyMatch(event -> isStopSignal(event, container.changedAt()))) {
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

  private static boolean isStopSignal(Event event, Instant exitedAt) {
    var actor = event.getActor();
    return "kill".equals(event.getAction())
        && actor != null
        && !NOT_STOPPING.contains(
            Fields.or(actor.getAttributes(), Map.<String, String>of()).getOrDefault("signal", ""))
        && Instant.ofEpochSecond(Fields.or(event.getTime(), 0L))
            .plus(STOP_TIME_MAX)
            .isAfter(exitedAt);
  }
}
