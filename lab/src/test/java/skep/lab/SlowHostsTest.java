package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A slow host is not a failed host: one run of `bootstrap` makes three managers of hosts that each
/// get a tenth of a core. The hosts keep the product's defaults, so they also train AOT caches.
@Tag("slow")
final class SlowHostsTest {
  private static final Duration LIMIT = Duration.ofMinutes(20);

  @Test
  void three_managers_are_bootstrapped_on_a_tenth_of_a_core_each(@TempDir Path home) {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "apt install systemd");
    try (var hosts = new BareHosts(Lab.recreate(3, "--systemd", "--no-java"))) {
      hosts.lab().hosts().forEach(host -> host.limitCpu(10));
      var apply =
          Operator.at(home)
              .command(
                  "bootstrap", "apply", "--yes", hosts.login(1), hosts.login(2), hosts.login(3));

      var result = Result.of(LIMIT, apply);

      assertThat(result.ok()).contains("quorum 3/3");
      assertThat(result.stderr()).contains("waiting until it has joined the swarm");
    }
  }
}
