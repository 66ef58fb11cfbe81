package skep.cluster.api.server;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeControl;

/// A stream that ends when its manager has stopped or was replaced, as by a recovery or a demotion.
/// The daemon lives on then, and would keep the reader's connection open without any news.
record ManagerStream(LineSource source, NodeControl node, ManagerAccess manager)
    implements LineSource {
  private static final Duration CHECK_PERIOD = Duration.ofSeconds(1);

  /// A response that is no stream stays as it is.
  static ApiResponse of(ApiResponse response, NodeControl node, ManagerAccess manager) {
    return response.withBody(
        switch (response.body()) {
          case Body.Text text -> text;
          case Body.Lines(var lines) -> new Body.Lines(new ManagerStream(lines, node, manager));
          case Body.Bytes(var lines, var type, var bytes) ->
              new Body.Bytes(new ManagerStream(lines, node, manager), type, bytes);
        });
  }

  @Override
  public Optional<List<String>> next(Duration atMost) throws InterruptedException {
    for (var left = atMost; ; left = left.minus(CHECK_PERIOD)) {
      boolean isLast = left.compareTo(CHECK_PERIOD) <= 0;
      var lines = source.next(isLast ? left : CHECK_PERIOD);
      boolean isIdle = lines.filter(List::isEmpty).isPresent();
      if (isIdle && !node.manager().equals(Optional.of(manager))) {
        return Optional.empty();
      }
      if (!isIdle || isLast) {
        return lines;
      }
    }
  }

  @Override
  public void close() {
    source.close();
  }
}
