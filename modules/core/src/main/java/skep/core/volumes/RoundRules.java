package skep.core.volumes;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume.Marker;
import skep.model.VolumeRound;
import skep.protocol.model.CopyJob;
import skep.protocol.model.VolumeClaim;

/// Decides whether a copy is newer than its home, without clocks and without the log.
///
/// A home's *record* begins with a round 0, followed by the last round into each copy, oldest
/// first. A copy is compared only with its own entry, so rounds into other copies never let an old
/// home catch up. A move takes the record along. Any other new generation begins a new record, and
/// so supersedes the earlier copies; see [SupersededCopies]. A marker of 0.8.0 has an empty record.
public final class RoundRules {
  /// Each move adds an entry to the record, so a move begins a new record once it exceeds this
  /// size.
  private static final int RECORD_MAX = 64;

  private static final String UNSEEN = "the copy is kept until the leader knows its last round";

  private RoundRules() {}

  /// The record of a new marker.
  ///
  /// @param moved the record that has come with the data; may be empty
  public static List<VolumeRound> begun(String volume, Marker marker, List<VolumeRound> moved) {
    return moved.isEmpty() || moved.size() > RECORD_MAX
        ? List.of(new VolumeRound("", volume, marker, 0, Instant.EPOCH))
        : moved;
  }

  /// The record with which a volume takes the marker of its claim. A volume that is behind a copy
  /// keeps its record, so that the new generation does not supersede that copy.
  public static List<VolumeRound> marked(VolumeClaim claim, VolumeCopy own) {
    return isBehind(claim, own)
        ? begun(claim.name(), own.marker().orElseThrow(), own.rounds())
        : begun(claim.name(), claim.marker(), List.of());
  }

  /// Whether one of the claim's copies is newer than the volume.
  public static boolean isBehind(VolumeClaim claim, VolumeCopy own) {
    return claim.rounds().stream().anyMatch(round -> isNewer(round, own));
  }

  /// The record of a marked volume after another round into `copyId`.
  public static List<VolumeRound> counted(
      String volume, VolumeCopy home, String copyId, Instant at) {
    var marker = home.marker().orElseThrow();
    var rounds =
        new ArrayList<>(home.rounds().isEmpty() ? begun(volume, marker, List.of()) : home.rounds());
    long number = rounds.getLast().number() + 1;
    rounds.removeIf(round -> round.copyId().equals(copyId));
    rounds.add(new VolumeRound(copyId, volume, marker, number, at));
    return rounds;
  }

  /// The entry of a record for one copy.
  public static Optional<VolumeRound> last(List<VolumeRound> record, String copyId) {
    return record.stream().filter(round -> round.copyId().equals(copyId)).findFirst();
  }

  /// Whether the copy with this round has data that `home` lacks.
  public static boolean isNewer(VolumeRound copy, VolumeCopy home) {
    var marker = home.marker().filter(own -> own.id().equals(copy.marker().id()));
    if (marker.isEmpty()) {
      return false;
    }
    long sent = last(home.rounds(), copy.copyId()).map(VolumeRound::number).orElse(0L);
    return copy.marker().generation() > marker.get().generation()
        || (copy.number() > sent && !isSuperseded(copy, marker.get(), home.rounds()));
  }

  /// Whether `volume` has all the data of the copy with this round.
  static boolean isIn(VolumeRound copy, VolumeCopy volume) {
    return last(volume.rounds(), copy.copyId())
        .filter(sent -> sent.marker().equals(copy.marker()) && sent.number() >= copy.number())
        .isPresent();
  }

  /// Whether the home's record began after this round, and so cannot be compared with it.
  static boolean isSuperseded(VolumeRound copy, Marker home, List<VolumeRound> record) {
    var first = record.isEmpty() ? home : record.getFirst().marker();
    return copy.marker().id().equals(home.id()) && copy.marker().generation() < first.generation();
  }

  /// The number of the copy's last round for each volume, as the leader knows it.
  public static SortedMap<String, Long> known(CopyJob job) {
    var known = new TreeMap<String, Long>();
    if (job.checksRounds()) {
      job.volumes().keySet().forEach(name -> known.put(name, 0L));
      job.knownRounds().forEach(round -> known.put(round.volume(), round.number()));
    }
    return known;
  }

  /// Why the node of a copy refuses a round: the copy is newer, or a new generation supersedes a
  /// round that the leader has never seen.
  ///
  /// @param copy the rounds of the whole copy's volumes
  /// @param known see [#known]; empty while the log stores no rounds
  public static Optional<String> refusal(
      List<VolumeRound> copy, String volume, VolumeCopy home, SortedMap<String, Long> known) {
    for (var round : copy.stream().filter(it -> it.volume().equals(volume)).toList()) {
      if (isNewer(round, home)) {
        return Optional.of(
            "the copy of volume %s is newer than its home, and is kept".formatted(volume));
      }
      if (round.number() != known.getOrDefault(volume, round.number())
          && home.marker().filter(own -> isSuperseded(round, own, home.rounds())).isPresent()) {
        return Optional.of(UNSEEN);
      }
    }
    return Optional.empty();
  }

  /// Why a node refuses to delete a copy: the leader has decided without knowing its last round.
  ///
  /// @param stored the rounds of all copies on the node
  public static Optional<String> dropRefusal(CopyJob job, List<VolumeRound> stored) {
    var own =
        stored.stream()
            .filter(round -> round.copyId().equals(job.copy().id()) && round.number() > 0)
            .toList();
    return job.checksRounds() && !job.knownRounds().containsAll(own)
        ? Optional.of(UNSEEN)
        : Optional.empty();
  }
}
