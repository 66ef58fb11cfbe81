package skep.compose;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import skep.compose.ComposeNode.Mapping;
import skep.model.ComposeOrder;

/// Writes the labels of [ComposeOrder] for the services of a project.
final class OrderLabels {
  private static final String SERVICE = "service:";

  private final ComposeProject project;
  private final Map<String, ComposeNode> services;

  /// What each service waits for, by `depends_on` or implied.
  private final SortedMap<String, SortedSet<String>> waits = new TreeMap<>();

  /// The services whose completion another service awaits, whatever its profile is.
  private final Set<String> awaited;

  OrderLabels(ComposeProject project) {
    this.project = project;
    this.awaited = awaited(project.complete());
    this.services = new TreeMap<>(project.neighbours().fields("services"));
    services.forEach(
        (name, service) -> waits.put(name, new TreeSet<>(service.fields("depends_on").keySet())));
    // Services that link to each other have always been accepted, and must not wait in a circle.
    services.forEach((name, service) ->
        implied(service).keySet().stream()
            .filter(other -> !leadsTo(other, name))
            .forEach(other -> waits.computeIfAbsent(name, _ -> new TreeSet<>()).add(other)));
  }

  /// Returns the services of `file` whose completion another service awaits.
  static Set<String> awaited(Mapping file) {
    return file.fields("services").values().stream()
        .flatMap(service -> service.fields("depends_on").entrySet().stream())
        .filter(use -> use.getValue().text("condition").equals("service_completed_successfully"))
        .map(Map.Entry::getKey)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /// The dependencies that Compose derives from other keys, and for each whether the service
  /// restarts with it.
  static SortedMap<String, Boolean> implied(ComposeNode service) {
    var implied = new TreeMap<String, Boolean>();
    for (var from : service.texts("volumes_from")) {
      implied.put(from.replaceFirst("^" + SERVICE, "").replaceFirst(":.*", ""), false);
    }
    service.texts("links").forEach(link -> implied.put(link.replaceFirst(":.*", ""), true));
    var mode = service.text("network_mode");
    if (mode.startsWith(SERVICE)) {
      implied.put(mode.substring(SERVICE.length()), true);
    }
    return implied;
  }

  private boolean leadsTo(String from, String to) {
    var seen = new TreeSet<String>();
    var open = new ArrayDeque<>(List.of(from));
    while (!open.isEmpty()) {
      var name = open.remove();
      if (seen.add(name)) {
        open.addAll(waits.getOrDefault(name, new TreeSet<>()));
      }
    }
    return seen.contains(to);
  }

  Mapping added(Mapping file) {
    return ComposeProject.eachService(file, this::withLabels);
  }

  private Mapping withLabels(String name, Mapping service) {
    var after = new TreeSet<String>();
    var optional = new TreeSet<String>();
    var restarting = new TreeSet<String>();
    for (var other : waits.getOrDefault(name, new TreeSet<>())) {
      var given = service.fields("depends_on").get(other);
      if (!services.containsKey(other)) {
        continue;
      }
      if (given == null) {
        after.add(other);
      } else if (given.text("required").equals("false")) {
        optional.add(other);
      }
      if (given == null
          ? implied(service).getOrDefault(other, false)
          : given.text("restart").equals("true")) {
        restarting.add(other);
      }
    }
    var added = new LinkedHashMap<String, String>();
    added.put(ComposeOrder.AFTER, joined(after));
    added.put(ComposeOrder.OPTIONAL, joined(optional));
    added.put(ComposeOrder.RESTART_WITH, joined(restarting));
    added.put(ComposeOrder.ONE_SHOT, awaited.contains(name) ? role(service) : "");
    added.values().removeIf(String::isEmpty);
    if (added.isEmpty()) {
      return service;
    }
    var place = service.place();
    var deploy = service.mapping("deploy").orElse(new Mapping(new LinkedHashMap<>(), place));
    var labels = new LinkedHashMap<>(deploy.fields("labels"));
    added.forEach((label, value) -> labels.put(label, ComposeNode.text(value, place)));
    return service.with("deploy", deploy.with("labels", new Mapping(labels, place)));
  }

  private String joined(Collection<String> keys) {
    return keys.stream()
        .map(key -> StackSpecs.serviceName(project.location().name(), key))
        .collect(Collectors.joining(","));
  }

  private static String role(Mapping service) {
    boolean hasPolicy =
        service.mapping("deploy").filter(deploy -> deploy.has("restart_policy")).isPresent()
            || !List.of("", "no").contains(service.text("restart"));
    return hasPolicy ? ComposeOrder.RETRY : ComposeOrder.ONCE;
  }
}
