package skep.ingress.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Fuzzing;
import skep.model.Fields;
import skep.model.RouteLabels;
import skep.model.RouteSpec;

/// Any bytes are refused, or are passed on as a message that reads as it was understood.
@Tag("slow")
@Tag("long")
public class Http1FuzzTest {
  private static final RouteSpec ROUTE = RouteLabels.route("a/api", "80/http,strip");
  private static final RouteTable<RouteSpec> ROUTES =
      new RouteTable<>(List.of(ROUTE, RouteLabels.route("*", "80/http")), route -> route);

  @Test
  void requests_responses_and_chunks(@TempDir Path directory) throws Exception {
    var seeds =
        Stream.of(
            "GET /api/%61;b/..?c HTTP/1.1|Host: a:80|Cookie: a=b|Connection: upgrade, x|Upgrade: w||",
            "PUT http://a/ HTTP/1.1|Host: a|Expect: 100-continue|Transfer-Encoding: chunked||1;x|a|0||",
            "POST / HTTP/1.0|Content-Length: 1|X-Forwarded-For: b||a",
            "HTTP/1.1 200 OK|Transfer-Encoding: chunked|Connection: close||1 |a|0|A: b||",
            "HTTP/1.0 101\nUpgrade : w\n x\nContent-Length: 1\n\na");
    Fuzzing.run(getClass(), directory, seeds.map(seed -> seed.replace("|", "\r\n")).toList());
  }

  public static void fuzzerTestOneInput(byte[] input) {
    try {
      request(input);
    } catch (BadMessage refused) {
      assertTrue(refused.status() >= 400 && refused.status() <= 505);
    }
    try {
      response(input);
    } catch (BadMessage refused) {
      assertTrue(refused.status() >= 400);
    }
  }

  private static void request(byte[] input) throws BadMessage {
    var head = new RequestHead();
    int length = head.read(input, 0, 0, input.length);
    if (length == 0) {
      return;
    }
    assertEquals(0, new RequestHead().read(input, 0, 0, length - 1));
    var written = new HeadWriter();
    head.write(written, ROUTE, "192.0.2.1", false);
    var again = new RequestHead(1 << 20, 1000);
    try {
      assertEquals(written.length(), again.read(written.toBytes(), 0, 0, written.length()));
    } catch (BadMessage bad) {
      throw new AssertionError("the task gets a bad request: " + written, bad);
    }
    assertEquals(
        List.of(head.method(), head.host(), head.length(), head.isUpgrade()),
        List.of(again.method(), again.host(), again.length(), again.isUpgrade()));
    assertEquals(chunks(input, length, false, 1), chunks(input, length, false, input.length));
    head.cookie("a");
    ROUTES.find(head.host(), head.path(), false);
  }

  private static void response(byte[] input) throws BadMessage {
    var head = new ResponseHead();
    int length = head.read(input, 0, 0, input.length, false);
    if (length == 0) {
      return;
    }
    var written = new HeadWriter();
    head.write(written, false, Fields.map(null), List.of());
    var again = new ResponseHead(1 << 20, 2000);
    try {
      assertEquals(written.length(), again.read(written.toBytes(), 0, 0, written.length(), false));
    } catch (BadMessage bad) {
      throw new AssertionError("the client gets a bad response: " + written, bad);
    }
    assertEquals(List.of(head.status(), head.length()), List.of(again.status(), again.length()));
    assertTrue(again.isKeptAlive(), "the client's head needs no repair");
    assertTrue(written.toString().chars().allMatch(c -> c >= ' ' || "\t\r\n".indexOf(c) >= 0));
    assertEquals(chunks(input, length, true, 1), chunks(input, length, true, input.length));
  }

  /// Where a chunked body ends when it arrives in pieces of `step` bytes; -1: it is refused.
  private static int chunks(byte[] input, int from, boolean isResponse, int step) {
    var body = new MessageBody();
    body.begin(MessageBody.CHUNKED, isResponse);
    int at = from;
    try {
      while (at < input.length && !body.isComplete()) {
        at += body.take(input, at, Math.min(at + step, input.length));
      }
      return at;
    } catch (BadMessage refused) {
      return -1;
    }
  }
}
