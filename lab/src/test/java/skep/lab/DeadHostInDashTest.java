package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The host of a database dies, and the operator does only what the dashboard says.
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

        assertThat(show(tmux, SOON, "docker-node03")).doesNotContainPattern("worker +DOWN");
        assertThat(skep(operator, "exec db cat " + DATA + "/marker")).isEqualTo("kept");
        show(tmux, SOON, "HEALTHY");
      } finally {
        System.out.println(tmux.screen());
        bare.host(2).start();
      }
    }
  }

  @Test
  void the_site_comes_back_and_notices_and_changes_tell_the_story() {
    assumeTrue(Tmux.isThere(), "no tmux on this machine");
    try (var shop = new WatchedShop();
        var tmux = dashboard(shop.skep.host(1))) {
      var copied = shop.awaitCopy();
      show(tmux, SOON, "HEALTHY");
      Await.within(SOON, "the site works", shop::isServing);
      assertThat(shop.skep.leader()).isEqualTo(2);

      shop.skep.host(2).kill();
      try {
        // The notice is what brings the operator to the dashboard.
        awaitNotice(shop, "docker-node02 is down");
        assertThat(shop.isServing()).isFalse();
        tmux.press(read(tmux, "docker-node02 +DOWN.* (\\S) repair"));
        tmux.press(read(tmux, "(\\d)  promote the standby copy of shop_data"));
        tmux.type(read(tmux, "Type the name of the volume \\((\\S+)\\)") + "\n");
        closeCommand(tmux);

        shop.rows.assertHas(copied, "the promotion");
        Await.within(SOON, "the site is back", shop::isServing);

        tmux.press(read(tmux, "(\\d)  remove docker-node02"));
        tmux.type(read(tmux, "Type (\\S+) and Enter") + "\n");
        closeCommand(tmux);
        show(tmux, SOON, "HEALTHY");

        awaitNotice(shop, "shop_db is well again");
        assertThat(String.join("\n", shop.notices()))
            .containsSubsequence(
                "this address gets the notices",
                "node docker-node02 is down",
                "shop_db waits for it",
                "the promotion of volume shop_data is done",
                "shop_db is well again")
            .containsOnlyOnce("node docker-node02 is down")
            .contains("node docker-node02 was removed");
        assertThat(shop.ok("changes").replaceAll(" +", " "))
            .containsSubsequence(
                "create service shop_db",
                "down node docker-node02",
                "promote volume volume shop_data",
                "promotion done volume shop_data",
                "remove node docker-node02");
      } finally {
        System.out.println(tmux.screen());
        shop.skep.host(2).start();
      }
    }
  }

  private static Tmux dashboard(Host host) {
    var socket = host.root().resolve("run/skep/skep.sock");
    var tmux = Tmux.open(100, 30, Map.of("SKEP_HOST", "unix://" + socket, "LANG", "C.UTF-8"));
    tmux.type(String.join(" ", Skep.launch(Skep.jar(), "dash")) + "\n");
    return tmux;
  }

  /// Waits until the screen matches, and returns the first group.
  private static String read(Tmux tmux, String regex) {
    var found = Pattern.compile(regex).matcher("");
    Await.within(SOON, "the screen shows " + regex, () -> found.reset(tmux.screen()).find());
    System.out.println(tmux.screen());
    return found.group(1);
  }

  private static void closeCommand(Tmux tmux) {
    var key = read(tmux, "(Enter) close");
    assertThat(tmux.screen()).doesNotContain("FAILED: exit");
    tmux.press(key);
  }

  private static void awaitNotice(WatchedShop shop, String text) {
    Await.within(
        SOON,
        "a notice says " + text,
        () -> shop.notices().stream().anyMatch(notice -> notice.contains(text)));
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
