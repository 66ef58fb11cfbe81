package skep.project.up;

import static java.util.stream.Collectors.joining;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.common.Danger;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.Question;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeProject;
import skep.compose.GivenValue;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.project.env.ValueComparison;
import skep.project.env.ValueGuard;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;
import skep.text.Value;

/// Settles which secrets and configs get the data of their files, although a command or another
/// checkout has set theirs. Only the leader can compare the data, so its preview names those that
/// need a choice. An instance serves one planner.
final class KeptData {
  private final PlanContext context;
  private final UpOptions options;
  private final SortedSet<String> usedFiles;
  private final SortedSet<String> stored;
  private final ValueGuard values;

  /// The files of this checkout, by keys such as `secret NAME`.
  private final SortedMap<String, GivenValue> files;

  /// The keys of those files that this run leaves out.
  private final SortedSet<String> declined = new TreeSet<>();

  /// @throws UserError if the flags name something that the project lacks, or contradict each other
  KeptData(
      PlanContext context,
      UpOptions options,
      ProjectOptions project,
      ComposeApp app,
      ValueGuard values) {
    var specs = app.specs();
    this.values = values;
    this.files = ValueComparison.filesOf(app);
    this.context = context;
    this.options = options;
    this.usedFiles = resolve(options.choices().files(), project, specs);
    this.stored = resolve(options.choices().stored(), project, specs);
    if (!Collections.disjoint(usedFiles, stored)) {
      throw UserError.usage(
          "--use-file and --use-stored name the same secret or config", "use one of them");
    }
  }

  /// Returns the swarm's names for the given keys or names.
  private static SortedSet<String> resolve(
      List<String> given, ProjectOptions project, StackSpecs specs) {
    var known = new TreeSet<>(specs.secrets().keySet());
    known.addAll(specs.configs().keySet());
    var names = new TreeSet<String>();
    for (var word : given) {
      var file = ComposeProject.merged(project);
      var found = new TreeSet<>(List.of(word, specs.stack() + "_" + word));
      for (var kind : List.of("secrets", "configs")) {
        found.add(file.get(kind).fields().getOrDefault(word, Value.nothing()).get("name").text());
      }
      found.retainAll(known);
      if (found.isEmpty()) {
        throw new UserError(
            Exit.NOT_FOUND,
            "the files have no data for a secret or config named " + word,
            known.isEmpty() ? "leave out the flag" : "they have " + String.join(", ", known));
      }
      names.addAll(found.contains(word) ? List.of(word) : found);
    }
    return names;
  }

  /// The names of the secrets and configs whose files win, as far as that is settled.
  SortedSet<String> usedFiles() {
    return usedFiles;
  }

  /// Gets a choice for each edited file, and returns the preview that follows from the choices.
  /// `--yes` makes no such choice, because either data may be the one that must not be lost.
  ///
  /// @param preview asks the leader, with the current [#usedFiles]
  /// @throws UserError with exit code 9 if a choice is missing and nobody can be asked
  StackChanges settle(Supplier<StackChanges> preview) {
    var changes = preview.get();
    var edited =
        changes.changes().stream()
            .filter(
                row -> !options.isCompose() && row.details().contains(StackChange.FILE_IS_EDITED))
            .toList();
    var foreign = changes.changes().stream().filter(this::isForeign).toList();
    boolean hasChosen =
        usedFiles.addAll(
            chosen(
                edited,
                "a command has set the data of %s, and the file has changed since the last deployment"));
    usedFiles.addAll(
        chosen(foreign, "this checkout has other data for %s than the checkout that deployed it"));
    for (var row : foreign) {
      if (!usedFiles.contains(row.name())) {
        hasChosen |= declined.add(shown(row));
        context.warn("note: %s keeps the swarm's data".formatted(shown(row)));
      }
    }
    var settled = hasChosen ? preview.get() : changes;
    files.forEach((key, file) -> {
      var row = settled.changes().stream().filter(it -> shown(it).equals(key)).findFirst();
      if (!declined.contains(key) && row.filter(StackChange::keepsData).isEmpty()) {
        values.supplyFile(key, file.file(), row.filter(KeptData::replacesData).isPresent());
      }
    });
    return settled;
  }

  private boolean isForeign(StackChange row) {
    var file = files.get(shown(row));
    return file != null
        && replacesData(row)
        && !usedFiles.contains(row.name())
        && values.isForeign(shown(row), file.file());
  }

  static boolean replacesData(StackChange row) {
    return row.details().contains("data");
  }

  /// Returns the names of the rows whose files the user chooses.
  private List<String> chosen(List<StackChange> rows, String finding) {
    var open = rows.stream().filter(row -> !stored.contains(row.name())).toList();
    var hint =
        "add `%s` to deploy the file, or `%s` to keep the swarm's data"
            .formatted(flags("--use-file", open), flags("--use-stored", open));
    var danger =
        new Danger(
            finding.formatted(open.stream().map(KeptData::shown).collect(joining(", "))), hint);
    if (open.isEmpty() || !danger.report(context, options.isDry())) {
      return List.of();
    }

    return open.stream()
        .filter(row ->
            context.answer(
                new Question.Confirm(
                    finding,
                    "Use the file for %s? Otherwise the swarm's data stays."
                        .formatted(shown(row)))))
        .map(StackChange::name)
        .toList();
  }

  /// Returns the specs without the files of another checkout that the user has not chosen.
  StackSpecs appliedTo(StackSpecs specs) {
    var secrets = new TreeMap<>(specs.secrets());
    var configs = new TreeMap<>(specs.configs());
    secrets.keySet().removeIf(name -> declined.contains("secret " + name));
    configs.keySet().removeIf(name -> declined.contains("config " + name));
    return new StackSpecs(
        specs.stack(), specs.networks(), secrets, configs, specs.services(), specs.warnings());
  }

  private static String flags(String flag, List<StackChange> rows) {
    return rows.stream().map(row -> flag + " " + row.name()).collect(joining(" "));
  }

  static String shown(StackChange row) {
    return row.kind() + " " + row.name();
  }

  /// Words a row that [StackChange#keepsData].
  static String line(StackChange row) {
    return "%s keeps the swarm's data (%s); only `skep up --use-file %s` returns to the file"
        .formatted(shown(row), row.details().getFirst(), row.name());
  }
}
