package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// Scheduled jobs in a virtual swarm. Their time, a leap day, does not come during a test.
final class JobCommandsTest {
  private static final String RARELY = "0 3 29 2 *";

  @TempDir static Path directory;
  @AutoClose private static VirtualSwarm swarm;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private static Run skep(String line) {
    return swarm.skep(line.replace("RARELY", RARELY));
  }

  @Test
  void a_job_runs_on_request_and_not_when_it_is_changed() {
    var created =
        skep(
            "service create --name once --schedule 'RARELY' --schedule-timezone Europe/Berlin --no-resolve-image hello-world");
    assertThat(created.exits(0).out()).containsPattern("no run yet, next .*-02-29 03:00 Europe/B");
    skep("service update --env-add A=1 once").exits(0);
    skep("ps -q once").prints("");

    skep("job run once").exits(0);

    assertThat(skep("job ls --filter name=once").out())
        .containsPattern(
            "once +0 3 29 2 \\* +Europe/Berlin +\\S+ \\S+ +complete +\\d+-02-29 03:00");
    assertThat(skep("service ls --filter name=once").out()).contains("complete, next");
    assertThat(skep("ps -q once").out()).hasLineCount(1);
  }

  @Test
  void a_failed_run_fails_its_command_and_no_later_deployment() throws IOException {
    var file =
        Files.writeString(
            directory.resolve("compose.yaml"),
            """
            services:
              dump:
                image: registry.test/crash
                restart: "no"
                labels: {skep.schedule: "%s", ofelia.job-exec.x.schedule: "@daily"}
            """
                .formatted(RARELY));
    var first = skep("stack deploy -c " + file + " shop").exits(0);
    assertThat(first.out()).contains("scheduled: no run yet");
    assertThat(first.err()).contains("needs Ofelia").doesNotContain("restart");

    assertThat(skep("job run shop_dump").exits(1).err()).contains("the job failed");

    assertThat(skep("service ls --filter name=shop_dump").out()).contains("(failing)");
    assertThat(skep("why shop_dump").out()).contains("again with: skep job run shop_dump");
    assertThat(skep("changes shop_dump --format {{.Action}}").out())
        .isEqualTo("create\nrun\nrun failed\n");
    assertThat(skep("logs shop").exits(0).out()).contains("shop_dump.1");
    skep("stack deploy -c " + file + " shop").exits(0);
    assertThat(skep("up -p shop -f " + file).exits(0).out()).contains(" failed, next");
    assertThat(skep("ps -q shop_dump").out()).hasLineCount(1);
  }

  @Test
  void runs_do_not_overlap() {
    skep("service create --name long --schedule 'RARELY' registry.test/web:1").exits(0);
    skep("job run -d long").exits(0);

    assertThat(skep("job run long").exits(4).err()).contains("job long is still running");
  }

  @Test
  void a_run_that_hangs_fails_at_its_time_limit() {
    skep("service create --name hung --schedule 'RARELY' --time-limit 1s registry.test/web:1")
        .exits(0);

    var cause = "the run exceeded its time limit of 1s";
    assertThat(skep("job run hung").exits(1).err()).contains("the job failed: " + cause);
    assertThat(skep("job ls --filter name=hung").out()).contains("failed (time limit)");
    assertThat(skep("why hung").out()).contains(cause).doesNotContain("lost");
    assertThat(skep("changes hung").out()).contains("run failed", "time limit");
    skep("service update --time-limit 0 hung").exits(0);
    assertThat(skep("service inspect --format '{{json .Spec.Labels}}' hung").out())
        .doesNotContain("time-limit");
  }

  @Test
  void a_wrong_time_limit_is_refused() {
    var create = "service create --no-resolve-image %s registry.test/web:1";
    assertThat(skep(create.formatted("--time-limit 1h")).exits(2).err())
        .contains("--time-limit needs a schedule");
    assertThat(skep(create.formatted("-l skep.schedule.time-limit=1h")).exits(1).err())
        .contains("a time limit needs a schedule");
    skep(create.formatted("--schedule @daily --time-limit soon")).exits(2);
    for (var limit : new String[] {"soon", "60", "-1h", "5ms", ""}) {
      assertThat(
              skep(create.formatted("--schedule @daily -l skep.schedule.time-limit=" + limit))
                  .exits(1)
                  .err())
          .hasLineCount(1)
          .contains("invalid time limit", "such as 30m");
    }
  }

  @Test
  void a_wrong_schedule_is_refused_in_one_line() {
    assertThat(skep("service create --schedule '0 25 * * *' registry.test/web:1").exits(1).err())
        .hasLineCount(1)
        .contains("invalid schedule '0 25 * * *'", "such as '0 3 * * *'");
    assertThat(skep("service create --mode global --schedule @daily registry.test/web:1").err())
        .contains("only a job can have a schedule");
    assertThat(skep("service create --schedule @daily -l skep.schedule.tz=UTC x.test/web").err())
        .contains("unknown label skep.schedule.tz");
  }
}
