package skep.bootstrap.inventory;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import skep.base.text.ClosestWord;
import skep.bootstrap.inventory.Inventory.InventoryException;

/// A mapping in the file. It collects the faults of the keys that are read, and in the end reports
/// all keys that were not read. Not thread-safe.
final class YamlMap {
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{([A-Za-z0-9_]+)(:-([^}]*))?}");

  private static final int MAX_FAULTS = 20;
  private static final int MAX_LENGTH = 1000;
  private static final int MAX_SHOWN = 120;

  private final Reading reading;

  /// Path in the inventory: `ssh.`, `hosts[].`; empty for the inventory itself.
  private final String path;

  private final Mark place;
  private final Map<String, Node> values = new LinkedHashMap<>();
  private final Map<String, Mark> keys = new LinkedHashMap<>();
  private final Set<String> asked = new LinkedHashSet<>();

  /// State shared by all mappings of one file.
  ///
  /// @param environment returns the value of a variable; empty if it is not set
  /// @param known every key that was read, with its path
  record Reading(
      String file,
      UnaryOperator<String> environment,
      List<InventoryException.Fault> faults,
      Set<String> known) {
    /// A file may have thousands of faults, but nobody reads more than the first few.
    void fault(Mark mark, String message, String fix) {
      if (faults.size() < MAX_FAULTS) {
        var at = file + ":" + (mark.getLine() + 1) + ":" + (mark.getColumn() + 1);
        faults.add(new InventoryException.Fault(at, message, fix));
      }
    }
  }

  private YamlMap(Reading reading, String path, Mark place) {
    this.reading = reading;
    this.path = path;
    this.place = place;
  }

  /// The node as a mapping; anything else is a fault and becomes an empty mapping.
  static YamlMap of(Reading reading, Node node, String what) {
    return of(reading, "", node, what);
  }

  private static YamlMap of(Reading reading, String path, Node node, String what) {
    var map = new YamlMap(reading, path, mark(node));
    if (!(node instanceof MappingNode mapping)) {
      reading.fault(
          mark(node), what + " is not a mapping of keys to values", "write it as `key: value`");
      return map;
    }
    for (var tuple : mapping.getValue()) {
      var key = tuple.getKeyNode() instanceof ScalarNode scalar ? scalar.getValue() : "?";
      if (!isText(key)) {
        reading.fault(
            mark(tuple.getKeyNode()),
            "a key has control characters or more than " + MAX_LENGTH + " characters",
            "write one of the keys that `skep bootstrap schema` lists");
        continue;
      }
      if (map.values.put(key, tuple.getValueNode()) != null) {
        reading.fault(
            mark(tuple.getKeyNode()), "`" + shown(key) + "` is there twice", "leave one out");
      }
      map.keys.put(key, mark(tuple.getKeyNode()));
    }
    return map;
  }

  boolean has(String key) {
    asked.add(key);
    reading.known().add(path + key);
    return values.containsKey(key);
  }

  /// Position of a key's value, or of the mapping if the key is missing.
  Mark place(String key) {
    return Optional.ofNullable(values.get(key)).map(YamlMap::mark).orElse(place);
  }

  void fault(String key, String message, String fix) {
    reading.fault(place(key), message, fix);
  }

  /// Whether the text is one line that a terminal can show.
  private static boolean isText(String text) {
    return text.length() <= MAX_LENGTH
        && text.codePoints()
            .noneMatch(point ->
                switch (Character.getType(point)) {
                  case Character.CONTROL,
                      Character.SURROGATE,
                      Character.LINE_SEPARATOR,
                      Character.PARAGRAPH_SEPARATOR ->
                      true;
                  default -> false;
                });
  }

  /// A value as shown in a message.
  static String shown(String text) {
    return text.length() <= MAX_SHOWN ? text : text.substring(0, MAX_SHOWN) + "...";
  }

  /// A scalar with each `${VARIABLE:-default}` replaced; `absent` without the key.
  String text(String key, String absent) {
    if (!has(key)) {
      return absent;
    }
    if (values.get(key) instanceof ScalarNode scalar) {
      return filled(scalar);
    }
    fault(key, "`" + shown(key) + "` is a list or a mapping", "write one value");
    return absent;
  }

  /// A list of scalars, or a single one; empty without the key.
  List<String> list(String key) {
    if (!has(key)) {
      return List.of();
    }
    if (!(values.get(key) instanceof SequenceNode sequence)) {
      var text = text(key, "");
      return text.isEmpty() ? List.of() : List.of(text);
    }
    var texts = new ArrayList<String>();
    for (var node : sequence.getValue()) {
      if (node instanceof ScalarNode scalar) {
        texts.add(filled(scalar));
      } else {
        reading.fault(
            mark(node), "an entry of `" + key + "` is a list or a mapping", "write one value");
      }
    }
    return List.copyOf(texts);
  }

  String required(String key) {
    var text = text(key, "");
    if (text.isEmpty()) {
      fault(key, "`" + key + "` is missing", "write `" + key + ": ...`");
    }
    return text;
  }

  int number(String key, int absent, int max) {
    var text = text(key, Integer.toString(absent));
    try {
      int number = Integer.parseInt(text);
      if ((number >= 1 && number <= max) || number == absent) {
        return number;
      }
    } catch (NumberFormatException _) {
      // Reported below, like a number out of range.
    }
    fault(key, "`%s` is %s".formatted(key, shown(text)), "write a number from 1 to " + max);
    return absent;
  }

  /// One of the constants, in lower case with `-` instead of `_`.
  <E extends Enum<E>> E oneOf(String key, Class<E> type, E absent) {
    if (!has(key)) {
      return absent;
    }
    var words = new LinkedHashMap<String, E>();
    for (var constant : type.getEnumConstants()) {
      words.put(constant.name().toLowerCase(Locale.ROOT).replace('_', '-'), constant);
    }
    var text = text(key, "");
    var found = Optional.ofNullable(words.get(text));
    if (found.isEmpty()) {
      fault(key, "`%s: %s` is not known".formatted(key, shown(text)), meant(text, words.keySet()));
    }
    return found.orElse(absent);
  }

  /// The mapping of a key; empty without the key.
  YamlMap map(String key) {
    var under = path + key + ".";
    boolean isEmpty = values.get(key) instanceof ScalarNode scalar && scalar.getValue().isEmpty();
    return has(key) && !isEmpty
        ? of(reading, under, Optional.ofNullable(values.get(key)).orElseThrow(), "`" + key + "`")
        : new YamlMap(reading, under, place);
  }

  List<YamlMap> maps(String key) {
    if (!has(key)) {
      return List.of();
    }
    if (!(values.get(key) instanceof SequenceNode sequence)) {
      fault(key, "`" + key + "` is not a list", "write each entry on a line with `- `");
      return List.of();
    }
    var maps = new ArrayList<YamlMap>();
    for (var node : sequence.getValue()) {
      maps.add(of(reading, path + key + "[].", node, "an entry of `" + key + "`"));
    }
    return List.copyOf(maps);
  }

  /// All keys with their values.
  SortedMap<String, String> texts() {
    var all = new TreeMap<String, String>();
    values.keySet().forEach(key -> all.put(key, text(key, "")));
    return all;
  }

  /// Reports all keys that were not read.
  void end() {
    for (var entry : keys.entrySet()) {
      if (!asked.contains(entry.getKey())) {
        reading.fault(
            entry.getValue(),
            "unknown key `" + shown(entry.getKey()) + "`",
            meant(entry.getKey(), asked));
      }
    }
  }

  private static String meant(String word, Set<String> known) {
    return ClosestWord.of(word, known)
        .map(near -> "did you mean `" + near + "`?")
        .orElse("write one of " + String.join(", ", known));
  }

  private String filled(ScalarNode scalar) {
    var matcher = VARIABLE.matcher(scalar.getValue());
    var text = new StringBuilder();
    while (matcher.find()) {
      var value = reading.environment().apply(matcher.group(1));
      if (value.isEmpty() && matcher.group(2) == null) {
        reading.fault(
            mark(scalar),
            "${" + shown(matcher.group(1)) + "} is not set",
            "set it, or give a default: ${NAME:-default}");
      }
      var filling = value.isEmpty() ? Optional.ofNullable(matcher.group(3)).orElse("") : value;
      matcher.appendReplacement(text, java.util.regex.Matcher.quoteReplacement(filling));
    }
    var filled = matcher.appendTail(text).toString();
    if (isText(filled)) {
      return filled;
    }
    reading.fault(
        mark(scalar),
        "a value has line breaks, control characters or more than " + MAX_LENGTH + " characters",
        "write it as one line of plain text");
    return "";
  }

  private static Mark mark(Node node) {
    return node.getStartMark().orElseThrow();
  }
}
