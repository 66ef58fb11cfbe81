package skep.cluster.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.avaje.json.JsonException;
import io.avaje.jsonb.JsonType;
import io.avaje.jsonb.Jsonb;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.JsonSyntax;
import skep.text.Failures;

/// Docker's `filters` parameter: `{"name":["a","b"]}`, or `{"name":{"a":true}}` from its clients.
/// An object must match every name, and any value of it (for labels: every value).
public final class Filters {
  private static final JsonType<Map<String, Object>> JSON =
      Jsonb.builder().build().type(Object.class).map();

  private static final List<String> ALWAYS = List.of("id", "name", "label");

  private final SortedMap<String, List<String>> values;

  private Filters(SortedMap<String, List<String>> values) {
    this.values = values;
  }

  /// @param more names that this endpoint supports besides those of `kind`
  /// @throws ControlException when the text has another form, an unknown name or an invalid value
  public static Filters of(ApiRequest request, ObjectKind<?> kind, List<String> more) {
    var filters = unchecked(request);
    for (var entry : filters.values.entrySet()) {
      check(kind, more, entry.getKey(), entry.getValue());
    }
    return filters;
  }

  /// With any names.
  static Filters unchecked(ApiRequest request) {
    var text = request.query("filters").orElse("");
    var values = new TreeMap<String, List<String>>();
    if (!text.isBlank()) {
      parse(text).forEach((name, value) -> values.put(name, list(name, value)));
    }
    return new Filters(values);
  }

  private static void check(
      ObjectKind<?> kind, List<String> more, String name, List<String> wanted) {
    var filter = Optional.ofNullable(kind.filters().get(name));
    if (filter.isEmpty() && !ALWAYS.contains(name) && !more.contains(name)) {
      throw new ControlException(Kind.INVALID, "invalid filter '" + name + "'");
    }
    var allowed = filter.map(ClusterObject.Filter::values).orElse(List.of());
    for (var value : wanted) {
      if (!allowed.isEmpty() && allowed.stream().noneMatch(value::equalsIgnoreCase)) {
        throw new ControlException(Kind.INVALID, "Invalid %s filter: '%s'".formatted(name, value));
      }
    }
  }

  private static Map<String, Object> parse(String text) {
    try {
      JsonSyntax.check(text.getBytes(UTF_8));
      var parsed = JSON.fromJson(text);
      return parsed == null ? Map.of() : parsed;
    } catch (JsonException | IllegalStateException | IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, "invalid filters: " + Failures.message(e));
    }
  }

  private static List<String> list(String name, @Nullable Object value) {
    var list = new ArrayList<String>();
    switch (value) {
      case List<?> values -> values.forEach(each -> list.add(each == null ? "" : each.toString()));
      case Map<?, ?> set ->
          set.forEach((each, wanted) -> {
            if (Boolean.TRUE.equals(wanted)) {
              list.add(String.valueOf(each));
            }
          });
      case null, default ->
          throw new ControlException(Kind.INVALID, "invalid filter '" + name + "'");
    }
    return list;
  }

  /// The values of filter `name`; empty without this filter.
  public Optional<List<String>> of(String name) {
    return Optional.ofNullable(values.get(name)).filter(list -> !list.isEmpty());
  }

  /// Whether `actual` begins with one of the values of `name`, or there is no such filter.
  public boolean prefixed(String name, String actual) {
    return of(name).map(list -> list.stream().anyMatch(actual::startsWith)).orElse(true);
  }

  /// Whether one of the values of `name` is `actual`, or there is no such filter.
  public boolean equal(String name, String actual) {
    return of(name).map(list -> list.stream().anyMatch(actual::equalsIgnoreCase)).orElse(true);
  }

  /// Whether `object` matches the filters of its kind.
  public <T extends ClusterObject> boolean match(
      ObjectKind<T> kind, T object, SortedMap<String, String> labels) {
    return prefixed("id", object.id())
        && object.names().stream().anyMatch(name -> prefixed("name", name))
        && labels("label", labels)
        && kind.filters().entrySet().stream()
            .allMatch(filter -> equal(filter.getKey(), filter.getValue().value().apply(object)));
  }

  /// Whether the labels match every value, `key` or `key=value`.
  public boolean labels(String name, SortedMap<String, String> labels) {
    Predicate<String> has =
        wanted -> {
          int equals = wanted.indexOf('=');
          return equals < 0
              ? labels.containsKey(wanted)
              : wanted.substring(equals + 1).equals(labels.get(wanted.substring(0, equals)));
        };
    return of(name).map(list -> list.stream().allMatch(has)).orElse(true);
  }
}
