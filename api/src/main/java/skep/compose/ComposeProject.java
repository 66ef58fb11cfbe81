package skep.compose;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeFaults.Fault;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ComposeNode.Scalar;
import skep.compose.ComposeNode.Sequence;
import skep.text.ClosestWord;
import skep.text.Value;

/// One or several compose files as one: variables filled in, checked, every value in its long form,
/// merged, paths absolute, environments complete.
public final class ComposeProject {
  /// Limit of nested `include` and `extends`.
  private static final int DEPTH_MAX = 20;

  private static final List<String> KINDS =
      List.of("services", "networks", "volumes", "secrets", "configs");

  /// Access to files.
  public interface Files {
    /// The bytes of the file; empty when there is none.
    ///
    /// @param path absolute, or `-` for standard input
    /// @throws IllegalArgumentException saying why it cannot be read
    Optional<byte[]> read(String path);
  }

  /// Input of one reading: the files, and what they may refer to.
  ///
  /// @param composeFiles at least one; relative to `directory`, or `-`
  /// @param directory the caller's, absolute
  /// @param environment the caller's variables
  /// @param profiles whose services are wanted beside those without a profile
  public record Source(
      List<String> composeFiles,
      String directory,
      SortedMap<String, String> environment,
      List<String> profiles,
      Files files) {}

  private final Source source;
  private final ComposeFaults faults;
  private Variables known = new Variables(new TreeMap<>());
  private Mapping tree = new Mapping(new LinkedHashMap<>(), ComposeNode.Place.NOWHERE);

  private ComposeProject(Source source, ComposeFaults faults) {
    this.source = source;
    this.faults = faults;
  }

  /// @throws ComposeException with everything that is wrong
  public static ComposeProject read(Source source) throws ComposeException {
    var project = unchecked(source);
    project.faults.check();
    return project;
  }

  /// The project without the values that are wrong, for a caller that looks for further faults.
  static ComposeProject unchecked(Source source) {
    var project = new ComposeProject(source, new ComposeFaults());
    project.read();
    return project;
  }

  Mapping tree() {
    return tree;
  }

  ComposeFaults faults() {
    return faults;
  }

  Files files() {
    return source.files();
  }

  /// A variable of the caller or of `.env`, for secrets and configs that are made of one.
  Optional<String> variable(String name) {
    return known.value(name);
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

  private void read() {
    var first = source.composeFiles().getFirst();
    var directory =
        first.equals("-") ? source.directory() : parent(resolve(source.directory(), first));
    var client = new Variables(source.environment());
    known = client.over(dotEnv(directory + "/.env", client));
    var paths =
        source.composeFiles().stream()
            .map(file -> file.equals("-") ? file : resolve(source.directory(), file))
            .toList();
    tree = merged(paths, directory, known, new ArrayDeque<>());
    tree = wanted(tree, known);
    References.check(tree, faults);
    VolumeLabels.check(tree, faults);
  }

  private SortedMap<String, String> dotEnv(String path, Variables client) {
    return bytes(path, ComposeNode.Place.NOWHERE, "")
        .map(bytes -> EnvFile.read(shown(path), bytes, client, faults))
        .orElseGet(TreeMap::new);
  }

  private Optional<byte[]> bytes(String path, ComposeNode.Place place, String key) {
    try {
      return source.files().read(path);
    } catch (IllegalArgumentException e) {
      faults.fault(place, key, "%s: %s".formatted(shown(path), e.getMessage()));
      return Optional.of(new byte[0]);
    }
  }

  /// A path as the caller would write it.
  private String shown(String path) {
    var prefix = source.directory() + "/";
    return path.equals("-")
        ? "standard input"
        : path.startsWith(prefix) ? path.substring(prefix.length()) : path;
  }

  /// Files that make one project, the later over the earlier.
  ///
  /// @param directory what their paths are relative to
  /// @param within the files that are being read, to find circles
  private Mapping merged(
      List<String> paths, String directory, Variables variables, ArrayDeque<String> within) {
    var merged = new Mapping(new LinkedHashMap<>(), ComposeNode.Place.NOWHERE);
    for (var path : paths) {
      var file = file(path, directory, variables, within);
      if (file.isPresent()) {
        merged = (Mapping) ComposeKeys.FILE.merge(merged, file.get());
      }
    }
    return eachService(merged, (name, service) -> environment(name, service, variables));
  }

  /// One file with what it includes and extends.
  private Optional<Mapping> file(
      String path, String directory, Variables variables, ArrayDeque<String> within) {
    if (within.contains(path) || within.size() > DEPTH_MAX) {
      faults.fault(ComposeNode.Place.NOWHERE, "", shown(path) + " includes or extends itself");
      return Optional.empty();
    }
    Optional<byte[]> bytes;
    try {
      bytes = source.files().read(path);
    } catch (IllegalArgumentException e) {
      faults.fault(ComposeNode.Place.NOWHERE, "", "%s: %s".formatted(shown(path), e.getMessage()));
      return Optional.empty();
    }
    if (bytes.isEmpty()) {
      faults.fault(ComposeNode.Place.NOWHERE, "", shown(path) + ": there is no such file");
      return Optional.empty();
    }
    within.push(path);
    var file =
        ComposeYaml.read(shown(path), bytes.get(), faults)
            .map(read -> variables.fill(read, "", faults))
            .flatMap(filled -> ComposeKeys.FILE.check(filled, "", faults))
            .map(checked -> absolute((Mapping) checked, directory))
            .map(own -> extended(own, directory, variables, within))
            .map(own -> withIncluded(own, directory, within));
    within.pop();
    return file;
  }

  private static Mapping eachService(Mapping file, BiFunction<String, Mapping, Mapping> change) {
    var services = file.mapping("services");
    if (services.isEmpty()) {
      return file;
    }
    var changed = new LinkedHashMap<String, ComposeNode>();
    services
        .get()
        .fields()
        .forEach(
            (name, service) ->
                changed.put(
                    name, service instanceof Mapping known ? change.apply(name, known) : service));
    return file.with(
        "services", new Mapping(changed, services.get().replaced(), services.get().place()));
  }

  // paths

  /// `path`, which is relative to `directory` unless it begins with a slash.
  static String resolve(String directory, String path) {
    if (path.startsWith("/")) {
      return path;
    }
    var parts = new ArrayDeque<String>();
    for (var part : (directory + "/" + path).split("/")) {
      if (part.equals("..")) {
        parts.pollLast();
      } else if (!part.isEmpty() && !part.equals(".")) {
        parts.addLast(part);
      }
    }
    return "/" + String.join("/", parts);
  }

  private static String parent(String path) {
    return path.substring(0, Math.max(path.lastIndexOf('/'), 1)).replaceFirst("(?<=.)/$", "");
  }

  private Mapping absolute(Mapping file, String directory) {
    UnaryOperator<String> resolved = path -> resolve(directory, path);
    var changed = eachService(file, (_, service) -> absolutePaths(service, resolved));
    for (var kind : List.of("secrets", "configs")) {
      var objects = new LinkedHashMap<>(changed.fields(kind));
      objects.replaceAll((_, object) -> changed(object, "file", resolved));
      if (!objects.isEmpty()) {
        changed = changed.with(kind, new Mapping(objects, changed.get(kind).orElseThrow().place()));
      }
    }
    return changed;
  }

  private Mapping absolutePaths(Mapping service, UnaryOperator<String> resolved) {
    var changed = service;
    for (var key : List.of("env_file", "label_file", "volumes")) {
      if (service.get(key).orElse(service) instanceof Sequence(var items, var place)) {
        var absolute =
            items.stream()
                .map(
                    item ->
                        item instanceof Scalar(var path, var at)
                            ? ComposeNode.text(resolved.apply(path.text()), at)
                            : key.equals("volumes")
                                ? bind(item, resolved)
                                : changed(item, "path", resolved))
                .toList();
        changed = changed.with(key, new Sequence(absolute, place));
      }
    }
    if (service.get("security_opt").orElse(service) instanceof Sequence(var items, var place)) {
      var absolute = items.stream().map(item -> profile(item, resolved)).toList();
      changed = changed.with("security_opt", new Sequence(absolute, place));
    }
    return changed;
  }

  /// `seccomp:./profile.json`.
  private static ComposeNode profile(ComposeNode option, UnaryOperator<String> resolved) {
    var text = option.toValue().text();
    return text.matches("seccomp[:=]\\..*")
        ? ComposeNode.text("seccomp=" + resolved.apply(text.substring(8)), option.place())
        : option;
  }

  private ComposeNode bind(ComposeNode volume, UnaryOperator<String> resolved) {
    if (!volume.text("type").equals("bind")) {
      return volume;
    }
    return changed(
        volume,
        "source",
        path ->
            path.startsWith("~")
                ? source.environment().getOrDefault("HOME", "~") + path.substring(1)
                : resolved.apply(path));
  }

  private static ComposeNode changed(ComposeNode node, String key, UnaryOperator<String> change) {
    return node instanceof Mapping mapping && mapping.has(key)
        ? mapping.with(
            key,
            ComposeNode.text(
                change.apply(mapping.text(key)), mapping.get(key).orElseThrow().place()))
        : node;
  }

  // extends and include

  private Mapping extended(
      Mapping file, String directory, Variables variables, ArrayDeque<String> within) {
    return eachService(
        file,
        (name, service) ->
            extended(file, name, service, directory, variables, within, new TreeSet<>()));
  }

  /// `service` over the one that it extends.
  private Mapping extended(
      Mapping file,
      String name,
      Mapping service,
      String directory,
      Variables variables,
      ArrayDeque<String> within,
      Set<String> seen) {
    var extending = service.get("extends");
    if (extending.isEmpty()) {
      return service;
    }
    var place = extending.get().place();
    var path = "services." + name + ".extends";
    var wanted = extending.get().text("service");
    var other = extending.get().text("file");
    if (!seen.add(name)) {
      faults.fault(place, path, "the service extends itself");
      return service.without("extends");
    }
    var base = Optional.of(file);
    if (!other.isEmpty()) {
      var at = resolve(directory, other);
      base = file(at, parent(at), variables, within);
      if (base.isEmpty()) {
        return service.without("extends");
      }
    }
    var found = base.flatMap(known -> Optional.ofNullable(known.fields("services").get(wanted)));
    if (found.isEmpty() || !(found.get() instanceof Mapping known)) {
      var services = base.map(all -> all.fields("services").keySet()).orElseGet(TreeSet::new);
      faults.fault(
          place, path, "there is no service %s".formatted(wanted) + meant(wanted, services));
      return service.without("extends");
    }
    var whole =
        other.isEmpty() ? extended(file, wanted, known, directory, variables, within, seen) : known;
    return (Mapping) ComposeKeys.service().merge(whole, service.without("extends"));
  }

  static String meant(String word, java.util.Collection<String> known) {
    return ClosestWord.of(word, known).map("; did you mean %s?"::formatted).orElse("");
  }

  /// The file with the projects it includes. They have variables and directories of their own.
  private Mapping withIncluded(Mapping file, String directory, ArrayDeque<String> within) {
    var whole = file.without("include");
    for (var include : file.items("include")) {
      var paths =
          (include.get("path").orElse(include) instanceof Sequence several
                  ? several.items()
                  : List.of(include.get("path").orElse(include)))
              .stream().map(path -> resolve(directory, path.toValue().text())).toList();
      if (paths.isEmpty()) {
        continue;
      }
      var home =
          include.has("project_directory")
              ? resolve(directory, include.text("project_directory"))
              : parent(paths.getFirst());
      var variables = new Variables(source.environment());
      var named = include.texts("env_file");
      for (var env : named.isEmpty() ? List.of(home + "/.env") : named) {
        variables = variables.over(dotEnv(resolve(directory, env), variables));
      }
      whole = joined(whole, merged(paths, home, variables, within), include.place());
    }
    return whole;
  }

  private Mapping joined(Mapping file, Mapping included, ComposeNode.Place place) {
    var joined = file;
    for (var kind : KINDS) {
      var all = new LinkedHashMap<>(included.fields(kind));
      for (var own : file.fields(kind).entrySet()) {
        var other = Optional.ofNullable(all.put(own.getKey(), own.getValue()));
        if (other.isPresent() && !other.get().toValue().equals(own.getValue().toValue())) {
          faults.fault(
              own.getValue().place(),
              kind + "." + own.getKey(),
              "an included file has another one of this name at " + other.get().place());
        }
      }
      if (!all.isEmpty()) {
        joined = joined.with(kind, new Mapping(all, place));
      }
    }
    return joined;
  }

  // environments and profiles

  /// The service with the variables and labels of its files, which give way to its own.
  private Mapping environment(String name, Mapping service, Variables variables) {
    var path = "services." + name;
    var values = new LinkedHashMap<String, ComposeNode>();
    for (var file : service.items("env_file")) {
      var at = file instanceof Mapping ? file.text("path") : file.toValue().text();
      var bytes = bytes(at, file.place(), path + ".env_file");
      if (bytes.isEmpty() && !file.text("required").equals("false")) {
        faults.fault(file.place(), path + ".env_file", "there is no file %s".formatted(shown(at)));
      }
      // Only Compose's files can have the long form, and they mean Compose's rules by it.
      boolean isRaw = !(file instanceof Mapping) || file.text("format").equals("raw");
      bytes
          .map(
              read ->
                  isRaw
                      ? EnvFile.raw(shown(at), read, variables, faults)
                      : EnvFile.read(shown(at), read, variables, faults))
          .ifPresent(read -> put(values, read, file.place()));
    }
    service
        .fields("environment")
        .forEach(
            (key, value) ->
                values.put(
                    key,
                    value.isNull()
                        ? variables
                            .value(key)
                            .map(set -> (ComposeNode) ComposeNode.text(set, value.place()))
                            .orElse(value)
                        : value));
    var labels = new LinkedHashMap<String, ComposeNode>();
    for (var file : service.items("label_file")) {
      var at = file.toValue().text();
      bytes(at, file.place(), path + ".label_file")
          .ifPresentOrElse(
              read -> put(labels, EnvFile.read(shown(at), read, variables, faults), file.place()),
              () ->
                  faults.fault(
                      file.place(), path + ".label_file", "there is no file " + shown(at)));
    }
    labels.putAll(service.fields("labels"));
    return with(
        with(service.without("env_file").without("label_file"), "environment", values),
        "labels",
        labels);
  }

  private static void put(
      Map<String, ComposeNode> values, SortedMap<String, String> read, ComposeNode.Place place) {
    read.forEach((name, value) -> values.put(name, ComposeNode.text(value, place)));
  }

  private static Mapping with(Mapping service, String key, Map<String, ComposeNode> fields) {
    return fields.isEmpty()
        ? service.without(key)
        : service.with(
            key,
            new Mapping(fields, service.get(key).map(ComposeNode::place).orElse(service.place())));
  }

  /// The file without services whose profiles are not active.
  private Mapping wanted(Mapping file, Variables variables) {
    var asked = new TreeSet<>(source.profiles());
    asked.addAll(List.of(variables.value("COMPOSE_PROFILES").orElse("").split(",", -1)));
    var services = file.mapping("services");
    if (services.isEmpty()) {
      return file;
    }
    var kept = new ArrayList<String>();
    var left = services.get();
    for (var service : services.get().fields().entrySet()) {
      var profiles = service.getValue().texts("profiles");
      if (profiles.isEmpty()
          || asked.contains("*")
          || profiles.stream().anyMatch(asked::contains)) {
        kept.add(service.getKey());
      } else {
        left = left.without(service.getKey());
      }
    }
    if (kept.isEmpty()) {
      faults.fault(
          services.get().place(),
          "services",
          services.get().fields().isEmpty()
              ? "there is no service"
              : "no service is left: choose a profile");
    }
    return file.with("services", left);
  }
}
