package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import skep.ingress.http.BadMessage;
import skep.ingress.http2.Http2Session;
import skep.ingress.http2.Http2Stream;
import skep.ingress.http2.Http2Violation;

/// One side of an HTTP/2 connection.
///
/// @param input keeps the start of a frame whose rest has not arrived
record Http2Peer(Socket socket, Http2Session session, ByteBuffer input) {
  Http2Peer(Socket socket, Http2Session session) {
    this(socket, session, ByteBuffer.allocate(100_000));
  }

  /// A stream that has changed; null at the end of the connection.
  @SuppressWarnings("ByteBufferBackingArray") // The constructor allocates the buffer.
  @Nullable Http2Stream next() throws IOException {
    while (true) {
      var next = session.next();
      if (next.isPresent()) {
        return next.get();
      }
      flush();
      int bytes = socket.getInputStream().read(input.array(), input.position(), input.remaining());
      if (bytes < 0) {
        return null;
      }
      int filled = input.position() + bytes;
      try {
        int used = session.receive(input.array(), 0, filled, 0);
        input.limit(filled).position(used).compact();
      } catch (Http2Violation violation) {
        throw new IOException(violation);
      }
    }
  }

  void flush() throws IOException {
    socket.getOutputStream().write(session.unsent(), 0, session.unsentLength());
    session.sent();
  }

  /// Sends frames that are given as hexadecimal digits, with any spaces.
  void writeFrames(String hex) throws IOException {
    flush();
    socket.getOutputStream().write(HexFormat.of().parseHex(hex.replace(" ", "")));
  }

  String read(Http2Stream stream) {
    var text = new StringBuilder();
    var buffer = new byte[1000];
    int bytes;
    while ((bytes = stream.read(buffer, buffer.length)) > 0) {
      text.append(new String(buffer, 0, bytes, ISO_8859_1));
    }
    return text.toString();
  }

  /// Reads until the text ends so.
  String readTo(Http2Stream stream, String end) throws IOException {
    var text = new StringBuilder(read(stream));
    while (!text.toString().endsWith(end)) {
      if (next() == null) {
        throw new IOException("the connection ended after " + text);
      }
      text.append(read(stream));
    }
    return text.toString();
  }

  void write(Http2Stream stream, String text) throws IOException {
    var bytes = text.getBytes(ISO_8859_1);
    try {
      stream.write(bytes, 0, bytes.length);
    } catch (BadMessage bad) {
      throw new IOException(bad);
    }
    flush();
  }
}
