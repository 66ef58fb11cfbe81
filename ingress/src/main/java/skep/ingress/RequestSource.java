package skep.ingress;

/// Reads a {@link RequestLog}, which may be in another process.
public interface RequestSource {
  /// Waits up to `millis` for requests from number `from` on.
  RequestLog.Unseen from(long from, long millis) throws InterruptedException;
}
