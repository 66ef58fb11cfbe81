package skep.compose;

import java.util.function.Function;
import skep.spec.ServiceParts;
import skep.text.Value;

/// One service of a Compose file. Reads its values, and reports faults at their place in the file.
record ServiceReader(String stack, String name, ComposeNode service, ComposeProject project) {
  ComposeNode deploy() {
    return service.get("deploy").orElse(ComposeNode.text("", service.place()));
  }

  ComposeFaults faults() {
    return project.faults();
  }

  String path(String key) {
    return "services." + name + (key.isEmpty() ? "" : "." + key);
  }

  ComposeNode.Place place(String key) {
    return service.get(key).map(ComposeNode::place).orElse(service.place());
  }

  void fault(String key, String message) {
    faults().fault(place(key), path(key), message);
  }

  void ignored(String key, String why) {
    if (service.has(key)) {
      faults().warn(place(key), path(key), "has no effect: " + why);
    }
  }

  /// The field `key` of a mapping; nothing, and a fault, when its value cannot be valid.
  Value read(ComposeNode node, String key, Function<String, Value> parser) {
    try {
      return node.has(key) ? parser.apply(node.text(key)) : Value.nothing();
    } catch (IllegalArgumentException e) {
      var place = node.get(key).map(ComposeNode::place).orElse(node.place());
      faults().fault(place, path(""), "%s: %s".formatted(key, e.getMessage()));
      return Value.nothing();
    }
  }

  Value nanos(ComposeNode node, String key) {
    return read(node, key, ServiceParts::duration);
  }
}
