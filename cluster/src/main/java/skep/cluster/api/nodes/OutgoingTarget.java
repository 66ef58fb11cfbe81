package skep.cluster.api.nodes;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import skep.base.outgoing.OutgoingHttp;
import skep.core.certificates.CertificateReconciler;
import skep.core.store.ClusterState;
import skep.model.Webhook;
import skep.protocol.OutgoingCheck;
import skep.text.Failures;

/// A server outside the swarm that managers must be able to reach.
///
/// @param url contains no secret
/// @param caPem the only certificates to trust; empty: the host's
record OutgoingTarget(String name, String url, String caPem) {
  private static final Duration TIMEOUT = Duration.ofSeconds(6);

  /// The servers that this swarm uses.
  static List<OutgoingTarget> of(ClusterState state) {
    var targets = new ArrayList<OutgoingTarget>();
    if (CertificateReconciler.isCaInUse(state)) {
      var acme = CertificateReconciler.config(state);
      targets.add(new OutgoingTarget(OutgoingCheck.ACME, acme.directory(), acme.caPem()));
    }
    state
        .object(Webhook.KIND, Webhook.ID)
        .map(webhook -> Webhook.shown(webhook.url()).replace("/...", ""))
        .ifPresent(origin -> targets.add(new OutgoingTarget(OutgoingCheck.WEBHOOK, origin, "")));
    return targets;
  }

  /// Sends one request that changes nothing, and returns the problem; empty if there is none.
  String test() {
    try (var http = new OutgoingHttp(System.getenv(), TIMEOUT, caPem)) {
      var uri = URI.create(url);
      return name.equals(OutgoingCheck.ACME) ? testCa(http, uri) : testWebhook(http, uri);
    } catch (IOException | IllegalArgumentException e) {
      return Failures.message(e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return "interrupted";
    }
  }

  private static String testCa(OutgoingHttp http, URI uri)
      throws IOException, InterruptedException {
    var response =
        http.send(
            HttpRequest.newBuilder(uri).build(),
            BodyHandlers.limiting(BodyHandlers.ofString(), 1 << 20));
    return response.statusCode() == 200 && response.body().contains("\"newOrder\"")
        ? ""
        : "not an ACME directory (status %d)".formatted(response.statusCode());
  }

  /// The request has no token, so any status proves the connection, unless a proxy may have sent
  /// it.
  private static String testWebhook(OutgoingHttp http, URI uri)
      throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(uri).HEAD().build();
    int status = http.send(request, BodyHandlers.discarding()).statusCode();
    boolean isFromProxy =
        List.of(403, 502, 503, 504).contains(status)
            && "http".equals(uri.getScheme())
            && OutgoingHttp.isProxied(System.getenv(), uri);
    return isFromProxy ? "status %d via the proxy".formatted(status) : "";
  }
}
