package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Prints what recorded numbers cost. It needs an idle machine, and no figure fails it.
@Tag("slow")
@Tag("long")
final class StatsBenchmark {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration WARM_UP = Duration.ofMinutes(1);
  private static final Duration MEASURED = Duration.ofMinutes(Long.getLong("skep.minutes", 3));
  private static final int TASKS = 30;

  /// CPU ticks of all processes of a host, the Engine's too.
  private static final String TICKS =
      "cat /proc/[0-9]*/stat 2>/dev/null | sed 's/.*) //' | awk '{t += $12 + $13} END {print t}'";

  private final Skep skep = Skep.onFreshHosts(3, "--disk", "1G");

  /// Two workers run the same tasks at the same time, and only one of them records.
  @Test
  void recording_on_a_node_with_30_tasks() throws InterruptedException {
    skep.shell(3, "SKEP_STATS=off setsid skep daemon >>/var/log/skep.log 2>&1 </dev/null &").ok();
    Await.within(TIMEOUT, "the daemon answers", () -> skep.isAnswering(3));
    skep.form("worker", "worker");
    for (int host : List.of(2, 3)) {
      skep.typed(
              1,
              "service create -d --name s%d --replicas %d --constraint node.hostname==docker-node0%d %s"
                  .formatted(host, TASKS, host, skep.image("nginx")))
          .ok();
    }
    Await.within(
        TIMEOUT, "all run", () -> skep.running("s2", 2) + skep.running("s3", 3) == 2 * TASKS);
    Thread.sleep(WARM_UP);

    long on = -ticks(2);
    long off = -ticks(3);
    Thread.sleep(MEASURED);
    on += ticks(2);
    off += ticks(3);

    var footprint = Footprint.of(skep);
    // A tick is 1 % of a core for a second.
    note("CPU of the host that records, % of a core", (double) on / MEASURED.toSeconds());
    note("CPU of the other, % of a core", (double) off / MEASURED.toSeconds());
    note("recording: CPU, % of a core (aim 1)", (double) (on - off) / MEASURED.toSeconds());
    note("recording: PSS, MB (aim 10)", footprint.pssMegabytes(2) - footprint.pssMegabytes(3));
    assertThat(skep.socket(1).exchange("GET", "/skep/stats/history?name=s2", ""))
        .contains("CPUPercent");
  }

  private long ticks(int host) {
    return Long.parseLong(skep.shell(host, TICKS).ok());
  }

  /// Two weeks of three nodes with 30 services and 5 routes each.
  @Test
  void queries() throws IOException, InterruptedException {
    skep.form();
    skep.stopDaemon(1);
    var writer =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "-cp",
                Skep.jar() + ":" + Path.of("../cluster/target/test-classes"),
                "skep.cluster.stats.SampleFrames",
                skep.host(1).root().resolve("var/lib/skep/stats").toString())
            .inheritIO()
            .start();
    assertThat(writer.waitFor()).isZero();
    skep.startDaemon(1);
    Await.within(TIMEOUT, "the swarm is back", () -> skep.run(1, "node", "ls").exit() == 0);
    note(
        "two weeks on disk, MB",
        Double.parseDouble(skep.shell(1, "du -sm /var/lib/skep/stats | cut -f1").ok()));

    time("a day of one service (aim 300)", "history?name=shop_s1&", Duration.ofDays(1));
    time("two weeks of everything", "history?points=100&", Duration.ofDays(14));
    time("two weeks of incidents", "incidents?", Duration.ofDays(14));
  }

  private void time(String what, String query, Duration range) throws IOException {
    var socket = new UnixHttp(skep.host(1).root().resolve("run/skep/skep.sock"));
    var times = new ArrayList<Double>();
    for (int round = 0; round < 6; round++) {
      var path = "/skep/stats/" + query + "since=" + Instant.now().minus(range).getEpochSecond();
      long started = System.nanoTime();
      var response = socket.ask(UnixHttp.Request.get(path), TIMEOUT).body();
      times.add((System.nanoTime() - started) / 1e6);
      if (response.contains("no time to read")) {
        System.out.println(what + ": cut short");
      }
    }
    note(what + ": first, ms", times.getFirst());
    note(what + ": median of the next 5, ms", SwarmBenchmark.median(times.subList(1, 6)));
  }

  private static void note(String what, double value) {
    System.out.printf(Locale.ROOT, "%-60s %8.2f%n", what, value);
  }
}
