package skep.project.env;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import skep.model.ModelJson;
import skep.model.PortConfig;
import skep.project.stack.SpecJson;
import skep.text.JsonText;
import skep.text.Value;

/// Carries the difference between two specs over to a third. All else stays as that one has it:
/// pinned images, project files, and whatever was set by command. Pure.
final class SpecPatch {
  private SpecPatch() {}

  /// @param before what the files gave when `live` was deployed
  /// @param after what they give now
  /// @param live as the API returns it
  static Value apply(Value before, Value after, Value live) {
    return patched("", asStored(before), asStored(after), live);
  }

  /// With the defaults that the swarm's specs have.
  private static Value asStored(Value spec) {
    return JsonText.read(ModelJson.write(SpecJson.read(spec)));
  }

  private static Value patched(String path, Value before, Value after, Value live) {
    if (before.equals(after)) {
      return live;
    }
    if (before.equals(live)) {
      return after;
    }
    var key = keyOf(path);
    if (key.isPresent()) {
      var items =
          patched(
              path + ".*",
              byKey(before, key.get()),
              byKey(after, key.get()),
              byKey(live, key.get()));
      return Value.list(items.fields().values(), item -> item);
    }
    if (!(after instanceof Value.Fields)) {
      return after;
    }
    var fields = new LinkedHashMap<>(live.fields());
    var names = new TreeSet<>(before.fields().keySet());
    names.addAll(after.fields().keySet());
    for (var name : names) {
      fields.put(
          name, patched(path + "." + name, before.get(name), after.get(name), live.get(name)));
    }
    fields.values().removeIf(value -> !value.isPresent());
    return new Value.Fields(fields);
  }

  /// What tells the items of a list apart, if commands can add to it. Any other list is one value.
  private static Optional<Function<Value, String>> keyOf(String path) {
    return switch (path.replaceFirst("^\\.TaskTemplate(?:\\.ContainerSpec)?", "")) {
      case ".Env" -> Optional.of(item -> item.text().split("=", 2)[0]);
      case ".Secrets", ".Configs" -> Optional.of(item -> item.at("File.Name").text());
      case ".Networks" -> Optional.of(item -> item.get("Target").text());
      case ".Ulimits" -> Optional.of(item -> item.get("Name").text());
      // Compare parsed ports: the API omits an empty name, so the JSON of equal ports can differ.
      case ".EndpointSpec.Ports" ->
          Optional.of(item -> ModelJson.read(PortConfig.class, item.text()).toString());
      case ".Hosts",
          ".Placement.Constraints",
          ".Placement.Preferences",
          ".DNSConfig.Nameservers",
          ".DNSConfig.Search",
          ".DNSConfig.Options" ->
          Optional.of(Value::text);
      default -> Optional.empty();
    };
  }

  private static Value byKey(Value list, Function<Value, String> key) {
    Map<String, Value> items = new LinkedHashMap<>();
    list.items().forEach(item -> items.put(key.apply(item), item));
    return new Value.Fields(items);
  }
}
