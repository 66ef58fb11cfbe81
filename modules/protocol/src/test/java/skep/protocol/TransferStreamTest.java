package skep.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import skep.base.testing.Await;
import skep.client.StreamConnection;

class TransferStreamTest {
  private final Pipe there = Pipe.open();
  private final Pipe back = Pipe.open();
  private final StreamConnection near = end(back, there);
  private final StreamConnection far = end(there, back);

  TransferStreamTest() throws IOException {}

  private static StreamConnection end(Pipe from, Pipe to) {
    return new StreamConnection(
        Channels.newInputStream(from.source()),
        Channels.newOutputStream(to.sink()),
        () -> {
          to.sink().close();
          from.source().close();
        });
  }

  @AfterEach
  void disconnect() throws IOException {
    near.close();
    far.close();
  }

  @Test
  void input_stays_open_after_a_half_close() throws IOException {
    var a = TransferStream.over(near, "b");
    var b = TransferStream.over(far, "a");
    a.writeText("request");
    a.out().close();

    assertThat(b.readText()).isEqualTo("request");
    assertThat(b.in().read()).isEqualTo(-1);
    b.writeText("response");
    b.out().close();
    b.close();
    assertThat(a.readText()).isEqualTo("response");
    assertThat(a.in().read()).isEqualTo(-1);
  }

  @Test
  void a_close_without_a_half_close_is_not_an_end_of_data() throws IOException {
    var b = TransferStream.over(far, "a");
    try (var a = TransferStream.over(near, "b")) {
      a.out().write(7);
    }

    assertThat(b.in().read()).isEqualTo(7);
    assertThatThrownBy(() -> b.in().read()).hasMessage("a closed the transfer");
  }

  @Test
  void a_silent_peer_fails_a_blocked_write_and_reads() throws IOException {
    var a = TransferStream.over(near, "b", Duration.ofMillis(10));

    assertThatThrownBy(() -> a.out().write(new byte[8 << 20]))
        .hasMessageStartingWith("no response from b");
    assertThatThrownBy(() -> a.in().read()).hasMessageStartingWith("no response from b");
  }

  @Test
  @Timeout(Await.LIMIT_SECONDS)
  @Tag("lab")
  void pings_do_not_extend_a_read_timeout() throws IOException {
    var a = TransferStream.over(near, "b", Duration.ofMillis(400));
    var b = TransferStream.over(far, "a", Duration.ofMillis(400));
    b.setReadTimeout(Duration.ofSeconds(1));
    a.out().write(7);

    assertThat(b.in().read()).isEqualTo(7);
    assertThatThrownBy(() -> b.in().read())
        .hasMessage("the transfer timed out: its sender sent no data for 1 s");
  }

  @Test
  @Tag("lab")
  void a_reader_that_pauses_holds_up_the_writer_and_is_not_taken_for_dead() throws Exception {
    var a = TransferStream.over(near, "b", Duration.ofMillis(200));
    var b = TransferStream.over(far, "a", Duration.ofMillis(200));
    var written =
        CompletableFuture.runAsync(
            () -> {
              try (var out = a.out()) {
                out.write(new byte[8 << 20]);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            Thread::startVirtualThread);
    Thread.sleep(1_500);

    assertThat(written).isNotDone();
    assertThat(b.in().transferTo(OutputStream.nullOutputStream())).isEqualTo(8 << 20);
  }

  @Test
  @Timeout(Await.LIMIT_SECONDS)
  void a_writer_without_credit_pings_so_that_the_peer_gets_its_ack() throws IOException {
    var a = TransferStream.over(near, "b", Duration.ofHours(1));
    var _ =
        CompletableFuture.runAsync(
            () -> assertThatThrownBy(() -> a.out().write(new byte[8 << 20])),
            Thread::startVirtualThread);
    var frames = new DataInputStream(far.in());

    int type = TransferFrame.DATA;
    for (long number = 0; type == TransferFrame.DATA; number++) {
      type = TransferFrame.read(frames, number).type();
    }

    assertThat(type).isEqualTo(TransferFrame.PING);
  }

  @Test
  void a_changed_byte_and_a_lost_frame_fail_the_checksum() throws IOException {
    var changed = new byte[TransferFrame.HEAD_BYTES + 1];
    TransferFrame.encode(changed, 0, TransferFrame.DATA, new byte[] {1}, 0, 1);
    changed[TransferFrame.HEAD_BYTES] = 2;
    var second = new byte[TransferFrame.HEAD_BYTES + 1];
    TransferFrame.encode(second, 1, TransferFrame.DATA, new byte[] {1}, 0, 1);

    for (var bytes : new byte[][] {changed, second}) {
      var wire =
          new StreamConnection(
              new ByteArrayInputStream(bytes), OutputStream.nullOutputStream(), () -> {});
      assertThatThrownBy(() -> TransferStream.over(wire, "b").in().read())
          .hasMessageContaining("checksum mismatch");
    }
  }
}
