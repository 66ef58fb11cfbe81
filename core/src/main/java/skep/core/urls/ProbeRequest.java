package skep.core.urls;

import skep.model.PortConfig;
import skep.model.RouteSpec;

/// A `GET` that checks whether an application works.
///
/// @param host the value of `Host`
/// @param scheme that clients use, for `X-Forwarded-Proto`; empty: there is no proxy
public record ProbeRequest(String host, String path, String scheme, ProbeProtocol protocol) {

  /// What the port is expected to speak.
  public enum ProbeProtocol {
    /// HTTP/1.1 without TLS, and nothing else.
    PLAIN,
    /// HTTP/2 without TLS. The server's preface counts as its response.
    HTTP2,
    /// With or without TLS.
    PROBABLY_PLAIN,
    PROBABLY_TLS
  }

  /// The request as the proxy would pass it on.
  public static ProbeRequest of(RouteSpec route) {
    var path = route.match().pathPrefix();
    var rest =
        route.strip().stream()
            .filter(path::startsWith)
            .findFirst()
            .map(prefix -> path.substring(prefix.length()))
            .orElse(path);
    return new ProbeRequest(
        route.match().host().replace("*", "www"),
        rest.startsWith("/") ? rest : "/" + rest,
        route.wantsTls() ? "https" : "http",
        route.isTaskHttp2() ? ProbeProtocol.HTTP2 : ProbeProtocol.PLAIN);
  }

  public static ProbeRequest of(PortConfig port, String host) {
    var protocol =
        WebPorts.isHttps(port) ? ProbeProtocol.PROBABLY_TLS : ProbeProtocol.PROBABLY_PLAIN;
    return new ProbeRequest(host, "/", "", protocol);
  }
}
