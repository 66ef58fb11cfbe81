package skep.common;

import java.util.Optional;
import skep.client.ApiClient;
import skep.client.ApiClient.ApiAnswer;
import skep.client.ApiClient.CallGuard;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.model.SkepVersion;

/// Refuses what needs a newer daemon, and names the upgrade. It guards the connection that the
/// commands, the prompt and the dashboard share, so none of them has a fallback for old daemons.
///
/// 1. A daemon that is older than [SkepVersion#OLDEST] gets no write, and its responses are not
///    used.
/// 2. A route that an older daemon does not know fails with both versions.
///
/// The daemon's version comes with its responses. It is requested only if a response lacks it, or
/// if a write comes before the first response. Thread-safe.
public final class VersionCheck implements CallGuard {
  private static final String TOO_OLD = "DAEMON_TOO_OLD";

  /// Not 404, which callers take for an unknown name.
  private static final int NOT_IMPLEMENTED = 501;

  private static final String OWN_VERSION = SkepVersion.CURRENT.toString();

  /// Every release before 0.5.0 reports this version.
  private static final SkepVersion UNNUMBERED = new SkepVersion(0, 1, 0);

  private final boolean acceptsAnyVersion;

  /// Whether a daemon that may be written to has responded.
  private volatile boolean isConfirmed;

  /// The last response to a request for the version; empty before the first.
  private Optional<String> requested = Optional.empty();

  private VersionCheck(boolean acceptsAnyVersion) {
    this.acceptsAnyVersion = acceptsAnyVersion;
  }

  /// Returns the client with both rules. Its copies share what it has learned about the daemon.
  public static ApiClient requiringSupported(ApiClient client) {
    return client.withGuard(new VersionCheck(false));
  }

  /// Returns the client with only the second rule, for the commands with which an upgrade begins.
  public static ApiClient acceptingAny(ApiClient client) {
    return client.withGuard(new VersionCheck(true));
  }

  /// Whether this class has made the refusal.
  public static boolean isTooOld(ApiException refusal) {
    return refusal.kind().equals(Optional.of(TOO_OLD));
  }

  /// Returns the reason of any refusal for a screen that shows no hints. If the daemon is too old,
  /// the text includes the upgrade.
  public static String reason(ApiException refusal) {
    var upgrade = isTooOld(refusal) ? "; " + refusal.hint().orElseThrow() : "";
    return ApiException.reason(refusal) + upgrade;
  }

  @Override
  public void beforeWrite(ApiClient client, String pathAndQuery) {
    if (!acceptsAnyVersion && !isConfirmed && !isHarmless(pathAndQuery)) {
      requireSupported(requestVersion(client));
    }
  }

  @Override
  public void afterResponse(
      ApiClient client, String method, String pathAndQuery, ApiAnswer response) {
    var sent = response.header(ApiClient.VERSION);
    if (sent.equals(Optional.of(OWN_VERSION))) {
      isConfirmed = true;
      return;
    }
    boolean isUnknownRoute = isUnknownRoute(pathAndQuery, response);
    // A write may have been carried out, so its response is never withheld.
    boolean isRefusable = !acceptsAnyVersion && (method.equals("GET") || isHarmless(pathAndQuery));
    if (!isRefusable && !isUnknownRoute) {
      return;
    }
    String version;
    try {
      version = sent.orElseGet(() -> requestVersion(client));
    } catch (ApiException | UnreachableException _) {
      return; // The version stays unknown, so a write will request it again.
    }
    if (isRefusable) {
      requireSupported(version);
    }
    if (isUnknownRoute && isOlder(version, SkepVersion.CURRENT)) {
      var route = method + " " + pathAndQuery.split("\\?", 2)[0];
      throw tooOld(
          version, "and this skep %s needs a newer one for %s".formatted(OWN_VERSION, route));
    }
  }

  /// A dry run is not harmless, because an old daemon may ignore its parameter.
  private static boolean isHarmless(String pathAndQuery) {
    return Api.isQuestion(pathAndQuery) && !pathAndQuery.contains("dryRun=");
  }

  /// An empty name gives a path that no version knows.
  private static boolean isUnknownRoute(String pathAndQuery, ApiAnswer response) {
    return response.status() == CallPath.NOT_FOUND
        && "page not found".equals(ApiException.of(response.status(), response.body()).getMessage())
        && !pathAndQuery.matches("[^?]*/([/?].*)?");
  }

  private void requireSupported(String version) {
    isConfirmed = !isOlder(version, SkepVersion.OLDEST);
    if (isOlder(version, SkepVersion.OLDEST)) {
      throw tooOld(
          version, "and this skep %s needs %s or newer".formatted(OWN_VERSION, SkepVersion.OLDEST));
    }
  }

  /// A refused daemon is asked again each time, so that an open prompt notices its upgrade.
  private synchronized String requestVersion(ApiClient client) {
    if (requested.filter(known -> !isOlder(known, SkepVersion.OLDEST)).isEmpty()) {
      try {
        requested = Optional.of(SystemApi.version().from(client.withGuard(NONE)).version());
      } catch (IllegalArgumentException _) {
        requested = Optional.of(""); // No release sends such a response.
      }
    }
    return requested.get();
  }

  /// Every release reports a version that can be read, so any other text is not an older one.
  private static boolean isOlder(String version, SkepVersion other) {
    return SkepVersion.parse(version).filter(it -> it.isOlderThan(other)).isPresent();
  }

  private static ApiException tooOld(String version, String problem) {
    var daemon = SkepVersion.parse(version).orElseThrow();
    var shown = daemon.equals(UNNUMBERED) ? "0.4.0 or older" : daemon.toString();
    var upgrade =
        daemon.isOlderThan(SkepVersion.OLDEST)
            ? "upgrade a single host with `skep bootstrap apply`; upgrade a swarm of several hosts to %1$s first, with `skep bootstrap apply` of skep %1$s"
                .formatted(SkepVersion.OLDEST)
            : "upgrade the swarm with `skep bootstrap apply`";
    var message = "the daemon runs skep %s, %s".formatted(shown, problem);
    return new ApiException(NOT_IMPLEMENTED, message, TOO_OLD, upgrade);
  }
}
