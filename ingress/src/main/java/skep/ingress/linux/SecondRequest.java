package skep.ingress.linux;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import skep.ingress.ServedPort;
import skep.ingress.Target;
import skep.ingress.http.BadMessage;
import skep.ingress.http.FileRequest;
import skep.ingress.http.MessageBody;

/// Asks a task of another version for a file that the first task of an {@link Exchange} lacks. It
/// makes one attempt, and reads only until it has the head of the response. No failure is counted
/// or shown to the client, which then gets the first response. Loop thread only.
///
/// An idle HTTP/1.1 connection is never used, because the task may just be closing it.
final class SecondRequest implements Attempt.Dialing {
  /// The longest time from the start of the attempt to the head of the response. A busy task may
  /// need seconds, and a late 404 does less harm than a missing script.
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final int READ_BYTES = 4 * 1024;

  private final Exchange exchange;
  private final ServerConnection client;
  private final HttpLoop http;
  private final EpollLoop loop;
  private final Target target;
  private final FileRequest file;
  private final boolean isHttp2;

  private @Nullable HttpTask task;
  private boolean isPending = true;

  SecondRequest(
      Exchange exchange,
      ServerConnection client,
      Target target,
      FileRequest file,
      boolean isHttp2) {
    this.exchange = exchange;
    this.client = client;
    this.http = client.http;
    this.loop = client.loop;
    this.target = target;
    this.file = file;
    this.isHttp2 = isHttp2;
  }

  void start(ServedPort tasks) {
    target.accepted();
    target.await(1);
    loop.schedule(TIMEOUT.toNanos(), this::cancelAndResume);
    var shared = isHttp2 ? http.takeShared(target).orElse(null) : null;
    if (shared != null) {
      send(shared);
    } else if (!loop.budget().take(1)) {
      cancel();
    } else if (loop.dialer().dial(target, tasks, client.stream.fd(), this)
        != TaskDialer.Begun.WAITING) {
      failed(target, false);
    }
  }

  @Override
  public void connected(Target to, int fd, long ticket, int events) {
    if (!isPending) {
      new HttpTask(http, to, fd, ticket).release(false);
    } else if (isHttp2) {
      var shared = http.share(to, fd, ticket);
      send(shared.begin());
      shared.ready(events);
      client.resumeLater();
    } else {
      var connection = new HttpTask(http, to, fd, ticket);
      send(connection);
      connection.ready(events);
      client.resumeLater();
    }
  }

  @Override
  public void failed(Target to, boolean isTimeout) {
    loop.budget().give(1);
    cancelAndResume();
  }

  private void send(HttpTask to) {
    task = to;
    if (!exchange.sendAgain(to)) {
      cancel();
    }
  }

  /// Whether the exchange has to wait for the result.
  boolean isPending() {
    return isPending;
  }

  /// Reads from the task once, and returns the number of bytes.
  int step() {
    var from = task;
    if (from == null) {
      return 0;
    }
    int bytes = from.flush() ? from.receive(READ_BYTES) : -1;
    if (bytes < 0 || from.isEnded()) {
      cancel();
    } else if (bytes > 0) {
      loop.bytes().get(0, http.scratch, 0, bytes);
      from.keep(http.scratch, 0, bytes);
      try {
        readHead(from);
      } catch (BadMessage _) {
        cancel();
      }
    }
    return bytes;
  }

  private void readHead(HttpTask from) throws BadMessage {
    var response = http.response;
    while (isPending && from.unused() > 0) {
      int length =
          response.read(from.in, from.inFrom, from.inFrom, from.inTo, exchange.isHeadRequest());
      if (length == 0) {
        return;
      } else if (response.isInformational()) {
        from.used(length);
      } else if (file.isFoundIn(response)) {
        if (response.length() == MessageBody.CHUNKED) {
          // The exchange would turn a malformed first chunk into status 502.
          var body = new MessageBody();
          body.begin(MessageBody.CHUNKED, true);
          body.take(from.in, from.inFrom + length, from.inTo);
        }
        isPending = false;
      } else {
        cancel();
      }
    }
  }

  /// Returns the connection whose unused bytes begin with the better response; null if there is no
  /// such response. The caller takes over the request's counts in the {@link Target}.
  @Nullable HttpTask result() {
    return task;
  }

  private void cancelAndResume() {
    if (isPending) {
      cancel();
      client.resumeLater();
    }
  }

  /// Ends the request without a result, unless it has ended already.
  void cancel() {
    if (isPending) {
      isPending = false;
      target.closed();
      target.await(-1);
      if (task != null) {
        task.serve(null);
        task.release(false);
        task = null;
      }
    }
  }
}
