package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.Fields;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.engine.QueueFeed;

/// `POST /answers/{id}?status=N&stream=1`: a node's response to a request from its session. The
/// body is the response's. A stream continues until the node has no more lines, or until its reader
/// stops and the connection is closed.
final class ReverseCallHandler extends ResponseHandler {
  static final String PATH = "/answers/";
  private static final int LINES_WAITING_MAX = 1_000;

  private final ReverseCalls desk;
  private final Predicate<PeerIdentity> isMember;

  ReverseCallHandler(ReverseCalls desk, Predicate<PeerIdentity> isMember, Responder responder) {
    super(responder);
    this.desk = desk;
    this.isMember = isMember;
  }

  @Override
  boolean isMine(Request request) {
    return Request.getPathInContext(request).startsWith(PATH);
  }

  @Override
  ApiResponse answer(Request request) throws IOException {
    var id = Request.getPathInContext(request).substring(PATH.length());
    var peer = peer(request).filter(isMember).map(PeerIdentity::nodeId);
    if (peer.isEmpty()) {
      return ApiResponse.error(401, "the certificate of a node of this swarm is needed");
    }
    var query = Request.extractQueryParameters(request);
    boolean isTaken =
        "1".equals(query.getValue("stream"))
            ? stream(request, id, peer.get())
            : whole(request, id, peer.get(), status(query));
    return isTaken
        ? ApiResponse.empty(204)
        : ApiResponse.error(404, "no request waits for this answer");
  }

  private boolean whole(Request request, String id, String nodeId, int status) throws IOException {
    try (var body = BodyLimit.MEMBER.read(request)) {
      return desk.answered(id, nodeId, ApiResponse.rawJson(status, body.text()));
    }
  }

  private static int status(Fields query) {
    var given = Optional.ofNullable(query.getValue("status")).orElse("");
    return given.matches("[1-5]\\d\\d") ? Integer.parseInt(given) : 500;
  }

  /// Reads on the request's thread until the stream ends or nobody reads it.
  private boolean stream(Request request, String id, String nodeId) {
    var connection = request.getConnectionMetaData().getConnection().getEndPoint();
    var lines = new Arriving(connection);
    try {
      if (!desk.answered(id, nodeId, ApiResponse.lines(lines))) {
        return false;
      }
      var body = new InputStreamReader(Content.Source.asInputStream(request), UTF_8);
      var reader = new BufferedReader(body);
      for (var line = reader.readLine(); line != null; line = reader.readLine()) {
        if (!line.isBlank() && !lines.put(line)) {
          return true;
        }
      }
    } catch (IOException gone) {
      return true; // the node or the way to it, or the reader: the end of the stream either way
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      lines.end();
    }
    return true;
  }

  /// Lines between a connection and their reader. If the reader stops first, the connection is
  /// closed, which tells the node.
  private static final class Arriving implements LineSource {
    private final AtomicBoolean isOver = new AtomicBoolean();
    private final QueueFeed<String> queue;

    Arriving(EndPoint connection) {
      queue =
          new QueueFeed<>(
              LINES_WAITING_MAX,
              QueueFeed::weight,
              () -> {
                if (isOver.compareAndSet(false, true)) {
                  connection.close();
                }
              });
    }

    boolean put(String line) throws InterruptedException {
      return queue.put(line);
    }

    /// From here on, another component owns the connection.
    void end() {
      isOver.set(true);
      queue.end();
    }

    @Override
    public Optional<List<String>> next(Duration atMost) throws InterruptedException {
      return queue.next(atMost);
    }

    /// The reader has stopped.
    @Override
    public void close() {
      queue.close();
    }
  }
}
