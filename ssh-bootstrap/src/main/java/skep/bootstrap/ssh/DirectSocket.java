package skep.bootstrap.ssh;

import com.jcraft.jsch.Proxy;
import com.jcraft.jsch.SocketFactory;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import skep.base.Closeables;

/// Connects to the first address of a host that answers. JSch itself tries only one address.
final class DirectSocket implements Proxy {
  private final Duration timeout;
  private volatile Socket socket = new Socket();
  private InputStream in = InputStream.nullInputStream();
  private OutputStream out = OutputStream.nullOutputStream();

  /// @param timeout for each address
  DirectSocket(Duration timeout) {
    this.timeout = timeout;
  }

  @Override
  public void connect(SocketFactory unused, String host, int port, int unusedTimeout)
      throws IOException {
    var addresses = List.of(InetAddress.getAllByName(host)).iterator();
    while (!socket.isConnected()) {
      try {
        socket = new Socket();
        socket.connect(new InetSocketAddress(addresses.next(), port), (int) timeout.toMillis());
      } catch (IOException e) {
        if (!addresses.hasNext()) {
          throw e;
        }
      }
    }
    socket.setTcpNoDelay(true);
    in = socket.getInputStream();
    out = socket.getOutputStream();
  }

  @Override
  public InputStream getInputStream() {
    return in;
  }

  @Override
  public OutputStream getOutputStream() {
    return out;
  }

  @Override
  public Socket getSocket() {
    return socket;
  }

  @Override
  public void close() {
    Closeables.closeQuietly(socket);
  }
}
