package skep.cluster.data.backups;

import static java.io.InputStream.nullInputStream;
import static java.io.OutputStream.nullOutputStream;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import skep.cluster.data.copier.VolumeCopier;
import skep.model.BackupResult;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.TransferStream;
import skep.text.Failures;

/// Pairs a restic command that the leader has ordered with the transfer of the client that asked
/// for the command. The order and the transfer may arrive in any order. Thread-safe.
final class ResticSessions {
  private static final long WAIT_SECONDS = 60;

  private final VolumeCopier copier;

  /// The open sessions, by run id.
  private final Map<String, Session> open = new ConcurrentHashMap<>();

  private record Session(SynchronousQueue<TransferStream> client, CountDownLatch ended) {}

  ResticSessions(VolumeCopier copier) {
    this.copier = copier;
  }

  private Session session(String runId) {
    return open.computeIfAbsent(
        runId, _ -> new Session(new SynchronousQueue<>(), new CountDownLatch(1)));
  }

  /// Serves [skep.protocol.VolumeBackups#RESTIC].
  ///
  /// @param cancel cancels the run with the given id; called if this thread is interrupted
  void serve(String runId, TransferStream client, Consumer<String> cancel) throws IOException {
    var session = session(runId);
    try {
      if (!session.client().offer(client, WAIT_SECONDS, TimeUnit.SECONDS)) {
        throw new IOException("the leader has not ordered this command; try again");
      }
      session.ended().await();
    } catch (InterruptedException e) {
      cancel.accept(runId);
      throw Failures.interrupted("it was cancelled");
    } finally {
      open.remove(runId);
    }
  }

  /// Waits for the client, and then runs restic. Blocks; an interrupt cancels the run. The command
  /// never runs twice, because a restarted daemon has lost the client's transfer.
  BackupResult run(BackupOrder order, List<String> arguments) throws InterruptedException {
    var session = session(order.run().id());
    try {
      var client = session.client().poll(WAIT_SECONDS, TimeUnit.SECONDS);
      var error = client == null ? "its client did not come" : run(order, arguments, client);
      return order.run().failed(error);
    } finally {
      open.remove(order.run().id());
      session.ended().countDown();
    }
  }

  /// Runs restic for the client. Returns why restic could not finish, or an empty string if it
  /// exited, with whatever exit code.
  private String run(BackupOrder order, List<String> arguments, TransferStream client) {
    try {
      var input = new ByteArrayInputStream(client.readText().getBytes(UTF_8));
      var pieces =
          new FilterOutputStream(client.out()) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
              out.write(ByteBuffer.allocate(Integer.BYTES).putInt(length).array());
              out.write(bytes, offset, length);
            }
          };
      var restic = new ResticCommands(order.access());
      // Remove any stale lock of a cancelled command. Read-only credentials make this fail.
      var _ = copier.run(restic.of(List.of("unlock")), nullInputStream(), nullOutputStream());
      var exit = copier.run(restic.of(arguments), input, pieces);
      client.out().write(new byte[Integer.BYTES]);
      client.writeText(String.valueOf(exit.code()));
      client.writeText(exit.stderr());
      return "";
    } catch (IOException e) {
      client.fail(Failures.message(e));
      return Failures.message(e);
    }
  }
}
