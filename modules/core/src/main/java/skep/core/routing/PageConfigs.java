package skep.core.routing;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.RouteLabels;
import skep.model.Service;
import skep.model.StoredFile;
import skep.model.StoredFile.Config;
import skep.spec.RoutePage;

/// Finds the configs that have the error pages of routes.
public final class PageConfigs {
  private PageConfigs() {}

  /// The names of the configs that a service's routes ask for.
  public static SortedMap<RoutePage, String> named(Service service) {
    return RouteLabels.areIn(service.labels())
        ? RoutePage.configsIn(service.labels())
        : new TreeMap<>();
  }

  /// A page is public, so a service cannot name the config of another stack, or of none.
  public static Optional<Config> find(ClusterState state, Service service, String name) {
    return state
        .object(Config.KIND, state.ids(Config.KIND).getOrDefault(name, ""))
        .filter(config -> !config.stack().isEmpty() && config.stack().equals(service.stack()));
  }

  /// Those of [#named] that exist.
  public static List<StoredFile> ofService(ClusterState state, Service service) {
    return named(service).values().stream()
        .<StoredFile>flatMap(name -> find(state, service, name).stream())
        .toList();
  }

  /// The size of the data, without decoding it.
  public static int bytes(StoredFile config) {
    var data = config.spec().data();
    return data.length() / 4 * 3 - (data.endsWith("==") ? 2 : data.endsWith("=") ? 1 : 0);
  }

  /// See [HttpRoute#pages]. After a rollback a config may be gone or too large; the built-in page
  /// then takes its place.
  static SortedMap<String, String> ids(ClusterState state, Service service) {
    var ids = new TreeMap<String, String>();
    named(service)
        .forEach((page, name) ->
            find(state, service, name)
                .filter(config -> bytes(config) <= RoutePage.BYTES_MAX)
                .ifPresent(config -> ids.put(page.key(), config.versionId())));
    return ids;
  }

  /// The pages of these routes in base64, by id.
  public static SortedMap<String, String> contents(ClusterState state, List<HttpRoute> routes) {
    var ids = HttpRoute.pageIds(routes);
    var contents = new TreeMap<String, String>();
    if (!ids.isEmpty()) {
      state.all(Config.KIND).values().stream()
          .filter(config -> ids.contains(config.versionId()))
          .forEach(config -> contents.put(config.versionId(), config.spec().data()));
    }
    return contents;
  }
}
