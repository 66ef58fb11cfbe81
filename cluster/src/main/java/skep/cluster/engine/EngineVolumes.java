package skep.cluster.engine;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import skep.core.volumes.RoundRules;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume.Marker;
import skep.model.VolumeRound;
import skep.protocol.ImageVolumes;
import skep.protocol.VolumeUsage;

/// The named volumes of an engine, not only skep's. A missing volume is created with the first
/// container that mounts it. Calls behave like those of {@link Engine}.
public interface EngineVolumes {

  /// All named volumes, by name.
  CompletableFuture<SortedMap<String, VolumeCopy>> list();

  /// Stays the same as long as the engine keeps its volumes in the same place, and has not lost
  /// that place's content. Empty if unknown, or if [#list] may lack a volume that still exists.
  default CompletableFuture<Optional<String>> engineId() {
    return CompletableFuture.completedFuture(Optional.empty());
  }

  /// The existing volumes that lack their {@link skep.model.Volume#CLAIM_LABEL}. None for an engine
  /// whose volumes have no data.
  ///
  /// @param claimants the label's value by volume
  default CompletableFuture<List<String>> unclaimed(SortedMap<String, String> claimants) {
    return CompletableFuture.completedFuture(List.of());
  }

  /// Creates an empty local volume, unless the name exists.
  CompletableFuture<Void> create(String name, SortedMap<String, String> labels);

  /// Stores `marker` durably beside the volume's data, while its containers keep running. The
  /// marker ends with the volume: one that is created again under the same name has none.
  ///
  /// @param rounds the record that is stored with the marker; see [RoundRules]
  CompletableFuture<Void> mark(String name, Marker marker, List<VolumeRound> rounds);

  /// Stores `marker` with a new record of rounds.
  default CompletableFuture<Void> mark(String name, Marker marker) {
    return mark(name, marker, RoundRules.begun(name, marker, List.of()));
  }

  /// Deletes a volume, and the stopped containers of this swarm that mount it. Refused while any
  /// other container mounts it. Takes as long as the files need.
  CompletableFuture<Void> remove(String name);

  /// Size and last change of the selected volumes. Measuring continues in the background after a
  /// short wait, so that a later call has the result.
  CompletableFuture<List<VolumeUsage>> usage(Predicate<String> names);

  /// The running tasks whose image declares a `VOLUME` that nothing mounts.
  CompletableFuture<List<ImageVolumes>> imageVolumes();

  /// Calls `changed` when a volume was created or removed, and when the engine is back. Reconnects
  /// until closed.
  AutoCloseable watch(Runnable changed);
}
