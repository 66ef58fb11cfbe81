package skep.shell.volume;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import skep.client.ApiException;
import skep.common.ApiWrite;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.common.Wait;
import skep.core.volumes.InPlaceVolumes;
import skep.health.DivergedText;
import skep.health.OldCopy;
import skep.health.StandbyText;
import skep.health.VolumeText;
import skep.model.ClusterObject.Version;
import skep.project.volume.VolumeClient;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.shell.names.ForEachName;

/// `skep volume rm` and `skep volume prune`, the only code that deletes data. Both list the copies
/// and ask first.
public final class VolumeDeletion {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Duration POLL = Duration.ofMillis(250);

  private VolumeDeletion() {}

  static Exit remove(CommandContext context, Arguments arguments) {

    return ForEachName.run(
        context.console(), arguments.positionals(), name -> remove(context, arguments, name));
  }

  private static void remove(CommandContext context, Arguments arguments, String name) {
    boolean isOneCopy = arguments.has("--node");
    VolumeInfo volume;
    try {
      volume = new VolumeClient(context).getWithSizes(name);
    } catch (ApiException e) {
      if (arguments.isOn("--force") && e.status() == 404) {
        return;
      }
      throw e;
    }
    var removal = VolumesApi.remove(name, Optional.empty());
    var copies = volume.copies();
    if (isOneCopy) {
      var node = new VolumeClient(context).node(arguments.text("--node"));
      removal = VolumesApi.remove(name, Optional.of(node.id()));
      copies = volume.copyOn(node.id()).stream().toList();
    }
    // A refusal comes before the question.
    context.send(removal.dryRun());
    context.warn(
        "This deletes volume %s for good%s"
            .formatted(name, copies.isEmpty() ? "; no node has data of it." : " on:"));
    copies.forEach(copy -> context.warn("    " + VolumeText.copy(copy, context.pacer().now())));
    if (!isOneCopy) {
      volume
          .standby()
          .filter(standby -> standby.asOf().isPresent())
          .ifPresent(standby -> context.warn("    %s: standby copy".formatted(standby.node())));
      for (var copy : volume.replaced()) {
        // A copy without a version is not in the Raft log and may belong to another volume, so it
        // is not deleted.
        var text = StandbyText.replaced(copy, context.pacer().now());
        context.warn(
            copy.version().equals(Version.NONE)
                ? "This copy stays, see `skep volume old-copies`: " + text
                : "    " + text);
      }
    }
    if (copies.stream().anyMatch(copy -> copy.nodeState().equals(CopyInfo.REMOVED))) {
      context.warn("A removed node is only forgotten: its host keeps the data.");
    }
    if (volume.type() == VolumeType.SHARED) {
      context.warn("Files on an NFS or CIFS server stay; a volume plugin may delete its data.");
    }
    if (InPlaceVolumes.hostDirectory(name).isPresent()) {
      context.warn("The files of its host directory stay.");
    }
    Confirmation.severe(context, arguments, "volume", name);
    delete(context, removal);
    context.line(name);
  }

  /// Deletes a volume for a caller that has asked the user. A volume that does not exist is no
  /// error.
  public static void deleteConfirmed(CommandContext context, String name) {
    deleteIfKnown(context, VolumesApi.remove(name, Optional.empty()));
  }

  /// Returns false if the data has left the swarm since it was listed.
  private static boolean deleteIfKnown(CommandContext context, ApiWrite<Boolean> removal) {
    try {
      delete(context, removal);
      return true;
    } catch (ApiException e) {
      if (e.status() != 404) {
        throw e;
      }
      return false;
    }
  }

  static Exit prune(CommandContext context, Arguments arguments) {
    var client = new VolumeClient(context);
    boolean takesDiverged = arguments.isOn("--diverged");
    if (takesDiverged && arguments.positionals().isEmpty()) {
      throw UserError.usage("--diverged needs the names of volumes", "see `skep volume ls`");
    }
    var named =
        arguments.positionals().isEmpty()
            ? client.all()
            : arguments.positionals().stream().map(client::get).toList();
    Predicate<String> isChosen = chosenCopies(arguments, named);
    var volumes =
        named.stream().filter(volume -> !volume.copies(CopyRole.SET_ASIDE).isEmpty()).toList();
    var now = context.pacer().now();
    var deletions = new LinkedHashMap<String, ApiWrite<Boolean>>();
    for (var volume : client.withSizes(volumes)) {
      for (var copy : volume.copies(CopyRole.SET_ASIDE)) {
        if (!isChosen.test(copy.node()) || spares(context, arguments, volume, copy.node())) {
          continue;
        }
        var text = volume.name() + " on " + VolumeText.copy(copy, context.pacer().now());
        var removal = VolumesApi.removeSetAside(volume.name(), copy.nodeId(), false);
        boolean isUsable =
            DivergedText.isReadable(copy) && copy.tasks().isEmpty() && volume.problem().isEmpty();
        if (takesDiverged
            && copy.divergedAt().isPresent()
            && (isUsable || arguments.has("--copy") || !hasDivergedCopy(volume))) {
          removal = VolumesApi.removeSetAside(volume.name(), copy.nodeId(), true);
          // A refusal comes before the question. Any request would end a dry run before its list.
          if (!isUsable || !arguments.isOn("--dry-run")) {
            context.send(removal.dryRun());
          }
          deletions.put(text, removal);
        } else if (copy.isPrunable()) {
          deletions.put(text, removal);
        } else {
          context.warn(
              "kept until its node and the home's data are available and no task uses it: " + text);
        }
      }
    }
    for (var volume : named) {
      for (var copy : volume.replaced()) {
        if (!isChosen.test(copy.id()) || spares(context, arguments, volume, copy.id())) {
          continue;
        }
        var text = String.join(", ", copy.volumes()) + " on " + StandbyText.replaced(copy, now);

        if (volume.problem().isEmpty()) {
          deletions.put(text, VolumesApi.removeReplaced(copy.id(), takesDiverged));
        } else {
          context.warn("kept until the home's data is available: " + text);
        }
      }
    }
    if (deletions.isEmpty()) {
      context.line("nothing to delete");
      return Exit.OK;
    }
    if (arguments.isOn("--dry-run")) {
      deletions.keySet().forEach(text -> context.line("would delete " + text));
      return Exit.OK;
    }
    if (!arguments.isOn("--yes") && !arguments.isOn("--force")) {
      confirm(context, deletions.keySet());
    }
    return ForEachName.run(
        context.console(),
        List.copyOf(deletions.keySet()),
        text -> {
          boolean wasKnown = deleteIfKnown(context, Objects.requireNonNull(deletions.get(text)));
          context.line((wasKnown ? "deleted " : "the swarm no longer has ") + text);
        });
  }

  /// Returns a test for the id of an [OldCopy]. The test accepts all copies unless `--copy` names
  /// one.
  private static Predicate<String> chosenCopies(Arguments arguments, List<VolumeInfo> named) {
    if (!arguments.has("--copy")) {
      return _ -> true;
    }
    var id = arguments.text("--copy");
    if (arguments.positionals().size() != 1) {
      throw UserError.usage("--copy needs the name of one volume", "see `skep volume old-copies`");
    }
    var volume = named.getFirst();
    if (OldCopy.of(volume).stream()
        .noneMatch(it -> it.id().equals(id) && it.kind() != OldCopy.Kind.LEFTOVER)) {
      throw new UserError(
          Exit.NOT_FOUND,
          "volume %s has no set-aside or diverged copy \"%s\"".formatted(volume.name(), id),
          "see `skep volume old-copies %s`".formatted(volume.name()));
    }
    return id::equals;
  }

  /// A diverged copy in a copy store can be deleted even while the old home is away.
  private static boolean hasDivergedCopy(VolumeInfo volume) {
    return volume.replaced().stream().anyMatch(copy -> copy.divergedAt().isPresent());
  }

  /// Returns whether `prune` lacks the consent to delete an old copy, and if so, tells the user. A
  /// copy that may have writes of its own needs its volume's name, and a diverged one also a flag.
  private static boolean spares(
      CommandContext context, Arguments arguments, VolumeInfo volume, String id) {
    boolean isNamed = !arguments.positionals().isEmpty();
    boolean takesDiverged = arguments.isOn("--diverged");
    var kept =
        OldCopy.of(volume).stream()
            .filter(copy -> copy.id().equals(id) && copy.mayHoldOnlyWrites())
            .filter(copy -> !isNamed || (copy.kind() == OldCopy.Kind.DIVERGED && !takesDiverged))
            .toList();
    for (var copy : kept) {
      context.warn(
          "kept, because it may have writes that exist nowhere else: the %s copy of %s on %s; `%s` deletes it"
              .formatted(copy.kind().word(), copy.volume(), copy.node(), copy.delete().command()));
    }
    return !kept.isEmpty();
  }

  /// Repeats the request while nodes are deleting.
  private static void delete(CommandContext context, ApiWrite<Boolean> removal) {
    if (context.send(removal)) {
      return;
    }
    var hint = "the nodes go on deleting; repeat the command to finish";
    var exit =
        new Wait(context.pacer(), TIMEOUT, POLL)
            .until(
                context,
                "",
                () -> context.send(removal.ifFound()).orElse(true),
                () -> Exit.TIMED_OUT);
    if (exit != Exit.OK) {
      throw new UserError(exit, "the data is not completely deleted yet", hint);
    }
  }

  private static void confirm(CommandContext context, Collection<String> copies) {
    context.warn("This deletes for good:");
    copies.forEach(text -> context.warn("    " + text));
    context.warn(
        "`skep volume old-copies` says which of these may have writes that exist nowhere else.");
    var keyboard = context.console().keyboard();
    if (!keyboard.isAttended() || !keyboard.line("Type \"delete\" to go on: ").equals("delete")) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "not confirmed; nothing was deleted",
          keyboard.isAttended() ? "" : "use --yes");
    }
  }
}
