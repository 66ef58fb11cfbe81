package skep.ingress.http2;

/// Bytes that were received and not read yet.
final class ByteQueue {
  private static final byte[] NOTHING = {};

  private byte[] bytes = NOTHING;
  private int from;
  private int to;

  int size() {
    return to - from;
  }

  int capacity() {
    return bytes.length;
  }

  void add(byte[] source, int begin, int end) {
    int more = end - begin;
    if (to + more > bytes.length) {
      int kept = size();
      var target = kept + more > bytes.length ? new byte[Math.max(kept + more, 2 * kept)] : bytes;
      System.arraycopy(bytes, from, target, 0, kept);
      bytes = target;
      from = 0;
      to = kept;
    }
    System.arraycopy(source, begin, bytes, to, more);
    to += more;
  }

  /// Moves up to `max` bytes.
  ///
  /// @return their number
  int take(byte[] target, int at, int max) {
    int taken = Math.min(max, size());
    System.arraycopy(bytes, from, target, at, taken);
    from += taken;
    if (from == to) {
      clear();
    }
    return taken;
  }

  void clear() {
    bytes = NOTHING;
    from = 0;
    to = 0;
  }
}
