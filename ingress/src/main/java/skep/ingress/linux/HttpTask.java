package skep.ingress.linux;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import skep.ingress.Target;
import skep.ingress.linux.DeadTaskCheck.TaskConnection;

/// A connection to a task, which serves one request after the other. Loop thread only.
final class HttpTask extends HttpEnd {
  private final Target target;
  private @Nullable Exchange exchange;

  long idleSinceNanos;

  /// @param fd that the loop watches with `ticket`
  HttpTask(HttpLoop http, Target target, int fd, long ticket) {
    this(http, target, new ClientStream.Plain(http.loop().sys(), fd));
    watchedBy(ticket);
    loop.handOver(ticket, this);
  }

  HttpTask(HttpLoop http, Target target, ClientStream stream) {
    super(http, stream);
    this.target = target;
  }

  Target target() {
    return target;
  }

  /// Serves `next` from now on; null for no exchange.
  void serve(@Nullable Exchange next) {
    exchange = next;
  }

  /// Whether the task has refused the request's HTTP/2 stream without acting on it.
  boolean isUnprocessed() {
    return stream instanceof Http2ByteStream bytes && bytes.isUnprocessed();
  }

  /// Whether the task has closed the idle connection, which epoll may not have reported yet. A task
  /// sends nothing without a request, so data is the end, too.
  boolean hasEnded() {
    expectMore();
    return receive(1) != 0 || isEnded();
  }

  @Override
  void resume() {
    if (exchange != null) {
      exchange.taskReady(this);
    } else if (hasEnded()) {
      http.forget(this);
      release(false);
    }
  }

  @Override
  void broken(boolean isReadToEnd) {
    if (exchange == null) {
      resume();
    } else if (isReadToEnd) {
      exchange.taskBroke();
    } else {
      exchange.readRest();
    }
  }

  @Override
  MemoryBudget.Kind kind() {
    return exchange == null ? MemoryBudget.Kind.EXCHANGE : exchange.kind();
  }

  @Override
  void evict() {
    if (exchange != null) {
      exchange.abort();
    } else {
      http.forget(this);
      release(false);
    }
  }

  @Override
  public Optional<TaskConnection> toTask() {
    return Optional.of(new TaskConnection(target, stream.fd()));
  }

  @Override
  public void age() {
    TaskDialer.keepAlive(loop.sys(), stream.fd());
  }

  @Override
  public void cut() {
    release(true);
  }
}
