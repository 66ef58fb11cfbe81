package skep.compose;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import skep.base.text.ClosestWord;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeFaults.Fault;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ProjectOptions.StoredVariables;
import skep.text.Value;

/// One or several compose files as one: variables filled in, checked, every value in its long form,
/// merged, paths absolute, environments complete.
public final class ComposeProject {
  /// Access to files.
  public interface Files {
    /// The bytes of the file; empty when there is none.
    ///
    /// @param path absolute, or `-` for standard input
    /// @throws IllegalArgumentException saying why it cannot be read
    Optional<byte[]> read(String path);

    /// The same for a file that is passed on unread: a secret, a config or a seccomp profile.
    default Optional<byte[]> data(String path) {
      return read(path);
    }

    default boolean isDirectory(String path) {
      return false;
    }

    /// The length of a regular file; empty for anything else, or if it is not known.
    default OptionalLong size(String path) {
      return OptionalLong.empty();
    }
  }

  /// Input of one reading: the files, and what they may refer to.
  ///
  /// @param composeFiles relative to `directory`, or `-`
  /// @param directory the caller's, absolute
  /// @param environment the caller's variables
  /// @param profiles whose services are wanted beside those without a profile
  public record Source(
      List<String> composeFiles,
      String directory,
      SortedMap<String, String> environment,
      List<String> profiles,
      Files files) {}

  /// More services than this do not fit into one deployment.
  private static final int SERVICES_MAX = 5_000;

  private final ProjectOptions options;
  private final ComposeFaults faults = new ComposeFaults();
  private final SourceFiles sourceFiles;
  private final ProjectLocation location;
  private final Mapping complete;
  private Mapping tree;
  private Set<String> awaited;
  private final Mapping neighbours;

  /// Reads the project without the values that are wrong; the caller checks the faults.
  ///
  /// @param isIgnored the paths whose faults do not count
  static ComposeProject open(ProjectOptions options, Dialect dialect, Predicate<String> isIgnored) {
    var plain =
        new ComposeProject(
            options,
            (files, faults) -> {
              faults.ignore(isIgnored);
              if (dialect == Dialect.COMPOSE && !options.stored().equals(StoredVariables.NONE)) {
                faults.allowStored(options.name(), new TreeMap<>());
              }
              return ProjectLocation.find(options, dialect, files, faults);
            });
    var name = plain.location.name();
    boolean isNamed = !name.isEmpty() && name.equals(ProjectLocation.normalized(name));
    if (dialect == Dialect.STACK || plain.log().isEmpty() || !isNamed) {
      return plain;
    }
    var stored = options.stored().of(name);
    var kept = options.stored().kept(name);
    if (stored.isEmpty() && kept.all().isEmpty()) {
      return plain;
    }
    return new ComposeProject(
        options,
        (files, faults) -> {
          faults.ignore(isIgnored);
          faults.allowStored(options.name(), stored);
          // Those about the search for the files, which is not repeated.
          plain.warnings().stream()
              .filter(warning -> warning.place().equals(ComposeNode.Place.NOWHERE))
              .forEach(warning -> faults.warn(warning.place(), warning.path(), warning.message()));
          return plain.location.withStored(options.source().environment(), stored, kept, files);
        });
  }

  private ComposeProject(
      ProjectOptions options, BiFunction<SourceFiles, ComposeFaults, ProjectLocation> locate) {
    this.options = options;
    this.sourceFiles = new SourceFiles(options.source(), faults);
    this.location = locate.apply(sourceFiles, faults);
    var home = options.source().environment().getOrDefault("HOME", "~");
    this.complete = limited(new ComposeLoader(sourceFiles, location, home, faults).load());
    this.tree = wanted(complete);
    this.awaited = OrderLabels.awaited(tree);
    var near = new LinkedHashMap<>(complete.fields("services"));
    near.entrySet()
        .removeIf(each ->
            !tree.fields("services").containsKey(each.getKey())
                && !isActive(each.getValue().texts("profiles"), profiles()));
    this.neighbours = complete.with("services", new Mapping(near, complete.place()));
    ComposeKeys.file(location.variables().dialect()).refuse(neighbours, "", faults);
    References.check(tree, faults);
    VolumeLabels.check(tree, faults);
  }

  /// Refuses a project with too many services, and drops them so that no later step works on them.
  private Mapping limited(Mapping file) {
    int count = file.fields("services").size();
    if (count <= SERVICES_MAX) {
      return file;
    }
    faults.fault(
        ComposeNode.Place.NOWHERE,
        "",
        "the project has %d services, and at most %d are possible; split it"
            .formatted(count, SERVICES_MAX));
    return file.without("services");
  }

  /// Reads the named files as `stack deploy` does; without any, the project that `up` finds.
  ///
  /// @throws ComposeException with everything that is wrong
  public static ComposeProject read(ProjectOptions options) throws ComposeException {
    var dialect = options.source().composeFiles().isEmpty() ? Dialect.COMPOSE : Dialect.STACK;
    var project = open(options, dialect, _ -> false);
    project.faults.check();
    return project;
  }

  /// The files of a project that `up` has read, merged and with their variables filled in.
  public static Value merged(ProjectOptions options) {
    return open(options, Dialect.COMPOSE, _ -> false).complete.toValue();
  }

  Mapping tree() {
    return tree;
  }

  /// The file as written, with the chosen services and those of the active profiles. A service's
  /// spec reads others here, so that it is the same whichever services the caller names.
  Mapping neighbours() {
    return neighbours;
  }

  /// The file as written, with all services.
  Mapping complete() {
    return complete;
  }

  void rewrite(UnaryOperator<Mapping> change) {
    tree = change.apply(tree);
    awaited = OrderLabels.awaited(tree);
  }

  /// Whether a service of the [#tree] waits until the named one has completed.
  boolean isAwaited(String name) {
    return awaited.contains(name);
  }

  ProjectOptions options() {
    return options;
  }

  SourceFiles sourceFiles() {
    return sourceFiles;
  }

  VariableLog log() {
    return sourceFiles.log;
  }

  ProjectLocation location() {
    return location;
  }

  /// Services of the files that profiles or the caller's choice leave out.
  SortedSet<String> omitted() {
    var omitted = new TreeSet<>(complete.fields("services").keySet());
    omitted.removeAll(tree.fields("services").keySet());
    return omitted;
  }

  ComposeFaults faults() {
    return faults;
  }

  Files files() {
    return options.source().files();
  }

  /// A variable of the caller or of `.env`, for secrets and configs that are made of one.
  Optional<String> variable(String name) {
    return location.variables().value(name);
  }

  /// Warnings, for example of keys without effect, sorted by file and line.
  public List<Fault> warnings() {
    return faults.warnings();
  }

  /// The merged file. Reading it again gives the same: dollar signs are escaped.
  public Value toValue() {
    return escaped(eachService(tree, (_, service) -> withPlainOrder(service)).toValue());
  }

  /// Docker's client accepts `depends_on` only as a list, so a mapping without further conditions
  /// becomes a list.
  private static Mapping withPlainOrder(Mapping service) {
    var order = service.fields("depends_on");
    return order.isEmpty() || !order.values().stream().allMatch(ComposeNode::isNull)
        ? service
        : service.with(
            "depends_on", ComposeNode.texts(List.copyOf(order.keySet()), service.place()));
  }

  private static Value escaped(Value value) {
    return switch (value) {
      case Value.Text(var text) -> Value.of(text.replace("$", "$$"));
      case Value.Items(var items) ->
          new Value.Items(items.stream().map(ComposeProject::escaped).toList());
      case Value.Fields(var fields) -> {
        var escaped = new LinkedHashMap<String, Value>();
        fields.forEach((name, field) -> escaped.put(name, escaped(field)));
        yield new Value.Fields(escaped);
      }
      case Value.Num _, Value.Bool _, Value.Nothing _ -> value;
    };
  }

  static Mapping eachService(Mapping file, BiFunction<String, Mapping, Mapping> change) {
    var services = file.mapping("services");
    if (services.isEmpty()) {
      return file;
    }
    var changed = new LinkedHashMap<String, ComposeNode>();
    services
        .get()
        .fields()
        .forEach((name, service) ->
            changed.put(
                name, service instanceof Mapping known ? change.apply(name, known) : service));
    return file.with(
        "services", new Mapping(changed, services.get().replaced(), services.get().place()));
  }

  static String meant(String word, Collection<String> known) {
    return ClosestWord.of(word, known).map("; did you mean %s?"::formatted).orElse("");
  }

  /// The file with the chosen services, or else with those whose profiles are active.
  private Mapping wanted(Mapping file) {
    var services = file.mapping("services");
    if (services.isEmpty()) {
      return file;
    }
    var kept = new LinkedHashMap<>(services.get().fields());
    if (options.services().isEmpty()) {
      var active = profiles();
      kept.values().removeIf(service -> !isActive(service.texts("profiles"), active));
    } else {
      kept.keySet().retainAll(chosen(services.get().fields()));
    }
    if (kept.isEmpty() && options.services().isEmpty()) {
      faults.fault(
          services.get().place(),
          "services",
          services.get().fields().isEmpty()
              ? "there is no service"
              : "no service is left: choose a profile");
    }
    return file.with("services", new Mapping(kept, services.get().place()));
  }

  private Set<String> profiles() {
    var active = new TreeSet<>(options.source().profiles());
    active.addAll(List.of(variable("COMPOSE_PROFILES").orElse("").split(" *, *", -1)));
    return active;
  }

  private static boolean isActive(List<String> profiles, Set<String> active) {
    return profiles.isEmpty()
        || active.contains("*")
        || profiles.stream().anyMatch(active::contains);
  }

  /// The services that the caller names, and all that they depend on.
  private Set<String> chosen(Map<String, ComposeNode> services) {
    for (var name : options.services()) {
      if (!services.containsKey(name)) {
        faults.fault(
            ComposeNode.Place.NOWHERE,
            "",
            "there is no service %s%s (the project has %s)"
                .formatted(
                    name, meant(name, services.keySet()), String.join(", ", services.keySet())));
      }
    }
    var chosen = new TreeSet<String>();
    var open = new ArrayDeque<>(options.services());
    while (!open.isEmpty()) {
      var name = open.remove();
      var service = services.get(name);
      if (service != null && chosen.add(name)) {
        open.addAll(service.fields("depends_on").keySet());
        open.addAll(OrderLabels.implied(service).keySet());
      }
    }
    return chosen;
  }
}
