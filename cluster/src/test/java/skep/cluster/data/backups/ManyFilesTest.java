package skep.cluster.data.backups;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.data.backups.BackupNode.sh;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.CopyRound;
import skep.cluster.data.copier.TestCopier;
import skep.model.BackupRunBuilder;
import skep.model.StandbyPolicy;
import skep.model.VolumeBackup.BackupSource;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.BackupCalls.RepositoryAccess;
import skep.spec.BackupOptions;

/// A volume of `-Dskep.files` files gets standby rounds and a backup with the default pause, while
/// a writer runs. Prints what each costs, for both ends together.
@Tag("slow")
@Timeout(7200)
class ManyFilesTest {
  /// The default is just above the size from which the copier watches a volume for changes.
  private static final int FILES = Integer.getInteger("skep.files", 12_000);

  private static final int FILES_PER_DIRECTORY = 250;

  /// Reads sizes and paths. Prints the number of empty old files, and the paths of all others.
  private static final String SUMMARY =
      "awk '$1 == 0 && $2 ~ /old/ {n++; next} {print $2} END {print n}'";

  @Test
  void many_files_are_copied_at_one_instant_within_the_default_pause(@TempDir Path directory)
      throws Exception {
    TestCopier.requireProgram("restic");
    WeakRepository.create(directory.resolve("repo"), "x");
    try (var node = new BackupNode(directory.resolve("n1"));
        var standby = new TestCopier("n2", directory.resolve("n2"))) {
      node.disk.connect(standby);
      var data = node.disk.volume("data");
      Files.createDirectory(data.resolve("new"));
      for (int i = 0; i < FILES; i++) {
        if (i % FILES_PER_DIRECTORY == 0) {
          Files.createDirectories(data.resolve(oldFile(i)).getParent());
        }
        Files.createFile(data.resolve(oldFile(i)));
      }
      try (var writer = new Application(data, node.disk.startWriter("app"))) {
        for (int i = 1; i <= Integer.getInteger("skep.rounds", 2); i++) {
          var round =
              new CopyRound(
                  "c",
                  List.of("data"),
                  new TreeMap<>(),
                  Optional.of("n2"),
                  CopyRound.Mode.FROZEN,
                  StandbyPolicy.DEFAULT_MAX_PAUSE);
          var cost = writer.measure();
          var copy = node.disk.copier().round(round, _ -> {}).copy().orElseThrow();
          cost.print("standby round " + i, writer);
          var tree = directory.resolve("n2/skep-copies/copies/c/%s/tree".formatted(copy.id()));
          assertOneInstant(sh(tree, "find data -type f -printf '%s /%p\\n' | " + SUMMARY));
        }
        var options =
            BackupOptions.ofFlags(Map.of("repo", directory + "/repo", "password-secret", "pw"));
        var source = new BackupSource("n1", "n1", List.of("data"), new TreeMap<>(), "");
        var run = BackupRunBuilder.builder().id("1").plan(options.plan()).source(source).build();
        var access =
            new RepositoryAccess(
                options.repository(), new TreeMap<>(Map.of("pw", "x")), Optional.empty());
        var order =
            new BackupOrder(
                "data", run, access, "swarm", true, Optional.empty(), Optional.empty(), List.of());
        var cost = writer.measure();
        while (node.backups.run(order).result().isEmpty()) {
          assertThat(writer.ended).isNotDone();
        }
        cost.print("backup", writer);
        assertThat(node.backups.run(order).result().orElseThrow().error()).isEmpty();
        assertOneInstant(
            sh(
                directory,
                "RESTIC_PASSWORD=x restic -r repo --no-cache ls -l latest | awk '/^-/ {print $4, $7}' | "
                    + SUMMARY));
      }
    }
  }

  private static String oldFile(int i) {
    int directory = i / FILES_PER_DIRECTORY;
    return "old/%d/%d/upload-%012d.jpg".formatted(directory / 64, directory % 64, i);
  }

  /// Even steps add a file, and odd ones change an old file, far from the last.
  private static String fileOf(int step) {
    return step % 2 == 0 ? "new/" + step : oldFile((int) (step * 7919L % FILES));
  }

  /// The copy has the first steps, and no other.
  private static void assertOneInstant(String summary) {
    var lines = summary.lines().toList();
    int steps = lines.size() - 1;
    assertThat(steps).isGreaterThan(2);
    assertThat(lines.subList(0, steps))
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, steps).mapToObj(step -> "/data/" + fileOf(step)).toList());
    assertThat(lines.getLast()).isEqualTo(String.valueOf(FILES - steps / 2));
  }

  /// Writes five files a second, unless its simulated cgroup is frozen.
  private static final class Application implements AutoCloseable {
    private final CompletableFuture<Void> ended;
    private volatile boolean isStopped;
    private final AtomicLong longestPauseNanos = new AtomicLong();

    Application(Path data, Path freezer) {
      ended =
          CompletableFuture.runAsync(
              () -> write(data, freezer), work -> Thread.ofPlatform().daemon().start(work));
    }

    private void write(Path data, Path freezer) {
      try {
        int step = 0;
        long thawed = System.nanoTime();
        for (long tick = 0; !isStopped; tick++) {
          if (Files.readString(freezer).startsWith("THAWED")) {
            thawed = System.nanoTime();
            if (tick % 20 == 0) {
              Files.writeString(data.resolve(fileOf(step++)), "x", StandardOpenOption.CREATE);
            }
          }
          longestPauseNanos.accumulateAndGet(System.nanoTime() - thawed, Math::max);
          LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    Cost measure() throws IOException {
      longestPauseNanos.set(0);
      ManagementFactory.getMemoryPoolMXBeans().forEach(pool -> pool.resetPeakUsage());
      return new Cost(Instant.now(), Cost.cpuSeconds());
    }

    @Override
    public void close() {
      isStopped = true;
      ended.join();
    }
  }

  private record Cost(Instant start, long cpuAtStart) {
    /// Of this process and its ended children.
    static long cpuSeconds() throws IOException {
      var stat = Files.readString(Path.of("/proc/self/stat"));
      var fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      return IntStream.range(11, 15).mapToLong(i -> Long.parseLong(fields[i])).sum() / 100;
    }

    void print(String what, Application writer) throws IOException {
      long heapBytes =
          ManagementFactory.getMemoryPoolMXBeans().stream()
              .filter(pool -> pool.getType() == MemoryType.HEAP)
              .mapToLong(pool -> pool.getPeakUsage().getUsed())
              .sum();
      System.out.printf(
          "%s of %d files: %d s, %d s of CPU, pause %d ms, heap %d MiB%n",
          what,
          FILES,
          Duration.between(start, Instant.now()).toSeconds(),
          cpuSeconds() - cpuAtStart,
          writer.longestPauseNanos.get() / 1_000_000,
          heapBytes >> 20);
    }
  }
}
