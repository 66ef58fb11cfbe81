package skep.project.up;

import static java.util.stream.Collectors.joining;

import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.Question;
import skep.common.UserError;
import skep.compose.ComposeProject;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;
import skep.text.Value;

/// Settles which secrets and configs get the data of their files although a command has set theirs.
/// Only the leader can compare the data, so its preview names those that need a choice. An instance
/// serves one planner.
final class KeptData {
  private final PlanContext context;
  private final UpOptions options;
  private final SortedSet<String> usedFiles;
  private final SortedSet<String> stored;

  /// @throws UserError if the flags name something that the project lacks, or contradict each other
  KeptData(PlanContext context, UpOptions options, ProjectOptions project, StackSpecs specs) {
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
    var open =
        changes.changes().stream()
            .filter(row -> row.details().contains(StackChange.FILE_IS_EDITED))
            .filter(row -> !stored.contains(row.name()))
            .toList();
    if (open.isEmpty() || !options.choices().areRequired()) {
      return changes;
    }
    var finding =
        "a command has set the data of %s, and the file has changed since the last deployment"
            .formatted(open.stream().map(KeptData::shown).collect(joining(", ")));
    var hint =
        "add `%s` to deploy the file, or `%s` to keep the swarm's data"
            .formatted(flags("--use-file", open), flags("--use-stored", open));
    if (options.isDry()) {
      context.warn("warning: %s; `up` would ask, unless you %s".formatted(finding, hint));
      return changes;
    }
    if (!context.canAsk()) {
      throw new UserError(Exit.NEEDS_CONFIRMATION, finding, hint + "; nothing was changed");
    }
    context.warn("warning: " + finding);
    var chosen = open.stream().filter(row -> context.answer(new Question.UseFile(shown(row))));
    return usedFiles.addAll(chosen.map(StackChange::name).toList()) ? preview.get() : changes;
  }

  private static String flags(String flag, List<StackChange> rows) {
    return rows.stream().map(row -> flag + " " + row.name()).collect(joining(" "));
  }

  private static String shown(StackChange row) {
    return row.kind() + " " + row.name();
  }

  /// Words a row that [StackChange#keepsData].
  static String line(StackChange row) {
    return "%s keeps the swarm's data (%s); only `skep up --use-file %s` returns to the file"
        .formatted(shown(row), row.details().getFirst(), row.name());
  }
}
