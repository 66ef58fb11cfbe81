package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.text.Value;

/// Values of the running release that a reading uses in place of those of this machine.
///
/// A plain key is a variable of the Compose files, and wins over every other source. The key
/// `PATH:NAME` is a line of that `env_file`, and wins only over the file itself.
///
/// @param all by key; an empty value keeps a variable unset
public record KeptValues(SortedMap<String, Optional<GivenValue>> all) {
  public static final KeptValues NONE = new KeptValues(new TreeMap<>());

  /// How deeply formulas may refer to each other.
  private static final int DEPTH_MAX = 4;

  /// Returns the name by which users know the value. A line of `.env` has no path in its name.
  public static String nameOf(String key) {
    return key.replaceFirst("^\\.env:", "");
  }

  /// Returns the entries whose keys have this prefix, without that prefix.
  static <T> SortedMap<String, T> inScope(SortedMap<String, T> entries, String scope) {
    var found = new TreeMap<String, T>();
    entries.forEach((key, value) -> {
      if (key.lastIndexOf(':') + 1 == scope.length() && key.startsWith(scope)) {
        found.put(key.substring(scope.length()), value);
      }
    });
    return found;
  }

  /// Returns the formulas of a scope as an env file.
  byte[] formulas(String scope) {
    return inScope(all, scope).values().stream()
        .flatMap(Optional::stream)
        .map(it -> it.formula() + "\n")
        .collect(joining())
        .getBytes(UTF_8);
  }

  /// Puts the values of a scope into `values`. A formula is evaluated again, so that a URL follows
  /// a new password.
  ///
  /// @param outer variables for the formulas, which win over `values`
  void applyTo(SortedMap<String, String> values, String scope, Variables outer) {
    inScope(all, scope)
        .forEach((name, kept) ->
            values.compute(name, (_, _) -> kept.map(GivenValue::value).orElse(null)));
    var formulas = formulas(scope);
    for (int depth = 0; depth < DEPTH_MAX && formulas.length > 0; depth++) {
      values.putAll(
          EnvFile.read("", formulas, outer.over(values), new TreeMap<>(), new ComposeFaults()));
    }
  }

  KeptValues only(Predicate<String> keys) {
    var some = new TreeMap<>(all);
    some.keySet().removeIf(keys.negate());
    return new KeptValues(some);
  }

  Value toValue() {
    var fields = new TreeMap<String, Value>();
    all.forEach((key, kept) ->
        fields.put(
            key,
            Value.ofTexts(
                kept.map(it -> List.of(it.value(), it.file(), it.formula())).orElse(List.of()))));
    return new Value.Fields(fields);
  }

  static KeptValues of(Value stored) {
    var all = new TreeMap<String, Optional<GivenValue>>();
    stored
        .fields()
        .forEach((key, value) ->
            all.put(
                key,
                Optional.of(value.texts())
                    .filter(it -> it.size() == 3)
                    .map(it -> new GivenValue(it.get(0), it.get(1), it.get(2)))));
    return new KeptValues(all);
  }
}
