package skep.project.restore;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import skep.base.text.ShellWords;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.SpecUpdate;
import skep.common.StacksApi;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.GivenValue;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.health.SafeText;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.ProjectSource;
import skep.model.StoredFile.FileSpec;
import skep.project.env.DeployedProject;
import skep.project.env.SwarmVariables;
import skep.project.env.ValueComparison;
import skep.project.restore.ProjectRestore.RestoreOptions;
import skep.project.restore.SavedValues.SavedVariable;
import skep.project.stack.SpecJson;
import skep.project.stack.StackWrite;
import skep.protocol.ProjectChange;
import skep.protocol.model.ProjectSecrets;
import skep.text.JsonText;
import skep.text.Value;

/// Restores variables, secrets and configs for [ProjectRestore]. It stores the values that neither
/// the swarm nor this machine has, and writes no file. Its messages never contain a value. An
/// instance serves one run.
final class ValueRestore {
  private final ProjectContext context;
  private final RestoreOptions options;
  private final SwarmVariables variables;
  private final String stack;
  private final SortedMap<String, GivenValue> local;
  private final ValueComparison comparison;

  private final String swarm;

  /// The stored sources of the project, or none if the project is not deployed.
  private final List<ProjectSource> sources;

  /// The values that the running services were deployed with, if the project is deployed.
  private final Optional<SavedValues> running;

  /// The base64 data of this machine's secrets and configs, by keys such as `secret NAME`.
  private final SortedMap<String, GivenValue> localFiles = new TreeMap<>();

  ValueRestore(
      ProjectContext context,
      RestoreOptions options,
      SwarmVariables variables,
      ProjectOptions project,
      String stack) {
    this.context = context;
    this.options = options;
    this.variables = variables;
    this.stack = stack;
    this.local = GivenValue.all(project);
    this.comparison = new ValueComparison(ComposeApp.directory(project).orElse("/"));
    boolean isDeployed = !context.get(ServicesApi.ofStack(stack)).isEmpty();
    this.running = isDeployed ? Optional.of(new SavedValues(stack)) : Optional.empty();

    this.sources = isDeployed ? context.get(StacksApi.sources(stack)) : List.of();
    running.ifPresent(it -> it.add(sources));
    this.swarm = context.get(ManagersApi.swarm()).id();
  }

  /// Whether this swarm made the snapshot after `changedAt`, when its own value last changed. The
  /// two values then differ only if the swarm's state was restored from an older backup. In that
  /// case the snapshot's value is the one that fits the data.
  private boolean isNewer(SavedValues saved, Instant changedAt) {
    return saved
        .snapshot
        .filter(it -> it.swarm().equals(swarm) && it.takenAt().isAfter(changedAt))
        .isPresent();
  }

  /// Notes the files of secrets and configs that this machine has.
  void readFiles(ComposeApp app) {
    localFiles.putAll(ValueComparison.filesOf(app));
  }

  /// Returns the options without the skipped names that refer to a local variable or file, so that
  /// only volumes remain.
  RestoreOptions ofVolumes() {
    var skipped = new ArrayList<>(options.skipped());
    skipped.removeAll(local.keySet());
    localFiles.values().forEach(it -> skipped.removeIf(it.file()::equals));
    return options.withSkipped(skipped);
  }

  /// The variables to store, with their authors, and all secrets and configs of `saved`.
  ProjectSecrets missing(SavedValues saved) {
    var values = new TreeMap<String, String>();
    var authors = new TreeMap<String, String>();
    var stored = variables.stored(stack).values();
    for (var each : candidates(saved).entrySet()) {
      boolean isStored = each.getValue().isStored() || stored.containsKey(each.getKey());
      if (isStored || isMissing(each.getKey(), each.getValue().given())) {
        values.put(each.getKey(), each.getValue().given().value());
        authors.put(each.getKey(), each.getValue().author());
      }
    }
    authors.values().removeIf(String::isEmpty);
    var secrets = List.copyOf(saved.secrets.values());
    var configs = List.copyOf(saved.configs.values());
    return new ProjectSecrets(stack, secrets, configs, values, saved.keptAs, authors, List.of());
  }

  /// Returns the saved variables, except those for which the swarm's value, a file tracked by git
  /// or `--restore-skip` takes precedence.
  private SortedMap<String, SavedVariable> candidates(SavedValues saved) {
    var skipped = options.skipped();
    boolean isStale =
        !sources.isEmpty() && sources.stream().allMatch(it -> isNewer(saved, it.updatedAt()));
    var found = new TreeMap<>(running.filter(_ -> !isStale).orElse(saved).variables);
    var stored = variables.stored(stack);
    for (var own : stored.values().entrySet()) {
      var other = found.get(own.getKey());
      if (other != null
          && (!isNewer(saved, stored.updatedAt())
              || other.given().value().equals(own.getValue()))) {
        found.remove(own.getKey());
      }
    }
    found.values().removeIf(variable -> comparison.isTracked(variable.given().file()));
    found.entrySet().removeIf(it -> !it.getValue().isStored() && skipped.contains(it.getKey()));
    return found;
  }

  /// Whether this machine lacks the variable. A value in a file that git tracks is only a default,
  /// and does not count. Nor does an environment variable replace a saved line of `.env`, because
  /// services may load that whole file.
  private boolean isMissing(String name, GivenValue saved) {
    var own = local.get(name);
    return own == null
        || comparison.isTracked(own.file())
        || (own.file().isEmpty() && !saved.file().isEmpty());
  }

  /// The values that a restore would take, by their names for people.
  SortedMap<String, Object> relevant(SavedValues saved, StackSpecs specs) {
    var values = new TreeMap<String, Object>();
    for (var kind : StoredNames.values()) {
      var files = new TreeMap<>(kind.in(saved));
      files.keySet().retainAll(kind.missing(context, specs));
      files.forEach((name, file) -> values.put(kind.word + " " + name, file));
    }
    missing(saved).variables().forEach((name, value) -> values.put("variable " + name, value));
    return values;
  }

  /// Stores the missing values. A conflict or a value without a backup is reported before anything
  /// is stored.
  ///
  /// @return whether anything was missing
  boolean restore(SavedValues saved, StackSpecs specs, Consumer<StackWrite> executor) {
    requireSame(saved);
    var secrets = among(saved, StoredNames.SECRETS, specs);
    var configs = among(saved, StoredNames.CONFIGS, specs);
    var missing = missing(saved);
    var values = missing.variables();
    if (!values.isEmpty()) {
      if (!options.isDry()) {
        var project = DeployedProject.read(context, stack);
        var read = Optional.of(project.variables().version());
        var change =
            new ProjectChange(
                read, project.versions(), values, List.of(), List.of(), missing.authors());
        executor.accept(new StackWrite(stack, Value.noFields()).with(change));
      }
      say("the variables " + SafeText.line(String.join(", ", values.keySet())));
    }
    secrets.forEach(file -> create(StoredNames.SECRETS, file));
    configs.forEach(file -> create(StoredNames.CONFIGS, file));
    boolean hasUpdated = updateStaleFiles(saved, specs, StoredNames.SECRETS);
    hasUpdated |= updateStaleFiles(saved, specs, StoredNames.CONFIGS);
    if (!options.isDry()) {
      variables.assumeNothing();
    }
    return !values.isEmpty() || !secrets.isEmpty() || !configs.isEmpty() || hasUpdated;
  }

  /// Updates the secrets or configs that are older than the saved ones, and returns whether any has
  /// changed. Only the leader can compare their data, so each one is first sent as a preview.
  private boolean updateStaleFiles(SavedValues saved, StackSpecs specs, StoredNames kind) {
    var collection = kind.word + "s";
    boolean hasChanged = false;
    for (var own : context.get(kind.api().list().json()).items()) {
      var file = kind.in(saved).get(own.at("Spec.Name").text());
      if (file == null
          || kind.inFiles(specs).containsKey(file.name())
          || !isNewer(saved, Instant.parse(own.get("UpdatedAt").text()))) {
        continue;
      }
      var spec = own.get("Spec").with("Data", file.data());
      var document = Value.noFields().with(collection, new Value.Fields(Map.of(file.name(), spec)));
      if (!new StackWrite(stack, document).preview(context).changes().isEmpty()) {
        if (!options.isDry()) {
          SpecUpdate.ofFile(kind.api(), own).rolling(true).send(context, spec);
        }
        say(kind.word + " " + file.name());
        hasChanged = true;
      }
    }
    return hasChanged;
  }

  /// Stores the secrets and configs that the Compose files define and the swarm lacks. The
  /// containers that load dumps may need them.
  void provideFiles(StackSpecs specs, Consumer<StackWrite> executor) {
    for (var kind : StoredNames.values()) {
      var defined = new TreeMap<>(kind.inFiles(specs));
      kind.inSwarm(context).forEach(defined::remove);
      if (!defined.isEmpty() && !options.isDry()) {
        var document = Value.noFields().with(kind.word + "s", new Value.Fields(defined));
        executor.accept(new StackWrite(stack, document));
      }
    }
  }

  private void requireSame(SavedValues saved) {
    var given = candidates(saved);
    given.values().removeIf(SavedVariable::isStored);
    given
        .entrySet()
        .removeIf(it -> !comparison.differs(local.get(it.getKey()), it.getValue().given()));
    var names = new TreeSet<>(given.keySet());
    for (var kind : StoredNames.values()) {
      for (var file : kind.in(saved).values()) {
        var own = localFiles.get(kind.word + " " + file.name());
        if (own != null
            && comparison.differs(own, new GivenValue(file.data(), ""))
            && !options.skipped().contains(own.file())) {
          names.add(own.file());
        }
      }
    }
    if (!names.isEmpty()) {
      var words = names.stream().map(name -> ShellWords.quoted(SafeText.line(name))).toList();
      throw new UserError(
          Exit.CONFLICT,
          "this machine's values differ from the saved ones; nothing was restored or started: "
              + String.join(", ", words),
          "delete the line or file, or unset the variable, to take the saved value; to keep this machine's, add --restore-skip "
              + String.join(" --restore-skip ", words));
    }
  }

  private List<FileSpec> among(SavedValues saved, StoredNames kind, StackSpecs specs) {
    var missing = kind.missing(context, specs);
    var found = kind.in(saved).values().stream().filter(it -> missing.remove(it.name())).toList();
    if (!missing.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          "the backups have no %s %s; nothing was restored or started"
              .formatted(kind.word, String.join(", ", missing)),
          "run " + kind.howToCreate(missing));
    }
    return found;
  }

  private void create(StoredNames kind, FileSpec file) {
    if (!options.isDry()) {
      var spec = JsonText.read(ModelJson.write(file));
      boolean isOwn = stack.equals(file.labels().get(ClusterObject.STACK_LABEL));
      spec = isOwn ? SpecJson.withLabel(spec, ComposeLabels.RESTORED, "true") : spec;
      context.send(kind.api().create(spec));
    }
    say(kind.word + " " + file.name());
  }

  private void say(String what) {
    context.line((options.isDry() ? "would restore " : "restored ") + what);
  }
}
