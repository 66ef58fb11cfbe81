package skep.cluster.api.http;

import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import skep.cluster.api.Admission.JoinAsk;
import skep.cluster.api.Admission.JoinResponse;
import skep.cluster.api.Admission.RenewAsk;
import skep.cluster.api.Admission.Standing;
import skep.model.ModelJson;

/// Client for joining a swarm and renewing certificates. Whether a response can be trusted depends
/// on the TLS context: with one that accepts any server, only the root may be fetched. Thread-safe.
///
/// Futures fail with {@link skep.core.requests.ControlException} when the manager refuses, and with
/// {@link java.io.IOException} when it cannot be reached.
public final class JoinClient implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(20);

  private final PeerHttp client;
  private final Duration timeout;

  public JoinClient(SSLContext tls) {
    this(tls, CONNECT_TIMEOUT);
  }

  /// @param connectTimeout includes the TLS handshake; a whole request gets at least as long
  public JoinClient(SSLContext tls, Duration connectTimeout) {
    client = new PeerHttp(() -> tls, connectTimeout);
    timeout = connectTimeout.compareTo(RESPONSE_TIMEOUT) > 0 ? connectTimeout : RESPONSE_TIMEOUT;
  }

  /// PEM of the root certificates, from the manager at `address` (`host:port`).
  public CompletableFuture<String> rootPem(String address) {
    return send(request(address, AdmissionHandler.ROOT).GET());
  }

  /// That manager's information about a node, and its clock.
  public CompletableFuture<Standing> standing(String address, String nodeId) {
    return send(request(address, AdmissionHandler.STANDING + "?node=" + nodeId).GET())
        .thenApply(json -> ModelJson.read(Standing.class, json));
  }

  public CompletableFuture<JoinResponse> join(String address, JoinAsk ask) {
    return join(request(address, AdmissionHandler.JOIN), ask);
  }

  /// Forwards a join request to the leader, with this manager's certificate.
  ///
  /// @param client address of the joining host, for counting failed attempts
  public CompletableFuture<JoinResponse> joinFor(String client, String address, JoinAsk ask) {
    return join(
        request(address, AdmissionHandler.JOIN).header(AdmissionHandler.CLIENT, client), ask);
  }

  private CompletableFuture<JoinResponse> join(HttpRequest.Builder request, JoinAsk ask) {
    return send(request.POST(BodyPublishers.ofString(ModelJson.write(ask))))
        .thenApply(json -> ModelJson.read(JoinResponse.class, json));
  }

  /// Requests a new certificate for the node whose certificate the TLS context sends.
  public CompletableFuture<JoinResponse> renew(String address, RenewAsk ask) {
    return send(request(address, AdmissionHandler.RENEW)
            .POST(BodyPublishers.ofString(ModelJson.write(ask))))
        .thenApply(json -> ModelJson.read(JoinResponse.class, json));
  }

  private HttpRequest.Builder request(String address, String path) {
    return HttpRequest.newBuilder(URI.create("https://" + address + path)).timeout(timeout);
  }

  private CompletableFuture<String> send(HttpRequest.Builder request) {
    return client
        .sendAsync(request.build(), BodyHandlers.ofString())
        .thenApply(PeerResponses::body);
  }

  @Override
  public void close() {
    client.close();
  }
}
