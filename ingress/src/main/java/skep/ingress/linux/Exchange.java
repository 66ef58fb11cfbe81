package skep.ingress.linux;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.ingress.ServedRoute;
import skep.ingress.ServedTrial.TrialDraw;
import skep.ingress.ServedVersions;
import skep.ingress.Target;
import skep.ingress.http.BadMessage;
import skep.ingress.http.Compression;
import skep.ingress.http.ErrorPages;
import skep.ingress.http.FileRequest;
import skep.ingress.http.GzipWriter.GzipBody;
import skep.ingress.http.MessageBody;
import skep.ingress.http.OwnResponse;
import skep.ingress.http.RequestHead;
import skep.ingress.http.RequestOrigin;
import skep.ingress.http.Routing.Forward;
import skep.model.Fields;
import skep.model.RouteSpec;

/// One request on its way to a task, and the response on its way back. Loop thread only.
///
/// A request that got no byte of a response is sent to another task if that is safe: a GET or HEAD,
/// or one that no task has seen or processed. Nothing is buffered beyond what one read gives and a
/// {@link KeptBody}, so a slow reader slows its sender.
///
/// While two versions run, a response that lacks the requested file is paused while a {@link
/// SecondRequest} asks another version. If that version has the file, the client gets its response
/// instead.
final class Exchange {
  /// Read of a response at once, though its client may take less now.
  private static final int READ_MIN = 4 * 1024;

  /// How often a request may be sent again after a task closed without responding.
  private static final int REPEATS = 2;

  /// The same after a task has refused its stream. A busy task may retire several connections in a
  /// row.
  private static final int REFUSALS = 5;

  /// A compressed byte counts as this many copied bytes against a connection's turn.
  private static final int GZIP_COST = 32;

  private final ServerConnection client;
  private final HttpLoop http;
  private final EpollLoop loop;
  private final ServedRoute route;
  private final RouteSpec spec;
  private final boolean wasInMaintenance;
  private final TaskConnector connector;
  private final @Nullable TrialDraw draw;
  private final ExchangeOutcome outcome;
  private final @Nullable Compression compression;
  private final String cookie;
  private final MessageBody requestBody;
  private final MessageBody responseBody = new MessageBody();
  private final boolean isHeadRequest;
  private final boolean isGet;
  private final boolean isVersion11;
  private final boolean isRepeatable;
  private final boolean isUpgrade;

  /// Null unless the request may be sent to another version.
  private final @Nullable ServedVersions versions;

  private final FileRequest file;

  /// The task whose response was paused; null if no other version was asked.
  private @Nullable Target firstTask;

  /// The request to another version; null unless the first response is paused.
  private @Nullable SecondRequest second;

  private @Nullable HttpTask task;
  private @Nullable KeptBody keptBody;
  private @Nullable GzipBody gzip;
  private byte[] head = HttpEnd.NOTHING;

  /// Values of `Set-Cookie` from auth servers.
  private List<String> authCookies = List.of();

  private boolean isSent;
  private boolean isBodyRefused;
  private boolean isResponding;
  private boolean hasClientEnded;
  private boolean isTunnel;
  private boolean isPaused;
  private boolean isTaskKept;
  private boolean isAwaited;
  private boolean isClosed;
  private int repeatsLeft = REPEATS;
  private int refusalsLeft = REFUSALS;

  Exchange(
      ServerConnection client, Forward<ServedRoute> decision, RequestHead request, String address) {
    this.client = client;
    this.http = client.http;
    this.loop = client.loop;
    this.route = decision.route();
    this.spec = decision.spec();
    this.wasInMaintenance = route.isInMaintenance();
    this.requestBody = client.requestBody;
    this.isHeadRequest = request.isHead();
    this.isVersion11 = request.isVersion11();
    this.isRepeatable = request.isRepeatable();
    this.isUpgrade = request.isUpgrade();
    this.keptBody = spec.isTaskHttp2() ? new KeptBody() : null;
    this.isGet = request.method().equals("GET");
    this.compression = spec.isCompressed() ? Compression.of(request) : null;
    this.cookie = route.cookie();
    var stickyTo = cookie.isEmpty() ? "" : request.cookie(cookie);
    if (stickyTo.isEmpty() && !cookie.isEmpty()) {
      // Browsers may still have the cookie under the name that releases before 0.9.0 gave it.
      stickyTo = request.cookie(spec.cookie());
    }
    this.draw =
        route.trial().isActive()
            ? route.draw(route.trial().visitor(request, address, stickyTo))
            : null;
    this.versions = isRepeatable ? route.versions() : null;
    this.file = versions == null ? FileRequest.OTHER : FileRequest.of(request);
    this.outcome = new ExchangeOutcome(route, draw);
    this.connector =
        new TaskConnector(this, client, route.requests(), spec.isTaskHttp2(), stickyTo, draw);
  }

  /// @param request valid only during this call
  void start(RequestHead request, RequestOrigin origin) {
    route.requests().accepted();
    request.write(http.writer.clear(), spec, origin.address(), origin.isTls());
    head = http.writer.toBytes();
    if (AccessChecks.areNeeded(spec)) {
      AccessChecks.run(http, route, spec, request, origin, head, this::checked);
    } else {
      connector.connect();
    }
  }

  private void checked(AccessChecks.Verdict verdict) {
    if (isClosed) {
      return;
    }
    switch (verdict) {
      case AccessChecks.Allow allow -> {
        head = allow.head();
        authCookies = allow.cookies();
        connector.connect();
      }
      case AccessChecks.Deny deny -> client.respond(deny.response());
      case AccessChecks.Undecided undecided -> client.respond(failure(503, undecided.reason()));
    }
    client.resumeLater();
  }

  boolean isClosed() {
    return isClosed;
  }

  boolean isRepeatable() {
    return isRepeatable;
  }

  boolean isHeadRequest() {
    return isHeadRequest;
  }

  /// Whether the client has got the head of the task's response.
  boolean isResponding() {
    return isResponding;
  }

  /// Whether the task has switched to another protocol, such as WebSocket.
  boolean isTunnel() {
    return isTunnel;
  }

  /// Whether the response waits for the client to read, or to open its HTTP/2 window.
  boolean isPaused() {
    return isPaused;
  }

  /// Whether the route still has the options under which the request was admitted and rewritten,
  /// and no maintenance has begun since.
  boolean isRouteUnchanged() {
    return route.spec().equals(spec) && (wasInMaintenance || !route.isInMaintenance());
  }

  MemoryBudget.Kind kind() {
    if (connector.isHeld()) {
      return MemoryBudget.Kind.HELD;
    }
    if (isPaused) {
      return MemoryBudget.Kind.BLOCKED;
    }
    boolean isStream = isResponding && (!isAwaited || spec.isTaskHttp2());
    return isStream ? MemoryBudget.Kind.STREAM : MemoryBudget.Kind.EXCHANGE;
  }

  long heldBytes() {
    long cookieBytes = 0;
    for (int i = 0; i < authCookies.size(); i++) {
      cookieBytes += authCookies.get(i).length();
    }
    int bodyBytes = keptBody == null ? 0 : keptBody.heldBytes();
    return head.length + cookieBytes + bodyBytes + connector.heldBytes();
  }

  /// Updates the memory budget for the task's connection.
  void recount() {
    if (task != null) {
      task.recount();
    }
  }

  /// Resets the connections to client and task.
  void abort() {
    client.abort();
  }

  /// Called once, by the connection. Closes the connection to a task that is still in use.
  void close() {
    countAbandoned();
    outcome.ended();
    isClosed = true;
    head = HttpEnd.NOTHING;
    connector.stopWaiting();
    if (second != null) {
      second.cancel();
    }
    leaveTask(false);
    route.requests().closed();
  }

  /// The client has left, or seems to. That counts once, and only if it was waiting for a task.
  private void countAbandoned() {
    // A stream or an upload may rightly get no response for a long time.
    boolean isStream = isUpgrade || spec.isTaskHttp2() || !requestBody.isComplete();
    if (task != null && !isResponding && !isStream && firstTask == null) {
      outcome.abandoned(client.logged.nanos());
    }
  }

  /// No task responds to the request. Status 503 is the proxy's own, and says nothing of a version.
  void fail(int status, String reason) {
    outcome.failed(status != 503, false);
    client.respond(failure(status, reason).withCookies(authCookies));
  }

  /// The client has ended its input while the request was held. That is no failure of the service,
  /// so it is not counted.
  void abandon() {
    var reason = "the client closed its side of the connection before a task was ready";
    client.respondToDeparted(failure(503, reason).withCookies(authCookies));
  }

  private OwnResponse failure(int status, String reason) {
    return route.pages().failure(status, reason, ErrorPages.isBrowser(head));
  }

  void sendRequest(HttpTask to) {
    connector.stopWaiting();
    task = to;
    isSent = false;
    isBodyRefused = false;
    if (draw != null) {
      draw.sentTo(to.target());
    }
    attach(to);
    to.target().accepted();
    isAwaited = true;
    to.target().await(1);
    // A request that cannot be repeated needs to know at once whether the task has got it.
    if (isRepeatable && to.mayDelay(head.length)) {
      to.sendAtEndOfTurn(head);
    } else if (!to.send(head, 0, head.length)) {
      taskBroke();
      return;
    }
    isSent = true;
    route.requests().carriedIn(to.target(), head.length);
    if (keptBody != null) {
      var again = keptBody.bytes();
      sentBody(to, to.send(again, 0, again.length), again.length);
    }
  }

  /// Sends the request, as the guards have admitted it, for a {@link SecondRequest}. Returns false
  /// if the connection is broken.
  boolean sendAgain(HttpTask to) {
    attach(to);
    return to.send(head, 0, head.length);
  }

  private void attach(HttpTask to) {
    to.serve(this);
    if (to.stream instanceof Http2ByteStream stream && !client.stream.isSocket()) {
      stream.wantTrailers();
    }
  }

  /// The task's connection can be read or written.
  void taskReady(HttpTask from) {
    if (second != null || isBodyRefused || from.flush()) {
      client.resume();
    } else {
      notSent(from);
    }
  }

  /// The task's connection is broken, but what it sent before is still there to be read.
  void readRest() {
    client.resume();
  }

  /// The task has closed, or reset, its connection before the end of its response.
  void taskBroke() {
    boolean isStopped = task != null && task.target().isLeaving();
    if (isResponding) {
      // A task may give up on a client that has left, or reset an upload that it has refused.
      if (!responseBody.isComplete()
          && !client.isEndNear()
          && !(isBodyRefused && responseBody.isUntilClose())) {
        outcome.failed(true, isStopped);
      }
      client.abort();
      return;
    }
    boolean isRefused = task != null && task.isUnprocessed();
    leaveTask(false);
    if (isRefused && keptBody != null && keptBody.isWhole() && refusalsLeft-- > 0) {
      connector.reconnectToSame();
    } else if ((isRepeatable || !isSent) && repeatsLeft-- > 0) {
      connector.reconnect();
    } else {
      outcome.failed(true, isStopped);
      fail(502, "the task closed the connection without a response");
      client.resumeLater();
    }
  }

  /// The task takes no more of the request. It may have responded before, to refuse an upload.
  private void notSent(HttpTask to) {
    if (to.stream.isSocket()) {
      isBodyRefused = true;
      to.expectMore();
      client.resumeLater();
    } else {
      taskBroke();
    }
  }

  /// Moves data in both directions.
  ///
  /// @return how much it has done; 0: it has to wait
  int step() throws BadMessage {
    var by = task;
    if (by == null) {
      return 0;
    }
    if (client.isEndNear() && !hasClientEnded) {
      // The exchange goes on, because it may be a half-close. But that follows its request at once.
      hasClientEnded = true;
      countAbandoned();
    }
    int moved = sendRequestBody(by);
    return task != by
        ? moved
        : moved + (isResponding ? sendResponseBody(by) : readResponseHead(by));
  }

  private int sendRequestBody(HttpTask by) throws BadMessage {
    if (requestBody.isComplete() || isBodyRefused || !by.isDrained()) {
      return 0;
    }
    if (client.unused() > 0) {
      int taken =
          requestBody.isChunked()
              ? requestBody.take(client.in, client.inFrom, client.inTo)
              : requestBody.take(client.unused());
      if (keptBody != null) {
        keptBody.add(client.in, client.inFrom, taken);
      }
      boolean isAccepted = by.send(client.in, client.inFrom, client.inFrom + taken);
      client.used(taken);
      return sentBody(by, isAccepted, taken);
    }
    int bytes = client.receive(loop.memory().readSize());
    if (bytes < 0) {
      client.abort();
      return 0;
    }
    if (bytes == 0) {
      return client.isEnded() ? clientEnded(by) : waitForClient();
    }
    client.cancelTimeout();
    int taken = takeBuffer(requestBody, bytes);
    if (taken < bytes) {
      loop.bytes().get(taken, http.scratch, 0, bytes - taken);
      client.keep(http.scratch, 0, bytes - taken);
    }
    if (keptBody != null) {
      loop.bytes().get(0, http.scratch, 0, taken);
      keptBody.add(http.scratch, 0, taken);
    }
    return sentBody(by, by.sendBuffer(taken), taken);
  }

  /// How many of the first `bytes` in the loop's buffer belong to `body`.
  private int takeBuffer(MessageBody body, int bytes) throws BadMessage {
    if (!body.isChunked()) {
      return body.take(bytes);
    }
    loop.bytes().get(0, http.scratch, 0, bytes);
    return body.take(http.scratch, 0, bytes);
  }

  private int sentBody(HttpTask by, boolean isAccepted, int bytes) {
    if (!isAccepted) {
      notSent(by);
      return 0;
    }
    route.requests().carriedIn(by.target(), bytes);
    return bytes;
  }

  /// The client ended its data in the middle of a body, or of another protocol.
  private int clientEnded(HttpTask by) {
    if (!requestBody.isUntilClose()) {
      client.abort();
      return 0;
    }
    requestBody.begin(0, false);
    by.stream.shutdownOutput();
    return 0;
  }

  private int waitForClient() {
    // Both sides of a WebSocket or a gRPC stream may be silent for hours.
    if (!requestBody.isUntilClose() && !spec.isTaskHttp2()) {
      client.startSilenceTimeout();
    }
    return 0;
  }

  private int readSize(int room) {
    return Math.clamp(room, READ_MIN, loop.memory().readSize());
  }

  private int readResponseHead(HttpTask by) {
    if (!client.isDrained()) {
      return 0;
    }
    if (second != null) {
      return awaitSecond(second, by);
    }
    int bytes = by.receive(readSize(client.stream.room()));
    if (bytes < 0 || (bytes == 0 && by.isEnded())) {
      taskBroke();
      return 0;
    }
    return bytes == 0 ? 0 : parseResponseHead(by, bytes);
  }

  /// Parses the unused bytes of `by`, followed by the first `bytes` in the loop's buffer.
  private int parseResponseHead(HttpTask by, int bytes) {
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
      while (!isResponding && !isClosed && length > 0 && begin < end) {
        length = http.response.read(from, begin, begin, end, isHeadRequest);
        if (length > 0 && versions != null && pauseIfMissing(versions, by)) {
          break;
        }
        if (length > 0) {
          begin += length;
          begin += sendResponseHead(by, from, begin, end);
        }
      }
    } catch (BadMessage bad) {
      fail(502, "the task does not speak HTTP: " + bad.getMessage());
      return 1;
    }
    by.used(by.unused());
    if (isResponding) {
      isTaskKept &= begin == end;
    } else {
      by.keep(from, begin, end);
    }
    return gzip == null ? bytes : bytes * GZIP_COST;
  }

  /// Starts a second request if the response head that was just read says that the file is missing.
  /// Returns whether a second request was started.
  private boolean pauseIfMissing(ServedVersions running, HttpTask by) {
    if (firstTask != null || !file.isMissingIn(http.response)) {
      return false;
    }
    var other = running.otherThan(by.target());
    if (other.isEmpty()) {
      return false;
    }
    firstTask = by.target();
    outcome.began(http.response.status(), client.logged.nanos(), true);
    second = new SecondRequest(this, client, other.get(), file, spec.isTaskHttp2());
    second.start(route.requests());
    return true;
  }

  /// Continues with the better of the two responses once the second request has ended.
  private int awaitSecond(SecondRequest asked, HttpTask first) {
    int bytes = asked.step();
    if (asked.isPending()) {
      return bytes;
    }
    second = null;
    var better = asked.result();
    if (better != null) {
      outcome.replaced();
      leaveTask(false);
      task = better;
      isAwaited = true;
    }
    return 1 + parseResponseHead(better == null ? first : better, 0);
  }

  /// Sends the head that was just read, with what follows of the body.
  ///
  /// @return bytes of the body that were sent
  private int sendResponseHead(HttpTask by, byte[] from, int begin, int end) throws BadMessage {
    var response = http.response;
    var writer = http.writer.clear();
    if (response.isInformational()) {
      if (isVersion11) {
        response.write(writer, false, Fields.map(null), List.of());
        client.sendOrAbort(writer);
      }
      return 0;
    }
    boolean isSwitch = response.status() == 101;
    if (isSwitch && !isUpgrade) {
      throw new BadMessage(502, "101 without an Upgrade request");
    }
    isResponding = true;
    isTunnel = isSwitch;
    keptBody = null;
    head = HttpEnd.NOTHING;
    var chosen = firstTask == null ? by.target() : firstTask;
    boolean isSecond = !chosen.equals(by.target());
    isTaskKept = response.isKeptAlive() && !isSecond;
    if (!by.stream.isSocket() && !client.stream.isSocket()) {
      response.keepLength();
    }
    client.logged.answered(response.status(), by.target().taskId());
    if (isSwitch) {
      requestBody.begin(MessageBody.UNTIL_CLOSE, false);
    }
    responseBody.begin(isSwitch ? MessageBody.UNTIL_CLOSE : response.length(), !isSwitch);
    if (responseBody.isUntilClose() || !requestBody.isComplete()) {
      client.leave();
    }
    // These clients connect again by themselves. A browser's EventSource sends only GET.
    if (isSwitch || (isGet && response.isEventStream())) {
      awaitNoMore(by);
    }
    outcome.began(response.status(), client.logged.nanos(), isAwaited);
    var cookies = authCookies;
    if (!cookie.isEmpty() && !connector.isStickyTo(chosen)) {
      cookies = new ArrayList<>(cookies);
      cookies.add(spec.withCookie(cookie).cookieFor(chosen.taskId()));
    }
    var headers = spec.responseHeaders();
    if (draw != null) {
      cookies = Stream.concat(cookies.stream(), draw.cookie().stream()).toList();
    }
    if ((draw != null && draw.isPrivate())
        || (isSecond && versions != null && versions.isPrivate(by.target()))) {
      headers = response.privately(headers);
    }
    if (compression != null) {
      headers = compression.headers(response, headers, this::startGzip);
    }
    if (!(client.stream instanceof Http2ByteStream)) {
      response.write(writer, client.isLast(), headers, cookies);
    }
    // A malformed body still gets 502, because nothing was sent yet.
    int body = writeBody(from, begin, end);
    if (client.stream instanceof Http2ByteStream stream) {
      countOut(by, stream.respond(response, headers, cookies));
    }
    if (responseBody.isComplete() && client.mayDelay(writer.length())) {
      client.sendAtEndOfTurn(writer.toBytes());
    } else {
      client.sendOrAbort(writer);
    }
    countOut(by, writer.length());
    return body;
  }

  private boolean startGzip() {
    gzip = http.compress();
    return gzip != null;
  }

  /// Adds the bytes that belong to the response's body to the loop's writer, and returns their
  /// number.
  private int writeBody(byte[] from, int begin, int end) throws BadMessage {
    if (gzip != null) {
      return gzip.write(responseBody, from, begin, end, http.writer);
    }
    int taken =
        responseBody.isChunked()
            ? responseBody.take(from, begin, end)
            : responseBody.take(end - begin);
    http.writer.bytes(from, begin, begin + taken);
    return taken;
  }

  private int sendResponseBody(HttpTask by) {
    if (responseBody.isComplete()) {
      boolean isAllSent = requestBody.isComplete() && !isBodyRefused && by.isDrained();
      leaveTask(isTaskKept && isAllSent && !by.isEnded());
      client.responseComplete();
      return 1;
    }
    int room = client.isDrained() ? client.stream.room() : 0;
    isPaused = room == 0;
    if (isPaused) {
      return 0;
    }
    int bytes = by.receive(readSize(room));
    // After a failed write, a reset looks like a proper end.
    boolean mayEnd = responseBody.isUntilClose() && !isBodyRefused;
    if (bytes < 0 || (bytes == 0 && by.isEnded() && !mayEnd)) {
      taskBroke();
      return 0;
    }
    if (bytes == 0 && by.isEnded()) {
      responseBody.begin(0, false);
    } else if (bytes == 0) {
      return 0;
    }
    try {
      return Math.max(1, gzip == null ? sendPlain(by, bytes) : sendCompressed(by, bytes));
    } catch (BadMessage _) {
      taskBroke();
      return 0;
    }
  }

  private int sendCompressed(HttpTask by, int bytes) throws BadMessage {
    var writer = http.writer.clear();
    loop.bytes().get(0, http.scratch, 0, bytes);
    isTaskKept &= writeBody(http.scratch, 0, bytes) == bytes;
    countOut(by, writer.length());
    client.sendOrAbort(writer);
    return bytes * GZIP_COST;
  }

  private int sendPlain(HttpTask by, int bytes) throws BadMessage {
    int taken = takeBuffer(responseBody, bytes);
    // Data behind the response belongs to no request.
    isTaskKept &= taken == bytes;
    if (!client.sendBuffer(taken)) {
      client.abort();
      return 0;
    }
    countOut(by, taken);
    return bytes;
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
      left.recount();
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

  private void countOut(HttpTask by, int bytes) {
    client.logged.sent(bytes);
    route.requests().carriedOut(by.target(), bytes);
  }
}
