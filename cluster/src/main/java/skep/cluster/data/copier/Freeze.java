package skep.cluster.data.copier;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.cluster.data.copier.VolumeCopier.PauseExceededException;
import skep.text.GoDuration;

/// Frozen cgroups, of version 1 or 2. A watchdog process both freezes and thaws them, so no freeze
/// exists without it. It thaws at the time limit, on a signal, and when its input closes, which the
/// death of this process does too. A file lists the cgroups for {@link #thawRecorded}, in case the
/// watchdog is killed.
///
/// It writes the cgroup's files itself, because `docker pause` marks a container unhealthy.
final class Freeze implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Freeze.class.getName());

  /// In the copier's directory, while a freeze may exist.
  static final String RECORD = "frozen";

  /// Time for the watchdog to wake up and thaw, before the limit.
  private static final Duration MARGIN_MAX = Duration.ofMillis(200);

  private static final String WATCHDOG =
      """
      seconds=$1; shift
      each() {
        v1=$1 v2=$2; shift 2
        for group; do
          if [ -e "$group/freezer.state" ]; then echo "$v1" >"$group/freezer.state"
          else echo "$v2" >"$group/cgroup.freeze"; fi
        done
      }
      trap 'each THAWED 0 "$@"; exit' HUP INT PIPE TERM
      exec 3<&0
      sleep "$seconds" >/dev/null 2>&1 &
      timer=$!
      (read -r _ <&3; kill -9 "$timer") >/dev/null 2>&1 &
      reader=$!
      each FROZEN 1 "$@"
      echo
      wait "$timer"
      each THAWED 0 "$@"
      kill -9 "$reader" 2>/dev/null
      """;

  private final Path directory;
  private final List<Path> cgroups;
  private final Duration limit;
  private final Duration allowed;
  private final long startNanos;
  private final ChildProcess watchdog;

  /// Starts to freeze. Cgroups that are frozen already, as by `docker pause`, stay so afterwards.
  /// There may be one freeze at a time for a directory.
  Freeze(Path directory, List<Path> cgroups, Duration limit) throws IOException {
    this.directory = directory;
    this.cgroups = cgroups;
    this.limit = limit;
    var margin = limit.dividedBy(10);
    this.allowed = limit.minus(margin.compareTo(MARGIN_MAX) < 0 ? margin : MARGIN_MAX);
    var own = new ArrayList<String>();
    for (var cgroup : cgroups) {
      if (!isFrozen(cgroup)) {
        own.add(cgroup.toString());
      }
    }
    Files.write(directory.resolve(RECORD), own);
    var seconds = BigDecimal.valueOf(allowed.toMillis(), 3).toPlainString();
    var command = new ArrayList<>(List.of("sh", "-c", WATCHDOG, "skep-thaw", seconds));
    command.addAll(own);
    this.startNanos = System.nanoTime();
    this.watchdog = new ChildProcess(command, Path.of("/"), Map.of(), Guard.NONE);
  }

  /// Waits until no process runs. One in a slow system call delays that.
  void await() throws IOException {
    var _ = watchdog.stdout().read();
    for (var cgroup : cgroups) {
      while (!isFrozen(cgroup)) {
        requireTime();
        try {
          Thread.sleep(2);
        } catch (InterruptedException e) {
          throw ChildProcess.cancelled();
        }
      }
    }
  }

  Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  void requireTime() throws PauseExceededException {
    if (elapsed().compareTo(allowed) >= 0) {
      throw new PauseExceededException(
          "the copy was given up: it needs a freeze of more than %s"
              .formatted(GoDuration.format(limit)),
          limit);
    }
  }

  /// Fails unless everything was frozen until now.
  void requireUnbroken() throws IOException {
    for (var cgroup : cgroups) {
      if (!isFrozen(cgroup)) {
        requireTime();
        throw new IOException("the copy was given up: a container was thawed during it");
      }
    }
    requireTime();
  }

  private static boolean isFrozen(Path cgroup) throws IOException {
    try {
      return isVersion1(cgroup)
          ? Files.readString(cgroup.resolve("freezer.state")).strip().equals("FROZEN")
          : Files.readAllLines(cgroup.resolve("cgroup.events")).contains("frozen 1");
    } catch (NoSuchFileException e) {
      throw new IOException("the copy was given up: a container ended during it", e);
    }
  }

  private static boolean isVersion1(Path cgroup) {
    return Files.exists(cgroup.resolve("freezer.state"));
  }

  @Override
  public void close() throws IOException {
    try (watchdog) {
      watchdog.stdin().close();
      var _ = watchdog.await();
    } finally {
      thawRecorded(directory);
    }
  }

  /// Ends a freeze that a killed watchdog left.
  static void thawRecorded(Path directory) throws IOException {
    var record = directory.resolve(RECORD);
    if (Files.notExists(record)) {
      return;
    }
    for (var line : Files.readAllLines(record)) {
      var cgroup = Path.of(line);
      try {
        if (isVersion1(cgroup)) {
          Files.writeString(cgroup.resolve("freezer.state"), "THAWED\n");
        } else if (Files.exists(cgroup.resolve("cgroup.freeze"))) {
          Files.writeString(cgroup.resolve("cgroup.freeze"), "0\n");
        }
      } catch (IOException e) {
        LOG.log(Level.WARNING, "cannot thaw " + cgroup + ": " + e);
      }
    }
    Files.delete(record);
  }
}
