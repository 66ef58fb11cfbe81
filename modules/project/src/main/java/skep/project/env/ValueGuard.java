package skep.project.env;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.common.Danger;
import skep.common.PlanContext;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.GivenValue;
import skep.compose.KeptValues;
import skep.compose.LocalValues;
import skep.compose.ProjectInputs;
import skep.compose.ProjectOptions;
import skep.compose.VariableUses;
import skep.health.SafeText;
import skep.project.env.DeployedProject.DeployedPart;

/// Prevents `up` from changing a value of the running release by omission or by accident. An
/// instance serves one plan for one stack.
///
/// - A value from an `--env-file` or an untracked file is kept if this run lacks that source.
/// - The user chooses if a value came from the environment and is not set now, if the environment
///   newly overrides a stored variable, or if another checkout's untracked file has another value.
/// - A checkout that has deployed a value may change or delete its line; see [ValueNotes].
public final class ValueGuard {
  /// What the user says about values. The lists have names as `env ls` shows them.
  ///
  /// @param compares false if only stored variables are protected, because a restore compares the
  ///   other values itself, or because Compose's own rules apply
  /// @param builds whether the run builds the images
  public record ValueOptions(
      List<String> kept, List<String> changed, boolean compares, boolean builds, boolean isDry) {}

  /// A question about one or more values.
  ///
  /// @param finding with `%s` for their names
  /// @param change the answer that gives up the running values
  private record Conflict(String finding, String change) {}

  private final PlanContext context;
  private final ValueOptions options;
  private final ValueComparison comparison;
  private final List<DeployedPart> parts;
  private final ValueNotes notes;
  private final VariableUses uses;
  private final LocalValues local;
  private final SortedMap<String, String> stored;

  /// The values that the running services have from outside the swarm, by key.
  private final Map<String, GivenValue> running = new TreeMap<>();

  private final SortedMap<String, Optional<GivenValue>> kept = new TreeMap<>();
  private final Map<Conflict, List<String>> conflicts = new LinkedHashMap<>();

  /// Decides which values are kept, and makes all later readings of `project` use them.
  ///
  /// @param checkout identifies the project's directory and this machine
  /// @throws UserError with exit code 9 if a choice is missing
  public ValueGuard(
      PlanContext context,
      SwarmVariables variables,
      ProjectOptions project,
      String checkout,
      ValueOptions options)
      throws ComposeException {
    var stack = ComposeApp.name(project);
    variables.keep(stack, KeptValues.NONE, Map.of());
    this.context = context;
    this.options = options;
    this.comparison = new ValueComparison(ComposeApp.directory(project).orElse("/"));
    this.parts = DeployedProject.parts(context, stack);
    this.notes = new ValueNotes(context, parts, checkout, comparison);
    this.uses = VariableUses.leniently(project);
    this.local = uses.local();
    this.stored = uses.stored();
    for (var part : parts) {
      var values = part.values();
      values.keySet().removeIf(key -> part.isSuperseded(key, stored));
      values.forEach(running::putIfAbsent);
    }
    var keys = new TreeSet<>(running.keySet());
    keys.addAll(local.values().keySet());
    keys.removeIf(key -> options.changed().contains(KeptValues.nameOf(key)));
    keys.forEach(this::compare);
    conflicts.forEach(this::settle);
    checkBuildArguments();
    var authors = new TreeMap<String, String>();
    notes.running().forEach((key, note) -> authors.put(key, note.author()));
    authors.entrySet().removeIf(it -> it.getValue().isEmpty() || !kept.containsKey(it.getKey()));
    variables.keep(stack, new KeptValues(kept), authors);
  }

  private void compare(String key) {
    var own = local.values().get(key);
    var old = running.get(key);
    var storedValue = stored.get(KeptValues.nameOf(key));
    if (old != null && (own == null ? old.value().equals(storedValue) : own.isSameAs(old))) {
      return;
    }
    if (options.compares()
        && old != null
        && own != null
        && own.value().isEmpty()
        && !isOmitted(key, old.file())
        && (own.file().isEmpty()
            || !(notes.isOwnCheckout(key) || comparison.isTracked(own.file())))) {
      // A CI system passes a secret that it lacks as an empty value.
      ask(key, "this run has an empty value for %s, unlike the running release", "change");
    } else if (own != null && own.file().isEmpty()) {
      if (storedValue != null && (old == null || !old.file().isEmpty())) {
        ask(key, "the environment overrides the stored value of %s", "change");
      }
    } else if (!options.compares()) {
      return;
    } else if (old != null && isOmitted(key, old.file())) {
      if (old.file().isEmpty() && !wasKept(key)) {
        // One such variable may be a secret, and another one a setting for a single release.
        ask(
            key,
            "the running release took %s from the environment, and it is not set now"
                .formatted(literal(key)),
            "drop");
      } else {
        kept.put(key, Optional.of(old));
      }
    } else if (own != null
        && old != null
        && comparison.differs(own, old)
        && isForeign(key, own.file())) {
      ask(
          key,
          literal(own.file())
              + " of this checkout has other values than the running release for %s",
          "change");
    } else if (own != null
        && old == null
        && storedValue == null
        && isForeign(key, own.file())
        && !ownsFile(key, own.file())
        && parts.stream().anyMatch(it -> it.needs(key))) {
      ask(
          key,
          literal(own.file()) + " of this checkout sets %s, which the running release leaves unset",
          "change");
    }
  }

  /// Whether this run holds all running values of the file, and nobody has declined its line `key`.
  private boolean ownsFile(String key, String file) {
    var keys =
        running.entrySet().stream()
            .filter(it -> it.getValue().file().equals(file))
            .map(Map.Entry::getKey)
            .toList();
    return !keys.isEmpty() && keys.stream().allMatch(notes::isHolder) && !wasKept(key);
  }

  private boolean wasKept(String key) {
    return parts.stream().anyMatch(it -> it.inputs().kept().all().containsKey(key));
  }

  private static String literal(String text) {
    return SafeText.line(text).replace("%", "%%");
  }

  /// Whether this run lacks the source from which the running release has a value. A line that a
  /// holder or a commit has deleted is no omission, but a pipeline's empty file is one.
  private boolean isOmitted(String key, String file) {
    var own = local.values().get(key);
    if (own != null
        && (own.file().isEmpty()
            || own.file().equals(file)
            || local.namedFiles().contains(own.file()))) {
      return false;
    }
    boolean isDeleted =
        local.files().contains(file)
            && !local.values().containsKey(file + ":" + key)
            && (notes.isOwnCheckout(key)
                || comparison.isTracked(file)
                || (notes.isHolder(key)
                    && local.values().values().stream().anyMatch(it -> it.file().equals(file))));
    return notes.running().containsKey(key) && !isDeleted;
  }

  /// See [ValueNotes#isForeign].
  public boolean isForeign(String key, String file) {
    return options.compares() && notes.isForeign(key, file);
  }

  private void ask(String key, String finding, String change) {
    if (options.kept().contains(KeptValues.nameOf(key))) {
      keep(key);
    } else if (uses.isNeeded(key, _ -> true)) {
      conflicts.computeIfAbsent(new Conflict(finding, change), _ -> new ArrayList<>()).add(key);
    }
  }

  private void keep(String key) {
    var value = Optional.ofNullable(stored.get(key)).map(it -> new GivenValue(it, ""));
    kept.put(key, Optional.ofNullable(running.get(key)).or(() -> value));
  }

  /// A script learns the flags for all conflicts at once.
  private void settle(Conflict conflict, List<String> keys) {
    var open = context.canAsk() || options.isDry() ? Map.of(conflict, keys) : conflicts;
    var finding =
        open.entrySet().stream()
            .map(it -> it.getKey().finding().formatted(String.join(", ", names(it.getValue()))))
            .collect(joining("; "));
    var all = open.values().stream().flatMap(List::stream).toList();
    var hint =
        "to keep what the swarm has, add `%s`; to take what this run has, add `%s`"
            .formatted(flags("--keep-value", all), flags("--change-value", all));
    if (new Danger(finding, hint)
        .choose(context, options.isDry(), "keep", conflict.change())
        .equals("keep")) {
      keys.forEach(this::keep);
    }
  }

  private static List<String> names(Collection<String> keys) {
    return keys.stream()
        .map(key -> SafeText.line(KeptValues.nameOf(key)))
        .distinct()
        .sorted()
        .toList();
  }

  private static String flags(String flag, List<String> keys) {
    return names(keys).stream()
        .map(name -> flag + " " + ShellWords.quoted(name))
        .collect(joining(" "));
  }

  /// The swarm does not store the values that only builds use, so it cannot keep them.
  private void checkBuildArguments() {
    var omitted = new ArrayList<String>();
    notes
        .running()
        .forEach((key, note) -> {
          if (options.builds() && note.buildFile().isPresent()) {
            notes.forget(key);
            if (options.compares()
                && isBuildArgument(uses, key)
                && !stored.containsKey(key)
                && !options.changed().contains(key)
                && isOmitted(key, note.buildFile().get())) {
              omitted.add(key);
            }
          }
        });
    if (!omitted.isEmpty()) {
      var finding =
          "the running images were built with %s from a source that this run lacks"
              .formatted(String.join(", ", omitted));
      var hint =
          "set that in the environment, or store it with `skep env set`; to build without it, add `%s`"
              .formatted(flags("--change-value", omitted));
      new Danger(finding, hint).confirm(context, options.isDry(), false, "Build without it?");
    }
  }

  private static boolean isBuildArgument(VariableUses uses, String key) {
    return uses.of(key).stream().anyMatch(use -> use.field().contains(".build.args."));
  }

  /// Says which values are kept, and notes who supplies the others.
  ///
  /// @param app the project, read after this guard was created
  public void report(ComposeApp app) {
    var variables = app.variables();
    var used = kept.keySet().stream().filter(key -> variables.isNeeded(key, _ -> true)).toList();
    variables
        .local()
        .values()
        .forEach((key, value) -> {
          boolean isNeeded = variables.isNeeded(key, _ -> true);
          if (kept.containsKey(key)) {
            notes.keep(key);
          } else if ((isNeeded || (options.builds() && isBuildArgument(variables, key)))
              && notes.needsNote(local, value)) {
            var old = running.get(key);
            notes.supply(
                key,
                isNeeded && (old == null || !old.isSameAs(value)),
                Optional.of(value.file()).filter(_ -> !isNeeded));
          }
        });
    if (used.isEmpty()) {
      notes.supply(ValueNotes.RELEASE, false, Optional.empty());
    } else {
      context.warn(
          "note: %s keeps the swarm's value of %s; see `skep env ls`"
              .formatted(app.name(), String.join(", ", names(used))));
    }
    for (var name : Stream.concat(options.kept().stream(), options.changed().stream()).toList()) {
      if (variables.of(name).isEmpty() && !variables.isNeeded(name, _ -> true)) {
        context.warn(
            "note: these services do not use %s, so its flag has no effect"
                .formatted(SafeText.line(name)));
      }
    }
  }

  /// Notes that this run deploys a mounted file, or the file of a secret or config.
  ///
  /// @param key such as `secret NAME`
  public void supplyFile(String key, String file, boolean isChanged) {
    if (comparison.isTracked(file)) {
      notes.forget(key);
    } else {
      notes.supply(key, isChanged, Optional.empty());
    }
  }

  /// The parts of the running release, the newest first.
  public List<DeployedPart> parts() {
    return parts;
  }

  /// Returns the source that the deployment stores.
  public ProjectInputs source(ComposeApp app) {
    return app.inputs().withNotes(notes.toValue());
  }
}
