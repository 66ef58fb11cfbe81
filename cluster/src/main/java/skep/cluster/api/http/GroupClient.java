package skep.cluster.api.http;

import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.ca.SignedText;
import skep.core.dispatch.EpochRule.Sighting;
import skep.ingress.pem.CaException;
import skep.model.ModelJson;
import skep.protocol.ManagerReport.PeerReport;
import skep.protocol.model.Epoch;

/// Asks other managers for their state. Thread-safe.
public final class GroupClient implements AutoCloseable {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(3);

  private final PeerHttp client;

  /// @param tls as for {@link ForwardClient}
  public GroupClient(Supplier<SSLContext> tls) {
    client = new PeerHttp(tls, RESPONSE_TIMEOUT);
  }

  /// Fails with {@link java.io.IOException} or {@link skep.core.requests.ControlException} when the
  /// manager does not answer.
  ///
  /// @param address `host:port`
  /// @param own this manager's epoch, from which the other may learn
  public CompletableFuture<PeerReport> ask(String address, Epoch own) {
    var uri =
        "https://%s%s?number=%d&id=%s"
            .formatted(address, GroupHandler.PATH, own.number(), own.id());
    var request = HttpRequest.newBuilder(URI.create(uri)).timeout(RESPONSE_TIMEOUT).GET().build();
    return client
        .sendAsync(request, BodyHandlers.ofString())
        .thenApply(response -> ModelJson.read(PeerReport.class, PeerResponses.body(response)));
  }

  /// Sends a signed [skep.cluster.api.Greeting], which needs no certificate in the handshake.
  public CompletableFuture<Sighting> greet(String address, SignedText greeting) {
    var request =
        HttpRequest.newBuilder(URI.create("https://" + address + AdmissionHandler.EPOCH))
            .timeout(RESPONSE_TIMEOUT)
            .POST(BodyPublishers.ofString(ModelJson.write(greeting)));
    return client
        .sendAsync(request.build(), BodyHandlers.ofString())
        .thenApply(response -> sighting(address, response));
  }

  private static Sighting sighting(String address, HttpResponse<String> response) {
    try {
      var peer = PeerIdentity.of(response.sslSession().orElseThrow());
      var epoch = ModelJson.read(Epoch.class, PeerResponses.body(response));
      return new Sighting(epoch, peer.nodeId(), address);
    } catch (CaException e) {
      throw new CompletionException(e);
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
