package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.CanaryRule;
import skep.model.Deployment.RolloutPhase;
import skep.model.ServiceRolloutBuilder;
import skep.project.rollout.RolloutWatch.RolloutRow;
import skep.shell.service.RolloutSteps;

/// What a terminal shows while a command rolls a project out.
final class LiveTableTest {
  /// The dashboard's `ScreenshotsTest` draws docs/screens/up.svg from this file.
  private static final Path FRAMES =
      Path.of("..", "tui", "src", "test", "resources", "up-frames.txt");

  private static final String BUILD =
      """
      echo '#5 [1/3] FROM docker.io/library/node:24-slim'
      echo '#6 [2/3] COPY . /app'
      echo '#7 [3/3] RUN npm ci'
      """;

  private final PlanBench bench;
  private int columns = 100;
  private int rows = 30;
  private String failureAction = "rollback";

  LiveTableTest(@TempDir Path directory) throws IOException {
    bench = new PlanBench(directory);
    bench.environment.put("TERM", "xterm");
    builder(BUILD);
  }

  @AfterEach
  void close() throws IOException {
    bench.close();
  }

  private void builder(String script) throws IOException {
    Files.writeString(
        bench.root.resolve("tools/docker"),
        """
        #!/bin/sh
        case "$1 $2" in
          "image inspect") echo sha256:unknown ;;
          save*) cat "${0%%/*}/built.tar" ;;
          "build --help") ;;
          "build "*) %s ;;
        esac
        """
            .formatted(script.strip()));
  }

  private RecordingTerminal skep(String line, int exit) {
    bench.environment.putAll(Map.of("COLUMNS", "" + columns, "LINES", "" + rows));
    var terminal = new RecordingTerminal(columns, rows);
    int actual = bench.swarm.onTerminal(bench.environment, line, terminal).exit();
    assertThat(actual).as(terminal.text()).isEqualTo(exit);
    return terminal;
  }

  private void shop(String command) throws IOException {
    bench
        .here()
        .compose(
            """
            services:
              db: {image: registry.test/app, healthcheck: {test: [CMD, passes], interval: 2s}}
              web:
                build: {dockerfile_inline: FROM scratch}
                command: %s
                environment: {LEVEL: "${LEVEL:-0}"}
                depends_on: {db: {condition: service_healthy}}
                labels: {skep.route.shop.example.com: 80/http}
                deploy: {replicas: 2, update_config: {failure_action: %s}}
            """
                .formatted(command, failureAction));
  }

  @Test
  void up_is_one_table_and_ends_with_the_url_and_the_time() throws IOException {
    shop("http 80 200 hi");

    var up = skep("up", 0);

    var recorded =
        Stream.of(
                up.frame("shop_web +building +#7"),
                up.frame("shop_web +sending"),
                up.frame("shop_db +starting .*\n· shop_web +waiting +waits for shop_db"),
                up.frame("shop_web +observing +2/2 running"),
                up.text())
            .map(frame -> "$ skep up\n" + frame.replaceAll(" +\n", "\n"))
            .collect(Collectors.joining("---\n"));
    assertThat(up.text())
        .containsOnlyOnce("SERVICE ")
        .doesNotContain("npm ci")
        .containsPattern("\nshop is up in \\d+ s: http://shop.example.com\n$");
    if (Boolean.getBoolean("skep.rewrite")) {
      Files.writeString(FRAMES, recorded);
    }
    assertThat(stable(recorded)).isEqualTo(stable(Files.readString(FRAMES)));
  }

  /// Without spinners, times and digests, and without the step of the database, which depends on
  /// the moment of a poll.
  private static String stable(String frames) {
    return frames.replaceAll("\n. shop_db .*|(?<=\npushed) .*|[⠀-⣿]|\\d+ s\\b", "");
  }

  @Test
  void env_set_restart_and_rollback_show_the_same_table() throws IOException {
    shop("http 80 200 hi");
    skep("up", 0);

    assertThat(skep("env set LEVEL=1", 0).text())
        .containsPattern(
            "shop_web +done +2/2 running\nshop: its URL answered.*\nshop was updated in \\d+ s\n$");
    var restart = skep("restart shop_web shop_db", 0);
    assertThat(restart.frames()).noneMatch(frame -> frame.contains("verify:"));
    assertThat(restart.frame("shop_web +./2 updated")).contains("SERVICE");
    assertThat(restart.text())
        .containsPattern(
            "shop_web +done .*\n✔ shop_db +done .*\nshop_web, shop_db were restarted in ");
    assertThat(skep("rollback", 0).text())
        .containsPattern(
            "shop_web +done .*\nshop: its URL answered.*\nshop was rolled back in \\d+ s\n$");
  }

  @Test
  void colours_and_marks_follow_the_environment() throws IOException {
    shop("http 80 200 hi");
    assertThat(skep("up", 0).received()).contains("\033[36mbuilding\033[0m", "\033[32m✔\033[0m");

    bench.environment.putAll(Map.of("NO_COLOR", "1", "LANG", "C"));
    assertThat(skep("restart shop_db", 0).received())
        .contains("+ shop_db  done")
        .doesNotContainPattern("\033\\[[\\d;]*m|\\P{ASCII}");
  }

  @Test
  void scale_shows_the_table_and_says_what_the_next_up_undoes() throws IOException {
    shop("http 80 200 hi");
    skep("up", 0);

    var both = skep("scale web=3 db=2", 0);
    assertThat(both.received()).doesNotContain("verify:", "overall progress");
    assertThat(both.text())
        .containsOnlyOnce("note:")
        .contains("the next `skep up` scales shop_web back to 2")
        .containsPattern(
            "shop_web +done +3/3 running\n✔ shop_db +done +2/2 running\n.* were scaled in");
    skep("up", 0);
    assertThat(bench.swarm.skep("service ls --format {{.Replicas}}").out()).isEqualTo("2/2\n2/2\n");

    assertThat(skep("scale web=2", 0).text()).doesNotContain("note:");
    var down = skep("scale db=0", 0);
    assertThat(down.text()).contains("scales shop_db back to 1");
    assertThat(down.received()).doesNotContain("starting");
    assertThat(bench.swarm.skep("scale shop_web=3").complains("").out()).contains("verify:");
    skep("service create --name plain registry.test/app", 0);
    assertThat(skep("scale plain=2", 0).text())
        .containsPattern("plain runs 2 tasks on node\\d")
        .doesNotContain("verify:", "note:");
    assertThat(skep("service scale plain=3", 0).text())
        .contains("verify:")
        .doesNotContain("runs 3 tasks");
    assertThat(skep("service scale shop_web=2", 0).text()).doesNotContain("verify:");
  }

  @Test
  void scale_says_when_a_volume_keeps_all_tasks_on_one_node() throws IOException {
    bench
        .here()
        .compose(
            """
            services:
              web: {image: registry.test/app, volumes: ['media:/media']}
            volumes: {media: {}}
            """);
    skep("up", 0);

    assertThat(skep("scale web=3", 0).text())
        .containsPattern(
            "shop_web runs 3 tasks on node\\d; its volume shop_media keeps them all there\n");
    assertThat(skep("scale web=1", 0).text()).containsPattern("runs 1 task on node\\d\n");
    assertThat(skep("scale -d web=2", 0).text()).doesNotContain(" runs ");
    assertThat(skep("scale web=0", 0).text()).doesNotContain(" runs ");
  }

  @Test
  void a_failure_ends_with_one_sentence() throws IOException {
    shop("http 80 200 hi");
    skep("up", 0);
    shop("exit 3");

    assertThat(skep("up", 1).text())
        .contains("\nerror: shop_web was rolled back: shop_web.1 failed: non-zero exit (3)\n")
        .doesNotContain("what it was before");

    failureAction = "pause";
    shop("exit 4");
    assertThat(skep("up", 1).text())
        .containsPattern(
            "\nerror: the update of shop_web is paused: shop_web.\\d failed: non-zero exit");
  }

  @Test
  void a_failed_build_is_printed_and_cannot_steer_the_terminal() throws IOException {
    shop("idle");
    builder(BUILD + "printf '\\033[31mnpm ERR!\\033[0m \\033]0;title\\007\\n'; exit 1");

    var up = skep("up", 1);

    assertThat(up.frames()).noneMatch(frame -> frame.contains("\033"));
    assertThat(up.text())
        .contains(
            "COPY . /app\n#7 [3/3] RUN npm ci\nnpm ERR! \\u001b]0;title\\u0007\nerror: building")
        .doesNotContain("SERVICE");
  }

  @Test
  void a_small_terminal_keeps_no_trace_of_earlier_frames() throws IOException {
    columns = 36;
    rows = 6;
    bench
        .here()
        .compose(
            IntStream.range(0, 8)
                .mapToObj("  worker%d: *base\n"::formatted)
                .collect(Collectors.joining("", "services:\n", "")));

    var up = skep("up", 0);

    assertThat(up.frame("and 5 more")).contains("…\n");
    assertThat(up.text()).containsOnlyOnce("SERVICE ").doesNotContain("…", "5 more");
    assertThat(up.text().lines().filter(line -> line.contains("  done"))).hasSize(8);
  }

  @Test
  void plain_progress_shows_the_build_and_like_a_dumb_terminal_has_no_table() throws IOException {
    shop("http 80 200 hi");

    assertThat(skep("up --progress plain", 0).text())
        .contains("RUN npm ci")
        .doesNotContain("STEP")
        .endsWith("\nhttp://shop.example.com\n");
    assertThat(skep("up --progress fancy", 2).text()).contains("use auto or plain");
    assertThat(skep("up -q --force-recreate", 0).frames())
        .noneMatch(frame -> frame.contains("STEP"));
    bench.environment.put("TERM", "dumb");
    assertThat(skep("restart shop_db", 0).frames()).noneMatch(frame -> frame.contains("STEP"));
  }

  /// No proxy reports requests here, so the canary never ends.
  @Test
  void a_canary_shows_its_score_and_its_end() throws IOException {
    shop("http 80 200 hi");
    skep("up", 0);
    shop("http 80 200 hello");

    assertThat(skep("up --canary 1m --timeout 20s", 5).text())
        .containsPattern(
            "shop_web +canary +0 of 0 failed, old tasks 0 of 0 \\(until [\\d:]{8}\\)\n");
  }

  @Test
  void the_counts_of_a_canary_are_worded_for_the_row_and_for_the_error() {
    var canary =
        CanaryProgress.begun(CanaryRule.parse("1m", ""))
            .started(Instant.EPOCH)
            .with(new CanaryCounts(41, 0, 380, 1, Optional.empty()), CanaryOutcome.OPEN);
    var open =
        ServiceRolloutBuilder.builder()
            .id("1")
            .name("shop_web")
            .phase(RolloutPhase.CANARY)
            .canary(Optional.of(canary))
            .build();
    var failed =
        open.withPhase(RolloutPhase.ROLLED_BACK)
            .withReason(
                "the service is what it was before: update rolled back: the canary failed 5 of 7");

    assertThat(RolloutSteps.row(new RolloutRow(open, Optional.empty())).detail())
        .isEqualTo("0 of 41 failed, old tasks 1 of 380");
    assertThat(RolloutSteps.failure(new RolloutRow(failed, Optional.empty())))
        .isEqualTo("shop_web was rolled back: the canary failed 5 of 7");
  }
}
