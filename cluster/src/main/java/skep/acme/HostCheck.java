package skep.acme;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import skep.client.HttpReader;
import skep.ingress.tls.HostCertificates;
import skep.outgoing.OutgoingHttp;

/// Finds out whether a host's name leads to the swarm, before an authority does: failed checks of
/// an authority are limited to a few an hour. What counts is the answer, not the address, since a
/// balancer may be in front.
record HostCheck(SecureRandom random) implements NameProbe {
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /// Nodes open port 80 with the first route, which may be the one of this host.
  private static final Duration OPENING = Duration.ofSeconds(2);

  private static final Duration PAUSE = Duration.ofMillis(50);

  @Override
  public NameResult find(String host, String swarmId) throws InterruptedException {
    long begun = System.nanoTime();
    var result = ask(host, swarmId);
    while (result instanceof NameResult.Silent && System.nanoTime() - begun < OPENING.toNanos()) {
      Thread.sleep(PAUSE);
      result = ask(host, swarmId);
    }
    return result;
  }

  private NameResult ask(String host, String swarmId) throws InterruptedException {
    try {
      var addresses =
          Arrays.stream(InetAddress.getAllByName(host))
              .map(address -> new InetSocketAddress(address, 80));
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
    boolean hasResponse = false;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var results = threads.invokeAll(probes, PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
      for (int i = 0; i < results.size(); i++) {
        if (results.get(i).state() == Future.State.SUCCESS) {
          hasResponse = true;
          if (!results.get(i).resultNow()) {
            foreign.add(addresses.get(i));
          }
        }
      }
    }
    if (!foreign.isEmpty()) {
      return new NameResult.Elsewhere(
          "DNS of %s leads to %s, which is no node of this swarm".formatted(host, text(foreign)));
    }
    return hasResponse
        ? new NameResult.Ours()
        : new NameResult.Silent(
            "nobody answers at http://%s (%s)".formatted(host, text(addresses)));
  }

  /// Uses a plain socket, because the JDK's HTTP client connects only to a name's first address.
  private boolean isOurs(InetSocketAddress address, String host, String swarmId)
      throws IOException {
    var bytes = new byte[16];
    random.nextBytes(bytes);
    var question = AcmeClient.base64(bytes);
    var request =
        "GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: skep\r\nConnection: close\r\n\r\n"
            .formatted(HostCertificates.question(question), host);
    try (var socket = new Socket()) {
      socket.connect(address);
      socket.getOutputStream().write(request.getBytes(US_ASCII));
      var body = new HttpReader(socket.getInputStream()).stream().readNBytes(1024);
      return new String(body, US_ASCII).strip().equals(HostCertificates.proof(swarmId, question));
    }
  }

  private static String text(List<InetSocketAddress> addresses) {
    return addresses.stream()
        .map(each -> each.getAddress().getHostAddress())
        .collect(Collectors.joining(", "));
  }
}
