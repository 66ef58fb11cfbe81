package skep.compose;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import skep.compose.ComposeNode.Mapping;
import skep.compose.VariableUse.VariableEffect;
import skep.model.ComposeLabels;
import skep.model.ProjectVariables;
import skep.spec.ProjectBackup;

/// Which fields of a project's chosen services depend on which variables, and which of these have
/// their values from the swarm. Immutable.
public final class VariableUses {
  /// Fields whose values plans never show, or that every list of services shows.
  private static final Pattern UNMARKED =
      Pattern.compile(
          "(?:secrets|configs|volumes|networks)\\..*"
              + "|services\\.[^.]+\\.(?:environment|image|ports|scale|deploy\\.replicas)(?:\\..*)?");

  private final List<VariableUse> uses = new ArrayList<>();

  /// Keys in the files, by name in the swarm.
  private final SortedMap<String, String> takingAll = new TreeMap<>();

  private final SortedMap<String, String> values = new TreeMap<>();
  private final SortedMap<String, String> stored = new TreeMap<>();
  private final SortedSet<String> overridden = new TreeSet<>();

  private final LocalValues local;
  private final KeptValues kept;

  /// The services that read each `env_file`, by its path from the project's directory.
  private final SortedMap<String, List<String>> readers = new TreeMap<>();

  /// Reads a project for which variables or files may be missing.
  public static VariableUses leniently(ProjectOptions options) {
    return new VariableUses(ComposeProject.open(options, Dialect.COMPOSE, _ -> true));
  }

  VariableUses(ComposeProject project) {
    var log = project.log();
    local = LocalValues.of(project);
    kept = project.location().kept();
    values.putAll(project.location().variables().values());
    stored.putAll(project.location().stored());
    overridden.addAll(log.overridden);
    project.tree().fields("services").forEach((key, service) -> add(project, key, service));
    overridden.removeIf(name -> of(name).isEmpty());
  }

  private void add(ComposeProject project, String key, ComposeNode service) {
    var log = project.log();
    var name = StackSpecs.serviceName(project.location().name(), key);
    if (log.takingAll.contains(key)) {
      takingAll.put(name, key);
    }
    for (var path : log.serviceFiles.getOrDefault(key, new TreeSet<>())) {
      readers
          .computeIfAbsent(
              ComposePaths.portable(project.location().directory(), path), _ -> new ArrayList<>())
          .add(name);
    }
    log.ofService(key)
        .forEach((field, names) ->
            add(names, name, "services." + key + "." + field, VariableEffect.of(field)));
    for (var kind : List.of("include.", "networks.", "volumes.", PageFiles.KEY + ".")) {
      log.under(kind).forEach((field, names) -> add(names, name, field, VariableEffect.LAYOUT));
    }
    log.under(ProjectBackup.KEY + ".")
        .forEach((field, names) -> add(names, name, field, VariableEffect.RUNTIME));
    for (var kind : List.of("secrets", "configs")) {
      service
          .items(kind)
          .forEach(use -> addFile(log, name, kind + "." + use.text("source"), false));
    }
    BackupRules.credentials(project.tree())
        .forEach(secret -> addFile(log, name, "secrets." + secret, false));
    service.get("build").stream()
        .flatMap(build -> build.items("secrets").stream())
        .forEach(use -> addFile(log, name, "secrets." + use.text("source"), true));
  }

  /// @param object the path of a secret or config
  private void addFile(VariableLog log, String service, String object, boolean isOfBuild) {
    log.under(object + ".")
        .forEach((field, names) -> {
          boolean isData = field.endsWith(".environment") || field.endsWith(".content");
          var effect = isData ? VariableEffect.RUNTIME : VariableEffect.LAYOUT;
          add(names, service, field, isOfBuild ? VariableEffect.BUILD : effect);
        });
  }

  private void add(SortedSet<String> names, String service, String field, VariableEffect effect) {
    names.forEach(name -> uses.add(new VariableUse(name, service, field, effect)));
  }

  /// The fields that a variable of this name would shape, if the swarm stored it.
  public List<VariableUse> of(String variable) {
    var found =
        new ArrayList<>(uses.stream().filter(it -> it.variable().equals(variable)).toList());
    if (ProjectVariables.isScoped(variable)) {
      return found;
    }
    takingAll.forEach((name, key) ->
        found.add(
            new VariableUse(
                variable,
                name,
                "services." + key + ".environment." + variable,
                VariableEffect.RUNTIME)));
    return found;
  }

  /// The stored variables that the project was read with.
  public SortedMap<String, String> stored() {
    return new TreeMap<>(stored);
  }

  public LocalValues local() {
    return local;
  }

  /// Whether one of the services needs the value with this key of [KeptValues] once its image
  /// exists.
  public boolean isNeeded(String key, Predicate<String> services) {
    return ProjectVariables.isScoped(key)
        ? readers.getOrDefault(key.substring(0, key.lastIndexOf(':')), List.of()).stream()
            .anyMatch(services)
        : uses.stream()
            .anyMatch(it ->
                it.variable().equals(key)
                    && it.effect() != VariableEffect.BUILD
                    && services.test(it.service()));
  }

  /// The fields that kept values may have shaped.
  public List<VariableUse> shapedByKept() {
    return uses.stream().filter(use -> kept.all().containsKey(use.variable())).toList();
  }

  /// Whether the service has `.env` as an `env_file`, and so gets every stored variable.
  public boolean takesAll(String service) {
    return takingAll.containsKey(service);
  }

  /// The fields that values from the swarm may have shaped, also through values of `.env`.
  public List<VariableUse> shapedByStored() {
    var shadowed = shadowed();
    return stored.keySet().stream()
        .flatMap(name ->
            of(name).stream().filter(use -> !shadowed.contains(name) || !uses.contains(use)))
        .toList();
  }

  /// The stored variables that the files use, and to which `.env` gives another value.
  public SortedSet<String> overridden() {
    return new TreeSet<>(overridden);
  }

  /// The stored variables that the files use with a value of the environment or an `--env-file`.
  public SortedSet<String> shadowed() {
    var names = new TreeSet<String>();
    uses.forEach(use -> names.add(use.variable()));
    names.removeAll(kept.all().keySet());
    names.removeIf(name -> !stored.containsKey(name) || stored.get(name).equals(values.get(name)));
    return names;
  }

  /// The value that the Compose files got.
  public Optional<String> value(String variable) {
    return Optional.ofNullable(values.get(variable));
  }

  /// The variables that the chosen services need once their images exist.
  SortedSet<String> ofDeployment() {
    var names = new TreeSet<>(takingAll.isEmpty() ? List.<String>of() : stored.keySet());
    uses.stream()
        .filter(use -> use.effect() != VariableEffect.BUILD)
        .forEach(use -> names.add(use.variable()));
    return names;
  }

  /// Gives [ComposeLabels#HIDES_TEXTS] to the services with a stored value in a command, a label or
  /// a similar text.
  Mapping marked(String project, Mapping file) {
    var marked = new TreeSet<String>();
    shapedByStored().stream()
        .filter(use -> use.effect() != VariableEffect.BUILD)
        .filter(use -> !UNMARKED.matcher(use.field()).matches())
        .forEach(use -> marked.add(use.service()));
    return ComposeProject.eachService(
        file,
        (key, service) -> {
          if (!marked.contains(StackSpecs.serviceName(project, key))) {
            return service;
          }
          var deploy = service.mapping("deploy").orElseThrow();
          var labels = new LinkedHashMap<>(deploy.fields("labels"));
          labels.put(ComposeLabels.HIDES_TEXTS, ComposeNode.text("true", service.place()));
          return service.with("deploy", deploy.with("labels", new Mapping(labels, deploy.place())));
        });
  }
}
