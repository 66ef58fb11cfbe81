package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `./skep` in a fresh clone of the last commit builds the program and can bootstrap with it. The
/// build runs offline, with the libraries in root's Maven repository.
@Tag("slow")
final class CloneTest {
  private static final Duration LIMIT = Duration.ofMinutes(8);

  private static final String CLONE =
      """
      cd
      git clone -q skep.bundle origin; git clone -q file:///root/origin clone
      ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
      cat .ssh/id_ed25519.pub >>.ssh/authorized_keys
      ssh-keyscan h1 >.ssh/known_hosts
      """;

  @Test
  void a_clone_builds_itself_and_plans_a_swarm(@TempDir Path directory) {
    var bundle = directory.resolve("skep.bundle");
    Result.of(LIMIT, List.of("git", "bundle", "create", bundle.toString(), "HEAD")).ok();
    try (var hosts = BareHosts.many(1)) {
      hosts.host(1).install(bundle, "/root/skep.bundle");
      hosts.sh(1, CLONE);

      var plan = "MAVEN_ARGS=--offline SKEP_RUNTIME_MIRROR=off ~/clone/skep bootstrap plan root@h1";
      assertThat(hosts.host(1).exec(LIMIT, "sh", "-c", plan).ok()).contains("bring skep");

      assertThat(hosts.sh(1, "~/clone/skep version || :"))
          .containsPattern("Git commit: +" + hosts.sh(1, "git -C ~/clone rev-parse --short=8 @"));
    }
  }
}
