package skep.ingress;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.auth.AuthClient;
import skep.ingress.http.ClientAddresses;
import skep.ingress.http.RouteTable;
import skep.ingress.http.Routing;
import skep.ingress.password.Passwords;
import skep.ingress.table.CanaryReport;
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

  /// By id, with one character for each byte.
  private final TreeMap<String, String> pages = new TreeMap<>();

  private final RateLimiter rateLimiter = new RateLimiter();
  private final NodeReadiness readiness = new NodeReadiness();
  private final HealthCheckers healthCheckers = new HealthCheckers();
  private @Nullable Passwords passwords;
  private volatile @Nullable AuthClient authClient;
  private volatile Routing<ServedRoute> routing;

  public ServedRoutes(DataPathSettings settings) {
    this.settings = settings;
    this.routing = routing(List.of(), HttpPorts.DEFAULT, settings);
  }

  public synchronized void apply(IngressTable table) {
    if (authClient == null
        && table.httpRoutes().stream()
            .anyMatch(route -> !route.spec().guards().forwardAuths().isEmpty())) {
      authClient = new AuthClient(settings.nodeId());
    }
    decodePages(table.pages());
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
    readiness.update(
        List.copyOf(byMatch.values()), table.httpPorts().drained().contains(settings.nodeId()));
    settings.certificates().chooseFor(table.httpRoutes().stream().map(HttpRoute::spec).toList());
    routing = routing(new ArrayList<>(byMatch.values()), table.httpPorts(), settings);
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

  public NodeReadiness readiness() {
    return readiness;
  }

  public HealthCheckers healthCheckers() {
    return healthCheckers;
  }

  public RateLimiter rateLimiter() {
    return rateLimiter;
  }

  /// Exists from the first route with forward auth on.
  public AuthClient authClient() {
    return Objects.requireNonNull(authClient);
  }

  /// No more tables will come, so no request waits for one.
  public synchronized void stopHolding() {
    byMatch.values().forEach(route -> route.requests().hold().close());
  }

  /// Ends the connections to auth servers.
  public synchronized void close() {
    if (authClient != null) {
      authClient.close();
    }
  }

  /// The decisions of the current table.
  public Routing<ServedRoute> routing() {
    return routing;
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

  public synchronized List<CanaryReport> canaries() {
    return byMatch.values().stream().flatMap(route -> route.canaryReport().stream()).toList();
  }

  public RequestLog requests() {
    return settings.requests();
  }

  private ServedRoute served(@Nullable ServedRoute before, HttpRoute route) {
    var served = before == null ? new ServedRoute(route, settings) : before;
    served.updatePages(route, pages);
    if (before != null) {
      before.update(route);
    }
    return served;
  }

  /// The content under an id never changes.
  private void decodePages(SortedMap<String, String> encoded) {
    pages.keySet().retainAll(encoded.keySet());
    encoded.forEach((id, data) ->
        pages.computeIfAbsent(
            id, _ -> new String(Base64.getDecoder().decode(data), StandardCharsets.ISO_8859_1)));
  }

  private static Routing<ServedRoute> routing(
      List<ServedRoute> routes, HttpPorts ports, DataPathSettings settings) {
    var table = new RouteTable<>(routes, ServedRoute::spec);
    return new Routing<>(
        table,
        ServedRoute::spec,
        ServedRoute::pages,
        ports,
        new ClientAddresses(ports.proxies(), routes.stream().map(ServedRoute::spec).toList()),
        settings.certificates()::answer);
  }
}
