package skep.core.requests;

import java.util.List;
import java.util.TreeMap;
import skep.core.requests.ControlException.Kind;
import skep.core.revisions.Revisions;
import skep.core.routing.PageConfigs;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.model.Limits;
import skep.model.Service;
import skep.model.StoredFile.Config;
import skep.spec.RoutePage;

/// Refuses error pages that are missing or too large. What was stored before passes, so that a
/// service can still be scaled or rolled back.
record PageRules(ClusterState before, ClusterState after) {
  /// Every proxy has all pages in its heap.
  private static final int TOTAL_BYTES_MAX = 2 << 20;

  /// @param actions those that lead from `before` to `after`
  /// @param isRollback whether the request only brings back earlier specs
  void check(List<StoreAction> actions, boolean isRollback) {
    if (actions.stream().noneMatch(it -> List.of(Service.KIND, Config.KIND).contains(it.kind()))) {
      return;
    }
    for (var service : after.services().values()) {
      PageConfigs.named(service).forEach((page, name) -> check(service, page, name));
    }
    long total = total(after);
    if (!isRollback && total > TOTAL_BYTES_MAX && total > total(before)) {
      throw new ControlException(
          Kind.PRECONDITION,
          "the error pages of all projects would have %d KiB, and the limit is %d KiB"
              .formatted(total >> 10, TOTAL_BYTES_MAX >> 10),
          "make them smaller, or remove some; nothing was changed");
    }
  }

  private void check(Service service, RoutePage page, String name) {
    var config = PageConfigs.find(after, service, name);
    if (config.filter(it -> PageConfigs.bytes(it) <= RoutePage.BYTES_MAX).isPresent()) {
      return;
    }
    boolean wasNamed =
        before.service(service.id()).stream()
            .flatMap(old -> Revisions.specs(before, old))
            .anyMatch(spec -> name.equals(spec.labels().get(page.label())));
    if (wasNamed && config.equals(PageConfigs.find(before, service, name))) {
      return;
    }
    var subject = "service %s: the %s page".formatted(service.name(), page.key());
    if (config.isEmpty()) {
      throw new ControlException(
          Kind.NOT_FOUND,
          "%s needs the config %s in the service's stack"
              .formatted(subject, Limits.shortened(name)),
          "name the file under x-skep-pages in the Compose file; nothing was changed");
    }
    throw new ControlException(
        Kind.INVALID,
        "%s in config %s has %d bytes, and the limit is %d KiB"
            .formatted(subject, name, PageConfigs.bytes(config.get()), RoutePage.BYTES_MAX >> 10),
        "load images and fonts from another host; nothing was changed");
  }

  private static long total(ClusterState state) {
    var sizes = new TreeMap<String, Integer>();
    for (var service : state.services().values()) {
      PageConfigs.ofService(state, service)
          .forEach(it -> sizes.put(it.id(), PageConfigs.bytes(it)));
    }
    return sizes.values().stream().mapToLong(Integer::longValue).sum();
  }
}
