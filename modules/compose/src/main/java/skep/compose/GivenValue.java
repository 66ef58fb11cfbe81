package skep.compose;

import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.ProjectVariables;

/// The value that the local environment or an env file gives a project's variable, regardless of
/// what the swarm stores.
///
/// @param file the env file that defines the variable; empty for the environment. The path is
///   relative to the project's directory, unless it is outside that directory's parent
public record GivenValue(String value, String file) {
  /// Returns all local values, by the names under which the swarm would store them. The result
  /// omits what the swarm must never supply: `HOME`, `PWD`, Compose's own settings and the backup
  /// repository's credentials. Errors in the files are ignored.
  public static SortedMap<String, GivenValue> all(ProjectOptions options) {
    var project = ComposeProject.open(options, Dialect.COMPOSE, _ -> true);
    var directory = project.location().directory();
    var all = new TreeMap<>(project.log().given);
    all.replaceAll((_, it) -> new GivenValue(it.value, ComposePaths.portable(directory, it.file)));
    options.source().environment().forEach((name, it) -> all.put(name, new GivenValue(it, "")));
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
