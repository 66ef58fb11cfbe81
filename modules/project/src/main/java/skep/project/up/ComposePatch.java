package skep.project.up;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import skep.base.text.YamlText;
import skep.compose.StackSpecs;
import skep.model.ServiceSpec;
import skep.text.Value;

/// Lines that `up` suggests for a Compose file or an override file. Not thread-safe.
final class ComposePatch {
  private final Map<String, ComposePatch> fields = new LinkedHashMap<>();
  private final List<String> items = new ArrayList<>();

  /// What follows the key on its line.
  private String rest = "";

  /// The key of a service in its file. Its name in the swarm has hyphens for dots.
  static String serviceKey(String stack, ServiceSpec spec) {
    var name = spec.name();
    return spec.taskTemplate().networks().stream()
        .flatMap(network -> network.aliases().reversed().stream())
        .filter(alias -> StackSpecs.serviceName(stack, alias).equals(name))
        .findFirst()
        .orElse(name.substring(stack.length() + 1));
  }

  private ComposePatch at(List<String> path) {
    var node = this;
    for (var key : path) {
      node = node.fields.computeIfAbsent(key, _ -> new ComposePatch());
    }
    return node;
  }

  void put(List<String> path, Value value) {
    at(path).rest = line(value);
  }

  /// Takes the value from a variable, which is then required.
  void putVariable(List<String> path, String variable) {
    at(path).rest = "${%s:?}".formatted(variable);
  }

  void add(List<String> path, Value item) {
    at(path).items.add(line(item));
  }

  /// Removes what earlier files have there.
  void reset(List<String> path) {
    at(path).rest = "!reset null";
  }

  /// Replaces what earlier files have there, instead of being merged with it.
  void override(List<String> path) {
    at(path).rest = "!override";
  }

  /// Replaces what earlier files have there by the defaults.
  void clear(List<String> path) {
    at(path).rest = "!override {}";
  }

  /// Dollar signs are escaped.
  private static String line(Value value) {
    return switch (value) {
      case Value.Fields(var all) ->
          all.entrySet().stream()
              .map(field -> field.getKey() + ": " + line(field.getValue()))
              .collect(joining(", ", "{", "}"));
      case Value.Items(var all) ->
          all.stream().map(ComposePatch::line).collect(joining(", ", "[", "]"));
      default -> YamlText.write(value).strip().replace("$", "$$");
    };
  }

  /// Each line is indented, which YAML allows, and ends with a newline.
  String text() {
    var text = new StringBuilder();
    write(text, "    ");
    return text.toString();
  }

  private void write(StringBuilder text, String indent) {
    fields.forEach((key, node) -> {
      text.append(indent).append(YamlText.write(Value.of(key)).strip()).append(':');
      text.append(node.rest.isEmpty() ? "" : " " + node.rest).append('\n');
      node.write(text, indent + "  ");
    });
    items.forEach(item -> text.append(indent).append("- ").append(item).append('\n'));
  }
}
