package skep.cluster.node.process;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import skep.ingress.AccessFiles;
import skep.ingress.RequestLog.LoggedRequest;
import skep.ingress.RequestLog.Unseen;
import skep.ingress.RequestSource;
import skep.ingress.control.ProxyRequest;
import skep.ingress.control.ProxyRequest.RequestLogQuery;

/// The request log of the proxy process. Each proxy numbers its requests from 0, so the numbers
/// given to readers carry a generation in their high bits. Thread-safe.
final class RemoteRequestLog implements RequestSource {
  private static final int NUMBER_BITS = 44;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final ProxyProcess process;
  private final AtomicLong generation = new AtomicLong();

  final AccessFiles files;

  /// @param table the file of the saved ingress table; the access log's directory is beside it
  RemoteRequestLog(ProxyProcess process, Path table) {
    this.process = process;
    this.files = new AccessFiles(table.resolveSibling("access-log"), process::takeLines, 4_000);
  }

  @Override
  public List<Supplier<List<LoggedRequest>>> saved() {
    return files.saved();
  }

  /// The next proxy has another log.
  void restart() {
    generation.incrementAndGet();
  }

  @Override
  public Unseen from(long from, long millis) throws InterruptedException {
    long base = generation.get() << NUMBER_BITS;
    long dropped = files.dropped();
    var unseen = read(new RequestLogQuery(Math.max(0, from - base), millis, false));
    if (unseen.isEmpty()) {
      Thread.sleep(Math.min(millis, 500));
    }
    var found = unseen.orElse(new Unseen(List.of(), from - base, 0, List.of(), 0));
    dropped += found.dropped();
    return new Unseen(found.requests(), base + found.next(), found.missed(), List.of(), dropped);
  }

  private Optional<Unseen> read(RequestLogQuery query) {
    var found = process.openCurrent();
    if (found.isEmpty()) {
      return Optional.empty();
    }
    try (var connection = found.get()) {
      return connection.call(ProxyRequest.of(query), TIMEOUT.plusMillis(query.millis())).log();
    } catch (IOException gone) {
      return Optional.empty();
    }
  }
}
