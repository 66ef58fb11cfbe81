package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs docker-java's own swarm tests against skep's socket, with Maven. They need Engine 25 or
/// later.
@Tag("slow")
final class DockerJavaTest {
  private static final Duration LIMIT = Duration.ofMinutes(5);

  @Test
  void docker_javas_own_swarm_tests_pass() {
    var skep = Skep.onFreshHosts(2);
    for (int host : new int[] {1, 2}) {
      skep.startDaemon(host);
      skep.host(host).exec("docker", "tag", skep.image("nginx"), "busybox:latest").ok();
      // The tests call the first host so.
      skep.shell(host, "echo '%s docker1' >>/etc/hosts".formatted(skep.host(1).address())).ok();
    }
    var hosts =
        Stream.of(1, 2)
            .map(host -> "unix://" + skep.host(host).root().resolve("run/skep/skep.sock"))
            .collect(Collectors.joining(","));

    var tests =
        Result.of(
            LIMIT,
            List.of(
                "env",
                "HOSTS=" + hosts,
                "DOCKER_HOST=" + hosts.split(",")[0],
                "../mvnw",
                "-B",
                "-f",
                "docker-java/pom.xml",
                "test"));

    assertThat(tests.stdout()).contains("Tests run: 30, Failures: 0, Errors: 0, Skipped: 2");
  }
}
