package skep.cluster.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import skep.cluster.delivery.ReceiveListener.ReceiveStep;

final class FetchProgressTest {
  private long nanos;
  private final FetchProgress progress = new FetchProgress(() -> nanos);

  /// Writes half a MiB at a time, within the seconds.
  private void write(ReceiveStep step, int mebibytes, int seconds) throws IOException {
    var target = new ByteArrayOutputStream();
    var out = progress.counting(step, target);
    for (int i = 0; i < 2 * mebibytes; i++) {
      nanos += Duration.ofSeconds(seconds).toNanos() / (2L * mebibytes);
      out.write(new byte[512 << 10]);
    }
    assertThat(target.size()).isEqualTo(mebibytes << 20);
  }

  @Test
  void each_step_has_its_own_bytes_and_rate() throws IOException {
    assertThat(progress.text()).isEmpty();
    nanos += Duration.ofMinutes(1).toNanos();
    progress.waiting();
    assertThat(progress.text()).contains("downloading: waiting for a node that has the image");

    write(ReceiveStep.COPY, 4, 2);
    write(ReceiveStep.COPY, 4, 2);
    assertThat(progress.text()).contains("downloading from another node: 8MiB at 2MiB/s");

    write(ReceiveStep.LOAD, 8, 1);
    assertThat(progress.text()).contains("downloading: 8MiB loaded at 8MiB/s");

    progress.advanced(ReceiveStep.UNPACK, 0);
    assertThat(progress.text()).contains("downloading: unpacking layers");
  }

  @Test
  void the_text_stays_while_nothing_arrives() throws IOException {
    write(ReceiveStep.COPY, 4, 2);
    var text = progress.text();

    nanos += Duration.ofMinutes(1).toNanos();

    assertThat(progress.text()).isEqualTo(text);
  }
}
