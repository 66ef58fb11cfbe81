package skep.health;

import static skep.base.text.ShellWords.quoted;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.health.ProblemStep.StepKind;
import skep.health.Remedy.Consent;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;

/// A copy of a volume's data that no service uses and nothing updates. skep keeps it until a user
/// deletes it. A standby copy is not an old copy.
///
/// @param id names the copy for `--copy`: the name of its node, or its id in the node's copy store
/// @param isInStore whether the copy is in the node's copy store, and not a Docker volume there
/// @param isReachable false if the copy's node is known to be disconnected; always true for a copy
///   in a copy store
/// @param mayHoldOnlyWrites false only if skep knows that the home has all writes of the copy
/// @param asOf the time of its data, if that is known
/// @param since when the copy was set aside, if that is known
/// @param isOfCluster whether the volume belongs to a member of a cluster
public record OldCopy(
    String volume,
    String id,
    String node,
    Kind kind,
    boolean isInStore,
    boolean isReachable,
    boolean mayHoldOnlyWrites,
    Optional<Instant> asOf,
    Optional<Instant> since,
    Optional<Long> sizeBytes,
    boolean isOfCluster) {

  /// How a copy became an old copy.
  public enum Kind {
    /// A user has replaced the copy, by a move, a restore or the choice of a home.
    SET_ASIDE,
    /// The copy may have writes that no user has chosen to discard.
    DIVERGED,
    /// skep has found the copy beside the home, and nobody has chosen between the two.
    LEFTOVER;

    /// Returns the kind's name in messages, such as `set-aside`.
    public String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /// Returns all old copies of the volume, the Docker volumes first.
  public static List<OldCopy> of(VolumeInfo volume) {
    var all = new ArrayList<OldCopy>();
    boolean isOfCluster = volume.cluster().isPresent();
    for (var copy : volume.copies()) {
      if (copy.exists() && List.of(CopyRole.LEFTOVER, CopyRole.SET_ASIDE).contains(copy.role())) {
        var kind = copy.role() == CopyRole.LEFTOVER ? Kind.LEFTOVER : Kind.SET_ASIDE;
        all.add(
            new OldCopy(
                volume.name(),
                copy.node(),
                copy.node(),
                copy.divergedAt().isPresent() ? Kind.DIVERGED : kind,
                false,
                isConnected(copy.nodeState()),
                !copy.isRedundant() || copy.divergedAt().isPresent(),
                copy.changedAt(),
                copy.setAsideAt().or(copy::divergedAt),
                copy.sizeBytes(),
                isOfCluster));
      }
    }
    for (var copy : volume.replaced()) {
      all.add(
          new OldCopy(
              volume.name(),
              copy.id(),
              copy.nodeName(),
              copy.divergedAt().isPresent() ? Kind.DIVERGED : Kind.SET_ASIDE,
              true,
              true,
              true,
              copy.asOf(),
              Optional.of(copy.updatedAt()),
              Optional.empty(),
              isOfCluster));
    }
    return all;
  }

  /// Returns the old copies of one kind that can be read now.
  static List<OldCopy> reachable(VolumeInfo volume, Kind kind) {
    return of(volume).stream().filter(it -> it.kind() == kind && it.isReachable()).toList();
  }

  /// @param nodeState as in [CopyInfo]
  public static boolean isConnected(String nodeState) {
    return List.of(CopyInfo.READY, "drained", "paused").contains(nodeState);
  }

  /// Returns the remedy that writes the copy to a file in the current directory.
  public Remedy save() {
    var command =
        "skep volume backup --copy %s %s %s"
            .formatted(quoted(id), quoted(volume), quoted(volume + "-" + id + ".tar"));
    var action = "save the %s copy of %s on %s to a file".formatted(kind.word(), volume, node);
    return remedy(action, command, Consent.CONFIRM);
  }

  /// Returns the remedy that makes the copy the volume's data. A member of a cluster has none,
  /// because it gets its data from the other members.
  public Optional<Remedy> use() {
    if (isOfCluster) {
      return Optional.empty();
    }
    var action = "use the %s copy of %s on %s".formatted(kind.word(), volume, node);
    var remedy =
        isInStore
            ? remedy(
                action,
                "skep volume promote --copy %s %s".formatted(quoted(id), quoted(volume)),
                Consent.ASKS)
            : remedy(action, VolumeRemedies.homeCommand(volume, node), Consent.CONFIRM)
                .withNote(
                    "The volume's services restart. If one mounts other volumes too, stop it first.");
    var lacks =
        asOf.or(() -> since)
            .map(at -> "what was written elsewhere after " + at.truncatedTo(ChronoUnit.SECONDS))
            .orElse("the writes that only other copies have");
    return Optional.of(
        remedy.withLoss("The volume then lacks %s. No other copy is deleted.".formatted(lacks)));
  }

  /// Returns the remedy that deletes this copy and no other.
  public Remedy delete() {
    var command =
        kind == Kind.LEFTOVER
            ? "skep volume rm --node %s %s".formatted(quoted(node), quoted(volume))
            : "skep volume prune %s%s --copy %s"
                .formatted(kind == Kind.DIVERGED ? "--diverged " : "", quoted(volume), quoted(id));
    var action = "delete the %s copy of %s on %s".formatted(kind.word(), volume, node);
    return remedy(action, command, Consent.ASKS)
        .withLoss("The copy is deleted for good. It " + writes() + ".");
  }

  private String writes() {
    return mayHoldOnlyWrites
        ? "may have writes that exist nowhere else"
        : "has no writes that its home lacks";
  }

  /// Returns `3m ago`, or `unknown` if the time of the data is not known.
  public String lastWrite(Instant now) {
    return asOf.map(at -> BackupText.ago(at, now)).orElse("unknown");
  }

  /// Returns a line about the copy's writes, followed by the commands that save, use and delete it.
  public List<String> description() {
    var lines = new ArrayList<String>();
    lines.add(
        "The %s copy of %s on %s %s.%s"
            .formatted(
                kind.word(),
                volume,
                node,
                writes(),
                isReachable ? "" : " These commands work when that node is back."));
    lines.add("  save:   " + save().command());
    use().ifPresent(it -> lines.add("  use:    " + it.command()));
    lines.add("  delete: " + delete().command());
    return lines;
  }

  /// Returns the message about this copy that a command prints after it has replaced the volume's
  /// data.
  public String notice() {
    if (kind == Kind.SET_ASIDE) {
      return "The data on %s is set aside; `%s` deletes it.".formatted(node, delete().command());
    }
    return "The %s copy on %s may have writes that %s lacks, and is kept. %s`%s` saves it."
        .formatted(
            kind.word(),
            node,
            volume,
            isReachable ? "" : "When " + node + " is back, ",
            save().command());
  }

  private Remedy remedy(String action, String command, Consent consent) {
    return Remedy.of(StepKind.RECOVER_VOLUME.of(volume), action, command, consent);
  }
}
