package skep.model;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import skep.text.Value;

/// Defaults of absent JSON fields. Compact constructors of records call them, so that a decoded
/// object holds no null and shares no mutable collection.
public final class Fields {
  private static final SortedMap<String, ?> EMPTY =
      Collections.unmodifiableSortedMap(new TreeMap<String, Object>());

  private Fields() {}

  /// An unmodifiable copy in key order; empty when absent.
  @SuppressWarnings("unchecked") // the empty map holds no value of any type
  public static <V> SortedMap<String, V> map(@Nullable SortedMap<String, V> given) {
    if (given == null || given.isEmpty()) {
      return (SortedMap<String, V>) EMPTY;
    }
    return Collections.unmodifiableSortedMap(new TreeMap<>(given));
  }

  public static <T> List<T> list(@Nullable List<T> given) {
    return given == null ? List.of() : List.copyOf(given);
  }

  @SuppressWarnings({
    "OptionalAssignedToNull",
    "NullableOptional"
  }) // the decoder passes null for what is absent
  public static <T> Optional<T> option(@Nullable Optional<T> given) {
    return given == null ? Optional.empty() : given;
  }

  /// A part of a document without its empty fields: null, false, empty texts, lists and objects.
  /// Numbers stay, because 0 may differ from the default. Nothing when all of it is empty.
  public static Value part(@Nullable Value given) {
    if (!(given instanceof Value.Fields(var values))) {
      return given == null || given instanceof Value.Num || given.isTrue()
          ? or(given, Value.nothing())
          : Value.nothing();
    }
    var filled = new TreeMap<String, Value>();
    values.forEach((name, value) -> {
      var field = part(value);
      if (field.isPresent()) {
        filled.put(name, field);
      }
    });
    return filled.isEmpty() ? Value.nothing() : new Value.Fields(filled);
  }

  public static String text(@Nullable String given) {
    return given == null ? "" : given;
  }

  public static <T> T or(@Nullable T given, T absent) {
    return given == null ? absent : given;
  }

  /// @throws IllegalArgumentException naming the field, when a required field is absent
  public static <T> T need(@Nullable T given, String field) {
    if (given == null) {
      throw new IllegalArgumentException("missing field " + field);
    }
    return given;
  }
}
