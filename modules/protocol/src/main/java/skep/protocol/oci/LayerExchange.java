package skep.protocol.oci;

import io.avaje.jsonb.Json;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorInputStream;
import org.apache.commons.io.IOUtils;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.protocol.TransferStream;
import skep.text.Sha256;

/// One image over a transfer, from a client or a node to a node:
///
///     sender:   the config
///     receiver: the layers that it lacks
///     sender:   these layers, each in chunks, plain or gzip
///     receiver: if asked, how many more bytes its Engine has read, and at last 0
///     receiver: the end of its output, once the image is loaded
public final class LayerExchange {
  private static final int CHUNK_BYTES = 63 << 10;
  private static final byte[] GZIP = {0x1f, (byte) 0x8b};
  private static final byte[] ZSTD = {0x28, (byte) 0xb5, 0x2f, (byte) 0xfd};

  private final TransferStream stream;

  /// @param config in base64
  /// @param sizes of the layers as they would be sent; empty: unknown
  @Json
  public record LayerOffer(
      @Json.Property("Config") String config, @Json.Property("Sizes") List<Long> sizes) {
    public LayerOffer {
      config = Fields.text(config);
      sizes = Fields.list(sizes);
    }

    public ImageConfig parsed() throws IOException {
      try {
        return ImageConfig.parse(Base64.getDecoder().decode(config));
      } catch (IllegalArgumentException e) {
        throw new IOException("invalid image config: " + e.getMessage(), e);
      }
    }
  }

  public LayerExchange(TransferStream stream) {
    this.stream = stream;
  }

  /// Returns the diff ids that the receiver wants, in the order in which it reads them.
  public List<String> offer(ImageConfig config, List<Long> sizes) throws IOException {
    var encoded = Base64.getEncoder().encodeToString(config.bytes());
    stream.writeText(ModelJson.write(new LayerOffer(encoded, sizes)));
    var wanted = stream.readText().lines().toList();
    if (!config.layers().containsAll(wanted)) {
      throw new IOException("the receiver asked for a layer of another image");
    }
    return wanted;
  }

  /// @param compress whether the link is slower than gzip
  /// @param sent receives the size of each chunk
  public void sendLayer(InputStream layer, boolean compress, LongConsumer sent) throws IOException {
    var in = new BufferedInputStream(layer);
    var chunks = new BufferedOutputStream(new ChunkOutput(stream.out(), sent), CHUNK_BYTES);
    // Not closed after a failure: that would mark the layer as complete.
    var out = compress && !startsWith(in, GZIP) ? new AdaptiveGzip(chunks) : chunks;
    IOUtils.copy(in, out, CHUNK_BYTES);
    out.close();
  }

  /// Waits until the receiver's Engine has read the layers, or the receiver has ended its output.
  ///
  /// @param read receives the bytes of each report
  public void awaitRead(LongConsumer read) throws IOException {
    while (true) {
      var report = stream.in().readNBytes(Integer.BYTES);
      int bytes = report.length < Integer.BYTES ? 0 : ByteBuffer.wrap(report).getInt();
      if (bytes == 0) {
        return;
      }
      read.accept(bytes);
    }
  }

  /// @param bytes that the Engine has read since the last report; 0 once it has read all
  public void reportRead(int bytes) throws IOException {
    stream.out().write(ByteBuffer.allocate(Integer.BYTES).putInt(bytes).array());
  }

  /// Waits until the receiver has loaded the image.
  public void awaitLoaded() throws IOException {
    if (stream.in().read() >= 0) {
      throw new IOException("unexpected data after the image");
    }
  }

  public LayerOffer readOffer() throws IOException {
    try {
      return ModelJson.read(LayerOffer.class, stream.readText());
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid offer of an image: " + e.getMessage(), e);
    }
  }

  public void want(List<String> diffIds) throws IOException {
    stream.writeText(String.join("\n", diffIds));
  }

  /// The next layer, for {@link #unpack}.
  public InputStream nextLayer() {
    return new ChunkInput(new DataInputStream(stream.in()));
  }

  /// Copies a layer uncompressed, and checks it against its diff id.
  public static void unpack(InputStream layer, String diffId, OutputStream to) throws IOException {
    var in = new BufferedInputStream(layer, CHUNK_BYTES);
    if (startsWith(in, ZSTD)) {
      throw new IOException(
          "layer %s is compressed with zstd, so it needs a newer version of skep on the client"
              .formatted(diffId));
    }
    var plain =
        startsWith(in, GZIP)
            ? GzipCompressorInputStream.builder()
                .setInputStream(in)
                .setDecompressConcatenated(true)
                .get()
            : in;
    var hasher = Sha256.hasher();
    var buffer = new byte[CHUNK_BYTES];
    for (int n = plain.read(buffer); n >= 0; n = plain.read(buffer)) {
      hasher.update(buffer, 0, n);
      to.write(buffer, 0, n);
    }
    if (!Sha256.digest(hasher).equals(diffId)) {
      throw new IOException(
          "layer %s is corrupt: its content has another digest".formatted(diffId));
    }
  }

  private static boolean startsWith(BufferedInputStream in, byte[] magic) throws IOException {
    in.mark(magic.length);
    var start = in.readNBytes(magic.length);
    in.reset();
    return Arrays.equals(start, magic);
  }

  /// Compresses quickly, and skips stretches that do not shrink.
  private static final class AdaptiveGzip extends GZIPOutputStream {
    private static final int SAMPLE_BYTES = 256 << 10;
    private static final int SKIPPED_BYTES = 4 << 20;

    private boolean isSkipping;
    private long readBefore;
    private long writtenBefore;

    AdaptiveGzip(OutputStream out) throws IOException {
      super(out, CHUNK_BYTES);
      def.setLevel(Deflater.BEST_SPEED);
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) throws IOException {
      super.write(bytes, offset, length);
      long read = def.getBytesRead() - readBefore;
      if (read >= (isSkipping ? SKIPPED_BYTES : SAMPLE_BYTES)) {
        isSkipping = !isSkipping && def.getBytesWritten() - writtenBefore > read * 0.9;
        def.setLevel(isSkipping ? Deflater.NO_COMPRESSION : Deflater.BEST_SPEED);
        readBefore = def.getBytesRead();
        writtenBefore = def.getBytesWritten();
      }
    }
  }

  /// Writes each chunk after its length; length 0 is the end.
  private static final class ChunkOutput extends OutputStream {
    private final OutputStream out;
    private final LongConsumer sent;

    ChunkOutput(OutputStream out, LongConsumer sent) {
      this.out = out;
      this.sent = sent;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      if (length > 0) {
        var chunk = ByteBuffer.allocate(Integer.BYTES + length);
        out.write(chunk.putInt(length).put(bytes, offset, length).array());
        sent.accept(length);
      }
    }

    @Override
    public void close() throws IOException {
      out.write(new byte[Integer.BYTES]);
    }
  }

  private static final class ChunkInput extends InputStream {
    private final DataInputStream in;
    private int left;
    private boolean isEnded;

    ChunkInput(DataInputStream in) {
      this.in = in;
    }

    @Override
    public int read() throws IOException {
      var one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      if (left == 0 && !isEnded) {
        left = in.readInt();
        isEnded = left <= 0;
      }
      if (isEnded) {
        return -1;
      }
      int count = Math.min(left, length);
      in.readFully(buffer, offset, count);
      left -= count;
      return count;
    }
  }
}
