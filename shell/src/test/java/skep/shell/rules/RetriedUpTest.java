package skep.shell.rules;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;
import skep.cluster.node.ScriptedSwarm;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.context.DaemonApi;

/// Commands that deploy outlast a slow node and a lost response.
final class RetriedUpTest {
  private static final Pattern WRITE =
      Pattern.compile("POST /skep/stacks/shop(/rollback)?(\\?(?!\\S*dryRun)\\S*)? ");

  @TempDir Path directory;

  @Test
  void a_slow_engine_inspects_each_image_once_and_all_at_the_same_time() throws IOException {
    var shop =
        ComposeDirectory.create(directory, "shop")
            .compose("services: {a: {<<: *base}, b: {<<: *base, image: registry.test/other}}");
    try (var swarm = new VirtualSwarm()) {
      var inspected = new CopyOnWriteArrayList<String>();
      var isRepeated = new CountDownLatch(1);
      swarm
          .engine(1)
          .beforeInspection(image -> {
            inspected.add(image);
            try {
              isRepeated.await();
            } catch (InterruptedException _) {
              Thread.currentThread().interrupt();
            }
          });
      var spy = new RequestSpy(swarm, 1);
      var begun = spy.seen("/skep/mount-sources", 2).thenApply(_ -> List.copyOf(inspected));
      var _ = begun.whenComplete((_, _) -> isRepeated.countDown());

      spy.run(Map.of("HOME", "/nowhere"), shop.line("up")).exits(0);

      assertThat(begun.join()).hasSize(2).isEqualTo(inspected);
    }
  }

  @Test
  void each_write_whose_response_is_lost_is_made_once_even_under_a_new_leader() throws IOException {
    var shop =
        ComposeDirectory.create(directory, "shop")
            .compose("services: {web: {<<: *base, environment: {A: '${A:-1}'}}}");
    try (var swarm = new VirtualSwarm("manager")) {
      Runnable changeLeader = () -> swarm.transferLeadership(2);
      assertThat(lossy(swarm, shop.line("up"), changeLeader).err()).contains("was lost");
      lossy(swarm, "env set -p shop A=2", () -> {});
      lossy(swarm, "rollback -p shop", () -> {});
      assertThat(swarm.skep("stack revisions shop --format {{.Revision}}:{{.Verdict}}").out())
          .isEqualTo("1:succeeded\n2:succeeded\n3:succeeded\n");
      assertThat(lossy(swarm, shop.line("down"), () -> {}).out()).contains("Removing service");
    }
  }

  /// Runs a command. Its first write of the stack is carried out, but the connection breaks before
  /// the response, and the next attempt to connect fails too.
  private static Run lossy(VirtualSwarm swarm, String line, Runnable meanwhile) {
    var daemon = DaemonDialer.unix(swarm.socket(2));
    var wasLost = new AtomicBoolean();
    var isDown = new AtomicBoolean();
    DaemonDialer dialer =
        () -> {
          if (isDown.getAndSet(false)) {
            throw new IOException("no route to host");
          }
          var connection = daemon.dial();
          var sent = new ByteArrayOutputStream();
          var out =
              new FilterOutputStream(connection.out()) {
                @Override
                public void write(byte[] bytes, int offset, int length) throws IOException {
                  sent.write(bytes, offset, length);
                  out.write(bytes, offset, length);
                }
              };
          var in =
              new FilterInputStream(connection.in()) {
                @Override
                public int read(byte[] bytes, int offset, int length) throws IOException {
                  int count = in.read(bytes, offset, length);
                  if (WRITE.matcher(sent.toString(ISO_8859_1)).lookingAt()
                      && !wasLost.getAndSet(true)) {
                    meanwhile.run();
                    isDown.set(true);
                    throw new IOException("connection reset");
                  }
                  return count;
                }
              };
          return new StreamConnection(in, out, connection);
        };
    var client = ApiClient.over("daemon", "", dialer).withTimeout(ScriptedSwarm.REQUEST_TIMEOUT);
    var run = swarm.skep(Map.of("HOME", "/nowhere"), new DaemonApi(client, _ -> {}), line).exits(0);
    assertThat(wasLost).isTrue();
    return run;
  }
}
