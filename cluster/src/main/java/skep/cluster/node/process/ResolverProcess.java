package skep.cluster.node.process;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.cluster.overlay.linux.StandbyResolver;
import skep.ingress.log.DaemonLog;

/// The process of the {@link StandbyResolver}, `skep __resolver DIRECTORY INSTANCE`. In its
/// directory, the file `current` names the instance that is to run, its node and its table; any
/// other instance exits. The one that runs holds the file `lock`.
public final class ResolverProcess {
  private static final System.Logger LOG = System.getLogger(ResolverProcess.class.getName());

  /// Slow hosts take a minute to start a JVM.
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

  private final Path directory;
  private final ProxyProcess.Supervisor supervisor;
  private final String nodeId;
  private final Path table;
  private Optional<Long> startedNanos = Optional.empty();

  public ResolverProcess(
      Path directory, ProxyProcess.Supervisor supervisor, String nodeId, Path table) {
    this.directory = directory;
    this.supervisor = supervisor;
    this.nodeId = nodeId;
    this.table = table.toAbsolutePath();
  }

  /// Starts a process of this build and node unless there is one. Does not wait for it.
  public void ensure() {
    var prefix = "%08x-".formatted((supervisor.build() + nodeId + table).hashCode());
    try {
      if (current(directory).getFirst().startsWith(prefix) && (isLocked() || isStarting())) {
        return;
      }
      var instance = prefix + "%04x".formatted(ThreadLocalRandom.current().nextInt(1 << 16));
      startedNanos = Optional.of(System.nanoTime());
      Directories.createPrivate(directory);
      AtomicFile.at(directory.resolve("current"))
          .write(String.join("\n", instance, nodeId, table.toString()));
      supervisor.start(instance);
    } catch (IOException e) {
      LOG.log(Level.WARNING, "names will not resolve while this daemon restarts: " + e);
    }
  }

  private boolean isStarting() {
    return startedNanos
        .filter(time -> System.nanoTime() - time < START_TIMEOUT.toNanos())
        .isPresent();
  }

  private boolean isLocked() throws IOException {
    try (var lock = FileChannel.open(directory.resolve("lock"), CREATE, WRITE)) {
      return lock.tryLock() == null;
    }
  }

  /// The lines of `current`; one empty line without that file.
  private static List<String> current(Path directory) {
    try {
      return List.of(Files.readString(directory.resolve("current")).split("\n", 3));
    } catch (IOException _) {
      return List.of("");
    }
  }

  /// The process's main method.
  ///
  /// @return the exit code; after any other than 0 the supervisor starts this instance again
  public static int run(String directoryName, String instance) {
    DaemonLog.toStandardError();
    var directory = Path.of(directoryName);
    var current = current(directory);
    if (!current.getFirst().equals(instance)) {
      return 0;
    }
    try (var lock = FileChannel.open(directory.resolve("lock"), CREATE, WRITE)) {
      lock.lock();
      StandbyResolver.run(
          current.get(1), Path.of(current.get(2)), () -> current(directory).equals(current));
      if (current(directory).equals(current)) {
        Files.deleteIfExists(directory.resolve("current"));
      }
      return 0;
    } catch (IOException | InterruptedException e) {
      LOG.log(Level.ERROR, "the standby resolver ends", e);
      return 1;
    }
  }
}
