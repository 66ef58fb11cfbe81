package skep.cluster.api.http;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.LIMIT;
import static skep.base.testing.Await.LIMIT_SECONDS;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.SampleSwarm;
import skep.cluster.node.address.HostPort;
import skep.cluster.session.AgentMessage;
import skep.core.requests.ControlException;

/// A node that listens on nothing is asked and responds, over real TLS.
class ReverseCallsTest {
  private static final ApiRequest QUESTION = SampleSwarm.request("GET", "/local/x", "");

  private NodePair pair;
  private ReverseCallClient worker;

  @BeforeEach
  void serve() throws Exception {
    pair = new NodePair();
    worker = new ReverseCallClient(pair.workerTls("w1")::forManagers, LIMIT, LIMIT);
  }

  @AfterEach
  void stop() {
    worker.close();
    pair.close();
  }

  private AgentMessage.Call asked() throws InterruptedException {
    return Optional.ofNullable(pair.asked.poll(LIMIT_SECONDS, SECONDS)).orElseThrow();
  }

  @Test
  void a_short_response_arrives_as_it_was_given() throws Exception {
    var response = pair.reverseCalls.call("w1", QUESTION, LIMIT);
    var call = asked();

    worker.answer(pair.address(), call.id(), ApiResponse.error(404, "no such thing"));

    assertThat(call.path()).isEqualTo("/local/x");
    assertThat(response.get(LIMIT_SECONDS, SECONDS).status()).isEqualTo(404);
    assertThat(response.get(LIMIT_SECONDS, SECONDS).text()).contains("no such thing");
  }

  @Test
  void a_stream_arrives_as_it_comes_and_does_not_hold_up_other_responses() throws Exception {
    var silent = new Lines();
    var stream = pair.reverseCalls.call("w1", QUESTION, LIMIT);
    worker.answer(pair.address(), asked().id(), ApiResponse.lines(silent));
    var lines = lines(stream);
    for (int i = 0; i < 3; i++) {
      var response = pair.reverseCalls.call("w1", QUESTION, LIMIT);
      worker.answer(pair.address(), asked().id(), ApiResponse.rawJson(200, "{}"));
      assertThat(response.get(LIMIT_SECONDS, SECONDS).status()).isEqualTo(200);
    }

    silent.put("one");
    assertThat(next(lines)).isEqualTo("one");
    silent.put("two");
    assertThat(next(lines)).isEqualTo("two");
    silent.end();
    assertThat(rest(lines)).isEmpty();
  }

  @Test
  void a_reader_that_wants_no_more_ends_the_nodes_work() throws Exception {
    var source = new Lines();
    var stream = pair.reverseCalls.call("w1", QUESTION, LIMIT);
    worker.answer(pair.address(), asked().id(), ApiResponse.lines(source));
    var lines = lines(stream);
    source.put("one");
    assertThat(next(lines)).isEqualTo("one");

    lines.close();

    assertThat(source.closed.await(LIMIT_SECONDS, SECONDS)).isTrue();
  }

  @Test
  void a_new_session_does_not_use_the_connections_of_a_manager_that_lost_power() throws Exception {
    try (var link = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      var boots = new AtomicInteger();
      Thread.startVirtualThread(() -> relay(link, boots));
      for (int session = 0; session < 5; session++) {
        var response = pair.reverseCalls.call("w1", QUESTION, LIMIT);
        worker.reconnect();
        worker.answer("127.0.0.1:" + link.getLocalPort(), asked().id(), ApiResponse.empty(204));

        assertThat(response.get(LIMIT_SECONDS, SECONDS).status()).isEqualTo(204);
        Thread.sleep(20); // the connection returns to the pool
        boots.incrementAndGet();
      }
    }
  }

  /// A connection of an earlier boot seems open until the client writes to it.
  private void relay(ServerSocket link, AtomicInteger boots) {
    try {
      while (true) {
        var near = link.accept();
        var far = new Socket(link.getInetAddress(), HostPort.parse(pair.address(), 0).port());
        int boot = boots.get();
        Thread.startVirtualThread(() -> copy(far, near, () -> true));
        Thread.startVirtualThread(() -> copy(near, far, () -> boots.get() == boot));
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  private static void copy(Socket from, Socket to, BooleanSupplier isKnown) {
    try (from;
        to) {
      var in = from.getInputStream();
      var buffer = new byte[4096];
      for (int n = in.read(buffer); n >= 0 && isKnown.getAsBoolean(); n = in.read(buffer)) {
        to.getOutputStream().write(buffer, 0, n);
      }
    } catch (IOException closed) {
      // The other direction has ended.
    }
  }

  @Test
  void only_the_node_that_was_asked_may_answer() throws Exception {
    var response = pair.reverseCalls.call("w2", QUESTION, Duration.ofMillis(500));
    worker.answer(pair.address(), asked().id(), ApiResponse.rawJson(200, "{}"));

    assertThatThrownBy(() -> response.get(LIMIT_SECONDS, SECONDS))
        .hasCauseInstanceOf(ControlException.class)
        .hasMessageContaining("did not answer within 500 ms");
  }

  @Test
  void a_removed_node_may_not_answer() throws Exception {
    var response = pair.reverseCalls.call("w1", QUESTION, Duration.ofMillis(500));
    pair.removed.add("w1");
    worker.answer(pair.address(), asked().id(), ApiResponse.rawJson(200, "{}"));

    assertThatThrownBy(() -> response.get(LIMIT_SECONDS, SECONDS))
        .hasMessageContaining("did not answer");
  }

  private static LineSource lines(CompletableFuture<ApiResponse> stream) throws Exception {
    return switch (stream.get(LIMIT_SECONDS, SECONDS).body()) {
      case ApiResponse.Body.Lines(var lines) -> lines;
      case ApiResponse.Body.Text _, ApiResponse.Body.Bytes _ ->
          throw new AssertionError("no stream");
    };
  }

  private static String next(LineSource lines) throws InterruptedException {
    long deadline = System.nanoTime() + LIMIT.toNanos();
    while (deadline > System.nanoTime()) {
      var found = lines.next(Duration.ofSeconds(1)).orElseThrow();
      if (!found.isEmpty()) {
        return found.getFirst();
      }
    }
    throw new AssertionError("no line came");
  }

  private static List<String> rest(LineSource lines) throws InterruptedException {
    var all = new ArrayList<String>();
    for (var n = lines.next(LIMIT); n.isPresent(); n = lines.next(LIMIT)) {
      all.addAll(n.get());
    }
    return all;
  }

  /// Lines as the test gives them.
  private static final class Lines implements LineSource {
    private static final String END = "end";
    private final BlockingQueue<String> queue = new LinkedBlockingQueue<>();
    private final CountDownLatch closed = new CountDownLatch(1);

    void put(String line) {
      queue.add(line);
    }

    void end() {
      queue.add(END);
    }

    @Override
    public Optional<List<String>> next(Duration atMost) throws InterruptedException {
      // Shorter than asked, so that a test sees a reader that is gone soon.
      var line = queue.poll(Math.min(200, atMost.toMillis()), TimeUnit.MILLISECONDS);
      if (line == null) {
        return closed.getCount() == 0 ? Optional.empty() : Optional.of(List.of());
      }
      return line.equals(END) ? Optional.empty() : Optional.of(List.of(line));
    }

    @Override
    public void close() {
      closed.countDown();
    }
  }
}
