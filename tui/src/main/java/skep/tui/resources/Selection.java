package skep.tui.resources;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import skep.health.NodeHealth;
import skep.health.ServiceHealth;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;

/// The objects that an action is for, with all else that the action may depend on.
///
/// @param targets objects of one kind
/// @param cursor finds the row under the cursor, which may be a port of the target
/// @param history the command lines that were typed, newest last
/// @param typed the text of the action's field, which is empty if there is none
public record Selection(
    DashRows dashRows,
    List<Ref> targets,
    Supplier<Optional<Ref>> cursor,
    LocalProjects projects,
    List<String> history,
    boolean isReadOnly,
    boolean isDemo,
    String typed) {
  public Selection with(String text) {
    return new Selection(dashRows, targets, cursor, projects, history, isReadOnly, isDemo, text);
  }

  public Selection with(List<Ref> others) {
    return new Selection(dashRows, others, cursor, projects, history, isReadOnly, isDemo, typed);
  }

  /// Says why the targets cannot be changed now, or returns an empty text.
  public String refusal() {
    return targets.stream()
        .map(dashRows.rights()::toChange)
        .filter(forbidden -> !forbidden.isEmpty())
        .findFirst()
        .orElseGet(this::refusalOfChanges);
  }

  /// Why nothing can be changed now; empty: it can.
  private String refusalOfChanges() {
    if (isReadOnly) {
      return "read-only";
    }
    if (dashRows.swarm().isWithoutQuorum()) {
      return "no quorum";
    }
    return dashRows.swarm().connection() instanceof DaemonConnection.Live ? "" : "no connection";
  }

  /// Returns the names by which a command finds the targets.
  public List<String> names() {
    return targets.stream().map(ref -> Resource.nameOf(dashRows, ref)).toList();
  }

  /// Returns the names, separated by spaces.
  public String list() {
    return String.join(" ", names());
  }

  Ref first() {
    return targets.getFirst();
  }

  boolean isOne() {
    return targets.size() == 1;
  }

  /// Returns one command for each target, which ends with the target's name.
  List<String> each(String command) {
    return names().stream().map(name -> command + " " + name).toList();
  }

  /// Proposes one command that ends with the names of all targets.
  ProposedAction together(String verb, List<String> effects, String command) {
    return ProposedAction.plain(verb + " " + list(), effects, List.of(command + " " + list()));
  }

  /// Proposes the command once for each target.
  ProposedAction oneByOne(String verb, List<String> effects, String command) {
    return ProposedAction.plain(verb + " " + list(), effects, each(command));
  }

  /// Proposes a removal, which is confirmed by typing the first name.
  ProposedAction removal(List<String> effects, List<String> commands) {
    return new ProposedAction("remove " + list(), effects, commands, names().getFirst());
  }

  List<NodeHealth> nodes() {
    return dashRows.nodes().stream().filter(row -> targets.contains(Ref.of(row))).toList();
  }

  List<ServiceHealth> services() {
    return dashRows.services().stream().filter(row -> targets.contains(Ref.of(row))).toList();
  }
}
