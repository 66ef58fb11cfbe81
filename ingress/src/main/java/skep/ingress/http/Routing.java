package skep.ingress.http;

import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.model.RouteSpec;

/// Decides what happens to a request, from its head and its origin alone.
///
/// @param specOf the current options of a route
/// @param pagesOf its current maintenance and pages
/// @param ports to which redirects lead
/// @param clients decides who a client is
/// @param challenges the response to an ACME challenge by its path; empty for other paths
/// @param <R> a route
public record Routing<R>(
    RouteTable<R> table,
    Function<R, RouteSpec> specOf,
    Function<R, ErrorPages> pagesOf,
    HttpPorts ports,
    ClientAddresses clients,
    Function<String, Optional<String>> challenges) {

  /// What the proxy does with a request.
  public sealed interface Decision<R> {
    /// The options of the request's route; null if it has none.
    @Nullable RouteSpec spec();
  }

  /// No task sees the request.
  public record Respond<R>(OwnResponse response, @Nullable RouteSpec spec) implements Decision<R> {}

  /// The request goes to a task, if it passes the route's access checks.
  ///
  /// @param spec the options on which the decision rests; those of `route` may change meanwhile
  public record Forward<R>(R route, RouteSpec spec) implements Decision<R> {}

  /// @throws BadMessage if the path is ambiguous
  public Decision<R> decide(RequestHead request, RequestOrigin origin) throws BadMessage {
    // Also over TLS: a CA follows the redirect of a CDN to HTTPS.
    var challenge = challenges.apply(request.path());
    if (challenge.isPresent()) {
      return new Respond<>(new OwnResponse(200, "", challenge.get()), null);
    }
    var found = table.find(request.host(), request.path(), origin.isTls());
    if (found.isEmpty()) {
      return new Respond<>(OwnResponse.refusal(404, "no route has this host name and path"), null);
    }
    var spec = specOf.apply(found.get());
    var pages = pagesOf.apply(found.get());
    if (!spec.closed().isEmpty()) {
      var reason = "this route is closed; skep route ls says why";
      return new Respond<>(pages.failure(503, reason, ErrorPages.isBrowser(request)), spec);
    }
    if (!clients.admits(spec, origin)) {
      return new Respond<>(OwnResponse.refusal(403, "this address is not allowed"), spec);
    }
    if (spec.redirect().isEmpty() && spec.wantsTls() && !origin.isTls() && !spec.isPlainToo()) {
      return new Respond<>(redirect(request, request.host(), request.path(), true), spec);
    }
    var maintenance = pages.maintenance(request, origin);
    if (maintenance.isPresent()) {
      return new Respond<>(maintenance.get(), spec);
    }
    if (!spec.redirect().isEmpty()) {
      return new Respond<>(
          redirect(request, spec.redirect(), spec.redirected(request.path()), spec.wantsTls()),
          spec);
    }
    return new Forward<>(found.get(), spec);
  }

  private OwnResponse redirect(RequestHead request, String host, String path, boolean isToTls) {
    int port = isToTls ? ports.tls() : ports.plain();
    var authority = port == (isToTls ? 443 : 80) ? host : host + ":" + port;
    var query = request.target().substring(request.path().length());
    return OwnResponse.redirect((isToTls ? "https://" : "http://") + authority + path + query);
  }
}
