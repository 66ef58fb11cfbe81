package skep.compose;

import static skep.compose.ComposePaths.parent;
import static skep.compose.ComposePaths.resolve;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.model.ProjectVariables;

/// The files, directory, name and variables of a project, found as Docker Compose finds them.
///
/// @param files absolute, or `-`; none after a fault
/// @param envFiles absolute; read instead of `.env`
/// @param dotEnvDirectories whose `.env` is read without them
/// @param stored the project's variables in the swarm
record ProjectLocation(
    List<String> files,
    String directory,
    String name,
    boolean isNamedAfterDirectory,
    Variables variables,
    List<String> envFiles,
    List<String> dotEnvDirectories,
    SortedMap<String, String> stored,
    KeptValues kept) {
  private static final List<String> DEFAULT_FILES =
      List.of("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml");
  private static final List<String> OVERRIDE_FILES =
      List.of(
          "compose.override.yml",
          "compose.override.yaml",
          "docker-compose.override.yml",
          "docker-compose.override.yaml");

  static ProjectLocation find(
      ProjectOptions options, Dialect dialect, SourceFiles files, ComposeFaults faults) {
    var current = options.source().directory();
    var paths = located(current, options.source().composeFiles(), files);
    var variables = new Variables(options.source().environment(), dialect, "");
    var envFiles =
        options.envFiles().isEmpty() && dialect == Dialect.COMPOSE
            ? split(variables, "COMPOSE_ENV_FILES", ",")
            : options.envFiles();
    var start = directory(options, paths);
    var directory = start;
    variables =
        envFiles.isEmpty()
            ? files.withDotEnv(variables, directory)
            : files.withEnvFiles(variables, absolute(current, envFiles));
    if (paths.isEmpty()) {
      var separator = variables.value("COMPOSE_PATH_SEPARATOR").orElse(":");
      paths = located(current, split(variables, "COMPOSE_FILE", separator), files);
      paths = paths.isEmpty() ? nearest(directory, files, faults) : paths;
      directory = directory(options, paths);
      variables = envFiles.isEmpty() ? files.withDotEnv(variables, directory) : variables;
    }
    var given = name(options.name(), paths, variables, files, faults);
    // A stack is not named after its directory.
    boolean isOfDirectory = given.isEmpty() && dialect != Dialect.STACK;
    var name =
        given.orElse(
            isOfDirectory ? normalized(directory.substring(directory.lastIndexOf('/') + 1)) : "");
    return new ProjectLocation(
        paths,
        directory,
        name,
        isOfDirectory,
        variables.inProject(name),
        absolute(current, envFiles),
        List.of(start, directory),
        new TreeMap<>(),
        KeptValues.NONE);
  }

  /// The same project with stored variables, which rank below `--env-file` and above `.env`. They
  /// are only data: files, name and Compose's own settings stay as they were found without them.
  ProjectLocation withStored(
      SortedMap<String, String> environment,
      SortedMap<String, String> given,
      KeptValues kept,
      SourceFiles reader) {
    var data = new TreeMap<>(given);
    data.keySet().removeIf(ProjectVariables::isSetting);
    var highest = new TreeMap<>(environment);
    kept.applyTo(highest, "", new Variables(environment, Dialect.COMPOSE, "").over(data));
    reader.log.definitions(kept.formulas(""));
    var all = reader.withEnvFiles(new Variables(highest, Dialect.COMPOSE, ""), envFiles, data);
    for (var each : envFiles.isEmpty() ? dotEnvDirectories : List.<String>of()) {
      all = reader.withDotEnv(all, each);
    }
    var values = new TreeMap<>(all.values());
    values.keySet().removeIf(ProjectVariables::isSetting);
    variables
        .values()
        .forEach((key, plain) -> {
          var value = values.computeIfAbsent(key, _ -> plain);
          if (value.equals(data.get(key)) && !value.equals(plain)) {
            reader.log.overridden.add(key);
          }
        });
    kept.applyTo(values, "", new Variables(new TreeMap<>(), Dialect.COMPOSE, ""));
    return new ProjectLocation(
        files,
        directory,
        name,
        isNamedAfterDirectory,
        new Variables(values, Dialect.COMPOSE, name),
        envFiles,
        dotEnvDirectories,
        data,
        kept);
  }

  String dotEnv() {
    return resolve(directory, ".env");
  }

  private static List<String> absolute(String directory, List<String> paths) {
    return paths.stream().map(path -> path.equals("-") ? path : resolve(directory, path)).toList();
  }

  private static List<String> located(String directory, List<String> names, SourceFiles files) {
    return names.stream()
        .map(name -> name.equals("-") ? name : files.locate(directory, name))
        .toList();
  }

  private static List<String> split(Variables variables, String name, String separator) {
    return variables.value(name).stream()
        .flatMap(
            Pattern.compile(separator.isEmpty() ? ":" : separator, Pattern.LITERAL)::splitAsStream)
        .filter(part -> !part.isEmpty())
        .toList();
  }

  private static String directory(ProjectOptions options, List<String> paths) {
    var current = options.source().directory();
    if (!options.directory().isEmpty()) {
      return resolve(resolve(current, options.directory()), ".");
    }
    return paths.isEmpty() || paths.getFirst().equals("-")
        ? current
        : resolve(parent(paths.getFirst()), ".");
  }

  /// The default file and its override, in `start` or the nearest directory above it.
  private static List<String> nearest(String start, SourceFiles files, ComposeFaults faults) {
    for (var directory = start; ; directory = parent(directory)) {
      var main = first(directory, DEFAULT_FILES, files, faults);
      if (main.isPresent()) {
        var found = new ArrayList<>(List.of(main.get()));
        first(directory, OVERRIDE_FILES, files, faults).ifPresent(found::add);
        return List.copyOf(found);
      }
      if (directory.equals("/")) {
        faults.fault(
            ComposeNode.Place.NOWHERE,
            "",
            "no compose.yaml or docker-compose.yml in %s or above it".formatted(start));
        return List.of();
      }
    }
  }

  private static Optional<String> first(
      String directory, List<String> names, SourceFiles files, ComposeFaults faults) {
    var found =
        absolute(directory, names).stream()
            .filter(path -> files.bytes(path, ComposeNode.Place.NOWHERE, "").isPresent())
            .toList();
    // The shell leaves such a file behind when a command with `>>compose.yaml` fails.
    if (found.size() > 1 && files.isBlank(found.getFirst())) {
      faults.hides(files.shown(found.getFirst()), files.shown(found.get(1)));
      return Optional.of(found.get(1));
    }
    for (var other : found.stream().skip(1).toList()) {
      faults.warn(
          ComposeNode.Place.NOWHERE,
          "",
          "%s is ignored, because %s exists"
              .formatted(files.shown(other), files.shown(found.getFirst())));
    }
    return found.stream().findFirst();
  }

  /// The name that a flag, a variable or a file gives.
  private static Optional<String> name(
      String given,
      List<String> paths,
      Variables variables,
      SourceFiles files,
      ComposeFaults faults) {
    var name = given.isEmpty() ? variables.value(Variables.PROJECT_NAME).orElse("") : given;
    if (!name.isEmpty()) {
      return Optional.of(name);
    }
    for (var path : paths) {
      var written =
          files
              .yaml(path)
              .flatMap(file -> file.get("name"))
              .map(node -> variables.fill(node, "name", faults).toValue().text())
              .orElse("");
      name = written.isEmpty() ? name : written;
    }
    return name.isEmpty() ? Optional.empty() : Optional.of(normalized(name));
  }

  /// Compose's form of a project name: lower case, without other signs than `_` and `-`.
  static String normalized(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9_-]", "").replaceFirst("^[_-]+", "");
  }
}
