package skep.lab;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Some hundred requests of Docker's API, sent to a Docker Engine in swarm mode and to skep. Every
/// difference between the responses has to be listed in `lab/api-differences`.
@Tag("lab")
@Tag("slow")
final class ApiComparisonTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @Test
  void skep_answers_as_an_engine_in_swarm_mode_does() {
    var skep = Skep.onFreshHosts(2);
    skep.form();
    var engine = skep.host(2);
    engine.exec("docker", "swarm", "init", "--advertise-addr", engine.address()).ok();

    try {
      Result.of(
              LIMIT,
              List.of(
                  "./api-compare",
                  engine.root().resolve("run/docker.sock").toString(),
                  skep.host(1).root().resolve("run/skep/skep.sock").toString(),
                  skep.image("nginx")))
          .ok();
    } finally {
      engine.exec("docker", "swarm", "leave", "--force").ok();
    }
  }
}
