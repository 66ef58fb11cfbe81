package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// An operator changes a project with the dashboard's keys while visitors load its page. Each
/// change is a release that is judged and remembered like one of `skep up`.
@Tag("lab")
@Tag("slow")
@SuppressWarnings("NullAway.Init") // set before each test
final class DashboardChangesTest {
  private static final Duration LONG = Duration.ofMinutes(3);

  /// The page shows the version and the secret. It fails if `BROKEN` is set, which the file does
  /// not use as a variable, or if `MODE` is `broken`. The version `leak` uses up its memory once
  /// somebody has asked for an export, so it passes its trial.
  private static final String COMPOSE =
      """
      services:
        web:
          image: IMAGE:${TAG:-1}
          init: true
          entrypoint: [sh, -c]
          command:
            - |
              mkdir -p /w/cgi-bin
              cat >/w/cgi-bin/index.cgi <<'PAGE'
              #!/bin/sh
              [ "$$QUERY_STRING" = export ] && touch /tmp/export
              [ -n "$$BROKEN" -o "$$MODE" = broken ] && echo 'Status: 500 Oops'
              printf 'Content-Type: text/plain\\n\\n%s %s' "$$VERSION" "$$(cat /run/secrets/key)"
              PAGE
              chmod +x /w/cgi-bin/index.cgi
              busybox httpd -h /w -p 80
              until [ $$VERSION = leak -a -e /tmp/export ]; do sleep 1; done
              heap=x; while :; do heap=$$heap$$heap; done
          environment: {VERSION: '${VERSION:-good}', MODE: '${MODE:-normal}'}
          secrets: [key]
          mem_limit: 32m
          restart: always
          labels: {skep.route.shop.test: 80/http}
      secrets:
        key: {file: key.txt}
      """;

  private static final String VISIT =
      "curl -s -m 20 -w ' %{http_code}\\n' -H 'Host: shop.test' localhost/";

  /// The dashboard wraps the reason over several rows.
  private static final String TAKEN_BACK = "(?s)release \\d+ of shop rolled back after .*\\b500\\b";

  private ProjectOnHost project;
  private ShellLoop visitors;
  private Screen screen;

  @BeforeEach
  void deploy() {
    assumeTrue(Screen.isThere(), "lab: there is no tmux");
    var skep = Skep.onFreshHosts(1);
    skep.form();
    project = new ProjectOnHost(skep, "shop").compose(COMPOSE).write("key.txt", "old");
    project.run("skep up").ok();
    visitors = ShellLoop.start(skep.host(1), VISIT + "; sleep 0.2");
    var config = Lab.run(LONG, List.of("ssh-config")).ok();
    screen =
        new Screen(
            120,
            36,
            Map.of("TERM", "xterm-256color", "LC_ALL", "C.UTF-8"),
            "ssh -F %s -t docker-node01 LC_ALL=C.UTF-8 skep dash".formatted(config));
    screen.shows(LONG, "shop .* no\\. 1, ").press("3").shows("> shop_web");
  }

  @AfterEach
  void leave() {
    if (screen != null) {
      System.out.println(screen.text());
      screen.close();
    }
    if (visitors != null) {
      visitors.close();
    }
    if (project != null) {
      System.out.println(project.run("skep releases").stdout());
    }
  }

  @Test
  void a_bad_value_is_taken_back_whether_the_service_or_the_project_gets_it() {
    setVariable("BROKEN=1", "set BROKEN only for shop_web");
    screen.shows("release 2 of shop is running: shop_web").press("1");
    screen.shows(LONG, TAKEN_BACK);
    screen.shows("shop .* no\\. \\d+, .*rolled back");
    awaitVisitors("good old 200");

    screen.resize(80, 24).press("3");
    setVariable("MODE=broken", "These services get it now: shop_web");
    screen.shows("release \\d+ of shop is running: shop_web");
    screen.shows(LONG, TAKEN_BACK);
    awaitVisitors("good old 200");

    assertThat(visitors.stop()).isSubsetOf("good old 200", "good old 500");
  }

  @Test
  void a_rollback_passes_over_a_leak_that_has_got_a_higher_limit() {
    // Without a new image, skep would blame the limit and not the release.
    project.run("VERSION=leak TAG=2 skep up").ok();
    Await.within(
        LONG,
        "the release is blamed",
        () -> {
          project.run(VISIT + "?export || :; sleep 2");
          return project.run("skep status").stdout().contains("skep rollback");
        });

    screen.answer(":").line("service update --detach --limit-memory 64M shop_web");
    screen.shows(LONG, "release 3 of shop succeeded");
    screen.press("a").shows("its project").answer("o").shows("last good release").answer("b");
    screen.shows("Returning shop to release 1\\b").answer("y");

    screen.shows(LONG, "release 4 of shop succeeded");
    awaitVisitors("good old 200");
  }

  @Test
  void a_rotated_secret_survives_the_next_up_with_the_old_file() {
    project.write("new.txt", "new");

    screen.answer(":").line("secret update --roll shop_key /srv/shop/new.txt");
    screen.shows(LONG, "release 2 of shop (is running|succeeded)");
    screen.shows(LONG, "\\A(?s)(?!.*(is running|running \\.\\.\\.))");
    awaitVisitors("good new 200");

    project.run("VERSION=next skep up").ok();

    awaitVisitors("next new 200");
    assertThat(visitors.stop()).isSubsetOf("good old 200", "good new 200", "next new 200");
  }

  private void setVariable(String assignment, String question) {
    screen.press("a").shows("set a variable").answer("v").type(assignment).answer("Enter");
    screen.shows(question).answer("y");
  }

  /// Waits until ten new visitors in a row have got this page and status.
  private void awaitVisitors(String response) {
    int earlier = visitors.lines().size();
    Project.eventually(() -> {
      var lines = visitors.lines();
      assertThat(lines).hasSizeGreaterThan(earlier + 10);
      assertThat(lines.subList(lines.size() - 10, lines.size())).containsOnly(response);
    });
  }
}
