package skep.cluster.data.copier;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.Fields;
import skep.model.Volume.Marker;

/// A request to copy a group of this node's volumes, all at one instant. Only what differs from
/// earlier rounds of the same name is sent.
///
/// Refused for a plugin's volume, one with driver options, and between nodes with different
/// `userns-remap`. A volume that binds a host directory is copied only into its own node's store.
///
/// @param name of the copy in the target's store
/// @param target id of the node; empty for this node's own store, which needs no leader
/// @param expected the round is refused unless these volumes have these markers, so that a volume
///   that was replaced cannot overwrite a good copy
/// @param maxPause limit of the freeze; only for {@link Mode#FROZEN}
/// @param known see `RoundRules.known`
public record CopyRound(
    String name,
    List<String> volumes,
    SortedMap<String, Marker> expected,
    Optional<String> target,
    Mode mode,
    Duration maxPause,
    SortedMap<String, Long> known) {
  public CopyRound {
    volumes = volumes.stream().distinct().sorted().toList();
    expected = Fields.map(expected);
  }

  /// A round into a copy that is not recorded in the Raft log.
  public CopyRound(
      String name,
      List<String> volumes,
      SortedMap<String, Marker> expected,
      Optional<String> target,
      Mode mode,
      Duration maxPause) {
    this(name, volumes, expected, target, mode, maxPause, new TreeMap<>());
  }

  /// How a round ends.
  public enum Mode {
    /// One pass while the containers run. Makes no whole copy, but shortens the next round.
    LIVE,
    /// Live passes, then one while all containers that write the volumes are frozen, if any runs.
    FROZEN,
    /// One pass. Refused if a container that writes the volumes runs, before or after it.
    STOPPED
  }

  /// @param copy as the target stored it; empty for {@link Mode#LIVE}
  /// @param sentBytes of all passes
  /// @param pauseMillis how long containers were frozen
  @Json
  public record Result(
      @Json.Property("Copy") Optional<WholeCopy> copy,
      @Json.Property("SentBytes") long sentBytes,
      @Json.Property("PauseMillis") long pauseMillis) {
    public Result {
      copy = Fields.option(copy);
    }
  }
}
