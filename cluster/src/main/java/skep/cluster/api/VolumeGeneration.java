package skep.cluster.api;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.VolumeRound;

/// The highest generation that a node has of a volume: an item of `GET /skep/member/volumes`.
@Json
public record VolumeGeneration(
    @Json.Property("Name") String name, @Json.Property("Generation") long generation) {

  /// @param volumes of the node's engine, by name
  /// @param rounds of the copies in the node's copy store
  public static List<VolumeGeneration> of(
      Map<String, VolumeCopy> volumes, List<VolumeRound> rounds) {
    var highest = new TreeMap<String, Long>();
    volumes.forEach(
        (name, copy) -> copy.marker().ifPresent(it -> highest.put(name, it.generation())));
    rounds.forEach(it -> highest.merge(it.volume(), it.marker().generation(), Math::max));
    return highest.entrySet().stream()
        .map(it -> new VolumeGeneration(it.getKey(), it.getValue()))
        .toList();
  }
}
