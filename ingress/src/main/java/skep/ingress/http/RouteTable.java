package skep.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;

/// A table that finds the route of a request.
///
/// The most exact route wins: first by host name, then by path. If that is a router of Traefik, one
/// with a higher priority takes its place. {@link #forTls}, {@link #guarded} and {@link #inAnyCase}
/// are the exceptions.
///
/// @param <R> a route
public final class RouteTable<R> {
  private static final String ALL_HOSTS = "*";

  private static final Comparator<Match> LONGEST_PATH_FIRST =
      Comparator.<Match>comparingInt(match -> -length(match))
          .thenComparing(match -> !match.path().endsWith("$"))
          .thenComparing(match -> match.path().endsWith("*"));

  /// For each host name of a route, all routes that may get its requests; the most exact one first.
  private final Map<String, List<Entry<R>>> byHost = new LinkedHashMap<>();

  private record Entry<R>(R route, RouteSpec spec) {
    boolean restricts() {
      return spec.protects() || !spec.guards().isEmpty() || spec.bodyMax() > 0;
    }

    /// Whether it refuses at least the clients and the bodies that `other` refuses.
    boolean restrictsLike(RouteSpec other) {
      return spec.protectsLike(other)
          && (other.bodyMax() == 0 || (spec.bodyMax() > 0 && spec.bodyMax() <= other.bodyMax()));
    }
  }

  public RouteTable(List<R> routes, Function<R, RouteSpec> spec) {
    var own = new LinkedHashMap<String, List<Entry<R>>>();
    routes.stream()
        .map(route -> new Entry<>(route, spec.apply(route)))
        .sorted(Comparator.comparing(entry -> entry.spec().match(), LONGEST_PATH_FIRST))
        .forEach(entry ->
            own.computeIfAbsent(entry.spec().match().host(), _ -> new ArrayList<>()).add(entry));
    for (var host : own.keySet()) {
      var names = Stream.of(host, wildcard(host), ALL_HOSTS).distinct();
      byHost.put(host, names.flatMap(name -> own.getOrDefault(name, List.of()).stream()).toList());
    }
  }

  /// The route for a request; empty if there is none.
  ///
  /// @param host in lower case, without a port
  /// @param path as the client sent it
  /// @throws BadMessage if the path leads to different routes, depending on how it is read. A task
  ///   could read it as one that another route protects
  public Optional<R> find(String host, String path, boolean isTls) throws BadMessage {
    var routes = routesOf(host);
    var asSent = inAnyCase(routes, path, isTls);
    if (isPlain(path)) {
      return asSent;
    }
    boolean hasPaths = routes.stream().anyMatch(entry -> !entry.spec().match().path().equals("/"));
    // Some programs remove parameters before they decode a path, others after it.
    for (var reading : List.of(resolved(path), resolved(path.replaceAll(";[^/]*", "")))) {
      // Programs differ in what they take for `..` and for the segment that it removes.
      boolean isUpwards = hasPaths && (reading + "/").contains("/../");
      if (isUpwards || !asSent.equals(inAnyCase(routes, reading, isTls))) {
        throw new BadMessage(400, "an ambiguous path");
      }
    }
    return asSent;
  }

  private List<Entry<R>> routesOf(String host) {
    var named = byHost.get(host);
    return named != null
        ? named
        : byHost.getOrDefault(wildcard(host), byHost.getOrDefault(ALL_HOSTS, List.of()));
  }

  private static String wildcard(String host) {
    int dot = host.indexOf('.');
    return dot > 0 ? "*" + host.substring(dot) : host;
  }

  /// Some applications ignore the case of a path and others do not, so the route must protect both
  /// readings.
  private Optional<R> inAnyCase(List<Entry<R>> routes, String path, boolean isTls)
      throws BadMessage {
    var asSent = matching(routes, path, isTls);
    if (asSent == null) {
      return Optional.empty();
    }
    var strictest = asSent;
    for (var entry : routes) {
      var prefix = entry.restricts() ? entry.spec().match().pathPrefix() : "";
      if (path.startsWith(prefix)
          || prefix.length() <= length(asSent.spec().match())
          || !path.regionMatches(true, 0, prefix, 0, prefix.length())) {
        continue;
      }
      var rivals =
          routes.stream().filter(it -> it.restricts() || it.spec().match().hasPath(path)).toList();
      var other = matching(rivals, prefix + path.substring(prefix.length()), isTls);
      if (other != null && !strictest.restrictsLike(other.spec())) {
        if (!other.spec().protectsLike(strictest.spec())) {
          throw new BadMessage(400, "an ambiguous path");
        }
        strictest = other;
      }
    }
    return Optional.of(strictest.route());
  }

  private @Nullable Entry<R> matching(List<Entry<R>> routes, String path, boolean isTls) {
    var best = best(routes, path, _ -> true);
    if (best == null) {
      return null;
    }
    if (isTls && !best.spec().wantsTls()) {
      best = forTls(routes, path, best);
    }
    if (routes.size() > 1 && !best.spec().protects()) {
      best = guarded(routes, path, best);
    }
    return best;
  }

  /// A route for plain HTTP leaves requests with TLS to the host's route for HTTPS. It keeps them
  /// if it protects, or if there is none: Traefik may have had TLS by settings that are in no
  /// label.
  private Entry<R> forTls(List<Entry<R>> routes, String path, Entry<R> plain) {
    var secure =
        best(
            routes,
            path,
            spec -> spec.wantsTls() && (spec.protects() || !spec.match().host().equals(ALL_HOSTS)));
    var stricter = best(routes, path, spec -> spec.wantsTls() || spec.protects());
    if (secure == null || stricter == null) {
      return plain;
    }
    // Traefik gives the request to its router with TLS, whose protections must hold.
    boolean isBypass =
        secure.spec().priority() > 0
            && secure.spec().protects()
            && !stricter.spec().protectsLike(secure.spec());
    return isBypass ? secure : stricter;
  }

  /// An open route never hides a route of its host, or a router of Traefik, that protects a longer
  /// path. Two routers may have been on different entry points, where priorities do not compete.
  private Entry<R> guarded(List<Entry<R>> routes, String path, Entry<R> open) {
    var guard =
        best(
            routes,
            path,
            spec ->
                spec.protects()
                    && (spec.priority() > 0
                        || spec.match().host().equals(open.spec().match().host()))
                    && length(spec.match()) > length(open.spec().match()));
    return guard == null ? open : guard;
  }

  private static int length(Match match) {
    return match.pathPrefix().length();
  }

  private @Nullable Entry<R> best(List<Entry<R>> routes, String path, Predicate<RouteSpec> counts) {
    Entry<R> best = null;
    for (var entry : routes) {
      var spec = entry.spec();
      boolean isBetter = best == null || spec.priority() > best.spec().priority();
      if (isBetter && spec.match().hasPath(path) && counts.test(spec)) {
        if (spec.priority() == 0) {
          return entry;
        }
        best = entry;
      }
    }
    return best;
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
    // Decoding as UTF-8 matters when case is ignored: the Kelvin sign, for example, then equals
    // `k`.
    return new String(text.toString().getBytes(ISO_8859_1), UTF_8);
  }
}
