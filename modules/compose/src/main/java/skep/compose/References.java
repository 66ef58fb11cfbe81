package skep.compose;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.compose.ComposeNode.Mapping;

/// Checks that everything that services refer to is in the merged file, and that no services wait
/// for each other.
final class References {
  private final Mapping file;
  private final ComposeFaults faults;

  private References(Mapping file, ComposeFaults faults) {
    this.file = file;
    this.faults = faults;
  }

  static void check(Mapping file, ComposeFaults faults) {
    var references = new References(file, faults);
    var waits = new TreeMap<String, List<String>>();
    file.fields("services")
        .forEach((name, service) -> {
          references.service("services." + name, service);
          waits.put(name, List.copyOf(service.fields("depends_on").keySet()));
        });
    dropStartable(waits);
    waits.keySet().forEach(name -> references.circle(name, waits));
  }

  /// Removes the services that can start in some order, which takes linear time. Only services that
  /// are in a circle or wait for one remain.
  private static void dropStartable(Map<String, List<String>> waits) {
    var awaited = new TreeMap<String, Integer>();
    var waiters = new TreeMap<String, List<String>>();
    waits.forEach((name, others) ->
        others.stream()
            .filter(waits::containsKey)
            .forEach(other -> {
              awaited.merge(name, 1, Integer::sum);
              waiters.computeIfAbsent(other, _ -> new ArrayList<>()).add(name);
            }));
    var startable = new ArrayDeque<>(waits.keySet());
    startable.removeIf(awaited::containsKey);
    while (!startable.isEmpty()) {
      var name = startable.remove();
      waits.remove(name);
      for (var waiter : waiters.getOrDefault(name, List.of())) {
        if (awaited.merge(waiter, -1, Integer::sum) == 0) {
          startable.add(waiter);
        }
      }
    }
  }

  private void service(String path, ComposeNode service) {
    service
        .fields("networks")
        .forEach((name, use) -> {
          if (!name.equals("default")) {
            known("networks", "network", name, path + ".networks", use);
          }
        });
    for (var volume : service.items("volumes")) {
      if (volume.text("type").equals("volume") && volume.has("source")) {
        known("volumes", "volume", volume.text("source"), path + ".volumes", volume);
      }
    }
    for (var kind : List.of("secrets", "configs")) {
      for (var use : service.items(kind)) {
        var one = kind.substring(0, kind.length() - 1);
        known(kind, one, use.text("source"), path + "." + kind, use);
      }
    }
    service
        .fields("depends_on")
        .forEach((name, use) -> {
          if (!file.fields("services").containsKey(name) && !use.text("required").equals("false")) {
            faults.warn(
                use.place(), path + ".depends_on", "there is no service %s".formatted(name));
          }
        });
  }

  private void known(String kind, String one, String name, String path, ComposeNode use) {
    var all = file.fields(kind);
    if (!all.containsKey(name)) {
      var meant = ComposeProject.meant(name, all.keySet());
      faults.fault(
          use.place(),
          path,
          "there is no %s %s".formatted(one, name)
              + (meant.isEmpty() ? "; name it under %s:".formatted(kind) : meant));
    }
  }

  /// Reports a service that waits for itself, once: at the smallest name in the circle.
  private void circle(String first, Map<String, List<String>> waits) {
    var way = new ArrayList<>(List.of(first));
    if (leadsBack(first, first, waits, way, new TreeSet<>())
        && way.stream().allMatch(name -> first.compareTo(name) <= 0)) {
      var services = file.mapping("services");
      var place =
          services
              .flatMap(all -> all.get(first))
              .flatMap(service -> service.get("depends_on"))
              .map(ComposeNode::place)
              .orElse(file.place());
      way.add(first);
      faults.fault(
          place,
          "services." + first + ".depends_on",
          "the services wait for each other: " + String.join(", ", way));
    }
  }

  private static boolean leadsBack(
      String at,
      String first,
      Map<String, List<String>> waits,
      List<String> way,
      Set<String> seen) {
    for (var next : waits.getOrDefault(at, List.of())) {
      if (next.equals(first)) {
        return true;
      }
      if (seen.add(next)) {
        way.add(next);
        if (leadsBack(next, first, waits, way, seen)) {
          return true;
        }
        way.removeLast();
      }
    }
    return false;
  }
}
