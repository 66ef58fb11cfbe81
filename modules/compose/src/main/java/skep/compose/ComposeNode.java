package skep.compose;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import skep.text.Value;

/// One value of a compose file, with its place. Immutable.
sealed interface ComposeNode {

  /// Where the value's key or its list item begins.
  Place place();

  /// The value as a document.
  Value toValue();

  /// A place in a file; lines and columns count from 1.
  record Place(String file, int line, int column) implements Comparable<Place> {
    static final Place NOWHERE = new Place("", 0, 0);

    @Override
    public int compareTo(Place other) {
      return line != other.line
          ? Integer.compare(line, other.line)
          : Integer.compare(column, other.column);
    }

    @Override
    public String toString() {
      return file + ":" + line;
    }
  }

  /// A text, a number, true, false or nothing.
  ///
  /// @param value as written in the file; after the check, of the type that the key wants
  record Scalar(Value value, Place place) implements ComposeNode {
    @Override
    public Value toValue() {
      return value;
    }
  }

  /// A list.
  record Sequence(List<ComposeNode> items, Place place) implements ComposeNode {
    public Sequence {
      items = List.copyOf(items);
    }

    @Override
    public Value toValue() {
      return new Value.Items(items.stream().map(ComposeNode::toValue).toList());
    }
  }

  /// Keys and their values, in the order of the file.
  ///
  /// @param replaced keys whose value replaces what earlier files say, rather than being merged
  ///   with it (`!override`); one that has no value here removes it (`!reset`)
  record Mapping(Map<String, ComposeNode> fields, SortedSet<String> replaced, Place place)
      implements ComposeNode {
    public Mapping {
      fields = Collections.unmodifiableMap(new LinkedHashMap<>(fields));
      replaced = Collections.unmodifiableSortedSet(new TreeSet<>(replaced));
    }

    Mapping(Map<String, ComposeNode> fields, Place place) {
      this(fields, new TreeSet<>(), place);
    }

    @Override
    public Value toValue() {
      var values = new LinkedHashMap<String, Value>();
      fields.forEach((name, field) -> values.put(name, field.toValue()));
      return new Value.Fields(values);
    }

    Mapping with(String name, ComposeNode field) {
      var changed = new LinkedHashMap<>(fields);
      changed.put(name, field);
      return new Mapping(changed, replaced, place);
    }

    Mapping without(String name) {
      var changed = new LinkedHashMap<>(fields);
      changed.remove(name);
      return new Mapping(changed, replaced, place);
    }
  }

  static Scalar text(String text, Place place) {
    return new Scalar(Value.of(text), place);
  }

  static Sequence texts(List<String> texts, Place place) {
    return new Sequence(
        texts.stream().map(text -> (ComposeNode) text(text, place)).toList(), place);
  }

  /// The field called `name`; empty where this is not a mapping or has no such field.
  default Optional<ComposeNode> get(String name) {
    return this instanceof Mapping mapping
        ? Optional.ofNullable(mapping.fields().get(name))
        : Optional.empty();
  }

  default boolean has(String name) {
    return get(name).isPresent();
  }

  /// Whether the field has a value other than false, 0, or an empty text, list or mapping.
  default boolean isSet(String name) {
    return get(name).filter(field -> field.toValue().isTrue()).isPresent();
  }

  /// The mapping under `name`; empty where there is none.
  default Optional<Mapping> mapping(String name) {
    return get(name).filter(Mapping.class::isInstance).map(Mapping.class::cast);
  }

  /// The text, number or truth value of a field; empty without it.
  default String text(String name) {
    return get(name).map(ComposeNode::toValue).map(Value::text).orElse("");
  }

  /// The items of a list under `name`; none without it.
  default List<ComposeNode> items(String name) {
    return get(name).map(ComposeNode::items).orElse(List.of());
  }

  /// The texts of a list under `name`; none without it.
  default List<String> texts(String name) {
    return new ArrayList<>(items(name).stream().map(item -> item.toValue().text()).toList());
  }

  default List<ComposeNode> items() {
    return this instanceof Sequence sequence ? sequence.items() : List.of();
  }

  /// The fields of a mapping under `name`; none without it.
  default Map<String, ComposeNode> fields(String name) {
    return get(name).map(ComposeNode::asFields).orElseGet(LinkedHashMap::new);
  }

  /// The fields of a mapping; none for anything else.
  default Map<String, ComposeNode> asFields() {
    return this instanceof Mapping mapping ? mapping.fields() : new LinkedHashMap<>();
  }

  default boolean isNull() {
    return this instanceof Scalar scalar && !scalar.value().isPresent();
  }
}
