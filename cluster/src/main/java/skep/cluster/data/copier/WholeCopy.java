package skep.cluster.data.copier;

import io.avaje.jsonb.Json;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.regex.Pattern;
import skep.core.volumes.RoundRules;
import skep.model.Fields;
import skep.model.Volume.Marker;
import skep.model.VolumeRound;

/// The manifest of a complete copy in a node's store.
///
/// @param id differs for each round
/// @param instant the copy has everything that was written before, by the source's clock
/// @param source id of the node that had the data
/// @param isSetAside whether it is data that an installed copy replaced, at `instant`
@Json
public record WholeCopy(
    @Json.Property("Name") String name,
    @Json.Property("ID") String id,
    @Json.Property("Instant") Instant instant,
    @Json.Property("Source") String source,
    @Json.Property("SetAside") boolean isSetAside,
    @Json.Property("Volumes") List<CopiedVolume> volumes) {
  /// Names of copies, and of the volumes in them.
  public static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_.-]{0,254}");

  /// Starts the names of data that was set aside. No round may write to such a name.
  public static final String SET_ASIDE_PREFIX = "aside-";

  private static final Marker NO_MARKER = new Marker("none", 0);

  public WholeCopy {
    name = Fields.need(name, "Name");
    id = Fields.need(id, "ID");
    instant = Fields.or(instant, Instant.EPOCH);
    source = Fields.text(source);
    volumes = Fields.list(volumes);
  }

  public long bytes() {
    return volumes.stream().mapToLong(CopiedVolume::bytes).sum();
  }

  public List<String> volumeNames() {
    return volumes.stream().map(CopiedVolume::name).toList();
  }

  /// The last round of each marked volume. It has the number 0 if its home has recorded none.
  public List<VolumeRound> rounds() {
    return volumes.stream().flatMap(volume -> volume.lastRound(name).stream()).toList();
  }

  /// Returns the rounds that the node reports to the leader. A standby, move or set-aside copy
  /// without a numbered round is reported as round 0, with a marker that no home has, so that the
  /// leader lists the copy but never compares it. The temporary copies of backups and restores are
  /// not reported.
  public List<VolumeRound> reportedRounds() {
    boolean isLasting = isSetAside || name.startsWith("standby-") || name.startsWith("move-");
    return volumes.stream()
        .map(volume ->
            RoundRules.last(volume.rounds(), name)
                .orElse(new VolumeRound(name, volume.name(), NO_MARKER, 0, instant)))
        .filter(round -> isLasting || round.number() > 0)
        .toList();
  }

  public static String requireName(String name) throws IOException {
    if (!NAME.matcher(name).matches()) {
      throw new IOException("invalid name of a copy or volume: use letters, digits, _, . and -");
    }
    return name;
  }

  static String requireWritableName(String name) throws IOException {
    if (requireName(name).startsWith(SET_ASIDE_PREFIX)) {
      throw new IOException("the name " + name + " is reserved for data that was set aside");
    }
    return name;
  }

  /// @param marker that the volume had at its source
  /// @param labels of the Docker volume
  /// @param bytes on disk
  /// @param rounds the source's record; see [RoundRules]
  /// @param isFinal whether this is the last round of a move, which takes the record along
  @Json
  public record CopiedVolume(
      @Json.Property("Name") String name,
      @Json.Property("Marker") Optional<Marker> marker,
      @Json.Property("Labels") SortedMap<String, String> labels,
      @Json.Property("Bytes") long bytes,
      @Json.Property("Rounds") List<VolumeRound> rounds,
      @Json.Property("Final") boolean isFinal) {
    @Json.Creator
    public CopiedVolume {
      rounds = Fields.list(rounds);
      name = Fields.need(name, "Name");
      marker = Fields.option(marker);
      labels = Fields.map(labels);
    }

    CopiedVolume(
        String name, Optional<Marker> marker, SortedMap<String, String> labels, long bytes) {
      this(name, marker, labels, bytes, List.of(), false);
    }

    CopiedVolume withBytes(long bytes) {
      return new CopiedVolume(name, marker, labels, bytes, rounds, isFinal);
    }

    /// @param records of all volumes of a round
    CopiedVolume withRounds(List<VolumeRound> records) {
      var own = records.stream().filter(round -> round.volume().equals(name)).toList();
      return new CopiedVolume(name, marker, labels, bytes, own, isFinal);
    }

    private Optional<VolumeRound> lastRound(String copy) {
      return RoundRules.last(rounds, copy)
          .or(() -> marker.map(it -> new VolumeRound(copy, name, it, 0, Instant.EPOCH)));
    }
  }
}
