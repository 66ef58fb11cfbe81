package skep.ingress.auth;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.eclipse.jetty.client.CompletableResponseListener;
import org.eclipse.jetty.client.ContentResponse;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.http.HttpCookieStore;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import skep.base.outgoing.TrustedRoots;
import skep.ingress.http.AuthMessages.AuthField;
import skep.ingress.table.IngressTable.AuthService;
import skep.model.RouteGuards.AuthAddress;
import skep.model.RouteGuards.ForwardAuth;
import skep.text.Failures;

/// Sends the requests of forward auth over pooled connections. Any thread may call it.
public final class AuthClient implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(AuthClient.class.getName());

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(4);
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  /// A task may have just stopped, or closed a pooled connection.
  private static final int ATTEMPTS = 3;

  private static final int HEAD_BYTES_MAX = 64 * 1024;
  private static final int BODY_BYTES_MAX = 256 * 1024;

  /// For all requests in flight. Each counts with its headers and a fixed share.
  private static final int PENDING_BYTES_MAX = 8 << 20;

  private static final int REQUEST_BYTES = 4096;

  private final String nodeId;
  private final HttpClient client = new HttpClient();
  private final Semaphore pendingBytes = new Semaphore(PENDING_BYTES_MAX);
  private final AtomicInteger turn = new AtomicInteger();
  private final AtomicLong loggedNanos = new AtomicLong(System.nanoTime() - LOG_INTERVAL.toNanos());

  /// The final response of an auth server.
  @SuppressWarnings("ArrayRecordComponent") // handed on, never compared
  public record AuthResponse(int status, List<AuthField> fields, byte[] body) {}

  private record Endpoint(String host, int port) {}

  /// Starts threads, which takes a moment.
  public AuthClient(String nodeId) {
    this.nodeId = nodeId;
    var threads = new QueuedThreadPool(16, 2);
    threads.setName("ingress-auth");
    threads.setDaemon(true);
    client.setExecutor(threads);
    client.setScheduler(new ScheduledExecutorScheduler("ingress-auth-timer", true));
    client.setSslContextFactory(tls());
    client.setConnectTimeout(CONNECT_TIMEOUT.toMillis());
    client.setIdleTimeout(IDLE_TIMEOUT.toMillis());
    client.setDestinationIdleTimeout(LOG_INTERVAL.toMillis());
    client.setMaxRequestsQueuedPerDestination(PENDING_BYTES_MAX / REQUEST_BYTES);
    client.setMaxRequestHeadersSize(HEAD_BYTES_MAX);
    client.setMaxResponseHeadersSize(HEAD_BYTES_MAX / 2);
    // The client is shared by all visitors, so it must not remember or add anything.
    client.setHttpCookieStore(new HttpCookieStore.Empty());
    client.setFollowRedirects(false);
    client.setUserAgentField(null);
    try {
      client.start();
    } catch (Exception e) {
      throw new IllegalStateException("the client for forward auth does not start", e);
    }
    client.getProtocolHandlers().clear();
    client.getContentDecoderFactories().clear();
  }

  private static SslContextFactory.Client tls() {
    var tls = new SslContextFactory.Client();
    try {
      tls.setSslContext(TrustedRoots.ofHost(System.getenv()));
    } catch (IOException e) {
      LOG.log(
          Level.WARNING, () -> "forward auth trusts only the CAs of Java: " + Failures.message(e));
    }
    return tls;
  }

  /// Fails if no response arrives in time.
  ///
  /// @param service the tasks behind the address; empty: its host is dialled
  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  public CompletableFuture<AuthResponse> ask(
      ForwardAuth auth, Optional<AuthService> service, List<AuthField> fields) {
    var address = auth.server();
    var endpoints =
        service
            .map(this::endpoints)
            .orElseGet(() -> List.of(new Endpoint(address.host(), address.port())));
    int bytes =
        REQUEST_BYTES
            + fields.stream()
                .mapToInt(field -> field.name().length() + field.value().length())
                .sum();
    if (endpoints.isEmpty() || !pendingBytes.tryAcquire(bytes)) {
      var failure =
          new IOException(endpoints.isEmpty() ? "no task runs" : "too many requests wait for it");
      log(address, failure);
      return CompletableFuture.failedFuture(failure);
    }
    boolean isResolved = service.isEmpty() && !auth.keepsLocation();
    var call = new Call(address, endpoints, fields, System.nanoTime() + TIMEOUT.toNanos());
    return attempt(call, 0)
        .thenApply(response -> read(response, isResolved))
        .whenComplete((_, failure) -> {
          pendingBytes.release(bytes);
          if (failure != null) {
            log(address, failure.getCause() == null ? failure : failure.getCause());
          }
        });
  }

  private record Call(
      AuthAddress address, List<Endpoint> endpoints, List<AuthField> fields, long deadlineNanos) {}

  /// Tasks take turns.
  private List<Endpoint> endpoints(AuthService service) {
    var backends = service.backends();
    var endpoints = new ArrayList<Endpoint>();
    int first = turn.getAndIncrement();
    for (int i = 0; i < Math.min(ATTEMPTS, backends.size()); i++) {
      var backend = backends.get(Math.floorMod(first + i, backends.size()));
      endpoints.add(new Endpoint(backend.addressFrom(nodeId), backend.portFrom(nodeId)));
    }
    return endpoints;
  }

  private CompletableFuture<ContentResponse> attempt(Call call, int number) {
    var response = send(call, call.endpoints().get(number % call.endpoints().size()));
    return number + 1 == ATTEMPTS
        ? response
        : response.exceptionallyCompose(failure ->
            failure instanceof TimeoutException
                ? CompletableFuture.failedFuture(failure)
                : attempt(call, number + 1));
  }

  private CompletableFuture<ContentResponse> send(Call call, Endpoint to) {
    long millis = Math.max(1, (call.deadlineNanos() - System.nanoTime()) / 1_000_000);
    try {
      var request =
          client
              .newRequest(to.host(), to.port())
              .scheme(call.address().isTls() ? "https" : "http")
              .path(call.address().target())
              .timeout(millis, MILLISECONDS)
              .idleTimeout(millis, MILLISECONDS)
              .headers(headers -> {
                headers.put(HttpHeader.HOST, call.address().authority());
                call.fields().forEach(field -> headers.add(field.name(), field.value()));
              });
      return new CompletableResponseListener(request, BODY_BYTES_MAX).send();
    } catch (IllegalArgumentException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /// @param isResolved whether a relative `Location` is completed with the server's address. That
  ///   of a service means nothing to a browser
  private static AuthResponse read(ContentResponse response, boolean isResolved) {
    if (response.getStatus() < 200) {
      throw new IllegalStateException("it sent the interim status " + response.getStatus());
    }
    var fields = new ArrayList<AuthField>();
    for (var header : response.getHeaders()) {
      var value = header.getValue() == null ? "" : header.getValue();
      boolean isRelative = header.getHeader() == HttpHeader.LOCATION && !value.matches("\\w+://.*");
      fields.add(
          new AuthField(
              header.getName(),
              isResolved && isRelative
                  ? response.getRequest().getURI().resolve(URI.create(value)).toString()
                  : value));
    }
    return new AuthResponse(response.getStatus(), fields, response.getContent());
  }

  /// Jetty's messages can quote a request, so only the kind of its failures is logged.
  private void log(AuthAddress address, Throwable failure) {
    long now = System.nanoTime();
    long last = loggedNanos.get();
    if (now - last >= LOG_INTERVAL.toNanos() && loggedNanos.compareAndSet(last, now)) {
      var reason =
          failure.getClass() == IOException.class
              ? Failures.message(failure)
              : failure.getClass().getSimpleName();
      LOG.log(
          Level.WARNING,
          () ->
              "auth server %s gave no response, so clients get 503: %s"
                  .formatted(address.authority(), reason));
    }
  }

  @Override
  public void close() {
    try {
      client.stop();
    } catch (Exception e) {
      LOG.log(Level.DEBUG, "the client for forward auth did not stop", e);
    }
  }
}
