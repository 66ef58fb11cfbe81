package skep.cluster.overlay.linux;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Fuzzing;

/// Any packet is dropped, or gets answers that have its id, fit, and are not taken for queries.
@Tag("slow")
@Tag("long")
public class DnsQueryFuzzTest {
  private static final List<byte[]> ADDRESSES = Collections.nCopies(100, new byte[4]);
  private static final ByteBuffer ANSWER = ByteBuffer.allocate(DnsQuery.MAX_BYTES);

  @Test
  void queries(@TempDir Path directory) throws Exception {
    // web.app, type A, with EDNS
    var hex =
        "123401000001000000000001" + "037765620361707000" + "00010001" + "0000291000000000000000";

    Fuzzing.run(
        getClass(), directory, List.of(new String(HexFormat.of().parseHex(hex), ISO_8859_1)));
  }

  public static void fuzzerTestOneInput(byte[] input) {
    var parsed = DnsQuery.parse(ByteBuffer.wrap(input));
    if (parsed.isEmpty()) {
      return;
    }
    var query = parsed.get();
    assertTrue(query.name().length() <= 253);
    query.writeCode(ANSWER, query.fault(), false);
    assertTrue(ANSWER.limit() <= input.length, "an error is no longer than its query");
    check(query);
    if (query.fault() == DnsQuery.NO_ERROR) {
      query.writeAddresses(ANSWER, ADDRESSES, 1, true);
      check(query);
      query.writePointer(ANSWER, "web.1.app");
      check(query);
    }
  }

  private static void check(DnsQuery query) {
    assertEquals(query.id(), Short.toUnsignedInt(ANSWER.getShort(0)));
    assertTrue(ANSWER.limit() <= query.answerBytes());
    assertTrue(DnsQuery.parse(ANSWER).isEmpty());
  }
}
