package skep.ingress.linux;

import java.util.Optional;
import skep.ingress.Target;
import skep.ingress.http2.Http2Stream;
import skep.ingress.linux.DeadTaskCheck.TaskConnection;

/// A connection to a task that speaks HTTP/2, shared by requests. For each it is an {@link
/// HttpTask}. Loop thread only.
final class Http2Task extends Http2Connection {
  private static final long IDLE_NANOS = 10_000_000_000L;

  private final Target target;

  /// @param fd that the loop watches with `ticket`; counted in the budget
  Http2Task(HttpLoop http, Target target, int fd, long ticket) {
    super(http, new ClientStream.Plain(http.loop().sys(), fd));
    this.target = target;
    watchedBy(ticket);
    loop.handOver(ticket, this);
  }

  /// Whether another request can begin.
  boolean isOpen() {
    return !isClosed() && !target.isLeaving() && session.isOpen();
  }

  HttpTask begin() {
    var stream = session.open();
    var bytes = new Http2ByteStream(this, stream);
    var task = new HttpTask(http, target, bytes);
    stream.listen(() -> bytes.tell(task));
    return task;
  }

  @Override
  void opened(Http2Stream stream) {
    throw new IllegalStateException("only clients begin streams");
  }

  @Override
  MemoryBudget.Kind kind() {
    return MemoryBudget.Kind.STREAM;
  }

  @Override
  long idleNanos() {
    return target.isLeaving() ? 0 : IDLE_NANOS;
  }

  @Override
  String peer() {
    return "task " + target.taskId();
  }

  @Override
  public Optional<TaskConnection> toTask() {
    return Optional.of(new TaskConnection(target, stream.fd()));
  }

  @Override
  public void age() {
    TaskDialer.keepAlive(loop.sys(), stream.fd());
  }

  /// A task that closes with unread requests resets the connection. Its GOAWAY before that says
  /// which ones it has not processed.
  @Override
  void broken(boolean isReadToEnd) {
    session.leave();
    readRest();
    super.broken(isReadToEnd);
  }

  @Override
  void end(boolean isReset) {
    http.forget(target, this);
    super.end(isReset);
  }
}
