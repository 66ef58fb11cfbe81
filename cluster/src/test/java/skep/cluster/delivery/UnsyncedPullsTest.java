package skep.cluster.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnsyncedPullsTest {
  @TempDir Path directory;

  private UnsyncedPulls started() throws IOException {
    var pulls = new UnsyncedPulls(directory.resolve("images/pulling"));
    pulls.load();
    return pulls;
  }

  @Test
  void a_pull_that_a_power_cut_has_ended_is_a_suspect_until_it_is_checked() throws IOException {
    var first = started();
    first.begin("cut");
    first.begin("done");
    first.synced("done");
    assertThat(first.isSuspect("cut")).isFalse();

    var second = started();
    second.begin("cut");
    second.synced("cut");
    assertThat(second.isSuspect("done")).isFalse();
    assertThat(started().isSuspect("cut")).isTrue();

    second.checked("cut");
    assertThat(started().isSuspect("cut")).isFalse();
  }
}
