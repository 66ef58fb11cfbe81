package skep.compose;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeFaults.Fault;
import skep.spec.ProjectBackup;

/// A project as `skep up` reads it: found and understood by Docker Compose's rules, and converted
/// to an ordinary stack that has the project's name.
///
/// @param directory of the project, absolute
/// @param files its Compose files, absolute
/// @param specs a bind mount that a file gives as a relative path is relative to `directory`
/// @param builds by the name of the service in the swarm; also of omitted services whose images
///   others are built on
/// @param omitted names in the swarm of the services that profiles or the caller's choice leave out
/// @param inputs from which the project can be read again
public record ComposeApp(
    String directory,
    List<String> files,
    StackSpecs specs,
    SortedMap<String, ComposeBuild> builds,
    SortedSet<String> omitted,
    ComposeMounts mounts,
    VariableUses variables,
    ProjectInputs inputs,
    FixedAddresses addresses) {
  private static final int NAME_LENGTH_MAX = 63;

  public String name() {
    return specs.stack();
  }

  public ComposeApp withSpecs(StackSpecs changed) {
    return new ComposeApp(
        directory, files, changed, builds, omitted, mounts, variables, inputs, addresses);
  }

  public ComposeApp withBuilds(SortedMap<String, ComposeBuild> changed) {
    return new ComposeApp(
        directory, files, specs, changed, omitted, mounts, variables, inputs, addresses);
  }

  /// @param withDependencies false: only the services that the options name, if they name any
  /// @throws ComposeException with everything that is wrong
  public static ComposeApp read(ProjectOptions options, boolean withDependencies)
      throws ComposeException {
    return of(ComposeProject.open(options, Dialect.COMPOSE, _ -> false), withDependencies);
  }

  /// Reads only the project's backup settings and their credentials, for which other variables may
  /// be missing. They are the labels and secrets of one made-up service.
  ///
  /// @return empty if the project has no such settings, or if it uses neither variables nor secrets
  ///   or configs from files
  /// @throws ComposeException if something in the settings is wrong
  public static Optional<StackSpecs> backupOfVariables(ProjectOptions options)
      throws ComposeException {
    var project = ComposeProject.open(options, Dialect.COMPOSE, path -> !isOfBackup(path));
    boolean hasFiles =
        Stream.of("secrets", "configs")
            .flatMap(kind -> project.tree().fields(kind).values().stream())
            .anyMatch(object -> object.has("file"));
    if (!project.tree().has(ProjectBackup.KEY) || (project.log().isEmpty() && !hasFiles)) {
      return Optional.empty();
    }
    var place = project.tree().place();
    var none = new ComposeNode.Mapping(new LinkedHashMap<>(), place);
    var service = none.with("image", ComposeNode.text("none", place));
    project.faults().ignore(_ -> false);
    project.rewrite(
        file -> UpRules.withoutBuilds(file.with("services", none.with("backup", service))));
    project.rewrite(new BackupRules(project)::complete);
    return Optional.of(StackSpecs.of(project.location().name(), project));
  }

  private static boolean isOfBackup(String path) {
    return path.startsWith(ProjectBackup.KEY);
  }

  static ComposeApp of(ComposeProject project, boolean withDependencies) throws ComposeException {
    var options = project.options();
    var location = project.location();
    var name = location.name();
    checkName(location, project.faults());
    var ports = new AddressedPorts(new ComposeFaults());
    project.rewrite(file -> ComposeProject.eachService(file, ports::complete));
    var rules = new UpRules(project);
    project.rewrite(new OrderLabels(project)::added);
    project.rewrite(rules::complete);
    if (!withDependencies && !options.services().isEmpty()) {
      var named = new LinkedHashMap<>(project.tree().fields("services"));
      named.keySet().retainAll(options.services());
      project.rewrite(file -> file.with("services", new ComposeNode.Mapping(named, file.place())));
    }
    checkLengths(project);
    var variables = new VariableUses(project);
    var inputs = ProjectInputs.of(project, variables, withDependencies);
    project.rewrite(file -> variables.marked(name, file));
    var builds = builds(project, rules);
    project.rewrite(UpRules::withoutBuilds);
    var files = new UpFiles(project);
    project.rewrite(files::withStorable);
    var addresses = FixedAddresses.of(name, project, ports.refusals().faults());
    var mounts =
        new ComposeMounts(
            files.uses(),
            rules.volumesFrom(),
            rules.openPorts(),
            UpRules.guardedPaths(project.complete()));
    project.rewrite(PlacementRules::complete);
    project.rewrite(new BackupRules(project)::complete);
    project.rewrite(new PageFiles(project, name)::complete);
    project.rewrite(new NetworkModeRules(project)::complete);
    var omitted = new TreeSet<String>();
    project.omitted().forEach(key -> omitted.add(StackSpecs.serviceName(name, key)));
    return new ComposeApp(
        location.directory(),
        location.files(),
        StackSpecs.of(name, project),
        builds,
        omitted,
        mounts,
        variables,
        inputs,
        addresses);
  }

  private static SortedMap<String, ComposeBuild> builds(ComposeProject project, UpRules rules) {
    var builds = new TreeMap<String, ComposeBuild>();
    var chosen = project.tree().fields("services");
    var open = new ArrayDeque<>(chosen.entrySet());
    var seen = new TreeSet<>(chosen.keySet());
    while (!open.isEmpty()) {
      var service = open.remove();
      if (service.getValue().has("build")) {
        var build = ComposeBuild.of(service.getKey(), service.getValue(), project);
        builds.put(StackSpecs.serviceName(project.location().name(), service.getKey()), build);
        for (var context : build.additionalContexts().values()) {
          var key = context.replaceFirst("^service:", "");
          if (!key.equals(context)
              && project.complete().fields("services").get(key) instanceof ComposeNode.Mapping base
              && seen.add(key)) {
            open.add(Map.entry(key, rules.withImage(key, base)));
          }
        }
      }
    }
    return builds;
  }

  /// The project's name alone, for which the files need not be complete.
  ///
  /// @throws ComposeException when there is no project
  public static String name(ProjectOptions options) throws ComposeException {
    if (!options.name().isEmpty()) {
      return options.name();
    }
    var faults = new ComposeFaults();
    var files = new SourceFiles(options.source(), faults);
    var location = ProjectLocation.find(options, Dialect.COMPOSE, files, faults);
    checkName(location, faults);
    faults.check();
    return location.name();
  }

  /// The project's directory; empty if no Compose file is found.
  public static Optional<String> directory(ProjectOptions options) {
    var faults = new ComposeFaults();
    var files = new SourceFiles(options.source(), faults);
    var location = ProjectLocation.find(options, Dialect.COMPOSE, files, faults);
    return Optional.of(location.directory()).filter(_ -> !location.files().isEmpty());
  }

  /// The Compose file that is read first: absolute, or `-`; empty if none is found.
  public static Optional<String> firstFile(ProjectOptions options) {
    var faults = new ComposeFaults();
    var files = new SourceFiles(options.source(), faults);
    return ProjectLocation.find(options, Dialect.COMPOSE, files, faults).files().stream()
        .findFirst();
  }

  /// The error for an empty Compose file that hides the project's real one, if there is such a
  /// file.
  public static Optional<String> hidingFile(ProjectOptions options) {
    var faults = new ComposeFaults();
    var files = new SourceFiles(options.source(), faults);
    var _ = ProjectLocation.find(options, Dialect.COMPOSE, files, faults);
    return faults.hidingFile();
  }

  /// The project's directory, if the project is named after it.
  public static Optional<String> namingDirectory(ProjectOptions options) {
    var faults = new ComposeFaults();
    var files = new SourceFiles(options.source(), faults);
    var location = ProjectLocation.find(options, Dialect.COMPOSE, files, faults);
    return Optional.of(location.directory())
        .filter(_ -> !location.files().isEmpty() && location.isNamedAfterDirectory());
  }

  /// The variables of a file in the format of `.env`. Warnings are in `warnings` afterwards.
  ///
  /// @param known variables that values may refer to, unless the file has them
  /// @throws ComposeException if the file is missing or malformed
  public static SortedMap<String, String> variablesOf(
      ComposeProject.Source source,
      String file,
      SortedMap<String, String> known,
      List<Fault> warnings)
      throws ComposeException {
    var faults = new ComposeFaults();
    var files = new SourceFiles(source, faults);
    var path = file.equals("-") ? file : ComposePaths.resolve(source.directory(), file);
    var lowest = new TreeMap<>(known);
    lowest.putAll(source.environment());
    var none = new Variables(new TreeMap<>(), Dialect.COMPOSE, "");
    var values = new TreeMap<>(files.withEnvFiles(none, List.of(path), lowest).values());
    faults.check();
    warnings.addAll(faults.warnings());
    var lines = EnvFile.statements(files.contents().getOrDefault(path, new byte[0]));
    values.keySet().retainAll(lines.stream().map(EnvFile.EnvStatement::name).toList());
    return values;
  }

  /// The name that a project in a directory with this name gets.
  public static String normalized(String name) {
    return ProjectLocation.normalized(name);
  }

  private static void checkLengths(ComposeProject project) {
    var name = project.location().name();
    project.tree().fields("services").entrySet().stream()
        .max(Comparator.comparingInt(service -> service.getKey().length()))
        .ifPresent(longest -> {
          int room = NAME_LENGTH_MAX - StackSpecs.serviceName("", longest.getKey()).length();
          if (name.length() > room) {
            project
                .faults()
                .fault(
                    longest.getValue().place(),
                    "services." + longest.getKey(),
                    "its name in the swarm, %s, is longer than the %d characters of a DNS name; %s"
                        .formatted(
                            StackSpecs.serviceName(name, longest.getKey()),
                            NAME_LENGTH_MAX,
                            room < 1
                                ? "shorten the service's name"
                                : "choose a project name of at most %d characters with -p or name:"
                                    .formatted(room)));
          }
        });
  }

  private static void checkName(ProjectLocation location, ComposeFaults faults) {
    var name = location.name();
    if (!location.files().isEmpty()
        && (name.isEmpty() || !name.equals(ProjectLocation.normalized(name)))) {
      faults.fault(
          ComposeNode.Place.NOWHERE,
          "",
          "invalid project name \"%s\": choose one of lower-case letters, digits, - and _ with -p"
              .formatted(name));
    }
  }
}
