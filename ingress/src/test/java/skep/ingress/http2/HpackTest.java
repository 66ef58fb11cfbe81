package skep.ingress.http2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http2.hpack.HpackEncoder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.ingress.http.HeadWriter;
import skep.ingress.http2.Http2Head.MalformedHead;

/// Compressed headers, with Jetty's codec as the other side.
class HpackTest {
  private static final int HEADS = 2000;
  private static final int TABLE_BYTES = 4096;

  private final Random random = new Random(Long.getLong("skep.seed", 1));

  /// Few names and values, so that entries are used again; some are larger than the table.
  private List<HttpField> fields() {
    var names = List.of("accept", "user-agent", "authorization", "x-a", "x-" + "b".repeat(125));
    var lengths = List.of(1, 2, 30, 126, 127, 128, 254, 255, 256, 1000, 4100);
    return Stream.generate(
            () -> new HttpField(any(names), any(List.of("a", "Z")).repeat(any(lengths))))
        .limit(1 + random.nextInt(8))
        .toList();
  }

  private <T> T any(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  private static String text(Stream<HttpField> fields) {
    return fields
        .map(field -> field.getLowerCaseName() + ": " + field.getValue() + "\r\n")
        .collect(Collectors.joining());
  }

  @Test
  void it_reads_what_jetty_writes() throws Exception {
    var jetty = new HpackEncoder();
    var reader = Http2Head.decoder();
    var block = ByteBuffer.allocate(Http2Head.BYTES_MAX);
    for (int i = 0; i < HEADS; i++) {
      var fields = fields();
      block.clear();
      if (i % 100 == 99) {
        jetty.encodeMaxDynamicTableSize(block, random.nextInt(TABLE_BYTES));
      }
      fields.forEach(field -> jetty.encode(block, field));

      var read = new HeadWriter();
      Http2Head.decode(reader, block.array(), 0, block.position()).trailers(read);

      assertThat(read).as("head %d", i).hasToString(text(fields.stream()));
    }
  }

  @Test
  void jetty_reads_what_it_writes() throws Exception {
    var jetty = Http2Head.decoder();
    var writer = new HpackWriter();
    for (int i = 0; i < HEADS; i++) {
      var fields = fields();
      writer.resize(random.nextInt(2 * TABLE_BYTES));
      writer.begin().status(200);
      fields.forEach(field -> writer.add(field.getName(), field.getValue()));

      var read = jetty.decode(ByteBuffer.wrap(writer.buffer(), 0, writer.length()));

      assertThat(text(read.getHttpFields().stream())).isEqualTo(text(fields.stream()));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "80, no entry 0",
    "be, no entry 62",
    "3fe21f, a table of 4097 bytes",
    "8220, a table size after a field",
    "ff, a number that is cut off",
    "ffffffffff0f, a number that is too large",
    "040261, a text that is cut off",
    "048100, a wrong Huffman code",
    "0484ffffffff, a wrong Huffman code",
    "4001410178bebebebebebebebebe, a malformed field again and again"
  })
  void a_broken_block_ends_the_connection(String hex, String reason) {
    var block = HexFormat.of().parseHex(hex);

    assertThatThrownBy(() -> Http2Head.decode(Http2Head.decoder(), block, 0, block.length))
        .as(reason)
        .isInstanceOf(Http2Violation.class);
  }

  private static String request(String fields) throws MalformedHead, Http2Violation {
    var block = new HeadWriter();
    for (var field : (":method=GET|:scheme=https|:authority=a|" + fields).split("\\|", -1)) {
      block.text("\0");
      for (var part : field.split("=", 2)) {
        block.text((char) part.length() + part);
      }
    }
    var head = Http2Head.decode(Http2Head.decoder(), block.buffer(), 0, block.length());
    var text = new HeadWriter();
    head.request(true, text);
    return text.toString();
  }

  @Test
  void a_small_block_cannot_stand_for_a_large_head() {
    var block = HexFormat.of().parseHex("4001787fa11e" + "61".repeat(4000) + "be".repeat(12));

    assertThatThrownBy(() -> Http2Head.decode(Http2Head.decoder(), block, 0, block.length))
        .hasMessageContaining("more than 49152 bytes");
  }

  @Test
  void a_request_keeps_its_path_and_has_its_cookies_in_one_line() throws Exception {
    assertThat(request(":path=//x/../%E9;a?%zz|cookie=a=1|host=A|cookie=b=2"))
        .startsWith("GET //x/../%E9;a?%zz HTTP/1.1\r\nHost: a\r\ncookie: a=1; b=2\r\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "x=y",
        ":path=",
        ":path=/a b",
        ":path=http://b/",
        ":path=/|:path=/",
        "x=y|:path=/",
        ":path=/|:status=200",
        ":path=/|:other=x",
        ":path=/|host=b",
        ":path=/|X=y",
        ":path=/%zz",
        ":path=/\r\nx",
        ":path=/|x y=z",
        ":path=/|connection=TE",
        ":path=/|host=a|host=a",
        ":path=/|host:b=y",
        ":path=/|x\r\nhost=b",
        ":path=/|x=y\r\nhost: b",
        ":path=/|te=gzip",
        ":path=/|transfer-encoding=chunked",
        ":path=/|content-length=+0",
        ":path=/|content-length=1",
        ":path=/|content-length=1|content-length=0"
      })
  void a_request_that_could_be_read_in_two_ways_is_malformed(String fields) {
    assertThatThrownBy(() -> request(fields)).isInstanceOf(MalformedHead.class);
  }
}
