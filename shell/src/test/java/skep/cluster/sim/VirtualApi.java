package skep.cluster.sim;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ApiResponse.LineSource;
import skep.common.Api;
import skep.health.problems.Freshness;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;

/// A command's connection to a [VirtualSwarm]. It reads the progress of a rollout directly from the
/// leader, because time would skip ahead while a line is on its way through a socket.
record VirtualApi(Api socket, Supplier<VirtualNode> leader) implements Api {
  @Override
  public LineFeed stream(ApiPath path) {
    var feed = socket.stream(path);
    if (!path.toString().startsWith("/skep/progress")) {
      return feed;
    }
    // That request was sent so that the daemon checks it, and so that a test can see it.
    feed.close();
    var node = leader.get();
    var daemon = node.agent();
    var pending = node.api().handle(SimConnection.requestOf("GET", path, ""));
    // A daemon that is killed never responds, and here no closed socket tells the command.
    while (!pending.isDone()) {
      if (daemon.isEmpty() || !node.agent().equals(daemon)) {
        throw new ApiException(503, "the leader was killed", "NO_LEADER", "");
      }
      LockSupport.parkNanos(Duration.ofMillis(1).toNanos());
    }
    var response = pending.join();
    if (response.body() instanceof Body.Lines(var source)) {
      return new Progress(node, source);
    }
    throw ApiException.of(response.status(), response.text());
  }

  private static final class Progress implements LineFeed {
    private final VirtualNode leader;
    private final LineSource source;
    private final Queue<String> received = new ArrayDeque<>();
    private boolean hasEnded;

    Progress(VirtualNode leader, LineSource source) {
      this.leader = leader;
      this.source = source;
    }

    @Override
    public Optional<String> next(Duration atMost) throws InterruptedException {
      if (received.isEmpty() && !hasEnded) {
        var lines = source.next(atMost).filter(_ -> leader.agent().isPresent());
        lines.ifPresent(received::addAll);
        hasEnded = lines.isEmpty();
      }
      return Optional.ofNullable(received.poll());
    }

    @Override
    public Optional<String> ended() {
      return hasEnded ? Optional.of("the daemon ended the stream") : Optional.empty();
    }

    @Override
    public void close() {
      source.close();
    }
  }

  @Override
  public String get(ApiPath path) {
    return socket.get(path);
  }

  @Override
  public void prefetch(ApiPath... paths) {
    socket.prefetch(paths);
  }

  @Override
  public String post(ApiPath path, String json) {
    return socket.post(path, json);
  }

  @Override
  public String post(ApiPath path, String json, String requestId) {
    return socket.post(path, json, requestId);
  }

  @Override
  public String delete(ApiPath path) {
    return socket.delete(path);
  }

  @Override
  public String delete(ApiPath path, String requestId) {
    return socket.delete(path, requestId);
  }

  @Override
  public Optional<Freshness> staleness() {
    return socket.staleness();
  }

  @Override
  public long leaderResponses() {
    return socket.leaderResponses();
  }

  @Override
  public TransferStream transfer(TransferRequest request) {
    return socket.transfer(request);
  }

  @Override
  public boolean isLocal() {
    return socket.isLocal();
  }
}
