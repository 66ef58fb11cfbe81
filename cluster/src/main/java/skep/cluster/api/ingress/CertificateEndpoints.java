package skep.cluster.api.ingress;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.client.ServiceCreated.FileCreated;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.Route;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.ingress.ca.WebCertificate;
import skep.ingress.ca.WebKey;
import skep.ingress.pem.CaException;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.Certificate.CertificateSpec;
import skep.model.Cluster;
import skep.model.WebAuthority;

/// Requests about web certificates, besides the generic ones.
public final class CertificateEndpoints {
  /// Shows the root of the swarm's own web certificates, and makes it if there is none yet.
  static final String WEB_CA = "/skep/web-authority";

  private CertificateEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.write("POST", "/certificates/create", CertificateEndpoints::create),
        Route.write("POST", WEB_CA, CertificateEndpoints::webCa));
  }

  private static CompletableFuture<ApiResponse> create(ClusterWrites writes, Call call) {
    var certificate = read(call.body(CertificateSpec.class), InstantSource.system().instant());
    return writes.submit(
        call,
        new ControlRequest.PutCertificate(certificate),
        id -> ApiResponse.json(201, new FileCreated(id)));
  }

  /// @throws ControlException naming what is wrong with the certificate
  static Certificate read(CertificateSpec spec, Instant now) {
    WebCertificate content;
    try {
      content = WebCertificate.read(spec.chainPem(), spec.keyPem());
    } catch (CaException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()));
    }
    var name = spec.name().isEmpty() ? content.hosts().getFirst() : spec.name();
    var certificate =
        Certificate.of("", now, name, spec.source())
            .withHosts(content.hosts())
            .withChainPem(content.chainPem())
            .withKeyPem(content.keyPem())
            .withIssuer(content.issuer())
            .withRenewalId(content.renewalId())
            .withNotBefore(Optional.of(content.notBefore()))
            .withNotAfter(Optional.of(content.notAfter()));
    if (!certificate.isFor(name)) {
      throw new ControlException(
          Kind.INVALID,
          "the certificate is for %s, not for %s"
              .formatted(String.join(", ", content.hosts()), name));
    }
    if (content.notAfter().isBefore(now)) {
      throw new ControlException(
          Kind.INVALID, "the certificate has expired at " + content.notAfter());
    }
    if (spec.source() == CertificateSource.GIVEN) {
      return certificate;
    }
    var validity = Duration.between(content.notBefore(), content.notAfter());
    return certificate.withRenewAt(
        Optional.of(content.notBefore().plus(validity.multipliedBy(2).dividedBy(3))));
  }

  private static CompletableFuture<ApiResponse> webCa(ClusterWrites writes, Call call) {
    var state = writes.manager().state();
    var known = state.all(WebAuthority.KIND).values().stream().findFirst();
    if (known.isPresent()) {
      return CompletableFuture.completedFuture(ApiResponse.json(200, known.get().redacted()));
    }
    var made =
        new WebKey(new SecureRandom())
            .createCa(
                state.cluster().map(Cluster::id).orElse(""), InstantSource.system().instant());
    return writes.submit(
        call,
        new ControlRequest.StoreResult(List.of(made)),
        _ -> ApiResponse.json(200, made.redacted()));
  }
}
