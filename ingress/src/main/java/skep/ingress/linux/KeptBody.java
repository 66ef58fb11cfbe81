package skep.ingress.linux;

import java.io.ByteArrayOutputStream;
import org.jspecify.annotations.Nullable;

/// What an HTTP/2 task was sent of a request's body. It is kept until the response begins, because
/// the task may still refuse the stream.
final class KeptBody {
  /// The first window of a stream, and so what is usually on its way before a refusal arrives.
  private static final int BYTES_MAX = 64 * 1024;

  private @Nullable ByteArrayOutputStream kept = new ByteArrayOutputStream(0);

  void add(byte[] bytes, int from, int length) {
    if (kept != null && kept.size() + length <= BYTES_MAX) {
      kept.write(bytes, from, length);
    } else {
      kept = null;
    }
  }

  /// False if it was too long.
  boolean isWhole() {
    return kept != null;
  }

  byte[] bytes() {
    return kept == null ? HttpEnd.NOTHING : kept.toByteArray();
  }

  /// The buffer grows by doubling.
  int heldBytes() {
    return kept == null ? 0 : 2 * kept.size();
  }
}
