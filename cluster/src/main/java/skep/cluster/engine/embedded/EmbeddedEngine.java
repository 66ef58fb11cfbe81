package skep.cluster.engine.embedded;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.Engine.EngineListener;
import skep.cluster.engine.EngineImages;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.engine.HookCommands;
import skep.cluster.engine.MemoryVolumes;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.TaskMounts;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.ContainerUsage;
import skep.cluster.engine.TaskStreams.EngineFeed;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.cluster.engine.TaskStreams.ExecRequest;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.engine.TaskStreams.LogRequest;
import skep.cluster.engine.embedded.EmbeddedOverlay.Printed;
import skep.cluster.overlay.Overlay;
import skep.core.orchestrator.EarlyChecks;
import skep.core.overlay.plan.BridgeNetwork;
import skep.model.ContainerHooks.Hook;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineDescription;
import skep.model.NodeDescription.Platform;
import skep.model.NodeDescription.Plugin;
import skep.model.NodeDescription.Resources;
import skep.model.NodeDescriptionBuilder;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.PushedImage;
import skep.model.Task;
import skep.text.Failures;

/// An engine without Docker: each task is a small HTTP server on a free port of 127.0.0.1 that
/// answers with its name. An image whose name contains `missing` or `nosuch` cannot be pulled; one
/// with `crash` exits with code 1 after a second, and `hello-world` with code 0. A health check
/// whose last word is `false` fails, and that of a crashing image never passes; others are ignored.
/// All containers end with the process.
///
/// Tests extend it with containers whose behaviour they script.
@SuppressWarnings("this-escape") // Its volumes do not call it while it is constructed.
public class EmbeddedEngine implements Engine, AutoCloseable {
  private static final Duration END_AFTER = Duration.ofSeconds(1);
  private static final int ID_BYTES = 32;

  /// The exit code that Docker gives the containers of a host that lost its power.
  private static final int LOST_WITH_HOST = 255;

  private final TreeMap<String, BridgeNetwork> networks = new TreeMap<>();

  /// By container id.
  private final TreeMap<String, TaskNetworks> attached = new TreeMap<>();

  /// Of the containers that were renamed, by id.
  private final TreeMap<String, String> names = new TreeMap<>();

  /// Ids of the containers whose last run was ended by a signal, and of the paused ones.
  private final Set<String> killed = ConcurrentHashMap.newKeySet();

  private final Set<String> paused = ConcurrentHashMap.newKeySet();

  private final String node;
  private final String version;

  /// Ports of the running containers of all simulated nodes, by task id.
  private final Map<String, Integer> ports;

  private final EmbeddedOverlay overlay;
  private final EmbeddedImages images;
  private final MemoryVolumes volumes;
  private final SortedMap<String, VolumeCopy> disk;

  /// The containers as {@link #close} left them. Guarded by `containers`.
  private final List<EmbeddedContainer> stopped = new ArrayList<>();

  /// False if the containers are only records, which need neither a port nor a thread.
  private final boolean hasServers;

  private final Timing timing;
  private final Random random;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<EngineListener> listeners = new CopyOnWriteArrayList<>();

  /// By id; guarded by itself.
  private final Map<String, EmbeddedContainer> containers = new TreeMap<>();

  /// Container ids by task id. Guarded by `containers`.
  private final Map<String, String> idsByTask = new TreeMap<>();

  /// The time in which containers run.
  ///
  /// @param scheduler runs a task after a delay
  public record Timing(InstantSource clock, BiConsumer<Duration, Runnable> scheduler) {
    public static final Timing SYSTEM =
        inRealTime(InstantSource.system(), Thread::startVirtualThread);

    static Timing inRealTime(InstantSource clock, Executor executor) {
      return new Timing(
          clock,
          (delay, task) ->
              (delay.isZero()
                      ? executor
                      : CompletableFuture.delayedExecutor(
                          delay.toMillis(), TimeUnit.MILLISECONDS, executor))
                  .execute(task));
    }
  }

  /// @param node hostname of the simulated node
  /// @param version of skep
  /// @param ports shared by the engines whose containers reach each other in overlay networks
  public EmbeddedEngine(String node, String version, Map<String, Integer> ports) {
    this(node, version, ports, Timing.SYSTEM);
  }

  public EmbeddedEngine(String node, String version, Map<String, Integer> ports, Timing timing) {
    this(node, version, ports, new TreeMap<>(), timing, true);
  }

  EmbeddedEngine(
      String node,
      String version,
      Map<String, Integer> ports,
      SortedMap<String, VolumeCopy> disk,
      Timing timing,
      boolean hasServers) {
    this.timing = timing;
    this.hasServers = hasServers;
    this.random = hasServers ? new Random() : new Random(node.hashCode());
    this.disk = disk;
    this.volumes = new MemoryVolumes(new VolumeHost(), disk, Optional.of(node));
    this.node = node;
    this.version = version;
    this.ports = ports;
    this.images = new EmbeddedImages(node);
    this.overlay = new EmbeddedOverlay(ports);
  }

  private Instant now() {
    return timing.clock().instant();
  }

  /// The overlay networks of this engine's containers.
  public Overlay overlay() {
    return overlay;
  }

  /// Ends all containers without calling listeners.
  @Override
  public void close() {
    synchronized (containers) {
      for (var container : containers.values()) {
        container.server().ifPresent(server -> server.stop(0));
        ports.remove(container.task().id());
        container.log().end();
        stopped.add(
            container.phase() == Phase.RUNNING
                ? container.exited(LOST_WITH_HOST, now())
                : container);
      }
      containers.clear();
      idsByTask.clear();
    }
    threads.shutdownNow();
    images.close();
  }

  /// The engine of the same node after a restart: it has the volumes, and the containers have
  /// exited. This engine must be closed.
  public EmbeddedEngine restarted() {
    var next = new EmbeddedEngine(node, version, ports, disk, timing, hasServers);
    synchronized (containers) {
      for (var container : stopped) {
        next.containers.put(container.id(), container);
        next.idsByTask.put(container.task().id(), container.id());
      }
    }
    return next;
  }

  @Override
  public Optional<EngineImages> images() {
    return Optional.of(images);
  }

  @Override
  public CompletableFuture<NodeDescription> describe() {
    var runtime = Runtime.getRuntime();
    return CompletableFuture.completedFuture(
        NodeDescriptionBuilder.builder()
            .hostname(node)
            .platform(
                new Platform(System.getProperty("os.arch", "").replace("amd64", "x86_64"), "linux"))
            .resources(
                new Resources(runtime.availableProcessors() * 1_000_000_000L, runtime.maxMemory()))
            .engine(
                new EngineDescription(
                    "embedded-" + version, new TreeMap<>(), List.of(new Plugin("Network", "host"))))
            .build());
  }

  @Override
  public CompletableFuture<List<TaskContainer>> containers() {
    return locked(() -> containers.values().stream().map(this::seen).toList());
  }

  @Override
  public CompletableFuture<Optional<TaskContainer>> containerOf(String taskId) {
    return locked(() -> find(taskId).map(this::seen));
  }

  private Optional<EmbeddedContainer> find(String taskId) {
    return Optional.ofNullable(idsByTask.get(taskId)).map(containers::get);
  }

  TaskContainer seen(EmbeddedContainer container) {
    return container
        .seen()
        .withName(Optional.ofNullable(names.get(container.id())))
        .withIsStoppedByHand(killed.contains(container.id()))
        .withIsPaused(paused.contains(container.id()));
  }

  @Override
  public CompletableFuture<Void> pull(Task task, Consumer<String> progress) {
    var image = task.spec().containerSpec().image();
    if (PushedImage.idIn(image).isPresent() && images.supply().isPresent()) {
      return images.supply().get().provide(image, progress);
    }
    if (image.contains("missing") || image.contains("nosuch")) {
      return CompletableFuture.failedFuture(
          EngineException.refused(
              "manifest for %s not found: manifest unknown: manifest unknown".formatted(image)));
    }
    progress.accept("downloading 0.0 of 0 MB");
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletableFuture<TaskContainer> create(Task task, TaskNetworks given) {
    return locked(() -> {
      var made = find(task.id());
      if (made.isPresent()) {
        return seen(made.get());
      }
      var bytes = new byte[ID_BYTES];
      random.nextBytes(bytes);
      var id = HexFormat.of().formatHex(bytes);
      containers.put(
          id,
          new EmbeddedContainer(
              id,
              task,
              Phase.CREATED,
              0,
              now(),
              Optional.empty(),
              new EmbeddedLog(timing.clock())));
      idsByTask.put(task.id(), id);
      attached.put(id, given);
      mounts(task).volumes().forEach(volumes::create);
      return TaskContainer.created(id, task.id());
    });
  }

  @Override
  public EngineVolumes volumes() {
    return volumes;
  }

  private final class VolumeHost implements MemoryVolumes.Host {
    @Override
    public <T> CompletableFuture<T> call(Supplier<T> effect) {
      return locked(effect);
    }

    @Override
    public boolean isInUse(String name) {
      return containers.values().stream()
          .anyMatch(container ->
              container.phase() == Phase.RUNNING
                  && mounts(container.task()).volumes().containsKey(name));
    }
  }

  @Override
  public CompletableFuture<List<BridgeNetwork>> networks() {
    return locked(() -> List.copyOf(networks.values()));
  }

  @Override
  public CompletableFuture<Void> createNetwork(BridgeNetwork network) {
    return locked(() -> {
      networks.putIfAbsent(network.networkId(), network);
      return null;
    });
  }

  @Override
  public CompletableFuture<Void> removeNetwork(BridgeNetwork network) {
    return locked(() -> {
      attached.keySet().retainAll(containers.keySet());
      boolean isUsed =
          containers.values().stream()
              .filter(container -> container.phase() == Phase.RUNNING)
              .flatMap(container ->
                  attached.getOrDefault(container.id(), TaskNetworks.NONE).attachments().stream())
              .anyMatch(place -> place.network().equals(network.name()));
      if (isUsed) {
        throw EngineException.refused("network %s has active endpoints".formatted(network.name()));
      }
      networks.remove(network.networkId());
      return null;
    });
  }

  @Override
  public CompletableFuture<Void> start(String containerId) {
    return change(
        containerId,
        container -> {
          if (container.phase() == Phase.RUNNING) {
            return container;
          }
          killed.remove(containerId);
          container.log().begin();
          var image = container.task().spec().containerSpec().image();
          if (image.contains("crash")) {
            endLater(containerId, 1);
          } else if (image.startsWith("hello-world")) {
            endLater(containerId, 0);
          }
          if (!hasServers) {
            return container.running(Optional.empty(), now());
          }
          var server = serve(container);
          ports.put(container.task().id(), server.getAddress().getPort());
          return container.running(Optional.of(server), now());
        });
  }

  private TaskMounts mounts(Task task) {
    return TaskMounts.of(task, NodeDescription.UNKNOWN.withHostname(node));
  }

  private void endLater(String containerId, int exitCode) {
    timing
        .scheduler()
        .accept(
            END_AFTER,
            () -> {
              var _ = end(containerId, exitCode);
            });
  }

  private HttpServer serve(EmbeddedContainer container) {
    var text =
        "this is %s (%s) on %s\n".formatted(container.hostname(), container.task().name(), node);
    try {
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
      var server = HttpServer.create(address, 0);
      server.setExecutor(threads);
      var log = container.log();
      server.createContext("/", exchange -> answer(exchange, text, log));
      server.start();
      log.begin();
      log.write(
          false,
          "%s listens on port %d of %s"
              .formatted(container.task().name(), server.getAddress().getPort(), node));
      return server;
    } catch (IOException e) {
      throw EngineException.refused("cannot listen: " + Failures.message(e));
    }
  }

  private static void answer(HttpExchange exchange, String text, EmbeddedLog log)
      throws IOException {
    long start = System.nanoTime();
    try (exchange) {
      var body = text.getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
      var request = exchange.getRequestMethod() + " " + exchange.getRequestURI();
      log.write(false, request + " 200");
      log.answered(System.nanoTime() - start, request.length(), body.length);
    }
  }

  @Override
  public CompletableFuture<Void> stop(String containerId, Duration grace) {
    return end(containerId, 0);
  }

  /// Ends the container's process, if it is running.
  public CompletableFuture<Void> end(String containerId, int exitCode) {
    return change(
        containerId,
        container -> {
          if (container.phase() != Phase.RUNNING) {
            return container;
          }
          container.server().ifPresent(server -> server.stop(0));
          ports.remove(container.task().id());
          paused.remove(containerId);
          container.log().write(exitCode != 0, "exits with code " + exitCode);
          container.log().end();
          return container.exited(exitCode, now());
        });
  }

  @Override
  public CompletableFuture<Optional<String>> runHooks(
      String containerId, List<Hook> hooks, Duration limit) {
    return locked(() -> need(containerId).task().id())
        .thenApplyAsync(
            taskId ->
                HookCommands.run(hooks, limit, request -> streams().exec(taskId, request).join()),
            run -> timing.scheduler().accept(Duration.ZERO, run));
  }

  @Override
  public CompletableFuture<Void> rename(String containerId, Optional<String> name) {
    return locked(() -> {
      var id = need(containerId).id();
      if (name.filter(names::containsValue).isPresent() && !name.get().equals(names.get(id))) {
        throw EngineException.refused("the container name " + name.get() + " is in use");
      }
      name.ifPresentOrElse(given -> names.put(id, given), () -> names.remove(id));
      return null;
    });
  }

  @Override
  public CompletableFuture<Void> remove(String containerId) {
    return locked(() -> {
      names.remove(containerId);
      var gone = Optional.ofNullable(containers.remove(containerId));
      gone.flatMap(EmbeddedContainer::server).ifPresent(server -> server.stop(0));
      gone.ifPresent(container -> container.log().end());
      gone.ifPresent(container -> ports.remove(container.task().id()));
      gone.ifPresent(container -> idsByTask.remove(container.task().id()));
      gone.ifPresent(container -> changed(container.task().id()));
      return null;
    });
  }

  @Override
  public CompletableFuture<TaskContainer> inspect(String containerId) {
    return locked(() -> seen(need(containerId)));
  }

  @Override
  public TaskStreams streams() {
    return new Inside();
  }

  /// The number of containers that run.
  public int runningCount() {
    synchronized (containers) {
      return (int) containers.values().stream().filter(it -> it.phase() == Phase.RUNNING).count();
    }
  }

  /// Logs, commands and usage of the simulated containers.
  private final class Inside implements TaskStreams {
    @Override
    public CompletableFuture<EngineFeed<LogPiece>> logs(String taskId, LogRequest request) {
      return locked(() -> containerOf(taskId).log().follow(request));
    }

    @Override
    public CompletableFuture<ExecProcess> exec(String taskId, ExecRequest request) {
      return locked(() -> {
        var container = containerOf(taskId);
        if (container.phase() != Phase.RUNNING) {
          throw EngineException.refused("container " + container.id() + " is not running");
        }
        return new EmbeddedExec(request, container.hostname(), inNetworks(container.task()));
      });
    }

    @Override
    public CompletableFuture<List<ContainerUsage>> usage() {
      return locked(() ->
          containers.values().stream()
              .filter(container -> container.phase() == Phase.RUNNING)
              .map(container -> container.log().usage(container.task().id()))
              .toList());
    }

    /// Simulated programs end on SIGKILL and SIGTERM, and ignore other signals.
    @Override
    public CompletableFuture<Void> kill(String taskId, String signal) {
      return locked(() -> containerOf(taskId).id())
          .thenCompose(id -> {
            if (!signal.matches("(SIG)?(KILL|TERM)")) {
              return CompletableFuture.completedFuture(null);
            }
            killed.add(id);
            return end(id, signal.endsWith("KILL") ? 137 : 143);
          });
    }

    @Override
    public CompletableFuture<Void> setPaused(String taskId, boolean isPaused) {
      return locked(() -> {
        var id = containerOf(taskId).id();
        var _ = isPaused ? paused.add(id) : paused.remove(id);
        changed(taskId);
        return null;
      });
    }

    @Override
    public CompletableFuture<Map<String, String>> running() {
      return locked(
              () -> {
                var states = new TreeMap<String, String>();
                for (var each : containers.values()) {
                  if (each.phase() == Phase.RUNNING) {
                    states.put(each.task().id(), paused.contains(each.id()) ? "paused" : "running");
                  }
                }
                return states;
              })
          .thenCombine(
              containers(),
              (states, all) -> {
                all.stream()
                    .filter(TaskContainer::awaitsHealth)
                    .forEach(
                        each -> states.replace(each.taskId(), "running", EarlyChecks.NOT_HEALTHY));
                return states;
              });
    }

    /// Programs that may wait for a response run on a thread of their own.
    private Function<List<String>, CompletableFuture<Printed>> inNetworks(Task task) {
      return words -> CompletableFuture.supplyAsync(() -> overlay.run(task, words), threads);
    }

    private EmbeddedContainer containerOf(String taskId) {
      return find(taskId)
          .orElseThrow(() -> EngineException.notFound("task " + taskId + " has no container here"));
    }
  }

  @Override
  public AutoCloseable watch(EngineListener listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  private CompletableFuture<Void> change(
      String containerId, UnaryOperator<EmbeddedContainer> change) {
    return locked(() -> {
      var before = need(containerId);
      var after = change.apply(before);
      containers.put(containerId, after);
      if (!after.equals(before)) {
        changed(after.task().id());
      }
      return null;
    });
  }

  private EmbeddedContainer need(String containerId) {
    return Optional.ofNullable(containers.get(containerId))
        .orElseThrow(() -> EngineException.notFound("No such container: " + containerId));
  }

  private void changed(String taskId) {
    if (!threads.isShutdown()) {
      listeners.forEach(
          listener -> timing.scheduler().accept(Duration.ZERO, () -> listener.changed(taskId)));
    }
  }

  private <T> CompletableFuture<T> locked(Supplier<T> call) {
    synchronized (containers) {
      try {
        return CompletableFuture.completedFuture(call.get());
      } catch (EngineException refused) {
        return CompletableFuture.failedFuture(refused);
      }
    }
  }
}
