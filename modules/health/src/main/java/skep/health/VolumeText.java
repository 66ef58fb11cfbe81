package skep.health;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.BackupResult;
import skep.model.VolumeBackup;
import skep.protocol.model.BackupInfo;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeState;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.text.ByteSize;

/// Descriptions of a volume, the same in every interface.
public final class VolumeText {
  private static final int NODES_SHOWN = 3;

  private VolumeText() {}

  /// The state, in capitals if it needs attention.
  public static String state(VolumeInfo volume) {
    if (!volume.problem().isEmpty()) {
      return volume.state().name();
    }
    return StandbyText.runningMove(volume).isPresent() ? "moving" : volume.state().wire();
  }

  /// The [#state] for people. It may also be `CUT OFF`, which output for scripts does not use.
  public static String shownState(VolumeInfo volume) {
    boolean isCutOff = volume.state() == VolumeState.UNAVAILABLE && StandbyText.isCutOff(volume);
    return isCutOff ? "CUT OFF" : state(volume);
  }

  public static Tone tone(VolumeInfo volume) {
    return switch (volume.state()) {
      case OK ->
          volume.copies(CopyRole.LEFTOVER).isEmpty() && DivergedText.trouble(volume).isEmpty()
              ? Tone.GOOD
              : Tone.WARNING;
      case UNUSED -> Tone.FAINT;
      case WAITING -> Tone.WARNING;
      case UNAVAILABLE, MISSING -> volume.services().isEmpty() ? Tone.WARNING : Tone.BAD;
    };
  }

  /// Names of the home nodes; empty without one.
  public static String homes(VolumeInfo volume) {
    return nodes(volume.copies(CopyRole.HOME));
  }

  /// Returns the [#otherCopies] for display, where a replaced copy is also called set-aside.
  public static String shownCopies(VolumeInfo volume) {
    return otherCopies(volume).replace("(replaced)", "(set-aside)");
  }

  /// `n2 (leftover), n3 (set-aside), n4 (replaced)`
  public static String otherCopies(VolumeInfo volume) {
    var parts = new ArrayList<String>();
    for (var role : List.of(CopyRole.COPY, CopyRole.LEFTOVER, CopyRole.SET_ASIDE)) {
      var copies =
          volume.copies(role).stream().filter(copy -> copy.divergedAt().isEmpty()).toList();
      if (!copies.isEmpty()) {
        var nodes = copies.size() > NODES_SHOWN ? copies.size() + " nodes" : nodes(copies);
        parts.add(role == CopyRole.COPY ? nodes : "%s (%s)".formatted(nodes, role.wire()));
      }
    }
    volume.copies().stream()
        .filter(copy -> copy.divergedAt().isPresent())
        .forEach(copy -> parts.add(copy.node() + " (diverged)"));
    volume.replaced().stream()
        .map(copy ->
            copy.nodeName() + (copy.divergedAt().isPresent() ? " (diverged)" : " (replaced)"))
        .distinct()
        .forEach(parts::add);
    return String.join(", ", parts);
  }

  public static String nodes(List<CopyInfo> copies) {
    return String.join(", ", copies.stream().map(CopyInfo::node).toList());
  }

  /// Size of the homes or, without a home, of all copies; empty unless all were measured.
  public static Optional<Long> sizeBytes(VolumeInfo volume) {
    var homes = volume.copies(CopyRole.HOME);
    var copies = homes.isEmpty() ? volume.copies() : homes;
    var sizes = copies.stream().flatMap(copy -> copy.sizeBytes().stream()).toList();
    if (volume.type() == VolumeType.SHARED) {
      return sizes.stream().findFirst();
    }
    return sizes.size() < copies.size() ? Optional.empty() : sizes.stream().reduce(Long::sum);
  }

  public static String size(VolumeInfo volume) {
    return sizeBytes(volume).map(ByteSize::format).orElse("");
  }

  /// Where the data is: `on n1`, `on shared storage`.
  public static String location(VolumeInfo volume) {
    if (volume.name().startsWith(VolumeBackup.FILE_PREFIX)) {
      return "a single file in place";
    }
    var nodes = nodes(volume.copies());
    return switch (volume.type()) {
      case SHARED -> "on shared storage";
      case SCRATCH -> "scratch data, without a home";
      case PER_NODE -> "separate on each node" + (nodes.isEmpty() ? "" : " (" + nodes + ")");
      case LOCAL -> {
        if (!homes(volume).isEmpty()) {
          yield "on " + homes(volume);
        }
        yield nodes.isEmpty() ? "on no node yet" : "on " + nodes + ", without a home";
      }
    };
  }

  /// `standby 52s`, `standby 12m LATE`, `no standby yet`; empty if none is wanted.
  public static String standbyAge(VolumeInfo volume, Instant now) {
    return volume
        .standby()
        .map(standby ->
            standby.asOf().map(at -> "standby " + StandbyText.age(at, now)).orElse("no standby yet")
                + (!standby.error().isEmpty() ? " FAILING" : standby.isLate(now) ? " LATE" : ""))
        .orElse("");
  }

  /// `backup 35m`, `backup 2d FAILED`, `no backup`.
  public static String backupAge(VolumeInfo volume, Instant now) {
    var backup = volume.backup();
    var taken = backup.flatMap(BackupInfo::last).flatMap(BackupResult::takenAt);
    var age =
        taken
            .map(at -> "backup " + StandbyText.age(at, now))
            .orElse(backup.flatMap(BackupInfo::plan).isPresent() ? "no backup yet" : "no backup");
    if (backup.filter(BackupText::hasFailed).isPresent()) {
      return age + " FAILED";
    }
    return age + (backup.filter(it -> BackupText.isLate(it, now)).isPresent() ? " LATE" : "");
  }

  /// `n1: home, 41MiB, changed 3m ago`
  public static String copy(CopyInfo copy, Instant now) {
    var parts = new ArrayList<String>();
    parts.add(copy.divergedAt().isPresent() ? "diverged" : copy.role().wire());
    if (!copy.nodeState().equals(CopyInfo.READY)) {
      parts.add("node " + copy.nodeState());
    } else if (!copy.exists()) {
      parts.add("no data");
    }
    if (copy.exists()) {
      parts.add(copy.sizeBytes().map(ByteSize::format).orElse("size unknown"));
    }
    copy.changedAt()
        .map(at -> Duration.between(at, now))
        .map(age -> age.toSeconds() < 1 ? "just now" : QuorumText.age(age) + " ago")
        .ifPresent(age -> parts.add("changed " + age));
    return copy.node() + ": " + String.join(", ", parts);
  }

  /// Returns a warning if the volume has leftover copies, which may have the real data.
  public static Optional<String> leftovers(VolumeInfo volume) {
    var copies = volume.copies(CopyRole.LEFTOVER);
    return copies.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "volume %s is on %s, but a leftover copy on %s may have other data"
                .formatted(volume.name(), homes(volume), nodes(copies)));
  }

  /// Why the volume's standby copy and scheduled backups are paused.
  public static Optional<String> pause(VolumeInfo volume) {
    if (volume.newerCopy().isPresent() && volume.problem().isEmpty()) {
      return Optional.of(
          DivergedText.wentBack(volume.name(), volume.newerCopy().get())
              + "; that copy and scheduled backups are paused");
    }
    return volume
        .pausedAt()
        .map(_ ->
            "the volume was replaced, so its standby copy and scheduled backups are paused and keep the earlier data");
  }

  /// The command that ends the [#pause].
  public static String resumeCommand(VolumeInfo volume) {
    return VolumeRemedies.homeCommand(volume.name(), homes(volume));
  }

  /// The command that moves the volumes off a node and drains it, also if it is drained already.
  public static String moveCommand(String node) {
    return "skep node drain --move-volumes " + node;
  }

  /// The volume's problem, or its leftover or diverged copies, with the command that says more.
  public static Optional<String> warning(VolumeInfo volume) {
    return (volume.problem().isEmpty()
            ? leftovers(volume).or(() -> DivergedText.trouble(volume))
            : Optional.of(volume.problem()))
        .map(text -> "%s; see `skep volume inspect --pretty %s`".formatted(text, volume.name()));
  }

  /// `a=1,b=2`
  public static String pairs(SortedMap<String, String> pairs) {
    return String.join(
        ",", pairs.entrySet().stream().map(pair -> pair.getKey() + "=" + pair.getValue()).toList());
  }

  /// Describes a volume in lines, with these remedies.
  public static List<String> description(VolumeInfo volume, Advice advice, Instant now) {
    var fields = new LinkedHashMap<String, String>();
    fields.put("Name:", volume.name());
    fields.put("Type:", volume.type().wire());
    fields.put("Home:", homes(volume));
    fields.put("State:", shownState(volume));
    fields.put("Problem:", volume.problem());
    fields.put("Warning:", leftovers(volume).or(() -> DivergedText.trouble(volume)).orElse(""));
    fields.put("Paused:", pause(volume).orElse(""));
    fields.put("Standby:", StandbyText.full(volume, now));
    fields.put("Overdue:", StandbyText.trouble(volume, now).orElse(""));
    fields.put("Move:", volume.move().map(move -> StandbyText.move(move, now)).orElse(""));
    fields.put("Used by:", String.join(", ", volume.services()));
    fields.put("Cluster:", volume.cluster().orElse(""));
    fields.put("Driver:", volume.driver());
    fields.put("Options:", pairs(volume.options()));
    fields.put("Labels:", pairs(volume.labels()));
    fields.values().removeIf(String::isEmpty);
    var lines = new ArrayList<String>();
    fields.forEach((label, text) -> lines.add("%-10s%s".formatted(label, text)));
    lines.addAll(BackupText.description(volume, now));
    lines.add(volume.copies().isEmpty() ? "Copies:   none yet" : "Copies:");
    lines.addAll(details(volume, advice, now));
    return lines;
  }

  /// Returns the copies of a volume and its remedies, as indented lines.
  public static List<String> details(VolumeInfo volume, Advice advice, Instant now) {
    var lines = new ArrayList<String>();
    volume.copies().forEach(copy -> lines.add("    " + copy(copy, now)));
    volume.replaced().forEach(copy -> lines.add("    " + StandbyText.replaced(copy, now)));
    var remedies = advice.lines();
    if (!remedies.isEmpty()) {
      lines.add("What you can do:");
      remedies.forEach(line -> lines.add("    " + line));
    }
    return lines;
  }
}
