package skep.cluster.api.http;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import org.eclipse.jetty.server.Request;
import skep.cluster.api.Admission;
import skep.cluster.api.Admission.JoinAsk;
import skep.cluster.api.Admission.RenewAsk;
import skep.cluster.api.ApiResponse;
import skep.cluster.ca.SignedText;
import skep.cluster.ca.UnauthenticatedLimit;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.ModelJson;

/// Endpoints for joining nodes: `GET /ca/root`, `GET /ca/standing` and `POST /ca/join` without a
/// certificate, `POST /ca/renew` (body: {@link RenewAsk}) for members. `POST /ca/epoch` needs no
/// certificate either, because its body is signed.
final class AdmissionHandler extends ResponseHandler {
  static final String ROOT = "/ca/root";
  static final String JOIN = "/ca/join";
  static final String STANDING = "/ca/standing";
  static final String EPOCH = "/ca/epoch";
  static final String RENEW = "/ca/renew";

  /// Header: address of the joining host, when a manager forwards its request to the leader.
  static final String CLIENT = "Skep-Client";

  private static final long TIMEOUT_SECONDS = 25;

  private final Admission admission;
  private final PeerRoles roles;
  private final FailureLimit failures = new FailureLimit(System::nanoTime);

  AdmissionHandler(Admission admission, PeerRoles roles, Responder responder) {
    super(responder);
    this.admission = admission;
    this.roles = roles;
  }

  @Override
  boolean isMine(Request request) {
    return Request.getPathInContext(request).startsWith("/ca/");
  }

  @Override
  ApiResponse answer(Request request) throws IOException {
    return switch (request.getMethod() + " " + Request.getPathInContext(request)) {
      case "GET " + ROOT -> ApiResponse.plain(200, admission.rootPem());
      case "GET " + STANDING -> standing(request);
      case "POST " + JOIN -> join(request);
      case "POST " + EPOCH -> epoch(request);
      case "POST " + RENEW -> renew(request);
      default -> ApiResponse.error(404, "page not found");
    };
  }

  private ApiResponse standing(Request request) {
    var node = Request.extractQueryParameters(request).getValue("node");
    return ApiResponse.json(200, admission.standing(node == null ? "" : node));
  }

  private ApiResponse epoch(Request request) throws IOException {
    try (var body = BodyLimit.UNAUTHENTICATED.read(request)) {
      var greeting = parsed(SignedText.class, body.text(), "not a signed greeting");
      var epoch = admission.greeted(greeting);
      return await(epoch.thenApply(own -> ApiResponse.json(200, own)), TIMEOUT_SECONDS);
    }
  }

  /// Every invalid join request counts as a failed attempt of its address.
  private ApiResponse join(Request request) throws IOException {
    var manager = peer(request).filter(roles::isManager);
    // A manager's statement about its client is trusted, because its certificate is, and it could
    // sign others.
    var client =
        manager.isPresent()
            ? Optional.ofNullable(request.getHeaders().get(CLIENT))
            : Optional.of(Request.getRemoteAddr(request));
    if (client.filter(failures::isExceeded).isPresent()) {
      return ApiResponse.error(429, "too many failed attempts to join, try again in a minute");
    }
    boolean isRefused = true;
    try (var body = BodyLimit.UNAUTHENTICATED.read(request)) {
      var ask = parsed(JoinAsk.class, body.text(), "not a request to join");
      var result = admission.join(ask, client.orElse(""));
      var response =
          await(result.thenApply(joined -> ApiResponse.json(200, joined)), TIMEOUT_SECONDS);
      isRefused = response.status() >= 400 && response.status() < 500;
      return response;
    } catch (ControlException e) {
      isRefused = ApiResponse.refused(e).status() < 500;
      throw e;
    } finally {
      if (isRefused) {
        client.ifPresent(failures::failed);
      }
    }
  }

  private ApiResponse renew(Request request) throws IOException {
    var peer = peer(request).filter(roles::isMember);
    if (peer.isEmpty()) {
      return ApiResponse.error(401, "the certificate of a node of this swarm is needed");
    }
    try (var body = BodyLimit.UNAUTHENTICATED.read(request)) {
      var ask = parsed(RenewAsk.class, body.text(), "not a request for a certificate");
      var result = admission.renew(peer.get().nodeId(), ask);
      return await(result.thenApply(renewed -> ApiResponse.json(200, renewed)), TIMEOUT_SECONDS);
    }
  }

  private static <T> T parsed(Class<T> type, String body, String refusal) {
    try {
      return ModelJson.read(type, body);
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, refusal);
    }
  }

  /// Limits failed attempts per address, so that tokens cannot be guessed. Thread-safe.
  static final class FailureLimit {
    private static final int FAILURES_MAX = 10;
    private static final int ADDRESSES_MAX = 10_000;
    private static final long WINDOW_NANOS = Duration.ofMinutes(1).toNanos();

    private record Window(long start, int failures) {}

    private final LongSupplier nanoTime;
    private final SequencedMap<String, Window> windows = new LinkedHashMap<>();

    FailureLimit(LongSupplier nanoTime) {
      this.nanoTime = nanoTime;
    }

    synchronized boolean isExceeded(String address) {
      return current(UnauthenticatedLimit.network(address)).failures() >= FAILURES_MAX;
    }

    synchronized void failed(String address) {
      var network = UnauthenticatedLimit.network(address);
      var window = current(network);
      windows.putLast(network, new Window(window.start(), window.failures() + 1));
      if (windows.size() > ADDRESSES_MAX) {
        windows.pollFirstEntry();
      }
    }

    private Window current(String address) {
      long now = nanoTime.getAsLong();
      var window = windows.get(address);
      return window == null || now - window.start() > WINDOW_NANOS ? new Window(now, 0) : window;
    }
  }
}
