package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The host of a database dies. At the operator's dashboard, over SSH, its standby copy is promoted
/// and a new host takes its place.
@Tag("lab")
@Tag("slow")
@Timeout(600)
final class DeadHostInDashTest {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final Duration INSTALLED = Duration.ofMinutes(3);
  private static final String DATA = "/var/lib/postgresql/data";

  @TempDir Path home;

  @Test
  void the_line_of_the_dead_host_leads_through_promotion_and_replacement() {
    assumeTrue(Tmux.isThere(), "no tmux on this machine");
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "needs PostgreSQL");
    try (var bare = BareHosts.three();
        var tmux = Tmux.open(120, 36, Map.of("LANG", "C.UTF-8"))) {
      var operator = Operator.at(home);
      operator.skep("bootstrap", "apply", "--yes", login(bare, 1), login(bare, 2)).ok();
      skep(operator, "volume create --node docker-node02 pgdata");
      skep(
          operator,
          "service create --no-resolve-image --name db --mount src=pgdata,dst=%s %s"
              .formatted(DATA, bare.lab().image("postgres")));
      operator.skep("exec", "db", "sh", "-c", "echo kept >" + DATA + "/marker").ok();
      skep(operator, "volume update --standby 1h --max-pause 1m pgdata");
      tmux.type(String.join(" ", operator.command("dash")) + "\n");
      Await.within(
          SOON,
          "a standby copy",
          () -> skep(operator, "volume inspect --pretty pgdata").contains(" old;"));

      bare.host(2).kill();
      try {
        show(tmux, SOON, "i repair");
        tmux.press("i");
        assertThat(show(tmux, SOON, "1  promote the standby copy of pgdata on docker-node01"))
            .contains("Loses what was written after");
        tmux.press("1");
        assertThat(show(tmux, SOON, "Type the name of the volume")).contains("LOST: everything");
        tmux.type("pgdata\n");
        show(tmux, SOON, "Enter close");
        tmux.press("Enter");

        show(tmux, SOON, "1  replace docker-node02");
        tmux.press("1");
        tmux.type(bare.host(3).address() + "\n");
        show(tmux, SOON, "[y/N]");
        tmux.type("y\n");
        assertThat(show(tmux, INSTALLED, "Enter close")).doesNotContain("FAILED");
        tmux.press("Enter");

        assertThat(show(tmux, SOON, "docker-node03")).doesNotContain("DOWN");
        assertThat(skep(operator, "exec db cat " + DATA + "/marker")).isEqualTo("kept");
        show(tmux, SOON, "HEALTHY");
      } finally {
        System.out.println(tmux.screen());
        bare.host(2).start();
      }
    }
  }

  private static String login(BareHosts bare, int number) {
    return "root@" + bare.host(number).address();
  }

  private static String skep(Operator operator, String line) {
    return operator.skep(line.split(" ")).ok();
  }

  private static String show(Tmux tmux, Duration limit, String text) {
    var screen = tmux.await(limit, text);
    System.out.println(screen);
    return screen;
  }
}
