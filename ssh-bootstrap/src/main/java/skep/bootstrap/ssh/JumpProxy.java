package skep.bootstrap.ssh;

import com.jcraft.jsch.ChannelDirectTCPIP;
import com.jcraft.jsch.JSchException;
import com.jcraft.jsch.Proxy;
import com.jcraft.jsch.Session;
import com.jcraft.jsch.SocketFactory;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Connects to a host through another one.
final class JumpProxy implements Proxy {
  private final Session through;
  private final Duration timeout;
  private volatile @Nullable ChannelDirectTCPIP channel;
  private InputStream in = InputStream.nullInputStream();
  private OutputStream out = OutputStream.nullOutputStream();

  /// Whether the session waits for data. It does not while a slow reader holds it up.
  private volatile boolean isReading;

  private final AtomicInteger silentIntervals = new AtomicInteger();

  JumpProxy(Session through, Duration timeout) {
    this.timeout = timeout;
    this.through = through;
  }

  @Override
  public void connect(SocketFactory unused, String host, int port, int unusedTimeout)
      throws JSchException, IOException {
    var opened = (ChannelDirectTCPIP) through.openChannel("direct-tcpip");
    channel = opened;
    opened.setHost(host);
    opened.setPort(port);
    in = new WatchedInput(opened.getInputStream());
    out = opened.getOutputStream();
    try {
      opened.connect((int) timeout.toMillis());
    } catch (JSchException _) {
      // JSch keeps only the number of the server's reason (RFC 4254, section 5.1).
      var why =
          switch (opened.getExitStatus()) {
            case 1 ->
                "says: administratively prohibited (see its AllowTcpForwarding and PermitOpen)";
            case 2 -> "says: connect failed";
            default -> "has opened no connection to it";
          };
      throw new IOException("the jump host " + through.getHost() + " " + why);
    }
  }

  /// Ends the session once `count` keep-alive messages in a row have had no response. JSch does
  /// that itself only with the timeout of a socket.
  void keepAlive(Session session, Duration interval, int count) {
    Thread.startVirtualThread(() -> {
      try {
        while (session.isConnected()) {
          Thread.sleep(interval);
          int silent = isReading ? silentIntervals.getAndIncrement() : 0;
          if (silent > count) {
            close();
          } else if (silent > 0) {
            // Sending blocks behind an upload to a dead host.
            Thread.startVirtualThread(() -> sendKeepAlive(session));
          }
        }
      } catch (InterruptedException _) {
        // Nobody interrupts this thread.
      }
    });
  }

  private static void sendKeepAlive(Session session) {
    try {
      session.sendKeepAliveMsg();
    } catch (Exception _) {
      // The response stays out, and that is what counts.
    }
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
  public @Nullable Socket getSocket() {
    return null;
  }

  @Override
  public void close() {
    if (channel != null) {
      channel.disconnect();
    }
  }

  /// After the greeting, JSch reads only arrays.
  private final class WatchedInput extends FilterInputStream {
    WatchedInput(InputStream source) {
      super(source);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      isReading = true;
      try {
        return super.read(bytes, offset, length);
      } finally {
        isReading = false;
        silentIntervals.set(0);
      }
    }
  }
}
