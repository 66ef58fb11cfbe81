package skep.cluster.engine.docker;

import io.avaje.jsonb.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import skep.base.AtomicFile;
import skep.cluster.engine.Engine.EngineException;
import skep.core.volumes.InPlaceVolumes;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.model.Volume.Marker;
import skep.model.VolumeRound;
import skep.text.Failures;

/// Markers as files: `DATA_ROOT/volumes/NAME/skep.json`, beside the directory `_data` that
/// containers see. Docker deletes the file with the volume.
final class MarkerFiles {
  private static final System.Logger LOG = System.getLogger(MarkerFiles.class.getName());

  /// A bound directory may be on a file server that does not respond.
  private static final int STAT_SECONDS = 5;

  private final Path root;
  private final Map<String, CompletableFuture<Optional<Directory>>> stats =
      new ConcurrentHashMap<>();

  /// @param boundInode of the host directory of an `o=bind` volume
  @Json
  record StoredMarker(
      @Json.Property("Marker") Marker marker,
      @Json.Property("BoundInode") Optional<Long> boundInode,
      @Json.Property("Rounds") List<VolumeRound> rounds) {
    StoredMarker {
      marker = Fields.need(marker, "Marker");
      boundInode = Fields.option(boundInode);
      rounds = Fields.list(rounds);
    }

    long lastRound() {
      return rounds.isEmpty() ? 0 : rounds.getLast().number();
    }
  }

  private record Directory(long inode, boolean isEmpty) {}

  /// @param root where this process sees the Engine's host
  MarkerFiles(Path root) {
    this.root = root;
  }

  /// A random id in a file beside the volumes, written at the first call. The Engine's own id would
  /// not do: before version 23 it is in `/etc`, and outlasts the data root.
  ///
  /// @return empty if the file can be neither read nor written
  synchronized Optional<String> idOfDataRoot(String dataRoot) {
    var directory = Path.of(root.toString(), dataRoot, "volumes");
    var file = directory.resolve(".skep-id");
    try {
      if (Files.notExists(file) && Files.isWritable(directory)) {
        AtomicFile.at(file).write(UUID.randomUUID() + "\n");
      }
      return Optional.of(Files.readString(file).strip()).filter(id -> !id.isEmpty());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /// Not for a plugin's volume, nor where the daemon's unit hides the data root.
  boolean canWrite(DockerVolume volume) {
    return !volume.isPlugin() && Files.isWritable(file(volume).resolveSibling("."));
  }

  void write(DockerVolume volume, Marker marker, List<VolumeRound> rounds) {
    // In place, deleting a directory is how manuals start again, so an empty one is no fault.
    var inode =
        InPlaceVolumes.isOne(volume.name())
            ? Optional.<Long>empty()
            : bound(volume).map(Directory::inode);
    var content = new StoredMarker(marker, inode, rounds);
    try {
      AtomicFile.at(file(volume)).write(ModelJson.write(content) + "\n");
    } catch (IOException e) {
      throw EngineException.refused("cannot write " + file(volume) + ": " + Failures.message(e));
    }
  }

  /// Durable on return.
  void delete(DockerVolume volume) {
    var file = file(volume);
    try {
      if (Files.exists(file)) {
        var removed = file.resolveSibling("skep.json.tmp");
        AtomicFile.rename(file, removed);
        Files.delete(removed);
      }
    } catch (IOException e) {
      throw EngineException.refused("cannot delete " + file + ": " + Failures.message(e));
    }
  }

  /// An unreadable file counts as none, which stops only the tasks of this volume.
  Optional<StoredMarker> read(DockerVolume volume) {
    if (volume.isPlugin() || !Files.exists(file(volume))) {
      return Optional.empty();
    }
    try {
      var content = ModelJson.read(StoredMarker.class, Files.readAllBytes(file(volume)));
      return content.boundInode().filter(inode -> isReplaced(volume, inode)).isPresent()
          ? Optional.empty()
          : Optional.of(content);
    } catch (IOException | IllegalArgumentException e) {
      LOG.log(Level.WARNING, "cannot read " + file(volume) + ": " + Failures.message(e));
      return Optional.empty();
    }
  }

  /// Whether another, empty directory is in place of the bound one, as when its disk is not
  /// mounted.
  private boolean isReplaced(DockerVolume volume, long inode) {
    return bound(volume).filter(now -> now.inode() != inode && now.isEmpty()).isPresent();
  }

  private Path file(DockerVolume volume) {
    return Path.of(root.toString(), volume.mountpoint()).resolveSibling("skep.json");
  }

  private Optional<Directory> bound(DockerVolume volume) {
    return volume
        .boundDirectory()
        .flatMap(path -> {
          stats.values().removeIf(CompletableFuture::isDone);
          return stats
              .computeIfAbsent(
                  path,
                  _ ->
                      CompletableFuture.supplyAsync(
                          () -> stat(path), Thread.ofPlatform().daemon()::start))
              .copy()
              .completeOnTimeout(Optional.empty(), STAT_SECONDS, TimeUnit.SECONDS)
              .join();
        });
  }

  private Optional<Directory> stat(String path) {
    try {
      var directory = Path.of(root.toString(), path);
      try (var entries = Files.list(directory)) {
        return Optional.of(
            new Directory(
                (Long) Files.getAttribute(directory, "unix:ino"), entries.findAny().isEmpty()));
      }
    } catch (IOException | UncheckedIOException | InvalidPathException unreadable) {
      return Optional.empty();
    }
  }
}
