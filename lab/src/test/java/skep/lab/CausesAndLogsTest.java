package skep.lab;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Kills for memory, saved logs and a reboot, on real Engines.
@Tag("lab")
@Tag("slow")
final class CausesAndLogsTest {
  private static final String OOM = "out of memory (limit 16MiB)";
  private static final String HOG = "awk 'BEGIN { s = \"x\"; while (1) s = s s }'";

  private final Skep skep = Skep.onFreshHosts(2);
  private final SoftAssertions softly = new SoftAssertions();

  private void create(String name, int host, String options, String script) {
    var words =
        "service create -d --name %s --constraint node.role==%s --stop-grace-period 1s --entrypoint /bin/sh %s %s -c"
            .formatted(name, host == 1 ? "manager" : "worker", options, skep.image("nginx"));
    var _ =
        skep.ok(
            1,
            Stream.concat(Stream.of(words.split(" +")), Stream.of(script)).toArray(String[]::new));
  }

  private String out(String line) {
    return skep.typed(1, line).stdout();
  }

  private Result shown(String line) {
    var result = skep.typed(1, line);
    var text = result.stdout();
    System.out.printf(
        "$ skep %s: exit %d%n%s%s",
        line, result.exit(), text.substring(0, Math.min(1500, text.length())), result.stderr());
    return result;
  }

  private void await(String line, String expected) {
    softly
        .assertThatCode(
            () ->
                Await.within(
                    Duration.ofMinutes(3),
                    line + ": " + expected,
                    () -> out(line).contains(expected)))
        .doesNotThrowAnyException();
  }

  @Test
  void causes_are_named_and_logs_outlive_their_tasks() {
    skep.form("worker");
    var counter = "--mount type=volume,src=runs,dst=/runs --restart-delay 1ms";
    create(
        "loop",
        2,
        counter,
        "echo >>/runs/n; n=$(wc -l </runs/n); echo run $n; [ $n -gt 50 ] && exec sleep 999; exit $((n % 5 > 0))");
    create(
        "killed", 1, "--limit-memory 16M --restart-condition none", "sh -c 'kill -9 $$'; exit $?");
    // Beside a real OOM kill on the same host, it would be "probably out of memory".
    await("ps killed", "non-zero exit (137)\"");
    create("hog", 1, "--limit-memory 16M --restart-condition none", "sleep 1; exec " + HOG);
    create("parent", 1, "--limit-memory 16M", "sleep 1; " + HOG + "; exec sleep 999");
    create("talker", 1, "", "seq 60000; echo '{\"level\":50,\"msg\":\"the end\"}'; exec sleep 999");

    memory();
    removal();
    crashLoop();
    deadNode();
    softly.assertAll();
  }

  private void memory() {
    await("ps hog", "non-zero exit (137): " + OOM);
    await("ps parent", "killed: " + OOM);
    var _ = shown("ps hog parent killed");
    softly.assertThat(shown("why parent").stdout()).contains(OOM, "--limit-memory 32M parent");
    softly.assertThat(shown("changes parent").stdout()).contains("process killed", OOM);
    var file =
        """
        services:
          db: {image: "%s", mem_limit: 16m, volumes: ["data:/data"], entrypoint: [sh, -c, "echo hello; exec awk 'BEGIN { s = 1; while (1) s = s s }'"]}
        volumes: {data: {}}
        """
            .formatted(skep.image("nginx"));
    var _ = skep.shell(1, "cat >/tmp/hog.yaml <<'END'\n" + file + "END").ok();
    var up = shown("up -p shop -f /tmp/hog.yaml --timeout 20s");
    softly.assertThat(up.stdout() + up.stderr()).contains(OOM);
    var _ = shown("compose -p shop -f /tmp/hog.yaml down -v --confirm shop");
    softly
        .assertThat(shown("compose -p shop -f /tmp/hog.yaml logs --since 1h").stdout())
        .contains("| hello");
    softly
        .assertThat(shown("changes hog").stdout())
        .contains("task failed", OOM)
        .doesNotContain("process killed");
  }

  private void removal() {
    await("logs -n 1 talker", "the end");
    var _ = skep.ok(1, "service", "rm", "talker", "hog", "killed");
    long removed = System.nanoTime();
    Await.within(
        Duration.ofMinutes(1),
        "no container",
        () -> skep.shell(1, "docker ps -aq -f name=talker").ok().isEmpty());
    System.out.println("removed after " + Duration.ofNanos(System.nanoTime() - removed));
    var found = shown("logs --since 1h --pretty --raw --grep ^(1|60000)$|end talker");
    softly.assertThat(found.stdout()).isEqualTo("60000\nERROR the end\n");
    softly.assertThat(found.stderr()).contains("the record begins at", "long logs of talker lack");
    System.out.println("lines kept: " + out("logs --since 1h talker").lines().count());
    softly
        .assertThat(skep.shell(1, "stat -c '%a %U' /var/lib/skep/logs/*/*.gz | sort -u").stdout())
        .isEqualTo("600 root\n");
  }

  private void crashLoop() {
    await("logs loop", "run 51");
    assertRuns();
  }

  private void assertRuns() {
    List<String> lines = out("logs --since 1h --raw -t loop").lines().limit(51).toList();
    softly
        .assertThat(lines.stream().map(line -> line.substring(line.lastIndexOf(' ') + 1)).toList())
        .isEqualTo(Stream.iterate(1, n -> n + 1).limit(51).map(String::valueOf).toList());
    softly
        .assertThat(lines.stream().map(line -> Instant.parse(line.split(" ", -1)[0])).toList())
        .isSorted();
  }

  private void deadNode() {
    skep.host(2).sync();
    skep.host(2).kill();
    await("node ls", "Down");
    var other = shown("logs --since 1h --grep end talker");
    softly.assertThat(other.exit()).isZero();
    softly.assertThat(other.stderr()).contains("its saved logs are missing: the node is down");
    softly.assertThat(shown("logs --since 1h loop").exit()).isEqualTo(8);

    skep.host(2).start();
    skep.startDaemon(2);
    await("logs loop", "run 52");
    assertRuns();

    // The only manager is never Down, so its tasks are not known to have ended with it.
    skep.host(1).sync();
    skep.host(1).kill();
    skep.host(1).start();
    skep.startDaemon(1);
    await("changes parent", "task interrupted");
    softly.assertThat(shown("changes parent").stdout()).doesNotContain("task failed");
    softly.assertThat(shown("why parent").stdout()).doesNotContain("failure");
    var _ = shown("logs -n 1 loop");
    softly.assertThat(shown("service purge-logs talker").stdout()).contains("deleted 1 log");
  }
}
