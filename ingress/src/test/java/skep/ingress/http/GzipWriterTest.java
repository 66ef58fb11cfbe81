package skep.ingress.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Random;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;

class GzipWriterTest {
  private final GzipWriter writer = new GzipWriter();

  /// Random bytes do not shrink, so these sizes end at every place near the end of the buffer.
  @Test
  void a_body_survives_any_chunks_reads_and_other_responses_between_them() throws Exception {
    for (int seed = 0; seed < 400; seed++) {
      var random = new Random(seed);
      var plain = new byte[seed < 4 ? seed : 32_680 + seed / 4];
      if (seed % 4 != 3) {
        random.nextBytes(plain);
      }
      var sent = inChunks(plain, random);
      var body = new MessageBody();
      body.begin(MessageBody.CHUNKED, true);
      var gzip = writer.new GzipBody();
      var out = new HeadWriter();

      for (int at = 0; at < sent.length; ) {
        int read =
            seed % 4 < 2
                ? Math.max(1, sent.length - seed % 4)
                : random.nextInt(1 << random.nextInt(14));
        at += gzip.write(body, sent, at, Math.min(sent.length, at + read), out);
        if (random.nextBoolean()) {
          var other = new MessageBody();
          other.begin(100 + random.nextLong(2), true);
          writer.new GzipBody().write(other, new byte[100], 0, 100, new HeadWriter());
        }
      }

      assertThat(unpacked(out.toBytes())).as("seed %d", seed).isEqualTo(plain);
    }
  }

  private static byte[] inChunks(byte[] plain, Random random) {
    var chunks = new HeadWriter();
    for (int at = 0; at < plain.length; ) {
      int size = 1 + random.nextInt(plain.length - at);
      chunks.text(Integer.toHexString(size)).endLine().bytes(plain, at, at + size).endLine();
      at += size;
    }
    return chunks.text("0\r\n\r\n").toBytes();
  }

  private static byte[] unpacked(byte[] chunks) throws BadMessage, IOException {
    var body = new MessageBody();
    body.begin(MessageBody.CHUNKED, true);
    var data = new ByteArrayOutputStream();
    for (int at = 0; at < chunks.length; ) {
      assertThat(body.isComplete()).isFalse();
      at += body.takePiece(chunks, at, chunks.length, chunks.length);
      data.write(chunks, body.pieceBegin(), body.pieceEnd() - body.pieceBegin());
    }
    assertThat(body.isComplete()).isTrue();
    return new GZIPInputStream(new ByteArrayInputStream(data.toByteArray())).readAllBytes();
  }
}
