package skep.cluster.engine.scripted;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.Engine.EngineListener;
import skep.cluster.engine.EngineData;
import skep.cluster.engine.EngineMounts;
import skep.cluster.engine.EngineRegistries;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.engine.embedded.EmbeddedEngine.Timing;
import skep.core.images.HostPins;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineOutage;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.TaskImage;
import skep.model.TaskProbe;

/// The embedded engine with [ScriptedContainer]s and volumes that have files. It refuses any
/// `runtime`. Like a Docker Engine, it outlives the node's daemon.
public final class ScriptedEngine extends EmbeddedEngine {
  private final DirectoryVolumes volumes;
  private volatile List<String> declared = List.of();
  private final Timing timing;
  private final List<EngineListener> listeners = new CopyOnWriteArrayList<>();

  /// By task id. Removed ones stay, because a list that was taken earlier may still name them.
  private final Map<String, ScriptedContainer> scripted = new ConcurrentHashMap<>();

  private final ScriptedLogins logins = new ScriptedLogins();

  private final Map<String, CompletableFuture<List<ForeignContainer>>> foreign =
      new ConcurrentHashMap<>();

  private volatile Optional<String> fullDisk = Optional.empty();
  private volatile boolean refusesInspections;

  private volatile Consumer<ScriptedContainer> beforeStop = _ -> {};
  private volatile boolean isAbsent;
  private volatile String startError = "";
  private volatile List<String> imageIds = List.of();

  /// The id of each container's image, by task id.
  private final Map<String, String> imagesOfTasks = new ConcurrentHashMap<>();

  public ScriptedEngine(String node, Path dataRoot, Timing timing) {
    super(node, "test", new ConcurrentHashMap<>(), timing);
    this.timing = timing;
    this.volumes = new DirectoryVolumes(node, dataRoot, this::isMounted);
  }

  public List<ScriptedContainer> running() {
    return super.containers().join().stream()
        .filter(container -> container.phase() == Phase.RUNNING)
        .map(container -> scripted.get(container.taskId()))
        .toList();
  }

  public ScriptedLogins logins() {
    return logins;
  }

  @Override
  public Optional<EngineRegistries> registries() {
    return Optional.of(logins);
  }

  private boolean isMounted(String volume) {
    return running().stream().anyMatch(each -> each.volumes().contains(volume));
  }

  /// From now on, every image declares these paths as `VOLUME` to the agent.
  public void declareVolumes(String... paths) {
    declared = List.of(paths);
  }

  @Override
  public CompletableFuture<List<String>> declaredVolumes(String image) {
    return CompletableFuture.completedFuture(declared);
  }

  /// From now on, its host has the files of this machine.
  public void shareFiles() {
    volumes.shareFiles();
  }

  /// The action gets each image that is inspected, and may block as a busy Engine does.
  public void beforeInspection(Consumer<String> action) {
    volumes.beforeInspection(action);
  }

  /// The action gets each running container that the agent is about to stop.
  public void beforeStop(Consumer<ScriptedContainer> action) {
    beforeStop = action;
  }

  /// While the agent cannot inspect containers, it reports no change of them.
  public void refuseInspections(boolean refuses) {
    refusesInspections = refuses;
  }

  /// Sets the engine's response to [#foreignContainers] for one service.
  public void foreign(
      String project, String service, CompletableFuture<List<ForeignContainer>> response) {
    foreign.put(project + "/" + service, response);
  }

  @Override
  public CompletableFuture<List<ForeignContainer>> foreignContainers(
      String project, String service) {
    return foreign.getOrDefault(project + "/" + service, super.foreignContainers(project, service));
  }

  /// Sets the host's images. A container has the first, unless its task pins another by its id.
  public void hasImages(String... ids) {
    imageIds = List.of(ids);
  }

  private Optional<String> imageOf(Task task) {
    var start = HostPins.idIn(task.spec().containerSpec().image()).orElse("");
    return imageIds.stream().filter(id -> id.startsWith("sha256:" + start)).findFirst();
  }

  @Override
  public CompletableFuture<Void> pull(Task task, Consumer<String> progress) {
    return imageIds.isEmpty() || imageOf(task).isPresent()
        ? super.pull(task, progress)
        : CompletableFuture.failedFuture(EngineException.notFound("no such image"));
  }

  public void fillDisk(boolean isFull) {
    fullDisk = isFull ? Optional.of("/var/lib/docker") : Optional.empty();
    // The agent then describes its node again, without waiting for its timer.
    listeners.forEach(listener -> listener.reachable(false));
    listeners.forEach(listener -> listener.reachable(true));
  }

  /// The running daemon takes its Engine to be silent or stopped.
  public void reportOutage(EngineOutage outage) {
    listeners.forEach(listener -> listener.outage(outage));
  }

  /// Containers fail to start with this error from now on; an empty one ends that.
  public void refuseStarts(String error) {
    startError = error;
  }

  /// A daemon that starts from now on finds no Engine.
  public void failToStart() {
    isAbsent = true;
  }

  /// Ends a container as the kernel does at its memory limit.
  public void killForMemory(ScriptedContainer container) {
    listeners.forEach(listener -> listener.oomKilled(container.task().id()));
    container.run("exit 137");
  }

  /// The daemon calls this when it stops; see [#powerOff].
  @Override
  public void close() {}

  @Override
  public EmbeddedEngine restarted() {
    return this;
  }

  public void powerOff() {
    super.close();
    scripted.values().forEach(ScriptedContainer::closePorts);
  }

  @Override
  public CompletableFuture<TaskContainer> create(Task task, TaskNetworks networks) {
    return create(task, networks, new TreeMap<>());
  }

  @Override
  public CompletableFuture<TaskContainer> create(
      Task task, TaskNetworks networks, SortedMap<String, FileSpec> files) {
    var runtime = task.spec().containerSpec().options().get("Runtime").text();
    if (!runtime.isEmpty()) {
      return CompletableFuture.failedFuture(
          EngineException.refused("unknown or invalid runtime name: " + runtime));
    }
    imageOf(task).ifPresent(id -> imagesOfTasks.put(task.id(), id));
    Runnable changed = () -> listeners.forEach(listener -> listener.changed(task.id()));
    var container =
        scripted.computeIfAbsent(
            task.id(),
            _ ->
                new ScriptedContainer(
                    task, files, volumes, code -> exit(task, code), changed, timing));
    container.volumes().forEach(name -> volumes.create(name, new TreeMap<>()));
    return super.create(task, networks).thenApply(this::described);
  }

  private void exit(Task task, int code) {
    var container = containerOf(task.id()).join().orElseThrow();
    end(container.containerId(), code).join();
  }

  private TaskContainer described(TaskContainer container) {
    var image =
        Optional.ofNullable(imagesOfTasks.get(container.taskId()))
            .map(id -> new TaskImage(id, List.of(), ""));
    return scripted
        .get(container.taskId())
        .describe(container)
        .withImage(image.or(container::image));
  }

  private Optional<ScriptedContainer> find(String containerId) {
    return super.containers().join().stream()
        .filter(container -> container.containerId().equals(containerId))
        .map(container -> scripted.get(container.taskId()))
        .findFirst();
  }

  @Override
  public CompletableFuture<Void> start(String containerId) {
    if (!startError.isEmpty()) {
      return CompletableFuture.failedFuture(EngineException.refused(startError));
    }
    var idle = find(containerId).filter(container -> !running().contains(container));
    return super.start(containerId).thenRun(() -> idle.ifPresent(ScriptedContainer::start));
  }

  @Override
  public CompletableFuture<Void> stop(String containerId, Duration grace) {
    find(containerId).filter(container -> running().contains(container)).ifPresent(beforeStop);
    return find(containerId)
        .map(container -> container.stop(grace))
        .orElse(CompletableFuture.completedFuture(null))
        .thenCompose(_ -> super.stop(containerId, grace));
  }

  @Override
  public CompletableFuture<Void> remove(String containerId) {
    find(containerId).ifPresent(ScriptedContainer::closePorts);
    return super.remove(containerId);
  }

  @Override
  public CompletableFuture<List<TaskContainer>> containers() {
    return super.containers().thenApply(all -> all.stream().map(this::described).toList());
  }

  @Override
  public CompletableFuture<Optional<TaskContainer>> containerOf(String taskId) {
    return super.containerOf(taskId).thenApply(found -> found.map(this::described));
  }

  @Override
  public CompletableFuture<TaskContainer> inspect(String containerId) {
    return refusesInspections
        ? CompletableFuture.failedFuture(EngineException.refused("the engine is busy"))
        : super.inspect(containerId).thenApply(this::described);
  }

  @Override
  public CompletableFuture<TaskProbe> probe(TaskContainer container) {
    var ports = scripted.get(container.taskId()).probePorts();
    return CompletableFuture.completedFuture(new TaskProbe("", ports, 8 << 20, 1 << 30));
  }

  @Override
  public CompletableFuture<CheckOutcome> runHealthCheck(String containerId) {
    return CompletableFuture.completedFuture(find(containerId).orElseThrow().runHealthCheck());
  }

  @Override
  public AutoCloseable watch(EngineListener listener) {
    if (isAbsent) {
      listener.reachable(false);
      return () -> {};
    }
    listeners.add(listener);
    var watch = super.watch(listener);
    return () -> {
      listeners.remove(listener);
      watch.close();
    };
  }

  @Override
  public EngineVolumes volumes() {
    return volumes.volumes();
  }

  @Override
  public Optional<EngineMounts> mounts() {
    return Optional.of(volumes);
  }

  @Override
  public Optional<EngineData> data() {
    return Optional.of(volumes);
  }

  @Override
  public CompletableFuture<NodeDescription> describe() {
    return isAbsent
        ? CompletableFuture.failedFuture(EngineException.refused("no engine"))
        : super.describe().thenApply(description -> description.withFullDisk(fullDisk));
  }
}
