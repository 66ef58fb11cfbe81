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

/// Follows the engine's event stream on a virtual thread and reconnects when it is lost. The engine
/// then counts as unreachable, because events may be missing.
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
  private final Consumer<Boolean> onReachable;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread;

  private DockerWatch(
      DockerClient client,
      UnaryOperator<EventsCmd> filter,
      Consumer<Event> onEvent,
      Consumer<Boolean> onReachable) {
    this.client = client;
    this.filter = filter;
    this.onEvent = onEvent;
    this.onReachable = onReachable;
    this.thread = Thread.ofVirtual().name("docker-events").start(this::run);
  }

  /// Notifies `listener` of the swarm's own containers.
  static DockerWatch ofTasks(DockerClient client, String clusterId, EngineListener listener) {
    return new DockerWatch(
        client,
        events ->
            events
                .withEventTypeFilter(EventType.CONTAINER)
                .withLabelFilter(Map.of(Labels.SWARM_ID, clusterId)),
        event -> dispatch(event, listener),
        listener::reachable);
  }

  /// Calls `changed` when a container has joined or left a network, and when the engine is back.
  /// Also when a plain container was created: since version 28 it joins right before its program
  /// starts.
  ///
  /// @param isIgnored by the id of a container
  static DockerWatch ofNetworks(
      DockerClient client, Predicate<String> isIgnored, Runnable changed) {
    return new DockerWatch(
        client,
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
  static DockerWatch ofVolumes(DockerClient client, Consumer<String> removed, Runnable changed) {
    return new DockerWatch(
        client,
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

  private static Consumer<Boolean> whenBack(Runnable action) {
    return isReachable -> {
      if (isReachable) {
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
    boolean isReachable = true;
    try {
      while (closed.getCount() > 0) {
        if (DockerErrors.answers(client)) {
          follow(isReachable);
        }
        isReachable = false;
        if (closed.getCount() > 0) {
          onReachable.accept(false);
          closed.await(RETRY_MS, TimeUnit.MILLISECONDS);
        }
      }
    } catch (InterruptedException e) {
      LOG.log(Level.DEBUG, "docker events no longer followed");
    }
  }

  /// A command that fails may be a health check, whose output is reported.
  private static boolean isChange(String action, Map<String, String> attributes) {
    return CHANGES.contains(action)
        || action.startsWith("health_status")
        || (action.equals("exec_die") && !"0".equals(attributes.get("exitCode")));
  }

  /// Returns when the stream ends.
  private void follow(boolean isReachable) throws InterruptedException {
    try (var stream = new ResponseStream<>(onEvent)) {
      var _ = filter.apply(client.eventsCmd()).exec(stream);
      stream.awaitStart();
      if (!isReachable) {
        onReachable.accept(true);
      }
      stream.awaitEnd();
    } catch (IOException | RuntimeException lost) {
      LOG.log(Level.DEBUG, "docker events lost", lost);
    }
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
