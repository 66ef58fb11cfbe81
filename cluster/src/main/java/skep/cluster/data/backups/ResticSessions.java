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
import skep.base.Failures;
import skep.client.BackupCalls.BackupOrder;
import skep.client.TransferStream;
import skep.cluster.data.copier.VolumeCopier;
import skep.model.BackupResult;

/// Joins a run of restic, which the leader has ordered, with the transfer of its client. Either may
/// come first. Thread-safe.
final class ResticSessions {
  private static final long WAIT_SECONDS = 60;

  private final VolumeCopier copier;

  /// By the id of the run.
  private final Map<String, Session> open = new ConcurrentHashMap<>();

  private record Session(SynchronousQueue<TransferStream> client, CountDownLatch ended) {}

  ResticSessions(VolumeCopier copier) {
    this.copier = copier;
  }

  private Session session(String runId) {
    return open.computeIfAbsent(
        runId, _ -> new Session(new SynchronousQueue<>(), new CountDownLatch(1)));
  }

  /// Serves [skep.client.VolumeBackups#RESTIC].
  ///
  /// @param cancel ends a run by its id, after an interrupt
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

  /// Blocks; an interrupt cancels it. A restarted daemon has no client, so nothing runs twice.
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

  /// Returns why restic has not run to its end, or an empty text.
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
      // A cancelled command leaves a stale lock. Read-only credentials cannot remove one.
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
