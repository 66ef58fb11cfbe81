package skep.common;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.health.problems.Freshness;
import skep.protocol.MountSources;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.protocol.tree.TreeExchange;

/// A command's connection to a daemon. Commands send the typed calls of [NodesApi], [ServicesApi]
/// and their siblings; only implementations of this interface handle paths. Each call throws
/// [skep.client.ApiException] when refused and [skep.client.UnreachableException] when nobody
/// answers.
public interface Api {
  String get(ApiPath path);

  default <T> T get(ApiRead<T> read) {
    return read.send(this);
  }

  default <T> T send(ApiWrite<T> write) {
    return write.send(this::post, this::delete);
  }

  /// Announces reads that are about to follow, so that a distant daemon gets them in one round
  /// trip. Each response serves one [#get] in the next moments, unless a write comes first.
  default void prefetch(ApiPath... paths) {}

  default void prefetch(ApiRead<?>... reads) {
    prefetch(Stream.of(reads).map(ApiRead::path).toArray(ApiPath[]::new));
  }

  /// @param json the body; empty: none
  String post(ApiPath path, String json);

  /// @param requestId the same for each attempt of a request, so that it is carried out once. Only
  ///   a connection to a daemon uses it
  default String post(ApiPath path, String json, String requestId) {
    return post(path, json);
  }

  String delete(ApiPath path);

  /// @param requestId as for a post
  default String delete(ApiPath path, String requestId) {
    return delete(path);
  }

  /// How many reads a leader has confirmed so far.
  default long leaderResponses() {
    return 0;
  }

  /// See [StaleReads#last].
  default Optional<Freshness> staleness() {
    return Optional.empty();
  }

  /// Whether a request that is not a GET changes nothing.
  static boolean isQuestion(ApiPath path) {
    return isQuestion(path.toString());
  }

  static boolean isQuestion(String pathAndQuery) {
    return pathAndQuery.matches(
        "/skep/(mount-sources|registry-pull|images/resolve|stacks/[^/?]+/access)(\\?.*)?|.*[?&]dryRun=1(&.*)?");
  }

  /// The same for a transfer. A pull only fills a node's cache.
  static boolean isQuestion(TransferRequest request) {
    return List.of(
            TreeExchange.COMPARE,
            TreeExchange.GET,
            TreeExchange.MISSING,
            MountSources.USER,
            MountSources.PULL)
        .contains(request.kind());
  }

  /// Lines that come as time goes by.
  LineFeed stream(ApiPath path);

  default LineFeed stream(ApiStream feed) {
    return stream(feed.target.paths().get());
  }

  /// Opens a stream of bulk data to a handler on a node.
  default TransferStream transfer(TransferRequest request) {
    throw new ApiException(501, "this connection carries no transfers", "", "");
  }

  /// Returns this connection for a command that also works with a daemon that [VersionCheck]
  /// refuses.
  default Api acceptingAnyVersion() {
    return this;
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
