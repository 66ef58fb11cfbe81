package skep.cluster.agent;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.cluster.engine.ContainerUse;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.Engine.EngineListener;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.engine.MemoryVolumes;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.TaskMounts;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.sim.SimScheduler;
import skep.core.overlay.plan.BridgeNetwork;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineDescription;
import skep.model.NodeDescription.Platform;
import skep.model.NodeDescription.Resources;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;

/// An engine in virtual time: a call takes 10 ms, pulling `slow` takes a minute, `nosuch` fails.
final class FakeEngine implements Engine {
  /// What containers were given of secrets and configs, by task.
  final TreeMap<String, SortedMap<String, FileSpec>> fileData = new TreeMap<>();

  private static final Duration LATENCY = Duration.ofMillis(10);

  /// The volumes on the host's disk. A direct change causes no event.
  final TreeMap<String, VolumeCopy> disk = new TreeMap<>();

  final MemoryVolumes volumes = new MemoryVolumes(new VolumeHost(), disk);

  private final TreeMap<String, BridgeNetwork> networks = new TreeMap<>();
  private final SimScheduler world;
  private final TreeMap<String, TaskContainer> containers = new TreeMap<>();
  private final List<EngineListener> listeners = new ArrayList<>();

  /// Tasks in which a command is open.
  final TreeSet<String> used = new TreeSet<>();

  /// The names of containers that are not the swarm's.
  final List<String> foreignNames = new ArrayList<>();

  /// How long the next starts take.
  final List<Duration> startTimes = new ArrayList<>();

  private String version = "28.0";
  private boolean isDown;
  int running;
  int maxRunning;

  FakeEngine(SimScheduler world) {
    this.world = world;
  }

  /// The phase of a task's container; empty: it has none.
  Optional<Phase> phase(String taskId) {
    return find(taskId).map(TaskContainer::phase);
  }

  /// The name of a task's container, if it was renamed.
  Optional<String> name(String taskId) {
    return find(taskId).flatMap(TaskContainer::name);
  }

  void put(TaskContainer container) {
    containers.put(container.containerId(), container);
    listeners.forEach(listener -> listener.changed(container.taskId()));
  }

  void exit(String taskId, int code) {
    find(taskId).ifPresent(found -> put(with(found, Phase.EXITED, found.health(), code)));
  }

  /// The kernel kills a process of the task.
  void oom(String taskId) {
    listeners.forEach(listener -> listener.oomKilled(taskId));
  }

  void health(String taskId, Health health) {
    find(taskId).ifPresent(found -> put(with(found, found.phase(), health, 0)));
  }

  /// A health check fails. As in Docker, that alone is no event.
  void failCheck(String taskId, String output) {
    find(taskId)
        .map(found -> found.withHealth(Health.UNHEALTHY).withFailedCheck(output))
        .ifPresent(failed -> containers.put(failed.containerId(), failed));
  }

  void upgrade(String version) {
    this.version = version;
  }

  void down() {
    isDown = true;
    listeners.forEach(listener -> listener.reachable(false));
  }

  void up() {
    isDown = false;
    listeners.forEach(listener -> listener.reachable(true));
  }

  private Optional<TaskContainer> find(String taskId) {
    return containers.values().stream().filter(c -> c.taskId().equals(taskId)).findFirst();
  }

  private static TaskContainer with(TaskContainer old, Phase phase, Health health, int code) {
    return TaskContainer.created(old.containerId(), old.taskId())
        .withPhase(phase)
        .withHealth(health)
        .withPid(old.pid())
        .withExitCode(code)
        .withError(old.error())
        .withChangedAt(old.changedAt())
        .withPorts(old.ports())
        .withAddress(old.address())
        .withWritten(old.written())
        .withName(old.name());
  }

  private <T> CompletableFuture<T> after(Duration delay, Supplier<T> result) {
    var future = new CompletableFuture<T>();
    running++;
    maxRunning = Math.max(running, maxRunning);
    world.schedule(
        delay,
        () -> {
          running--;
          if (isDown) {
            future.completeExceptionally(
                new EngineException(EngineException.Kind.UNREACHABLE, "engine is down"));
            return;
          }
          try {
            future.complete(result.get());
          } catch (EngineException refused) {
            future.completeExceptionally(refused);
          }
        });
    return future;
  }

  private TaskContainer need(String id) {
    return Optional.ofNullable(containers.get(id))
        .orElseThrow(
            () -> new EngineException(EngineException.Kind.NOT_FOUND, "No such container: " + id));
  }

  @Override
  public CompletableFuture<NodeDescription> describe() {
    return after(
        LATENCY,
        () ->
            new NodeDescription(
                "host1",
                new Platform("x86_64", "linux"),
                new Resources(2_000_000_000L, 1L << 30),
                new EngineDescription(version, new TreeMap<>(), List.of()),
                Optional.empty()));
  }

  @Override
  public CompletableFuture<List<TaskContainer>> containers() {
    return after(LATENCY, () -> List.copyOf(containers.values()));
  }

  @Override
  public CompletableFuture<Void> pull(Task task, Consumer<String> progress) {
    var image = task.spec().containerSpec().image();
    if (image.equals("slow")) {
      for (int second = 1; second < 60; second++) {
        int done = second;
        world.schedule(Duration.ofSeconds(second), () -> progress.accept(done + " of 60 MB"));
      }
      return after(Duration.ofMinutes(1), () -> null);
    }
    return after(
        LATENCY,
        () -> {
          if (image.equals("nosuch")) {
            throw new EngineException(EngineException.Kind.REFUSED, "manifest unknown");
          }
          return null;
        });
  }

  @Override
  public CompletableFuture<TaskContainer> create(
      Task task, TaskNetworks given, SortedMap<String, FileSpec> files) {
    fileData.put(task.id(), files);
    return create(task, given);
  }

  @Override
  public CompletableFuture<TaskContainer> create(Task task, TaskNetworks given) {
    return after(
        LATENCY,
        () -> {
          var mounts = TaskMounts.of(task, NodeDescription.UNKNOWN);
          mounts.volumes().forEach(volumes::create);
          var made =
              TaskContainer.created("c-" + task.id(), task.id())
                  .withPid(42)
                  .withChangedAt(Tasks.NOW)
                  .withWritten(mounts.written());
          containers.putIfAbsent(made.containerId(), made);
          return need(made.containerId());
        });
  }

  @Override
  public EngineVolumes volumes() {
    return volumes;
  }

  private final class VolumeHost implements MemoryVolumes.Host {
    @Override
    public <T> CompletableFuture<T> call(Supplier<T> effect) {
      return after(LATENCY, effect);
    }

    @Override
    public boolean isInUse(String name) {
      return containers.values().stream()
          .anyMatch(
              container ->
                  container.phase() == Phase.RUNNING && container.written().contains(name));
    }
  }

  @Override
  public CompletableFuture<List<BridgeNetwork>> networks() {
    return after(LATENCY, () -> List.copyOf(networks.values()));
  }

  @Override
  public CompletableFuture<Void> createNetwork(BridgeNetwork network) {
    return after(
        LATENCY,
        () -> {
          networks.putIfAbsent(network.networkId(), network);
          return null;
        });
  }

  @Override
  public CompletableFuture<Void> removeNetwork(BridgeNetwork network) {
    return after(
        LATENCY,
        () -> {
          networks.remove(network.networkId());
          return null;
        });
  }

  @Override
  public CompletableFuture<Void> start(String containerId) {
    return after(
        startTimes.isEmpty() ? LATENCY : startTimes.removeFirst(),
        () -> {
          var found = need(containerId);
          boolean isChecked = found.taskId().startsWith("checked");
          put(with(found, Phase.RUNNING, isChecked ? Health.STARTING : Health.NONE, 0));
          return null;
        });
  }

  @Override
  public CompletableFuture<ContainerUse> use(TaskContainer container) {
    return after(
        LATENCY,
        () ->
            used.contains(container.taskId())
                ? new ContainerUse(Optional.of(Duration.ZERO), Optional.empty())
                : ContainerUse.NONE);
  }

  @Override
  public CompletableFuture<Void> stop(String containerId, Duration grace) {
    return after(
        Duration.ofSeconds(2),
        () -> {
          var found = need(containerId);
          if (found.phase() == Phase.RUNNING) {
            put(with(found, Phase.EXITED, found.health(), 137));
          }
          return null;
        });
  }

  @Override
  public CompletableFuture<Void> rename(String containerId, Optional<String> name) {
    return after(
        LATENCY,
        () -> {
          var found = need(containerId);
          if (name.isPresent()
              && (foreignNames.contains(name.get())
                  || containers.values().stream()
                      .anyMatch(other -> other.name().equals(name) && !other.equals(found)))) {
            throw EngineException.refused("the container name is in use");
          }
          containers.put(containerId, found.withName(name));
          return null;
        });
  }

  @Override
  public CompletableFuture<Void> remove(String containerId) {
    return after(
        LATENCY,
        () -> {
          containers.remove(containerId);
          return null;
        });
  }

  @Override
  public CompletableFuture<TaskContainer> inspect(String containerId) {
    return after(LATENCY, () -> need(containerId));
  }

  @Override
  public AutoCloseable watch(EngineListener listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }
}
