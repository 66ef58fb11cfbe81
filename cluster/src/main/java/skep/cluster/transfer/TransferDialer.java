package skep.cluster.transfer;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Set;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import skep.client.ApiException.ErrorBody;
import skep.client.DaemonDialer;
import skep.client.HttpReader;
import skep.client.StreamConnection;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.ca.SwarmTls;
import skep.ingress.pem.CaException;
import skep.model.Node.NodeRole;
import skep.protocol.TransferGrant;
import skep.text.Failures;

/// Connects to the swarm port of the manager that a grant names, with mutual TLS. Thread-safe.
public final class TransferDialer implements Transfers.Dialer {
  /// Followed by the grant's id.
  public static final String PATH = "/transfers/";

  private static final int TIMEOUT_MS = 5_000;
  private static final int ERROR_BYTES_MAX = 4 << 10;

  private final SSLContext tls;
  private final Function<String, InetSocketAddress> addresses;

  /// @param addresses resolves a manager's `host:port`
  public TransferDialer(SwarmTls tls, Function<String, InetSocketAddress> addresses) {
    this.tls = tls.mutual(Set.of(NodeRole.MANAGER));
    this.addresses = addresses;
  }

  @Override
  public DaemonDialer.Connection dial(TransferGrant grant) throws IOException {
    var socket = new Socket();
    try {
      var address = addresses.apply(grant.address());
      socket.connect(address, TIMEOUT_MS);
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(TIMEOUT_MS);
      var secure =
          (SSLSocket)
              tls.getSocketFactory()
                  .createSocket(socket, address.getHostString(), address.getPort(), true);
      secure.setSSLParameters(SwarmTls.clientParameters());
      secure.startHandshake();
      if (!PeerIdentity.of(secure.getSession()).nodeId().equals(grant.via())) {
        throw new IOException("another node responds there");
      }
      var out = secure.getOutputStream();
      var head =
          "POST " + PATH + grant.id() + " HTTP/1.1\r\nHost: skep\r\nContent-Length: 0\r\n\r\n";
      out.write(head.getBytes(US_ASCII));
      var response = new HttpReader(secure.getInputStream());
      if (response.status() != 200) {
        var body = new String(response.stream().readNBytes(ERROR_BYTES_MAX), UTF_8);
        throw new IOException(ErrorBody.parse(response.status(), body).message());
      }
      socket.setSoTimeout(0);
      // Closes the plain socket: closing TLS would wait for a blocked write.
      return new StreamConnection(response.stream(), out, socket);
    } catch (IOException | CaException e) {
      socket.close();
      throw new IOException(
          "cannot connect to the manager at %s: %s".formatted(grant.address(), Failures.message(e)),
          e);
    }
  }
}
