package skep.base.outgoing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import skep.text.Failures;

/// Blocking HTTP/1.1 client for servers outside the swarm. It trusts the host's CA bundle and the
/// runtime's roots, and honours the proxy variables. Open one for each job, so that a changed
/// bundle takes effect. It follows no redirects.
///
/// Exception messages are written for users: they give the innermost cause, and never contain a
/// URL's path or any credentials.
public final class OutgoingHttp implements AutoCloseable {
  private static final int PROXY_AUTHENTICATION_REQUIRED = 407;

  private static volatile Optional<String> refusal = Optional.empty();

  static {
    allowProxyCredentials();
  }

  private final Map<String, String> environment;
  private final Duration timeout;
  private final boolean hasOwnCa;
  private final HttpClient client;

  /// @param environment of the process
  /// @param timeout for each request, until its body handler has a result
  public OutgoingHttp(Map<String, String> environment, Duration timeout) throws IOException {
    this(environment, timeout, "");
  }

  /// @param caPem the only certificates to trust; empty: the host's and the runtime's
  public OutgoingHttp(Map<String, String> environment, Duration timeout, String caPem)
      throws IOException {
    this.environment = environment;
    this.timeout = timeout;
    this.hasOwnCa = !caPem.isEmpty();
    this.client =
        HttpClient.newBuilder()
            // HTTP/2 adds `Upgrade: h2c` to http:// requests, and some servers then lose the body.
            .version(HttpClient.Version.HTTP_1_1)
            .sslContext(hasOwnCa ? TrustedRoots.only(caPem) : TrustedRoots.ofHost(environment))
            .proxy(new Selector())
            .build();
  }

  /// By default the JDK drops Basic credentials from CONNECT requests, and it reads that setting
  /// only once. A process that also creates other HTTP clients must call this before the first.
  public static void allowProxyCredentials() {
    System.setProperty("jdk.http.auth.tunneling.disabledSchemes", "");
  }

  /// Makes every later request of this process fail with `reason`.
  public static void refuseAll(String reason) {
    refusal = Optional.of(reason);
  }

  /// Undoes {@link #refuseAll}.
  public static void allowAll() {
    refusal = Optional.empty();
  }

  /// The reason given to {@link #refuseAll}; empty if requests are sent.
  public static Optional<String> refusal() {
    return refusal;
  }

  /// Whether requests to `url` go through a proxy.
  ///
  /// @throws IOException if the proxy variable is malformed
  public static boolean isProxied(Map<String, String> environment, URI url) throws IOException {
    return HttpProxy.of(environment, url).isPresent();
  }

  /// Sends the request and returns the response, whatever its status.
  public <T> HttpResponse<T> send(HttpRequest request, BodyHandler<T> body)
      throws IOException, InterruptedException {
    if (refusal.isPresent()) {
      throw new IOException(refusal.get());
    }
    var proxy = HttpProxy.of(environment, request.uri());
    var complete = HttpRequest.newBuilder(request, (_, _) -> true).setHeader("User-Agent", "skep");
    if (proxy.isPresent() && !proxy.get().authorization().isEmpty()) {
      complete.setHeader("Proxy-Authorization", proxy.get().authorization());
    }
    var pending = client.sendAsync(complete.build(), body);
    try {
      // The JDK's own timeout ends with the response headers.
      var response = pending.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      if (proxy.isPresent() && response.statusCode() == PROXY_AUTHENTICATION_REQUIRED) {
        throw new IOException(
            "proxy %s requires a valid user name and password (status 407)".formatted(proxy.get()));
      }
      return response;
    } catch (ExecutionException | TimeoutException e) {
      if (proxy.isEmpty()) {
        throw new IOException(reason(e), e);
      }
      var where = e.getCause() instanceof ConnectException ? "proxy " : "via proxy ";
      throw new IOException(where + proxy.get() + ": " + reason(e), e);
    } finally {
      pending.cancel(true);
    }
  }

  private String reason(Exception failure) {
    var reason = Failures.message(failure);
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      var message = cause.getMessage();
      reason =
          switch (cause) {
            case TimeoutException _, HttpTimeoutException _ ->
                "no answer within %d s".formatted(timeout.toSeconds());
            case UnresolvedAddressException _ -> "no address is known for its host";
            case ConnectException _ -> "nothing answers at its address";
            case CertPathBuilderException _ when hasOwnCa ->
                "its TLS certificate is not signed by the configured CA";
            case CertPathBuilderException _ ->
                "its TLS certificate is not signed by a trusted CA; add the CA to the host's CA"
                    + " bundle";
            case CertificateExpiredException _, CertificateNotYetValidException _ ->
                "its TLS certificate is not valid at this host's time (%s)".formatted(message);
            default -> message == null ? reason : Failures.message(cause);
          };
    }
    return reason;
  }

  @Override
  public void close() {
    client.shutdownNow();
  }

  private final class Selector extends ProxySelector {
    @Override
    public List<Proxy> select(URI url) {
      try {
        return List.of(
            HttpProxy.of(environment, url)
                .map(proxy -> InetSocketAddress.createUnresolved(proxy.host(), proxy.port()))
                .map(address -> new Proxy(Proxy.Type.HTTP, address))
                .orElse(Proxy.NO_PROXY));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void connectFailed(URI url, SocketAddress proxy, IOException failure) {}
  }
}
