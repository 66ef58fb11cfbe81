package skep.shell.service;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import skep.common.ServicesApi;
import skep.model.ComposeOrder;
import skep.model.Service;
import skep.shell.command.CommandContext;

/// Orders the requests of a command that stops several services. The leader makes a service wait
/// only for dependents that are stopping already.
final class DependentsFirst {
  private DependentsFirst() {}

  /// `names` in their order, except that each comes before those that it depends on.
  static List<String> of(CommandContext context, List<String> names) {
    return names.size() < 2 ? names : of(context.get(ServicesApi.list()), names);
  }

  static List<String> of(List<Service> services, List<String> names) {
    var sorted = new ArrayList<String>();
    for (var name : names) {
      var needed = dependencies(services, name);
      var first =
          sorted.stream()
              .filter(other -> find(services, other).stream().anyMatch(needed::contains))
              .findFirst();
      sorted.add(first.map(sorted::indexOf).orElse(sorted.size()), name);
    }
    return sorted;
  }

  /// Direct ones, and those through others.
  private static List<Service> dependencies(List<Service> services, String name) {
    var names = new TreeSet<String>();
    var open = new ArrayDeque<>(find(services, name));
    while (!open.isEmpty()) {
      ComposeOrder.of(open.remove().spec()).dependencies().keySet().stream()
          .filter(names::add)
          .forEach(next -> open.addAll(find(services, next)));
    }
    return services.stream().filter(service -> names.contains(service.name())).toList();
  }

  private static List<Service> find(List<Service> services, String name) {
    var named = services.stream().filter(service -> service.name().equals(name)).toList();
    return named.isEmpty()
        ? services.stream().filter(service -> service.id().startsWith(name)).toList()
        : named;
  }
}
