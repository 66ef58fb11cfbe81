package skep.shell.volume;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyInfo;
import skep.model.VolumeInfo.CopyRole;
import skep.model.VolumeInfo.VolumeType;
import skep.shell.kit.Arguments;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Confirmation;
import skep.shell.kit.Exit;
import skep.shell.kit.ForEachName;
import skep.shell.kit.UserError;
import skep.shell.kit.Wait;
import skep.view.StandbyText;
import skep.view.VolumeText;

/// `skep volume rm` and `skep volume prune`, the only commands that delete data. Both list the
/// copies and ask first.
final class VolumeDeletion {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Duration POLL = Duration.ofMillis(250);

  private VolumeDeletion() {}

  static Exit remove(CommandContext session, Arguments arguments) {

    return ForEachName.run(
        session.console(), arguments.positionals(), name -> remove(session, arguments, name));
  }

  private static void remove(CommandContext session, Arguments arguments, String name) {
    VolumeInfo volume;
    try {
      volume = new VolumeClient(session).getWithSizes(name);
    } catch (ApiException e) {
      if (arguments.isOn("--force") && e.status() == 404) {
        return;
      }
      throw e;
    }
    var path = VolumeClient.path(name);
    var copies = volume.copies();
    if (arguments.has("--node")) {
      var node = new VolumeClient(session).node(arguments.text("--node"));
      path.with("node", node.id());
      copies = volume.copyOn(node.id()).stream().toList();
    }
    // A refusal comes before the question.
    session.api().delete(path.with("dryRun", "1"));
    session.warn(
        "This deletes volume %s for good%s"
            .formatted(name, copies.isEmpty() ? "; no node has data of it." : " on:"));
    copies.forEach(copy -> session.warn("    " + VolumeText.copy(copy, session.pacer().now())));
    if (!arguments.has("--node")) {
      volume
          .standby()
          .filter(standby -> standby.asOf().isPresent())
          .ifPresent(standby -> session.warn("    %s: standby copy".formatted(standby.node())));
      volume
          .replaced()
          .forEach(
              copy -> session.warn("    " + StandbyText.replaced(copy, session.pacer().now())));
    }
    if (copies.stream().anyMatch(copy -> copy.nodeState().equals(CopyInfo.REMOVED))) {
      session.warn("A removed node is only forgotten: its host keeps the data.");
    }
    if (volume.type() == VolumeType.SHARED) {
      session.warn("Files on an NFS or CIFS server stay; a volume plugin may delete its data.");
    }
    Confirmation.severe(session, arguments, "volume", name);
    delete(session, path.with("dryRun", "0"));
    session.line(name);
  }

  static Exit prune(CommandContext session, Arguments arguments) {
    var client = new VolumeClient(session);
    var named =
        arguments.positionals().isEmpty()
            ? client.all()
            : arguments.positionals().stream().map(client::get).toList();
    var volumes =
        named.stream().filter(volume -> !volume.copies(CopyRole.SET_ASIDE).isEmpty()).toList();
    var now = session.pacer().now();
    var deletions = new LinkedHashMap<String, ApiPath>();
    for (var volume : client.withSizes(volumes)) {
      for (var copy : volume.copies(CopyRole.SET_ASIDE)) {
        var text = volume.name() + " on " + VolumeText.copy(copy, session.pacer().now());
        if (copy.isPrunable()) {
          deletions.put(
              text,
              VolumeClient.path(volume.name()).with("node", copy.nodeId()).with("setAside", "1"));
        } else {
          session.warn(
              "kept until its node and the home's data are available and no task uses it: " + text);
        }
      }
    }
    for (var volume : named) {
      for (var copy : volume.replaced()) {
        var text = String.join(", ", copy.volumes()) + " on " + StandbyText.replaced(copy, now);
        if (volume.problem().isEmpty()) {
          deletions.put(text, ApiPath.of("skep", "replaced-data", copy.id()));
        } else {
          session.warn("kept until the home's data is available: " + text);
        }
      }
    }
    if (deletions.isEmpty()) {
      session.line("nothing to delete");
      return Exit.OK;
    }
    if (arguments.isOn("--dry-run")) {
      deletions.keySet().forEach(text -> session.line("would delete " + text));
      return Exit.OK;
    }
    if (!arguments.isOn("--yes") && !arguments.isOn("--force")) {
      confirm(session, deletions.keySet());
    }
    return ForEachName.run(
        session.console(),
        List.copyOf(deletions.keySet()),
        text -> {
          delete(session, Objects.requireNonNull(deletions.get(text)));
          session.line("deleted " + text);
        });
  }

  /// Repeats the request while nodes are deleting.
  private static void delete(CommandContext session, ApiPath path) {
    if (session.api().delete(path).isBlank()) {
      return;
    }
    var hint = "the nodes go on deleting; repeat the command to finish";
    var exit =
        new Wait(session.pacer(), TIMEOUT, POLL)
            .until(session, "", () -> isDeleted(session, path), () -> Exit.TIMED_OUT);
    if (exit != Exit.OK) {
      throw new UserError(exit, "the data is not completely deleted yet", hint);
    }
  }

  private static boolean isDeleted(CommandContext session, ApiPath path) {
    try {
      return session.api().delete(path).isBlank();
    } catch (ApiException e) {
      if (e.status() == 404) {
        return true;
      }
      throw e;
    }
  }

  private static void confirm(CommandContext session, Collection<String> copies) {
    session.warn("This deletes for good:");
    copies.forEach(text -> session.warn("    " + text));
    var keyboard = session.console().keyboard();
    if (!keyboard.isAttended() || !keyboard.line("Type \"delete\" to go on: ").equals("delete")) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "not confirmed; nothing was deleted",
          keyboard.isAttended() ? "" : "use --yes");
    }
  }
}
