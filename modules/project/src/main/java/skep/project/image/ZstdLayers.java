package skep.project.image;

import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Decompresses zstd on the client, so that nodes of every version can take the layer, and no
/// daemon loads the native library.
public final class ZstdLayers {
  private static final int FRAME = 0xFD2FB528;

  /// With any value in its lowest four bits.
  private static final int SKIPPABLE_FRAME = 0x184D2A50;

  private ZstdLayers() {}

  public static boolean isZstd(BufferedInputStream in) throws IOException {
    in.mark(Integer.BYTES);
    var start = in.readNBytes(Integer.BYTES);
    in.reset();
    int magic =
        start.length < Integer.BYTES
            ? 0
            : ByteBuffer.wrap(start).order(ByteOrder.LITTLE_ENDIAN).getInt();
    return magic == FRAME || (magic & ~0xF) == SKIPPABLE_FRAME;
  }

  /// The content of a zstd stream; any other stream as it is.
  public static InputStream decompressed(InputStream given) throws IOException {
    var in = new BufferedInputStream(given);
    if (!isZstd(in)) {
      return in;
    }
    try {
      return new ZstdInputStreamNoFinalizer(in);
    } catch (LinkageError e) {
      throw new IOException(
          "it is compressed with zstd, and the decoder cannot be loaded from %s on this machine; build with gzip"
              .formatted(System.getProperty("java.io.tmpdir")),
          e);
    }
  }
}
