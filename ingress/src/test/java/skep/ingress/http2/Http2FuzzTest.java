package skep.ingress.http2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Fuzzing;
import skep.ingress.http.BadMessage;
import skep.ingress.http.MessageBody;
import skep.ingress.http.RequestHead;

/// Any frames, from a client or a task, end the connection or become messages. A stream never
/// yields more than one request of HTTP/1.1.
@Tag("slow")
@Tag("long")
public class Http2FuzzTest {
  private static final Logger JETTY = Logger.getLogger("org.eclipse.jetty");
  private static final HeadEncoder HEADS = new HeadEncoder();
  private static final byte[] SETTINGS = HexFormat.of().parseHex("000000040000000000");
  private static final byte[] REQUEST = "GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(ISO_8859_1);
  private static final byte[] RESPONSE =
      "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok".getBytes(ISO_8859_1);

  static {
    JETTY.setLevel(Level.OFF);
  }

  @Test
  void frames_and_compressed_headers(@TempDir Path directory) throws Exception {
    var seeds =
        Stream.of(
            // GET with a cookie and a Huffman-coded host
            "000016 01 05 00000001 828684 418cf1e3c2e5f23a6ba0ab90f4ff 6003613d62",
            // POST with a length, padded data and trailers
            "00000c 01 04 00000001 8386 04022f61 410161 5c0132 000004 00 08 00000001 01686900"
                + "000005 01 05 00000001 0001780179",
            // a head with a priority in two frames, data, a reset
            "000007 01 20 00000003 0000000010 8386 000004 09 04 00000003 84410161"
                + "000001 00 00 00000003 61 000004 03 00 00000003 00000008",
            // settings, a window, a ping, GOAWAY
            "000006 04 00 00000000 000400000001 000004 08 00 00000000 00000100"
                + "000008 06 00 00000000 0000000000000000 000008 07 00 00000000 0000000000000000",
            // 103, then 200 with data and trailers
            "000005 01 04 00000001 0803313033 000001 01 04 00000001 88 000001 00 00 00000001 61"
                + "000005 01 05 00000001 0001780179");
    Fuzzing.run(
        getClass(),
        directory,
        seeds
            .map(hex -> new String(HexFormat.of().parseHex(hex.replace(" ", "")), ISO_8859_1))
            .toList());
  }

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    var server = Http2Session.server(HEADS);
    server.receive(FrameReader.PREFACE, 0, FrameReader.PREFACE.length, 0);
    feed(server, input);
    var client = Http2Session.client(HEADS);
    client.open().write(REQUEST, 0, REQUEST.length);
    client.open().write(REQUEST, 0, REQUEST.length);
    feed(client, input);
  }

  private static void feed(Http2Session session, byte[] input) throws BadMessage {
    var messages = new LinkedHashMap<Http2Stream, ByteArrayOutputStream>();
    var buffer = new byte[256];
    try {
      session.receive(SETTINGS, 0, SETTINGS.length, 0);
      for (int used = 0, to = 0; to < input.length; ) {
        to = Math.min(input.length, to + 23);
        used += session.receive(input, used, to, 0);
        for (var next = session.next(); next.isPresent(); next = session.next()) {
          var stream = next.get();
          var message = messages.computeIfAbsent(stream, _ -> new ByteArrayOutputStream());
          int bytes;
          while ((bytes = stream.read(buffer, buffer.length)) > 0) {
            message.write(buffer, 0, bytes);
          }
          if (bytes == Http2Stream.END && !session.isClient()) {
            assertOneRequest(message.toByteArray());
            stream.write(RESPONSE, 0, RESPONSE.length);
          }
          if (bytes != Http2Stream.NOTHING_YET) {
            stream.close();
          }
        }
        session.sent();
      }
    } catch (Http2Violation violation) {
      session.fail(violation);
    }
  }

  private static void assertOneRequest(byte[] message) throws BadMessage {
    var head = new RequestHead();
    int length;
    try {
      length = head.read(message, 0, 0, message.length);
    } catch (BadMessage refused) {
      return;
    }
    var body = new MessageBody();
    body.begin(head.length(), false);
    int rest = message.length - length;
    assertEquals(
        rest, body.isChunked() ? body.take(message, length, message.length) : body.take(rest));
    assertTrue(length > 0 && body.isComplete());
  }
}
