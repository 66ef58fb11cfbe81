package skep.model;

import static skep.model.RouteLabels.beginningWith;
import static skep.model.TraefikLabels.isOn;
import static skep.model.TraefikLabels.nameOf;
import static skep.model.TraefikLabels.names;
import static skep.model.TraefikLabels.words;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.model.RouteSpec.Match;

/// Applies Traefik's middlewares to a route. They are defined by labels of any service, or imported
/// from files; an imported one appears among the shared labels under the name `NAME@file`.
final class TraefikMiddlewares {
  static final String PREFIX = "traefik.http.middlewares.";

  private static final String FILE = "@file";
  private static final String HTTPS = "https";
  private static final String TOO_LONG = "a chain of middlewares that is this long";
  private static final int PREFIXES_MAX = 100;
  private static final int DEPTH_MAX = 5;

  /// For all routers of a service. Chains that name each other many times would multiply the work.
  private static final int STEPS_MAX = 2_000;

  /// Names of middlewares that are defined elsewhere, but can only be the redirect to HTTPS, which
  /// is the default here.
  private static final Pattern REDIRECT =
      Pattern.compile(
          "(?=.*redirect)(?=.*(http|secure|scheme))"
              + "((redirect|https?|secure|scheme|to|2|web|force|default|global|middlewares?)[-_]?){2,6}");

  /// Kinds of middlewares that protect nothing. Those that add to a path or replace it keep clients
  /// within a part of the task.
  private static final List<String> HARMLESS =
      List.of("buffering", "contenttype", "errors", "redirectregex", "retry", "stripprefixregex");

  private final SortedMap<String, String> labels;
  private final SortedMap<String, String> shared;
  private final SortedSet<String> notes;
  private int steps;

  /// Of the current router. Their effect depends on the host name, which its rule gives later.
  private final List<TraefikWwwRedirect> redirects = new ArrayList<>();

  /// @param labels of the router's service, in lower case
  /// @param notes receives what is not done as Traefik does it
  TraefikMiddlewares(
      SortedMap<String, String> labels, SortedMap<String, String> shared, SortedSet<String> notes) {
    this.labels = labels;
    this.shared = shared;
    this.notes = notes;
  }

  static SortedMap<String, String> labelsOf(Middleware imported) {
    var labels = new TreeMap<String, String>();
    imported
        .options()
        .forEach(
            (option, value) -> labels.put(PREFIX + imported.id() + FILE + "." + option, value));
    return labels;
  }

  static Middleware.Effect effectOf(Middleware imported, SortedMap<String, String> shared) {
    var notes = new TreeSet<String>();
    var middlewares = new TraefikMiddlewares(labelsOf(imported), shared, notes);
    try {
      var route = middlewares.apply(RouteSpec.of(new Match("*", "/"), 0), imported.id() + FILE);
      return new Middleware.Effect(route.closed(), List.copyOf(notes));
    } catch (IllegalArgumentException e) {
      var reason = String.valueOf(e.getMessage());
      return new Middleware.Effect(reason, List.of(reason + ": its routes are not served"));
    }
  }

  /// Whether the middleware redirects to HTTPS.
  boolean isRedirect(String reference) {
    var prefix = prefixOf(reference);
    var settings = settings(prefix);
    return settings.isEmpty()
        ? REDIRECT.matcher(nameOf(reference)).matches()
        : HTTPS.equals(settings.get(prefix + "redirectscheme.scheme"));
  }

  RouteSpec apply(RouteSpec route, String reference) {
    return apply(route, reference, 0);
  }

  private RouteSpec apply(RouteSpec route, String reference, int depth) {
    if (depth > DEPTH_MAX || ++steps > STEPS_MAX) {
      return closed(route, TOO_LONG);
    }
    var prefix = prefixOf(reference);
    var settings = settings(prefix);
    if (settings.isEmpty()) {
      return isRedirect(reference)
          ? route.withTls(RouteSpec.AUTOMATIC)
          : undefined(route, reference);
    }
    var types = names(settings, prefix);
    if (types.contains("basicauth") && !settings.containsKey(prefix + "basicauth.usersfile")) {
      settings.putIfAbsent(prefix + "basicauth.users", "");
    }
    if (!settings.getOrDefault(prefix + "headers.customframeoptionsvalue", "").isEmpty()) {
      settings.remove(prefix + "headers.framedeny");
    }
    var changed =
        types.contains("basicauth") && route.requestHeaders().containsKey("authorization")
            ? closed(route, "a password after a middleware that changes Authorization")
            : route;
    for (var type : types) {
      var options = beginningWith(prefix + type + ".", settings);
      if (TraefikGuards.TYPES.contains(type) && !options.isEmpty()) {
        changed = withGuard(changed, type, prefix + type, options);
        options.clear();
      } else if (type.equals("redirectregex") && readRedirect(prefix + type, options)) {
        options.clear();
      }
    }
    for (var setting : settings.entrySet()) {
      var option = setting.getKey().substring(prefix.length());
      changed = withOption(changed, option, setting.getKey(), setting.getValue(), prefix, depth);
    }
    return changed;
  }

  private boolean readRedirect(String label, SortedMap<String, String> options) {
    var redirect =
        TraefikWwwRedirect.of(
            label,
            options.getOrDefault(label + ".regex", ""),
            options.getOrDefault(label + ".replacement", ""));
    redirect.ifPresent(redirects::add);
    return redirect.isPresent();
  }

  /// The middlewares that are applied from now on are another router's.
  void beginRouter() {
    redirects.clear();
  }

  /// A route of the current router, with the first of its redirects that concerns the host name.
  RouteSpec withWwwRedirect(RouteSpec route) {
    for (var redirect : redirects) {
      var changed = redirect.applyTo(route);
      if (changed.isEmpty()) {
        leftOut(redirect.label());
      } else if (!changed.get().equals(route)) {
        return changed.get();
      }
    }
    return route;
  }

  /// The provider that a reference names comes first. The other one stands in for it, so that a
  /// middleware can move between a file and labels without a change of its routers.
  private String prefixOf(String reference) {
    var ofLabels = PREFIX + nameOf(reference) + ".";
    var ofFile = PREFIX + nameOf(reference) + FILE + ".";
    boolean isFile =
        reference.endsWith(FILE) ? !settings(ofFile).isEmpty() : settings(ofLabels).isEmpty();
    return isFile ? ofFile : ofLabels;
  }

  private SortedMap<String, String> settings(String prefix) {
    var settings = new TreeMap<>(beginningWith(prefix, shared));
    settings.putAll(beginningWith(prefix, labels));
    return settings;
  }

  private RouteSpec undefined(RouteSpec route, String reference) {
    var reason = "middleware %s is not defined".formatted(reference);
    notes.add(
        reason
            + ", so its routes are closed"
            + (reference.endsWith(FILE) ? ": skep middleware import FILE" : ""));
    return route.withClosed(reason);
  }

  /// @param label with which the labels of `options` begin
  RouteSpec withGuard(
      RouteSpec route, String type, String label, SortedMap<String, String> options) {
    var below = new TreeMap<String, String>();
    options.forEach((name, value) -> below.put(name.substring(label.length() + 1), value));
    try {
      return TraefikGuards.add(route, type, below, option -> leftOut(label + "." + option));
    } catch (IllegalArgumentException e) {
      var reason =
          shown(label) + ": " + String.valueOf(e.getMessage()).lines().findFirst().orElse("");
      notes.add(reason + "; its routes are closed");
      return route.withClosed(reason);
    }
  }

  void leftOut(String label) {
    notes.add(shown(label) + " is not supported and left out");
  }

  /// An imported middleware has no labels that its user could look for.
  private static String shown(String label) {
    return label.contains(FILE + ".") ? label.replace(PREFIX, "") : label;
  }

  private RouteSpec withOption(
      RouteSpec route, String option, String label, String value, String prefix, int depth) {
    return switch (option) {
      case "basicauth.users" -> withUsers(route, label, value);
      case "basicauth.removeheader" -> withoutCredentials(route, value);
      case "headers.sslredirect" -> withRedirectToTls(route, value);
      case "compress" ->
          route.withIsCompressed(route.isCompressed() || !TraefikLabels.isOff(value));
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
          if (steps > STEPS_MAX) {
            yield closed(changed, TOO_LONG);
          }
          // In a file, a name without a provider is one of the files.
          boolean isOfFile = prefix.endsWith(FILE + ".") && !part.contains("@");
          changed = apply(changed, isOfFile ? part + FILE : part, depth + 1);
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

  RouteSpec withUsers(RouteSpec route, String label, String value) {
    var users = words(value.replace("$$", "$"));
    if (users.isEmpty()) {
      return closed(route, "an empty " + label);
    }
    return route.users().isEmpty() || route.users().equals(users)
        ? route.withUsers(users)
        : closed(route, label + " as a second list of users");
  }

  static RouteSpec withoutCredentials(RouteSpec route, String value) {
    return isOn(value)
        ? route.withRequestHeaders(with(route.requestHeaders(), "authorization", ""))
        : route;
  }

  static RouteSpec withRedirectToTls(RouteSpec route, String value) {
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
    if (kind.equals("compress")) {
      // Event streams are never compressed.
      if (!(option + "=" + value).equals("compress.excludedcontenttypes=text/event-stream")) {
        leftOut(label);
      }
      return route.withIsCompressed(true);
    }
    if (HARMLESS.contains(kind)) {
      leftOut(label);
      return route;
    }
    return closed(route, label);
  }

  RouteSpec closed(RouteSpec route, String what) {
    notes.add(shown(what) + " may protect and is not supported: its routes are closed");
    return route.withClosed(shown(what) + " is not supported");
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
      // Everybody reads the notes of routes, and the value may be a token.
      throw new IllegalArgumentException(
          "header '%s' has an invalid name or value".formatted(name));
    }
    var more = new TreeMap<>(headers);
    more.put(name, value);
    return more;
  }
}
