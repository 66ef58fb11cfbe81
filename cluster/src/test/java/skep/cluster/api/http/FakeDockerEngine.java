package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import skep.cluster.engine.EngineDialer;

/// A unix socket that answers like a Docker Engine: each request by the text prepared for its
/// method and path.
final class FakeDockerEngine implements AutoCloseable {
  /// What comes after the head of a request, and who answers it.
  @FunctionalInterface
  interface Talk {
    void answer(InputStream in, OutputStream out) throws IOException;
  }

  /// Heads of requests, without their line ends.
  final List<String> heads = new CopyOnWriteArrayList<>();

  private final SortedMap<String, Talk> talks = new TreeMap<>();
  private final ServerSocketChannel server;
  private final UnixDomainSocketAddress address;

  FakeDockerEngine(Path directory) throws IOException {
    address = UnixDomainSocketAddress.of(directory.resolve("docker.sock"));
    server = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address);
    Thread.startVirtualThread(this::serve);
  }

  /// @param call method and path, `GET /info`
  FakeDockerEngine on(String call, Talk talk) {
    talks.put(call, talk);
    return this;
  }

  FakeDockerEngine on(String call, int status, String json) {
    var response =
        "HTTP/1.1 %d X\r\nContent-Type: application/json\r\nApi-Version: 1.41\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(status, json.length(), json);
    return on(call, (_, out) -> out.write(response.getBytes(ISO_8859_1)));
  }

  EngineDialer dialer() {
    return () -> new Wire(SocketChannel.open(address));
  }

  private void serve() {
    try {
      while (true) {
        var connection = server.accept();
        Thread.startVirtualThread(() -> answer(connection));
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  private void answer(SocketChannel connection) {
    try (connection) {
      var in = Channels.newInputStream(connection);
      var head = head(in);
      heads.add(head);
      var call = head.lines().findFirst().orElse("").replaceAll("(\\?.*)? HTTP/1.*", "");
      var missing = "HTTP/1.1 404 X\r\nContent-Length: 24\r\n\r\n{\"message\":\"not found\"} ";
      talks
          .getOrDefault(call, (_, out) -> out.write(missing.getBytes(ISO_8859_1)))
          .answer(in, Channels.newOutputStream(connection));
    } catch (IOException gone) {
      // So has the client.
    }
  }

  private static String head(InputStream in) throws IOException {
    var head = new StringBuilder();
    while (!head.toString().endsWith("\r\n\r\n")) {
      int c = in.read();
      if (c < 0) {
        throw new EOFException();
      }
      head.append((char) c);
    }
    return head.toString().strip();
  }

  @Override
  public void close() throws IOException {
    // The socket goes on listening until the thread that waits on it has woken up.
    Files.deleteIfExists(address.getPath());
    server.close();
  }

  private record Wire(SocketChannel channel) implements EngineDialer.EngineConnection {
    @Override
    public InputStream in() {
      return Channels.newInputStream(channel);
    }

    @Override
    public OutputStream out() {
      return Channels.newOutputStream(channel);
    }

    @Override
    public void endOutput() throws IOException {
      channel.shutdownOutput();
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
