package skep.ingress;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.http.BadMessage;
import skep.ingress.http.RouteTable;
import skep.ingress.password.Passwords;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.RouteSpec.Match;

/// The HTTP routes of a data path. A new table takes the place of the old one between two requests.
/// Any thread may call it.
public final class ServedRoutes {
  private final DataPathSettings settings;
  private final TreeMap<Match, ServedRoute> byMatch = new TreeMap<>();

  /// Removed, but with requests that are not answered yet.
  private final List<ServedRoute> leaving = new ArrayList<>();

  private @Nullable Passwords passwords;
  private volatile RouteTable<ServedRoute> current = table(List.of());
  private volatile HttpPorts ports = HttpPorts.DEFAULT;

  public ServedRoutes(DataPathSettings settings) {
    this.settings = settings;
  }

  public synchronized void apply(IngressTable table) {
    var before = new TreeMap<>(byMatch);
    byMatch.clear();
    for (var route : table.httpRoutes()) {
      byMatch.put(route.match(), served(before.get(route.match()), route));
    }
    for (var gone : before.entrySet()) {
      if (!byMatch.containsKey(gone.getKey())) {
        gone.getValue().leave();
        leaving.add(gone.getValue());
      }
    }
    settings.certificates().chooseFor(table.httpRoutes().stream().map(HttpRoute::spec).toList());
    ports = table.httpPorts();
    current = table(new ArrayList<>(byMatch.values()));
  }

  /// Begins with the first route that has users.
  public synchronized Passwords passwords() {
    var known = passwords;
    if (known == null) {
      known = new Passwords();
      passwords = known;
    }
    return known;
  }

  /// The node's own answer on plain HTTP, for certificate authorities; empty for requests of
  /// others.
  public Optional<String> ownAnswer(String path) {
    return settings.certificates().answer(path);
  }

  /// The route for a request.
  ///
  /// @throws BadMessage if the path is ambiguous
  public Optional<ServedRoute> find(String host, String path, boolean isTls) throws BadMessage {
    return current.find(host, path, isTls);
  }

  /// Ids of tasks that are no longer in the table and have not answered all requests yet.
  public synchronized List<String> awaited() {
    leaving.removeIf(route -> route.awaited().isEmpty());
    return Stream.concat(byMatch.values().stream(), leaving.stream())
        .flatMap(route -> route.awaited().stream())
        .sorted()
        .distinct()
        .toList();
  }

  /// Whether a task has not answered all requests yet.
  public synchronized boolean isAwaited() {
    return byMatch.values().stream().anyMatch(ServedRoute::isAwaited)
        || leaving.stream().anyMatch(ServedRoute::isAwaited);
  }

  /// In order of host name and path.
  public synchronized List<RouteCounters> counters() {
    return byMatch.values().stream().map(ServedRoute::counters).toList();
  }

  public RequestLog requests() {
    return settings.requests();
  }

  public HttpPorts ports() {
    return ports;
  }

  private ServedRoute served(@Nullable ServedRoute before, HttpRoute route) {
    if (before == null) {
      return new ServedRoute(route, settings);
    }
    before.update(route);
    return before;
  }

  private static RouteTable<ServedRoute> table(List<ServedRoute> routes) {
    return new RouteTable<>(routes, ServedRoute::spec);
  }
}
