package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Response;
import skep.client.ApiClient;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ApiResponse.LineSource;
import skep.model.SkepVersion;
import skep.text.Failures;

/// Writes responses, blocking, on the request's virtual thread. Closing it ends the streams.
final class Responder implements AutoCloseable {
  /// Period of blank lines that show both ends that the connection is alive.
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(5);

  private static final int PIECE_CHARS = 32 << 10;

  private final Set<LineSource> open = ConcurrentHashMap.newKeySet();
  private final boolean allowsPauses;
  private volatile boolean closed;

  /// @param allowsPauses whether the reader of a stream may pause for as long as it likes, as a
  ///   person does who pages through it; false: one that takes nothing for half a minute is gone
  Responder(boolean allowsPauses) {
    this.allowsPauses = allowsPauses;
  }

  void write(ApiResponse from, Response to) throws IOException {
    to.setStatus(from.status());
    from.headers().forEach((name, value) -> to.getHeaders().put(name, value));
    // This replaces the version in a response that another manager has made.
    to.getHeaders().put(ApiClient.VERSION, SkepVersion.CURRENT.toString());
    switch (from.body()) {
      case Body.Text(var text, var type) -> {
        if (!text.isEmpty()) {
          to.getHeaders().put(HttpHeader.CONTENT_TYPE, type);
        }
        to.getHeaders().put(HttpHeader.CONTENT_LENGTH, length(text));
        try (var out = Content.Sink.asOutputStream(to)) {
          write(text, out);
        }
      }
      case Body.Lines(var source) -> {
        to.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/json");
        stream(source, to, new byte[] {'\n'}, line -> (line + "\n").getBytes(UTF_8));
      }
      case Body.Bytes(var source, var type, var bytes) -> {
        to.getHeaders().put(HttpHeader.CONTENT_TYPE, type);
        stream(source, to, new byte[0], bytes);
      }
    }
  }

  /// In pieces: a list of all tasks is long, and its bytes would double the memory.
  private static void write(String text, OutputStream out) throws IOException {
    for (int from = 0, to; from < text.length(); from = to) {
      to = Math.min(text.length(), from + PIECE_CHARS);
      to -= to < text.length() && Character.isHighSurrogate(text.charAt(to - 1)) ? 1 : 0;
      out.write(text.substring(from, to).getBytes(UTF_8));
    }
  }

  private static long length(String text) {
    long bytes = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      // Each surrogate stands for two of the pair's four bytes.
      bytes += c < 0x80 ? 1 : c < 0x800 || Character.isSurrogate(c) ? 2 : 3;
    }
    return bytes;
  }

  /// @param alive bytes sent when there is no line for a while
  private void stream(LineSource source, Response to, byte[] alive, Function<String, byte[]> bytes)
      throws IOException {
    open.add(source);
    try (source;
        var out = Content.Sink.asOutputStream(to)) {
      if (allowsPauses) {
        to.getRequest().getConnectionMetaData().getConnection().getEndPoint().setIdleTimeout(0);
      }
      out.write(alive);
      out.flush();
      for (var lines = next(source); lines.isPresent() && !closed; lines = next(source)) {
        var chunk = new ByteArrayOutputStream();
        lines.get().forEach(line -> chunk.writeBytes(bytes.apply(line)));
        out.write(lines.get().isEmpty() ? alive : chunk.toByteArray());
        out.flush();
      }
    } finally {
      open.remove(source);
    }
  }

  private static Optional<List<String>> next(LineSource source) throws IOException {
    try {
      return source.next(KEEP_ALIVE);
    } catch (InterruptedException e) {
      throw Failures.interrupted("stopping");
    }
  }

  @Override
  public void close() {
    closed = true;
    open.forEach(LineSource::close);
  }
}
