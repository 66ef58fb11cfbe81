package skep.health;

import java.time.temporal.ChronoUnit;
import java.util.Optional;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.NewerCopy;

/// Describes diverged data: that of a home which was replaced while its node was down, or whose
/// disk went back in time.
public final class DivergedText {
  private DivergedText() {}

  /// Whether the node of this copy is connected.
  public static boolean isReadable(CopyInfo copy) {
    return OldCopy.isConnected(copy.nodeState());
  }

  /// Returns a sentence if the volume has a diverged copy that can be read. Nothing can be done
  /// about a copy whose node is away.
  public static Optional<String> trouble(VolumeInfo volume) {
    var nodes =
        OldCopy.reachable(volume, OldCopy.Kind.DIVERGED).stream()
            .map(OldCopy::node)
            .distinct()
            .toList();
    return nodes.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "volume %s has diverged: the copy on %s may have writes that its home lacks"
                .formatted(volume.name(), String.join(", ", nodes)));
  }

  /// Says that a volume went back in time, with the times of its data and of the newer copy. Tasks
  /// store this text, so it gives timestamps instead of ages.
  public static String wentBack(String volume, NewerCopy copy) {
    var own =
        copy.homeAsOf()
            .map(at -> "was last copied at " + at.truncatedTo(ChronoUnit.SECONDS))
            .orElse("is from before the first recorded copy");
    return "volume %s went back in time: its data on %s %s, but the standby copy on %s is from %s"
        .formatted(
            volume,
            copy.home(),
            own,
            copy.location().nodeName(),
            copy.asOf().truncatedTo(ChronoUnit.SECONDS));
  }

  /// Returns the ways to continue with a volume that went back in time.
  public static String choice(String volume, NewerCopy copy) {
    return new Advice(VolumeRemedies.choice(volume, copy)).text();
  }
}
