package skep.health;

import static java.util.stream.Collectors.joining;
import static skep.base.text.ShellWords.quoted;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.health.ProblemStep.StepKind;
import skep.health.Remedy.Consent;
import skep.health.Remedy.Rank;
import skep.model.BackupResult;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.protocol.model.BackupInfo;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.NewerCopy;
import skep.protocol.model.VolumeInfo.VolumeState;
import skep.protocol.model.VolumeInfo.VolumeType;

/// Chooses the remedies for a volume. No other code advises a promotion, a restore or a choice of
/// copies.
///
/// - A remedy that loses nothing comes before one that loses writes.
/// - Lost data is recovered from the standby copy or the last backup, whichever is newer.
/// - No copy is advised while a move is running, or while the home runs behind a broken link.
/// - A member of a cluster is never offered older data, because the other members have its writes.
/// - Only the user chooses an old copy or an empty volume, so neither is ever the next command.
///
/// [Advice] describes the parameters.
record VolumeRemedies(
    VolumeInfo volume,
    List<VolumeInfo> volumes,
    List<ServiceHealth> services,
    Collection<Node> nodes,
    Instant now) {

  /// Creates the remedies for a caller that knows only the volume.
  VolumeRemedies(VolumeInfo volume, Instant now) {
    this(volume, List.of(volume), List.of(), List.of(), now);
  }

  /// Returns the remedies for a problem of this kind. The problem of a host or a service has other
  /// remedies too, so for those kinds the list has a next command only if skep knows which data is
  /// best.
  List<Remedy> of(ProblemKind kind) {
    var all =
        new ArrayList<>(
            switch (kind) {
              case VOLUME_DIVERGED -> forDivergedCopies(volume);
              case VOLUME_COPY -> forUndecidedCopies();
              default -> forMissingData();
            });
    boolean hasNext = all.stream().anyMatch(remedy -> remedy.rank() == Rank.NEXT);
    if (kind == ProblemKind.NODE_DOWN) {
      all.removeIf(remedy -> remedy.target(StepKind.START_HOST).isPresent());
      if (!hasNext && volume.cluster().isEmpty() && !volume.services().isEmpty()) {
        var action =
            "no standby copy or backup can replace volume %s now, so if its host is lost for good, see what else you can do";
        all.addFirst(inspection(action, Rank.MENTIONED));
      }
    } else if (!hasNext && kind.subject() == Problem.Subject.VOLUME) {
      int firstTries = (int) all.stream().takeWhile(it -> it.rank() == Rank.MENTIONED).count();
      all.add(
          firstTries,
          inspection(
              all.isEmpty() ? "" : "see the copies of %s, and choose how to continue", Rank.NEXT));
    }
    return all;
  }

  /// Returns the remedies of all problems that the volume has.
  List<Remedy> all() {
    return !volume.problem().isEmpty() || volume.newerCopy().isPresent()
        ? forMissingData()
        : Stream.concat(forUndecidedCopies().stream(), forDivergedCopies(volume).stream()).toList();
  }

  /// Returns the remedies for diverged copies. The chained command covers only reachable copies, so
  /// that a disconnected node does not make it fail.
  static List<Remedy> forDivergedCopies(VolumeInfo volume) {
    var copies = OldCopy.reachable(volume, OldCopy.Kind.DIVERGED);
    if (copies.isEmpty()) {
      return List.of();
    }
    var chain =
        copies.stream()
            .flatMap(copy -> Stream.of(copy.save(), copy.delete()))
            .map(Remedy::command)
            .collect(joining(" && "));
    var all = new ArrayList<Remedy>();
    all.add(
        Remedy.of(
                StepKind.RECOVER_VOLUME.of(volume.name()),
                "save the diverged data to a file, then delete it",
                chain,
                Consent.CONFIRM)
            .withNote("The file is written to the current directory. The present data stays.")
            .withRank(Rank.NEXT));
    copies.forEach(copy -> copy.use().ifPresent(all::add));
    return List.copyOf(all);
  }

  private List<Remedy> forUndecidedCopies() {
    var all = new ArrayList<Remedy>();
    if (volume.pausedAt().isPresent()) {
      all.add(
          remedy("keep the new data", VolumeText.resumeCommand(volume), Consent.CONFIRM)
              .withLoss("The next standby copy replaces the earlier data.")
              .withRank(Rank.NEXT));
    }
    if (!volume.copies(CopyRole.LEFTOVER).isEmpty()) {
      var leftovers = OldCopy.reachable(volume, OldCopy.Kind.LEFTOVER);
      leftovers.forEach(copy -> all.add(copy.save()));
      all.addAll(choicesOf(CopyRole.HOME));
      leftovers.forEach(copy -> copy.use().ifPresent(all::add));
    }
    return all;
  }

  private List<Remedy> forMissingData() {
    boolean isWell =
        volume.problem().isEmpty() && volume.newerCopy().isEmpty() && !StandbyText.isLost(volume);
    if (isWell || volume.type() != VolumeType.LOCAL) {
      return List.of();
    } else if (StandbyText.runningMove(volume).isPresent()) {
      return List.of(inspection("wait while the data of %s is put on another node", Rank.NEXT));
    } else if (StandbyText.isCutOff(volume)) {
      return List.of(
          Remedy.byHand("its home runs, so repair the broken link", "skep swarm status"));
    } else if (volume.newerCopy().isPresent() && !StandbyText.isLost(volume)) {
      return choice(volume.name(), volume.newerCopy().get());
    }
    var all = new ArrayList<Remedy>();
    volume.copies(CopyRole.HOME).forEach(home -> all.addAll(forHome(home)));
    if (volume.cluster().isPresent()) {
      all.add(
          startEmpty("start %s empty on a node, and let its member copy the data", true)
              .withNote(
                  "A majority of cluster %s must be healthy.".formatted(volume.cluster().get())));
      return List.copyOf(all);
    }
    all.addAll(rescues());
    if (volume.state() != VolumeState.UNAVAILABLE) {
      all.addAll(choicesOf(CopyRole.HOME));
    }
    all.addAll(choicesOf(CopyRole.COPY));
    OldCopy.of(volume).stream()
        .filter(OldCopy::isReachable)
        .forEach(copy -> copy.use().ifPresent(all::add));
    boolean isLastResort = all.stream().allMatch(it -> it.consent() == Consent.BY_HAND);
    all.add(
        startEmpty("start %s EMPTY on a node", isLastResort)
            .withLoss("The volume lacks ALL its data." + manualRestore()));
    return List.copyOf(all);
  }

  /// Returns the two ways to continue with a volume whose home went back in time.
  static List<Remedy> choice(String volume, NewerCopy copy) {
    var step = StepKind.RECOVER_VOLUME.of(volume);
    var take = "take the newer copy of %s on %s".formatted(volume, copy.location().nodeName());
    var stay = "go on with the older data of %s on %s".formatted(volume, copy.home());
    var older =
        Remedy.of(
                step,
                (copy.isPromotable() ? "or " : "") + stay,
                homeCommand(volume, copy.home()),
                Consent.CONFIRM)
            .withLoss(
                "The volume then lacks the later writes, and the newer copy is kept as diverged data.");
    if (!copy.isPromotable()) {
      return List.of(older.withRank(Rank.NEXT));
    }
    return List.of(
        Remedy.of(step, take, "skep volume promote " + quoted(volume), Consent.ASKS)
            .withLoss("The data on %s is kept as diverged data.".formatted(copy.home()))
            .withRank(Rank.NEXT),
        older.withRank(Rank.MENTIONED));
  }

  /// Returns the remedies that make the data on the home usable again.
  private List<Remedy> forHome(CopyInfo home) {
    var node = home.node();
    return switch (home.nodeState()) {
      case CopyInfo.READY ->
          volume.state() == VolumeState.MISSING && volume.cluster().isEmpty()
              ? List.of(onHost(home, "put its disk or its files back on %s if you can"))
              : List.of();
      case CopyInfo.REMOVED ->
          List.of(onHost(home, "let the host %s join the swarm again if you can"));
      case "drained", "paused" -> {
        boolean isDrained = home.nodeState().equals("drained");
        // The other nodes of a member's cluster are usually taken.
        boolean hasTarget =
            volume.cluster().isEmpty()
                && StandbyText.suitableNodes(volume, services, nodes).findAny().isPresent();
        var move =
            isDrained
                ? VolumeText.moveCommand(quoted(node))
                : "skep volume mv " + quoted(volume.name());
        var moving =
            Remedy.of(
                StepKind.MOVE_VOLUMES.of(home.nodeId()),
                "move the data from %s to another node".formatted(node),
                move,
                Consent.CONFIRM);
        var activation =
            remedy("activate " + node, "skep node activate " + quoted(node), Consent.CONFIRM)
                .withNote("It takes tasks again, of other services too.");
        yield isDrained && hasTarget
            ? List.of(moving.withRank(Rank.NEXT), activation)
            : List.of(activation, moving);
      }
      default -> List.of(onHost(home, "start %s if you can"));
    };
  }

  private Remedy onHost(CopyInfo home, String action) {
    return Remedy.of(
            StepKind.START_HOST.of(home.nodeId()),
            action.formatted(home.node()),
            "",
            Consent.BY_HAND)
        .withRank(Rank.MENTIONED);
  }

  /// Returns the restore and the promotion, the one with the newer data first. That one is the next
  /// command if it can run now and a service needs the volume.
  private List<Remedy> rescues() {
    var all = new ArrayList<Remedy>();
    restore().ifPresent(all::add);
    promotion().ifPresent(all::add);
    if (!all.isEmpty()
        && all.getFirst().consent() == Consent.ASKS
        && !volume.services().isEmpty()) {
      all.set(0, all.getFirst().withRank(Rank.NEXT));
    }
    return all;
  }

  /// Returns the remedy that promotes the standby copy. All volumes that are copied together get
  /// the same command. The summary mentions a copy on a disconnected node if it has the newest
  /// data, because waiting for that node loses fewer writes.
  Optional<Remedy> promotion() {
    if (!StandbyText.isPromotable(volume)) {
      return Optional.empty();
    }
    var standby = volume.standby().orElseThrow();
    var names = standby.volumes().isEmpty() ? List.of(volume.name()) : standby.volumes();
    boolean isAway =
        !OldCopy.isConnected(standby.nodeState())
            || nodes.stream()
                .anyMatch(
                    it -> it.id().equals(standby.nodeId()) && !NodeAbility.of(it).takesWork());
    var action =
        "%spromote the standby copy of %s on %s, which is %s old"
            .formatted(
                isAway ? "when %s is back, ".formatted(standby.node()) : "",
                String.join(", ", names),
                standby.node(),
                StandbyText.age(standby.asOf().orElseThrow(), now));
    var backup =
        StandbyText.restorable(volume).map(last -> "The last backup is " + age(last) + ".");
    return Optional.of(
        remedy(
                action,
                "skep volume promote " + quoted(names.getFirst()),
                isAway ? Consent.BY_HAND : Consent.ASKS)
            .withLoss(loss())
            .withNote(backup.orElse(""))
            .withRank(
                isAway && StandbyText.newerBackup(volume).isEmpty()
                    ? Rank.MENTIONED
                    : Rank.LISTED));
  }

  /// Returns the last backup, unless a standby copy that can be promoted now is at least as new.
  private Optional<BackupResult> bestBackup() {
    boolean canPromote = promotion().filter(it -> it.consent() == Consent.ASKS).isPresent();
    return canPromote ? StandbyText.newerBackup(volume) : StandbyText.restorable(volume);
  }

  Optional<Remedy> restore() {
    return bestBackup().map(this::restore);
  }

  /// The remedy also restores the snapshot's other volumes, if a backup is the best data of each.
  private Remedy restore(BackupResult last) {
    var lost =
        volumes.stream()
            .filter(it ->
                new VolumeRemedies(it, volumes, services, nodes, now).bestBackup().isPresent())
            .map(VolumeInfo::name)
            .toList();
    boolean isWhole = last.volumes().contains(volume.name()) && lost.containsAll(last.volumes());
    var names = isWhole ? last.volumes() : List.of(volume.name());
    var first = quoted(names.getFirst());
    var words = (!isWhole && last.volumes().size() > 1 ? "--from " + first + " " : "") + first;
    var node = StandbyText.restoreNode(volume, last, services, nodes);
    var action =
        "restore %s%s from the last backup, which is %s"
            .formatted(
                String.join(", ", names), node.map(it -> " on " + it.name()).orElse(""), age(last));
    var remedy =
        node.map(it ->
                remedy(
                    action,
                    "skep volume restore --node %s %s".formatted(NodeHealth.word(it, nodes), words),
                    Consent.ASKS))
            .orElse(
                remedy(
                    action,
                    "skep volume restore %s --node NODE".formatted(words),
                    Consent.PLACEHOLDER));
    var doubt = volume.backup().flatMap(BackupInfo::doubt);
    return remedy
        .withLoss(loss())
        .withNote(
            doubt
                .map("The command also offers an earlier backup, because %s."::formatted)
                .orElse(""));
  }

  /// Describes the loss of a promotion or a restore. A home that is down may only be partitioned
  /// from the swarm, and skep can stop its services only if the operator has a login to it.
  private String loss() {
    boolean mayRun =
        volume.copies(CopyRole.HOME).stream()
            .anyMatch(it -> !it.nodeState().equals(CopyInfo.READY));
    return (mayRun ? "Power the old host off first. " : "") + "Later writes are lost.";
  }

  private String age(BackupResult last) {
    boolean isDoubted = volume.backup().flatMap(BackupInfo::doubt).isPresent();
    return StandbyText.age(last.takenAt().orElseThrow(), now)
        + (isDoubted ? " old and may lack data" : " old");
  }

  /// Returns a remedy for each home, or each copy of a volume without a home, that can be chosen.
  private List<Remedy> choicesOf(CopyRole role) {
    return volume.copies(role).stream()
        .filter(copy -> copy.nodeState().equals(CopyInfo.READY))
        .filter(copy -> copy.exists() || role == CopyRole.HOME)
        .map(this::chosen)
        .toList();
  }

  private Remedy chosen(CopyInfo copy) {
    var command = homeCommand(volume.name(), copy.node());
    if (!copy.exists()) {
      var action = "if you put the files back on %s yourself, accept them".formatted(copy.node());
      return remedy(action, command, Consent.BY_HAND);
    }
    var action = "use the copy of %s on %s".formatted(volume.name(), copy.node());
    boolean needsService = volume.copies(CopyRole.HOME).size() > 1;
    return remedy(
            action,
            command + (needsService ? " --service SERVICE" : ""),
            needsService ? Consent.PLACEHOLDER : Consent.CONFIRM)
        .withLoss(
            "The volume then lacks the writes that only other copies have. No other copy is deleted.")
        .withNote(VolumeText.copy(copy, now) + ".");
  }

  /// Returns the remedy that starts the volume empty. An interface runs it only for lost data, and
  /// only as the last resort.
  private Remedy startEmpty(String action, boolean isLastResort) {
    var service = volume.copies(CopyRole.HOME).size() > 1 ? " --service SERVICE" : "";
    var command = "skep volume home --empty%s %s NODE".formatted(service, quoted(volume.name()));
    var consent =
        isLastResort && StandbyText.isLost(volume) ? Consent.PLACEHOLDER : Consent.BY_HAND;
    return remedy(action.formatted(volume.name()), command, consent);
  }

  /// Returns a sentence about a backup that `volume restore` cannot use now.
  private String manualRestore() {
    var last = volume.backup().flatMap(BackupInfo::last).filter(it -> it.takenAt().isPresent());
    if (last.isEmpty()
        || !StandbyText.isLost(volume)
        || StandbyText.restorable(volume).isPresent()) {
      return "";
    }
    return last.get().isDump()
            && !last.get().isRestorableWith(volume.backup().flatMap(BackupInfo::plan))
        ? " Its backup is a dump, for the application to load afterwards."
        : " Restore it by hand from %s if you can reach that."
            .formatted(BackupText.destination(last.get()));
  }

  static String homeCommand(String volume, String node) {
    return "skep volume home %s %s".formatted(quoted(volume), quoted(node));
  }

  /// @param action a format string with `%s` for the volume's name, or empty
  private Remedy inspection(String action, Rank rank) {
    var command = "skep volume inspect --pretty " + quoted(volume.name());
    return remedy(action.formatted(volume.name()), command, Consent.BY_HAND).withRank(rank);
  }

  private Remedy remedy(String action, String command, Consent consent) {
    return Remedy.of(StepKind.RECOVER_VOLUME.of(volume.name()), action, command, consent);
  }
}
