package skep.cluster.engine;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.function.Supplier;
import skep.cluster.engine.Engine.EngineException;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.model.VolumeRound;
import skep.protocol.ImageVolumes;
import skep.protocol.VolumeUsage;

/// Volumes without files, for engines that only pretend to run containers. Thread-safe if its host
/// runs one call at a time.
public final class MemoryVolumes implements EngineVolumes {
  private final Host host;
  private final Optional<String> engineId;
  private final SortedMap<String, VolumeCopy> copies;
  private final List<Runnable> watchers = new CopyOnWriteArrayList<>();

  /// The engine that has the volumes.
  public interface Host {
    /// Runs `effect` as a call of the engine.
    <T> CompletableFuture<T> call(Supplier<T> effect);

    /// Whether a running container mounts the volume.
    boolean isInUse(String name);
  }

  /// @param copies the host's disk, which may outlive its engine
  /// @param engineId see [#engineId]
  public MemoryVolumes(Host host, SortedMap<String, VolumeCopy> copies, Optional<String> engineId) {
    this.engineId = engineId;
    this.host = host;
    this.copies = copies;
  }

  /// Creates a volume unless it exists.
  public void create(String name, Storage storage) {
    if (copies.putIfAbsent(name, new VolumeCopy(storage, Optional.empty(), false, List.of(), false))
        == null) {
      watchers.forEach(Runnable::run);
    }
  }

  @Override
  public CompletableFuture<SortedMap<String, VolumeCopy>> list() {
    return host.call(() -> new TreeMap<>(copies));
  }

  @Override
  public CompletableFuture<Optional<String>> engineId() {
    return CompletableFuture.completedFuture(engineId);
  }

  @Override
  public CompletableFuture<Void> create(String name, SortedMap<String, String> labels) {
    return host.call(() -> {
      create(name, Storage.LOCAL);
      return null;
    });
  }

  @Override
  public CompletableFuture<Void> mark(String name, Marker marker, List<VolumeRound> rounds) {
    return host.call(() -> {
      copies.put(
          name,
          new VolumeCopy(existing(name).storage(), Optional.of(marker), false, rounds, false));
      return null;
    });
  }

  @Override
  public CompletableFuture<Void> remove(String name) {
    return host.call(() -> {
      if (host.isInUse(name)) {
        throw EngineException.refused("volume " + name + " is in use by a container");
      }
      copies.remove(name, existing(name));
      watchers.forEach(Runnable::run);
      return null;
    });
  }

  private VolumeCopy existing(String name) {
    var copy = copies.get(name);
    if (copy == null) {
      throw EngineException.notFound("no such volume: " + name);
    }
    return copy;
  }

  @Override
  public CompletableFuture<List<VolumeUsage>> usage(Predicate<String> names) {
    return host.call(() ->
        copies.keySet().stream()
            .filter(names)
            .map(name -> new VolumeUsage(name, "local", Optional.of(0L), Optional.empty()))
            .toList());
  }

  @Override
  public CompletableFuture<List<ImageVolumes>> imageVolumes() {
    return host.call(List::of);
  }

  @Override
  public AutoCloseable watch(Runnable changed) {
    watchers.add(changed);
    return () -> watchers.remove(changed);
  }
}
