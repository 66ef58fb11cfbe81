package skep.compose;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import skep.compose.Interpolation.LimitExceeded;
import skep.text.Failures;

/// The faults and warnings of some compose files, each with its place, collected so that they can
/// be reported at once. Not thread-safe.
public final class ComposeFaults {
  /// A file may have thousands of faults; only this many are shown.
  private static final int SHOWN_MAX = 50;

  /// Characters of all values with variables: a few lines can multiply each other to gigabytes.
  private static final int EXPANDED_MAX = 16 << 20;

  /// A shorter value would be found in unrelated words.
  private static final int HIDDEN_LENGTH_MIN = 4;

  private static final Pattern QUOTED = Pattern.compile("(?s)['\"].*['\"]");

  /// Whether variables stay as they are written, so that values with one cannot be checked.
  boolean keepsVariables;

  /// One fault or warning.
  ///
  /// @param path of the key, such as `services.web.ports.0`; empty where it is the file's
  public record Fault(ComposeNode.Place place, String path, String message) {
    @Override
    public String toString() {
      var at = place.equals(ComposeNode.Place.NOWHERE) ? "" : place + ": ";
      return at + (path.isEmpty() ? "" : path + ": ") + message;
    }
  }

  /// The files cannot be used as they are.
  public static final class ComposeException extends Exception {
    private static final long serialVersionUID = 1;

    private final transient List<Fault> faults;

    private final String hint;

    ComposeException(List<Fault> faults, String hint) {
      super(String.join("\n", faults.stream().map(Fault::toString).toList()));
      this.faults = List.copyOf(faults);
      this.hint = hint;
    }

    /// How to provide the variables that are missing; empty if none is.
    public String hint() {
      return hint;
    }

    public List<Fault> faults() {
      return faults;
    }
  }

  private final Set<Fault> faults = new LinkedHashSet<>();
  private final Set<Fault> warnings = new LinkedHashSet<>();
  private final Set<String> unset = new LinkedHashSet<>();
  private final Set<Fault> suspects = new LinkedHashSet<>();
  private final Set<String> wrongPaths = new TreeSet<>();
  private long expanded;

  private final Set<String> missing = new TreeSet<>();
  private Predicate<String> isIgnored = _ -> false;
  private SortedMap<String, String> hidden = new TreeMap<>();
  private boolean lacksDotEnv;
  private Optional<String> hidingFile = Optional.empty();

  /// What follows `skep env set` to name the project; absent if it can have no stored variables.
  private Optional<String> projectFlag = Optional.empty();

  /// Drops the faults of these paths from now on.
  void ignore(Predicate<String> paths) {
    isIgnored = paths;
  }

  /// @param project as a flag gives it, or empty
  /// @param stored values that messages must not quote
  void allowStored(String project, SortedMap<String, String> stored) {
    projectFlag = Optional.of(project.isEmpty() ? "" : " -p " + project);
    hidden = stored;
  }

  /// A fault that a value of `variable` would fix.
  void missing(ComposeNode.Place place, String path, String variable, String message) {
    if (!isIgnored.test(path)) {
      missing.add(variable);
    }
    fault(place, path, message);
  }

  /// The project's `.env` is an `env_file`, and there is neither the file nor a stored variable.
  void missingDotEnv() {
    lacksDotEnv = true;
  }

  /// The search for the default file has found an empty one before the real one.
  void hides(String empty, String real) {
    hidingFile = Optional.of("%s is empty and hides %s; remove it".formatted(empty, real));
    fault(ComposeNode.Place.NOWHERE, "", hidingFile.get());
  }

  /// The message of [#hides].
  Optional<String> hidingFile() {
    return hidingFile;
  }

  private String hint(String flag) {
    if (lacksDotEnv) {
      return "`skep env import%s FILE` or `skep env set%1$s NAME` stores variables in the swarm, which then stand in for .env"
          .formatted(flag);
    }
    return missing.isEmpty()
        ? ""
        : "`skep env set%s %s` stores %s in the swarm"
            .formatted(
                flag,
                missing.iterator().next(),
                missing.size() == 1 ? "it" : "one of the missing variables");
  }

  /// Replaces stored values by their names, within quotes.
  private String withoutStored(String message) {
    return hidden.isEmpty()
        ? message
        : QUOTED
            .matcher(message)
            .replaceAll(quoted -> {
              var text = quoted.group();
              for (var each : hidden.entrySet()) {
                if (each.getValue().length() >= HIDDEN_LENGTH_MIN) {
                  text = text.replace(each.getValue(), "${" + each.getKey() + "}");
                }
              }
              return Matcher.quoteReplacement(text);
            });
  }

  void fault(ComposeNode.Place place, String path, String message) {
    if (isIgnored.test(path)) {
      return;
    }
    faults.add(new Fault(place, path, withoutStored(message)));
    for (int end = path.length(); end > 0; end = path.lastIndexOf('.', end - 1)) {
      wrongPaths.add(path.substring(0, end));
    }
  }

  /// A likely cause of faults, reported only if there are any.
  void suspect(ComposeNode.Place place, String message) {
    suspects.add(new Fault(place, "", message));
  }

  /// A value with its variables filled in, counted against the limit of the whole reading.
  String expanded(Supplier<String> fill) {
    if (expanded > EXPANDED_MAX) {
      throw new LimitExceeded("the files have more than 16 MiB with their variables filled in");
    }
    try {
      var value = fill.get();
      expanded += value.length();
      return value;
    } catch (LimitExceeded e) {
      expanded += EXPANDED_MAX / 16;
      throw e;
    }
  }

  void fault(ComposeNode.Place place, String path, IllegalArgumentException e) {
    fault(place, path, Failures.message(e));
  }

  void warn(ComposeNode.Place place, String path, String message) {
    warnings.add(new Fault(place, path, withoutStored(message)));
  }

  /// Warns of a variable where it is first used.
  void unset(ComposeNode.Place place, String path, String variable) {
    if (unset.add(variable)) {
      warn(place, path, "the variable %s is not set and counts as empty".formatted(variable));
    }
  }

  /// Whether the value of a key, or something in it, is wrong. Follow-up errors are not reported.
  boolean isWrong(String path) {
    return wrongPaths.contains(path);
  }

  boolean isEmpty() {
    return faults.isEmpty();
  }

  List<Fault> faults() {
    return sorted(faults);
  }

  List<Fault> warnings() {
    return sorted(warnings);
  }

  /// @throws ComposeException when there are faults
  void check() throws ComposeException {
    if (faults.isEmpty()) {
      return;
    }
    var all = new LinkedHashSet<>(suspects);
    all.addAll(faults);
    var sorted = new ArrayList<>(sorted(all));
    int more = sorted.size() - SHOWN_MAX;
    if (more > 0) {
      sorted.subList(SHOWN_MAX, sorted.size()).clear();
      sorted.add(new Fault(ComposeNode.Place.NOWHERE, "", "and %d more faults".formatted(more)));
    }
    if (!unset.isEmpty()) {
      // Often the reason: an image `:latest` without its name.
      var names = String.join(", ", unset);
      sorted.add(new Fault(ComposeNode.Place.NOWHERE, "", "not set, so empty: " + names));
    }
    throw new ComposeException(sorted, projectFlag.map(this::hint).orElse(""));
  }

  /// In the order of the files, each by line.
  private static List<Fault> sorted(Set<Fault> faults) {
    var files = faults.stream().map(fault -> fault.place().file()).distinct().toList();
    return faults.stream()
        .sorted(
            Comparator.comparingInt((Fault fault) -> files.indexOf(fault.place().file()))
                .thenComparing(Fault::place))
        .toList();
  }
}
