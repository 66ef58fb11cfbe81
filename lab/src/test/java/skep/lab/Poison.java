package skep.lab;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import skep.lab.TormentedSwarm.Fate;
import skep.lab.UnixHttp.Request;

/// Requests that once stopped a manager: text that is not Unicode, more replicas than any swarm can
/// hold, JSON that is nested too deep, unauthenticated peers that hold many connections. Each must
/// be refused, whatever else is broken; what it does to others is for the other clients to notice.
/// One thread of its own.
final class Poison implements Runnable {
  private static final int SWARM_PORT = 2377;
  private static final int CONNECTIONS = 100;
  private static final int BODY_BYTES = 1 << 20;

  private static final List<Request> REQUESTS =
      List.of(
          create("\"Name\":\"p1\",\"Labels\":{\"a\":\"\\ud800\"}", 1),
          create("\"Name\":\"p2\"", 1_000_000_000),
          create("\"Name\":\"p3\"", 150_000),
          create("\"Name\":\"" + "p".repeat(8_001) + "\"", 1),
          create("\"Name\":\"p5\",\"Labels\":" + "{\"a\":".repeat(2_000), 1),
          new Request("POST", "/services/create", "[".repeat(10_000), ""),
          new Request("POST", "/services/create", "null", ""));

  private final TormentedSwarm swarm;
  private final Random random;
  private final Supplier<Boolean> isOver;

  Poison(TormentedSwarm swarm, Random random, Supplier<Boolean> isOver) {
    this.swarm = swarm;
    this.random = random;
    this.isOver = isOver;
  }

  private static Request create(String fields, long replicas) {
    var body =
        "{%s,\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\"}},\"Mode\":{\"Replicated\":{\"Replicas\":%d}}}"
            .formatted(fields, replicas);
    return new Request("POST", "/services/create", body, "");
  }

  @Override
  public void run() {
    while (!isOver.get()) {
      int host = swarm.hosts()[random.nextInt(swarm.hosts().length)];
      if (random.nextInt(8) == 0) {
        holdConnections(host);
      } else {
        ask(host, REQUESTS.get(random.nextInt(REQUESTS.size())));
      }
      LockSupport.parkNanos(random.nextLong(3_000_000_000L));
    }
  }

  private void ask(int host, Request request) {
    var reply = swarm.ask(host, request);
    swarm.tally().count("poison " + reply.summary());
    if (reply.fate() == Fate.DONE) {
      var start = request.body().substring(0, Math.min(60, request.body().length()));
      swarm.violated("h%d took %s: %s".formatted(host, start, reply.response()));
    }
  }

  /// Peers without a certificate, each of which sends almost all of a large body and waits.
  private void holdConnections(int host) {
    swarm.tally().count("poison connections");
    var address = new InetSocketAddress(swarm.skep().host(host).address(), SWARM_PORT);
    var sockets = new ArrayList<SSLSocket>();
    try {
      var tls = SSLContext.getInstance("TLSv1.3");
      tls.init(null, new TrustManager[] {new TrustAll()}, null);
      var head =
          "POST /ca/join HTTP/1.1\r\nHost: swarm\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
              .formatted(BODY_BYTES);
      var body = new byte[BODY_BYTES - 1];
      while (sockets.size() < CONNECTIONS && !isOver.get()) {
        var socket = (SSLSocket) tls.getSocketFactory().createSocket();
        sockets.add(socket);
        socket.connect(address, 1_000);
        socket.setSoTimeout(5_000);
        socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
        socket.getOutputStream().write(body);
      }
      LockSupport.parkNanos(2_000_000_000L);
    } catch (IOException _) {
      // A manager may refuse them, be cut off or be dead.
      swarm.tally().count("poison connections refused");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    } finally {
      sockets.forEach(Poison::close);
    }
  }

  private static void close(SSLSocket socket) {
    try {
      socket.close();
    } catch (IOException _) {
      // It is gone.
    }
  }

  /// An unauthenticated peer does not verify the server.
  private static final class TrustAll implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
