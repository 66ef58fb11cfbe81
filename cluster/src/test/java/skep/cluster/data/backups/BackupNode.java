package skep.cluster.data.backups;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.base.Subprocess;
import skep.cluster.Programs;
import skep.cluster.agent.MountPreparer;
import skep.cluster.data.copier.TestCopier;
import skep.cluster.data.copier.WholeCopy;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.ContainerUsage;
import skep.cluster.engine.TaskStreams.EngineFeed;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.cluster.engine.TaskStreams.ExecRequest;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.engine.TaskStreams.LogRequest;
import skep.cluster.transfer.Transfers;
import skep.model.Volume.Marker;
import skep.protocol.TransferGrant;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.protocol.model.Backup;
import skep.protocol.model.Epoch;

/// A node with {@link NodeBackups} and the real copier. Its task's commands run on this machine.
final class BackupNode implements AutoCloseable {
  static final Backup STATE =
      new Backup("c", "", Instant.EPOCH, Instant.EPOCH, true, "n1", Epoch.FIRST, 7, List.of("key"));

  final TestCopier disk;
  final NodeBackups backups;
  private final Transfers transfers;

  BackupNode(Path directory) throws IOException {
    disk = new TestCopier("n1", directory);
    transfers =
        new Transfers(
            "n1",
            request -> new TransferGrant("id", "n1", "n1", "n1", request, "n1", ""),
            _ -> {
              throw new IOException("no other node");
            });
    backups =
        new NodeBackups(
            disk.copier(),
            new LocalTask(),
            new ScratchStarter(Optional.empty(), _ -> {}, new MountPreparer() {}),
            InstantSource.system(),
            transfers::register,
            () -> CompletableFuture.completedFuture(STATE));
  }

  TransferStream open(String kind, Map<String, String> params) throws IOException {
    return transfers.open(new TransferRequest("n1", kind, params));
  }

  /// Does the leader's part of a restore.
  void install(String name) throws IOException {
    var copy =
        disk.copier().copies().stream()
            .filter(it -> it.name().equals(name))
            .findAny()
            .orElseThrow();
    var markers = new TreeMap<String, Marker>();
    copy.volumeNames().forEach(volume -> markers.put(volume, new Marker(name, 2)));
    disk.copier().install(name, copy.id(), markers);
  }

  List<String> copies() throws IOException {
    return disk.copier().copies().stream().map(WholeCopy::name).toList();
  }

  /// The output of a script that must succeed.
  static String sh(Path directory, String script) {
    return Programs.output(Subprocess.of("sh", "-ec", script).in(directory));
  }

  @Override
  public void close() {
    backups.close();
    transfers.close();
    disk.close();
  }

  private static final class LocalTask implements TaskStreams {
    @Override
    public CompletableFuture<EngineFeed<LogPiece>> logs(String taskId, LogRequest request) {
      return NONE.logs(taskId, request);
    }

    @Override
    public CompletableFuture<List<ContainerUsage>> usage() {
      return NONE.usage();
    }

    @Override
    public CompletableFuture<ExecProcess> exec(String taskId, ExecRequest request) {
      try {
        return CompletableFuture.completedFuture(
            new LocalExec(new ProcessBuilder(request.command()).start()));
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }
  }

  /// For commands with little output.
  private record LocalExec(Process process)
      implements TaskStreams.ExecProcess, TaskStreams.EngineFeed<TaskStreams.ExecEvent> {
    @Override
    public Optional<List<TaskStreams.ExecEvent>> next(Duration atMost) throws InterruptedException {
      if (!process.waitFor(atMost)) {
        return Optional.of(List.of());
      }
      try {
        return Optional.of(
            List.of(
                new TaskStreams.ExecEvent.Output(false, process.getInputStream().readAllBytes()),
                new TaskStreams.ExecEvent.Output(true, process.getErrorStream().readAllBytes()),
                new TaskStreams.ExecEvent.Exited(process.exitValue())));
      } catch (IOException e) {
        return Optional.empty();
      }
    }

    @Override
    public TaskStreams.EngineFeed<TaskStreams.ExecEvent> events() {
      return this;
    }

    @Override
    public void start() {}

    @Override
    public void write(byte[] bytes) {}

    @Override
    public void closeInput() {}

    @Override
    public void resize(int rows, int columns) {}

    @Override
    public void close() {
      process.destroyForcibly();
    }
  }
}
