package skep.model;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.model.RouteSpec.Match;

/// Joins the routers of one service into routes. Traefik ranks its routers separately for HTTP and
/// HTTPS, while here one route has a host name and path for both. Where that loses information, the
/// result refuses at least the requests that Traefik refuses.
final class TraefikRoutes {
  /// Of two routers for the same requests, the greater one is served.
  private static final Comparator<RouteSpec> STRICTNESS =
      Comparator.<RouteSpec, Boolean>comparing(route -> !route.closed().isEmpty())
          .thenComparing(RouteSpec::protects)
          .thenComparing(route -> route.protects() || !route.guards().isEmpty())
          .thenComparingInt(RouteSpec::priority);

  private final SortedSet<String> notes;
  private final TreeMap<Match, RouteSpec> plain = new TreeMap<>();
  private final TreeMap<Match, RouteSpec> secure = new TreeMap<>();
  private final TreeMap<Match, RouteSpec> routes = new TreeMap<>();

  /// Plain routers that redirect to HTTPS. They count where no other router has HTTPS.
  private final List<RouteSpec> redirects = new ArrayList<>();

  /// Plain routers that name no entry point. Traefik's settings may have given them TLS as well.
  private final List<RouteSpec> maybeSecure = new ArrayList<>();

  /// Closed routers on private entry points. They yield to a public router for the same requests,
  /// which is the one that Traefik gives to outside clients.
  private final List<RouteSpec> privates = new ArrayList<>();

  TraefikRoutes(SortedSet<String> notes) {
    this.notes = notes;
  }

  void add(RouteSpec route) {
    (route.wantsTls() ? secure : plain).merge(route.match(), route, this::stricter);
  }

  void addPrivate(RouteSpec route) {
    privates.add(route);
  }

  void addRedirect(RouteSpec route) {
    redirects.add(route);
  }

  void noteMaybeSecure(RouteSpec route) {
    maybeSecure.add(route);
  }

  /// Called once, after all routers were added.
  ///
  /// @param isInternal whether a part of Traefik has these requests on HTTPS, so that a redirect
  ///   does not lead to the task
  List<RouteSpec> join(Predicate<Match> isInternal) {
    privates.forEach(it -> (it.wantsTls() ? secure : plain).putIfAbsent(it.match(), it));
    routes.putAll(plain);
    secure.values().forEach(this::putSecure);
    var targets = routes.values().stream().filter(RouteSpec::wantsTls).toList();
    for (var redirect : redirects) {
      var match = redirect.match();
      if (!secure.containsKey(match) && (routes.containsKey(match) || !isInternal.test(match))) {
        routeOf(redirect, targets).ifPresent(this::putSecure);
      }
    }
    plain.values().forEach(this::guardPlainRequests);
    redirects.forEach(this::guardPlainRequests);
    maybeSecure.forEach(this::guardSecureRequests);
    return List.copyOf(routes.values());
  }

  private RouteSpec stricter(RouteSpec one, RouteSpec other) {
    if (!one.withPriority(other.priority()).equals(other)) {
      notes.add("two routers are for " + one.match() + "; the stricter one is served");
    }
    var stricter = STRICTNESS.compare(other, one) > 0 ? other : one;
    return stricter.withPriority(Math.max(one.priority(), other.priority()));
  }

  private void putSecure(RouteSpec route) {
    routes.merge(route.match(), route, this::joined);
  }

  /// What one of them protects, the other must not open.
  private RouteSpec joined(RouteSpec known, RouteSpec secure) {
    if (known.wantsTls()) {
      return stricter(known, secure);
    }
    boolean isSame =
        known
            .withTls(secure.tls())
            .withPriority(secure.priority())
            .withIsCompressed(secure.isCompressed())
            .equals(secure);
    return secure.withIsPlainToo(isSame);
  }

  /// The route that makes a redirect happen; empty if one of `targets` does that already.
  private static Optional<RouteSpec> routeOf(RouteSpec redirect, List<RouteSpec> targets) {
    var match = redirect.match();
    var target = targets.stream().filter(route -> includes(route.match(), match)).max(STRICTNESS);
    boolean isAsSafe =
        targets.stream()
            .filter(route -> overlap(route.match(), match))
            .allMatch(redirect::protectsLike);
    if (redirect.protects() && isAsSafe) {
      return Optional.of(redirect);
    }
    if (target.isEmpty()) {
      // Its priority is for plain HTTP. It must take no request from a more exact route.
      int priority = isAsSafe ? Math.min(redirect.priority(), ("Host(``)" + match).length()) : 1;
      return Optional.of(redirect.withPriority(priority));
    }
    return target
        .filter(RouteSpec::isPlainToo)
        .map(route -> route.withMatch(match).withIsPlainToo(false));
  }

  /// Keeps plain requests that Traefik gives to `router` from routes without its protections.
  private void guardPlainRequests(RouteSpec router) {
    if (!router.protects()) {
      return;
    }
    for (var route : List.copyOf(routes.values())) {
      boolean isBypass =
          servesPlain(route)
              && overlap(route.match(), router.match())
              && plain.getOrDefault(route.match(), route).priority() < router.priority()
              && !route.protectsLike(router);
      if (isBypass && !isHeld(router, route)) {
        routes.put(route.match(), route.wantsTls() ? route.withIsPlainToo(false) : closed(route));
      }
    }
  }

  /// Whether the route that `router` has become wins over `rival`, and protects or redirects.
  private boolean isHeld(RouteSpec router, RouteSpec rival) {
    var own = routes.get(router.match());
    return own != null
        && own.priority() > rival.priority()
        && (!servesPlain(own) || own.protectsLike(router));
  }

  /// If `router` had TLS in Traefik, it took requests from the secure routers below it.
  private void guardSecureRequests(RouteSpec router) {
    if (!router.protects()) {
      return;
    }
    for (var route : List.copyOf(routes.values())) {
      var own = routes.get(router.match());
      boolean isHeld =
          own != null
              && own.priority() > route.priority()
              && own.protectsLike(router)
              && own.protectsLike(route);
      if ((route.wantsTls() || takesSecureRequests(route, router))
          && overlap(route.match(), router.match())
          && secure.getOrDefault(route.match(), route.withPriority(0)).priority()
              < router.priority()
          && !route.protectsLike(router)
          && !isHeld) {
        routes.put(route.match(), closed(route));
      }
    }
  }

  /// Whether the route of a router that names a plain entry point would get requests with TLS that
  /// are `router`'s. The proxy lets it have those that no secure route has.
  private boolean takesSecureRequests(RouteSpec route, RouteSpec router) {
    return route.priority() > router.priority()
        && includes(router.match(), route.match())
        && maybeSecure.stream().noneMatch(other -> other.match().equals(route.match()))
        && routes.values().stream()
            .noneMatch(other -> other.wantsTls() && includes(other.match(), route.match()));
  }

  private RouteSpec closed(RouteSpec route) {
    var reason = "routers with different protections compete for " + route.match();
    notes.add(
        reason + ", so it is closed: give them the same middlewares, or name their entry points");
    return route.withClosed(reason);
  }

  private static boolean servesPlain(RouteSpec route) {
    return !route.wantsTls() || route.isPlainToo();
  }

  /// Whether `outer` has the host and the path with which `inner` begins, and those below it.
  private static boolean includes(Match outer, Match inner) {
    return !outer.path().endsWith("$") && outer.has(inner.host(), inner.pathPrefix());
  }

  private static boolean overlap(Match one, Match other) {
    return (one.has(other.host(), one.pathPrefix()) || other.has(one.host(), other.pathPrefix()))
        && (one.hasPath(other.pathPrefix()) || other.hasPath(one.pathPrefix()));
  }
}
