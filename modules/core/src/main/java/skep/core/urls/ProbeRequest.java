package skep.core.urls;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.model.PortConfig;
import skep.model.RolloutLabels;
import skep.model.RouteSpec;
import skep.model.UrlCheck.UrlBaseline;

/// A `GET` that checks whether an application works.
///
/// @param host the value of `Host`
/// @param stripped the beginning of the public path that the proxy does not pass on
/// @param scheme that clients use, for `X-Forwarded-Proto`; empty: there is no proxy
public record ProbeRequest(
    String host,
    String stripped,
    String path,
    String scheme,
    ProbeProtocol protocol,
    PathKind kind) {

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

  /// The kind of the requested path, which decides the 4xx statuses that never count as a failure.
  public enum PathKind {
    /// The URL itself. Any release may add a login or a rate limit.
    URL(401, 429),
    /// A URL behind forward auth. The probe lacks the auth server's headers, so it may get 403.
    URL_BEHIND_AUTH(401, 403, 429),
    /// The path in [RolloutLabels#CHECK_URL].
    LABELLED;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private final List<Integer> excused;

    PathKind(Integer... excused) {
      this.excused = List.of(excused);
    }
  }

  /// The request as the proxy would pass it on.
  ///
  /// @param labels the labels of the route's service
  public static ProbeRequest of(RouteSpec route, Map<String, String> labels) {
    var path = route.match().pathPrefix();
    var stripped = route.strip().stream().filter(path::startsWith).findFirst().orElse("");
    var rest = path.substring(stripped.length());
    return new ProbeRequest(
            route.match().host().replace("*", "www"),
            stripped.replaceFirst("/$", ""),
            rest.startsWith("/") ? rest : "/" + rest,
            route.wantsTls() ? "https" : "http",
            route.isTaskHttp2() ? ProbeProtocol.HTTP2 : ProbeProtocol.PLAIN,
            route.guards().forwardAuths().isEmpty() ? PathKind.URL : PathKind.URL_BEHIND_AUTH)
        .labelled(labels);
  }

  public static ProbeRequest of(PortConfig port, String host, Map<String, String> labels) {
    var protocol =
        WebPorts.isHttps(port) ? ProbeProtocol.PROBABLY_TLS : ProbeProtocol.PROBABLY_PLAIN;
    return new ProbeRequest(host, "", "/", "", protocol, PathKind.URL).labelled(labels);
  }

  private ProbeRequest labelled(Map<String, String> labels) {
    return RolloutLabels.checkedPath(labels)
        .map(own -> new ProbeRequest(host, stripped, own, scheme, protocol, PathKind.LABELLED))
        .orElse(this);
  }

  /// Whether the last release that succeeded responded to this request with a status below 400.
  boolean hadNoError(UrlBaseline baseline) {
    return baseline
        .response()
        .filter(it -> it.path().equals(path) && it.status() < 400)
        .isPresent();
  }

  /// Judges the reply of a task of the current version. A 4xx status that the [PathKind] does not
  /// excuse is a failure if the path comes from the label, or if the baseline had no error.
  public ProbeReply judged(ProbeReply reply, Optional<UrlBaseline> baseline) {
    return judged(
        reply, kind == PathKind.LABELLED || baseline.filter(this::hadNoError).isPresent());
  }

  /// @param isStrict whether the status has to be below 400
  ProbeReply judged(ProbeReply reply, boolean isStrict) {
    if (!(reply instanceof ProbeReply.Status status)) {
      return reply;
    }
    boolean isRejected = isStrict && status.code() >= 400 && !kind.excused.contains(status.code());
    return new ProbeReply.Status(
        status.code(),
        status.isTls(),
        status.isGood() && !isRejected,
        kind == PathKind.LABELLED ? path : status.subject());
  }
}
