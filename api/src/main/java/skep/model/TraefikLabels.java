package skep.model;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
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
  private static final String MIDDLEWARES = "traefik.http.middlewares.";
  private static final String FRONTEND = "traefik.frontend.";
  private static final String HTTPS = "https";
  private static final int PREFIXES_MAX = 100;

  /// Names of middlewares that are defined elsewhere, but can only be the redirect to HTTPS, which
  /// is the default here.
  private static final Pattern REDIRECT =
      Pattern.compile(
          "(?=.*redirect)(?=.*(http|secure|scheme))"
              + "((redirect|https?|secure|scheme|to|2|web|force|default|global|middlewares?)[-_]?){2,6}");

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

  /// A rule that is for the hosts that it names only.
  private static final Pattern NAMED_HOSTS = Pattern.compile("host[(:][^|]*");

  /// Of two routers for the same requests, the greater one is served.
  private static final Comparator<RouteSpec> STRICTNESS =
      Comparator.<RouteSpec, Boolean>comparing(route -> !route.closed().isEmpty())
          .thenComparing(route -> !route.users().isEmpty())
          .thenComparingInt(RouteSpec::priority);

  /// The rule of all hosts, as in ``HostRegexp(`{any:.+}`)``.
  private static final Pattern ALL_HOSTS =
      Pattern.compile("(?i)HostRegexp\\([`\"](\\{[a-z]+:\\.[+*]}|\\^?\\.[+*]\\$?)[`\"]\\)");

  /// Kinds of middlewares that protect nothing. Those that add to a path or replace it keep clients
  /// within a part of the task.
  private static final List<String> HARMLESS =
      List.of(
          "buffering",
          "compress",
          "contenttype",
          "errors",
          "redirectregex",
          "retry",
          "stripprefixregex");

  private final SortedMap<String, String> labels;
  private final SortedMap<String, String> shared;
  private final TreeMap<Match, RouteSpec> routes = new TreeMap<>();
  private final TreeSet<String> notes = new TreeSet<>();

  /// Routes of plain routers that redirect to HTTPS. They count where no other router has HTTPS.
  private final List<RouteSpec> redirects = new ArrayList<>();

  /// Rules of routers that protect and are not served.
  private final List<String> unservedRules = new ArrayList<>();

  /// Rules of HTTPS routers for parts of Traefik. A redirect to them does not lead to the task.
  private final List<String> internalRules = new ArrayList<>();

  private TraefikLabels(SortedMap<String, String> given, SortedMap<String, String> shared) {
    this.labels = inLowerCase(given);
    this.shared = shared;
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
    reader.finish();
    return new Read(List.copyOf(reader.routes.values()), List.of(), List.copyOf(reader.notes));
  }

  private void finish() {
    var secure = routes.values().stream().filter(RouteSpec::wantsTls).toList();
    redirects.forEach(redirect -> addRedirect(redirect, secure));
    for (var rule : unservedRules) {
      routes.replaceAll(
          (match, route) -> mayOverlap(rule, match) ? closed(route, "the rule " + rule) : route);
    }
    for (var protocol : List.of("tcp", "udp")) {
      for (var router : names(labels, PREFIX + protocol + ".routers.")) {
        notes.add("%s router %s is not served: publish its port".formatted(protocol, router));
      }
    }
  }

  /// @param secure the routes of routers with TLS
  private void addRedirect(RouteSpec redirect, List<RouteSpec> secure) {
    var match = redirect.match();
    boolean isInternal =
        !routes.containsKey(match)
            && internalRules.stream().anyMatch(rule -> mayOverlap(rule, match));
    if (isInternal || secure.stream().anyMatch(route -> route.match().equals(match))) {
      return;
    }
    var target = secure.stream().filter(route -> includes(route.match(), match)).max(STRICTNESS);
    if (redirect.protects()) {
      add(redirect);
    } else if (target.isEmpty()) {
      // Its priority is for plain HTTP. It must take no request from a more exact route.
      add(redirect.withPriority(Math.min(redirect.priority(), ("Host(``)" + match).length())));
    } else if (target.get().isPlainToo()) {
      add(target.get().withMatch(match).withIsPlainToo(false));
    }
  }

  /// Whether `outer` has the host and the path with which `inner` begins, and those below it.
  private static boolean includes(Match outer, Match inner) {
    return !outer.path().endsWith("$") && outer.has(inner.host(), inner.pathPrefix());
  }

  /// Whether a route could get requests of a rule that is not served.
  private static boolean mayOverlap(String rule, Match match) {
    var text = rule.toLowerCase(Locale.ROOT);
    return !NAMED_HOSTS.matcher(text).matches()
        || match.host().startsWith("*")
        || text.contains(match.host());
  }

  /// The words that Go takes for true.
  private static boolean isOn(String value) {
    return value.matches("(?i)true|t|1");
  }

  private static boolean isOff(String value) {
    return value.matches("(?i)false|f|0");
  }

  /// The labels that define middlewares, which other services may use.
  static SortedMap<String, String> middlewares(SortedMap<String, String> labels) {
    return inLowerCase(RouteLabels.beginningWith(MIDDLEWARES, labels));
  }

  private static SortedMap<String, String> inLowerCase(SortedMap<String, String> given) {
    var lower = new TreeMap<String, String>();
    given.forEach((name, value) -> lower.put(name.toLowerCase(Locale.ROOT), value.strip()));
    return lower;
  }

  /// The next part of the names that begin with `prefix`.
  private static List<String> names(SortedMap<String, String> labels, String prefix) {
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
    noteUnusual(label(prefix + "entrypoints"), isTls);
    // Until its middlewares are read, a router may protect.
    boolean mayProtect = true;
    try {
      var draft = withRouterOptions(RouteSpec.of(new Match("*", "/"), 0), prefix);
      mayProtect = draft.protects();
      boolean isRedirect = !isTls && draft.wantsTls();
      draft = withService(draft, target.isEmpty() ? onlyService(name) : nameOf(target));
      draft = isTls ? draft.withTls(RouteSpec.AUTOMATIC) : draft;
      var rule = needed(prefix + "rule");
      for (var match : TraefikRule.matches(rule)) {
        var route = withPriorityOf(rule, draft).withMatch(match);
        if (isRedirect) {
          redirects.add(route);
        } else {
          add(route);
        }
      }
    } catch (IllegalArgumentException e) {
      notes.add("router " + name + " is not served: " + e.getMessage());
      if (mayProtect) {
        unservedRules.add(labels.getOrDefault(prefix + "rule", "of router " + name));
      }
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
        changed = closed(changed, label.getKey());
      }
    }
    for (var middleware : words(label(prefix + "middlewares"))) {
      changed = withMiddleware(changed, middleware, 0);
    }
    return changed;
  }

  private RouteSpec withService(RouteSpec route, String service) {
    var prefix = SERVICES + service + ".loadbalancer.";
    RouteLabels.beginningWith(prefix, labels)
        .forEach(
            (label, value) -> {
              if (!SERVICE_OPTION
                  .matcher(label.substring(prefix.length()) + "=" + value)
                  .matches()) {
                leftOut(label);
              }
            });
    var scheme = label(prefix + "server.scheme");
    return route
        .withTargetPort(portOf(prefix + "server.port"))
        .withCookie(cookie(prefix + "sticky"))
        .withCookieAttributes(cookieAttributes(prefix + "sticky.cookie."))
        .withIsTaskHttp2(!scheme.isEmpty() && RouteLabels.isHttp2(scheme));
  }

  private void noteUnusual(String entryPoints, boolean isTls) {
    for (var entry : words(entryPoints)) {
      if (!PUBLIC_ENTRY.matcher(entry).matches()) {
        notes.add(
            "entry point %s is port %d of every node: if it is private, remove its router or add a password"
                .formatted(entry, isTls ? 443 : 80));
      }
    }
  }

  private void leftOut(String label) {
    notes.add(label + " is not supported and left out");
  }

  /// A router without a priority has the length of its rule as one.
  private static RouteSpec withPriorityOf(String rule, RouteSpec route) {
    return route.priority() == 0 ? route.withPriority(rule.length()) : route;
  }

  /// `auth` for `Auth@docker`.
  private static String nameOf(String given) {
    return given.replaceFirst("@.*", "").toLowerCase(Locale.ROOT);
  }

  /// Whether a router only redirects every host to HTTPS. Routes do that by themselves.
  private boolean redirectsAll(String prefix) {
    var middlewares = words(label(prefix + "middlewares"));
    return ALL_HOSTS.matcher(label(prefix + "rule").strip()).matches()
        && !middlewares.isEmpty()
        && middlewares.stream()
            .map(TraefikLabels::nameOf)
            .allMatch(
                name ->
                    REDIRECT.matcher(name).matches()
                        || label(MIDDLEWARES + name + ".redirectscheme.scheme").equals(HTTPS));
  }

  private String needed(String label) {
    var value = label(label);
    if (value.isEmpty()) {
      throw new IllegalArgumentException("there is no label " + label);
    }
    return value;
  }

  private static List<String> words(String list) {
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
      throw new IllegalArgumentException(label + "=" + port + " is no port");
    }
    return Integer.parseInt(port);
  }

  /// Traefik's priorities may be negative or very large; 0: none.
  private int priority(String prefix) {
    var text = label(prefix + "priority");
    if (!text.matches("(-?\\d+)?")) {
      leftOut(prefix + "priority=" + text);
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

  /// Joins what two routers say of the same requests: often one is for HTTP, the other for HTTPS.
  private void add(RouteSpec route) {
    var other = routes.get(route.match());
    if (other == null || other.withPriority(route.priority()).equals(route)) {
      routes.merge(route.match(), route, BinaryOperator.maxBy(STRICTNESS));
      return;
    }
    if (other.wantsTls() == route.wantsTls()) {
      notes.add("two routers are for " + route.match() + "; the stricter one is served");
      routes.put(route.match(), STRICTNESS.compare(route, other) > 0 ? route : other);
      return;
    }
    var secure = route.wantsTls() ? route : other;
    var plain = route.wantsTls() ? other : route;
    // What one of them protects, the other must not open.
    boolean isSame = plain.withTls(secure.tls()).withPriority(secure.priority()).equals(secure);
    routes.put(route.match(), secure.withIsPlainToo(isSame));
  }

  private RouteSpec withMiddleware(RouteSpec route, String reference, int depth) {
    var name = nameOf(reference);
    var prefix = MIDDLEWARES + name + ".";
    var settings = new TreeMap<>(RouteLabels.beginningWith(prefix, shared));
    settings.putAll(RouteLabels.beginningWith(prefix, labels));
    if (settings.isEmpty() || depth > 5) {
      return REDIRECT.matcher(name).matches() && depth <= 5
          ? route.withTls(RouteSpec.AUTOMATIC)
          : closed(route, "middleware " + reference + ", which no service defines,");
    }
    if (names(settings, prefix).contains("basicauth")
        && !settings.containsKey(prefix + "basicauth.usersfile")) {
      settings.putIfAbsent(prefix + "basicauth.users", "");
    }
    if (!settings.getOrDefault(prefix + "headers.customframeoptionsvalue", "").isEmpty()) {
      settings.remove(prefix + "headers.framedeny");
    }
    var changed = route;
    for (var setting : settings.entrySet()) {
      var option = setting.getKey().substring(prefix.length());
      changed = withOption(changed, option, setting.getKey(), setting.getValue(), depth);
    }
    return changed;
  }

  private RouteSpec withOption(
      RouteSpec route, String option, String label, String value, int depth) {
    return switch (option) {
      case "basicauth.users" -> withUsers(route, label, value);
      case "basicauth.removeheader" -> withoutCredentials(route, value);
      case "headers.sslredirect" -> withRedirectToTls(route, value);
      case "headers.allowedhosts" -> closed(route, label);
      case "basicauth.realm",
          "redirectscheme.permanent",
          "redirectscheme.port",
          "stripprefix.forceslash" ->
          route;
      case "redirectscheme.scheme" ->
          value.equals(HTTPS) ? route.withTls(RouteSpec.AUTOMATIC) : route;
      case "stripprefix.prefixes" -> withStripped(route, words(value));
      case "buffering.maxrequestbodybytes" ->
          value.matches("\\d{1,18}")
              ? route.withBodyMax(Long.parseLong(value))
              : closed(route, label + "=" + value);
      case "chain.middlewares" -> {
        var changed = route;
        for (var part : words(value)) {
          changed = withMiddleware(changed, part, depth + 1);
        }
        yield changed;
      }
      default -> withOther(route, option, label, value);
    };
  }

  /// A second middleware strips from what the first one has left.
  private static RouteSpec withStripped(RouteSpec route, List<String> prefixes) {
    var all = new ArrayList<String>();
    for (var first : route.strip()) {
      prefixes.forEach(second -> all.add(first.replaceFirst("/$", "") + second));
      all.add(first);
    }
    all.addAll(prefixes);
    if (all.size() > PREFIXES_MAX) {
      throw new IllegalArgumentException("it strips more than " + PREFIXES_MAX + " prefixes");
    }
    return route.withStrip(all);
  }

  private RouteSpec withUsers(RouteSpec route, String label, String value) {
    var users = words(value.replace("$$", "$"));
    if (users.isEmpty()) {
      return closed(route, "an empty " + label);
    }
    return route.users().isEmpty() || route.users().equals(users)
        ? route.withUsers(users)
        : closed(route, label + " as a second list of users");
  }

  private static RouteSpec withoutCredentials(RouteSpec route, String value) {
    return isOn(value)
        ? route.withRequestHeaders(with(route.requestHeaders(), "authorization", ""))
        : route;
  }

  private static RouteSpec withRedirectToTls(RouteSpec route, String value) {
    return isOn(value) ? route.withTls(RouteSpec.AUTOMATIC).withIsPlainToo(false) : route;
  }

  /// The value of `Strict-Transport-Security`, which three labels make.
  private String hsts(String secondsLabel, String seconds) {
    var text = new StringBuilder("max-age=" + seconds);
    for (var word : List.of("includeSubDomains", "preload")) {
      var label = secondsLabel.replaceFirst("seconds$", word.toLowerCase(Locale.ROOT));
      if (isOn(labels.getOrDefault(label, shared.getOrDefault(label, "")))) {
        text.append("; ").append(word);
      }
    }
    return text.toString();
  }

  private RouteSpec withOther(RouteSpec route, String option, String label, String value) {
    var kind = option.replaceFirst("\\..*", "");
    if (kind.equals("headers")) {
      return withHeader(route, option.substring(kind.length()), label, value);
    }
    if (HARMLESS.contains(kind)) {
      leftOut(label);
      return route;
    }
    return closed(route, label);
  }

  private RouteSpec closed(RouteSpec route, String what) {
    notes.add(what + " may protect and is not supported: its routes are closed");
    return route.withClosed(what + " is not supported");
  }

  private RouteSpec withHeader(RouteSpec route, String option, String label, String value) {
    for (var kind : List.of(".customrequestheaders.", ".customresponseheaders.")) {
      if (option.startsWith(kind)) {
        var name = option.substring(kind.length());
        return kind.contains("request")
            ? route.withRequestHeaders(with(route.requestHeaders(), name, value))
            : route.withResponseHeaders(with(route.responseHeaders(), name, value));
      }
    }
    boolean isOn = isOn(value);
    var header =
        switch (option) {
          case ".stsseconds" -> Optional.of("strict-transport-security=" + hsts(label, value));
          case ".framedeny" -> Optional.of("x-frame-options=" + (isOn ? "DENY" : ""));
          case ".customframeoptionsvalue" -> Optional.of("x-frame-options=" + value);
          case ".contenttypenosniff" ->
              Optional.of("x-content-type-options=" + (isOn ? "nosniff" : ""));
          case ".browserxssfilter" ->
              Optional.of("x-xss-protection=" + (isOn ? "1; mode=block" : ""));
          case ".referrerpolicy" -> Optional.of("referrer-policy=" + value);
          case ".contentsecuritypolicy" -> Optional.of("content-security-policy=" + value);
          case ".permissionspolicy" -> Optional.of("permissions-policy=" + value);
          case ".forcestsheader", ".stsincludesubdomains", ".stspreload" -> Optional.of("");
          default -> Optional.<String>empty();
        };
    if (header.isEmpty()) {
      leftOut(label);
      return route;
    }
    int equals = header.get().indexOf('=');
    return equals < 0 || header.get().endsWith("=")
        ? route
        : route.withResponseHeaders(
            with(
                route.responseHeaders(),
                header.get().substring(0, equals),
                header.get().substring(equals + 1)));
  }

  private static SortedMap<String, String> with(
      SortedMap<String, String> headers, String name, String value) {
    if (!name.matches("[a-z0-9_-]+") || value.matches(".*\\p{Cntrl}.*")) {
      throw new IllegalArgumentException("'%s: %s' is no header".formatted(name, value));
    }
    var more = new TreeMap<>(headers);
    more.put(name, value);
    return more;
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
      segment.routes.values().forEach(this::add);
      notes.addAll(segment.notes);
      unservedRules.addAll(segment.unservedRules);
    }
  }

  /// Version 1: `traefik.frontend.rule=Host:a.example.com;PathPrefix:/api` and `traefik.port`.
  private void frontend() {
    var rule = label(FRONTEND + "rule");
    if (rule.isEmpty()) {
      return;
    }
    boolean mayProtect = true;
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
      noteUnusual(entryPoints, draft.wantsTls());
      var protocol = label("traefik.protocol");
      draft = draft.withIsTaskHttp2(!protocol.isEmpty() && RouteLabels.isHttp2(protocol));
      for (var label : RouteLabels.beginningWith(FRONTEND, labels).entrySet()) {
        draft = withFrontend(draft, label.getKey(), label.getValue());
      }
      mayProtect = draft.protects();
      frontendRule(draft.withTargetPort(portOf("traefik.port")), rule);
    } catch (IllegalArgumentException e) {
      notes.add(FRONTEND + "rule is not served: " + e.getMessage());
      if (mayProtect) {
        unservedRules.add(rule);
      }
    }
  }

  private RouteSpec withFrontend(RouteSpec route, String label, String value) {
    var option = label.substring(FRONTEND.length());
    return switch (option) {
      case "auth.basic", "auth.basic.users" -> withUsers(route, label, value);
      case "auth.basic.removeheader" -> withoutCredentials(route, value);
      case "headers.sslredirect" -> withRedirectToTls(route, value);
      case "headers.allowedhosts" -> closed(route, label);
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
          yield closed(route, label);
        }
        leftOut(label);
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
        add(route.withMatch(RouteLabels.match(host + path)));
      }
    }
  }

  private static List<String> withEnding(List<String> paths, String ending) {
    var patterns = new ArrayList<String>();
    paths.forEach(path -> patterns.add((path + ending).equals("/*") ? "" : path + ending));
    return patterns;
  }
}
