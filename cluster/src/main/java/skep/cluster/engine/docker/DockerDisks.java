package skep.cluster.engine.docker;

import com.github.dockerjava.api.model.Info;
import com.github.dockerjava.core.DockerClientConfig;
import io.avaje.jsonb.Json;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import skep.base.Inodes;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineDisks;
import skep.model.Fields;
import skep.model.Limits;
import skep.model.NodeDescription;
import skep.model.ResourceUse;
import skep.model.ResourceUse.ResourceKind;
import skep.protocol.NodeDisks;
import skep.protocol.NodeDisks.DiskSpace;
import skep.protocol.NodeDisks.EngineUsage;
import skep.text.Failures;

/// The disks of a Docker Engine on this host.
final class DockerDisks implements EngineDisks {
  private static final Duration WAIT = Duration.ofSeconds(2);

  /// A client asks all nodes until the slowest is done, so results are reused for this many times
  /// as long as they took.
  private static final int REUSE_FACTOR = 5;

  private final EngineHttp http;
  private final Executor threads;
  private volatile Optional<Path> root = Optional.empty();
  private volatile Optional<Path> state = Optional.empty();
  private final HostResources resources = new HostResources(Path.of("/"), Inodes::of);
  private volatile List<Path> directories = List.of();
  private volatile List<String> full = List.of();
  private volatile long expiresNanos = System.nanoTime();
  private Optional<CompletableFuture<EngineUsage>> measurement = Optional.empty();

  DockerDisks(DockerClientConfig config, Executor threads) {
    this.http = new EngineHttp(config, Optional.of(Duration.ofHours(1)));
    this.threads = threads;
  }

  @Override
  public void watchState(Path directory) {
    state = Optional.of(directory);
  }

  /// Adds the first directory whose disk is nearly full, the resources that are short, and the free
  /// memory.
  NodeDescription check(Info info, NodeDescription node) {
    root = Optional.ofNullable(info.getDockerRootDir()).map(Path::of);
    // The containerd image store, which this driver's name implies, has a directory of its own.
    var images =
        Optional.of(Path.of("/var/lib/containerd"))
            .filter(_ -> "overlayfs".equals(info.getDriver()));
    directories = Stream.of(root, images, state).flatMap(Optional::stream).toList();
    var before = full;
    var found =
        directories.stream()
            .flatMap(directory -> space(directory).stream())
            .filter(disk -> disk.isNearlyFull(before.contains(disk.directory())))
            .map(DiskSpace::directory)
            .toList();
    full = found;
    var shortages = resources.check(directories);
    var withoutInodes =
        shortages.stream()
            .filter(use -> use.kind() == ResourceKind.INODES)
            .map(ResourceUse::directory);
    return node.withFullDisk(Stream.concat(found.stream(), withoutInodes).findFirst())
        .withShortages(shortages)
        .withFreeMemoryBytes(resources.freeMemory());
  }

  /// Names inodes in an error of the Engine that blames the space.
  EngineException explain(EngineException error) {
    var message = Failures.message(error);
    return directories.stream()
        .map(directory -> Inodes.of(directory).explain(message, directory))
        .filter(explained -> !explained.equals(message))
        .findFirst()
        .map(explained -> new EngineException(error.kind(), explained))
        .orElse(error);
  }

  private static Optional<DiskSpace> space(Path directory) {
    var file = directory.toFile();
    var inodes = Inodes.of(directory);
    return Optional.of(
            new DiskSpace(
                directory.toString(),
                file.getTotalSpace(),
                file.getUsableSpace(),
                inodes.total(),
                inodes.free()))
        .filter(disk -> disk.size() > 0);
  }

  @Override
  public List<DiskSpace> spaces() {
    return Stream.of(root, state)
        .flatMap(path -> path.flatMap(DockerDisks::space).stream())
        .toList();
  }

  @Override
  public NodeDisks measure() {
    var usage = Optional.<EngineUsage>empty();
    var error = "";
    try {
      usage = Optional.of(measurement().get(WAIT.toMillis(), TimeUnit.MILLISECONDS));
    } catch (TimeoutException stillMeasuring) {
      // The response says so.
    } catch (ExecutionException e) {
      error =
          "its Docker Engine reports no usage: "
              + Limits.shortened(Failures.message(Optional.ofNullable(e.getCause()).orElse(e)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      error = "its daemon is stopping";
    }
    return new NodeDisks(
        "",
        error,
        root.flatMap(DockerDisks::space),
        state.flatMap(DockerDisks::space),
        usage,
        usage.isEmpty() && error.isEmpty());
  }

  private synchronized CompletableFuture<EngineUsage> measurement() {
    var current =
        measurement
            .filter(last -> !last.isDone() || System.nanoTime() - expiresNanos < 0)
            .orElseGet(() -> CompletableFuture.supplyAsync(this::usage, threads));
    measurement = Optional.of(current);
    return current;
  }

  private EngineUsage usage() {
    long start = System.nanoTime();
    var df = http.get("/system/df", SystemDf.class);
    var logs = root.flatMap(DockerDisks::logBytes);
    if (df.layers().isEmpty() && df.imageUsage().isEmpty()) {
      throw new IllegalStateException("the response has an unknown form; upgrade skep");
    }
    var usage =
        df.layers().isPresent()
            ? new EngineUsage(
                df.layers().get(),
                sum(
                    df.volumes().stream()
                        .flatMap(volume -> volume.usage().stream())
                        .map(DockerVolume.DiskUsage::size)),
                sum(df.containers().stream().map(DfContainer::size)),
                sum(df.buildCache().stream().filter(cache -> !cache.isShared()).map(DfCache::size)),
                logs)
            : new EngineUsage(
                total(df.imageUsage()),
                total(df.volumeUsage()),
                total(df.containerUsage()),
                total(df.buildCacheUsage()),
                logs);
    long end = System.nanoTime();
    expiresNanos = end + (end - start) * REUSE_FACTOR;
    return usage;
  }

  /// The volumes with their sizes. From API 1.53 on, they are listed only on request.
  static List<DockerVolume> volumes(EngineHttp http) {
    var df = http.get("/system/df?type=volume", SystemDf.class);
    if (!df.volumes().isEmpty() || df.volumeUsage().isEmpty()) {
      return df.volumes();
    }
    return http.get("/system/df?type=volume&verbose=1", VerboseDf.class)
        .volumeUsage()
        .map(DfVolumes::items)
        .orElse(List.of());
  }

  private static long total(Optional<DfTotal> usage) {
    return sum(usage.stream().map(DfTotal::size));
  }

  /// Docker gives -1 for a size that it does not know.
  private static long sum(Stream<Long> sizes) {
    return sizes.mapToLong(size -> Math.max(0, size)).sum();
  }

  /// The files of the drivers `json-file` and `local`, and the cache of the others.
  private static Optional<Long> logBytes(Path root) {
    return Optional.ofNullable(root.resolve("containers").toFile().listFiles())
        .map(containers ->
            sum(
                Stream.of(containers)
                    .flatMap(container -> Stream.of(container, new File(container, "local-logs")))
                    .flatMap(directory ->
                        Stream.ofNullable(directory.listFiles((_, name) -> name.contains(".log"))))
                    .flatMap(Stream::of)
                    .map(File::length)));
  }

  /// API 1.52 adds the totals, and 1.53 drops the first four fields.
  @Json
  record SystemDf(
      @Json.Property("LayersSize") Optional<Long> layers,
      @Json.Property("Volumes") List<DockerVolume> volumes,
      @Json.Property("Containers") List<DfContainer> containers,
      @Json.Property("BuildCache") List<DfCache> buildCache,
      @Json.Property("ImageUsage") Optional<DfTotal> imageUsage,
      @Json.Property("VolumeUsage") Optional<DfTotal> volumeUsage,
      @Json.Property("ContainerUsage") Optional<DfTotal> containerUsage,
      @Json.Property("BuildCacheUsage") Optional<DfTotal> buildCacheUsage) {
    SystemDf {
      layers = Fields.option(layers);
      imageUsage = Fields.option(imageUsage);
      volumeUsage = Fields.option(volumeUsage);
      containerUsage = Fields.option(containerUsage);
      buildCacheUsage = Fields.option(buildCacheUsage);
      volumes = Fields.list(volumes);
      containers = Fields.list(containers);
      buildCache = Fields.list(buildCache);
    }
  }

  @Json
  record DfTotal(@Json.Property("TotalSize") long size) {}

  @Json
  record VerboseDf(@Json.Property("VolumeUsage") Optional<DfVolumes> volumeUsage) {
    VerboseDf {
      volumeUsage = Fields.option(volumeUsage);
    }
  }

  @Json
  record DfVolumes(@Json.Property("Items") List<DockerVolume> items) {
    DfVolumes {
      items = Fields.list(items);
    }
  }

  @Json
  record DfContainer(@Json.Property("SizeRw") long size) {}

  @Json
  record DfCache(@Json.Property("Size") long size, @Json.Property("Shared") boolean isShared) {}
}
