package skep.cluster.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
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
import skep.core.overlay.plan.BridgeNetwork;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineDescription;
import skep.model.NodeDescription.EngineOutage;
import skep.model.NodeDescription.Platform;
import skep.model.NodeDescription.Resources;
import skep.model.NodeDescriptionBuilder;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.PortConfig;
import skep.model.Task;
import skep.model.TaskProbe;

/// One simulated host's containers. They outlive the daemon, not the host. Images named `missing`
/// cannot be pulled, those named `crash` exit with 1 after a second, `done` with 0 after some
/// seconds, all others run until stopped. Those named `server` listen after a while, those named
/// `flash` at once but crash too.
final class SimEngine implements Engine {
  /// The volumes on the host's disk. A direct change causes no event.
  final TreeMap<String, VolumeCopy> disk = new TreeMap<>();

  final MemoryVolumes volumes;

  /// The containers of Docker Compose, by `PROJECT/SERVICE`. A change causes no event.
  final TreeMap<String, ForeignContainer> foreign = new TreeMap<>();

  /// How often each of the calls about containers was made, by its name.
  final TreeMap<String, Integer> calls = new TreeMap<>();

  private final TreeMap<String, BridgeNetwork> networks = new TreeMap<>();
  private final SimScheduler world;
  private final Random random;
  private final String host;
  private final Map<String, TaskContainer> containers = new TreeMap<>();
  private final Map<String, TaskNetworks> attached = new TreeMap<>();
  private final TreeSet<String> images = new TreeSet<>();
  private final TreeSet<String> listening = new TreeSet<>();
  private final List<EngineListener> watchers = new ArrayList<>();
  private Consumer<String> onStart = _ -> {};
  private int made;
  private int powerCuts;
  private boolean isUp = true;
  private boolean isDiskFull;
  private boolean isHung;
  private boolean failsStarts;
  private long memoryBytes = 8L << 30;
  private final List<Runnable> blocked = new ArrayList<>();
  private Consumer<String> onStop = _ -> {};

  private Programs programs = new Programs() {};

  /// What runs in the containers, for a simulation that needs more than the names of images say.
  interface Programs {
    default void created(String containerId, Task task) {}

    default void started(String containerId) {}

    /// A running container got the stop signal.
    ///
    /// @return how long it takes to end; empty for the usual time
    default Optional<Duration> signalled(String containerId) {
      return Optional.empty();
    }

    default void ended(String containerId, int exitCode) {}
  }

  /// An engine without an id, on which the leader cannot tell a deleted volume from a lost disk.
  SimEngine(SimScheduler world, String host) {
    this(world, host, Optional.empty());
  }

  SimEngine(SimScheduler world, String host, Optional<String> engineId) {
    this.volumes = new MemoryVolumes(new VolumeHost(), disk, engineId);
    this.world = world;
    this.host = host;
    this.random = world.random("engine " + host);
  }

  /// @param listener receives the task of each container that starts
  void onStart(Consumer<String> listener) {
    onStart = listener;
  }

  int powerCuts() {
    return powerCuts;
  }

  void run(Programs programs) {
    this.programs = programs;
  }

  /// A running container's health check has a new result.
  void setHealth(String containerId, Health health) {
    var container = containers.get(containerId);
    if (container != null && container.phase() == Phase.RUNNING) {
      containers.put(containerId, container.withHealth(health));
      changed(container);
    }
  }

  /// The container's program has opened port 80.
  void listen(String containerId) {
    listening.add(containerId);
  }

  Map<String, TaskContainer> all() {
    return containers;
  }

  /// Called with each task whose running container is asked to stop.
  void onStop(Consumer<String> listener) {
    onStop = listener;
  }

  /// The engine's process stops answering; its containers keep running.
  void setUp(boolean up) {
    isUp = up;
    List.copyOf(watchers).forEach(this::tell);
  }

  /// The engine's process is suspended: calls block until it continues, and containers keep
  /// running. Its watchers notice that when a ping has timed out.
  void setHung(boolean hung) {
    isHung = hung;
    if (hung) {
      world.schedule(Duration.ofSeconds(9), () -> List.copyOf(watchers).forEach(this::tell));
      return;
    }
    var calls = List.copyOf(blocked);
    blocked.clear();
    calls.forEach(Runnable::run);
    List.copyOf(watchers).forEach(this::tell);
  }

  private void tell(EngineListener watcher) {
    if (isUp && isHung) {
      watcher.outage(EngineOutage.SILENT);
    } else {
      watcher.reachable(isUp);
    }
  }

  private void unlessHung(Runnable work) {
    if (isHung) {
      blocked.add(work);
    } else {
      work.run();
    }
  }

  /// A full disk: what runs goes on, every new task is rejected.
  void setDiskFull(boolean full) {
    isDiskFull = full;
  }

  /// A fault that the node does not report: every new container fails to start.
  void setFailsStarts(boolean fails) {
    failsStarts = fails;
  }

  void setMemoryBytes(long bytes) {
    memoryBytes = bytes;
  }

  /// The daemon that watched is gone.
  void forgetWatchers() {
    watchers.clear();
  }

  /// Takes a snapshot of the containers, and returns what puts them back after a power cut.
  Runnable saveContainers() {
    var saved = new TreeMap<>(containers);
    saved.replaceAll((_, it) -> it.phase() == Phase.RUNNING ? ended(it, 137).interrupted() : it);
    return () -> {
      containers.clear();
      containers.putAll(saved);
    };
  }

  /// The power fails: what ran, ran.
  void hostDied() {
    powerCuts++;
    forgetWatchers();
    List.copyOf(containers.keySet()).forEach(id -> end(id, 137));
  }

  @Override
  public CompletableFuture<NodeDescription> describe() {
    return answer(
        20,
        () ->
            NodeDescriptionBuilder.builder()
                .hostname(host)
                .platform(new Platform("x86_64", "linux"))
                .resources(new Resources(4_000_000_000L, memoryBytes))
                .engine(new EngineDescription("sim", new TreeMap<>(), List.of()))
                .build()
                .withFullDisk(isDiskFull ? Optional.of("/var/lib/docker") : Optional.empty()));
  }

  @Override
  public CompletableFuture<List<TaskContainer>> containers() {
    count("list");
    return answer(20, () -> List.copyOf(containers.values()));
  }

  @Override
  public CompletableFuture<List<ForeignContainer>> foreignContainers(
      String project, String service) {
    return answer(
        20, () -> Optional.ofNullable(foreign.get(project + "/" + service)).stream().toList());
  }

  /// `docker stop`
  void stopByHand(String containerId) {
    var container = containers.get(containerId);
    if (container != null && container.phase() == Phase.RUNNING) {
      containers.put(containerId, ended(container, 143).withIsStoppedByHand(true));
      programs.ended(containerId, 143);
      changed(container);
    }
  }

  /// `docker rm`, of a container that does not run.
  void removeByHand(String containerId) {
    Optional.ofNullable(containers.remove(containerId)).ifPresent(this::changed);
  }

  @Override
  public CompletableFuture<Void> pull(Task task, Consumer<String> progress) {
    count("pull");
    var image = task.spec().containerSpec().image();
    int millis =
        isDiskFull || images.contains(image)
            ? 5
            : 200 + random.nextInt(random.nextInt(20) == 0 ? 30_000 : 2_000);
    return done(
        millis,
        () -> {
          refuseWhenFull();
          if (image.contains("missing")) {
            throw new EngineException(
                EngineException.Kind.NOT_FOUND, "manifest for " + image + " not found");
          }
          images.add(image);
        });
  }

  @Override
  public CompletableFuture<TaskContainer> create(Task task, TaskNetworks given) {
    count("create");
    return answer(
        100,
        () -> {
          for (var found : containers.values()) {
            if (found.taskId().equals(task.id())) {
              return found;
            }
          }
          refuseWhenFull();
          var mounts = TaskMounts.of(task, NodeDescription.UNKNOWN.withHostname(host));
          mounts.volumes().forEach(volumes::create);
          var id = host + "-" + ++made + "-" + task.spec().containerSpec().image();
          var container =
              TaskContainer.created(id, task.id())
                  .withChangedAt(world.now())
                  .withPorts(ports(task))
                  .withWritten(mounts.written());
          containers.put(id, container);
          attached.put(id, given);
          programs.created(id, task);
          return container;
        });
  }

  @Override
  public EngineVolumes volumes() {
    return volumes;
  }

  private final class VolumeHost implements MemoryVolumes.Host {
    @Override
    public <T> CompletableFuture<T> call(Supplier<T> effect) {
      return answer(20, effect);
    }

    @Override
    public boolean isInUse(String name) {
      return containers.values().stream()
          .anyMatch(container ->
              container.phase() == Phase.RUNNING && container.written().contains(name));
    }
  }

  @Override
  public CompletableFuture<List<BridgeNetwork>> networks() {
    return answer(20, () -> List.copyOf(networks.values()));
  }

  @Override
  public CompletableFuture<Void> createNetwork(BridgeNetwork network) {
    return answer(
        20,
        () -> {
          networks.putIfAbsent(network.networkId(), network);
          return null;
        });
  }

  @Override
  public CompletableFuture<Void> removeNetwork(BridgeNetwork network) {
    return answer(
        20,
        () -> {
          forEachRunning((id, _) -> refuseIfAttached(id, network));
          networks.remove(network.networkId());
          return null;
        });
  }

  private void refuseIfAttached(String containerId, BridgeNetwork network) {
    if (attached.getOrDefault(containerId, TaskNetworks.NONE).attachments().stream()
        .anyMatch(place -> place.network().equals(network.name()))) {
      throw EngineException.refused("network " + network.name() + " has active endpoints");
    }
  }

  private void refuseWhenFull() {
    if (isDiskFull) {
      throw new EngineException(EngineException.Kind.REFUSED, "no space left on device");
    }
  }

  /// A free port of the host for each that is published.
  private List<PortConfig> ports(Task task) {
    return task.endpoint().ports().stream()
        .map(port ->
            PortConfig.of(port.protocol(), port.targetPort(), 40_000 + made, port.publishMode()))
        .toList();
  }

  @Override
  public CompletableFuture<Void> start(String containerId) {
    count("start");
    return done(
        200,
        () -> {
          var container = get(containerId);
          if (failsStarts && container.phase() == Phase.CREATED) {
            throw new EngineException(EngineException.Kind.REFUSED, "fork: no process ids");
          }
          if (container.phase() != Phase.RUNNING) {
            containers.put(containerId, running(container));
            programs.started(containerId);
            onStart.accept(container.taskId());
            changed(container);
            if (containerId.endsWith("server")) {
              world.schedule(
                  Duration.ofMillis(random.nextInt(8_000)), () -> listening.add(containerId));
            } else if (containerId.endsWith("flash")) {
              listening.add(containerId);
            }
            if (containerId.endsWith("crash") || containerId.endsWith("flash")) {
              world.schedule(Duration.ofSeconds(1), () -> end(containerId, 1));
            } else if (containerId.endsWith("done")) {
              world.schedule(Duration.ofSeconds(random.nextInt(15)), () -> end(containerId, 0));
            }
          }
        });
  }

  @Override
  public CompletableFuture<Void> stop(String containerId, Duration grace) {
    if (isHung) {
      return done(1, () -> {}).thenCompose(_ -> stop(containerId, grace));
    }
    count("stop");
    var stopped = containers.get(containerId);
    if (stopped != null && stopped.phase() == Phase.RUNNING) {
      onStop.accept(stopped.taskId());
      var needed = programs.signalled(containerId);
      if (needed.isPresent()) {
        var done = new CompletableFuture<Void>();
        world.schedule(
            Collections.min(List.of(needed.get(), grace)),
            () -> {
              end(containerId, 143);
              done.complete(null);
            });
        return done;
      }
    }
    return done(
        100 + random.nextInt(random.nextInt(10) == 0 ? (int) grace.toMillis() : 500),
        () -> end(get(containerId).containerId(), 143));
  }

  @Override
  public CompletableFuture<Void> rename(String containerId, Optional<String> name) {
    count("rename");
    return done(
        10,
        () -> {
          var found = get(containerId);
          if (name.isPresent()
              && containers.values().stream()
                  .anyMatch(other -> other.name().equals(name) && !other.equals(found))) {
            throw EngineException.refused("the container name is in use");
          }
          containers.put(containerId, found.withName(name));
        });
  }

  @Override
  public CompletableFuture<Void> remove(String containerId) {
    count("remove");
    return done(
        50,
        () -> {
          var gone = containers.remove(containerId);
          attached.remove(containerId);
          if (gone != null) {
            if (gone.phase() == Phase.RUNNING) {
              programs.signalled(containerId);
              programs.ended(containerId, 137);
            }
            changed(gone);
          }
        });
  }

  @Override
  public CompletableFuture<TaskContainer> inspect(String containerId) {
    count("inspect");
    return answer(10, () -> get(containerId));
  }

  @Override
  public CompletableFuture<TaskProbe> probe(TaskContainer container) {
    count("probe");
    Supplier<TaskProbe> probe =
        () -> new TaskProbe("", listens(container.taskId()) ? List.of("80/tcp") : List.of(), 0, 0);
    // It reads /proc, which needs no answer of the engine.
    return isHung ? CompletableFuture.completedFuture(probe.get()) : answer(10, probe);
  }

  boolean listens(String taskId) {
    return containers.values().stream()
        .anyMatch(c ->
            c.taskId().equals(taskId)
                && c.phase() == Phase.RUNNING
                && listening.contains(c.containerId()));
  }

  @Override
  public AutoCloseable watch(EngineListener listener) {
    watchers.add(listener);
    tell(listener);
    return () -> watchers.remove(listener);
  }

  /// A container dies by itself.
  void endOne() {
    containers.values().stream()
        .filter(c -> c.phase() == Phase.RUNNING)
        .skip(random.nextInt(3))
        .findFirst()
        .ifPresent(c -> end(c.containerId(), random.nextBoolean() ? 0 : 2));
  }

  void forEachRunning(BiConsumer<String, TaskContainer> action) {
    containers.forEach((id, c) -> {
      if (c.phase() == Phase.RUNNING) {
        action.accept(id, c);
      }
    });
  }

  void end(String containerId, int exitCode) {
    var container = containers.get(containerId);
    if (container != null && container.phase() == Phase.RUNNING) {
      containers.put(containerId, ended(container, exitCode));
      programs.ended(containerId, exitCode);
      changed(container);
    }
  }

  private void count(String call) {
    calls.merge(call, 1, Integer::sum);
  }

  private void changed(TaskContainer container) {
    List.copyOf(watchers).forEach(watcher -> watcher.changed(container.taskId()));
  }

  private TaskContainer get(String containerId) {
    var container = containers.get(containerId);
    if (container == null) {
      throw new EngineException(
          EngineException.Kind.NOT_FOUND, "No such container: " + containerId);
    }
    return container;
  }

  private TaskContainer running(TaskContainer c) {
    return TaskContainer.created(c.containerId(), c.taskId())
        .withPhase(Phase.RUNNING)
        .withHealth(c.health())
        .withPid(1)
        .withChangedAt(world.now())
        .withPorts(c.ports())
        .withWritten(c.written());
  }

  private TaskContainer ended(TaskContainer c, int exitCode) {
    return TaskContainer.created(c.containerId(), c.taskId())
        .withPhase(Phase.EXITED)
        .withHealth(c.health())
        .withExitCode(exitCode)
        .withChangedAt(world.now())
        .withPorts(c.ports())
        .withWritten(c.written());
  }

  private CompletableFuture<Void> done(int millisMax, Runnable effect) {
    return answer(
            millisMax,
            () -> {
              effect.run();
              return "";
            })
        .thenAccept(_ -> {});
  }

  private <T> CompletableFuture<T> answer(int millisMax, Supplier<T> effect) {
    var future = new CompletableFuture<T>();
    world.schedule(
        Duration.ofMillis(1 + random.nextInt(millisMax)),
        () ->
            unlessHung(() -> {
              if (!isUp) {
                future.completeExceptionally(
                    new EngineException(EngineException.Kind.UNREACHABLE, "engine is down"));
                return;
              }
              try {
                future.complete(effect.get());
              } catch (EngineException e) {
                future.completeExceptionally(e);
              }
            }));
    return future;
  }
}
