package skep.cluster.api.json;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import skep.text.Value;

/// The form in which a client of Docker's API gave a service. skep stores every service in one
/// form, with all its parts. The client reads back what it wrote, as from Docker.
///
/// @param spec in the stored form
/// @param marks of what the client left out or put elsewhere, stored with the spec
record ServiceForm(Map<String, @Nullable Object> spec, List<String> marks) {
  private static final String TEMPLATE = "TaskTemplate";
  private static final String NETWORKS = "Networks";
  private static final String ENDPOINT = "EndpointSpec";
  private static final String PORTS = "Ports";
  private static final String TARGET = "TargetPort";
  private static final List<String> PARTS = List.of("Resources", "RestartPolicy", "Placement");

  /// @param given parsed request body
  static ServiceForm of(Map<?, ?> given) {
    var spec = fields(given);
    var marks = new ArrayList<String>();
    var endpoint = fields(spec.get(ENDPOINT));
    if (spec.get(ENDPOINT) == null) {
      marks.add(ENDPOINT);
    } else if (endpoint.get(PORTS) instanceof List<?> ports) {
      endpoint.put(PORTS, withTargets(ports, marks));
      spec.put(ENDPOINT, endpoint);
    }
    if (spec.get(TEMPLATE) instanceof Map<?, ?> before) {
      var template = fields(before);
      PARTS.stream()
          .filter(part -> template.get(part) == null)
          .forEach(part -> marks.add(TEMPLATE + "." + part));
      var networks = spec.remove(NETWORKS);
      if (networks instanceof List<?> beside
          && !beside.isEmpty()
          && !(template.get(NETWORKS) instanceof List<?> own && !own.isEmpty())) {
        template.put(NETWORKS, networks);
        marks.add(NETWORKS);
      }
      spec.put(TEMPLATE, template);
    }
    return new ServiceForm(spec, marks);
  }

  /// A port that is published without a target leads to the same port of the containers.
  private static List<Object> withTargets(List<?> ports, List<String> marks) {
    var complete = new ArrayList<Object>();
    for (var given : ports) {
      var port = fields(given);
      var target = port.get(TARGET);
      boolean isWithout =
          target == null || (target instanceof BigDecimal number && number.signum() == 0);
      if (isWithout && port.get("PublishedPort") instanceof BigDecimal published) {
        port.put(TARGET, published);
        marks.add(TARGET + "." + published);
      }
      complete.add(given instanceof Map ? port : given);
    }
    return complete;
  }

  private static Map<String, @Nullable Object> fields(@Nullable Object given) {
    var fields = new TreeMap<String, @Nullable Object>(String.CASE_INSENSITIVE_ORDER);
    if (given instanceof Map<?, ?> map) {
      map.forEach((name, value) -> fields.put(String.valueOf(name), value));
    }
    return fields;
  }

  /// The spec as its client wrote it.
  static Value shown(Value spec, List<String> marks) {
    var shown = spec;
    for (var mark : marks) {
      if (mark.startsWith(TARGET)) {
        var published = mark.substring(TARGET.length() + 1);
        var ports = shown.at(ENDPOINT + "." + PORTS).items();
        shown =
            shown.with(
                ENDPOINT + "." + PORTS, Value.list(ports, port -> withoutTarget(port, published)));
      } else if (mark.equals(NETWORKS)) {
        var inside = TEMPLATE + "." + NETWORKS;
        shown = shown.with(NETWORKS, shown.at(inside)).with(inside, Value.nothing());
      } else {
        shown = shown.with(mark, Value.nothing());
      }
    }
    return shown;
  }

  private static Value withoutTarget(Value port, String published) {
    return port.get("PublishedPort").text().equals(published)
        ? port.with(TARGET, Value.nothing())
        : port;
  }
}
