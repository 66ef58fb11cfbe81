package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.TreeSet;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.common.Anchor;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ScannerException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.parser.Parser;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;
import org.snakeyaml.engine.v2.schema.CoreSchema;
import skep.base.text.TextFile;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ComposeNode.Scalar;
import skep.compose.ComposeNode.Sequence;
import skep.text.Failures;
import skep.text.Value;

/// Reads the YAML of one compose file. Scalars keep their text: what type they have is decided by
/// the key they stand under.
final class ComposeYaml {
  /// A file of 1,100 lines has about 2,000 values. Aliases can multiply a few lines to millions.
  private static final int VALUES_MAX = 200_000;

  private static final int DEPTH_MAX = 50;
  private static final int ALIASES_MAX = 10_000;
  private static final int LENGTH_MAX = 4 << 20;

  private final String file;
  private final ComposeFaults faults;
  private int values;

  private ComposeYaml(String file, ComposeFaults faults) {
    this.file = file;
    this.faults = faults;
  }

  /// The mapping that the file is; empty when it is none, which is a fault.
  ///
  /// @param file its name, for messages
  static Optional<Mapping> read(String file, byte[] bytes, ComposeFaults faults) {
    return read(file, bytes, faults, "the file has no keys: it must begin with services:");
  }

  /// @param withoutKeys the fault of a file that is not a mapping
  static Optional<Mapping> read(
      String file, byte[] bytes, ComposeFaults faults, String withoutKeys) {
    var start = new ComposeNode.Place(file, 1, 1);
    if (bytes.length > LENGTH_MAX) {
      faults.fault(start, "", "the file has more than %d bytes".formatted(LENGTH_MAX));
      return Optional.empty();
    }
    try {
      var charset = TextFile.isUtf16(bytes) ? UTF_16 : UTF_8;
      var text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      TextFile.yamlNoBreakSpace(text)
          .ifPresent(line ->
              faults.suspect(
                  new ComposeNode.Place(file, line, 1),
                  TextFile.NO_BREAK_SPACE + "; use a normal space"));
      var root = new ComposeYaml(file, faults).root(text);
      if (root.isPresent() && root.get() instanceof Mapping mapping) {
        return Optional.of(mapping);
      }
      faults.fault(start, "", withoutKeys);
    } catch (CharacterCodingException _) {
      faults.fault(start, "", "the file is not UTF-8");
    } catch (MarkedYamlEngineException e) {
      int line = e.getProblemMark().map(Mark::getLine).orElse(0);
      int column = e.getProblemMark().map(Mark::getColumn).orElse(0);
      var context = Optional.ofNullable(e.getContext()).map(text -> text + ", ").orElse("");
      faults.fault(
          new ComposeNode.Place(file, line + 1, column + 1),
          "",
          "not YAML: " + context + e.getProblem());
    } catch (YamlEngineException e) {
      faults.fault(start, "", "not YAML: " + Failures.message(e));
    }
    return Optional.empty();
  }

  private Optional<ComposeNode> root(String text) {
    var settings =
        LoadSettings.builder()
            .setLabel(file)
            .setSchema(new CoreSchema())
            .setMaxAliasesForCollections(ALIASES_MAX)
            // The library fails on a character of two code units at the end of its buffer.
            .setBufferSize(text.length() + 1)
            .build();
    return document(settings, text).map(node -> node(node, place(node), 0));
  }

  private static Optional<Node> document(LoadSettings settings, String text) {
    var stream = new StreamReader(settings, text);
    try {
      requireFlat(new ParserImpl(settings, stream));
      stream = new StreamReader(settings, text);
      return new Composer(settings, new ParserImpl(settings, stream)).getSingleNode();
    } catch (IllegalArgumentException _) {
      // The library reports some escapes and tags without a place.
      throw new ScannerException(
          "an escape or a tag just before here is invalid", stream.getMark());
    }
  }

  /// The library reads as deep as the file goes: a hundred thousand brackets overflow its stack,
  /// and it never finishes merging a mapping into itself.
  private static void requireFlat(Parser events) {
    var open = new ArrayDeque<String>();
    while (events.hasNext()) {
      var event = events.next();
      if (event instanceof CollectionStartEvent start) {
        open.push(start.getAnchor().map(Anchor::getValue).orElse(""));
      } else if (event instanceof CollectionEndEvent) {
        open.pop();
      } else if (event instanceof AliasEvent alias && open.contains(alias.getAlias().getValue())) {
        throw new YamlEngineException(
            "the anchor %s contains itself".formatted(alias.getAlias().getValue()));
      }
      if (open.size() > DEPTH_MAX) {
        throw new YamlEngineException("more than %d levels".formatted(DEPTH_MAX));
      }
    }
  }

  private ComposeNode node(Node node, ComposeNode.Place place, int depth) {
    if (++values > VALUES_MAX || depth > DEPTH_MAX) {
      throw new YamlEngineException(
          values > VALUES_MAX
              ? "more than %d values, aliases counted each time".formatted(VALUES_MAX)
              : "more than %d levels".formatted(DEPTH_MAX));
    }
    return switch (node) {
      case ScalarNode scalar -> {
        boolean isNull = scalar.getTag().equals(Tag.NULL);
        yield new Scalar(isNull ? Value.nothing() : Value.of(scalar.getValue()), place);
      }
      case SequenceNode sequence -> {
        var items = new ArrayList<ComposeNode>();
        for (var item : sequence.getValue()) {
          items.add(node(item, place(item), depth + 1));
        }
        yield new Sequence(items, place);
      }
      case MappingNode mapping -> mapping(mapping, place, depth);
      default -> throw new YamlEngineException("unexpected " + node.getNodeType());
    };
  }

  private Mapping mapping(MappingNode mapping, ComposeNode.Place place, int depth) {
    var fields = new LinkedHashMap<String, ComposeNode>();
    var replaced = new TreeSet<String>();
    for (var tuple : mapping.getValue()) {
      var at = place(tuple.getKeyNode());
      if (!(tuple.getKeyNode() instanceof ScalarNode key)) {
        faults.fault(at, "", "a key must be a text");
        continue;
      }
      var name = key.getValue();
      var value = tuple.getValueNode();
      var tag = value.getTag().getValue();
      if (tag.equals("!reset") || tag.equals("!override")) {
        replaced.add(name);
      } else if (tag.startsWith("!") && !value.getTag().equals(Tag.ENV_TAG)) {
        faults.fault(at, name, "unknown tag %s (!reset and !override are known)".formatted(tag));
      }
      if (!tag.equals("!reset") && fields.put(name, node(value, at, depth + 1)) != null) {
        faults.fault(at, name, "the key is there twice");
      }
    }
    return new Mapping(fields, replaced, place);
  }

  private ComposeNode.Place place(Node node) {
    return node.getStartMark()
        .map(mark -> new ComposeNode.Place(file, mark.getLine() + 1, mark.getColumn() + 1))
        .orElse(new ComposeNode.Place(file, 1, 1));
  }
}
