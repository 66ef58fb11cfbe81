package skep.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.model.RouteGuards.AuthAddress;
import skep.model.RouteSpec.Match;
import skep.text.ByteSize;
import skep.text.KeyValue;

/// The HTTP routes of a service, read from its labels:
///
///     skep.route.HOST[/PATH] = PORT[/http][,OPTION...]
///
/// They are labels, not a field of the spec, because Docker's clients drop fields that they do not
/// know when they update a service. Traefik's labels are read, too.
public final class RouteLabels {
  /// Beginning of the labels' names.
  public static final String PREFIX = "skep.route.";

  static final String COOKIE = "skep-task";
  private static final int HOST_LENGTH_MAX = 253;
  private static final int PORT_MAX = 65_535;

  private static final Pattern HOST =
      Pattern.compile("(\\*|(\\*\\.)?[a-z0-9_]([a-z0-9_-]{0,62})(\\.[a-z0-9_][a-z0-9_-]{0,62})*)");
  private static final Pattern PATH = Pattern.compile("/[!-~&&[^?#%*$\"]]*[*$]?");

  private RouteLabels() {}

  /// What the labels of a service ask for.
  ///
  /// @param routes in order of host name and path
  /// @param faults labels of skep that cannot be used, each with the reason
  /// @param notes what is not done as Traefik's labels ask for it
  public record Read(List<RouteSpec> routes, List<String> faults, List<String> notes) {
    static final Read NONE = new Read(List.of(), List.of(), List.of());

    public Read {
      routes = List.copyOf(routes);
      faults = List.copyOf(faults);
      notes = List.copyOf(notes);
    }
  }

  /// Whether a service with these labels may have routes.
  public static boolean areIn(SortedMap<String, String> labels) {
    return hasOwn(labels) || !beginningWith(TraefikLabels.PREFIX, labels).isEmpty();
  }

  /// Whether the label of this name says something about routes, to skep or to Traefik.
  public static boolean isAboutRoutes(String name) {
    return name.startsWith(PREFIX) || name.startsWith(TraefikLabels.PREFIX);
  }

  /// Whether labels of skep ask for routes, not only those of Traefik.
  public static boolean hasOwn(SortedMap<String, String> labels) {
    return !beginningWith(PREFIX, labels).isEmpty();
  }

  /// The labels, as `NAME=VALUE`, that put a Traefik router only on entry points that may be
  /// private, such as `vpn`.
  public static List<String> privateEntryPoints(SortedMap<String, String> labels) {
    return beginningWith(TraefikLabels.PREFIX, labels).entrySet().stream()
        .filter(label -> TraefikLabels.isPrivateEntry(label.getKey(), label.getValue()))
        .map(label -> label.getKey() + "=" + label.getValue())
        .toList();
  }

  /// Adds a public entry point to each of the [#privateEntryPoints] in `opened`. That changes
  /// nothing else about the router, because one secure entry point suffices for HTTPS.
  static SortedMap<String, String> withPublicEntryPoints(
      SortedMap<String, String> labels, List<String> opened) {
    if (opened.isEmpty()) {
      return labels;
    }
    var changed = new TreeMap<>(labels);
    changed.replaceAll(
        (name, value) -> opened.contains(name + "=" + value) ? value + ",web" : value);
    return changed;
  }

  /// The auth servers that these labels name, without the cost of reading their routes.
  public static List<AuthAddress> authServers(SortedMap<String, String> labels) {
    // Called for all services whenever one gets a task. Traefik's prefix sorts after ours.
    if (labels.isEmpty() || labels.lastKey().compareTo(PREFIX) < 0) {
      return List.of();
    }
    var urls = new ArrayList<String>();
    for (var value : beginningWith(PREFIX, labels).values()) {
      urls.addAll(GuardOptions.values(KeyValue.list(value), GuardOptions.FORWARD_AUTH));
    }
    beginningWith(TraefikLabels.PREFIX, labels)
        .forEach((name, value) -> {
          var lower = name.toLowerCase(Locale.ROOT);
          if (lower.endsWith(".forwardauth.address") || lower.endsWith(".auth.forward.address")) {
            urls.add(value.strip());
          }
        });
    return urls.stream().flatMap(url -> AuthAddress.of(url).stream()).toList();
  }

  /// What the labels of one service say that others may refer to: Traefik's middlewares.
  public static SortedMap<String, String> shared(SortedMap<String, String> labels) {
    return TraefikLabels.middlewares(labels);
  }

  /// Never throws: labels of services in the log are what they are.
  ///
  /// @param shared what the services of the swarm share, by {@link #shared}
  public static Read read(SortedMap<String, String> labels, SortedMap<String, String> shared) {
    if (!areIn(labels)) {
      return Read.NONE;
    }
    var own = beginningWith(PREFIX, labels);
    var routes = new TreeMap<Match, RouteSpec>();
    var faults = new ArrayList<String>();
    own.forEach((label, value) -> {
      try {
        var route = parsed(label.substring(PREFIX.length()), value);
        if (routes.putIfAbsent(route.match(), route) != null) {
          throw new IllegalArgumentException("the service has it twice");
        }
        // Earlier versions accepted these invalid values, so the route is kept despite them.
        checkValues(route, value);
      } catch (IllegalArgumentException e) {
        faults.add("label " + label + ": " + e.getMessage());
      }
    });
    var others = TraefikLabels.read(labels, shared);
    others.routes().forEach(route -> routes.putIfAbsent(route.match(), route));
    return new Read(List.copyOf(routes.values()), faults, others.notes());
  }

  /// The route of `HOST[/PATH]` and a label's value.
  ///
  /// @throws IllegalArgumentException with the reason
  public static RouteSpec route(String place, String value) {
    var route = parsed(place, value);
    checkValues(route, value);
    return route;
  }

  private static void checkValues(RouteSpec route, String value) {
    for (var field : KeyValue.list(value)) {
      if (field.key().equals("tls")
          && !List.of(RouteSpec.AUTOMATIC, RouteSpec.LOCAL, "off").contains(field.needed())) {
        throw new IllegalArgumentException(
            "tls is auto, local or off, not '%s'; cert=NAME chooses a stored certificate"
                .formatted(field.needed()));
      }
      if (field.key().equals("redirect") && isPattern(field.needed())) {
        throw new IllegalArgumentException(
            "a redirect leads to one HOST[/PATH]; remove * and $ from it");
      }
      if (!route.redirect().isEmpty() && field.key().matches("auth|forward-auth|rate-limit")) {
        throw new IllegalArgumentException(
            "a redirect ignores %s; set it on the route that it leads to".formatted(field.key()));
      }
    }
  }

  private static RouteSpec parsed(String place, String value) {
    var match = match(place);
    var fields = KeyValue.list(value);
    var first = fields.getFirst();
    var route = RouteSpec.of(match, 0).withTls(RouteSpec.AUTOMATIC);
    if (!first.hasValue()) {
      route = withPort(route, first.key());
      fields = fields.subList(1, fields.size());
    }
    for (var field : fields) {
      boolean isReadLater =
          GuardOptions.NAMES.contains(field.key()) || ResponseOptions.NAMES.contains(field.key());
      route = isReadLater ? route : withOption(route, field);
    }
    route = ResponseOptions.addTo(route.withGuards(GuardOptions.read(fields)), value);
    if (!route.redirect().isEmpty() && route.redirectPath().isEmpty() && !route.strip().isEmpty()) {
      route = route.withRedirectPath("/");
    }
    if (route.targetPort() == 0 && route.redirect().isEmpty()) {
      throw new IllegalArgumentException("write PORT[/http][,OPTION...] or redirect=HOST");
    }
    return route;
  }

  /// @throws IllegalArgumentException when it is not `HOST[/PATH]`
  public static Match match(String place) {
    int slash = place.indexOf('/');
    var host = (slash < 0 ? place : place.substring(0, slash)).toLowerCase(Locale.ROOT);
    var path = slash < 0 ? "/" : place.substring(slash);
    if (host.length() > HOST_LENGTH_MAX || !HOST.matcher(host).matches()) {
      throw new IllegalArgumentException("'%s' is not a host name".formatted(host));
    }
    if (!PATH.matcher(path).matches()) {
      throw new IllegalArgumentException("'%s' is not a path".formatted(path));
    }
    return new Match(host, path.length() > 1 && path.endsWith("/") ? chopped(path) : path);
  }

  private static String chopped(String path) {
    return path.substring(0, path.length() - 1);
  }

  private static RouteSpec withPort(RouteSpec route, String text) {
    boolean isPlain = text.endsWith("/http");
    var port = text.replaceFirst("/https?$", "");
    int number = port.matches("\\d{1,5}") ? Integer.parseInt(port) : 0;
    if (number < 1 || number > PORT_MAX) {
      throw new IllegalArgumentException("'%s' is not a port from 1 to 65535".formatted(port));
    }
    return route.withTargetPort(number).withTls(isPlain ? "" : RouteSpec.AUTOMATIC);
  }

  private static RouteSpec withOption(RouteSpec route, KeyValue option) {
    return switch (option.key()) {
      case "tls" -> route.withTls(option.needed().equals("off") ? "" : option.needed());
      case "cert" -> route.withTls(option.needed().toLowerCase(Locale.ROOT));
      case "redirect" -> withRedirect(route, option.needed());
      case "strip" ->
          route.withStrip(option.isOn() ? List.of(route.match().pathPrefix()) : List.of());
      case "sticky" -> route.withCookie(option.isOn() ? COOKIE : "");
      case "max-body" -> route.withBodyMax(ByteSize.parse(option.needed()));
      case "to" -> route.withIsTaskHttp2(isHttp2(option.needed()));
      case "auth" -> route.withUsers(with(route.users(), user(option.needed())));
      default ->
          throw new IllegalArgumentException(
              "'%s' is not an option; there are tls, cert, redirect, strip, sticky, max-body, to, auth, %s, %s; an option with a comma needs double quotes around it"
                  .formatted(
                      option.key(),
                      String.join(", ", GuardOptions.NAMES),
                      String.join(", ", ResponseOptions.NAMES)));
    };
  }

  private static RouteSpec withRedirect(RouteSpec route, String place) {
    if (place.matches("(/.*)?|[^/]*:.*|.*[?#].*")) {
      throw new IllegalArgumentException(
          "write redirect=HOST[/PATH], without a scheme, port, query or fragment");
    }
    var host = match(place).host();
    return route
        .withRedirect(host)
        .withRedirectPath(isPattern(place) ? "" : place.substring(host.length()));
  }

  private static boolean isPattern(String place) {
    return place.contains("*") || place.contains("$");
  }

  /// Whether tasks that are asked by `protocol` speak HTTP/2; the words are those of Traefik.
  static boolean isHttp2(String protocol) {
    return switch (protocol) {
      case "http" -> false;
      case "h2c" -> true;
      default ->
          throw new IllegalArgumentException(
              "tasks that speak %s are not supported; there are http, and h2c for gRPC"
                  .formatted(protocol));
    };
  }

  private static String user(String line) {
    if (line.indexOf(':') < 1 || line.endsWith(":")) {
      throw new IllegalArgumentException("auth wants NAME:HASH as htpasswd writes it");
    }
    return line;
  }

  private static List<String> with(List<String> list, String one) {
    var longer = new ArrayList<>(list);
    longer.add(one);
    return longer;
  }

  /// The labels whose names begin with `prefix`, without reading the others.
  static SortedMap<String, String> beginningWith(String prefix, SortedMap<String, String> labels) {
    return labels.subMap(prefix, prefix + Character.MAX_VALUE);
  }
}
