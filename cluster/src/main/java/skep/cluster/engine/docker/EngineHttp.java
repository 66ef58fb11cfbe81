package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.core.DockerClientConfig;
import com.github.dockerjava.transport.DockerHttpClient;
import java.io.BufferedOutputStream;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import skep.base.Closeables;
import skep.client.ApiException.ErrorBody;
import skep.client.HttpReader;
import skep.cluster.engine.EngineImages.ArchiveSource;
import skep.model.ModelJson;

/// HTTP transport of docker-java's client, with a connection for each request. docker-java's own
/// transport brings an HTTP client of 1,400 classes, a third of which every daemon would load.
///
/// @param silence longest time without a byte of the response; none: no limit
record EngineHttp(DockerClientConfig config, Optional<Duration> silence)
    implements DockerHttpClient {

  @Override
  public Response execute(Request request) {
    if (request.hijackedInput() != null) {
      throw new IllegalArgumentException("input of a container takes a connection of its own");
    }
    try {
      var wire = DockerWire.dial(config);
      try {
        send(request, wire);
        var in = silence.isPresent() ? new TimedInput(wire, silence.get()) : wire.in();
        return new EngineResponse(wire, new HttpReader(in));
      } catch (IOException | RuntimeException failed) {
        wire.close();
        throw failed;
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /// A transport for one request, without a timeout. Closing `wire` ends the request, even before
  /// the Engine has begun to respond.
  static DockerHttpClient over(DockerWire wire) {
    return new DockerHttpClient() {
      @Override
      public Response execute(Request request) {
        try {
          send(request, wire);
          return new EngineResponse(wire, new HttpReader(wire.in()));
        } catch (IOException failed) {
          throw new UncheckedIOException(failed);
        }
      }

      @Override
      public void close() {
        // The caller closes the connection.
      }
    };
  }

  /// A GET request for fields that docker-java's classes lack. Fails with docker-java's exceptions.
  <T> T get(String path, Class<T> type) {
    try (var response = execute(Request.builder().method(Request.Method.GET).path(path).build())) {
      var body = response.getBody().readAllBytes();
      return switch (response.getStatusCode()) {
        case 200 -> ModelJson.read(type, body);
        case 404 -> throw new NotFoundException(new String(body, UTF_8));
        default -> throw new DockerException(new String(body, UTF_8), response.getStatusCode());
      };
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /// Posts an archive of unknown length, and returns the response's body.
  ///
  /// @param timeout for all of it
  String upload(String path, ArchiveSource archive, Duration timeout) throws IOException {
    return upload("POST", path, archive, timeout);
  }

  String upload(String method, String path, ArchiveSource archive, Duration timeout)
      throws IOException {
    try (var wire = DockerWire.dial(config)) {
      var timer =
          ForkJoinPool.commonPool()
              .schedule(() -> cut(wire), timeout.toSeconds(), TimeUnit.SECONDS);
      try {
        var head =
            method
                + " "
                + path
                + " HTTP/1.1\r\nHost: docker\r\nConnection: close\r\nContent-Type: application/x-tar\r\nTransfer-Encoding: chunked\r\n\r\n";
        wire.out().write(head.getBytes(ISO_8859_1));
        Optional<IOException> broken = Optional.empty();
        try {
          var body = new BufferedOutputStream(new ChunkedBody(wire.out()), 256 << 10);
          archive.writeTo(body);
          body.close();
        } catch (IOException e) {
          // An Engine that stops reading says why in its response.
          broken = Optional.of(e);
          wire.endOutput();
        }
        var response = new HttpReader(wire.in());
        if (response.status() != 200) {
          throw new IOException(message(response.stream()));
        }
        var text = new String(response.stream().readAllBytes(), UTF_8);
        if (broken.isPresent() && !text.contains("errorDetail")) {
          throw broken.get();
        }
        return text;
      } finally {
        timer.cancel(false);
      }
    }
  }

  private static boolean cut(DockerWire wire) throws IOException {
    wire.close();
    return true;
  }

  /// The text of an error response.
  static String message(InputStream body) throws IOException {
    return ErrorBody.parse(500, new String(body.readAllBytes(), UTF_8)).message();
  }

  private static final class ChunkedBody extends FilterOutputStream {
    ChunkedBody(OutputStream out) {
      super(out);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      out.write((Integer.toHexString(length) + "\r\n").getBytes(ISO_8859_1));
      out.write(bytes, offset, length);
      out.write("\r\n".getBytes(ISO_8859_1));
    }

    @Override
    public void close() throws IOException {
      write(new byte[0], 0, 0);
    }
  }

  private static void send(Request request, DockerWire wire) throws IOException {
    var body = body(request);
    var head = new StringBuilder();
    head.append(request.method()).append(' ').append(request.path()).append(" HTTP/1.1\r\n");
    head.append("Host: docker\r\nConnection: close\r\n");
    head.append("Content-Length: ").append(body.length).append("\r\n");
    request
        .headers()
        .forEach((name, value) -> head.append(name).append(": ").append(value).append("\r\n"));
    var out = wire.out();
    out.write(head.append("\r\n").toString().getBytes(ISO_8859_1));
    out.write(body);
    out.flush();
  }

  private static byte[] body(Request request) throws IOException {
    var bytes = request.bodyBytes();
    if (bytes != null) {
      return bytes;
    }
    try (var stream = request.body()) {
      return stream == null ? new byte[0] : stream.readAllBytes();
    }
  }

  @Override
  public void close() {
    // each response closes its own connection
  }

  /// The connection stays open until the response is closed.
  private record EngineResponse(DockerWire wire, HttpReader reader) implements Response {
    @Override
    public int getStatusCode() {
      return reader.status();
    }

    @Override
    public Map<String, List<String>> getHeaders() {
      return reader.headers().entrySet().stream()
          .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, one -> List.of(one.getValue())));
    }

    @Override
    public InputStream getBody() {
      return reader.stream();
    }

    @Override
    public void close() {
      Closeables.closeUnchecked(wire);
    }
  }

  /// Input that fails when no byte comes for too long. A unix socket has no time-out of its own.
  private static final class TimedInput extends FilterInputStream {
    private final DockerWire wire;
    private final Duration silence;

    TimedInput(DockerWire wire, Duration silence) throws IOException {
      super(wire.in());
      this.wire = wire;
      this.silence = silence;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      var isLate = new AtomicBoolean();
      var timer =
          ForkJoinPool.commonPool()
              .schedule(() -> cut(isLate), silence.toMillis(), TimeUnit.MILLISECONDS);
      try {
        return in.read(buffer, offset, length);
      } catch (IOException failed) {
        if (isLate.get()) {
          throw new SocketTimeoutException("no byte for " + silence.toSeconds() + " s");
        }
        throw failed;
      } finally {
        timer.cancel(false);
      }
    }

    /// Ends the blocked read.
    private void cut(AtomicBoolean isLate) {
      isLate.set(true);
      Closeables.closeUnchecked(wire);
    }
  }
}
