package skep.project.env;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import skep.compose.VariableUse;
import skep.compose.VariableUse.VariableEffect;
import skep.model.ProjectVariables;
import skep.project.env.DeployedProject.DeployedPart;
import skep.text.ShellWords;

/// A variable that was replaced or removed in the swarm, while services have its earlier value, as
/// they do after a rollback. Pure.
///
/// @param command gives them the stored value again
public record ReplacedVariable(
    String name, List<String> services, boolean isRemoved, String command) {

  /// Leaves out the variables that only `skep up` applies, and the values of the environment that
  /// have overridden the stored ones on purpose.
  public static List<ReplacedVariable> find(ProjectVariables stored, List<DeployedPart> parts) {
    var names = new TreeSet<>(stored.values().keySet());
    parts.forEach(part -> names.addAll(part.inputs().stored().keySet()));
    var found = new ArrayList<ReplacedVariable>();
    for (var name : names) {
      var value = Optional.ofNullable(stored.values().get(name));
      var uses =
          parts.stream()
              .filter(
                  part ->
                      !Objects.equals(part.inputs().stored().get(name), stored.values().get(name)))
              .flatMap(part -> part.uses(name).stream().filter(use -> !part.has(use, value)))
              .filter(use -> use.effect() != VariableEffect.BUILD)
              .toList();
      if (!uses.isEmpty()
          && uses.stream().allMatch(use -> use.effect() == VariableEffect.RUNTIME)) {
        var services = uses.stream().map(VariableUse::service).distinct().sorted().toList();
        var command =
            "skep env %s -p %s %s"
                .formatted(value.isEmpty() ? "rm" : "set", stored.id(), ShellWords.quoted(name));
        found.add(new ReplacedVariable(name, services, value.isEmpty(), command));
      }
    }
    return found;
  }

  /// `DB_PASSWORD was replaced, but its earlier value is back in shop_db, shop_web`
  public String text(String verb) {
    return "%s was %s, but its earlier value %s %s"
        .formatted(name, isRemoved ? "removed" : "replaced", verb, String.join(", ", services));
  }
}
