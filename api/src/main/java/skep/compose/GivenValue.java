package skep.compose;

import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.ProjectVariables;

/// The value that a machine gives a variable of a project, whatever the swarm stores.
///
/// @param file that has it, relative to the project's directory if it is near; empty for the
///   environment
public record GivenValue(String value, String file) {
  /// All of them, by the names under which the swarm would store them. It leaves out what the swarm
  /// must not stand in for: the machine's paths, Compose's settings and the repository's
  /// credentials. Faults of the files are ignored.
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
