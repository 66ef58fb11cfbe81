package skep.protocol;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Optional;
import skep.text.Failures;

/// Opens a TCP connection and closes it without sending anything.
public final class TcpProbe {
  private static final int TIMEOUT_MILLIS = 3000;

  private TcpProbe() {}

  /// Why no connection was made within three seconds; empty if one was.
  public static Optional<String> failure(String host, int port) {
    try (var socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(host, port), TIMEOUT_MILLIS);
      return Optional.empty();
    } catch (UnknownHostException _) {
      return Optional.of("unknown host");
    } catch (IOException e) {
      return Optional.of(Failures.message(e));
    }
  }
}
