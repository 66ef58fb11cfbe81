package skep.view;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyInfo;

/// Describes the data on a home that was given up while it was away, and how to settle it.
///
/// @deprecated This type is internal to skep.
@Deprecated(since = "0.6.0")
public final class DivergedText {
  private DivergedText() {}

  /// @param id names it for `volume backup --copy`
  /// @param use the command that makes it the volume's data again
  private record Diverged(String node, String id, String use) {}

  /// Without a copy whose node is away: nothing can be done about it yet.
  private static List<Diverged> copies(VolumeInfo volume) {
    var all = new ArrayList<Diverged>();
    for (var copy : volume.copies()) {
      if (copy.divergedAt().isPresent()
          && copy.exists()
          && List.of(CopyInfo.READY, "drained", "paused").contains(copy.nodeState())) {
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
    copies(volume).forEach(copy -> commands.add(backup(volume, copy)));
    commands.add(prune(volume));
    return String.join(" && ", commands);
  }

  /// All ways out, safest first, each with its effect.
  public static List<String> remedies(VolumeInfo volume) {
    var lines = new ArrayList<String>();
    for (var copy : copies(volume)) {
      lines.add("save the diverged data of %s: %s".formatted(copy.node(), backup(volume, copy)));
      if (volume.cluster().isEmpty()) {
        lines.add("go back to it, without the writes since it was given up: " + copy.use());
      }
    }
    if (!lines.isEmpty()) {
      lines.add("delete it: " + prune(volume));
    }
    return lines;
  }

  private static String backup(VolumeInfo volume, Diverged copy) {
    return "skep volume backup --copy %1$s %2$s %2$s-%1$s.tar".formatted(copy.id(), volume.name());
  }

  private static String prune(VolumeInfo volume) {
    return "skep volume prune --diverged " + volume.name();
  }
}
