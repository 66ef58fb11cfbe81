package skep.compose;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import skep.base.text.ClosestWord;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ComposeNode.Scalar;
import skep.compose.ComposeNode.Sequence;
import skep.spec.ContainerOption;
import skep.spec.Cpus;
import skep.text.ByteSize;
import skep.text.GoDuration;
import skep.text.Value;

/// Description of the values that a key can have: a scalar, a list, a mapping, or several of these.
/// It checks a value, converts it to its long form, and merges the values of two files.
///
/// @param scalar type of a single value; empty: not allowed
/// @param items type of the items of a list; empty: not allowed
/// @param keys known keys of a mapping
/// @param others type of the values of all other keys of a mapping
/// @param isNullable whether an empty value has a meaning; otherwise it counts as an absent key
/// @param longForm converts a checked value; its `IllegalArgumentException` becomes a fault
/// @param identity of a list's item: a later file replaces the item with the same identity. Of a
///   mapping: a later file with another identity replaces the whole mapping
/// @param isReplaced whether the value of a later file always replaces this one
record Shape(
    Optional<Kind> scalar,
    Optional<Shape> items,
    SortedMap<String, KnownKey> keys,
    Optional<Shape> others,
    boolean isNullable,
    UnaryOperator<ComposeNode> longForm,
    Optional<Function<ComposeNode, String>> identity,
    boolean isReplaced) {

  private static final String MEANT = "did you mean ";

  /// A row in the table of keys.
  ///
  /// @param note for a refused key: the reason and what to do; for an ignored key: what is missing
  record KnownKey(String name, Shape shape, Use use, String note) {
    /// The same key, without effect in a swarm and without a warning.
    KnownKey needless() {
      return new KnownKey(name, shape, Use.NEEDLESS, "");
    }

    KnownKey ignored(String note) {
      return new KnownKey(name, shape, Use.IGNORED, note);
    }

    KnownKey refused(String note) {
      return new KnownKey(name, shape, Use.REFUSED, note);
    }
  }

  /// Treatment of a key.
  enum Use {
    DONE,
    NEEDLESS,
    /// Ignored with a warning.
    IGNORED,
    REFUSED
  }

  /// Type of a single value.
  ///
  /// @param expected description of valid values, for messages
  /// @param read throws `IllegalArgumentException` for an invalid value
  record Kind(String expected, Function<String, Value> read) {}

  static final Shape TEXT = scalar("a text", Value::of);
  static final Shape FLAG = scalar("true or false", Shape::flag);
  static final Shape WHOLE = scalar("a whole number", text -> Value.of(whole(text)));
  static final Shape DECIMAL =
      scalar("a number", text -> Value.of(new BigDecimal(text).doubleValue()));
  static final Shape MODE = scalar("a file mode such as 0444", Shape::mode);
  static final Shape DURATION =
      scalar("a duration such as 1m30s", text -> checked(text, GoDuration::parse));
  static final Shape SIZE = scalar("a size such as 64m", text -> checked(text, ByteSize::parse));
  static final Shape CPUS =
      scalar("a number of CPUs such as 0.5", text -> checked(text, Cpus::parseNanos));

  /// The values of a container's option.
  static Shape of(ContainerOption option) {
    var each =
        option.words().isEmpty()
            ? scalar(option.form().expected(), text -> checked(text, option::parse))
            : choice(option.words().toArray(String[]::new));
    return switch (option.form()) {
      case FLAG -> FLAG;
      case TEXT, COUNT, BYTES, MICROS -> each;
      case TEXTS -> list(TEXT).or(TEXT).longForm(LongForms::list).unique();
      case MAP -> map(TEXT).or(list(TEXT)).longForm(LongForms::labels);
      case DEVICES ->
          list(struct(key("source", TEXT), key("target", TEXT), key("permissions", TEXT)).or(each));
      case WEIGHTS -> list(struct(key("path", TEXT), key("weight", WHOLE)));
      case RATES -> list(struct(key("path", TEXT), key("rate", SIZE)));
      case REQUESTS -> list(DEVICE_REQUEST).or(choice("all"));
    };
  }

  /// GPUs and other devices that a driver of the node gives.
  static final Shape DEVICE_REQUEST =
      struct(
          key("capabilities", list(TEXT)),
          key("driver", TEXT),
          key("count", scalar("a number or all", text -> Value.of(count(text)))),
          key("device_ids", list(TEXT)),
          key("options", map(TEXT).or(list(TEXT)).longForm(LongForms::labels)));

  private static long count(String text) {
    return text.equals("all") ? -1 : whole(text);
  }

  /// Any value; skep does not check it.
  static final Shape ANY =
      new Shape(
          Optional.empty(),
          Optional.empty(),
          new TreeMap<>(),
          Optional.empty(),
          true,
          UnaryOperator.identity(),
          Optional.empty(),
          true);

  /// Not nullable, without a long form, and merged in the default way.
  private static Shape plain(
      Optional<Kind> scalar,
      Optional<Shape> items,
      SortedMap<String, KnownKey> keys,
      Optional<Shape> others) {
    return new Shape(
        scalar, items, keys, others, false, UnaryOperator.identity(), Optional.empty(), false);
  }

  private static Shape scalar(String expected, Function<String, Value> read) {
    return plain(
        Optional.of(new Kind(expected, read)), Optional.empty(), new TreeMap<>(), Optional.empty());
  }

  static Shape choice(String... words) {
    var known = List.of(words);
    return scalar(
        "one of " + String.join(", ", known),
        text -> {
          if (known.contains(text)) {
            return Value.of(text);
          }
          throw new IllegalArgumentException(
              ClosestWord.of(text, known).map((MEANT + "%s?")::formatted).orElse(""));
        });
  }

  static Shape list(Shape each) {
    return plain(Optional.empty(), Optional.of(each), new TreeMap<>(), Optional.empty());
  }

  /// A mapping with free names.
  static Shape map(Shape each) {
    return plain(Optional.empty(), Optional.empty(), new TreeMap<>(), Optional.of(each));
  }

  /// A mapping with known names.
  static Shape struct(KnownKey... keys) {
    var byName = new TreeMap<String, KnownKey>();
    for (var key : keys) {
      byName.put(key.name(), key);
    }
    return plain(Optional.empty(), Optional.empty(), byName, Optional.empty());
  }

  /// A mapping with more known names.
  Shape with(List<KnownKey> more) {
    var all = new ArrayList<>(more);
    all.addAll(keys.values());
    return struct(all.toArray(KnownKey[]::new));
  }

  /// A mapping in which `changed` replace the keys of their names.
  Shape replacing(KnownKey... changed) {
    var all = new ArrayList<>(keys.values());
    all.addAll(List.of(changed));
    return struct(all.toArray(KnownKey[]::new));
  }

  static KnownKey key(String name, Shape shape) {
    return new KnownKey(name, shape, Use.DONE, "");
  }

  /// A value of this type or of `other`; the two must differ in being a scalar, a list or a
  /// mapping.
  Shape or(Shape other) {
    return new Shape(
        scalar.or(other::scalar),
        items.or(other::items),
        keys.isEmpty() ? other.keys : keys,
        others.or(other::others),
        isNullable,
        longForm,
        identity,
        isReplaced);
  }

  Shape nullable() {
    return new Shape(scalar, items, keys, others, true, longForm, identity, isReplaced);
  }

  Shape longForm(UnaryOperator<ComposeNode> longForm) {
    return new Shape(scalar, items, keys, others, isNullable, longForm, identity, isReplaced);
  }

  Shape identity(Function<ComposeNode, String> identity) {
    return new Shape(
        scalar, items, keys, others, isNullable, longForm, Optional.of(identity), isReplaced);
  }

  /// A list that drops repeated items.
  Shape unique() {
    return identity(item -> item.toValue().text());
  }

  Shape replaced() {
    return new Shape(scalar, items, keys, others, isNullable, longForm, identity, true);
  }

  private boolean isFree() {
    return scalar.isEmpty() && items.isEmpty() && !isMapping();
  }

  private boolean isMapping() {
    return !keys.isEmpty() || others.isPresent();
  }

  private Optional<Shape> of(String name) {
    return Optional.ofNullable(keys.get(name)).map(KnownKey::shape).or(() -> others);
  }

  /// `node` in its long form, without faulty parts; empty when nothing is left.
  Optional<ComposeNode> check(ComposeNode node, String path, ComposeFaults faults) {
    if (isFree() || (faults.keepsVariables && scalar.isPresent() && hasVariable(node))) {
      return Optional.of(node);
    }
    if (node.isNull()) {
      return isNullable ? Optional.of(node) : Optional.empty();
    }
    Optional<ComposeNode> checked =
        switch (node) {
          case Scalar single when scalar.isPresent() -> scalar(single, path, faults);
          case Sequence sequence when items.isPresent() ->
              Optional.of(sequence(sequence, path, faults));
          case Mapping mapping when isMapping() -> Optional.of(mapping(mapping, path, faults));
          default -> {
            faults.fault(node.place(), path, "must be " + expected());
            yield Optional.empty();
          }
        };
    try {
      return checked
          .map(longForm)
          .map(known ->
              known instanceof Sequence(var all, var place)
                  ? new Sequence(unique(all), place)
                  : known);
    } catch (IllegalArgumentException e) {
      if (!faults.isWrong(path)) {
        faults.fault(node.place(), path, e);
      }
      return Optional.empty();
    }
  }

  private static boolean hasVariable(ComposeNode node) {
    return node instanceof Scalar single && single.value().text().contains("$");
  }

  private String expected() {
    var allowed = new ArrayList<String>();
    scalar.ifPresent(kind -> allowed.add(kind.expected()));
    if (items.isPresent()) {
      allowed.add("a list");
    }
    if (isMapping()) {
      allowed.add("a mapping");
    }
    return String.join(" or ", allowed);
  }

  private Optional<ComposeNode> scalar(Scalar single, String path, ComposeFaults faults) {
    var kind = scalar.orElseThrow();
    var written = single.value().text();
    try {
      return Optional.of(new Scalar(kind.read().apply(written), single.place()));
    } catch (IllegalArgumentException e) {
      // Only a choice has a hint; what numbers say of themselves helps nobody.
      var hint = Optional.ofNullable(e.getMessage()).filter(text -> text.startsWith(MEANT));
      faults.fault(
          single.place(),
          path,
          "'%s' is not %s%s"
              .formatted(written, kind.expected(), hint.map("; "::concat).orElse("")));
      return Optional.empty();
    }
  }

  private Sequence sequence(Sequence sequence, String path, ComposeFaults faults) {
    var checked = new ArrayList<ComposeNode>();
    int index = 0;
    for (var item : sequence.items()) {
      items.orElseThrow().check(item, path + "." + index++, faults).ifPresent(checked::add);
    }
    return new Sequence(checked, sequence.place());
  }

  private Mapping mapping(Mapping mapping, String path, ComposeFaults faults) {
    var checked = new LinkedHashMap<String, ComposeNode>();
    mapping
        .fields()
        .forEach((name, field) -> {
          var at = path.isEmpty() ? name : path + "." + name;
          var shape = of(name);
          if (shape.isPresent()) {
            shape.get().check(field, at, faults).ifPresent(good -> checked.put(name, good));
          } else if (!name.startsWith("x-")) {
            faults.fault(field.place(), at, "unknown key" + meant(name));
          }
          Optional.ofNullable(keys.get(name))
              .ifPresent(key -> warn(key, checked.getOrDefault(name, field), at, faults));
        });
    return new Mapping(checked, mapping.replaced(), mapping.place());
  }

  private static void warn(KnownKey key, ComposeNode field, String path, ComposeFaults faults) {
    if (key.use() == Use.IGNORED && asks(field)) {
      faults.warn(field.place(), path, "has no effect: " + key.note());
    }
  }

  /// What is off or empty asks for nothing.
  private static boolean asks(ComposeNode field) {
    return field.toValue().isTrue() && !field.toValue().text().equals("false");
  }

  /// Reports the refused keys in a checked value. This comes after the choice of profiles, because
  /// a service that is left out needs none of its keys.
  void refuse(ComposeNode node, String path, ComposeFaults faults) {
    if (node instanceof Mapping mapping) {
      for (var field : mapping.fields().entrySet()) {
        var at = path.isEmpty() ? field.getKey() : path + "." + field.getKey();
        var key = keys.get(field.getKey());
        if (key != null && key.use() == Use.REFUSED && asks(field.getValue())) {
          faults.fault(field.getValue().place(), at, key.note());
        }
        of(field.getKey()).ifPresent(shape -> shape.refuse(field.getValue(), at, faults));
      }
    } else if (items.isPresent()) {
      int index = 0;
      for (var item : node.items()) {
        items.get().refuse(item, path + "." + index++, faults);
      }
    }
  }

  /// A hint for the unknown key `name`: a key with a similar name, or the place further down where
  /// the key belongs.
  private String meant(String name) {
    return ClosestWord.of(name, keys.keySet())
        .or(() -> below(name, 3).map(path -> path + ", one level down"))
        .map(("; " + MEANT + "%s?")::formatted)
        .orElse("");
  }

  private Optional<String> below(String name, int depth) {
    if (depth == 0) {
      return Optional.empty();
    }
    for (var key : keys.values()) {
      if (key.shape().keys.containsKey(name)) {
        return Optional.of(key.name() + "." + name);
      }
    }
    return keys.values().stream()
        .flatMap(
            key -> key.shape().below(name, depth - 1).map(key.name().concat(".")::concat).stream())
        .findFirst();
  }

  /// The merged value of an earlier and a later file, both in their long form.
  ComposeNode merge(ComposeNode earlier, ComposeNode later) {
    if (isReplaced) {
      return later;
    }
    if (earlier instanceof Sequence first && later instanceof Sequence second) {
      var all = new ArrayList<>(first.items());
      all.addAll(second.items());
      return new Sequence(unique(all), second.place());
    }
    if (earlier instanceof Mapping first && later instanceof Mapping second) {
      boolean isOther =
          identity.isPresent() && !identity.get().apply(first).equals(identity.get().apply(second));
      return isOther ? second : merge(first, second);
    }
    return later.isNull() && earlier instanceof Mapping ? earlier : later;
  }

  private Mapping merge(Mapping earlier, Mapping later) {
    var merged = new LinkedHashMap<>(earlier.fields());
    later.replaced().forEach(merged::remove);
    later
        .fields()
        .forEach((name, field) ->
            merged.merge(
                name, field, (before, after) -> of(name).orElse(ANY).merge(before, after)));
    return new Mapping(merged, new TreeSet<>(), earlier.place());
  }

  /// One item for each identity: at the position of the first, with the value of the last.
  private List<ComposeNode> unique(List<ComposeNode> all) {
    if (identity.isEmpty()) {
      return all;
    }
    var byIdentity = new LinkedHashMap<String, ComposeNode>();
    all.forEach(item ->
        byIdentity.put(
            hasVariable(item) ? item.toValue().text() : identity.get().apply(item), item));
    return List.copyOf(byIdentity.values());
  }

  private static Value flag(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on", "y" -> Value.of(true);
      case "false", "no", "off", "n" -> Value.of(false);
      default -> throw new IllegalArgumentException("");
    };
  }

  private static long whole(String text) {
    var digits = text.replace("_", "");
    return digits.startsWith("0x")
        ? Long.parseLong(digits.substring(2), 16)
        : digits.startsWith("0o") ? Long.parseLong(digits.substring(2), 8) : Long.parseLong(digits);
  }

  /// A leading zero means octal, as in Docker: `0440` is 288, and so is `288`.
  private static Value mode(String text) {
    boolean isOctal = text.startsWith("0") && !text.startsWith("0o") && !text.startsWith("0x");
    long mode = isOctal ? Long.parseLong(text, 8) : whole(text);
    if (mode < 0 || mode > 07777) {
      throw new IllegalArgumentException("");
    }
    return Value.of(mode);
  }

  private static Value checked(String text, Function<String, ?> parser) {
    var _ = parser.apply(text);
    return Value.of(text);
  }
}
