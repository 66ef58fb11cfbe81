package skep.cluster.delivery;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import skep.base.Directories;
import skep.base.DiskBudget;
import skep.base.DiskBudget.DiskUse;
import skep.client.ApiException;
import skep.cluster.delivery.ImageRepair.StillDamaged;
import skep.cluster.delivery.ImageSweeper.NodeImageList;
import skep.cluster.delivery.ReceiveListener.ReceiveStep;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineDialer;
import skep.cluster.engine.EngineImages;
import skep.cluster.engine.EngineImages.EngineImage;
import skep.cluster.engine.EngineImages.ImageSupply;
import skep.cluster.transfer.TransferHandler;
import skep.cluster.transfer.Transfers;
import skep.model.ModelJson;
import skep.model.NodeAbility;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.protocol.PushedImages;
import skep.protocol.PushedImages.CopyState;
import skep.protocol.PushedImages.ImageSources;
import skep.protocol.PushedImages.PrunedImages;
import skep.protocol.TransferGrant;
import skep.protocol.TransferStream;
import skep.protocol.model.ImageSync.ImageOrders;
import skep.protocol.model.ImageSync.ImageReport;
import skep.protocol.oci.LayerExchange;
import skep.text.Failures;
import skep.text.ImageName;

/// Serves a node's transfers of images, supplies its tasks with pushed ones, and reports its images
/// to the leader, which responds with what to fetch and remove. Thread-safe.
public final class NodeImages implements ImageSupply, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(NodeImages.class.getName());
  private static final Duration PERIOD = Duration.ofSeconds(30);

  /// A node that has only pulled images reports once in this many periods, unless its disk is short
  /// of space.
  private static final int PERIODS_FOR_PULLED = 20;

  private static final int READERS_MAX = 3;
  private static final Duration SILENCE_CHECK = Duration.ofMillis(250);

  /// How long the engine may be unresponsive during a build. The limit is long, because a build can
  /// itself slow the engine down, and cannot move to another node.
  private static final Duration BUILD_SILENCE_MAX = Duration.ofMinutes(5);

  private final Path directory;
  private final ImageLeader leader;
  private final LayerCache cache;
  private final ImageStore store;
  private final EngineImages engine;
  private final PulledImages pulled;
  private final UnsyncedPulls unsynced;
  private final ImageRepair repair;
  private final ImageFetcher fetcher;
  private final ImageSweeper sweeper;
  private final Map<String, Fetch> fetches = new ConcurrentHashMap<>();
  private final Semaphore readers = new Semaphore(READERS_MAX);
  private final Semaphore reportRequests = new Semaphore(0);
  private final Lock reporting = new ReentrantLock();

  /// Transfers share it; removing images or cached files needs it alone.
  private final ReadWriteLock use = new ReentrantReadWriteLock();

  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(
          Thread.ofPlatform().daemon().name("skep-images").factory());

  /// Calls to the leader. They block, and throw {@link ApiException} when refused.
  public interface ImageLeader {
    ImageOrders report(ImageReport report);

    ImageSources sources(String imageId);
  }

  private record Fetch(CompletableFuture<Void> done, List<Consumer<String>> listeners) {
    void tell(String text) {
      listeners.forEach(listener -> listener.accept(text));
    }
  }

  @FunctionalInterface
  private interface Work {
    void run() throws IOException;
  }

  /// @param directory for this class's files; created when it is first needed
  public NodeImages(
      EngineImages engine,
      EngineDialer dialer,
      Path directory,
      ImageLeader leader,
      EndedContainers ended,
      Transfers transfers,
      InstantSource clock) {
    this.directory = directory;
    this.leader = leader;
    this.cache = new LayerCache(directory.resolve("cache"), clock);
    this.engine = engine;
    this.pulled = new PulledImages(engine, directory.resolve("pulled"));
    this.unsynced = new UnsyncedPulls(directory.resolve("pulling"));
    this.repair = new ImageRepair(engine, pulled);
    this.store =
        new ImageStore(
            engine,
            cache,
            new LayerSizes(directory.resolve("layer-sizes")),
            directory.resolve("loading"),
            repair);
    this.fetcher = new ImageFetcher(leader, transfers, store);
    this.sweeper = new ImageSweeper(engine, ended, clock);
    transfers.registerUpload(PushedImages.RECEIVE, watched(this::receive));
    transfers.register(PushedImages.SEND, watched(this::send));
    transfers.register(PushedImages.CHECK, watched(this::check));
    transfers.register(PushedImages.PRUNE, watched(this::prune));
    var builds = new NodeBuilds(engine, dialer, unsynced, this::adopt);
    transfers.register(
        PushedImages.ENGINE, watched((_, stream) -> builds.connect(stream), BUILD_SILENCE_MAX));
    transfers.register(PushedImages.BUILD, watched(builds::session, BUILD_SILENCE_MAX));
    engine.supplyWith(this);
  }

  /// Fails the transfer while the engine is silent, so that the peer can turn to another node. The
  /// handler's call goes on, because the engine may only be slow.
  private TransferHandler watched(TransferHandler handler) {
    return watched(handler, Duration.ZERO);
  }

  /// @param tolerated how long the engine may be silent
  private TransferHandler watched(TransferHandler handler, Duration tolerated) {
    return (grant, stream) -> {
      var watch = Thread.startVirtualThread(() -> failWhenSilent(stream, tolerated));
      try {
        handler.serve(grant, stream);
      } finally {
        watch.interrupt();
      }
    };
  }

  private void failWhenSilent(TransferStream stream, Duration tolerated) {
    try {
      var silence = Duration.ZERO;
      while (!engine.isSilent() || silence.compareTo(tolerated) < 0) {
        silence = engine.isSilent() ? silence.plus(SILENCE_CHECK) : Duration.ZERO;
        Thread.sleep(SILENCE_CHECK);
      }
      stream.fail(NodeAbility.ENGINE_SILENT.reason());
    } catch (InterruptedException _) {
      // The transfer has ended.
    }
  }

  /// Call it before any task or transfer can start.
  public void start() {
    logged("clearing the layer cache", cache::clear);
    logged("reading the unfinished pulls", unsynced::load);
    threads.execute(this::reportPeriodically);
  }

  /// Reports to the leader soon; does not block.
  public void requestReport() {
    reportRequests.release();
  }

  private void receive(TransferGrant grant, TransferStream stream) throws IOException {
    var reference = reference(grant);
    var id = ImageStore.id(reference);
    var exchange = new LayerExchange(stream);
    using(() -> {
      if (store.has(reference)) {
        var _ = exchange.readOffer();
        exchange.want(List.of());
      } else {
        var config = Optional.of(grant.param(PushedImages.CONFIG)).filter(it -> !it.isEmpty());
        boolean isFollowed = !grant.param(PushedImages.PROGRESS).isEmpty();
        store.receive(reference, config, exchange, isFollowed ? reporter(exchange) : (_, _) -> {});
      }
      sweeper.received(id);
    });
    awaitReport();
  }

  private ImageVariant adopt(String tag, boolean isSuspect) throws IOException {
    // The node reports its pushed images only if the cache's directory exists.
    cache.create();
    var variant = store.describe(tag);
    using(() -> {
      store.adopt(tag, variant, isSuspect);
      sweeper.received(PushedImage.of(tag, List.of(variant)).id());
    });
    awaitReport();
    return variant;
  }

  /// Waits for any image report that is in progress. Such a report may lack the image that has just
  /// arrived. It must reach the leader before the client registers this node as a holder of the
  /// image, or it would undo that registration.
  private void awaitReport() throws IOException {
    ImageStore.lock(reporting);
    reporting.unlock();
  }

  /// A client that has left does not end the load.
  private static ReceiveListener reporter(LayerExchange exchange) {
    return (step, bytes) -> {
      if (step != ReceiveStep.COPY) {
        logged("reporting a load", () -> exchange.reportRead(bytes));
      }
    };
  }

  private void check(TransferGrant grant, TransferStream stream) throws IOException {
    var reference = reference(grant);
    CopyState state;
    ImageStore.lock(use.readLock());
    try {
      state = store.check(reference, !grant.param(PushedImages.FORCE).isEmpty());
    } catch (StillDamaged e) {
      state = CopyState.DAMAGED;
    } finally {
      use.readLock().unlock();
    }
    if (state != CopyState.INTACT) {
      logged("reporting images", () -> sweep(false, false));
    }
    stream.writeText(state.name());
  }

  private void send(TransferGrant grant, TransferStream stream) throws IOException {
    var reference = reference(grant);
    if (engine.isSilent() || !readers.tryAcquire()) {
      throw new IOException(ImageFetcher.BUSY);
    }
    try {
      using(() -> store.send(reference, new LayerExchange(stream)));
    } finally {
      readers.release();
    }
  }

  private static String reference(TransferGrant grant) throws IOException {
    var reference = grant.param(PushedImages.IMAGE);
    if (!ImageName.isValid(reference)) {
      throw new IOException("invalid image name \"%s\"".formatted(reference));
    }
    return reference;
  }

  private void using(Work work) throws IOException {
    ImageStore.lock(use.readLock());
    try {
      Directories.createPrivate(directory);
      work.run();
    } finally {
      use.readLock().unlock();
    }
  }

  /// Tasks that need the same image share one fetch.
  @Override
  public CompletableFuture<Void> provide(String reference, Consumer<String> progress) {
    var fresh = new Fetch(new CompletableFuture<>(), new CopyOnWriteArrayList<>());
    var fetch = fetches.computeIfAbsent(reference, _ -> fresh);
    fetch.listeners().add(progress);
    if (fetch.equals(fresh)) {
      threads.execute(() -> run(reference, fresh));
    }
    return fetch.done().copy();
  }

  private void run(String reference, Fetch fetch) {
    var progress = new FetchProgress(System::nanoTime);
    // Repeated, because a task takes only some of the texts, and may join the fetch at any time.
    var reports =
        ForkJoinPool.commonPool()
            .scheduleWithFixedDelay(
                () -> progress.text().ifPresent(fetch::tell), 1, 1, TimeUnit.SECONDS);
    try {
      using(() -> {
        if (!store.has(reference)) {
          fetcher.fetch(reference, progress);
          requestReport();
        }
      });
      fetches.remove(reference);
      fetch.done().complete(null);
    } catch (IOException | RuntimeException e) {
      fetches.remove(reference);
      var message =
          "cannot get the pushed image %s: %s"
              .formatted(ImageName.withoutDigest(reference), Failures.message(e));
      fetch.done().completeExceptionally(new EngineException(kindOf(e), message));
    } finally {
      reports.cancel(false);
    }
  }

  /// A task waits for a leader and for its engine; any other failure rejects it.
  private static EngineException.Kind kindOf(Exception failure) {
    if (failure.getCause() instanceof EngineException cause) {
      return cause.kind();
    }
    return failure instanceof ApiException refusal && refusal.status() >= 503
        ? EngineException.Kind.UNREACHABLE
        : EngineException.Kind.REFUSED;
  }

  @Override
  public void pulling(String reference) {
    logged("recording a pull", () -> unsynced.begin(reference));
  }

  @Override
  public void pulled(String reference, Optional<String> before) {
    logged("recording a pulled image", () -> pulled.add(reference, before));
    logged(
        "writing a pulled image to disk",
        () -> {
          if (!engine.find(reference).map(EngineImage::id).equals(before)) {
            engine.sync();
          }
          unsynced.synced(reference);
        });
  }

  @Override
  public boolean discardIfDamaged(String reference) {
    if (!unsynced.isSuspect(reference)) {
      return false;
    }
    try {
      // Another task may have removed it meanwhile.
      boolean isGone = repair.discardIfDamaged(reference) || engine.find(reference).isEmpty();
      engine.sync();
      unsynced.checked(reference);
      return isGone;
    } catch (StillDamaged e) {
      throw EngineException.refused(String.valueOf(e.getMessage()));
    } catch (IOException e) {
      LOG.log(Level.WARNING, () -> "cannot check %s: %s".formatted(reference, Failures.message(e)));
      return false;
    }
  }

  private void reportPeriodically() {
    try {
      for (long period = 1; ; period++) {
        boolean isRequested = reportRequests.tryAcquire(PERIOD.toSeconds(), TimeUnit.SECONDS);
        reportRequests.drainPermits();
        boolean hadPushed = Files.isDirectory(directory.resolve("cache"));
        boolean isTurn = period % PERIODS_FOR_PULLED == 0;
        logged(
            "reporting images",
            () -> {
              if (isRequested
                  || hadPushed
                  || (!pulled.isEmpty() && (isTurn || missingBytes() > 0))) {
                var _ = sweep(false, false);
              }
            });
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  /// How much the fullest disk of images lacks for the reserve of spare images.
  private long missingBytes() throws IOException {
    return engine.directories().stream()
        .mapToLong(disk -> -DiskBudget.of(disk).spareBytes(DiskUse.SPARE_IMAGES))
        .max()
        .orElse(0);
  }

  private void prune(TransferGrant grant, TransferStream stream) throws IOException {
    try {
      stream.writeText(ModelJson.write(sweep(true, !grant.param(PushedImages.DRY_RUN).isEmpty())));
    } catch (ApiException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /// Reports, and carries out the leader's orders.
  ///
  /// @param isPrune whether an operator asked, which also clears the cache
  private PrunedImages sweep(boolean isPrune, boolean isDryRun) throws IOException {
    ImageStore.lock(reporting);
    try {
      var images = new NodeImageList(store.held(), pulled.current());
      var orders = leader.report(images.report());
      try {
        return removeUnneeded(images, orders, isPrune, isDryRun);
      } finally {
        orders.fetch().forEach(this::copy);
      }
    } finally {
      reporting.unlock();
    }
  }

  private PrunedImages removeUnneeded(
      NodeImageList images, ImageOrders orders, boolean isPrune, boolean isDryRun)
      throws IOException {
    // Never waits: a waiting writer would hold up new transfers behind a slow one.
    boolean isIdle = use.writeLock().tryLock();
    try {
      var names = sweeper.unneeded(images, orders, isPrune, missingBytes());
      if (isDryRun) {
        return new PrunedImages(names, List.of());
      }
      if (!isIdle) {
        var busy = List.of("an image is being transferred; try again later");
        return new PrunedImages(List.of(), names.isEmpty() ? List.of() : busy);
      }
      if (isPrune) {
        cache.clear();
      } else {
        cache.expire(store.filesOf(images.pushed().keySet()));
      }
      var result = sweeper.remove(names);
      if (!result.removed().isEmpty()) {
        LOG.log(Level.INFO, () -> "removed unused images: " + String.join(", ", result.removed()));
        requestReport();
      }
      return result;
    } finally {
      if (isIdle) {
        use.writeLock().unlock();
      }
    }
  }

  private void copy(String reference) {
    var _ =
        provide(reference, _ -> {})
            .exceptionally(failure -> {
              LOG.log(Level.WARNING, () -> "no copy in advance: " + Failures.message(failure));
              return null;
            });
  }

  /// The next period tries again.
  private static void logged(String what, Work work) {
    try {
      work.run();
    } catch (IOException | ApiException e) {
      LOG.log(Level.DEBUG, () -> what + ": " + Failures.message(e));
    } catch (RuntimeException e) {
      LOG.log(Level.WARNING, what, e);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
