package skep.bootstrap.relay;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;
import skep.client.UnreachableException;

@Timeout(60)
final class MultiplexerTest {
  private static final Duration LONG = Duration.ofSeconds(Await.LIMIT_SECONDS);

  private final List<Multiplexer> open = new ArrayList<>();

  /// The daemon's ends of the connections.
  private final BlockingQueue<DaemonDialer.Connection> accepted = new LinkedBlockingQueue<>();

  private record Ends(DaemonDialer.Connection near, DaemonDialer.Connection far) {
    static Ends create() throws IOException {
      var up = Pipe.open();
      var down = Pipe.open();
      return new Ends(end(down, up), end(up, down));
    }

    private static DaemonDialer.Connection end(Pipe from, Pipe to) {
      return new StreamConnection(
          Channels.newInputStream(from.source()),
          Channels.newOutputStream(to.sink()),
          () -> {
            from.source().close();
            to.sink().close();
          });
    }
  }

  @AfterEach
  void close() {
    open.forEach(Multiplexer::close);
  }

  private Multiplexer through(DaemonDialer target) throws IOException {
    var wire = Ends.create();
    open.add(Multiplexer.server(wire.far(), target));
    open.add(Multiplexer.client(wire.near()));
    return open.getLast();
  }

  private DaemonDialer.Connection daemon() throws IOException {
    var ends = Ends.create();
    accepted.add(ends.far());
    return ends.near();
  }

  private static CompletableFuture<Void> writing(DaemonDialer.Connection to, byte[] bytes) {
    return CompletableFuture.runAsync(
        () -> {
          try {
            to.out().write(bytes);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        task -> Thread.ofPlatform().daemon().start(task));
  }

  /// Two hops, as through a kept login.
  @Test
  void fifty_connections_carry_their_own_bytes_both_ways() throws Exception {
    var client = through(through(this::daemon));
    var random = new Random(1);
    var near = new ArrayList<DaemonDialer.Connection>();
    var far = new ArrayList<DaemonDialer.Connection>();
    var data = new ArrayList<byte[]>();
    for (int i = 0; i < 50; i++) {
      near.add(client.dial());
      far.add(accepted.take());
      data.add(new byte[i == 7 ? 5 * MuxConnection.WINDOW_BYTES : random.nextInt(200_000)]);
      random.nextBytes(data.getLast());
      var _ = writing(near.get(i), data.get(i));
      var _ = writing(far.get(i), data.get(i));
    }

    // The last ones are read while the large one is stuck.
    for (int i = 49; i >= 0; i--) {
      var sent = data.get(i);
      assertThat(Arrays.equals(far.get(i).in().readNBytes(sent.length), sent)).isTrue();
      assertThat(Arrays.equals(near.get(i).in().readNBytes(sent.length), sent)).isTrue();
    }
  }

  @Test
  void either_end_sees_the_other_close_after_its_data() throws Exception {
    var client = through(through(this::daemon));
    var first = client.dial();
    try (var daemon = accepted.take()) {
      daemon.out().write("response".getBytes(US_ASCII));
    }
    assertThat(first.in()).hasContent("response");

    try (var second = client.dial()) {
      second.out().write("request".getBytes(US_ASCII));
    }
    assertThat(accepted.take().in()).hasContent("request");
  }

  @Test
  void a_broken_channel_is_an_error_and_closes_the_daemons_connections() throws Exception {
    var ssh = through(this::daemon);
    var connection = through(ssh).dial();
    var daemon = accepted.take();

    ssh.close();

    assertThatThrownBy(() -> connection.in().read()).hasMessage("the connection broke");
    assertThat(daemon.in().read()).isEqualTo(-1);
    assertThatThrownBy(ssh::dial).isInstanceOf(IOException.class);
  }

  @Test
  void an_interrupt_ends_only_its_own_read() throws Exception {
    var client = through(this::daemon);
    var connection = client.dial();

    Thread.currentThread().interrupt();
    connection.out().write(1);
    assertThatThrownBy(() -> connection.in().read()).isInstanceOf(IOException.class);

    assertThat(Thread.interrupted()).isTrue();
    assertThat(client.responds(LONG)).isTrue();
  }

  @Test
  void a_write_that_no_daemon_took_is_known_not_to_be_done() throws Exception {
    var client =
        through(
            through(() -> {
              throw new IOException("no answer at the socket");
            }));

    assertThatThrownBy(() -> ApiClient.over("m1", "", client).post("/services/create", "{}", "1"))
        .hasMessage("cannot connect to the skep daemon at m1: no answer at the socket")
        .isInstanceOfSatisfying(
            UnreachableException.class, e -> assertThat(e.isOutcomeUnknown()).isFalse());
    assertThat(client.hasRefusal()).isTrue();
  }

  @Test
  void connections_are_limited() throws Exception {
    var wire = Ends.create();
    var never = new CompletableFuture<DaemonDialer.Connection>();
    open.add(Multiplexer.server(wire.far(), never::join));
    open.add(Multiplexer.client(wire.near()));
    for (int i = 0; i < Multiplexer.CONNECTIONS_MAX; i++) {
      var _ = open.getLast().dial();
    }

    assertThatThrownBy(() -> open.getLast().dial().in().read())
        .isInstanceOf(ConnectException.class)
        .hasMessage("more than 512 open connections");
    never.complete(daemon());
  }

  @Test
  void a_silent_peer_is_noticed() throws Exception {
    open.add(Multiplexer.client(Ends.create().near()));

    assertThat(open.getLast().responds(Duration.ofMillis(20))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"1, -1", "1, 65537", "2, 0", "0, 0"})
  void a_malformed_frame_ends_the_channel(int type, int length) throws Exception {
    var wire = Ends.create();
    open.add(Multiplexer.client(wire.near()));
    var out = new DataOutputStream(wire.far().out());

    out.writeByte(type);
    out.writeInt(1);
    out.writeInt(length);

    assertThat(open.getLast().awaitEnd(LONG)).isTrue();
  }
}
