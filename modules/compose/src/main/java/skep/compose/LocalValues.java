package skep.compose;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import skep.model.ProjectVariables;

/// The values that one reading of a project uses and that are no stored variables. They have the
/// keys of [KeptValues], and paths are relative to the project's directory.
///
/// @param files the env files that were read
/// @param namedFiles those that `--env-file` has named
public record LocalValues(
    SortedMap<String, GivenValue> values, List<String> files, List<String> namedFiles) {
  static LocalValues of(ComposeProject project) {
    var location = project.location();
    var directory = location.directory();
    var given = new TreeMap<>(project.log().given);
    given.keySet().removeIf(ProjectVariables::isScoped);
    given.putAll(project.log().lines);
    given.replaceAll((_, it) -> it.relativeTo(directory));
    project
        .options()
        .source()
        .environment()
        .forEach((name, it) -> given.put(name, new GivenValue(it, "")));
    location.kept().all().forEach((key, kept) -> given.compute(key, (_, _) -> kept.orElse(null)));
    var values = new TreeMap<String, GivenValue>();
    given.forEach((key, it) -> {
      var stored = Optional.ofNullable(location.stored().get(KeptValues.nameOf(key)));
      var used =
          ProjectVariables.isScoped(key)
              ? stored.or(() -> Optional.of(it.value()))
              : project.variable(key);
      if (used.isPresent()
          && !used.equals(stored)
          && !ProjectVariables.isSetting(key)
          && !key.matches("HOME|PWD")) {
        values.put(key, new GivenValue(used.get(), it.file(), it.formula()));
      }
    });
    UnaryOperator<String> relative = path -> ComposePaths.portable(directory, path);
    return new LocalValues(
        values,
        project.sourceFiles().contents().keySet().stream().map(relative).toList(),
        location.envFiles().stream().map(relative).toList());
  }
}
