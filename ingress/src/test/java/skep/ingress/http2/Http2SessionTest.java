package skep.ingress.http2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.ingress.http.BadMessage;

/// Two sides of a connection in memory. What each of them writes and reads is HTTP/1.1, with `|`
/// for the end of a line.
class Http2SessionTest {
  private final Http2Session client = Http2Session.client(new HeadEncoder());
  private final Http2Session server = Http2Session.server(new HeadEncoder());
  private final List<Http2Stream> requests = new ArrayList<>();
  private long nowNanos = 1;

  /// Moves bytes until both sides have nothing to say.
  private void exchange() throws Http2Violation {
    while (client.unsentLength() > 0 || server.unsentLength() > 0) {
      move(client, server);
      move(server, client);
      for (var next = server.next(); next.isPresent(); next = server.next()) {
        if (!requests.contains(next.get())) {
          requests.add(next.get());
        }
      }
      while (client.next().isPresent()) {
        // Its streams are read by the tests themselves.
      }
    }
  }

  private void move(Http2Session from, Http2Session to) throws Http2Violation {
    var bytes = Arrays.copyOf(from.unsent(), from.unsentLength());
    from.sent();
    assertThat(to.receive(bytes, 0, bytes.length, nowNanos)).isEqualTo(bytes.length);
  }

  private static int write(Http2Stream stream, String text) throws BadMessage {
    var bytes = text.replace("|", "\r\n").getBytes(ISO_8859_1);
    return stream.write(bytes, 0, bytes.length);
  }

  private static String read(Http2Stream stream) {
    var text = new ByteArrayOutputStream();
    var buffer = new byte[100];
    int bytes;
    while ((bytes = stream.read(buffer, buffer.length)) > 0) {
      text.write(buffer, 0, bytes);
    }
    var end = bytes == Http2Stream.END ? "" : bytes == Http2Stream.BROKEN ? "(broken)" : "(...)";
    return text.toString(ISO_8859_1).replace("\r\n", "|") + end;
  }

  private Http2Stream ask(String request) throws Exception {
    var stream = client.open();
    write(stream, request);
    exchange();
    return stream;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '>',
      textBlock =
          """
          GET /x?y=1 HTTP/1.1|Host: a.test:81|A: b|| > GET /x?y=1 HTTP/1.1|Host: a.test:81|te: trailers|a: b|Connection: close||
          GET / HTTP/1.1|Host: a|Cookie: b=1|Cookie: c=2|| > GET / HTTP/1.1|Host: a|te: trailers|cookie: b=1; c=2|Connection: close||
          HEAD / HTTP/1.1|Host: a|Connection: x|Keep-Alive: 1|| > HEAD / HTTP/1.1|Host: a|te: trailers|Connection: close||
          PUT / HTTP/1.1|Host: a|Content-Length: 3||abc > PUT / HTTP/1.1|Host: a|te: trailers|content-length: 3|Connection: close||abc
          PUT / HTTP/1.1|Host: a|Content-Length: 3||ab > PUT / HTTP/1.1|Host: a|te: trailers|content-length: 3|Connection: close||ab(...)
          POST / HTTP/1.1|Host: a|Content-Length: 0|| > POST / HTTP/1.1|Host: a|te: trailers|content-length: 0|Connection: close||
          POST / HTTP/1.1|Host: a|Transfer-Encoding: chunked||3;x=y|abc|1|d|0|| > POST / HTTP/1.1|Host: a|te: trailers|Transfer-Encoding: chunked|Connection: close||4|abcd|0||
          OPTIONS * HTTP/1.1|Host: a|| > OPTIONS * HTTP/1.1|Host: a|te: trailers|Connection: close||
          """)
  void a_request_arrives_as_it_was_sent(String sent, String expected) throws Exception {
    ask(sent);

    assertThat(read(requests.getFirst())).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '>',
      textBlock =
          """
          GET  > HTTP/1.1 200 OK|Content-Length: 2|A: b||ok > HTTP/1.1 200 |a: b|content-length: 2|Connection: close||ok
          GET  > HTTP/1.1 200 OK|Connection: close||ok > HTTP/1.1 200 |Transfer-Encoding: chunked|Connection: close||2|ok|(...)
          GET  > HTTP/1.1 204 No Content|| > HTTP/1.1 204 |Connection: close||
          GET  > HTTP/1.1 304 Not Modified|Content-Length: 9|| > HTTP/1.1 304 |content-length: 9|Connection: close||
          GET  > HTTP/1.1 101 Switching Protocols|Upgrade: x|| > (broken)
          HEAD > HTTP/1.1 200 OK|Content-Length: 9|| > HTTP/1.1 200 |content-length: 9|Connection: close||
          HEAD > HTTP/1.1 200 OK|Transfer-Encoding: chunked|| > HTTP/1.1 200 |Connection: close||
          GET  > HTTP/1.1 200 OK|Content-Length: 0|| > HTTP/1.1 200 |content-length: 0|Connection: close||
          GET  > HTTP/1.1 200 OK|Transfer-Encoding: chunked||2|ok|0|| > HTTP/1.1 200 |Transfer-Encoding: chunked|Connection: close||2|ok|0||
          GET  > HTTP/1.1 200 OK|Transfer-Encoding: chunked||2|ok|0|Grpc-Status: 0|B: c|| > HTTP/1.1 200 |Transfer-Encoding: chunked|Connection: close||2|ok|0|grpc-status: 0|b: c||
          GET  > HTTP/1.1 103 Early Hints|Link: x||HTTP/1.1 200 OK|Content-Length: 1||y > HTTP/1.1 103 |link: x||HTTP/1.1 200 |content-length: 1|Connection: close||y
          """)
  void a_response_arrives_as_it_was_sent(String method, String sent, String expected)
      throws Exception {
    var asked = ask(method + " / HTTP/1.1|Host: a||");
    write(requests.getFirst(), sent);
    exchange();

    assertThat(read(asked)).isEqualTo(expected);
  }

  @Test
  void a_response_that_lasts_until_its_end_has_one() throws Exception {
    var asked = ask("GET / HTTP/1.1|Host: a||");
    write(requests.getFirst(), "HTTP/1.1 200 OK||ok");
    requests.getFirst().end();
    exchange();
    requests.getFirst().close();
    exchange();

    assertThat(read(asked)).endsWith("||2|ok|0||");
    assertThat(server.isIdle()).isTrue();
  }

  @Test
  void half_a_response_is_not_taken_for_a_whole_one() throws Exception {
    var asked = ask("GET / HTTP/1.1|Host: a||");
    write(requests.getFirst(), "HTTP/1.1 200 OK|Content-Length: 5||ok");
    requests.getFirst().close();
    exchange();

    assertThat(read(asked)).isEqualTo("(broken)");
  }

  @Test
  void a_slow_reader_stops_its_own_stream_only() throws Exception {
    var slow = ask("GET /slow HTTP/1.1|Host: a||");
    var fast = ask("GET /fast HTTP/1.1|Host: a||");
    var large = new byte[1024 * 1024];
    var head = "HTTP/1.1 200 OK|Content-Length: " + large.length + "||";
    int sentSlowly = 0;
    for (var request : requests) {
      write(request, head);
    }
    for (int i = 0; i < 100; i++) {
      int rest = large.length - sentSlowly;
      sentSlowly += requests.getFirst().write(large, 0, rest);
      exchange();
    }
    int sentFast = 0;
    int readFast = 0;
    var buffer = new byte[64 * 1024];
    for (int i = 0; i < 1000 && readFast < large.length; i++) {
      sentFast += requests.getLast().write(large, 0, large.length - sentFast);
      exchange();
      readFast += Math.max(fast.read(buffer, buffer.length), 0);
      exchange();
    }

    assertThat(sentSlowly).isEqualTo(Http2Stream.WINDOW);
    assertThat(readFast).isGreaterThanOrEqualTo(large.length);
    assertThat(slow.heldBytes()).isLessThan(70_000);
    assertThat(read(slow)).startsWith("HTTP/1.1 200 ").endsWith("(...)");
  }

  /// Uploads to a reader that keeps up. The client gets its credit only between the round trips.
  private int roundTrips(int bytes, int piece) throws Exception {
    var sending = ask("PUT / HTTP/1.1|Host: a|Content-Length: " + bytes + "||");
    var buffer = new byte[64 * 1024];
    int trips = 0;
    for (int left = bytes; left > 0 && trips < 1000; trips++) {
      int sent;
      while ((sent = sending.write(buffer, 0, Math.min(left, piece))) > 0) {
        left -= sent;
        move(client, server);
        while (requests.getLast().read(buffer, buffer.length) > 0) {
          // The task takes the data as fast as it comes.
        }
      }
      move(server, client);
    }
    return trips;
  }

  /// A fixed window of 1 MB, as Caddy has it, takes 20 round trips.
  @ParameterizedTest
  @ValueSource(ints = {1400, 16_375, 16_384, 60_000})
  void an_upload_of_20_megabytes_takes_few_round_trips(int piece) throws Exception {
    assertThat(roundTrips(20 << 20, piece)).isLessThanOrEqualTo(23);
  }

  @Test
  void no_window_grows_while_memory_is_tight() throws Exception {
    server.setMemoryTight(true);

    assertThat(roundTrips(20 * Http2Stream.WINDOW, 16_384)).isBetween(20, 22);
  }

  @Test
  void cancelled_streams_make_room_at_once() throws Exception {
    var cancelled = new ArrayList<Http2Stream>();
    while (client.isOpen()) {
      cancelled.add(ask("GET /old HTTP/1.1|Host: a||"));
    }
    cancelled.forEach(Http2Stream::close);

    ask("GET /new HTTP/1.1|Host: a||");

    assertThat(read(requests.getLast())).startsWith("GET /new ");
    assertThat(requests.getFirst().heldBytes()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"2, ||ok", "3, (broken)"})
  void only_a_complete_response_outlasts_its_connection(int length, String end) throws Exception {
    var asked = ask("GET / HTTP/1.1|Host: a||");
    write(requests.getFirst(), "HTTP/1.1 200 OK|Content-Length: " + length + "||ok");
    exchange();

    client.broken();

    assertThat(read(asked)).endsWith(end);
  }

  @Test
  void a_cancelled_request_ends_and_the_next_is_answered() throws Exception {
    var cancelled = ask("GET /1 HTTP/1.1|Host: a||");
    cancelled.close();
    exchange();
    assertThat(requests.getFirst().isBroken()).isTrue();
    requests.getFirst().close();

    var asked = ask("GET /2 HTTP/1.1|Host: a||");
    write(requests.getLast(), "HTTP/1.1 200 OK|Content-Length: 2||ok");
    exchange();
    assertThat(read(asked)).endsWith("||ok");
    assertThat(client.isLeaving()).isFalse();
  }

  @Test
  void who_leaves_answers_what_was_asked_before() throws Exception {
    var asked = ask("GET / HTTP/1.1|Host: a||");
    server.leave();
    exchange();
    assertThat(client.isOpen()).isFalse();
    write(requests.getFirst(), "HTTP/1.1 200 OK|Content-Length: 2||ok");
    exchange();

    assertThat(read(asked)).endsWith("||ok");
  }

  @Test
  void more_streams_than_allowed_are_refused() throws Exception {
    var raw = new FrameWriter();
    for (int i = 0; i <= Http2Session.STREAMS_MAX; i++) {
      // GET, http, /, a literal authority
      var head = new byte[] {(byte) 0x82, (byte) 0x86, (byte) 0x84, 0x41, 1, 'a'};
      raw.frame(1, 5, 2 * i + 1, head.length).bytes(head, 0, head.length);
    }
    exchange();
    server.receive(raw.buffer(), 0, raw.length(), nowNanos);

    int last = server.unsentLength();
    assertThat(Arrays.copyOfRange(server.unsent(), last - 13, last))
        .isEqualTo(new FrameBytes("000004 03 00 000000c9 00000007").bytes());
  }

  /// Bytes as hexadecimal digits.
  private record FrameBytes(String hex) {
    byte[] bytes() {
      return java.util.HexFormat.of().parseHex(hex.replace(" ", ""));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          000000 00 00 00000000 | for stream 0
          000000 00 00 00000001 | never opened
          000000 00 00 00000002 | never opened
          000001 01 05 00000002 82 | never opened
          004001 00 00 00000001 | a frame of 16385 bytes
          000000 01 00 00000001 000000 01 04 00000003 | interrupted
          000000 09 04 00000001 | interrupted
          000001 01 0c 00000001 05 | more padding
          000001 01 04 00000001 ff | headers
          000002 01 04 00000001 ffff | headers
          000000 05 04 00000001 | type 5
          000000 06 00 00000000 | with 0 bytes
          000005 04 00 00000000 0000000000 | with 5 bytes
          000006 04 00 00000000 0004ffffffff | too large
          000006 04 00 00000000 000200000002 | setting 2
          000006 04 00 00000000 000500000001 | setting 5
          000004 08 00 00000000 00000000 | by nothing
          000004 08 00 00000000 7fffffff | too large
          000004 08 00 00000001 00000001 | never opened
          000004 03 00 00000001 00000001 | never opened
          000005 02 00 00000001 0000000110 | depends on itself
          00000b 01 25 00000001 8000000110 828684410161 | depends on itself
          000006 01 05 00000005 828684410161 000006 01 05 00000003 828684410161 | stream 3, which is closed
          """)
  void frames_that_break_the_rules_end_the_connection(String frame, String reason)
      throws Exception {
    exchange();
    var bytes = new FrameBytes(frame).bytes();

    assertThatThrownBy(() -> server.receive(bytes, 0, bytes.length, nowNanos))
        .isInstanceOf(Http2Violation.class)
        .hasMessageContaining(reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "8286", // no path
        "828684 0004686f73740161 4101 61", // authority behind a header
        "828684 4101 61 00 0a 636f6e6e656374696f6e 01 78", // connection
        "828684 4101 61 00 11 7472616e736665722d656e636f64696e67 07 6368756e6b6564", // chunked
        "828684 4101 61 00 01 41 01 78", // a name in upper case
        "828684 4101 61 00 01 61 03 0d0a78", // a line feed in a value
        "828684 4101 61 00 0e 636f6e74656e742d6c656e677468 01 35", // a length and no body
        "828684 4101 61 00 04 686f7374 01 62", // two hosts
        "8286 04 03 2f2078 4101 61" // a space in the path
      })
  void malformed_requests_end_their_stream_only(String head) throws Exception {
    exchange();
    var block = new FrameBytes(head).bytes();
    var raw = new FrameWriter().frame(1, 5, 1, block.length).bytes(block, 0, block.length);
    server.receive(raw.buffer(), 0, raw.length(), nowNanos);

    assertThat(server.next()).isEmpty();
    assertThat(Arrays.copyOf(server.unsent(), server.unsentLength()))
        .isEqualTo(new FrameBytes("000004 03 00 00000001 00000001").bytes());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          000006 01 05 00000000 828684410161 000004 03 00 00000000 00000008 | true | cancelled requests
          000008 06 00 00000000 0000000000000000 | false | replies are not read
          000000 04 00 00000000 | false | settings
          000000 00 00 00000001 | false | empty frames
          000005 02 00 00000001 0000000000 | false | without use
          """)
  void floods_end_the_connection(String frames, boolean isEachNew, String reason) throws Exception {
    exchange();
    ask("PUT / HTTP/1.1|Host: a|Content-Length: 5||");

    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 5000; i++) {
                var bytes = new FrameBytes(frames).bytes();
                if (isEachNew) {
                  int id = 2 * i + 3;
                  bytes[7] = (byte) (id >> 8);
                  bytes[8] = (byte) id;
                  bytes[22] = (byte) (id >> 8);
                  bytes[23] = (byte) id;
                }
                server.receive(bytes, 0, bytes.length, nowNanos);
                server.next().ifPresent(stream -> closeIfBroken(stream));
              }
            })
        .isInstanceOf(Http2Violation.class)
        .hasMessageContaining(reason);
  }

  private static void closeIfBroken(Http2Stream stream) {
    if (stream.isBroken()) {
      stream.close();
    }
  }

  @Test
  void a_closed_stream_takes_late_trailers_but_no_request() throws Exception {
    ask("PUT / HTTP/1.1|Host: a|Content-Length: 5||");
    requests.getFirst().close();
    var trailers = new FrameBytes("000005 01 05 00000001 0001780179").bytes();
    var request = new FrameBytes("000006 01 05 00000001 828684410161").bytes();

    server.receive(trailers, 0, trailers.length, nowNanos);
    assertThatThrownBy(() -> server.receive(request, 0, request.length, nowNanos))
        .isInstanceOfSatisfying(
            Http2Violation.class,
            violation -> assertThat(violation.error()).isEqualTo(Http2Error.STREAM_CLOSED));
  }

  @Test
  void an_upload_that_crosses_goaway_does_not_end_other_requests() throws Exception {
    var first = ask("GET / HTTP/1.1|Host: a||");
    server.leave();
    ask("PUT / HTTP/1.1|Host: a|Content-Length: 5||hello");
    write(requests.getFirst(), "HTTP/1.1 200 OK|Content-Length: 2||ok");
    exchange();

    assertThat(read(first)).endsWith("||ok");
  }

  @Test
  void a_head_in_endless_parts_ends_the_connection() throws Exception {
    exchange();
    var begin = new FrameBytes("000000 01 00 00000001").bytes();
    server.receive(begin, 0, begin.length, nowNanos);
    var part = new FrameWriter().frame(9, 0, 1, 10_000).bytes(new byte[10_000], 0, 10_000);

    assertThatThrownBy(
            () -> {
              while (true) {
                server.receive(part.buffer(), 0, part.length(), nowNanos);
              }
            })
        .isInstanceOf(Http2Violation.class)
        .hasMessageContaining("a head of more than");
  }

  @Test
  void small_compressed_heads_count_with_their_full_size() throws Exception {
    exchange();
    // A header of 4000 bytes into the table, then seven times by its number.
    var raw = new FrameWriter();
    var large = new byte[4000];
    Arrays.fill(large, (byte) 'a');
    raw.frame(1, 5, 1, 6 + 3 + 3 + large.length);
    raw.bytes(new FrameBytes("828684410161 4001 78 7fa11e").bytes(), 0, 12);
    raw.bytes(large, 0, large.length);
    var repeated = new FrameBytes("828684010161 bebebebebebebe").bytes();
    for (int i = 1; i < 100; i++) {
      raw.frame(1, 5, 2 * i + 1, repeated.length).bytes(repeated, 0, repeated.length);
    }
    server.receive(raw.buffer(), 0, raw.length(), nowNanos);

    int held = server.ownBytes();
    for (var next = server.next(); next.isPresent(); next = server.next()) {
      held += next.get().heldBytes();
    }
    assertThat(held).isBetween(99 * 28_000, 100 * 29_000);
  }

  /// For any input: a response, a refusal or the end of the connection, but no other exception and
  /// no endless loop.
  @Test
  void damaged_connections_never_surprise() throws Exception {
    var good = Http2Session.client(new HeadEncoder());
    for (int i = 0; i < 5; i++) {
      write(good.open(), "PUT /" + i + " HTTP/1.1|Host: a|Content-Length: 5||hello");
    }
    var bytes = Arrays.copyOf(good.unsent(), good.unsentLength());
    var random = new Random(7);
    int ended = 0;
    for (int round = 0; round < 20_000; round++) {
      var damaged = bytes.clone();
      for (int i = random.nextInt(4); i >= 0; i--) {
        damaged[24 + random.nextInt(bytes.length - 24)] = (byte) random.nextInt(256);
      }
      var session = Http2Session.server(new HeadEncoder());
      try {
        int used = session.receive(damaged, 0, damaged.length / 2, 0);
        session.receive(damaged, used, damaged.length, 0);
        for (var next = session.next(); next.isPresent(); next = session.next()) {
          read(next.get());
          write(next.get(), "HTTP/1.1 200 OK|Content-Length: 2||ok");
          next.get().close();
        }
      } catch (Http2Violation violation) {
        session.fail(violation);
        ended++;
      }
      assertThat(session.unsentLength()).isLessThan(10_000);
    }
    assertThat(ended).isBetween(1000, 19_000);
  }
}
