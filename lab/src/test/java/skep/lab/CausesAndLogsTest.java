package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// A real kernel's kills for memory are named as such, and logs outlive restarts, removals and a
/// power cut. The services run on the manager.
@Tag("lab")
@Tag("slow")
@SharedSwarm("worker")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class CausesAndLogsTest {
  private static final String OOM = "out of memory (limit 16MiB)";
  private static final String HOG = "awk 'BEGIN { s = 1; while (1) s = s s }'";

  /// More than the five ended tasks that a slot keeps.
  private static final int RESTARTS = 8;

  private static Skep skep;

  @BeforeAll
  static void createServices(Skep shared) {
    skep = shared;
    create(
        "loop",
        "--mount type=volume,src=runs,dst=/runs --restart-delay 1ms",
        "echo >>/runs/n; n=$(wc -l </runs/n); echo run $n; [ $n -gt %d ] && exec sleep 999; exit $((n %% 5 > 0))"
            .formatted(RESTARTS));
    create("talker", "", "seq 60000; echo '{\"level\":50,\"msg\":\"the end\"}'; exec sleep 999");
  }

  /// It runs first: beside a real kill for memory, this would be "probably out of memory".
  @Test
  @Order(1)
  void another_sigkill_is_not_blamed_on_memory() {
    create("killed", "--limit-memory 16M --restart-condition none", "sh -c 'kill -9 $$'; exit $?");

    await("ps killed", "non-zero exit (137)\"");
  }

  @Test
  @Order(2)
  void a_kill_for_memory_is_named_for_a_task_and_for_one_of_its_processes() {
    create("hog", "--limit-memory 16M --restart-condition none", "sleep 1; exec " + HOG);
    create("parent", "--limit-memory 16M", "sleep 1; " + HOG + "; exec sleep 999");

    await("ps hog", "non-zero exit (137): " + OOM);
    await("ps parent", "killed: " + OOM);
    assertThat(out("why parent")).contains(OOM, "--limit-memory 32M parent");
    await("changes parent", "process killed");
    assertThat(out("changes parent")).contains(OOM);
    await("changes hog", "task failed");
    assertThat(out("changes hog")).contains(OOM).doesNotContain("process killed");
  }

  @Test
  @Order(3)
  void up_names_a_kill_for_memory_and_the_log_outlives_the_project() {
    var project =
        new ProjectOnHost(skep, "hungry")
            .compose(
                """
                services:
                  db:
                    image: IMAGE
                    entrypoint: [sh, -c, "echo hello; exec %s"]
                    mem_limit: 16m
                    volumes: ["data:/data"]
                    deploy: {restart_policy: {condition: none}, update_config: {monitor: 1m}}
                volumes: {data: {}}
                """
                    .formatted(HOG));

    var up = project.run("skep up");
    assertThat(up.exit()).isOne();
    assertThat(up.stdout() + up.stderr()).contains(OOM);
    project.run("skep compose down -v --confirm hungry").ok();
    assertThat(project.run("skep compose logs --since 1h").stdout()).contains("| hello");
  }

  @Test
  @Order(4)
  void the_end_of_a_long_log_outlives_its_service() {
    await("logs -n 1 talker", "the end");

    skep.ok(1, "service", "rm", "talker");

    Await.within(
        Skep.SOON,
        "no container",
        () -> skep.shell(1, "docker ps -aq -f name=talker").ok().isEmpty());
    var found = skep.typed(1, "logs --since 1h --pretty --raw --grep ^(1|60000)$|end talker");
    assertThat(found.stdout()).isEqualTo("60000\nERROR the end\n");
    assertThat(found.stderr()).contains("the record begins at", "long logs of talker lack");
    assertThat(skep.shell(1, "stat -c '%a %U' /var/lib/skep/logs/*/*.gz | sort -u").ok())
        .isEqualTo("600 root");
  }

  @Test
  @Order(5)
  void logs_outlive_a_crash_loop_and_a_power_cut_which_is_no_failure_of_the_tasks() {
    assertRuns(RESTARTS + 1);

    // The only manager is never Down, so its tasks are not known to have ended with it.
    skep.host(1).sync();
    skep.host(1).kill();
    skep.host(1).start();
    skep.startDaemon(1);

    assertRuns(RESTARTS + 2);
    await("changes parent", "task interrupted");
    assertThat(out("changes parent")).doesNotContain("task failed");
    assertThat(out("why parent")).doesNotContain("failure");
    assertThat(out("service purge-logs talker")).contains("deleted 1 log");
  }

  private static void assertRuns(int count) {
    await("logs loop", "run " + count);
    var lines =
        out("logs --since 1h --raw -t loop").lines().map(line -> line.split(" ", 2)).toList();
    assertThat(lines.stream().map(words -> words[1]))
        .containsExactlyElementsOf(
            IntStream.rangeClosed(1, count).mapToObj(n -> "run " + n).toList());
    assertThat(lines.stream().map(words -> Instant.parse(words[0]))).isSorted();
  }

  private static void create(String name, String options, String script) {
    var create =
        "skep service create -d --name %s --constraint node.role==manager --stop-signal KILL %s %s sh -c \"$1\""
            .formatted(name, options, skep.image("nginx"));
    skep.host(1).exec("sh", "-c", create, "sh", script).ok();
  }

  private static String out(String line) {
    return skep.typed(1, line).stdout();
  }

  private static void await(String line, String expected) {
    Await.within(Duration.ofMinutes(2), line + ": " + expected, () -> out(line).contains(expected));
  }
}
