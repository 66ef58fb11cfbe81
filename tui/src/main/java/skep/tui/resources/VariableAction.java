package skep.tui.resources;

import static skep.tui.resources.MenuField.require;
import static skep.tui.resources.ProposedAction.plain;

import java.util.ArrayList;
import java.util.List;
import skep.base.text.ShellWords;
import skep.tui.lists.Fetched;
import skep.tui.lists.Fetched.Request.Receivers;
import skep.tui.lists.Ref;

/// Sets a variable, from the menu of a project or of services. The project stores the variable if
/// that updates a service. Otherwise only the chosen services get it.
public final class VariableAction {
  private VariableAction() {}

  static MenuAction of(char letter) {
    return MenuAction.of(letter, "set a variable ...", VariableAction::ask)
        .asking(MenuField.of("NAME=value"));
  }

  /// For a project, the dialog has nothing to confirm until [#proposal] replaces it.
  private static ProposedAction ask(Selection chosen) {
    require(chosen.typed().matches("[^\\s=-][^\\s=]*(=.*)?"), "not a variable; type NAME=value");
    boolean isProject = chosen.first().kind() == Ref.Kind.STACK;
    var stacks =
        isProject
            ? chosen.names()
            : chosen.services().stream().map(row -> row.service().stack()).distinct().toList();
    if (stacks.size() != 1 || !chosen.dashRows().isProject(stacks.getFirst())) {
      return forServices(
          chosen.names(), chosen.typed(), ServiceEffects.replace(chosen, "with the new value"));
    }
    var request =
        new Receivers(stacks.getFirst(), isProject ? List.of() : chosen.names(), chosen.typed());
    return plain("set " + request.variable(), List.of(), List.of()).previewing(request);
  }

  /// Returns the question, which is true even if the project's files could not be read.
  public static ProposedAction proposal(Receivers asked, Fetched response) {
    var receivers = response.lines();
    var effects = new ArrayList<String>();
    if (!response.error().isEmpty()) {
      effects.add("The project's files " + response.gap());
    }
    if (receivers.isEmpty() && !asked.services().isEmpty()) {
      effects.add("The value is not stored for the project, and reaches no other service.");
      return forServices(asked.services(), asked.typed(), effects);
    }
    effects.add("It is stored for the whole project, even if the release fails.");
    if (!receivers.isEmpty()) {
      effects.add("These services get it now: " + String.join(", ", receivers) + ".");
    } else if (response.error().isEmpty()) {
      effects.add("No service gets it before the next `skep up`.");
    } else {
      effects.add("Services that use it may get it at once.");
    }
    asked.services().stream()
        .filter(name -> !receivers.contains(name))
        .forEach(name -> effects.add(name + " does not get it from the project's files."));
    var words = List.of(ShellWords.quoted(asked.project()), ShellWords.quoted(asked.typed()));
    return plain(
        "set %s for the project %s".formatted(asked.variable(), asked.project()),
        effects,
        List.of("env set --no-wait -p " + String.join(" ", words)));
  }

  private static ProposedAction forServices(List<String> names, String typed, List<String> notes) {
    var effects = new ArrayList<>(notes);
    if (!typed.contains("=")) {
      effects.add("The value comes from the dashboard's own environment.");
    }
    var command = "service update --detach --env-add " + ShellWords.quoted(typed) + " ";
    return plain(
        "set %s only for %s".formatted(typed.split("=", 2)[0], String.join(" ", names)),
        effects,
        names.stream().map(name -> command + name).toList());
  }
}
