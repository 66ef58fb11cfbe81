package skep.cluster.data.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.stream.Collectors;
import skep.base.DiskBudget;
import skep.cluster.agent.MountPreparer;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineMounts;
import skep.cluster.loop.BackgroundJob;
import skep.cluster.seal.DataKeys;
import skep.cluster.transfer.Transfers;
import skep.core.store.ClusterState;
import skep.core.volumes.SubpathBinds;
import skep.core.volumes.TypedMount;
import skep.core.volumes.TypedMount.ProjectVolumeMount;
import skep.core.volumes.TypedMount.TreeBind;
import skep.core.volumes.UsedTrees;
import skep.model.ContainerSpec.Mount;
import skep.model.Task;
import skep.protocol.TransferGrant;
import skep.protocol.TransferStream;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.SyncReport;
import skep.protocol.tree.TreeExchange;
import skep.spec.DataMounts;
import skep.spec.ProjectMount;
import skep.spec.ProjectMount.Content;
import skep.spec.SelinuxRelabel;
import skep.text.Failures;

/// The project files of one node: provides them to its tasks, and removes them when unused.
/// Thread-safe.
public final class NodeFiles implements MountPreparer, AutoCloseable {
  /// Parameter of {@link TreeExchange#COMPARE}, from the leader: the client may not read the
  /// volume, and gets this error unless it has all tracked files as the volume received them.
  public static final String REFUSAL = "refusal";

  private static final System.Logger LOG = System.getLogger(NodeFiles.class.getName());
  private static final Duration SWEEP_PERIOD = Duration.ofSeconds(20);

  /// How long a task occupies one of the agent's engine calls.
  private static final int PREPARE_SECONDS = 5;

  /// A directory that was missing or empty, which a new volume is anyway.
  private static final String EMPTY =
      new FileTree(new TreeMap<>(Map.of("", TreeEntry.NEW_DIRECTORY))).id();

  private final Settings settings;
  private final Optional<EngineMounts> engine;
  private final TreeStore store;

  /// On a tmpfs, so that a worker's disk never has a secret, not even encrypted.
  private final TreeStore secrets;

  private final TreeKeeper keeper;
  private final List<BackgroundJob> jobs;
  private final NamedLocks locks = new NamedLocks();

  /// File I/O would pin the few carriers of virtual threads.
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().name("skep-files").factory());

  /// Running preparations, by task and step.
  private final Map<String, Preparation> running = new ConcurrentHashMap<>();

  /// @param directory for this node's trees
  /// @param state empty unless this node's manager runs
  public record Settings(
      Path directory,
      DataKeys dataKeys,
      String nodeId,
      BooleanSupplier isManager,
      Supplier<Optional<ClusterState>> state) {}

  /// @param engine empty if containers have no files
  public NodeFiles(Settings settings, Optional<EngineMounts> engine, Transfers transfers) {
    this.settings = settings;
    this.engine = engine;
    var memory =
        engine.map(EngineMounts::memoryDirectory).orElse(settings.directory().resolve("secrets"));
    this.secrets = new TreeStore(memory, settings.dataKeys(), InstantSource.system());
    this.store = new TreeStore(settings.directory(), settings.dataKeys(), InstantSource.system());
    this.keeper = new TreeKeeper(store, transfers, settings.nodeId(), settings.state());
    this.jobs =
        List.of(
            new BackgroundJob("fetching project files", keeper::catchUp),
            new BackgroundJob("removing unused project files", this::sweep));
    transfers.registerUpload(TreeExchange.COMPARE, this::compare);
  }

  public void start() {
    start(SWEEP_PERIOD);
  }

  void start(Duration period) {
    threads.execute(() -> {
      try {
        while (true) {
          Thread.sleep(period);
          jobs.forEach(BackgroundJob::run);
        }
      } catch (InterruptedException closed) {
        Thread.currentThread().interrupt();
      }
    });
  }

  /// Seals all trees with the current data key. Blocks.
  public void reseal() throws IOException {
    store.reseal();
    secrets.reseal();
  }

  public List<BackgroundJob> jobs() {
    return jobs;
  }

  private void sweep() throws IOException {
    var state = settings.state().get();
    // A manager that does not run cannot tell what the swarm needs.
    if (settings.isManager().getAsBoolean() && state.isEmpty()) {
      return;
    }
    try {
      if (!secrets.isEmpty()) {
        secrets.sweep(Set.of(), mountedTrees());
      }
      if (!store.isEmpty()) {
        store.sweep(state.<Set<String>>map(UsedTrees::of).orElse(Set.of()), mountedTrees());
      }
    } catch (EngineException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private Set<String> mountedTrees() {
    return engine.map(EngineMounts::bindSources).orElse(Set.of()).stream()
        .flatMap(source -> ProjectMount.TREE_ID.matcher(source).results().map(MatchResult::group))
        .collect(Collectors.toUnmodifiableSet());
  }

  private static boolean hasProjectFiles(Task task) {
    return task.spec().containerSpec().mounts().stream().anyMatch(ProjectMount::isProvidedByNode);
  }

  @Override
  public CompletableFuture<Void> prefetch(Task task, Consumer<String> progress) {
    if (engine.isEmpty() || !hasProjectFiles(task)) {
      return completedFuture(null);
    }
    return CompletableFuture.runAsync(
        () -> {
          progress.accept("receiving project files");
          var trees = UsedTrees.namedBy(task.spec(), true);
          try (var _ = store.pin(trees);
              var _ = secrets.pin(trees)) {
            for (var mount : task.spec().containerSpec().mounts()) {
              prefetch(engine.get(), mount);
            }
          } catch (IOException | EngineException e) {
            LOG.log(Level.DEBUG, () -> "files of " + task.name() + " not fetched: " + e);
          }
        },
        threads);
  }

  private void prefetch(EngineMounts mounts, Mount mount) throws IOException {
    if (TypedMount.of(mount) instanceof TreeBind bind) {
      unpack(mounts, bind);
    }
    var content = content(mount);
    if (content.isPresent()) {
      var volume = mounts.directory(mount.source()).map(VolumeSync::new);
      if (volume.isEmpty() || !volume.get().isFilled()) {
        keeper.obtain(content.get().seed());
      } else if (volume.get().version() < content.get().version()) {
        keeper.obtain(content.get().tree());
      }
    }
  }

  private static Optional<Content> content(Mount mount) {
    return ProjectMount.of(mount).flatMap(ProjectMount::content);
  }

  @Override
  public CompletableFuture<Optional<String>> prepare(Task task, boolean isStarting) {
    if (engine.isEmpty() || (!hasProjectFiles(task) && requiredPaths(task).isEmpty())) {
      return completedFuture(Optional.empty());
    }
    var key = task.id() + " " + isStarting;
    var work =
        running.computeIfAbsent(
            key,
            _ ->
                new Preparation(
                    CompletableFuture.supplyAsync(
                        () -> pinnedProblem(engine.get(), task, isStarting), threads),
                    System.nanoTime()));
    return work.result()
        .whenComplete((_, _) -> running.remove(key, work))
        .copy()
        .completeOnTimeout(Optional.of(work.progress()), PREPARE_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public CompletableFuture<List<Mount>> localDirectories(List<Mount> binds) {
    return engine.isEmpty() || binds.isEmpty()
        ? completedFuture(List.of())
        : CompletableFuture.supplyAsync(
            () -> binds.stream().filter(bind -> isLocalDirectory(engine.get(), bind)).toList(),
            threads);
  }

  private static boolean isLocalDirectory(EngineMounts mounts, Mount bind) {
    try {
      var found = mounts.inspect(bind.source());
      boolean isCreated = !found.exists() && bind.bindOptions().get("CreateMountpoint").isTrue();
      return (found.isDirectory() || isCreated) && !found.isShared();
    } catch (UncheckedIOException _) {
      // A file server may refuse root, while the container's user has access.
      return false;
    }
  }

  /// Templates, sockets and system paths are left to the engine, which may replace them.
  private static List<String> requiredPaths(Task task) {
    return TypedMount.of(task.spec().containerSpec()).stream()
        .flatMap(mount -> mount.requiredPath().stream())
        .filter(path -> !path.contains("{{") && !DataMounts.isSystemPath(path))
        .distinct()
        .toList();
  }

  /// Work for one task that goes on between two calls of {@link #prepare}.
  private record Preparation(CompletableFuture<Optional<String>> result, long startNanos) {
    /// Changes twice a minute: the leader fails an update whose obstacle stays the same for one.
    String progress() {
      long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos) / 30 * 30;
      return "project files are still being written"
          + (seconds == 0 ? "" : " after %d s".formatted(seconds));
    }
  }

  /// The task's first tree must not expire while the others arrive, or while it fills a volume.
  private Optional<String> pinnedProblem(EngineMounts mounts, Task task, boolean isStarting) {
    var trees = UsedTrees.namedBy(task.spec(), true);
    try (var _ = store.pin(trees);
        var _ = secrets.pin(trees)) {
      return problem(mounts, task, isStarting);
    }
  }

  private Optional<String> problem(EngineMounts mounts, Task task, boolean isStarting) {
    // This comes first, because creating a volume may create its directory.
    requiredPaths(task).forEach(mounts::requirePath);
    for (var typed : TypedMount.of(task.spec().containerSpec())) {
      var mount = typed.mount();
      try {
        if (typed instanceof TreeBind bind) {
          unpack(mounts, bind);
        } else if (typed instanceof ProjectVolumeMount(_, var project)) {
          locks.holding(
              mount.source(),
              () -> {
                var directory = mounts.createVolume(task, mount);
                if (project.content().isPresent()) {
                  provide(mounts, directory, project, isStarting);
                }
                if (!project.isHostDirectory()) {
                  MountLinks.requireInside(directory, project.subpath());
                }
                if (mounts.bindsSubpaths()) {
                  MountLinks.requireNone(directory, SubpathBinds.path(typed));
                }
                return true;
              });
        }
      } catch (IOException e) {
        return Optional.of(
            "waiting for the files of %s: %s".formatted(mount.target(), Failures.message(e)));
      }
    }
    return Optional.empty();
  }

  private void unpack(EngineMounts mounts, TreeBind bind) throws IOException {
    var target = storeOf(bind.mount());
    locks.holding(
        bind.tree(),
        () -> {
          if (!target.isUnpacked(bind.tree())) {
            if (ProjectMount.isSecret(bind.mount())) {
              secrets.requireMemory();
            }
            // A manager keeps every tree for the swarm.
            var source = settings.state().get().isPresent() ? store : target;
            target.unpack(keeper.obtain(bind.tree(), source), source, mounts.firstUserId());
          }
          return true;
        });
    MountLinks.requireInside(target.unpacked().resolve(bind.tree()), bind.path());
  }

  private TreeStore storeOf(Mount mount) {
    return ProjectMount.isSecret(mount) ? secrets : store;
  }

  private void provide(EngineMounts mounts, Path directory, ProjectMount mount, boolean isStarting)
      throws IOException {
    var content = mount.content().orElseThrow();
    var volume = new VolumeSync(directory);
    if (!volume.isWritable()) {
      if (content.seed().equals(EMPTY)) {
        return;
      }
      throw unwritable(directory);
    }
    var space = new TreeSpace(directory, () -> DiskBudget.of(directory));
    var writer = new TreeWriter(store, mounts.firstUserId(), space);
    if (!volume.isFilled()) {
      volume.fill(content.version(), keeper.obtain(content.seed()), writer);
    } else if (volume.version() < content.version()
        // A mount source has to exist when the container is created.
        && (isStarting || !volume.has(mount.subpath()))) {
      var tree = keeper.obtain(content.tree());
      if (mounts.bindsSubpaths()) {
        MountLinks.requireUnmounted(directory, tree, mounts::bindSources);
      }
      for (var path : volume.update(content.version(), tree, mount.subpath(), writer)) {
        LOG.log(
            Level.WARNING,
            "%s in %s was changed by a service and stays".formatted(path, directory));
      }
    } else if (volume.version() < content.version()) {
      // The task's predecessor keeps running while the update does not fit.
      volume.requireSpace(keeper.obtain(content.tree()), space);
    }
    volume.provide(mount.subpath(), writer);
  }

  private static IOException unwritable(Path directory) {
    return new IOException(
        "skep's daemon cannot write %s; give skep.service access to Docker's data root with BindPaths="
            .formatted(directory));
  }

  @Override
  public Task localized(Task task) {
    if (!hasProjectFiles(task)) {
      return task;
    }
    var container = task.spec().containerSpec();
    var labels = new TreeMap<>(container.labels());
    var mounts = new ArrayList<Mount>();
    for (var mount : container.mounts()) {
      if (TypedMount.of(mount) instanceof TreeBind) {
        var path = ProjectMount.shippedPath(mount).orElseThrow();
        var parent = storeOf(mount).unpacked().toAbsolutePath();
        mounts.add(Mount.ofFile(parent + "/" + path, mount.target()));
        labels.put(SelinuxRelabel.label(mount.target()), "z");
      } else {
        mounts.add(mount);
      }
    }
    return task.withSpec(
        task.spec().withContainerSpec(container.withMounts(mounts).withLabels(labels)));
  }

  private void compare(TransferGrant grant, TransferStream stream) throws IOException {
    var name = grant.param(TreeExchange.VOLUME);
    var refusal = grant.param(REFUSAL);
    var exchange = TreeKeeper.exchange(stream);
    var tree = exchange.readTree();
    try {
      var directory = engine.flatMap(mounts -> mounts.directory(name));
      var volume = directory.map(VolumeSync::new);
      if (volume.isPresent() && !volume.get().isWritable()) {
        throw unwritable(directory.orElseThrow());
      }
      exchange.report(
          volume.isEmpty()
              ? SyncReport.UNFILLED
              : locks.holding(
                  name,
                  () ->
                      refusal.isEmpty()
                          ? volume.get().compare(tree)
                          : volume
                              .get()
                              .confirm(tree)
                              .orElseThrow(() -> new IOException(refusal))));
    } catch (EngineException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /// Deletes all trees, for a node that has left its swarm. Volumes stay.
  public void clear() {
    try {
      secrets.clear();
      store.clear();
    } catch (IOException e) {
      LOG.log(Level.WARNING, "project files are left in " + settings.directory(), e);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
    // The directory may be deleted next, and a job that still runs would create it again.
    try {
      var _ = threads.awaitTermination(2, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
