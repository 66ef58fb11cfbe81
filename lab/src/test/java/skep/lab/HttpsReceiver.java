package skep.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/// A webhook receiver on this machine, with a certificate that the hosts of `lab up --rough` trust.
///
/// @param bodies of the requests so far
record HttpsReceiver(HttpsServer server, List<String> bodies) implements AutoCloseable {
  private static final String PASSWORD = "test";

  static HttpsReceiver start(Lab lab) throws IOException, GeneralSecurityException {
    var server = HttpsServer.create(new InetSocketAddress(lab.address(), 0), 0);
    var bodies = new CopyOnWriteArrayList<String>();
    server.setHttpsConfigurator(new HttpsConfigurator(context(lab.tlsDirectory())));
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            bodies.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.sendResponseHeaders(204, -1);
          }
        });
    server.start();
    return new HttpsReceiver(server, bodies);
  }

  /// Host name and port, as the hosts reach it.
  String authority() {
    return "hooks.test:" + server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
  }

  private static SSLContext context(Path directory) throws IOException, GeneralSecurityException {
    var export =
        "cd '%s' && openssl pkcs12 -export -in server.pem -inkey server.key -out server.p12 -passout pass:%s"
            .formatted(directory, PASSWORD);
    Result.of(Skep.SOON, List.of("sh", "-c", export)).ok();
    var store =
        KeyStore.getInstance(directory.resolve("server.p12").toFile(), PASSWORD.toCharArray());
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, PASSWORD.toCharArray());
    var context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    return context;
  }
}
