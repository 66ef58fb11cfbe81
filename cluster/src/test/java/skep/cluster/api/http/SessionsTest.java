package skep.cluster.api.http;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.LIMIT_SECONDS;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.cluster.engine.Gate;
import skep.cluster.loop.EventLoop;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.SessionLink;
import skep.cluster.session.SessionLink.SessionHandler;
import skep.cluster.sim.SimLoop;
import skep.cluster.sim.SimScheduler;
import skep.cluster.transport.WebSocketConnector;
import skep.cluster.transport.WebSocketLink.LinkSettings;
import skep.cluster.transport.WebSocketSessions;

/// Sessions between a worker and a manager over real WebSockets with real TLS on loopback. The
/// test's thread runs the loops of both ends in virtual time, so a link counts only the silence
/// that a test lets pass.
class SessionsTest {
  private static final Duration PING_AFTER = LinkSettings.DEFAULT.pingAfter();
  private static final Duration DEAD_AFTER = LinkSettings.DEFAULT.deadAfter();
  private static final LinkSettings SETTINGS =
      new LinkSettings(Await.LIMIT, PING_AFTER, DEAD_AFTER, 100, 1 << 20);

  private final SimScheduler world = new SimScheduler(1);
  private final SimLoop serverLoop = world.process("n1");
  private final Ear server = new Ear();
  private final Ear client = new Ear();
  private NodePair pair;
  private WebSocketConnector connector;

  @BeforeEach
  void serve() throws Exception {
    pair = new NodePair(new WebSocketSessions(server.watching(serverLoop), server, SETTINGS));
    connector =
        new WebSocketConnector(pair.worker("w1"), client.watching(world.process("w1")), SETTINGS);
  }

  @AfterEach
  void stop() {
    connector.close();
    pair.close();
  }

  private SessionLink connect(String address) throws Exception {
    var link = connector.connect(address, client);
    runUntil("the attempt to connect ends", link::isDone);
    return link.get();
  }

  /// Runs the loops while no virtual time passes.
  private void runUntil(String what, BooleanSupplier condition) {
    Await.await(
        what,
        () -> {
          world.runFor(Duration.ZERO);
          return condition.getAsBoolean();
        });
  }

  @Test
  void both_ends_know_each_other_and_hear_in_order() throws Exception {
    var link = connect(pair.address());

    assertThat(link.peerNodeId()).isEqualTo("n1");
    assertThat(server.next()).isEqualTo("opened w1 at 127.0.0.1");
    for (int i = 1; i <= 50; i++) {
      link.send(new AgentMessage.Report(i, List.of()));
    }
    for (int i = 1; i <= 50; i++) {
      assertThat(server.next()).startsWith("Report[number=" + i + ",");
    }
    server.link().send(new AgentMessage.ReportTaken(50));
    assertThat(client.next()).isEqualTo("opened n1 at 127.0.0.1");
    assertThat(client.next()).isEqualTo("ReportTaken[number=50]");
  }

  @Test
  void both_ends_are_notified_once_when_one_closes() throws Exception {
    var link = connect(pair.address());
    assertThat(server.next()).startsWith("opened");
    assertThat(client.next()).startsWith("opened");

    link.send(new AgentMessage.Heartbeat(true));
    link.close();
    link.close();
    link.send(new AgentMessage.Heartbeat(true));

    assertThat(server.next()).isEqualTo("Heartbeat[engineUp=true]");
    assertThat(server.next()).isEqualTo("closed w1");
    assertThat(client.next()).isEqualTo("closed n1");
    connector.close();
    assertThat(client.isQuiet()).isTrue();
    assertThat(server.isQuiet()).isTrue();
  }

  @Test
  void a_silent_link_stays_open_while_pings_are_answered() throws Exception {
    connect(pair.address());
    assertThat(client.next()).startsWith("opened");
    assertThat(server.next()).startsWith("opened");

    while (world.nanoTime() < 2 * DEAD_AFTER.toNanos()) {
      world.runFor(PING_AFTER.dividedBy(2));
      runUntil("the pings are answered", () -> !client.awaitsPong() && !server.awaitsPong());
    }

    assertThat(server.isQuiet()).isTrue();
    assertThat(client.isQuiet()).isTrue();
  }

  @Test
  void a_way_that_swallows_everything_is_noticed_by_both_ends() throws Exception {
    try (var relay = new Relay(pair.port())) {
      connect(relay.address());
      assertThat(server.next()).startsWith("opened");
      assertThat(client.next()).startsWith("opened");

      relay.swallow();
      world.runFor(DEAD_AFTER.plus(PING_AFTER));

      assertThat(client.next()).isEqualTo("closed n1");
      assertThat(server.next()).isEqualTo("closed w1");
    }
  }

  @Test
  void an_owner_that_judges_silence_itself_keeps_its_link() throws Exception {
    try (var relay = new Relay(pair.port())) {
      connect(relay.address()).allowSilence(Duration.ofHours(1));
      assertThat(server.next()).startsWith("opened");
      assertThat(client.next()).startsWith("opened");

      relay.swallow();
      world.runFor(DEAD_AFTER.plus(PING_AFTER));

      assertThat(server.next()).isEqualTo("closed w1");
      assertThat(client.isQuiet()).isTrue();
    }
  }

  @Test
  void a_broken_connection_is_noticed_by_both_ends() throws Exception {
    try (var relay = new Relay(pair.port())) {
      connect(relay.address());
      assertThat(server.next()).startsWith("opened");
      assertThat(client.next()).startsWith("opened");

      relay.cut();

      assertThat(client.next()).isEqualTo("closed n1");
      assertThat(server.next()).isEqualTo("closed w1");
    }
  }

  @Test
  void a_peer_that_does_not_read_is_cut_off() throws Exception {
    var link = connect(pair.address());
    assertThat(server.next()).startsWith("opened");
    assertThat(client.next()).startsWith("opened");
    serverLoop.pause(Duration.ofHours(1));

    var big =
        new AgentMessage.NotLeader(Optional.empty(), Collections.nCopies(200, "x".repeat(1_000)));
    for (int i = 0; i < 120; i++) {
      link.send(big);
    }

    assertThat(client.next()).isEqualTo("closed n1");
  }

  /// The manager reads nothing behind a message that waits for its loop, not even a ping.
  @Test
  void a_manager_that_is_stuck_on_a_message_counts_as_silent() throws Exception {
    var link = connect(pair.address());
    assertThat(server.next()).startsWith("opened");
    assertThat(client.next()).startsWith("opened");
    serverLoop.pause(Duration.ofHours(1));
    link.send(new AgentMessage.Report(1, List.of()));

    world.runFor(DEAD_AFTER);
    assertThat(client.isQuiet()).isTrue();

    world.runFor(PING_AFTER);
    assertThat(client.next()).isEqualTo("closed n1");
  }

  @Test
  void nobody_listening_is_a_failure_and_not_a_session() {
    assertThatThrownBy(() -> connect("127.0.0.1:1")).isInstanceOf(ExecutionException.class);
    assertThat(client.isQuiet()).isTrue();
  }

  /// Records a handler's events.
  private final class Ear implements SessionHandler {
    private final BlockingQueue<String> queue = new ArrayBlockingQueue<>(1_000);
    private final CompletableFuture<SessionLink> link = new CompletableFuture<>();
    private volatile long lastFrameNanos;

    /// The handler sees no pings and pongs, but the link reads the loop's clock for each of them,
    /// on a thread of Jetty.
    EventLoop watching(EventLoop loop) {
      var testThread = Thread.currentThread();
      return Gate.before(
          EventLoop.class,
          loop,
          "nanoTime",
          _ -> {
            long now = loop.nanoTime();
            if (!Thread.currentThread().equals(testThread)) {
              lastFrameNanos = now;
            }
            return now;
          });
    }

    boolean awaitsPong() {
      return world.nanoTime() - lastFrameNanos >= PING_AFTER.toNanos();
    }

    @Override
    public void opened(SessionLink opened) {
      queue.add("opened " + opened.peerNodeId() + " at " + opened.peerAddress());
      link.complete(opened);
    }

    @Override
    public void received(SessionLink from, AgentMessage message) {
      queue.add(message.toString());
    }

    @Override
    public void closed(SessionLink closed) {
      queue.add("closed " + closed.peerNodeId());
    }

    SessionLink link() throws Exception {
      return link.get(LIMIT_SECONDS, SECONDS);
    }

    String next() {
      runUntil("the next event comes", () -> !queue.isEmpty());
      return queue.remove();
    }

    boolean isQuiet() {
      world.runFor(Duration.ZERO);
      return queue.isEmpty();
    }
  }

  /// Passes one connection on until told to swallow its bytes or to cut it.
  private static final class Relay implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    private final int target;
    private final CompletableFuture<Socket> near = new CompletableFuture<>();
    private final CompletableFuture<Socket> far = new CompletableFuture<>();
    private volatile boolean swallowing;

    Relay(int target) throws IOException {
      this.target = target;
      Thread.startVirtualThread(this::run);
    }

    String address() {
      return "127.0.0.1:" + listener.getLocalPort();
    }

    void swallow() {
      swallowing = true;
    }

    void cut() throws IOException {
      near.orTimeout(LIMIT_SECONDS, SECONDS).join().close();
      far.orTimeout(LIMIT_SECONDS, SECONDS).join().close();
    }

    private void run() {
      try {
        var from = listener.accept();
        var to = new Socket(InetAddress.getLoopbackAddress(), target);
        near.complete(from);
        far.complete(to);
        Thread.startVirtualThread(() -> copy(from, to));
        copy(to, from);
      } catch (IOException e) {
        near.completeExceptionally(e);
      }
    }

    private void copy(Socket from, Socket to) {
      var buffer = new byte[8192];
      try {
        for (int n = from.getInputStream().read(buffer);
            n >= 0;
            n = from.getInputStream().read(buffer)) {
          if (!swallowing) {
            to.getOutputStream().write(buffer, 0, n);
          }
        }
      } catch (IOException e) {
        // Cut, as the test wanted.
        swallowing = true;
      }
    }

    @Override
    public void close() throws IOException {
      cut();
      listener.close();
    }
  }
}
