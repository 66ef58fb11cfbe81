package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.sim.VirtualSwarm;

/// `skep up` of a service whose constraints no node meets.
final class UnmatchedServiceTest {
  @ParameterizedTest
  @CsvSource({
    "replicated, no suitable node",
    "global, 'the service is global, and no node meets its constraints'"
  })
  void up_names_the_cause_and_waits_until_its_timeout(
      String mode, String cause, @TempDir Path directory) throws IOException {
    try (var swarm = new VirtualSwarm()) {
      var project =
          ComposeDirectory.create(directory.toRealPath(), "shop")
              .compose(
                  "services: {web: {<<: *base, deploy: {mode: %s, placement: {constraints: [node.labels.disk==ssd]}}}}"
                      .formatted(mode));

      var up = swarm.skep(project.line("up")).exits(5);

      assertThat(up.out() + up.err()).contains(cause, "not converged within");
    }
  }
}
