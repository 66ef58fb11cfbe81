package skep.ingress.http;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.model.RouteSpec;

/// Finds the route of a request.
///
/// @param <R> a route
public final class RouteTable<R> {
  private static final String ALL_HOSTS = "*";

  private final Function<R, RouteSpec> spec;
  private final Map<String, List<R>> byHost = new LinkedHashMap<>();
  private final @Nullable List<R> ofAllHosts;

  public RouteTable(List<R> routes, Function<R, RouteSpec> spec) {
    this.spec = spec;
    for (var route : routes) {
      byHost.computeIfAbsent(spec.apply(route).match().host(), _ -> new ArrayList<>()).add(route);
    }
    var order = Comparator.<R>comparingInt(route -> priority(spec.apply(route))).reversed();
    byHost.values().forEach(ofHost -> ofHost.sort(order));
    ofAllHosts = byHost.get(ALL_HOSTS);
  }

  /// The route for a request; empty if there is none.
  ///
  /// @param host in lower case, without a port
  /// @param path as the client sent it
  /// @throws BadMessage if the path leads to different routes, depending on how it is read. A task
  ///   could read it as one that another route protects
  public Optional<R> find(String host, String path) throws BadMessage {
    if (isPlain(path)) {
      return matching(host, path);
    }
    var asSent = matching(host, path);
    // Some programs remove parameters before they decode a path, others after it.
    for (var reading : List.of(resolved(path), resolved(path.replaceAll(";[^/]*", "")))) {
      // Programs differ in what they take for `..` and for the segment that it removes.
      boolean isUpwards = (reading + "/").contains("/../") && hasRoutesByPath(host);
      if (isUpwards || !asSent.equals(matching(host, reading))) {
        throw new BadMessage(400, "an ambiguous path");
      }
    }
    return asSent;
  }

  private boolean hasRoutesByPath(String host) {
    return Stream.of(host, wildcard(host), ALL_HOSTS)
        .flatMap(name -> byHost.getOrDefault(name, List.of()).stream())
        .anyMatch(route -> !spec.apply(route).match().path().equals("/"));
  }

  /// The most exact host name wins, unless a route for all hosts was given a higher priority.
  private Optional<R> matching(String host, String path) {
    var named = first(byHost.get(host), path);
    if (named.isEmpty()) {
      named = first(byHost.get(wildcard(host)), path);
    }
    var general = first(ofAllHosts, path);
    if (named.isEmpty() || general.isEmpty()) {
      return named.isEmpty() ? general : named;
    }
    return spec.apply(general.get()).priority() > priority(spec.apply(named.get()))
        ? general
        : named;
  }

  private static String wildcard(String host) {
    int dot = host.indexOf('.');
    return dot > 0 ? "*" + host.substring(dot) : host;
  }

  private Optional<R> first(@Nullable List<R> routes, String path) {
    if (routes != null) {
      for (var route : routes) {
        if (spec.apply(route).match().hasPath(path)) {
          return Optional.of(route);
        }
      }
    }
    return Optional.empty();
  }

  /// The default is Traefik's, the length of the rule, so that labels with and without priorities
  /// keep their order.
  private static int priority(RouteSpec route) {
    if (route.priority() > 0) {
      return route.priority();
    }
    var path = route.match().path();
    int ofPath = path.equals("/") ? 0 : " && PathPrefix(``)".length() + path.length();
    return "Host(``)".length()
        + route.match().host().length()
        + ofPath
        - (path.endsWith("*") ? 1 : 0);
  }

  /// Whether every program reads the path alike.
  private static boolean isPlain(String path) {
    for (int i = 0; i < path.length(); i++) {
      char c = path.charAt(i);
      if (c == '%' || c == '\\' || c == ';') {
        return false;
      }
      if (c == '/' && i + 1 < path.length()) {
        char next = path.charAt(i + 1);
        if (next == '/' || next == '.') {
          return false;
        }
      }
    }
    return true;
  }

  /// The path with all but `..` resolved that some program resolves: `%2F`, `//`, `\`, `;x`.
  private static String resolved(String path) {
    var segments = new ArrayList<String>();
    var decoded = decoded(path).replace('\\', '/');
    for (var segment : decoded.split("/")) {
      int parameter = segment.indexOf(';');
      var name = parameter < 0 ? segment : segment.substring(0, parameter);
      if (!name.isEmpty() && !name.equals(".")) {
        segments.add(name);
      }
    }
    return "/"
        + String.join("/", segments)
        + (decoded.endsWith("/") && !segments.isEmpty() ? "/" : "");
  }

  private static String decoded(String path) {
    var text = new StringBuilder(path.length());
    for (int i = 0; i < path.length(); i++) {
      char c = path.charAt(i);
      int high = c == '%' && i + 2 < path.length() ? Character.digit(path.charAt(i + 1), 16) : -1;
      int low = high >= 0 ? Character.digit(path.charAt(i + 2), 16) : -1;
      if (low >= 0) {
        text.append((char) (16 * high + low));
        i += 2;
      } else {
        text.append(c);
      }
    }
    return text.toString();
  }
}
