package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.lab.PassingVisitors.Visit;

/// Three managers go through rounds of deploys, crashes, previews, backups and logs, while visitors
/// come and go. Nothing that skep holds on a host may keep growing, see [Growth].
///
/// `-Dskep.soak.minutes=N` changes the length. `target/soak` gets every sample and class histogram.
@Tag("slow")
@Tag("long")
@Timeout(value = 1, unit = TimeUnit.DAYS)
final class SoakTest {
  private static final Duration LENGTH =
      Duration.ofMinutes(Integer.getInteger("skep.soak.minutes", 45));
  private static final Path RESULTS = Path.of("target/soak");
  private static final String JCMD = System.getProperty("java.home") + "/bin/jcmd";
  private static final String GAUGES = "/usr/local/bin/soak-gauges.sh";

  /// A daemon keeps its last 10,000 events in memory, and the rounds would take hours to get there.
  /// It also keeps the log since its last snapshot, which it takes after each 1,000 entries. So
  /// before each sample, tasks fill the events, and small writes end halfway between two snapshots.
  private static final String FILL_BUFFERS =
      """
      skep service create -d --name filler --replicas 3000 --constraint node.labels.none==1 $(cut -d= -f2 .env)/test/nginx
      until [ "$(skep service ps -q filler | wc -l)" = 3000 ]; do sleep 1; done
      skep service rm filler
      api='curl -sS --unix-socket /run/skep/skep.sock http://skep/skep'
      index=$($api/status | grep -o '"CommitIndex":[0-9]*' | head -n 1 | cut -d: -f2)
      $api/nodes/docker-node03/await"?seconds=0#[1-$((700 + (1800 - index % 1000) % 1000))]" -X POST\
      """;

  /// The kinds of lines that `soak-gauges.sh` prints, with their allowances.
  private enum Gauge {
    /// A process that restarts would hide its leak.
    PID(0),
    HEAP_KB(1024),
    THREADS(2),
    VIRTUAL_THREADS(4),
    DESCRIPTORS(4),
    RULES(2),
    OBJECTS(3),
    DISK_KB(256),
    /// Saved logs and recorded numbers reach their limits only after this test. The Raft log and
    /// the cache of layers vary with the pace of the rounds.
    RETAINED_KB(8192);

    final long allowance;

    Gauge(long allowance) {
      this.allowance = allowance;
    }
  }

  private final SortedMap<String, Growth> gauges = new ConcurrentSkipListMap<>();
  private final List<String> failedSteps = new ArrayList<>();

  @Test
  void nothing_keeps_growing(@TempDir Path scratch) throws IOException {
    Result.of(Skep.SOON, List.of("rm", "-rf", RESULTS.toString())).ok();
    Files.createDirectories(RESULTS);
    try (var swarm = ProjectSwarm.bootstrap(scratch)) {
      var hosts = swarm.lab().hosts();
      hosts.forEach(host -> host.install(Path.of("src/test/resources/soak-gauges.sh"), GAUGES));
      var project = Project.copy(swarm.lab(), Path.of("src/test/resources/projects/soak"));
      project.type("echo correct-horse | skep secret create backup-password -; skep up").ok();
      var visitors = new PassingVisitors(hosts);
      try (visitors) {
        long end = System.nanoTime() + LENGTH.toNanos();
        for (int round = 1; System.nanoTime() - end < 0; round += 2) {
          play(project, round);
          play(project, round + 1);
          step(project, 0, FILL_BUFFERS);
          for (var host : hosts) {
            sample(host, round);
          }
        }
      } finally {
        hosts.forEach(SoakTest::saveJournal);
        System.out.printf("served %s%nfailed %s%n", visitors.served, visitors.failed);
      }
      gauges.values().forEach(System.out::println);

      assertThat(gauges.values()).filteredOn(Growth::keepsGrowing).isEmpty();
      assertThat(gauges.values())
          .filteredOn(gauge -> gauge.name().matches(".* PID (daemon|proxy)"))
          .hasSize(2 * hosts.size())
          .allSatisfy(pid -> assertThat(pid.samples()).containsOnly(pid.samples().getFirst()));
      assertThat(failedSteps).isEmpty();
      for (var visit : Visit.values()) {
        // A crash fails the requests that are on their way.
        assertThat(visitors.failed.getOrDefault(visit, 0))
            .as("failed visits of the kind %s", visit)
            .isLessThan(visitors.served.getOrDefault(visit, 0) / 20);
      }
    }
  }

  private void play(Project project, int round) {
    step(project, 0, "echo %d | tee web/version >site/version; skep up".formatted(round));
    var victim = project.lab().host(round % 3 + 1);
    for (var service : List.of("soak_web", "soak_db")) {
      var containers = "docker ps -q -f label=com.docker.swarm.service.name=" + service;
      victim.exec("sh", "-c", containers + " | head -n 1 | xargs -r docker kill");
    }
    var preview = "PORT=%d skep %%s -f preview.yaml -p preview%d".formatted(9000 + round, round);
    step(project, 0, preview.formatted("up") + "; " + preview.formatted("down"));
    step(project, 0, "skep service wait soak_web soak_db");
    // These clients leave in the middle of their streams.
    step(
        project,
        0,
        "for c in 'logs -f soak' events; do timeout -s KILL 3 skep $c >/dev/null || :; done");
    step(project, 0, "skep logs --tail 5 soak >/dev/null; skep exec web cat /version");
    switch (round % 3) {
      case 0 -> step(project, 1, "WEB_COMMAND=/bin/crash skep up");
      case 1 -> step(project, 0, "skep backup");
      default -> step(project, 0, "skep run web true");
    }
  }

  /// The run goes on after a failed step, because its samples are still wanted.
  private void step(Project project, int exit, String line) {
    var result = project.type(line);
    if (result.exit() != exit) {
      failedSteps.add("%s: exit %d: %s".formatted(line, result.exit(), result.stderr()));
    }
  }

  private void sample(Host host, int round) throws IOException {
    var lines = host.exec("sh", GAUGES, JCMD).ok();
    var prefix = "%s-%03d".formatted(host.name(), round);
    Files.writeString(RESULTS.resolve(prefix + ".gauges"), lines + "\n");
    for (var role : List.of("daemon", "proxy")) {
      var histogram = host.root().resolve("var/tmp/" + role + ".histogram");
      Files.copy(histogram, RESULTS.resolve(prefix + "." + role));
    }
    for (var line : lines.lines().toList()) {
      var words = line.split(" ");
      var name = String.join(" ", host.name(), words[0], words[1]);
      gauges
          .computeIfAbsent(name, _ -> new Growth(name, Gauge.valueOf(words[0]).allowance))
          .samples()
          .add(Long.valueOf(words[2]));
    }
  }

  private static void saveJournal(Host host) {
    host.exec("sh", "-c", "journalctl -u 'skep*' >/var/tmp/journal");
    var journal = host.root().resolve("var/tmp/journal").toString();
    Result.of(Skep.SOON, List.of("cp", journal, RESULTS.resolve(host.name() + ".log").toString()));
  }
}
