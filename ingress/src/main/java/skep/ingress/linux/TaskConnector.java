package skep.ingress.linux;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import skep.ingress.ConnectRetries;
import skep.ingress.ServedPort;
import skep.ingress.ServedTrial.TrialDraw;
import skep.ingress.Target;

/// Gets a connection to a task for one {@link Exchange}: an idle or shared one, or a new one, from
/// one task after the other. If none accepts during a planned gap, the request waits among the
/// {@link HeldClients}. Loop thread only.
final class TaskConnector implements Attempt.Dialing, HeldClients.HeldClient {
  private final Exchange exchange;
  private final ServerConnection client;
  private final HttpLoop http;
  private final EpollLoop loop;
  private final ServedPort tasks;
  private final boolean isHttp2;
  private final @Nullable TrialDraw draw;

  private String stickyTo;
  private boolean isFreshWanted;
  private ConnectRetries retries;
  private HeldClients.@Nullable Place place;

  /// @param stickyTo id of the task that the client's cookie names; empty: none
  /// @param draw null unless two versions serve
  TaskConnector(
      Exchange exchange,
      ServerConnection client,
      ServedPort tasks,
      boolean isHttp2,
      String stickyTo,
      @Nullable TrialDraw draw) {
    this.draw = draw;
    this.exchange = exchange;
    this.client = client;
    this.http = client.http;
    this.loop = client.loop;
    this.tasks = tasks;
    this.isHttp2 = isHttp2;
    this.stickyTo = stickyTo;
    this.retries = new ConnectRetries(tasks.rotation());
  }

  /// Whether the client's cookie names this task already.
  boolean isStickyTo(Target target) {
    return stickyTo.equals(target.taskId());
  }

  int heldBytes() {
    return stickyTo.length();
  }

  /// Ends in {@link Exchange#sendRequest} or {@link Exchange#fail}, now or later.
  void connect() {
    var ejected = tasks.rotation().dueProbe(loop.nowNanos());
    if (ejected.isPresent()) {
      loop.dialer().probe(ejected.get(), tasks);
    }
    tryNext();
  }

  /// The same after a task has closed without a response. Other idle connections may be as stale.
  void reconnect() {
    stickyTo = "";
    countFailure();
    reconnectToSame();
  }

  /// The same, but a client with a cookie stays with its task.
  void reconnectToSame() {
    isFreshWanted = true;
    retry();
  }

  @Override
  public void retry() {
    retries = new ConnectRetries(tasks.rotation());
    tryNextAndResume();
  }

  boolean isHeld() {
    return place != null;
  }

  /// The request has a task, or is over.
  void stopWaiting() {
    if (place != null) {
      place.free();
      place = null;
    }
  }

  /// A client that has closed only its output cannot be told from one that has given up. Such a
  /// client may send its request again, so the task must not get this one later.
  @Override
  public boolean isStillWanted() {
    return !client.isEndNear() && exchange.isRouteUnchanged();
  }

  @Override
  public void giveUp() {
    if (client.isEndNear()) {
      exchange.abandon();
    } else {
      exchange.fail(503, "no task became ready for this request");
    }
    client.resumeLater();
  }

  private void holdOrFail(int status, String reason) {
    if (place != null) {
      place.waitAgain();
      return;
    }
    place = loop.held().hold(this, tasks).orElse(null);
    if (place == null) {
      exchange.fail(status, reason);
    }
  }

  private void tryNext() {
    if (exchange.isClosed()) {
      return;
    }
    var rotation = tasks.rotation();
    while (retries.take()) {
      var next = draw != null && draw.task().isPresent() ? draw.task() : rotation.next(stickyTo);
      if (next.isEmpty()) {
        holdOrFail(503, "no task is running");
        return;
      }
      var target = next.get();
      Optional<HttpTask> kept = isFreshWanted ? Optional.empty() : kept(target);
      if (kept.isPresent()) {
        exchange.sendRequest(kept.get());
        return;
      }
      if (loop.budget().isShort()) {
        // A request on an open connection needs a file too. No eviction runs within a step.
        loop.again(loop.memory()::evictPaused);
      }
      if (!loop.budget().take(1)) {
        exchange.fail(503, "this node has too many connections");
        return;
      }
      switch (loop.dialer().dial(target, tasks, client.stream.fd(), this)) {
        case WAITING -> {
          return;
        }
        case UNREACHABLE -> {
          loop.budget().give(1);
          rotation.failed(target, loop.nowNanos());
          countFailure();
        }
        case FAILED_HERE -> loop.budget().give(1);
      }
    }
    if (retries.nextRound(loop.nowNanos())) {
      loop.schedule(ConnectRetries.PAUSE.toNanos(), this::tryNextAndResume);
    } else {
      holdOrFail(502, "no task accepts connections");
    }
  }

  private void countFailure() {
    if (draw != null) {
      draw.failed();
    }
  }

  private void tryNextAndResume() {
    tryNext();
    client.resumeLater();
  }

  private Optional<HttpTask> kept(Target target) {
    return isHttp2 ? http.takeShared(target) : http.take(target, exchange.isRepeatable());
  }

  @Override
  public void connected(Target target, int fd, long ticket, int events) {
    if (exchange.isClosed()) {
      new HttpTask(http, target, fd, ticket).release(false);
      return;
    }
    tasks.rotation().answered(target);
    if (isHttp2) {
      var shared = http.share(target, fd, ticket);
      exchange.sendRequest(shared.begin());
      shared.ready(events);
      client.resume();
      return;
    }
    var connection = new HttpTask(http, target, fd, ticket);
    exchange.sendRequest(connection);
    if ((events & ~Libc.EPOLLOUT) == 0) {
      client.resume();
    } else if (!connection.isClosed()) {
      connection.ready(events);
    }
  }

  @Override
  public void failed(Target target, boolean isTimeout) {
    loop.budget().give(1);
    if (exchange.isClosed()) {
      return;
    }
    stickyTo = "";
    countFailure();
    if (retries.failed(target, isTimeout, loop.nowNanos())) {
      loop.schedule(ConnectRetries.PAUSE.toNanos(), this::tryNextAndResume);
    } else {
      tryNextAndResume();
    }
  }
}
