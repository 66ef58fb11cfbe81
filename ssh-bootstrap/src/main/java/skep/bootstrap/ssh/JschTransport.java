package skep.bootstrap.ssh;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.jcraft.jsch.Channel;
import com.jcraft.jsch.ChannelDirectStreamLocal;
import com.jcraft.jsch.ChannelExec;
import com.jcraft.jsch.JSchException;
import com.jcraft.jsch.Session;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import skep.base.Closeables;
import skep.bootstrap.host.RemoteHost.Stream;
import skep.text.Failures;

/// A connection by the built-in client.
///
/// @param hops the sessions with the jump hosts, which are shared, then that with the host
record JschTransport(List<JschLogin.Opened> hops) implements Transport {
  private static final int CHANNEL_TIMEOUT_MS = 20_000;
  private static final Duration SESSION_WAIT = Duration.ofSeconds(5);

  /// JSch's text for a channel on which no command was sent.
  private static final String NOT_OPENED = "channel is not opened.";

  /// As in OpenSSH. With JSch's 128 kB, a download would wait for a round trip that often.
  private static final int WINDOW_BYTES = 2 << 20;

  private static final int PACKET_BYTES = 32 << 10;

  private Session session() {
    return hops.getLast().session();
  }

  /// A refused session is requested again, because sshd counts a closed one against `MaxSessions`
  /// until its process has ended.
  @Override
  public Command exec(String line) throws IOException {
    long end = System.nanoTime() + SESSION_WAIT.toNanos();
    while (true) {
      try {
        return start(line);
      } catch (JSchException e) {
        if (!isConnected()
            || System.nanoTime() - end > 0
            || Thread.currentThread().isInterrupted()
            || !Failures.message(e).equals(NOT_OPENED)) {
          throw new IOException(Failures.message(e), e);
        }
        LockSupport.parkNanos(SESSION_WAIT.toNanos() / 25);
      }
    }
  }

  private Command start(String line) throws IOException, JSchException {
    var channel = (ChannelExec) session().openChannel("exec");
    channel.setCommand(line);
    // JSch's own pipe breaks when the last thread that read from it ends.
    var pipe = Pipe.open();
    channel.setOutputStream(Channels.newOutputStream(pipe.sink()));
    var errors = new ByteArrayOutputStream();
    channel.setErrStream(errors);
    return connect(channel, Channels.newInputStream(pipe.source()), errors);
  }

  @Override
  public Optional<Stream> forward(String socket) throws IOException {
    try {
      var channel =
          (ChannelDirectStreamLocal) session().openChannel("direct-streamlocal@openssh.com");
      channel.setSocketPath(socket);
      return Optional.of(connect(channel, channel.getInputStream(), new ByteArrayOutputStream()));
    } catch (JSchException e) {
      if (!isConnected()) {
        throw new IOException(Failures.message(e), e);
      }
      return Optional.empty();
    }
  }

  private OpenChannel connect(Channel channel, InputStream in, ByteArrayOutputStream errors)
      throws IOException, JSchException {
    var open = new OpenChannel(session(), channel, in, channel.getOutputStream(), errors);
    try {
      channel.setLocalWindowSizeMax(WINDOW_BYTES);
      channel.setLocalPacketSize(PACKET_BYTES);
      channel.connect(CHANNEL_TIMEOUT_MS);
      return open;
    } catch (JSchException e) {
      open.close();
      throw e;
    }
  }

  @Override
  public boolean isConnected() {
    return session().isConnected();
  }

  @Override
  public List<CheckedKey> keys() {
    return hops.stream().map(JschTransport::key).toList();
  }

  private static CheckedKey key(JschLogin.Opened hop) {
    var sight = hop.keys().sight().orElseThrow();
    return new CheckedKey(hop.target().keyName(), sight.standing(), sight.fingerprint());
  }

  @Override
  public void storeKeys() throws IOException {
    for (var hop : hops) {
      hop.keys().store();
    }
  }

  @Override
  public void close() {
    session().disconnect();
  }

  private record OpenChannel(
      Session session, Channel channel, InputStream in, OutputStream out, ByteArrayOutputStream err)
      implements Command {
    @Override
    public int awaitExit() throws IOException, InterruptedException {
      while (!channel.isClosed() && session.isConnected()) {
        Thread.sleep(2);
      }
      if (channel.getExitStatus() < 0) {
        Thread.sleep(200); // a session closes its channels just before it ends
        if (!session.isConnected()) {
          throw new IOException("the connection broke");
        }
      }
      return channel.getExitStatus();
    }

    @Override
    public String errors() {
      return err.toString(UTF_8);
    }

    @Override
    public void close() {
      channel.disconnect();
      Closeables.closeQuietly(in);
    }
  }
}
