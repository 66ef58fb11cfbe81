package skep.cluster.engine.scripted;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import skep.base.Directories;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineData;
import skep.cluster.engine.EngineData.DataRoot;
import skep.cluster.engine.EngineData.RunningUser;
import skep.cluster.engine.EngineData.VolumePlace;
import skep.cluster.engine.EngineMounts;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.engine.MemoryVolumes;
import skep.core.SampleRecords;
import skep.core.volumes.InPlaceVolumes;
import skep.model.ContainerSpec.Mount;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Task;
import skep.model.Volume.Storage;
import skep.protocol.MountSources.HostPath;

/// Volumes with real files in a directory. Containers are never frozen, hosts have no paths that
/// could be bound until [#shareFiles], and images declare nothing. Thread-safe.
final class DirectoryVolumes implements EngineData, EngineMounts, MemoryVolumes.Host {
  private final String node;
  private final Path root;
  private final Predicate<String> isInUse;
  private final SortedMap<String, VolumeCopy> copies = new TreeMap<>();
  private final MemoryVolumes volumes;

  private volatile boolean sharesFiles;
  private volatile Consumer<String> beforeInspection = _ -> {};

  /// @param isInUse whether a running container mounts a volume
  DirectoryVolumes(String node, Path root, Predicate<String> isInUse) {
    this.node = node;
    this.root = root;
    this.isInUse = isInUse;
    this.volumes = new MemoryVolumes(this, copies, Optional.of(node));
  }

  void beforeInspection(Consumer<String> action) {
    beforeInspection = action;
  }

  void shareFiles() {
    sharesFiles = true;
  }

  EngineVolumes volumes() {
    return volumes;
  }

  /// Afterwards each volume has a directory, and a removed one has none.
  @Override
  public synchronized <T> CompletableFuture<T> call(Supplier<T> effect) {
    var before = List.copyOf(copies.keySet());
    try {
      var result = effect.get();
      for (var name : copies.keySet()) {
        if (!before.contains(name)) {
          Files.createDirectories(own(name));
          Files.createDirectories(data(name));
        }
      }
      for (var name : before) {
        if (!copies.containsKey(name)) {
          Directories.deleteTree(own(name));
        }
      }
      return CompletableFuture.completedFuture(result);
    } catch (EngineException refused) {
      return CompletableFuture.failedFuture(refused);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public boolean isInUse(String name) {
    return isInUse.test(name);
  }

  private Path own(String volume) {
    return root.resolve("volumes").resolve(volume);
  }

  private Path data(String volume) {
    return InPlaceVolumes.directory(volume).map(Path::of).orElse(own(volume).resolve("_data"));
  }

  @Override
  public DataRoot root() {
    return new DataRoot(root, 0);
  }

  @Override
  public Optional<VolumePlace> locate(String volume) {
    return directory(volume)
        .map(data ->
            new VolumePlace(
                volume, data, own(volume), InPlaceVolumes.isOne(volume), new TreeMap<>()));
  }

  @Override
  public List<RunningUser> users(List<VolumePlace> places) {
    return List.of();
  }

  @Override
  public Path freezer(RunningUser container) {
    throw new UnsupportedOperationException("no volume has users to freeze");
  }

  @Override
  public void noteFreeze(RunningUser container, Instant start, Duration length) {}

  @Override
  public synchronized void unmark(String volume) {
    copies.computeIfPresent(volume, (_, _) -> SampleRecords.volumeCopy(Storage.LOCAL));
  }

  @Override
  public void create(String volume, SortedMap<String, String> options) {
    volumes.create(volume, options).join();
  }

  @Override
  public synchronized Optional<Path> directory(String volume) {
    return copies.containsKey(volume) ? Optional.of(data(volume)) : Optional.empty();
  }

  @Override
  public Path createVolume(Task task, Mount mount) {
    create(mount.source(), new TreeMap<>());
    return data(mount.source());
  }

  @Override
  public boolean bindsSubpaths() {
    return false;
  }

  @Override
  public int firstUserId() {
    return 0;
  }

  @Override
  public Set<String> bindSources() {
    return Set.of();
  }

  @Override
  public Path memoryDirectory() {
    return root.resolve("memory");
  }

  @Override
  public Optional<String> imageUser(String image) {
    return Optional.of("");
  }

  @Override
  public String accounts(String image) {
    return "";
  }

  @Override
  public HostPath inspect(String hostPath) {
    var path = Path.of(hostPath);
    boolean exists = sharesFiles && Files.exists(path);
    return new HostPath(hostPath, exists, exists && Files.isDirectory(path), false, false);
  }

  @Override
  public void requirePath(String hostPath) {
    if (sharesFiles && !inspect(hostPath).exists()) {
      throw EngineMounts.missing(hostPath, node);
    }
  }

  @Override
  public Optional<List<String>> declaredVolumes(String image) {
    beforeInspection.accept(image);
    return Optional.of(List.of());
  }

  @Override
  public List<Integer> exposedPorts(String image) {
    return List.of();
  }
}
