package skep.ingress.linux;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import skep.ingress.RequestLog.OpenRequest;
import skep.ingress.ServedRoute;
import skep.ingress.Target;
import skep.ingress.http.BadMessage;
import skep.ingress.http.HeadWriter;
import skep.ingress.http.MessageBody;
import skep.ingress.http.OwnAnswer;
import skep.ingress.http2.Http2Session;
import skep.ingress.password.Passwords;
import skep.model.Fields;
import skep.model.RouteSpec;

/// A client's HTTP connection: reads one request after the other, finds the route of each, and
/// moves bodies between the client and a task. Loop thread only.
///
/// A request that got no byte of an answer is sent to another task if that is safe: a GET or HEAD,
/// or one that no task has seen. Nothing is buffered beyond what one read gives, so a slow reader
/// slows its sender.
final class HttpClient extends HttpEnd implements Attempt.Dialing {
  private static final long HEAD_NANOS = 10_000_000_000L;
  private static final long SILENT_NANOS = 60_000_000_000L;
  private static final long KEPT_ALIVE_NANOS = 75_000_000_000L;

  /// For a client that is still sending when its answer is complete. Closing at once would reset
  /// the connection and take the answer from it.
  private static final long LAST_BYTES_NANOS = 2_000_000_000L;

  /// The only task refused; it may be back in a moment.
  private static final long RETRY_NANOS = 50_000_000;

  /// Bytes moved before other connections get their turn.
  private static final int TURN_BYTES = 1024 * 1024;

  /// Read of an answer at once, though its client may take less now.
  private static final int READ_MIN = 4 * 1024;

  /// How often a request may be sent again after a task closed without answering.
  private static final int REPEATS = 2;

  private enum State {
    /// Waits for a request, or for the rest of its head.
    HEAD,
    /// A request is with a task, or on its way.
    EXCHANGE,
    /// The last answer is being sent.
    LAST,
    /// The answer was sent, and the client may still be sending.
    LINGERING
  }

  private final String address;
  private final boolean isTls;
  private final OpenRequest logged;
  private final MessageBody requestBody = new MessageBody();
  private final MessageBody responseBody = new MessageBody();

  private State state = State.HEAD;
  private long deadlineNanos;
  private int seen;
  private boolean isWaitingAgain;

  // The current request.
  private @Nullable ServedRoute route;
  private @Nullable HttpTask task;
  private byte[] head = NOTHING;
  private String stickyTo = "";
  private boolean isHead;
  private boolean isVersion11;
  private boolean isLast;
  private boolean isRepeatable;
  private boolean isUpgrade;
  private boolean isSent;
  private boolean isBodyRefused;
  private boolean isAnswered;
  private boolean isTaskKept;
  private boolean isFreshWanted;
  private boolean isAwaited;
  private int attemptsLeft;
  private int repeatsLeft;

  private HttpClient(HttpLoop http, ClientStream stream, String address, boolean isTls) {
    super(http, stream);
    this.address = address;
    this.isTls = isTls;
    this.logged = http.routes().requests().of(address);
    counted = stream.isSocket() ? address : "";
  }

  /// @param stream counted in the budget with one descriptor
  static void begin(HttpLoop http, ClientStream stream, boolean isTls) {
    var loop = http.loop();
    var scratch = loop.dialer().scratchAddress();
    var address = loop.sys().peerAddress(stream.fd(), scratch) < 0 ? "" : scratch.host();
    if (!address.isEmpty() && !http.limit().admits(address)) {
      loop.sys().resetOnClose(stream.fd());
      stream.free();
      loop.sys().close(stream.fd());
      loop.budget().give(1);
      return;
    }
    var client = begin(http, stream, address, isTls);
    if (!client.isClosed() && !client.watch()) {
      client.abort();
    }
  }

  /// For a stream whose owner tells the client of changes.
  static HttpClient begin(HttpLoop http, ClientStream stream, String address, boolean isTls) {
    var client = new HttpClient(http, stream, address, isTls);
    client.deadlineNanos = http.loop().nowNanos() + HEAD_NANOS;
    http.add(client);
    // Usually the client sends first. Epoll reports whatever arrived in between.
    client.expectMore();
    client.goOn();
    return client;
  }

  @Override
  void look(long now) {
    if (deadlineNanos != 0 && now - deadlineNanos > 0) {
      if (state == State.HEAD && unused() > 0) {
        isLast = true;
        refuse(408, "the request did not arrive in time");
        goOn();
      } else {
        end(state == State.EXCHANGE);
      }
    }
  }

  @Override
  void leave() {
    isLast = true;
  }

  @Override
  public void cut() {
    end(state == State.EXCHANGE);
  }

  /// Nothing can be sent to the client any more.
  @Override
  void broken(boolean isReadToEnd) {
    end(state == State.EXCHANGE);
  }

  private void abort() {
    end(true);
  }

  private void end(boolean isReset) {
    if (!isClosed()) {
      logged.end(true);
      leaveTask(false);
      leaveRoute();
      release(isReset);
      http.remove(this);
    }
  }

  @Override
  void goOn() {
    if (!flush()) {
      abort();
      return;
    }
    try {
      int moved = 0;
      boolean isMoving = true;
      while (isMoving && !isClosed()) {
        if (moved > TURN_BYTES) {
          laterAgain();
          return;
        }
        int step =
            switch (state) {
              case HEAD -> readHead();
              case EXCHANGE -> exchange();
              case LAST -> finish();
              case LINGERING -> discard();
            };
        isMoving = step > 0;
        moved += step;
      }
    } catch (BadMessage bad) {
      if (state == State.EXCHANGE && isAnswered) {
        abort();
        return;
      }
      isLast = true;
      refuse(bad.status(), String.valueOf(bad.getMessage()));
      goOn();
    }
  }

  private void laterAgain() {
    if (!isWaitingAgain) {
      isWaitingAgain = true;
      loop.again(
          () -> {
            isWaitingAgain = false;
            if (!isClosed()) {
              goOn();
            }
          });
    }
  }

  // Each step returns how much it has done; 0: it has to wait.

  private int readHead() throws BadMessage {
    if (!isDrained()) {
      return 0;
    }
    skipEmptyLines();
    if (unused() == 0 || seen == unused()) {
      int bytes = receive(EpollLoop.BUFFER_BYTES);
      if (bytes < 0 || (bytes == 0 && isEnded())) {
        end(bytes < 0);
        return 0;
      }
      if (bytes == 0) {
        return 0;
      }
      if (unused() == 0) {
        deadlineNanos = loop.nowNanos() + HEAD_NANOS;
      }
      loop.bytes().get(0, http.scratch, 0, bytes);
      keep(http.scratch, 0, bytes);
      skipEmptyLines();
    }
    boolean isPossible = stream.isSocket() && in[inFrom] == 'P';
    int isHttp2 = isPossible ? Http2Session.isBegin(in, inFrom, inTo) : -1;
    if (isHttp2 > 0) {
      http.remove(this);
      Http2Client.takeOver(this, address, isTls);
      return 0;
    }
    isHead = false;
    int length = isHttp2 == 0 ? 0 : http.request.read(in, inFrom, inFrom + seen, inTo);
    if (length == 0) {
      seen = unused();
      return 1;
    }
    seen = 0;
    begin();
    used(length);
    return length;
  }

  /// Some clients send an empty line behind a body (RFC 9112, 2.2).
  private void skipEmptyLines() {
    while (seen == 0 && unused() >= 2 && in[inFrom] == '\r' && in[inFrom + 1] == '\n') {
      used(2);
    }
  }

  private void begin() throws BadMessage {
    var request = http.request;
    logged.begin(request.method(), request.host(), request.path());
    isHead = request.isHead();
    isVersion11 = request.isVersion11();
    isLast = !request.isKeptAlive() || !isVersion11 || http.isLeaving();
    requestBody.begin(request.length(), false);
    deadlineNanos = 0;
    var own = isTls ? Optional.<String>empty() : http.routes().ownAnswer(request.path());
    if (own.isPresent()) {
      answer(200, "", own.get());
      return;
    }
    var found = http.routes().find(request.host(), request.path(), isTls);
    if (found.isEmpty()) {
      refuse(404, "no route has this host name and path");
      return;
    }
    var served = found.get();
    var spec = served.spec();
    if (!spec.closed().isEmpty()) {
      refuse(503, "this route is closed; skep route ls says why");
    } else if (!spec.redirect().isEmpty()) {
      redirect(spec.redirect(), spec.wantsTls());
    } else if (spec.wantsTls() && !isTls && !spec.isPlainToo()) {
      redirect(request.host(), true);
    } else {
      if (spec.bodyMax() > 0) {
        requestBody.limit(spec.bodyMax());
      }
      pass(served, spec);
    }
  }

  private void pass(ServedRoute served, RouteSpec spec) {
    var request = http.request;
    http.writer.clear();
    request.write(http.writer, spec, address, isTls);
    head = http.writer.toBytes();
    stickyTo = spec.cookie().isEmpty() ? "" : request.cookie(spec.cookie());
    isRepeatable = request.isRepeatable();
    isUpgrade = request.isUpgrade();
    isAnswered = false;
    isFreshWanted = false;
    route = served;
    state = State.EXCHANGE;
    served.requests().accepted();
    var rotation = served.requests().rotation();
    var ejected = rotation.dueProbe(loop.nowNanos());
    if (ejected.isPresent()) {
      loop.dialer().probe(ejected.get(), served.requests());
    }
    attemptsLeft = rotation.attempts();
    repeatsLeft = REPEATS;
    if (spec.users().isEmpty()) {
      findTask();
    } else {
      http.routes()
          .passwords()
          .check(
              spec.users(),
              request.credentials(),
              result -> loop.execute(() -> identified(served, result)));
    }
  }

  private void identified(ServedRoute served, Passwords.Result result) {
    if (isClosed() || route != served) {
      return;
    }
    switch (result) {
      case RIGHT -> findTask();
      case WRONG ->
          answer(
              401, "WWW-Authenticate: Basic realm=\"skep\"\r\n", "401 user and password, please\n");
      case BUSY -> refuse(503, "too many passwords wait to be checked");
    }
    laterAgain();
  }

  private void findTask() {
    var served = route;
    if (isClosed() || served == null) {
      return;
    }
    var rotation = served.requests().rotation();
    while (attemptsLeft-- > 0) {
      var next = rotation.next(stickyTo);
      if (next.isEmpty()) {
        fail(503, "no task is running");
        return;
      }
      var target = next.get();
      Optional<HttpTask> kept = isFreshWanted ? Optional.empty() : kept(served, target);
      if (kept.isPresent()) {
        ask(kept.get());
        return;
      }
      if (!loop.budget().take(1)) {
        fail(503, "this node has too many connections");
        return;
      }
      switch (loop.dialer().dial(target, served.requests(), stream.fd(), this)) {
        case WAITING -> {
          return;
        }
        case UNREACHABLE -> {
          loop.budget().give(1);
          rotation.failed(target, loop.nowNanos());
        }
        case FAILED_HERE -> loop.budget().give(1);
      }
    }
    fail(502, "no task accepts connections");
  }

  private Optional<HttpTask> kept(ServedRoute served, Target target) {
    return served.spec().isTaskHttp2() ? http.takeShared(target) : http.take(target, isRepeatable);
  }

  @Override
  public void connected(Target target, int fd, long ticket, int events) {
    var served = route;
    if (isClosed() || served == null) {
      new HttpTask(http, target, fd, ticket).release(false);
      return;
    }
    served.requests().rotation().answered(target);
    if (served.spec().isTaskHttp2()) {
      var shared = http.share(target, fd, ticket);
      ask(shared.begin());
      shared.ready(events);
      goOn();
      return;
    }
    var connection = new HttpTask(http, target, fd, ticket);
    ask(connection);
    if ((events & ~Libc.EPOLLOUT) == 0) {
      goOn();
    } else if (!connection.isClosed()) {
      connection.ready(events);
    }
  }

  @Override
  public void failed(Target target) {
    loop.budget().give(1);
    var served = route;
    if (isClosed() || served == null) {
      return;
    }
    var rotation = served.requests().rotation();
    rotation.failed(target, loop.nowNanos());
    stickyTo = "";
    if (attemptsLeft > 0 && rotation.isAlone(target)) {
      loop.schedule(RETRY_NANOS, this::findTaskAndGoOn);
    } else {
      findTaskAndGoOn();
    }
  }

  private void findTaskAndGoOn() {
    findTask();
    laterAgain();
  }

  private void ask(HttpTask found) {
    task = found;
    isSent = false;
    isBodyRefused = false;
    found.serve(this);
    found.target().accepted();
    isAwaited = true;
    found.target().await(1);
    // A request that cannot be repeated needs to know at once whether the task has got it.
    if (isRepeatable && found.mayDelay(head.length)) {
      found.sendAtEndOfTurn(head);
    } else if (!found.send(head, 0, head.length)) {
      taskBroke();
      return;
    }
    isSent = true;
    countIn(found, head.length);
  }

  /// The task's connection can be read or written.
  void taskReady(HttpTask from) {
    if (isBodyRefused || from.flush()) {
      goOn();
    } else {
      notSent(from);
    }
  }

  /// The task takes no more of the request. It may have answered before, to refuse an upload.
  private void notSent(HttpTask to) {
    if (to.stream.isSocket()) {
      isBodyRefused = true;
      to.expectMore();
      laterAgain();
    } else {
      taskBroke();
    }
  }

  /// The task has closed, or reset, its connection before the end of its answer.
  void taskBroke() {
    if (isAnswered) {
      // Half an answer must not look like a whole one.
      abort();
      return;
    }
    leaveTask(false);
    if ((isRepeatable || !isSent) && repeatsLeft-- > 0 && route != null) {
      isFreshWanted = true;
      stickyTo = "";
      attemptsLeft = route.requests().rotation().attempts();
      findTaskAndGoOn();
    } else {
      fail(502, "the task closed the connection without an answer");
      laterAgain();
    }
  }

  private int exchange() throws BadMessage {
    var by = task;
    if (by == null) {
      return 0;
    }
    int moved = sendBody(by);
    return isClosed() || task != by
        ? moved
        : moved + (isAnswered ? passAnswer(by) : readAnswer(by));
  }

  private int sendBody(HttpTask by) throws BadMessage {
    if (requestBody.isComplete() || isBodyRefused || !by.isDrained()) {
      return 0;
    }
    if (unused() == 0) {
      int bytes = receive(EpollLoop.BUFFER_BYTES);
      if (bytes < 0) {
        abort();
        return 0;
      }
      if (bytes == 0) {
        return isEnded() ? clientEnded(by) : waiting(SILENT_NANOS);
      }
      deadlineNanos = 0;
      if (!requestBody.isChunked()) {
        int taken = requestBody.take(bytes);
        if (taken < bytes) {
          loop.bytes().get(taken, http.scratch, 0, bytes - taken);
          keep(http.scratch, 0, bytes - taken);
        }
        return sentBody(by, by.sendBuffer(taken), taken);
      }
      loop.bytes().get(0, http.scratch, 0, bytes);
      int taken = requestBody.take(http.scratch, 0, bytes);
      keep(http.scratch, taken, bytes);
      return sentBody(by, by.sendBuffer(taken), taken);
    }
    int taken =
        requestBody.isChunked() ? requestBody.take(in, inFrom, inTo) : requestBody.take(unused());
    boolean isAccepted = by.send(in, inFrom, inFrom + taken);
    used(taken);
    return sentBody(by, isAccepted, taken);
  }

  private int sentBody(HttpTask by, boolean isAccepted, int bytes) {
    if (!isAccepted) {
      notSent(by);
      return 0;
    }
    countIn(by, bytes);
    return bytes;
  }

  /// The client ended its data in the middle of a body, or of another protocol.
  private int clientEnded(HttpTask by) {
    if (!requestBody.isUntilClose()) {
      abort();
      return 0;
    }
    requestBody.begin(0, false);
    by.stream.shutdownOutput();
    return 0;
  }

  private int waiting(long nanos) {
    // Both sides of a gRPC stream may be silent for hours.
    boolean isPatient = route != null && route.spec().isTaskHttp2();
    if (deadlineNanos == 0 && !requestBody.isUntilClose() && !isPatient) {
      deadlineNanos = loop.nowNanos() + nanos;
    }
    return 0;
  }

  private int readAnswer(HttpTask by) throws BadMessage {
    if (!isDrained()) {
      return 0;
    }
    int bytes = by.receive(Math.max(stream.room(), READ_MIN));
    if (bytes < 0 || (bytes == 0 && by.isEnded())) {
      taskBroke();
      return 0;
    }
    if (bytes == 0) {
      return 0;
    }
    loop.bytes().get(0, http.scratch, 0, bytes);
    // Usually all of a head comes at once, and is read where it is.
    byte[] from = http.scratch;
    int begin = 0;
    int end = bytes;
    if (by.unused() > 0) {
      by.keep(http.scratch, 0, bytes);
      from = by.in;
      begin = by.inFrom;
      end = by.inTo;
    }
    try {
      int length = 1;
      while (!isAnswered && length > 0 && begin < end) {
        length = http.response.read(from, begin, begin, end, isHead);
        if (length > 0) {
          begin += length;
          begin += answerHead(by, from, begin, end);
        }
      }
    } catch (BadMessage bad) {
      fail(502, "the task does not speak HTTP: " + bad.getMessage());
      return 1;
    }
    by.used(by.unused());
    if (isAnswered) {
      isTaskKept &= begin == end;
    } else {
      by.keep(from, begin, end);
    }
    return bytes;
  }

  /// Sends the head that was just read, with what follows of the body.
  ///
  /// @return bytes of the body that were sent
  private int answerHead(HttpTask by, byte[] from, int begin, int end) throws BadMessage {
    var answer = http.response;
    var writer = http.writer.clear();
    var served = route;
    if (served == null) {
      return 0;
    }
    if (answer.isInformational()) {
      if (isVersion11) {
        answer.write(writer, false, Fields.map(null), "");
        sendWritten(writer);
      }
      return 0;
    }
    if (answer.status() == 101 && !isUpgrade) {
      throw new BadMessage(502, "a change of protocol that nobody asked for");
    }
    isAnswered = true;
    isTaskKept = answer.isKeptAlive();
    served.answered(answer.status(), logged.nanos());
    logged.answered(answer.status(), by.target().taskId());
    if (answer.status() == 101) {
      requestBody.begin(MessageBody.UNTIL_CLOSE, false);
      responseBody.begin(MessageBody.UNTIL_CLOSE, false);
      isLast = true;
    } else {
      responseBody.begin(answer.length(), true);
      isLast |= responseBody.isUntilClose() || !requestBody.isComplete();
    }
    if (answer.status() == 101 || answer.isEventStream()) {
      awaitNoMore(by);
    }
    var spec = served.spec();
    var cookie =
        spec.cookie().isEmpty() || stickyTo.equals(by.target().taskId())
            ? ""
            : spec.cookieFor(by.target().taskId());
    int body = takeAnswer(from, begin, end);
    if (stream instanceof Http2Exchange exchange) {
      countOut(by, exchange.answer(answer, spec.responseHeaders(), cookie));
    } else {
      answer.write(writer, isLast, spec.responseHeaders(), cookie);
    }
    writer.bytes(from, begin, begin + body);
    if (responseBody.isComplete() && mayDelay(writer.length())) {
      sendAtEndOfTurn(writer.toBytes());
    } else {
      sendWritten(writer);
    }
    countOut(by, writer.length());
    return body;
  }

  private int takeAnswer(byte[] from, int begin, int end) throws BadMessage {
    return responseBody.isChunked()
        ? responseBody.take(from, begin, end)
        : responseBody.take(end - begin);
  }

  private void sendWritten(HeadWriter writer) {
    if (!send(writer.buffer(), 0, writer.length())) {
      abort();
    }
  }

  private int passAnswer(HttpTask by) throws BadMessage {
    if (responseBody.isComplete()) {
      return answered(by);
    }
    int room = isDrained() ? stream.room() : 0;
    if (room == 0) {
      return waiting(SILENT_NANOS);
    }
    if (requestBody.isComplete()) {
      // Only the task is waited for, which may take its time.
      deadlineNanos = 0;
    }
    int bytes = by.receive(Math.max(room, READ_MIN));
    // After a failed write, a reset looks like a proper end.
    boolean mayEnd = responseBody.isUntilClose() && !isBodyRefused;
    if (bytes < 0 || (bytes == 0 && by.isEnded() && !mayEnd)) {
      abort();
      return 0;
    }
    if (bytes == 0 && by.isEnded()) {
      responseBody.begin(0, false);
      return 1;
    }
    if (bytes == 0) {
      return 0;
    }
    int taken;
    if (responseBody.isChunked()) {
      loop.bytes().get(0, http.scratch, 0, bytes);
      taken = responseBody.take(http.scratch, 0, bytes);
    } else {
      taken = responseBody.take(bytes);
    }
    // Data behind the answer belongs to no request.
    isTaskKept &= taken == bytes;
    if (!sendBuffer(taken)) {
      abort();
      return 0;
    }
    countOut(by, taken);
    return bytes;
  }

  /// The answer is complete.
  private int answered(HttpTask by) {
    logged.end(false);
    boolean isAllSent = requestBody.isComplete() && !isBodyRefused && by.isDrained();
    leaveTask(isTaskKept && isAllSent && !by.isEnded());
    leaveRoute();
    nextOrLast();
    return 1;
  }

  private void nextOrLast() {
    state = isLast ? State.LAST : State.HEAD;
    deadlineNanos = loop.nowNanos() + (isLast ? SILENT_NANOS : KEPT_ALIVE_NANOS);
  }

  private void leaveTask(boolean isReusable) {
    var left = task;
    if (left == null) {
      return;
    }
    task = null;
    left.target().closed();
    awaitNoMore(left);
    left.serve(null);
    if (isReusable) {
      http.rest(left);
    } else {
      left.release(false);
    }
  }

  /// The task may be stopped, whatever becomes of this request.
  private void awaitNoMore(HttpTask by) {
    if (isAwaited) {
      isAwaited = false;
      by.target().await(-1);
    }
  }

  private void leaveRoute() {
    if (route != null) {
      route.requests().closed();
      route = null;
    }
  }

  /// No task answers the request.
  private void fail(int status, String reason) {
    if (route != null) {
      route.requests().refused();
    }
    refuse(status, reason);
  }

  private void refuse(int status, String reason) {
    answer(status, status == 503 ? "Retry-After: 1\r\n" : "", status + " " + reason + "\n");
  }

  private void redirect(String host, boolean isToTls) {
    var ports = http.routes().ports();
    int port = isToTls ? ports.tls() : ports.plain();
    var place = port == (isToTls ? 443 : 80) ? host : host + ":" + port;
    var location = (isToTls ? "https://" : "http://") + place + http.request.target();
    answer(308, "Location: " + location + "\r\n", "");
  }

  /// Answers without a task.
  ///
  /// @param lines more header lines
  private void answer(int status, String lines, String text) {
    leaveTask(false);
    leaveRoute();
    isLast |= !requestBody.isComplete();
    var writer = http.writer.clear();
    OwnAnswer.writeHead(writer, status, lines, text.length(), isLast);
    writer.text(isHead ? "" : text);
    nextOrLast();
    logged.answered(status, "");
    logged.sent(writer.length());
    logged.end(false);
    sendWritten(writer);
  }

  private void countIn(HttpTask by, int bytes) {
    if (route != null) {
      route.requests().carriedIn(by.target(), bytes);
    }
  }

  private void countOut(HttpTask by, int bytes) {
    logged.sent(bytes);
    if (route != null) {
      route.requests().carriedOut(by.target(), bytes);
    }
  }

  private int finish() {
    if (!isDrained()) {
      return 0;
    }
    if (!stream.isPlain()) {
      stream.shutdownOutput();
    }
    boolean isMorePossible = stream.isSocket() && mayHaveMore();
    if (isEnded() || (requestBody.isComplete() && unused() == 0 && !isMorePossible)) {
      end(false);
      return 0;
    }
    if (stream.isPlain()) {
      stream.shutdownOutput();
    }
    state = State.LINGERING;
    deadlineNanos = loop.nowNanos() + LAST_BYTES_NANOS;
    return 1;
  }

  private int discard() {
    int bytes = receive(EpollLoop.BUFFER_BYTES);
    if (bytes < 0 || isEnded()) {
      end(false);
    }
    return Math.max(bytes, 0);
  }
}
