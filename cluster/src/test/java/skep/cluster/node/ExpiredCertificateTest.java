package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.api.SwarmTexts;

class ExpiredCertificateTest {
  @Test
  void a_wrong_clock_is_named_in_place_of_the_advice_to_leave(@TempDir Path directory)
      throws Exception {
    var address = Demo.address();
    var managers = List.of(address);
    var ahead = InstantSource.offset(InstantSource.system(), Duration.ofDays(400));
    assertThat(ExpiredCertificate.reason(managers, ahead))
        .startsWith(SwarmTexts.EXPIRED)
        .contains("If this host's clock");

    var settings = EmbeddedNodes.settings(directory.resolve("state"), directory.resolve("s"), "m1");
    try (var manager = new Daemon(settings)) {
      manager.node().init(EmbeddedNodes.init(address)).join();

      assertThat(ExpiredCertificate.reason(managers, ahead))
          .contains("ahead of that of manager " + address)
          .doesNotContain("leave");
      assertThat(ExpiredCertificate.reason(managers, InstantSource.system()))
          .startsWith(SwarmTexts.EXPIRED);
    }
  }
}
