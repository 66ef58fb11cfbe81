package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import skep.text.Hashes;

/// An HTTP route as a service's labels ask for it: a host name, and perhaps a path, that every node
/// of the swarm answers with the service's tasks.
///
/// @param match the requests that it gets; one route in the whole swarm has it
/// @param priority of a Traefik router: the highest one wins among those that match; 0: the route
///   wins where it is the most exact one
/// @param targetPort inside the containers; 0 when clients get a response without a task
/// @param isTaskHttp2 whether the tasks speak HTTP/2 without TLS, as servers of gRPC do
/// @param tls the certificate of the host name: {@link #AUTOMATIC}, {@link #LOCAL} or the name of a
///   stored one; empty: plain HTTP only
/// @param isPlainToo whether a route with TLS also serves plain HTTP, which is redirected otherwise
/// @param redirect host name to which clients are sent instead of a task; empty: none
/// @param strip prefixes; the first that the path begins with is removed before a task sees the
///   path
/// @param users who may use the route, each a `NAME:HASH` as `htpasswd` writes it; empty: everybody
/// @param cookie that keeps a client on its task; empty: none
/// @param cookieAttributes more than `Path=/` and `HttpOnly`, such as `Secure`
/// @param bodyMax largest request body in bytes; 0: no limit
/// @param requestHeaders set for tasks; an empty value removes the header
/// @param responseHeaders the same for clients
/// @param closed why clients are refused: a label that protects and is not supported; empty: open
/// @param guards allow lists, rate limits and forward auth
/// @param redirectPath takes the place of the route's path in a redirect; empty: the path stays
/// @param isCompressed whether clients that accept it get text responses with gzip
/// @param isLogged whether nodes write its requests to their access logs
@Json
@RecordBuilder
public record RouteSpec(
    @Json.Property("Match") Match match,
    @Json.Property("Priority") int priority,
    @Json.Property("TargetPort") int targetPort,
    @Json.Property("TaskHttp2") boolean isTaskHttp2,
    @Json.Property("Tls") String tls,
    @Json.Property("PlainToo") boolean isPlainToo,
    @Json.Property("Redirect") String redirect,
    @Json.Property("Strip") List<String> strip,
    @Json.Property("Users") List<String> users,
    @Json.Property("Cookie") String cookie,
    @Json.Property("CookieAttributes") List<String> cookieAttributes,
    @Json.Property("BodyMax") long bodyMax,
    @Json.Property("RequestHeaders") SortedMap<String, String> requestHeaders,
    @Json.Property("ResponseHeaders") SortedMap<String, String> responseHeaders,
    @Json.Property("Closed") String closed,
    @Json.Property("Guards") RouteGuards guards,
    @Json.Property("RedirectPath") String redirectPath,
    @Json.Property("Compress") boolean isCompressed,
    @Json.Property("AccessLog") boolean isLogged)
    implements RouteSpecBuilder.With {

  /// {@link #tls}: a stored certificate for the name, or one that is ordered from the ACME CA.
  public static final String AUTOMATIC = "auto";

  /// {@link #tls}: a certificate of the swarm's own CA for web servers.
  public static final String LOCAL = "local";

  public RouteSpec {
    match = Fields.need(match, "Match");
    tls = Fields.text(tls);
    redirect = Fields.text(redirect);
    redirectPath = Fields.text(redirectPath);
    strip = Fields.list(strip);
    users = Fields.list(users);
    cookie = Fields.text(cookie);
    cookieAttributes = Fields.list(cookieAttributes);
    requestHeaders = Fields.map(requestHeaders);
    responseHeaders = Fields.map(responseHeaders);
    closed = Fields.text(closed);
    guards = Fields.or(guards, RouteGuards.NONE);
  }

  /// A plain HTTP route without options.
  public static RouteSpec of(Match match, int targetPort) {
    return RouteSpecBuilder.builder().match(match).targetPort(targetPort).build();
  }

  /// Whether clients are served over TLS.
  public boolean wantsTls() {
    return !tls.isEmpty();
  }

  /// Whether some clients are refused.
  public boolean protects() {
    return !users.isEmpty()
        || !closed.isEmpty()
        || !guards.allowLists().isEmpty()
        || !guards.forwardAuths().isEmpty();
  }

  /// Whether it refuses at least the clients that `other` refuses.
  public boolean protectsLike(RouteSpec other) {
    return !closed.isEmpty()
        || (other.closed.isEmpty()
            && (other.users.isEmpty() || users.equals(other.users))
            && guards.allowLists().containsAll(other.guards.allowLists())
            && guards.rateLimits().containsAll(other.guards.rateLimits())
            && guards.forwardAuths().containsAll(other.guards.forwardAuths()));
  }

  /// The name of the sticky cookie. Services may share a host name, so the default is different for
  /// each.
  public String cookieOf(String serviceName) {
    return cookie.equals(RouteLabels.COOKIE)
        ? cookie + "-" + Hashes.sha256Hex(serviceName).substring(0, 8)
        : cookie;
  }

  /// The path to which the redirect sends a request for `path`, which is one of the route's.
  public String redirected(String path) {
    if (redirectPath.isEmpty()) {
      return path;
    }
    var prefix = match.pathPrefix();
    var rest = path.substring(prefix.length());
    rest = prefix.endsWith("/") && !rest.isEmpty() ? "/" + rest : rest;
    return redirectPath
        + (redirectPath.endsWith("/") && rest.startsWith("/") ? rest.substring(1) : rest);
  }

  /// The value of `Set-Cookie` that keeps a client on a task.
  public String cookieFor(String taskId) {
    var text = new StringBuilder(cookie + "=" + taskId + "; Path=/; HttpOnly");
    cookieAttributes.forEach(attribute -> text.append("; ").append(attribute));
    return text.toString();
  }

  /// Whether {@link #tls} is the name of a stored certificate.
  public boolean namesCertificate() {
    return wantsTls() && !tls.equals(AUTOMATIC) && !tls.equals(LOCAL);
  }

  /// The requests of a route.
  ///
  /// @param host in lower case, without a port; `*.example.com`: every name one level below; `*`:
  ///   any
  /// @param path `/api`: this path and those below it; `/api*`: all that begin so, `/apix` too;
  ///   `/api$`: this path alone; `/`: every path
  @Json
  public record Match(@Json.Property("Host") String host, @Json.Property("Path") String path)
      implements Comparable<Match> {
    private static final Comparator<Match> ORDER =
        Comparator.comparing(Match::host).thenComparing(Match::path);

    public Match {
      host = Fields.need(host, "Host");
      path = Fields.or(path, "/");
    }

    /// Whether a request belongs to the route, unless another one fits better.
    ///
    /// @param askedHost in lower case, without a port
    public boolean has(String askedHost, String askedPath) {
      boolean isHost =
          host.equals("*")
              || host.equals(askedHost)
              || (host.startsWith("*.")
                  && askedHost.indexOf('.') > 0
                  && askedHost.substring(askedHost.indexOf('.')).equals(host.substring(1)));
      return isHost && hasPath(askedPath);
    }

    /// Whether `asked`, the path of a request for this host, is one of the route's.
    public boolean hasPath(String asked) {
      if (path.equals("/")) {
        return true;
      }
      if (path.endsWith("$")) {
        return asked.length() == path.length() - 1 && path.startsWith(asked);
      }
      if (path.endsWith("*")) {
        return asked.regionMatches(0, path, 0, path.length() - 1);
      }
      return asked.startsWith(path)
          && (asked.length() == path.length()
              || path.endsWith("/")
              || asked.charAt(path.length()) == '/');
    }

    /// The path without `*` or `$`.
    public String pathPrefix() {
      return path.endsWith("*") || path.endsWith("$") ? path.substring(0, path.length() - 1) : path;
    }

    @Override
    public int compareTo(Match other) {
      return ORDER.compare(this, other);
    }

    /// `app.example.com`, `example.com/api`.
    @Override
    public String toString() {
      return path.equals("/") ? host : host + path;
    }
  }
}
