package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.ConflictException;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.api.exception.NotModifiedException;
import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.github.dockerjava.core.DockerClientConfig;
import com.github.dockerjava.core.DockerClientImpl;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import skep.base.Closeables;
import skep.cluster.engine.ContainerAccess;
import skep.cluster.engine.ContainerUse;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.Connection;
import skep.cluster.engine.Engine.EngineListener;
import skep.cluster.engine.Engine.PlainContainer;
import skep.cluster.engine.EngineData;
import skep.cluster.engine.EngineDialer;
import skep.cluster.engine.EngineDisks;
import skep.cluster.engine.EngineImages;
import skep.cluster.engine.EngineMounts;
import skep.cluster.engine.EngineRegistries;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.engine.HookCommands;
import skep.cluster.engine.ScratchContainers;
import skep.cluster.engine.ScratchContainers.ScratchSpec;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.engine.TaskStreams;
import skep.core.orchestrator.ContainerLabels;
import skep.core.overlay.plan.BridgeNetwork;
import skep.model.ContainerHooks.Hook;
import skep.model.Fields;
import skep.model.NodeDescription;
import skep.model.PushedImage;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.TaskProbe;
import skep.model.TaskSpec.LogDriver;
import skep.spec.template.TaskTemplate;
import skep.text.ImageName;

/// A Docker Engine, reached over its socket. Each call blocks a virtual thread of its own.
public final class DockerEngine implements Engine, AutoCloseable {
  /// The daemon's runtime directory, which lasts until the host restarts.
  private static final Path RUNTIME = Path.of("/run/skep");

  private static final Path FILES = RUNTIME.resolve("files");

  /// Longest time without a byte of a response. Pulls have their own rule, [PullPace].
  static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(60);

  /// The same for work that a command waits for. An Engine that loads a large image delays other
  /// requests for minutes. The agent's own requests keep the shorter limit, because it repeats
  /// them.
  static final Duration BUSY_TIMEOUT = Duration.ofMinutes(5);

  /// Time that a stop may take beyond its grace period.
  private static final Duration STOP_SLACK = Duration.ofSeconds(60);

  private final String clusterId;
  private final boolean isShared;
  private final DockerClient client;

  /// A client without a response timeout.
  private final DockerClient untimedClient;

  private final DockerStreams streams;
  private final HeldOutputs outputs;
  private final DockerUses uses = new DockerUses();
  private final DockerNetworks networks;
  private final DockerVolumes volumes;
  private final DockerMounts mounts;
  private final DockerImageStore store;

  private final TaskFiles files;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  private final DockerImages images;
  private final DockerExits exits;
  private final KeepAlive keepAlive = new KeepAlive();
  private final FrozenHealth health = new FrozenHealth(RUNTIME.resolve("freezes"));

  /// Ids of containers that are known to be of tasks. A missing one only costs a needless search
  /// for plain containers.
  private final Set<String> taskContainers = ConcurrentHashMap.newKeySet();

  private volatile NodeDescription node = NodeDescription.UNKNOWN;

  /// Host id of a container's root; more than 0 with `userns-remap`.
  private volatile int firstUserId;

  private volatile boolean hasSelinux;
  private volatile Optional<LogDriver> logRotation = Optional.empty();
  private final DockerDisks disks;
  private final DockerRegistries registries;

  DockerEngine(String clusterId, DockerClientConfig given, boolean isShared) {
    var config = new EngineConfig(given);
    this.clusterId = clusterId;
    this.isShared = isShared;
    this.files = new TaskFiles(FILES.resolve(clusterId));
    this.client =
        DockerClientImpl.getInstance(config, new EngineHttp(config, Optional.of(SILENCE_TIMEOUT)));
    this.untimedClient =
        DockerClientImpl.getInstance(config, new EngineHttp(config, Optional.empty()));
    var busyHttp = new EngineHttp(config, Optional.of(BUSY_TIMEOUT));
    var busyClient = DockerClientImpl.getInstance(config, busyHttp);
    this.store = new DockerImageStore(busyClient, config, clusterId);
    this.images = new DockerImages(client, config, threads, store::supply, System::nanoTime);
    this.disks = new DockerDisks(config, threads);
    this.registries = new DockerRegistries(() -> DockerWire.dial(config));
    this.exits =
        new DockerExits(
            client, new KernelOomKills(Path.of("/proc/vmstat")), InstantSource.system());
    this.networks = new DockerNetworks(client, clusterId);
    this.volumes = new DockerVolumes(config, clusterId, threads, Path.of("/"), isShared);
    this.mounts =
        new DockerMounts(
            busyClient,
            busyHttp,
            clusterId,
            RUNTIME.resolve("secret-trees"),
            () -> firstUserId,
            () -> node,
            store::anyName);
    this.streams = new DockerStreams(client, config, clusterId, threads, new FreezeGate());
    this.outputs = new HeldOutputs(config);
  }

  /// The engine at `DOCKER_HOST`, or at `/var/run/docker.sock`. Does not connect yet.
  ///
  /// @param clusterId label of this swarm's containers
  public static DockerEngine ofEnvironment(String clusterId) {
    return new DockerEngine(clusterId, configOfEnvironment(), false);
  }

  /// The same engine for one of several nodes that use it. Its volumes count as shared storage.
  public static DockerEngine sharedByNodes(String clusterId) {
    return new DockerEngine(clusterId, configOfEnvironment(), true);
  }

  /// Connections to the engine of {@link #ofEnvironment}.
  public static EngineDialer dialerOfEnvironment() {
    var config = configOfEnvironment();
    return () -> DockerWire.dial(config);
  }

  private static DockerClientConfig configOfEnvironment() {
    return withoutContext(DefaultDockerClientConfig.createDefaultConfigBuilder());
  }

  /// Ignores `docker context use` and `DOCKER_CONTEXT`, because the selected context may lead to
  /// another host, or to skep's own socket.
  static DockerClientConfig withoutContext(DefaultDockerClientConfig.Builder environment) {
    return environment.withDockerContext("default").build();
  }

  /// Closes connections; containers keep running.
  @Override
  public void close() {
    threads.shutdownNow();
    volumes.close();
    Closeables.closeUnchecked(client);
    Closeables.closeUnchecked(untimedClient);
  }

  private <T> CompletableFuture<T> async(Supplier<T> call) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return DockerErrors.typed(client, call).get();
          } catch (EngineException error) {
            throw disks.explain(error);
          }
        },
        threads);
  }

  private CompletableFuture<Void> asyncRun(Runnable call) {
    return async(() -> {
      call.run();
      return null;
    });
  }

  @Override
  public CompletableFuture<NodeDescription> describe() {
    return async(() -> {
      var info = client.infoCmd().exec();
      node =
          disks
              .check(info, DockerResponses.description(info))
              .withDevices(isShared ? List.of() : HostDevices.list(Path.of("/dev")));
      logRotation = LogRotation.of(Path.of("/"), Fields.text(info.getLoggingDriver()));
      firstUserId = DockerResponses.firstUserId(info);
      hasSelinux = Fields.list(info.getSecurityOptions()).contains("name=selinux");
      return node;
    });
  }

  @Override
  public CompletableFuture<List<TaskContainer>> containers() {
    return async(() -> {
      var found = new ArrayList<TaskContainer>();
      var earlier = new HashSet<>(taskContainers);
      var ids = ids(Map.of(Labels.SWARM_ID, clusterId));
      ids.forEach(earlier::remove);
      taskContainers.removeAll(earlier);
      taskContainers.addAll(ids);
      for (var id : ids) {
        inspectIfPresent(id).ifPresent(found::add);
      }
      files.sweep(false, this::taskIds);
      return List.copyOf(found);
    });
  }

  @Override
  public CompletableFuture<Optional<TaskContainer>> containerOf(String taskId) {
    return async(() ->
        ids(Map.of(Labels.SWARM_ID, clusterId, Labels.TASK_ID, taskId)).stream()
            .findFirst()
            .flatMap(this::inspectIfPresent));
  }

  @Override
  public CompletableFuture<List<ForeignContainer>> foreignContainers(
      String project, String service) {
    var labels = Map.of(ContainerLabels.PROJECT, project, ContainerLabels.SERVICE, service);
    return async(() ->
        client.listContainersCmd().withShowAll(true).withLabelFilter(labels).exec().stream()
            .filter(found -> Labels.areForeign(found.getLabels(), clusterId))
            .map(found ->
                new ForeignContainer(
                    found.getNames()[0].replaceFirst(".*/", ""),
                    !List.of("created", "exited", "dead").contains(found.getState())))
            .toList());
  }

  private Optional<TaskContainer> inspectIfPresent(String containerId) {
    return DockerErrors.ifFound(() -> inspected(containerId));
  }

  private TaskContainer inspected(String containerId) {
    var detail = client.inspectContainerCmd(containerId).exec();
    if (keepAlive.isDue(detail)) {
      threads.execute(() -> keepAlive.apply(detail));
    }
    var startedAt = DockerResponses.instant(Fields.text(detail.getState().getStartedAt()));
    return exits.explained(health.container(detail), startedAt);
  }

  private Set<String> taskIds() {
    return client
        .listContainersCmd()
        .withShowAll(true)
        .withLabelFilter(Map.of(Labels.SWARM_ID, clusterId))
        .exec()
        .stream()
        .map(container -> container.getLabels().getOrDefault(Labels.TASK_ID, ""))
        .collect(Collectors.toUnmodifiableSet());
  }

  private List<String> ids(Map<String, String> labels) {
    return client.listContainersCmd().withShowAll(true).withLabelFilter(labels).exec().stream()
        .map(container -> container.getId())
        .toList();
  }

  @Override
  public CompletableFuture<Void> pull(Task task, Consumer<String> progress) {
    var image = task.spec().containerSpec().image();
    var supply = store.supply().filter(_ -> PushedImage.idIn(image).isPresent());
    if (supply.isPresent()) {
      return supply.get().provide(image, progress);
    }
    return asyncRun(() -> images.pull(task, progress));
  }

  @Override
  public CompletableFuture<TaskContainer> create(Task task, TaskNetworks given) {
    return create(task, given, new TreeMap<>());
  }

  @Override
  public CompletableFuture<TaskContainer> create(
      Task task, TaskNetworks ofSwarm, SortedMap<String, FileSpec> fileData) {
    return async(() -> {
      var given = networks.withLocal(task, ofSwarm);
      boolean isPublished = !task.endpoint().ports().isEmpty();
      var made =
          files.create(
              mounts.translated(task),
              new TaskTemplate(task, node).files(fileData),
              firstUserId,
              mounted -> create(mounted, given, isPublished));
      taskContainers.add(made.containerId());
      networks.connect(made.containerId(), given, !task.endpoint().ports().isEmpty());
      return made;
    });
  }

  private TaskContainer create(Task task, TaskNetworks given, boolean isPublished) {
    var socket = SwarmSocketMount.of(task, RUNTIME);
    var mounted = socket.map(mount -> mount.in(task)).orElse(task);
    var logged =
        mounted.spec().withLogDriver(task.spec().canonical().logDriver().or(() -> logRotation));
    var request =
        new ContainerRequest(
            mounted.withSpec(logged), clusterId, node, hasSelinux, given.hostPorts());
    var image = task.spec().containerSpec().image();
    var name = images.hostName(task).orElseGet(() -> store.localTags().of(image));
    var command = request.fill(client.createContainerCmd(name));
    if (ImageName.digest(image).isEmpty()) {
      images.label(command);
    }
    DockerNetworks.fill(command, task.spec(), given, isPublished);
    try {
      var id = command.exec().getId();
      socket.ifPresent(mount -> link(mount, id));
      return TaskContainer.created(id, task.id()).withPorts(given.hostPorts());
    } catch (ConflictException taken) {
      var own = Map.of(Labels.SWARM_ID, clusterId, Labels.TASK_ID, task.id());
      return ids(own).stream().findFirst().flatMap(this::inspectIfPresent).orElseThrow(() -> taken);
    }
  }

  /// A container without its link is removed: the next attempt would take it for complete.
  private void link(SwarmSocketMount mount, String containerId) {
    try {
      mount.link(client, containerId);
    } catch (RuntimeException error) { // docker-java's exceptions have no other common type
      client.removeContainerCmd(containerId).withForce(true).exec();
      throw error;
    }
  }

  @Override
  public CompletableFuture<List<BridgeNetwork>> networks() {
    return async(networks::list);
  }

  @Override
  public CompletableFuture<Void> createNetwork(BridgeNetwork network) {
    return asyncRun(() -> networks.create(network));
  }

  @Override
  public CompletableFuture<Void> removeNetwork(BridgeNetwork network) {
    return asyncRun(() -> networks.remove(network));
  }

  @Override
  public CompletableFuture<List<PlainContainer>> plainContainers() {
    return async(networks::plainContainers);
  }

  @Override
  public CompletableFuture<List<PlainContainer>> startingContainers() {
    return async(networks::startingContainers);
  }

  @Override
  public CompletableFuture<Void> connect(Connection connection) {
    return asyncRun(() -> networks.connect(connection));
  }

  @Override
  public CompletableFuture<Void> disconnect(Connection connection, boolean isForced) {
    return asyncRun(() -> networks.disconnect(connection, isForced));
  }

  @Override
  public AutoCloseable watchNetworks(Runnable changed) {
    return DockerWatch.ofNetworks(
        untimedClient, new EnginePing(streams.config()), taskContainers::contains, changed);
  }

  @Override
  public Optional<ContainerAccess> access() {
    return Optional.of(new DockerAccess(streams, outputs, uses));
  }

  @Override
  public CompletableFuture<Void> start(String containerId) {
    return asyncRun(() -> networks.start(containerId, outputs));
  }

  @Override
  public void restoreRules(String containerId) {
    var _ = asyncRun(() -> BoundAddresses.redirect(client.inspectContainerCmd(containerId).exec()));
  }

  @Override
  public CompletableFuture<Void> stop(String containerId, Duration grace) {
    return asyncRun(
            () -> {
              try {
                untimedClient
                    .stopContainerCmd(containerId)
                    .withTimeout(Math.toIntExact(grace.toSeconds()))
                    .exec();
                exits.stopped(containerId);
              } catch (NotModifiedException alreadyStopped) {
                return;
              }
            })
        .orTimeout(grace.plus(STOP_SLACK).toSeconds(), TimeUnit.SECONDS);
  }

  @Override
  public CompletableFuture<Optional<String>> runHooks(
      String containerId, List<Hook> hooks, Duration limit) {
    return async(
        () -> HookCommands.run(hooks, limit, request -> streams.made(containerId, request)));
  }

  @Override
  public CompletableFuture<Void> rename(String containerId, Optional<String> name) {
    return asyncRun(() -> {
      var detail = client.inspectContainerCmd(containerId).exec();
      var labels = Optional.ofNullable(detail.getConfig().getLabels()).orElse(Map.of());
      var wanted = name.orElse(labels.getOrDefault(Labels.TASK_NAME, ""));
      if (!wanted.equals(DockerResponses.name(detail))) {
        client.renameContainerCmd(containerId).withName(wanted).exec();
      }
    });
  }

  @Override
  public CompletableFuture<Void> remove(String containerId) {
    return asyncRun(() -> {
      try {
        client.removeContainerCmd(containerId).withForce(true).withRemoveVolumes(true).exec();
      } catch (NotFoundException | ConflictException goneOrGoing) {
        return;
      } finally {
        exits.forget(containerId);
        health.forget(containerId);
        keepAlive.forget(containerId);
      }
      files.sweep(true, this::taskIds);
    });
  }

  @Override
  public CompletableFuture<TaskContainer> inspect(String containerId) {
    return async(() -> inspected(containerId));
  }

  @Override
  public CompletableFuture<TaskProbe> probe(TaskContainer container) {
    return async(
        () -> new ProcProbe(Path.of("/proc")).read(container.containerId(), container.pid()));
  }

  @Override
  public CompletableFuture<ContainerUse> use(TaskContainer container) {
    return async(() -> uses.of(http(), container));
  }

  @Override
  public CompletableFuture<CheckOutcome> runHealthCheck(String containerId) {
    return async(() -> DockerHealthCheck.run(http(), streams, containerId));
  }

  private EngineHttp http() {
    return new EngineHttp(streams.config(), Optional.of(SILENCE_TIMEOUT));
  }

  @Override
  public EngineVolumes volumes() {
    return volumes;
  }

  @Override
  public Optional<EngineMounts> mounts() {
    return Optional.of(mounts);
  }

  @Override
  public CompletableFuture<List<String>> declaredVolumes(String image) {
    return async(() -> mounts.declaredVolumes(image).orElse(List.of()));
  }

  @Override
  public Optional<EngineData> data() {
    return Optional.of(new DockerData(client, volumes, health, streams.freezes()));
  }

  @Override
  public Optional<EngineImages> images() {
    return Optional.of(store);
  }

  @Override
  public Optional<EngineDisks> disks() {
    return Optional.of(disks);
  }

  @Override
  public Optional<EngineRegistries> registries() {
    return Optional.of(registries);
  }

  @Override
  public Optional<ScratchContainers> scratch() {
    return Optional.of(new DockerScratch(streams, this::startScratch));
  }

  /// Writes the secrets and configs of a scratch container, and starts the container before a sweep
  /// can remove those files. A running container keeps the files that it has mounted.
  private void startScratch(ScratchSpec spec, DockerScratch.Starter starter) {
    var templates = new TaskTemplate(spec.task(), node);
    var image = spec.task().spec().containerSpec().image();
    var name = images.hostName(spec.task()).orElseGet(() -> store.localTags().of(image));
    var _ =
        files.create(
            spec.task(),
            templates.files(spec.files()),
            firstUserId,
            task -> starter.start(task, name, templates));
  }

  @Override
  public TaskStreams streams() {
    return streams;
  }

  @Override
  public AutoCloseable watch(EngineListener listener) {
    return DockerWatch.ofTasks(
        untimedClient, new EnginePing(streams.config()), clusterId, listener, store::setSilent);
  }
}
