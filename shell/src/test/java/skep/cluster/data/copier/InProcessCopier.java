package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.client.DaemonDialer;
import skep.cluster.data.copier.CopierCalls.CopierOperation;
import skep.cluster.data.copier.CopierCalls.RunCall;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.cluster.data.copier.WatchedVolumes.WatchSettings;
import skep.cluster.transfer.Connections;
import skep.model.ModelJson;
import skep.protocol.TransferStream;

/// The real copier in this process, except that it runs `restic.sh` in place of restic, which takes
/// about a second for each call to derive its key.
public final class InProcessCopier implements DaemonDialer {
  private final CopierServer server;
  private final String restic;
  private volatile CompletableFuture<?> mayInstall = CompletableFuture.allOf();

  public InProcessCopier(Path directory) throws IOException {
    server =
        new CopierServer(
            Files.createDirectories(directory),
            new UnsyncedDisk(),
            InstantSource.system(),
            WatchSettings.DEFAULT);
    try (var in = Objects.requireNonNull(InProcessCopier.class.getResourceAsStream("restic.sh"))) {
      restic = new String(in.readAllBytes(), UTF_8);
    }
  }

  /// Skips the test if copies cannot be made on this machine.
  public static void requirePrograms() {
    assumeTrue(ChildProcess.lookUp("rsync").isPresent(), "no rsync program on the PATH");
  }

  /// No restored copy becomes the data of a volume before `release` completes.
  public void holdInstallsUntil(CompletableFuture<?> release) {
    mayInstall = release;
  }

  @Override
  public Connection dial() throws IOException {
    var pair = Connections.pair();
    var daemon = TransferStream.over(pair.far(), "the daemon");
    var _ = ChildProcess.thread(() -> forward(daemon));
    return pair.near();
  }

  private void forward(TransferStream daemon) {
    try (daemon) {
      var operation = CopierOperation.valueOf(daemon.readText());
      var dataRoot = daemon.readText();
      var argument = daemon.readText();
      if (operation == CopierOperation.INSTALL) {
        mayInstall.join();
      }
      var pair = Connections.pair();
      var _ = ChildProcess.thread(() -> server.serve(pair.far()));
      try (var copier = TransferStream.over(pair.near(), "the copier")) {
        copier.writeText(operation.name());
        copier.writeText(dataRoot);
        copier.writeText(operation == CopierOperation.RUN ? withoutRestic(argument) : argument);
        var _ = ChildProcess.thread(() -> copy(daemon, copier));
        copy(copier, daemon);
      }
    } catch (IOException _) {
      // The daemon has cancelled the call.
    }
  }

  private String withoutRestic(String argument) {
    var call = ModelJson.read(RunCall.class, argument);
    var program = call.program();
    if (program.tool() != Tool.RESTIC) {
      return argument;
    }
    var words = new ArrayList<>(List.of("-c", restic, "restic"));
    words.addAll(program.arguments());
    var script =
        new CopierProgram(Tool.SH, words, program.environment(), program.files(), Optional.empty());
    return ModelJson.write(new RunCall(script, call.directory()));
  }

  /// A failed write is not passed on, because the response of that end may still be unread.
  private static void copy(TransferStream from, TransferStream to) {
    var buffer = new byte[8192];
    try {
      for (int count = read(from, buffer, to); count >= 0; count = read(from, buffer, to)) {
        to.out().write(buffer, 0, count);
      }
      to.out().close();
    } catch (IOException _) {
      // The other direction reports it.
    }
  }

  private static int read(TransferStream from, byte[] buffer, TransferStream to)
      throws IOException {
    try {
      return from.in().read(buffer);
    } catch (IOException e) {
      to.fail(String.valueOf(e.getMessage()));
      throw e;
    }
  }

  /// Syncing the whole file system would wait for everything else on the machine.
  private static final class UnsyncedDisk extends StoreDisk {
    @Override
    void sync(Path path) {}
  }
}
