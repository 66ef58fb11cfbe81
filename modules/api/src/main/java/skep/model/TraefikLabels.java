package skep.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.model.RouteLabels.Read;
import skep.model.RouteSpec.Match;

/// Traefik's labels of a service, read as routes: those of versions 2 and 3,
/// `traefik.http.routers`, and of version 1, `traefik.frontend.rule`.
///
/// A label that protects and is not supported closes its route, because a service must not lose its
/// password unnoticed. A label that only embellishes is named and left out.
final class TraefikLabels {
  static final String PREFIX = "traefik.";

  private static final String ROUTERS = "traefik.http.routers.";
  private static final String SERVICES = "traefik.http.services.";
  private static final String FRONTEND = "traefik.frontend.";

  /// Options of a router that are honoured, or that change nothing for its clients.
  private static final Pattern ROUTER_OPTION =
      Pattern.compile(
          "rule|rulesyntax|service|entrypoints|priority|middlewares|observability\\..*"
              + "|tls|tls\\.certresolver|tls\\.domains.*");

  /// Options of a service that are honoured, with their values.
  private static final Pattern SERVICE_OPTION =
      Pattern.compile(
          "(?i)(server\\.(port|scheme)|sticky(\\.cookie(\\.(name|secure))?)?)=.*|passhostheader=true"
              + "|sticky\\.cookie\\.(httponly=true|samesite=(none|lax|strict)|maxage=\\d{1,9}|path=/)");

  /// A part of the name of an entry point for HTTPS.
  private static final Pattern SECURE = Pattern.compile("(?<!\\b(web|http)?[iu]n)secure|https|443");

  /// Names of entry points that everybody can reach.
  private static final Pattern PUBLIC_ENTRY =
      Pattern.compile("(?i)((web|https?|([iu]n)?secured?|public|external|80|443)[-_]?){1,4}");

  /// The label with the entry points of a router, or of a frontend of version 1.
  private static final Pattern ENTRY_LABEL =
      Pattern.compile("(?i)traefik\\.(http\\.routers\\.[^.]+|([^.]+\\.)?frontend)\\.entrypoints");

  /// A rule that is for the hosts that it names only.
  private static final Pattern NAMED_HOSTS = Pattern.compile("host[(:][^|]*");

  /// The rule of all hosts, as in ``HostRegexp(`{any:.+}`)``.
  private static final Pattern ALL_HOSTS =
      Pattern.compile("(?i)HostRegexp\\([`\"](\\{[a-z]+:\\.[+*]}|\\^?\\.[+*]\\$?)[`\"]\\)");

  private final SortedMap<String, String> labels;
  private final SortedMap<String, String> shared;
  private final TreeSet<String> notes = new TreeSet<>();
  private final TraefikRoutes routes = new TraefikRoutes(notes);
  private final List<Unserved> unserved = new ArrayList<>();
  private final TraefikMiddlewares middlewares;

  /// Rules of HTTPS routers for parts of Traefik. A redirect to them does not lead to the task.
  private final List<String> internalRules = new ArrayList<>();

  /// A router that protects, and whose rule is not served, or only in part.
  ///
  /// @param draft what its middlewares do; empty if they cannot be read
  private record Unserved(String rule, Optional<RouteSpec> draft) {}

  private TraefikLabels(SortedMap<String, String> given, SortedMap<String, String> shared) {
    this.labels = inLowerCase(given);
    this.shared = shared;
    this.middlewares = new TraefikMiddlewares(labels, shared, notes);
  }

  /// @param shared middlewares of all services, by the names of their labels
  static Read read(SortedMap<String, String> given, SortedMap<String, String> shared) {
    var own = RouteLabels.beginningWith(PREFIX, given);
    var reader = new TraefikLabels(own, shared);
    if (own.isEmpty() || isOff(reader.label("traefik.enable"))) {
      return Read.NONE;
    }
    for (var router : names(reader.labels, ROUTERS)) {
      reader.router(router);
    }
    reader.frontends();
    var routes = reader.finish();
    return new Read(routes, List.of(), List.copyOf(reader.notes));
  }

  private List<RouteSpec> finish() {
    var all =
        new ArrayList<>(
            routes.join(match -> internalRules.stream().anyMatch(rule -> mayOverlap(rule, match))));
    unserved.forEach(router -> all.replaceAll(route -> closedFor(router, route)));
    for (var protocol : List.of("tcp", "udp")) {
      for (var router : names(labels, PREFIX + protocol + ".routers.")) {
        notes.add("%s router %s is not served: publish its port".formatted(protocol, router));
      }
    }
    return all;
  }

  /// Closes a route that would get requests of `router` without its protections.
  private RouteSpec closedFor(Unserved router, RouteSpec route) {
    boolean isAsSafe = router.draft().filter(route::protectsLike).isPresent();
    return !isAsSafe && mayOverlap(router.rule(), route.match())
        ? middlewares.closed(route, "the rule " + router.rule())
        : route;
  }

  private void notServed(String rule, Optional<RouteSpec> draft) {
    if (draft.map(known -> known.protects() || !known.guards().isEmpty()).orElse(true)) {
      unserved.add(new Unserved(rule, draft));
    }
  }

  /// Whether a route could get requests of a rule that is not served.
  private static boolean mayOverlap(String rule, Match match) {
    var text = rule.toLowerCase(Locale.ROOT);
    return !NAMED_HOSTS.matcher(text).matches()
        || match.host().startsWith("*")
        || text.contains(match.host());
  }

  /// The words that Go takes for true.
  static boolean isOn(String value) {
    return value.matches("(?i)true|t|1");
  }

  static boolean isOff(String value) {
    return value.matches("(?i)false|f|0");
  }

  /// The labels that define middlewares, which other services may use.
  static SortedMap<String, String> middlewares(SortedMap<String, String> labels) {
    return inLowerCase(RouteLabels.beginningWith(TraefikMiddlewares.PREFIX, labels));
  }

  private static SortedMap<String, String> inLowerCase(SortedMap<String, String> given) {
    var lower = new TreeMap<String, String>();
    given.forEach((name, value) -> lower.put(name.toLowerCase(Locale.ROOT), value.strip()));
    return lower;
  }

  /// The next part of the names that begin with `prefix`.
  static List<String> names(SortedMap<String, String> labels, String prefix) {
    return RouteLabels.beginningWith(prefix, labels).keySet().stream()
        .map(name -> name.substring(prefix.length()).replaceFirst("\\..*", ""))
        .distinct()
        .toList();
  }

  private String label(String name) {
    return labels.getOrDefault(name, "");
  }

  private void router(String name) {
    var prefix = ROUTERS + name + ".";
    var target = label(prefix + "service");
    boolean isTls =
        isSecure(label(prefix + "entrypoints"))
            || (!RouteLabels.beginningWith(prefix + "tls", labels).isEmpty()
                && !isOff(label(prefix + "tls")));
    if (target.endsWith("@internal")) {
      notes.add(prefix + "service=" + target + " is a part of Traefik and is not there");
      if (isTls) {
        internalRules.add(label(prefix + "rule"));
      }
      return;
    }
    if (redirectsAll(prefix)) {
      return;
    }

    middlewares.beginRouter();
    var known = Optional.<RouteSpec>empty();
    try {
      var draft = withRouterOptions(RouteSpec.of(new Match("*", "/"), 0), prefix);
      known = Optional.of(draft);
      boolean isRedirect = !isTls && draft.wantsTls();
      draft = closedIfPrivate(draft, prefix, isTls);
      draft = withService(draft, target.isEmpty() ? onlyService(name) : nameOf(target));
      draft = isTls ? draft.withTls(RouteSpec.AUTOMATIC) : draft;
      var rule = needed(prefix + "rule");
      var read = TraefikRule.read(rule);
      if (!read.unsupported().isEmpty()) {
        notes.add("a part of router %s is not served: %s".formatted(name, read.unsupported()));
        notServed(rule, known);
      }
      boolean isMaybeSecure =
          !isTls && (label(prefix + "entrypoints") + label(prefix + "tls")).isEmpty();
      if (isMaybeSecure && !isRedirect) {
        notes.add(
            "router %s has plain HTTP only: if Traefik's entry point adds TLS, set %stls=true"
                .formatted(name, prefix));
      }
      for (var match : read.matches()) {
        var route = middlewares.withWwwRedirect(withPriorityOf(rule, draft).withMatch(match));
        if (isRedirect) {
          routes.addRedirect(route);
        } else {
          add(route, prefix);
        }
        if (isMaybeSecure) {
          routes.noteMaybeSecure(route);
        }
      }
    } catch (IllegalArgumentException e) {
      notes.add("router " + name + " is not served: " + e.getMessage());
      notServed(labels.getOrDefault(prefix + "rule", "of router " + name), known);
    }
  }

  private RouteSpec withRouterOptions(RouteSpec route, String prefix) {
    var changed = route.withPriority(priority(prefix));
    for (var label : RouteLabels.beginningWith(prefix, labels).entrySet()) {
      var option = label.getKey().substring(prefix.length());
      // Other TLS options are in Traefik's own files, and may ask for certificates of clients.
      boolean isUsualTls =
          option.equals("tls.options") && nameOf(label.getValue()).equals("default");
      if (!isUsualTls && !ROUTER_OPTION.matcher(option).matches()) {
        changed = middlewares.closed(changed, label.getKey());
      }
    }
    for (var middleware : words(label(prefix + "middlewares"))) {
      changed = middlewares.apply(changed, middleware);
    }
    return changed;
  }

  private RouteSpec withService(RouteSpec route, String service) {
    var prefix = SERVICES + service + ".loadbalancer.";
    RouteLabels.beginningWith(prefix, labels)
        .forEach((label, value) -> {
          if (!SERVICE_OPTION.matcher(label.substring(prefix.length()) + "=" + value).matches()) {
            middlewares.leftOut(label);
          }
        });
    var scheme = label(prefix + "server.scheme");
    return route
        .withTargetPort(portOf(prefix + "server.port"))
        .withCookie(cookie(prefix + "sticky"))
        .withCookieAttributes(cookieAttributes(prefix + "sticky.cookie."))
        .withIsTaskHttp2(!scheme.isEmpty() && RouteLabels.isHttp2(scheme));
  }

  /// Whether the label names entry points, and none that everybody is known to reach.
  static boolean isPrivateEntry(String label, String value) {
    return ENTRY_LABEL.matcher(label).matches()
        && !words(value).isEmpty()
        && words(value).stream().noneMatch(PUBLIC_ENTRY.asMatchPredicate());
  }

  private boolean isPrivate(String prefix) {
    return isPrivateEntry(prefix + "entrypoints", label(prefix + "entrypoints"));
  }

  private RouteSpec closedIfPrivate(RouteSpec route, String prefix, boolean isTls) {
    if (!isPrivate(prefix)) {
      return route;
    }
    var reason = "entry point %s may be private".formatted(label(prefix + "entrypoints"));
    notes.add(
        "%s, so its router is closed: to serve it to everybody, set %sentrypoints=%s"
            .formatted(reason, prefix, isTls ? "websecure" : "web"));
    return route.withClosed(reason);
  }

  private void add(RouteSpec route, String prefix) {
    if (isPrivate(prefix)) {
      routes.addPrivate(route);
    } else {
      routes.add(route);
    }
  }

  /// A router without a priority has the length of its rule as one.
  private static RouteSpec withPriorityOf(String rule, RouteSpec route) {
    return route.priority() == 0 ? route.withPriority(rule.length()) : route;
  }

  /// `auth` for `Auth@docker`.
  static String nameOf(String given) {
    return given.replaceFirst("@.*", "").toLowerCase(Locale.ROOT);
  }

  /// Whether a router only redirects every host to HTTPS. Routes do that by themselves.
  private boolean redirectsAll(String prefix) {
    var used = words(label(prefix + "middlewares"));
    return ALL_HOSTS.matcher(label(prefix + "rule").strip()).matches()
        && !used.isEmpty()
        && used.stream().allMatch(middlewares::isRedirect);
  }

  private String needed(String label) {
    var value = label(label);
    if (value.isEmpty()) {
      throw new IllegalArgumentException("there is no label " + label);
    }
    return value;
  }

  static List<String> words(String list) {
    return Pattern.compile(",")
        .splitAsStream(list)
        .map(String::strip)
        .filter(w -> !w.isEmpty())
        .toList();
  }

  private static boolean isSecure(String entryPoints) {
    return words(entryPoints.toLowerCase(Locale.ROOT)).stream()
        .anyMatch(name -> SECURE.matcher(name).find());
  }

  private String onlyService(String router) {
    var services = names(labels, SERVICES);
    return services.size() == 1 ? services.getFirst() : router;
  }

  private int portOf(String label) {
    var port = needed(label);
    if (!port.matches("[1-9]\\d{0,4}")) {
      throw new IllegalArgumentException(label + "=" + port + " is not a port");
    }
    return Integer.parseInt(port);
  }

  /// Traefik's priorities may be negative or very large; 0: none.
  private int priority(String prefix) {
    var text = label(prefix + "priority");
    if (!text.matches("(-?\\d+)?")) {
      middlewares.leftOut(prefix + "priority=" + text);
    }
    return text.matches("-?0*[1-9]\\d*")
        ? (int) Math.clamp(Double.parseDouble(text), 1, Integer.MAX_VALUE)
        : 0;
  }

  private int number(String label) {
    var number = label(label);
    return number.matches("\\d{1,9}") ? Integer.parseInt(number) : 0;
  }

  private String cookie(String prefix) {
    boolean isSticky = !RouteLabels.beginningWith(prefix, labels).isEmpty();
    var name = label(prefix + ".cookie.name");
    return !isSticky || isOff(label(prefix)) || isOff(label(prefix + ".cookie"))
        ? ""
        : name.isEmpty() ? RouteLabels.COOKIE : name;
  }

  private List<String> cookieAttributes(String prefix) {
    var attributes = new ArrayList<String>();
    if (number(prefix + "maxage") > 0) {
      attributes.add("Max-Age=" + number(prefix + "maxage"));
    }
    if (isOn(label(prefix + "secure"))) {
      attributes.add("Secure");
    }
    for (var site : List.of("None", "Lax", "Strict")) {
      if (site.equalsIgnoreCase(label(prefix + "samesite"))) {
        attributes.add("SameSite=" + site);
      }
    }
    return attributes;
  }

  /// Version 1 has one frontend, or one for each segment: `traefik.admin.frontend.rule`. Labels
  /// without a segment are the defaults of all.
  private void frontends() {
    var segments =
        names(labels, PREFIX).stream()
            .map(name -> PREFIX + name + ".")
            .filter(prefix -> !names(labels, prefix + "frontend.").isEmpty())
            .toList();
    if (segments.isEmpty()) {
      frontend();
    }
    for (var prefix : segments) {
      var merged = new TreeMap<>(labels);
      RouteLabels.beginningWith(prefix, labels)
          .forEach((name, value) -> merged.put(PREFIX + name.substring(prefix.length()), value));
      var segment = new TraefikLabels(merged, shared);
      segment.frontend();
      segment.routes.join(_ -> false).forEach(routes::add);
      segment.notes.forEach(note ->
          notes.add(note.replace("set " + PREFIX + "frontend.", "set " + prefix + "frontend.")));
      unserved.addAll(segment.unserved);
    }
  }

  /// Version 1: `traefik.frontend.rule=Host:a.example.com;PathPrefix:/api` and `traefik.port`.
  private void frontend() {
    var rule = label(FRONTEND + "rule");
    if (rule.isEmpty()) {
      return;
    }
    var known = Optional.<RouteSpec>empty();
    try {
      var entryPoints = label(FRONTEND + "entrypoints");
      boolean isPlainOnly = !entryPoints.isEmpty() && !isSecure(entryPoints);
      boolean isRedirected = !label(FRONTEND + "redirect.entrypoint").isEmpty();
      var draft =
          RouteSpec.of(new Match("*", "/"), 0)
              .withTls(isPlainOnly && !isRedirected ? "" : RouteSpec.AUTOMATIC)
              .withIsPlainToo(entryPoints.isEmpty() && !isRedirected)
              .withPriority(priority(FRONTEND))
              .withCookie(cookie("traefik.backend.loadbalancer.stickiness"));

      var protocol = label("traefik.protocol");
      draft = draft.withIsTaskHttp2(!protocol.matches("(ws)?") && RouteLabels.isHttp2(protocol));
      var options = new TreeMap<>(RouteLabels.beginningWith(FRONTEND, labels));
      draft = withFrontendGuard(draft, "ipwhitelist", FRONTEND + "whitelist", options);
      draft = withFrontendGuard(draft, "forwardauth", FRONTEND + "auth.forward", options);
      for (var label : options.entrySet()) {
        draft = withFrontend(draft, label.getKey(), label.getValue());
      }
      known = Optional.of(draft);
      draft = closedIfPrivate(draft, FRONTEND, draft.wantsTls());
      frontendRule(draft.withTargetPort(portOf("traefik.port")), rule);
    } catch (IllegalArgumentException e) {
      notes.add(FRONTEND + "rule is not served: " + e.getMessage());
      notServed(rule, known);
    }
  }

  /// Takes the labels that begin with `label` out of `options`.
  private RouteSpec withFrontendGuard(
      RouteSpec route, String type, String label, SortedMap<String, String> options) {
    var own = RouteLabels.beginningWith(label + ".", options);
    var guarded = own.isEmpty() ? route : middlewares.withGuard(route, type, label, own);
    own.clear();
    return guarded;
  }

  private RouteSpec withFrontend(RouteSpec route, String label, String value) {
    var option = label.substring(FRONTEND.length());
    return switch (option) {
      case "auth.basic", "auth.basic.users" -> middlewares.withUsers(route, label, value);
      case "auth.basic.removeheader" -> TraefikMiddlewares.withoutCredentials(route, value);
      case "headers.sslredirect" -> TraefikMiddlewares.withRedirectToTls(route, value);
      case "headers.allowedhosts" -> middlewares.closed(route, label);
      case "rule",
          "entrypoints",
          "priority",
          "passhostheader",
          "redirect.entrypoint",
          "redirect.permanent" ->
          route;
      default -> {
        boolean isHarmless = option.startsWith("headers.") || option.startsWith("redirect.");
        if (!isHarmless) {
          yield middlewares.closed(route, label);
        }
        middlewares.leftOut(label);
        yield route;
      }
    };
  }

  private void frontendRule(RouteSpec draft, String rule) {
    var hosts = List.of("*");
    var paths = List.of("");
    var route = withPriorityOf(rule, draft);
    for (var part : rule.split(";")) {
      int colon = part.indexOf(':');
      var values = words(part.substring(colon + 1));
      switch (part.substring(0, Math.max(0, colon)).strip().toLowerCase(Locale.ROOT)) {
        case "host" -> hosts = values;
        case "pathprefix" -> paths = withEnding(values, "*");
        case "path" -> paths = withEnding(values, "$");
        case "pathprefixstrip" -> {
          paths = withEnding(values, "*");
          route = route.withStrip(values);
        }
        default -> throw new IllegalArgumentException("'%s' is not supported".formatted(part));
      }
    }
    for (var host : hosts) {
      for (var path : paths) {
        add(route.withMatch(RouteLabels.match(host + path)), FRONTEND);
      }
    }
  }

  private static List<String> withEnding(List<String> paths, String ending) {
    var patterns = new ArrayList<String>();
    paths.forEach(path -> patterns.add((path + ending).equals("/*") ? "" : path + ending));
    return patterns;
  }
}
