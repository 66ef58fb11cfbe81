package skep.project.env;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import skep.base.text.ShellWords;
import skep.compose.VariableUse;
import skep.compose.VariableUse.VariableEffect;
import skep.model.ProjectVariables;
import skep.project.env.DeployedProject.DeployedPart;

/// A stored variable that was replaced or removed, although services still have its earlier value.
/// This happens after a rollback. The class is pure.
///
/// @param users the names of those services, for people
public record ReplacedVariable(String stack, String name, String users, boolean isRemoved) {

  /// Finds the replaced variables. Skips variables that only `skep up` can apply, and variables
  /// whose stored value was deliberately overridden by the environment.
  static List<ReplacedVariable> find(ProjectVariables stored, List<DeployedPart> parts) {
    var names = new TreeSet<>(stored.values().keySet());
    parts.forEach(part -> names.addAll(part.inputs().stored().keySet()));
    var found = new ArrayList<ReplacedVariable>();
    for (var name : names) {
      var value = Optional.ofNullable(stored.values().get(name));
      var uses =
          parts.stream()
              .filter(part -> !value.equals(Optional.ofNullable(part.inputs().stored().get(name))))
              .flatMap(part -> part.uses(name).stream().filter(use -> !part.has(use, value)))
              .filter(use -> use.effect() != VariableEffect.BUILD)
              .toList();
      var users = uses.stream().map(VariableUse::service).distinct().collect(joining(", "));
      if (!uses.isEmpty() && uses.stream().noneMatch(it -> it.effect() == VariableEffect.LAYOUT)) {
        found.add(new ReplacedVariable(stored.id(), name, users, value.isEmpty()));
      }
    }
    return found;
  }

  /// `DB_PASSWORD was replaced, but its earlier value is back in shop_db, shop_web`
  public String text(String verb) {
    return "%s was %s, but its earlier value %s back in %s"
        .formatted(name, isRemoved ? "removed" : "replaced", verb, users);
  }

  /// The command that applies the change again.
  public String repair() {
    return "skep env %s -p %s %s"
        .formatted(isRemoved ? "rm" : "set", stack, ShellWords.quoted(name));
  }
}
