package skep.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.text.JsonText;
import skep.text.Value;

/// The fields in which two specs of a service differ. The order of variables, mounts, ports and
/// files does not count, nor does what Docker's client adds by itself.
public final class SpecDifference {
  private static final String CONTAINER = "TaskTemplate.ContainerSpec.";

  /// Texts longer than this are not shown in full.
  private static final int SHOWN_MAX = 60;

  private SpecDifference() {}

  /// One line for each field, for people; none when the specs ask for the same. Values of the
  /// environment and credentials are not shown.
  ///
  /// @param names the name of a network by its id
  public static List<String> of(
      ServiceSpec before, ServiceSpec after, UnaryOperator<String> names) {
    var details = new ArrayList<String>();
    boolean hidesTexts =
        before.labels().containsKey(ComposeLabels.HIDES_TEXTS)
            || after.labels().containsKey(ComposeLabels.HIDES_TEXTS);
    differences("", comparable(before, names), comparable(after, names), hidesTexts, details);
    return details;
  }

  /// The spec as a document in which only what counts can differ.
  public static Value comparable(ServiceSpec spec, UnaryOperator<String> names) {
    var full = JsonText.read(ModelJson.write(spec));
    // The label says what the image says.
    var labels = new TreeMap<>(full.get("Labels").fields());
    labels.remove(ClusterObject.STACK_IMAGE_LABEL);
    ComposeLabels.NOTES.forEach(labels::remove);
    return full.with("Labels", new Value.Fields(labels))
        .with("SkepForm", Value.nothing())
        .with("SkepSetByCommand", Value.nothing())
        .with(CONTAINER + "Env", keyed(full.at(CONTAINER + "Env"), ""))
        .with(CONTAINER + "Secrets", keyed(full.at(CONTAINER + "Secrets"), "File.Name"))
        .with(CONTAINER + "Configs", keyed(full.at(CONTAINER + "Configs"), "File.Name"))
        .with(CONTAINER + "Mounts", keyed(full.at(CONTAINER + "Mounts"), "Target"))
        .with("EndpointSpec.Ports", ports(full.at("EndpointSpec.Ports")))
        .with("TaskTemplate.Placement.Platforms", Value.nothing())
        .with("TaskTemplate.Networks", networks(full.at("TaskTemplate.Networks"), names));
  }

  /// A list as a mapping, so that the order of its items does not count: `A=1` under `A`, an object
  /// under its field `key`.
  private static Value keyed(Value list, String key) {
    var byKey = new TreeMap<String, Value>();
    for (var item : list.items()) {
      var text = key.isEmpty() ? item.text() : item.at(key).text();
      int equals = key.isEmpty() ? text.indexOf('=') : -1;
      byKey.put(
          equals < 0 ? text : text.substring(0, equals),
          equals < 0 ? item : Value.of(text.substring(equals + 1)));
    }
    return new Value.Fields(byKey);
  }

  private static Value ports(Value list) {
    var byPort = new TreeMap<String, Value>();
    for (var port : list.items()) {
      byPort.put(
          "%s->%s/%s"
              .formatted(
                  port.get("PublishedPort").text(),
                  port.get("TargetPort").text(),
                  port.get("Protocol").text()),
          port);
    }
    return new Value.Fields(byPort);
  }

  private static Value networks(Value list, UnaryOperator<String> names) {
    var byName = new TreeMap<String, Value>();
    list.items()
        .forEach(network ->
            byName.put(
                names.apply(network.get("Target").text()),
                network.with("Target", Value.nothing())));
    return new Value.Fields(byName);
  }

  private static void differences(
      String path, Value before, Value after, boolean hidesTexts, List<String> details) {
    if (before.equals(after) || (isAbsent(before) && isAbsent(after))) {
      return;
    }
    if (before instanceof Value.Fields(var old) && after instanceof Value.Fields(var now)) {
      var names = new TreeSet<>(old.keySet());
      names.addAll(now.keySet());
      names.forEach(name ->
          differences(path + "." + name, before.get(name), after.get(name), hidesTexts, details));
      return;
    }
    var name = path.replaceFirst("^\\.(?:TaskTemplate\\.)?(?:ContainerSpec\\.)?", "");
    if (name.endsWith(".SkepVersionID")) {
      details.add(name.replace(".SkepVersionID", ": other data"));
      return;
    }
    // A value of the environment may be a password.
    boolean isHidden =
        name.startsWith("Env")
            || name.startsWith("SkepHooks")
            || name.startsWith("PullOptions")
            || (hidesTexts
                && (hasText(before) || hasText(after))
                && !name.matches("Image|EndpointSpec.*"));
    // The name of a port says all.
    boolean isPort =
        name.startsWith("EndpointSpec.Ports.")
            && (before instanceof Value.Fields || after instanceof Value.Fields);
    details.add(
        isHidden || isPort
            ? name + (before.isPresent() ? after.isPresent() ? " changed" : " removed" : " added")
            : "%s: %s -> %s".formatted(name, shown(name, before), shown(name, after)));
  }

  private static boolean hasText(Value value) {
    return value.isPresent() && !(value instanceof Value.Num || value instanceof Value.Bool);
  }

  /// An empty list or mapping asks for nothing. An empty text, 0 and false are values.
  private static boolean isAbsent(Value value) {
    return switch (value) {
      case Value.Nothing _, Value.Items _, Value.Fields _ -> !value.isTrue();
      case Value.Text _, Value.Num _, Value.Bool _ -> false;
    };
  }

  private static String shown(String name, Value value) {
    if (isAbsent(value)) {
      return "none";
    }
    var text = value.text().isEmpty() ? "\"\"" : value.text();
    // These sections are short, and truncation would hide `Order`, which is their last field.
    boolean isWhole = name.matches("(Update|Rollback)Config");
    return text.length() > SHOWN_MAX && !isWhole ? text.substring(0, SHOWN_MAX) + "..." : text;
  }
}
