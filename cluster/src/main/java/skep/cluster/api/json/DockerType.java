package skep.cluster.api.json;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Type of a value in Docker's JSON. {@link DockerFields} describes its objects with them.
sealed interface DockerType {

  /// A single value.
  enum ScalarType implements DockerType {
    TEXT,
    /// Docker's clients cannot read an empty text as a time.
    TIME,
    FLAG,
    INT,
    LONG,
    RATIO,
    /// Nanoseconds; 0 means the default.
    PERIOD,
    /// Any value; skep does not read it.
    ANY
  }

  /// One of several words, case-insensitive; the first is the default.
  record Choice(List<String> words) implements DockerType {}

  /// A JSON array.
  record ListOf(DockerType each) implements DockerType {}

  /// A JSON object with free names.
  record MapOf(DockerType each) implements DockerType {}

  /// A JSON object with known field names, case-insensitive.
  ///
  /// @param name of the type in Docker's API
  /// @param fields by case-insensitive name
  /// @param exact by exact name
  /// @param always fields that every response contains
  record Struct(
      String name, SortedMap<String, Field> fields, Map<String, Field> exact, List<Field> always)
      implements DockerType {
    Optional<Field> field(String named) {
      return Optional.ofNullable(fields.get(named));
    }
  }

  /// When answers contain the field.
  enum Sent {
    /// When it is not empty.
    FILLED,
    /// Always.
    ALWAYS,
    /// Whenever it was set, even if it is empty.
    GIVEN
  }

  /// Treatment of a field in a request.
  enum Use {
    DONE,
    /// Supported. An update without the field keeps its value.
    KEPT,
    /// Ignored, as by Docker on Linux.
    WITHOUT_EFFECT,
    /// Not supported: refused unless it is empty.
    LACKING,
    /// Not supported: refused even if it is empty, because an empty value has a meaning.
    LACKING_EVEN_EMPTY
  }

  /// A row of the table.
  ///
  /// @param harmless value that an unsupported field may have besides an empty one: Docker's
  ///   default
  /// @param shown value in answers when the field is unset, as in Docker's daemon, also {@link
  ///   #NULL}; empty: `sent` applies
  record Field(
      String name, DockerType type, Sent sent, Use use, List<String> harmless, String shown) {
    static final String NULL = "null";

    Field always() {
      return new Field(name, type, Sent.ALWAYS, use, harmless, shown);
    }

    Field ifGiven() {
      return new Field(name, type, Sent.GIVEN, use, harmless, shown);
    }

    Field kept() {
      return with(Use.KEPT);
    }

    Field withoutEffect() {
      return with(Use.WITHOUT_EFFECT);
    }

    Field lacking(String... harmless) {
      return new Field(name, type, sent, Use.LACKING, List.of(harmless), shown);
    }

    Field lackingEvenEmpty() {
      return with(Use.LACKING_EVEN_EMPTY);
    }

    Field shown(String shown) {
      return new Field(name, type, sent, use, harmless, shown);
    }

    private Field with(Use use) {
      return new Field(name, type, sent, use, harmless, shown);
    }
  }

  static Field field(String name, DockerType type) {
    return new Field(name, type, Sent.FILLED, Use.DONE, List.of(), "");
  }

  static Struct struct(String name, Field... fields) {
    var byName = new TreeMap<String, Field>(String.CASE_INSENSITIVE_ORDER);
    for (var field : fields) {
      byName.put(field.name(), field);
    }
    return new Struct(
        name,
        byName,
        Stream.of(fields).collect(Collectors.toUnmodifiableMap(Field::name, Function.identity())),
        Stream.of(fields)
            .filter(field -> field.sent() == Sent.ALWAYS || !field.shown().isEmpty())
            .toList());
  }

  static DockerType list(DockerType each) {
    return new ListOf(each);
  }

  static DockerType choice(String... words) {
    return new Choice(List.of(words));
  }
}
