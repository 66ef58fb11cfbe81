package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.EventsCmd;
import com.github.dockerjava.api.model.Event;
import com.github.dockerjava.api.model.EventActor;
import com.github.dockerjava.api.model.EventType;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import skep.cluster.engine.Engine.EngineListener;
import skep.cluster.engine.docker.EnginePing.PingResult;
import skep.model.NodeDescription.EngineOutage;

/// Follows the engine's event stream on a virtual thread and reconnects when it is lost. The engine
/// then counts as unreachable, because events may be missing. An open stream does not show that the
/// engine answers, so the watch of the tasks also pings it.
final class DockerWatch implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(DockerWatch.class.getName());
  private static final long RETRY_MS = 500;

  /// The runtime watches exits and memory separately, so an `oom` event may follow its `die`.
  private static final long OOM_EVENT_DELAY_MS = 200;

  /// Other events change nothing: `exec_start` and the like come with every health check, and a
  /// create is answered directly.
  private static final Set<String> CHANGES = Set.of("start", "die", "destroy", "pause", "unpause");

  private final DockerClient client;
  private final UnaryOperator<EventsCmd> filter;
  private final Consumer<Event> onEvent;
  private final Consumer<PingResult> onResult;
  private final EnginePing ping;
  private final boolean isPinging;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread;

  /// Owned by the thread.
  private PingResult last = PingResult.ANSWERS;

  private DockerWatch(
      DockerClient client,
      EnginePing ping,
      boolean isPinging,
      UnaryOperator<EventsCmd> filter,
      Consumer<Event> onEvent,
      Consumer<PingResult> onResult) {
    this.client = client;
    this.filter = filter;
    this.onEvent = onEvent;
    this.onResult = onResult;
    this.ping = ping;
    this.isPinging = isPinging;
    this.thread = Thread.ofVirtual().name("docker-events").start(this::run);
  }

  /// Notifies `listener` of the swarm's own containers.
  ///
  /// @param onSilent told whether the engine is silent
  static DockerWatch ofTasks(
      DockerClient client,
      EnginePing ping,
      String clusterId,
      EngineListener listener,
      Consumer<Boolean> onSilent) {
    return new DockerWatch(
        client,
        ping,
        true,
        events ->
            events
                .withEventTypeFilter(EventType.CONTAINER)
                .withLabelFilter(Map.of(Labels.SWARM_ID, clusterId)),
        event -> dispatch(event, listener),
        result -> {
          onSilent.accept(result == PingResult.SILENT);
          switch (result) {
            case ANSWERS, GONE -> listener.reachable(result == PingResult.ANSWERS);
            case SILENT -> listener.outage(EngineOutage.SILENT);
            case STOPPED -> listener.outage(EngineOutage.STOPPED);
          }
        });
  }

  /// Calls `changed` when a container has joined or left a network, and when the engine is back.
  /// Also when a plain container was created: since version 28 it joins right before its program
  /// starts.
  ///
  /// @param isIgnored by the id of a container
  static DockerWatch ofNetworks(
      DockerClient client, EnginePing ping, Predicate<String> isIgnored, Runnable changed) {
    return new DockerWatch(
        client,
        ping,
        false,
        events ->
            events
                .withEventTypeFilter(EventType.NETWORK, EventType.CONTAINER)
                .withEventFilter("create", "connect", "disconnect", "destroy"),
        event -> {
          boolean isCreation = "create".equals(event.getAction());
          if (event.getType() == EventType.CONTAINER
              ? isCreation && attribute(event, Labels.TASK_ID).isEmpty()
              : !isCreation && attribute(event, "container").filter(isIgnored).isEmpty()) {
            changed.run();
          }
        },
        whenBack(changed));
  }

  private static Optional<String> attribute(Event event, String name) {
    return Optional.ofNullable(event.getActor())
        .map(EventActor::getAttributes)
        .map(attributes -> attributes.get(name));
  }

  /// Calls `removed` with the name of each removed volume. Calls `changed` after that, when a
  /// volume was created, and when the engine is back.
  static DockerWatch ofVolumes(
      DockerClient client, EnginePing ping, Consumer<String> removed, Runnable changed) {
    return new DockerWatch(
        client,
        ping,
        false,
        events -> events.withEventTypeFilter(EventType.VOLUME).withEventFilter("create", "destroy"),
        event -> {
          var actor = event.getActor();
          if ("destroy".equals(event.getAction()) && actor != null && actor.getId() != null) {
            removed.accept(actor.getId());
          }
          changed.run();
        },
        whenBack(changed));
  }

  private static Consumer<PingResult> whenBack(Runnable action) {
    return result -> {
      if (result == PingResult.ANSWERS) {
        action.run();
      }
    };
  }

  @Override
  public void close() {
    closed.countDown();
    thread.interrupt();
  }

  private void run() {
    try {
      while (closed.getCount() > 0) {
        var result = ping.send();
        if (result == PingResult.ANSWERS) {
          result = follow();
        }
        if (closed.getCount() > 0) {
          report(result);
          closed.await(RETRY_MS, TimeUnit.MILLISECONDS);
        }
      }
    } catch (InterruptedException e) {
      LOG.log(Level.DEBUG, "docker events no longer followed");
    }
  }

  /// systemd takes connections for an Engine that is still starting. That one is not slow: it has
  /// no containers that serve.
  private void report(PingResult result) {
    boolean isStarting =
        result == PingResult.SILENT && (last == PingResult.GONE || last == PingResult.STOPPED);
    if (result != PingResult.ANSWERS || last != PingResult.ANSWERS) {
      last = isStarting ? PingResult.GONE : result;
      onResult.accept(last);
    }
  }

  /// A command that fails may be a health check, whose output is reported.
  private static boolean isChange(String action, Map<String, String> attributes) {
    return CHANGES.contains(action)
        || action.startsWith("health_status")
        || (action.equals("exec_die") && !"0".equals(attributes.get("exitCode")));
  }

  /// Returns when the stream has ended. It stays open while the engine is silent, so that no event
  /// is lost.
  private PingResult follow() throws InterruptedException {
    try (var stream = new ResponseStream<>(onEvent)) {
      var _ = filter.apply(client.eventsCmd()).exec(stream);
      while (!stream.awaitStart(ping.timeout())) {
        report(PingResult.SILENT);
      }
      report(PingResult.ANSWERS);
      while (!stream.awaitEnd(ping.period())) {
        if (isPinging) {
          report(ping.send());
        }
      }
    } catch (IOException | RuntimeException lost) {
      LOG.log(Level.DEBUG, "docker events lost", lost);
    }
    return last == PingResult.STOPPED ? PingResult.STOPPED : PingResult.GONE;
  }

  private static void dispatch(Event event, EngineListener listener) {
    var action = event.getAction();
    var actor = event.getActor();
    if (action == null || actor == null || actor.getAttributes() == null) {
      return;
    }
    var taskId = actor.getAttributes().get(Labels.TASK_ID);
    if (taskId == null) {
      return;
    }
    if (action.equals("oom")) {
      listener.oomKilled(taskId);
    } else if (action.equals("die") && "137".equals(actor.getAttributes().get("exitCode"))) {
      CompletableFuture.delayedExecutor(OOM_EVENT_DELAY_MS, TimeUnit.MILLISECONDS)
          .execute(() -> listener.changed(taskId));
    } else if (isChange(action, actor.getAttributes())) {
      listener.changed(taskId);
    }
  }
}
