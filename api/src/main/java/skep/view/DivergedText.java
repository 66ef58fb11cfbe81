package skep.view;

import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyInfo;
import skep.model.VolumeInfo.NewerCopy;

/// Describes the data on a home that was given up while it was away or that went back in time, and
/// how to settle it.
///
/// @deprecated This type is internal to skep.
@Deprecated(since = "0.6.0")
public final class DivergedText {
  private DivergedText() {}

  /// @param id names it for `volume backup --copy`
  /// @param use the command that makes it the volume's data again
  private record Diverged(String node, String id, String use) {}

  /// Whether the node of this copy is connected.
  public static boolean isReadable(CopyInfo copy) {
    return List.of(CopyInfo.READY, "drained", "paused").contains(copy.nodeState());
  }

  /// Without a copy whose node is away: nothing can be done about it yet.
  private static List<Diverged> copies(VolumeInfo volume) {
    var all = new ArrayList<Diverged>();
    for (var copy : volume.copies()) {
      if (copy.divergedAt().isPresent() && copy.exists() && isReadable(copy)) {
        var use =
            "stop its services, then skep volume home %s %s".formatted(volume.name(), copy.node());
        all.add(new Diverged(copy.node(), copy.node(), use));
      }
    }
    for (var copy : volume.replaced()) {
      if (copy.divergedAt().isPresent()) {
        var use = "skep volume promote --copy %s %s".formatted(copy.id(), volume.name());
        all.add(new Diverged(copy.nodeName(), copy.id(), use));
      }
    }
    return all;
  }

  /// Empty unless the volume has diverged data that can be read.
  public static Optional<String> trouble(VolumeInfo volume) {
    var nodes = copies(volume).stream().map(Diverged::node).distinct().toList();
    return nodes.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "volume %s has diverged: the copy on %s may have writes that its home lacks"
                .formatted(volume.name(), String.join(", ", nodes)));
  }

  /// The commands that save the diverged data and delete it, in one line.
  public static String fix(VolumeInfo volume) {
    var commands = new ArrayList<String>();
    copies(volume).forEach(copy -> commands.add(backup(volume, copy.id())));
    commands.add(prune(volume));
    return String.join(" && ", commands);
  }

  /// All ways out, safest first, each with its effect.
  public static List<String> remedies(VolumeInfo volume) {
    var lines = new ArrayList<String>();
    for (var copy : copies(volume)) {
      lines.add(
          "save the diverged data of %s: %s".formatted(copy.node(), backup(volume, copy.id())));
      if (volume.cluster().isEmpty()) {
        lines.add("go back to it, without the writes since it was given up: " + copy.use());
      }
    }
    if (!lines.isEmpty()) {
      lines.add("delete it, with all other old data of the volume: " + prune(volume));
    }
    return lines;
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

  /// The ways to settle a volume that went back.
  public static String choice(String volume, NewerCopy copy) {
    var stay =
        "go on with the data on %2$s: `skep volume home %1$s %2$s`".formatted(volume, copy.home());
    return copy.isPromotable()
        ? "take the copy: `skep volume promote %s`, or %s. Either keeps the other data aside"
            .formatted(volume, stay)
        : "keep the copy aside, and " + stay;
  }

  /// @param copy the name of its node, or its id
  static String backup(VolumeInfo volume, String copy) {
    return "skep volume backup --copy %1$s %2$s %2$s-%1$s.tar".formatted(copy, volume.name());
  }

  private static String prune(VolumeInfo volume) {
    return "skep volume prune --diverged " + volume.name();
  }
}
