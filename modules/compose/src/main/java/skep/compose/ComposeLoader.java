package skep.compose;

import static skep.compose.ComposePaths.parent;
import static skep.compose.ComposePaths.resolve;
import static skep.compose.ComposeProject.eachService;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import skep.compose.ComposeNode.Mapping;

/// Merges the files of a project with those that they include and extend. Used for one reading.
final class ComposeLoader {
  /// Limit of nested `include`, and of a chain of `extends`.
  private static final int DEPTH_MAX = 20;

  /// A file counts once for each directory and set of variables that it is read with.
  private static final int FILES_MAX = 1_000;

  private static final List<String> KINDS =
      List.of("services", "networks", "volumes", "secrets", "configs");

  /// Everything that the meaning of a file depends on.
  ///
  /// @param directory that its relative paths start from
  private record Reading(String path, String directory, Variables variables) {}

  private final SourceFiles files;
  private final ProjectLocation location;
  private final String home;
  private final Dialect dialect;
  private final ComposeFaults faults;
  private final Shape shape;
  private final ServiceEnvironment environments;
  private final Map<Reading, Optional<Mapping>> checked = new LinkedHashMap<>();
  private final Map<Reading, Optional<Mapping>> loaded = new LinkedHashMap<>();
  private final ArrayDeque<String> including = new ArrayDeque<>();

  /// @param home what `~` means
  ComposeLoader(SourceFiles files, ProjectLocation location, String home, ComposeFaults faults) {
    this.files = files;
    this.location = location;
    this.home = home;
    this.dialect = location.variables().dialect();
    this.faults = faults;
    this.shape = ComposeKeys.file(dialect);
    this.environments = new ServiceEnvironment(files, location, dialect, faults);
  }

  Mapping load() {
    var variables = location.variables();
    var file = merged(location.files(), location.directory(), variables);
    if (faults.keepsVariables) {
      return file;
    }
    logNamedVariables(file);
    return eachService(file, (name, service) -> environments.complete(name, service, variables));
  }

  /// Build arguments, secrets and configs can name a variable without a `$`.
  private void logNamedVariables(Mapping file) {
    for (var service : file.fields("services").entrySet()) {
      var build = service.getValue().get("build");
      for (var arg : build.stream().flatMap(it -> it.fields("args").entrySet().stream()).toList()) {
        if (arg.getValue().isNull()) {
          files.log.add(
              "services." + service.getKey() + ".build.args." + arg.getKey(), arg.getKey());
        }
      }
    }
    for (var kind : List.of("secrets", "configs")) {
      for (var object : file.fields(kind).entrySet()) {
        if (object.getValue().has("environment")) {
          files.log.add(
              kind + "." + object.getKey() + ".environment", object.getValue().text("environment"));
        }
      }
    }
  }

  /// Files that make one project, a later one over an earlier one.
  private Mapping merged(List<String> paths, String directory, Variables variables) {
    var merged = new Mapping(new LinkedHashMap<>(), ComposeNode.Place.NOWHERE);
    for (var path : paths) {
      var file = loaded(new Reading(path, directory, variables));
      if (file.isPresent()) {
        merged = (Mapping) shape.merge(merged, file.get());
      }
    }
    return merged;
  }

  /// One file with what it includes and extends.
  private Optional<Mapping> loaded(Reading reading) {
    var known = loaded.get(reading);
    if (known != null) {
      return known;
    }
    var path = reading.path();
    if (including.contains(path)) {
      faults.fault(
          ComposeNode.Place.NOWHERE, "", files.shown(path) + " includes or extends itself");
      return Optional.empty();
    }
    if (including.size() > DEPTH_MAX) {
      faults.fault(
          ComposeNode.Place.NOWHERE, "", "more than %d levels of include".formatted(DEPTH_MAX));
      return Optional.empty();
    }
    including.push(path);
    var file =
        checked(reading)
            .map(own -> withIncluded(own, reading))
            .map(whole ->
                eachService(
                    whole,
                    (name, service) -> extended(reading, whole, name, service, new TreeSet<>())));
    including.pop();
    loaded.put(reading, file);
    return file;
  }

  /// One file by itself: variables filled in, values in their long form, paths absolute.
  private Optional<Mapping> checked(Reading reading) {
    if (checked.size() >= FILES_MAX && !checked.containsKey(reading)) {
      faults.fault(
          ComposeNode.Place.NOWHERE, "", "the project has more than %d files".formatted(FILES_MAX));
      return Optional.empty();
    }
    var paths = new ComposePaths(reading.directory(), location.directory(), home, dialect);
    return checked.computeIfAbsent(
        reading,
        _ ->
            files
                .yaml(reading.path())
                .map(read -> filled(read, reading.variables()))
                .flatMap(filled -> shape.check(filled, "", faults))
                .map(valid -> paths.absolute((Mapping) valid)));
  }

  private ComposeNode filled(Mapping file, Variables variables) {
    files.log.scan(file.without("name"), "");
    return faults.keepsVariables ? file : variables.fill(file, "", faults);
  }

  /// `service` over the one that it extends.
  ///
  /// @param within the file that has the service
  /// @param chain the services that extend it
  private Mapping extended(
      Reading reading, Mapping within, String name, Mapping service, Set<String> chain) {
    var extending = service.get("extends");
    if (extending.isEmpty()) {
      return service;
    }
    var own = service.without("extends");
    var place = extending.get().place();
    var key = "services." + name + ".extends";
    if (!chain.add(reading.path() + ":" + name)) {
      faults.fault(place, key, "the service extends itself");
      return own;
    }
    if (chain.size() > DEPTH_MAX) {
      faults.fault(place, key, "more than %d levels of extends".formatted(DEPTH_MAX));
      return own;
    }
    var baseReading = reading;
    var file = Optional.of(within);
    if (!extending.get().text("file").isEmpty()) {
      var path = files.locate(reading.directory(), extending.get().text("file"));
      baseReading = new Reading(path, parent(path), reading.variables());
      file = checked(baseReading);
    }
    if (file.isEmpty()) {
      return own;
    }
    var wanted = extending.get().text("service");
    files.log.extension(name, wanted);
    var services = file.get().fields("services");
    if (!(services.get(wanted) instanceof Mapping base)) {
      faults.fault(
          place,
          key,
          "there is no service " + wanted + ComposeProject.meant(wanted, services.keySet()));
      return own;
    }
    return (Mapping)
        ComposeKeys.service(dialect)
            .merge(extended(baseReading, file.get(), wanted, base, chain), own);
  }

  /// The file with the projects that it includes. They have directories of their own, and variables
  /// of their own below those of the file.
  private Mapping withIncluded(Mapping file, Reading reading) {
    var whole = file.without("include");
    for (var include : file.items("include")) {
      var paths = absolute(reading, include.texts("path"));
      if (include.get("path").orElse(include) instanceof ComposeNode.Scalar single) {
        paths = absolute(reading, List.of(single.value().text()));
      }
      if (paths.isEmpty()) {
        continue;
      }
      var directory =
          include.has("project_directory")
              ? resolve(reading.directory(), include.text("project_directory"))
              : parent(paths.getFirst());
      var variables =
          include.has("env_file")
              ? files.withEnvFiles(
                  reading.variables(), absolute(reading, include.texts("env_file")))
              : files.withDotEnv(reading.variables(), directory);
      var included =
          eachService(
              merged(paths, directory, variables),
              (name, service) ->
                  faults.keepsVariables
                      ? service
                      : environments.included(name, service, variables));
      whole = joined(whole, included, include.place());
    }
    return whole;
  }

  private List<String> absolute(Reading reading, List<String> paths) {
    var absolute = new ArrayList<String>();
    paths.forEach(path -> absolute.add(files.locate(reading.directory(), path)));
    return absolute;
  }

  /// Where both define an object of one name, `file` overrides `included`.
  private Mapping joined(Mapping file, Mapping included, ComposeNode.Place place) {
    var objects = new LinkedHashMap<String, ComposeNode>();
    for (var kind : KINDS) {
      var all = new LinkedHashMap<>(included.fields(kind));
      // What two includes have in common is not merged with itself: that would repeat list items.
      all.entrySet().removeIf(each -> each.getValue().equals(file.fields(kind).get(each.getKey())));
      if (!all.isEmpty()) {
        objects.put(kind, new Mapping(all, place));
      }
    }
    var joined = (Mapping) shape.merge(new Mapping(objects, file.place()), file);
    return new Mapping(joined.fields(), file.replaced(), file.place());
  }
}
