package skep.project.kit;

import java.time.Duration;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.TransferRequest;
import skep.client.TransferStream;

/// Docker's Engine API as a command sees it: JSON in, JSON out. Each call throws
/// [skep.client.ApiException] when refused and [skep.client.UnreachableException] when nobody
/// answers.
public interface Api {
  String get(ApiPath path);

  /// Announces reads that are about to follow, so that a distant daemon gets them in one round
  /// trip. Each response serves one [#get] in the next moments, unless a write comes first.
  default void prefetch(ApiPath... paths) {}

  /// @param json the body; empty: none
  String post(ApiPath path, String json);

  String delete(ApiPath path);

  /// Lines that come as time goes by.
  LineFeed stream(ApiPath path);

  /// Opens a stream of bulk data to a handler on a node.
  default TransferStream transfer(TransferRequest request) {
    throw new ApiException(501, "this connection carries no transfers", "", "");
  }

  /// Whether the daemon is this machine's.
  default boolean isLocal() {
    return false;
  }

  /// Where the daemon is, for people.
  default String place() {
    return "its socket";
  }

  /// The swarm's name in the prompt; empty for a local socket without a context.
  default String title() {
    return "";
  }

  /// An open stream of lines, read by one thread.
  interface LineFeed extends AutoCloseable {

    /// The next line; empty when none came within `atMost` or there will be no more.
    Optional<String> next(Duration atMost) throws InterruptedException;

    /// Why there will be no more; empty: there may be.
    Optional<String> ended();

    @Override
    void close();
  }
}
