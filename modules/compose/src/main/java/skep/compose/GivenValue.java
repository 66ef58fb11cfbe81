package skep.compose;

import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.ProjectVariables;

/// The value that the local environment or an env file gives a project's variable, regardless of
/// what the swarm stores.
///
/// @param file the env file that defines the variable; empty for the environment. The path is
///   relative to the project's directory, unless it is outside that directory's parent
/// @param formula the line as it is written, if the value is made of other variables; otherwise
///   empty
public record GivenValue(String value, String file, String formula) {
  public GivenValue(String value, String file) {
    this(value, file, "");
  }

  /// Whether both have the same value, or compute it in the same way.
  public boolean isSameAs(GivenValue other) {
    return value.equals(other.value) || (!formula.isEmpty() && formula.equals(other.formula));
  }

  GivenValue relativeTo(String directory) {
    return new GivenValue(value, ComposePaths.portable(directory, file), formula);
  }

  /// Returns all local values, by the names under which the swarm would store them. The result
  /// omits what the swarm must never supply: `HOME`, `PWD`, Compose's own settings and the backup
  /// repository's credentials. Errors in the files are ignored.
  public static SortedMap<String, GivenValue> all(ProjectOptions options) {
    var project = ComposeProject.open(options, Dialect.COMPOSE, _ -> true);
    var directory = project.location().directory();
    var all = new TreeMap<>(project.log().given);
    all.replaceAll((_, it) -> it.relativeTo(directory));
    options.source().environment().forEach((name, it) -> all.put(name, new GivenValue(it, "")));
    var used = LocalValues.of(project).values();
    for (var key : project.location().kept().all().keySet()) {
      all.compute(KeptValues.nameOf(key), (_, _) -> used.get(key));
    }
    for (var secret : BackupRules.credentials(project.tree())) {
      project.log().under("secrets." + secret + ".").values().forEach(all.keySet()::removeAll);
    }
    all.keySet().removeIf(name -> !ProjectVariables.isName(name) || name.matches("HOME|PWD"));
    all.keySet().removeIf(ProjectVariables::isSetting);
    return all;
  }

  @Override
  public String toString() {
    return "GivenValue[" + file + "]";
  }
}
