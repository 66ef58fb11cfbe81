package skep.ingress.http2;

/// Limit for frames that cost the receiver much and the sender little, such as resets: so many at
/// once, and then so many a second.
final class ExcessLimit {
  private static final int AT_ONCE = 500;
  private static final int PER_SECOND = 100;
  private static final long NANOS_EACH = 1_000_000_000 / PER_SECOND;

  private int count;
  private long sinceNanos;

  void forgive(long nowNanos) {
    long forgiven = count == 0 ? 0 : (nowNanos - sinceNanos) / NANOS_EACH;
    if (count == 0 || forgiven > 0) {
      count -= (int) Math.min(forgiven, count);
      sinceNanos = nowNanos;
    }
  }

  void add(String what) throws Http2Violation {
    if (++count > AT_ONCE) {
      throw new Http2Violation(Http2Error.ENHANCE_YOUR_CALM, "too many " + what);
    }
  }
}
