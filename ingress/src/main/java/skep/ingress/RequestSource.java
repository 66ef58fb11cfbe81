package skep.ingress;

import java.util.List;
import java.util.function.Supplier;

/// Reads a {@link RequestLog}, which may be in another process.
public interface RequestSource {
  /// Waits up to `millis` for requests from number `from` on.
  RequestLog.Unseen from(long from, long millis) throws InterruptedException;

  /// The access log in blocks that fit into memory, the oldest first. It has the requests that
  /// ended before this call. This method and each block throw a `CompletionException` if the disk
  /// fails or hangs.
  default List<Supplier<List<RequestLog.LoggedRequest>>> saved() {
    return List.of();
  }
}
