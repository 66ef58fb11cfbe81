package skep.cluster.data.copier;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import skep.cluster.engine.EngineVolumes;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume.Marker;
import skep.protocol.TransferRequest;
import skep.text.Failures;

/// What every {@link VolumeCopier} checks before it acts.
final class CopyChecks {
  private CopyChecks() {}

  /// The marker of each volume of the engine.
  static Map<String, Optional<Marker>> markers(EngineVolumes volumes) throws IOException {
    var markers = new TreeMap<String, Optional<Marker>>();
    await(volumes.list()).forEach((name, copy) -> markers.put(name, copy.marker()));
    return markers;
  }

  /// The volumes of the engine, if it has the data that the round expects.
  static Map<String, VolumeCopy> sources(CopyRound round, EngineVolumes volumes)
      throws IOException {
    WholeCopy.requireWritableName(round.name());
    if (round.volumes().isEmpty()) {
      throw new IOException("a copy needs at least one volume");
    }
    return sources(round.volumes(), round.expected(), volumes);
  }

  static Map<String, VolumeCopy> sources(
      List<String> names, Map<String, Marker> markers, EngineVolumes volumes) throws IOException {
    var sources = await(volumes.list());
    for (var name : names) {
      var found = sources.get(WholeCopy.requireName(name));
      if (found == null) {
        throw new IOException("volume " + name + " is missing on its node");
      }
      var expected = markers.get(name);
      if (expected != null && !found.marker().equals(Optional.of(expected))) {
        throw new IOException(
            "volume %1$s on its node is not the current data; see `skep volume inspect %1$s`"
                .formatted(name));
      }
    }
    return sources;
  }

  static TransferRequest transfer(CopyRound round) {
    return new TransferRequest(
        round.target().orElseThrow(),
        VolumeCopier.TRANSFER,
        Map.of(
            VolumeCopier.COPY_PARAM,
            round.name(),
            VolumeCopier.VOLUMES_PARAM,
            String.join(",", round.volumes())));
  }

  /// The copy to install; empty if it is installed already.
  static Optional<WholeCopy> toInstall(
      List<WholeCopy> copies,
      String name,
      String id,
      SortedMap<String, Marker> wanted,
      Map<String, Optional<Marker>> found)
      throws IOException {
    var copy =
        copies.stream().filter(each -> each.name().equals(name) && each.id().equals(id)).findAny();
    if (copy.isEmpty() && !areMarked(wanted, found)) {
      throw replaced(name);
    }
    if (copy.isPresent() && !Set.copyOf(copy.get().volumeNames()).equals(wanted.keySet())) {
      throw new IOException(
          "copy %s has the volumes %s, which are installed together"
              .formatted(name, String.join(", ", copy.get().volumeNames())));
    }
    return copy;
  }

  static IOException replaced(String name) {
    return new IOException("copy " + name + " was replaced or deleted; nothing was changed");
  }

  private static boolean areMarked(
      SortedMap<String, Marker> wanted, Map<String, Optional<Marker>> found) {
    return !wanted.isEmpty()
        && wanted.entrySet().stream()
            .allMatch(each -> Optional.of(each.getValue()).equals(found.get(each.getKey())));
  }

  static <T> T await(CompletableFuture<T> call) throws IOException {
    try {
      return call.get();
    } catch (ExecutionException e) {
      throw new IOException(Failures.message(Objects.requireNonNullElse(e.getCause(), e)), e);
    } catch (InterruptedException e) {
      throw Failures.interrupted("the copy was cancelled");
    }
  }
}
