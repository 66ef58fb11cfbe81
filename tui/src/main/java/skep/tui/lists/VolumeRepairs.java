package skep.tui.lists;

import static skep.text.ShellWords.quoted;
import static skep.view.StandbyText.isLost;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.BackupInfo;
import skep.model.BackupResult;
import skep.model.RetiredCopy;
import skep.model.StandbyInfo;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyInfo;
import skep.model.VolumeInfo.CopyRole;
import skep.model.VolumeInfo.NewerCopy;
import skep.model.VolumeInfo.VolumeType;
import skep.tui.lists.RepairStep.Start;
import skep.view.BackupText;
import skep.view.DivergedText;
import skep.view.NodeHealth;
import skep.view.StandbyText;
import skep.view.VolumeText;

/// The steps that give a volume usable data again, those that lose least first.
record VolumeRepairs(DashRows rows, VolumeInfo volume) {
  List<RepairStep> steps() {
    if (volume.type() != VolumeType.LOCAL
        || StandbyText.runningMove(volume).isPresent()
        || StandbyText.isCutOff(volume)) {
      return List.of();
    }
    if (volume.newerCopy().isPresent() && !isLost(volume)) {
      return choice(volume.newerCopy().get());
    }
    if (volume.cluster().isPresent() && !volume.problem().isEmpty()) {
      return isLost(volume) ? List.of(refill()) : List.of();
    }
    if (canPromote(volume)) {
      var newer = StandbyText.newerBackup(volume).flatMap(_ -> restore());
      return Stream.concat(newer.stream(), Stream.of(promotion(volume.standby().orElseThrow())))
          .toList();
    }
    var steps = new ArrayList<RepairStep>();
    if (isLost(volume)) {
      restore().ifPresent(steps::add);
    }
    if (isLost(volume) || !volume.problem().isEmpty() || VolumeText.leftovers(volume).isPresent()) {
      volume.copies().stream()
          .filter(copy -> copy.exists() && copy.nodeState().equals(CopyInfo.READY))
          .forEach(copy -> steps.add(home(copy)));
    }
    if (isLost(volume) && steps.isEmpty() && StandbyText.restorable(volume).isEmpty()) {
      steps.add(empty());
    }
    if (volume.problem().isEmpty() && DivergedText.trouble(volume).isPresent()) {
      steps.add(settleDiverged());
    }
    return steps;
  }

  private List<RepairStep> choice(NewerCopy copy) {
    var take =
        new RepairStep(
            "take the newer copy of %s on %s".formatted(volume.name(), copy.location().nodeName()),
            "Keeps the home's data aside. The copy is from " + when(copy.asOf()),
            "volume promote " + quoted(volume.name()),
            Start.ASKS);
    var stay =
        new RepairStep(
            "go on with the older data of %s on %s".formatted(volume.name(), copy.home()),
            "Keeps the newer copy aside. The service lacks the writes that only this copy has.",
            "volume home %s %s".formatted(quoted(volume.name()), quoted(copy.home())),
            Start.CONFIRM);
    return copy.isPromotable() ? List.of(take, stay) : List.of(stay);
  }

  private static boolean canPromote(VolumeInfo volume) {
    return StandbyText.isPromotable(volume)
        && volume.standby().orElseThrow().nodeState().equals(CopyInfo.READY);
  }

  /// The same step for all volumes that are copied together.
  private RepairStep promotion(StandbyInfo standby) {
    var names = standby.volumes().isEmpty() ? List.of(volume.name()) : standby.volumes();
    return new RepairStep(
        "promote the standby copy of %s on %s".formatted(String.join(", ", names), standby.node()),
        "Loses what was written after " + when(standby.asOf().orElseThrow()),
        "volume promote " + quoted(names.getFirst()),
        Start.ASKS);
  }

  private String when(Instant at) {
    return "%s (%s ago).".formatted(rows.timeOfDay(at), rows.age(at));
  }

  private Optional<BackupResult> lastBackup() {
    return volume.backup().flatMap(BackupInfo::last).filter(last -> last.takenAt().isPresent());
  }

  private Optional<RepairStep> restore() {
    return lastBackup()
        .filter(BackupResult::isRestorable)
        .flatMap(last -> target(last).map(node -> restore(last, node)));
  }

  /// Volumes of the same snapshot are restored together, unless one of them has newer data.
  private RepairStep restore(BackupResult last, NodeHealth node) {
    boolean isWhole =
        last.volumes().contains(volume.name())
            && last.volumes().stream()
                .flatMap(name -> rows.swarm().data().volume(name).stream())
                .allMatch(
                    each ->
                        isLost(each)
                            && (!canPromote(each) || StandbyText.newerBackup(each).isPresent()));
    var names = isWhole ? last.volumes() : List.of(volume.name());
    var first = quoted(names.getFirst());
    // The command offers both snapshots, because only the repository knows the good one's age.
    var doubt = volume.backup().flatMap(BackupInfo::doubt);
    return new RepairStep(
        "restore %s on %s from %s"
            .formatted(
                String.join(", ", names),
                node.name(),
                doubt.isPresent() ? "a backup that you choose" : "the last backup"),
        doubt
            .map("The last backup may lack data: %s. Offers that snapshot too."::formatted)
            .orElse("Loses what was written after " + when(last.takenAt().orElseThrow())),
        "volume restore --node %s %s%s"
            .formatted(Repairs.word(rows, node), isWhole ? "" : "--from " + first + " ", first),
        Start.ASKS);
  }

  private Optional<NodeHealth> target(BackupResult last) {
    return StandbyText.restoreNode(
            volume, last, rows.services(), rows.swarm().objects().nodes().values())
        .flatMap(node -> rows.health().node(node.id()));
  }

  /// A copy may have been old already when it was set aside, so that time is only a bound.
  private String missingWrites(CopyInfo copy) {
    return Optional.ofNullable(rows.swarm().objects().volumes().get(volume.name())).stream()
        .flatMap(stored -> stored.setAside().stream())
        .filter(aside -> aside.nodeId().equals(copy.nodeId()))
        .map(
            aside ->
                "Lacks at least what was written after "
                    + when(aside.divergedAt().orElse(aside.since())))
        .findFirst()
        .orElse("It is not known which writes this copy lacks.");
  }

  private RepairStep home(CopyInfo copy) {
    return new RepairStep(
        "use the copy of %s on %s".formatted(volume.name(), copy.node()),
        (copy.role() == CopyRole.HOME ? "" : missingWrites(copy) + " ")
            + VolumeText.copy(copy, rows.now())
            + ". What only other copies have is set aside with them, not deleted.",
        "volume home %s %s".formatted(quoted(volume.name()), quoted(copy.node())),
        Start.CONFIRM);
  }

  private RepairStep empty() {
    var backup =
        lastBackup()
            .map(
                last ->
                    last.isDump()
                        ? "Its backup is a dump, for the application to load afterwards"
                        : "Restore by hand from %s if you can reach it"
                            .formatted(BackupText.destination(last)))
            .orElse("It has no backup");
    return new RepairStep(
        "start %s EMPTY on a node ...".formatted(volume.name()),
        "Loses ALL its data: no standby copy can be promoted. " + backup + ".",
        "volume home --empty %s ".formatted(quoted(volume.name())),
        Start.PROMPT);
  }

  private RepairStep refill() {
    return new RepairStep(
        "start %s empty on a node ...".formatted(volume.name()),
        "Its member copies the data from the others, so a majority of them must be healthy.",
        "volume home --empty %s ".formatted(quoted(volume.name())),
        Start.PROMPT);
  }

  private RepairStep settleDiverged() {
    var name = quoted(volume.name());
    var commands = new ArrayList<String>();
    Stream.concat(
            volume.copies().stream()
                .filter(copy -> copy.divergedAt().isPresent() && copy.exists())
                .map(CopyInfo::node),
            volume.replaced().stream()
                .filter(copy -> copy.divergedAt().isPresent())
                .map(RetiredCopy::id))
        .forEach(
            id ->
                commands.add(
                    "volume backup --copy %s %s %s"
                        .formatted(quoted(id), name, quoted(volume.name() + "-" + id + ".tar"))));
    commands.add("volume prune --diverged " + name);
    return new RepairStep(
        "save the diverged data to a file, then delete it",
        "The file is written to the current directory. The volume's present data stays.",
        String.join(" && ", commands),
        Start.CONFIRM);
  }
}
