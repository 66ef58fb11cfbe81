package skep.cluster.acme;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import skep.base.outgoing.OutgoingHttp;
import skep.client.HttpReader;
import skep.cluster.acme.NameProbe.NameResult;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.tls.HostCertificates;

/// Finds out whether a host's name leads to the swarm, before a CA does: failed checks of a CA are
/// limited to a few an hour. What counts is the response, not the address, since a balancer may be
/// in front.
///
/// @param timeout for the responses of all addresses together
record HostCheck(SecureRandom random, HttpPorts ports, Duration timeout) implements NameProbe {
  private static final int REDIRECTS_MAX = 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  HostCheck(SecureRandom random) {
    this(random, HttpPorts.DEFAULT, TIMEOUT);
  }

  @Override
  public NameResult find(String host, String swarmId) throws InterruptedException {
    var refusal = OutgoingHttp.refusal();
    if (refusal.isPresent()) {
      return new NameResult.Elsewhere(refusal.get());
    }
    try {
      var addresses =
          Arrays.stream(InetAddress.getAllByName(host))
              .map(address -> new InetSocketAddress(address, ports.plain()));
      return askAll(addresses.toList(), host, swarmId);
    } catch (UnknownHostException _) {
      var text = "DNS does not know " + host;
      // Networks with a proxy often do not resolve public names, so only the CA can tell.
      return isBehindProxy(host) ? new NameResult.Silent(text) : new NameResult.Elsewhere(text);
    }
  }

  private static boolean isBehindProxy(String host) {
    try {
      return OutgoingHttp.isProxied(System.getenv(), URI.create("https://" + host));
    } catch (IOException | IllegalArgumentException _) {
      return true; // The request to the CA reports what is malformed.
    }
  }

  /// One foreign server is enough to fail an order: Let's Encrypt prefers the AAAA record, and
  /// falls back to IPv4 only if it cannot connect.
  NameResult askAll(List<InetSocketAddress> addresses, String host, String swarmId)
      throws InterruptedException {
    var probes =
        addresses.stream()
            .<Callable<Boolean>>map(address -> () -> isOurs(address, host, swarmId))
            .toList();
    var foreign = new ArrayList<InetSocketAddress>();
    var silent = new ArrayList<InetSocketAddress>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var results = threads.invokeAll(probes, timeout.toMillis(), TimeUnit.MILLISECONDS);
      for (int i = 0; i < results.size(); i++) {
        if (results.get(i).state() != Future.State.SUCCESS) {
          silent.add(addresses.get(i));
        } else if (!results.get(i).resultNow()) {
          foreign.add(addresses.get(i));
        }
      }
    }
    if (!foreign.isEmpty()) {
      return new NameResult.Elsewhere(
          "DNS of %s leads to %s, which is not a node of this swarm"
              .formatted(host, text(foreign)));
    }
    if (silent.size() == addresses.size()) {
      return new NameResult.Silent(
          "nobody answers at http://%s (%s)".formatted(host, text(addresses)));
    }
    return silent.isEmpty()
        ? new NameResult.Ours()
        : new NameResult.Partly(
            "DNS of %s also leads to %s, where the leader gets no response"
                .formatted(host, text(silent)));
  }

  /// Follows redirects as Let's Encrypt does, because a CDN in front may send every client to
  /// HTTPS. Uses sockets, because the JDK's HTTP client connects only to a name's first address.
  private boolean isOurs(InetSocketAddress address, String host, String swarmId)
      throws IOException {
    var bytes = new byte[16];
    random.nextBytes(bytes);
    var question = AcmeClient.base64(bytes);
    var path = HostCertificates.question(question);
    var hop = new Hop(address, host, false);
    for (int redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
      try (var plain = new Socket()) {
        plain.connect(hop.address());
        var socket = hop.isTls() ? unverifiedTls(plain, hop) : plain;
        var request =
            "GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: skep\r\nConnection: close\r\n\r\n"
                .formatted(path, hop.host());
        socket.getOutputStream().write(request.getBytes(US_ASCII));
        var response = new HttpReader(socket.getInputStream());
        if (response.status() / 100 != 3) {
          var body = new String(response.stream().readNBytes(1024), US_ASCII);
          return body.strip().equals(HostCertificates.proof(swarmId, question));
        }
        var next = redirected(hop, response.headers().getOrDefault("Location", ""), path);
        if (next.isEmpty()) {
          return false;
        }
        hop = next.get();
      }
    }
    return false;
  }

  private record Hop(InetSocketAddress address, String host, boolean isTls) {}

  /// Only to ports 80 and 443 and to the same path, so that a foreign server cannot make a manager
  /// send requests of its choice.
  private Optional<Hop> redirected(Hop from, String location, String path) {
    URI to;
    try {
      to = new URI(location);
    } catch (URISyntaxException _) {
      return Optional.empty();
    }
    boolean isTls = "https".equalsIgnoreCase(to.getScheme());
    if (to.getHost() == null
        || !(isTls || "http".equalsIgnoreCase(to.getScheme()))
        || !path.equals(to.getRawPath())
        || (to.getPort() != -1 && to.getPort() != (isTls ? 443 : 80))) {
      return Optional.empty();
    }
    int port = isTls ? ports.tls() : ports.plain();
    var address =
        to.getHost().equalsIgnoreCase(from.host())
            ? new InetSocketAddress(from.address().getAddress(), port)
            : new InetSocketAddress(to.getHost(), port);
    return Optional.of(new Hop(address, to.getHost(), isTls));
  }

  /// The certificate may be the expired one that is to be replaced. Nothing secret is sent, and the
  /// response proves itself.
  private static Socket unverifiedTls(Socket plain, Hop hop) throws IOException {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {new AnyServer()}, null);
      return context
          .getSocketFactory()
          .createSocket(plain, hop.host(), hop.address().getPort(), true);
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  private static final class AnyServer implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {
      throw new UnsupportedOperationException("only for connections to servers");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }

  private static String text(List<InetSocketAddress> addresses) {
    return addresses.stream()
        .map(each -> each.getAddress().getHostAddress())
        .collect(Collectors.joining(", "));
  }
}
