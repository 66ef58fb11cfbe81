package skep.tui.model;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyInfo;
import skep.model.VolumeInfo.VolumeType;
import skep.text.ShellWords;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.model.ProposedActions.ProposedAction;
import skep.view.StandbyText;
import skep.view.VolumeText;

/// Entries of the actions menu for a volume. Those that give up data need its name typed.
final class VolumeActions {
  private VolumeActions() {}

  /// Why the action is not possible; empty if it is.
  static String refusal(DashRows rows, Verb verb, List<Ref> targets) {
    if (targets.size() > 1) {
      return "one volume at a time";
    }
    var found = rows.swarm().data().volume(targets.getFirst().id());
    if (found.isEmpty()) {
      return "no longer exists";
    }
    var volume = found.get();
    return switch (verb) {
      case REMOVE_VOLUME ->
          volume.services().isEmpty() ? "" : "in use by " + volume.services().getFirst();
      case PROMOTE_VOLUME ->
          volume.standby().isEmpty()
              ? "has none"
              : StandbyText.isPromotable(volume) ? "" : "only when its home is lost";
      case PRUNE_VOLUME ->
          volume.copies().stream().anyMatch(CopyInfo::isPrunable) ? "" : "none to delete";
      default -> volume.type() == VolumeType.LOCAL ? "" : "is " + volume.type().wire();
    };
  }

  /// @param node empty if the leader chooses
  static ProposedAction move(String name, String node) {
    return ActionRequest.plain(
            "move %s to %s".formatted(name, node.isEmpty() ? "another node" : node),
            List.of(
                "its services stop until its last changes are copied, and then run there",
                "the old copy is set aside, not deleted"),
            List.of(("volume mv " + quoted(name) + " " + node).strip()))
        .watched();
  }

  /// @param file empty for the repository of the volume's backup plan
  static ProposedAction backUp(String name, String file) {
    return ActionRequest.plain(
            "back up " + name,
            List.of(
                "its files are saved to "
                    + (file.isEmpty() ? "its repository" : file + " on this machine"),
                "its tasks may be frozen for a moment"),
            List.of(
                "volume backup "
                    + quoted(name)
                    + (file.isEmpty() ? "" : " " + ShellWords.quoted(file))))
        .watched();
  }

  static ProposedAction home(DashRows rows, String name, String node) {
    return new ProposedAction(
        "make %s the home of %s".formatted(node, name),
        effects(rows, name, "tasks continue from its copy; the others are set aside", _ -> true),
        List.of("volume home %s %s".formatted(quoted(name), node)),
        name);
  }

  /// The command says what is lost, and asks for the name.
  static ProposedAction promote(DashRows rows, String name) {
    var offer = rows.swarm().data().volume(name).flatMap(it -> StandbyText.offer(it, rows.now()));
    return new ProposedAction(
        "promote the standby copy of " + name,
        offer.map(text -> text + "; what was written since is lost").stream().toList(),
        List.of("volume promote " + quoted(name)),
        "");
  }

  static ProposedAction prune(DashRows rows, String name) {
    return new ProposedAction(
        "prune " + name,
        effects(rows, name, "these copies are deleted for good", CopyInfo::isPrunable),
        List.of("volume prune --yes " + quoted(name)),
        name);
  }

  static ProposedAction remove(DashRows rows, String name) {
    return new ProposedAction(
        "delete " + name,
        effects(rows, name, "its data is deleted for good, on all nodes", _ -> true),
        List.of("volume rm --yes " + quoted(name)),
        name);
  }

  /// Names come from the nodes, and a plugin's may contain any character.
  private static String quoted(String name) {
    return name.matches("\\w[\\w.-]*") ? name : "-- '" + name.replace("'", "'\\\\''") + "'";
  }

  private static List<String> effects(
      DashRows rows, String name, String first, Predicate<CopyInfo> isAffected) {
    var copies = rows.swarm().data().volume(name).map(VolumeInfo::copies).orElse(List.of());
    return Stream.concat(
            Stream.of(first),
            copies.stream().filter(isAffected).map(copy -> VolumeText.copy(copy, rows.now())))
        .toList();
  }
}
