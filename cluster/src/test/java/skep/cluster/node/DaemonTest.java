package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static skep.base.testing.Await.LIMIT_SECONDS;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.cluster.agent.Ingress;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.SampleSwarm;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.manager.ManagerBugs;
import skep.cluster.node.state.NodeSettings;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable;
import skep.model.ModelJson;

/// One daemon: its start, its end, and what is in its way.
@Tag("lab")
final class DaemonTest {
  @TempDir private Path directory;

  private Daemon start() throws IOException {
    return start(Ingress.NONE);
  }

  private Daemon start(Ingress ingress) throws IOException {
    return new Daemon(
        new NodeSettings(
            state(),
            socket(),
            "host1",
            _ -> new EmbeddedEngine("host1", "test", new ConcurrentHashMap<>()),
            _ -> ingress,
            "test"));
  }

  private Path state() {
    return directory.resolve("state");
  }

  private Path socket() {
    return directory.resolve("skep.sock");
  }

  private static String init(Daemon daemon, String address) throws Exception {
    return daemon.node().init(EmbeddedNodes.init(address)).get(LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  private static LocalState stateOf(Daemon daemon) {
    return daemon.node().info().join().state();
  }

  @Test
  void a_daemon_that_starts_again_is_the_same_node() throws Exception {
    String id;
    try (var first = start()) {
      id = init(first, Demo.address());
      assertThatIOException()
          .isThrownBy(this::start)
          .withMessage("another skep daemon runs on " + state());
      assertThatExceptionOfType(ApiException.class)
          .isThrownBy(() ->
              ApiClient.unix(socket())
                  .post("/swarm/init", ModelJson.write(EmbeddedNodes.init("127.0.0.1")), "again"))
          .withMessageStartingWith("This node is already part of a swarm.");
    }
    try (var second = start()) {
      assertThat(second.node().info().join().nodeId()).isEqualTo(id);
      assertThat(stateOf(second)).isEqualTo(LocalState.ACTIVE);
    }
  }

  @Test
  void a_manager_without_its_log_founds_no_second_swarm() throws Exception {
    try (var daemon = start()) {
      init(daemon, Demo.address());
    }
    var log = state().resolve("raft").resolve("raft.log");
    Files.delete(log);
    try (var daemon = start()) {
      assertThat(daemon.node().info().join().error())
          .contains(log.toString(), "nothing can be read here, restore a backup");
      assertThat(daemon.node().manager()).isEmpty();
    }
    Files.delete(log);
    Files.delete(log.resolveSibling("raft.ack"));
    try (var daemon = start()) {
      assertThat(daemon.node().info().join().error()).contains(log.toString());
      assertThat(daemon.node().manager()).isEmpty();
    }
  }

  @Test
  void a_manager_refuses_what_it_cannot_store_and_begins_again_from_its_log_after_a_bug()
      throws Exception {
    try (var daemon = start()) {
      init(daemon, Demo.address());
      assertThatARequestThatCannotBeStoredIsRefusedAndTheNextWriteWorks();
      create("before");

      for (int i = 0; i < 2; i++) {
        var broken = daemon.node().manager().orElseThrow();
        ManagerBugs.cause(
            daemon.node().member.manager().orElseThrow(), new IllegalStateException("a bug"));
        await(
            "the manager is replaced",
            () -> daemon.node().manager().filter(now -> !now.equals(broken)).isPresent());
        create("after" + i);
      }

      assertThat(ApiClient.unix(socket()).get("/services").body())
          .contains("before", "after0", "after1");
      assertThat(stateOf(daemon)).isEqualTo(LocalState.ACTIVE);
    }
  }

  @Test
  void an_agent_that_meets_a_bug_begins_again_while_the_manager_goes_on() throws Exception {
    var calls = new AtomicInteger();
    var failing =
        new Ingress() {
          @Override
          public CompletableFuture<List<PortFault>> serve(IngressTable table) {
            return CompletableFuture.completedFuture(List.of());
          }

          @Override
          public List<PortCounters> traffic() {
            if (calls.incrementAndGet() == 1) {
              throw new IllegalStateException("a bug");
            }
            return List.of();
          }
        };
    try (var daemon = start(failing)) {
      init(daemon, Demo.address());
      var manager = daemon.node().manager();

      await("it is called again", () -> calls.get() > 1);

      assertThat(daemon.node().manager()).isEqualTo(manager);
      create("web");
      await(
          "a task runs",
          () -> ApiClient.unix(socket()).get("/tasks").body().contains("\"running\""));
    }
  }

  private void assertThatARequestThatCannotBeStoredIsRefusedAndTheNextWriteWorks() {
    var spec = ModelJson.write(SampleSwarm.service("-", "bad", 1).spec());
    // Half a character: JSON allows it, UTF-8 does not.
    var poisoned = spec.replaceFirst("\"Labels\":\\{", "\"Labels\":{\"x\":\"\\\\ud800\",");
    assertThat(poisoned).contains("\\ud800");

    assertThatExceptionOfType(ApiException.class)
        .isThrownBy(() -> ApiClient.unix(socket()).post("/services/create", poisoned, "bad"))
        .satisfies(refusal -> assertThat(refusal.status()).isEqualTo(400));

    create("good");
    assertThat(ApiClient.unix(socket()).get("/services").body())
        .contains("good")
        .doesNotContain("bad");
  }

  private void create(String name) {
    var spec = ModelJson.write(SampleSwarm.service("-", name, 1).spec());
    ApiClient.unix(socket()).post("/services/create", spec, "create-" + name);
  }

  @Test
  void a_taken_port_or_an_init_that_was_cut_short_leaves_the_node_outside_and_free_to_try_again()
      throws Exception {
    var address = Demo.address();
    var port = HostPort.parse(address, 0).port();
    try (var daemon = start()) {
      var ports = List.of(port, Addresses.raftPort(port));
      for (int taken : ports) {
        try (var _ = new ServerSocket(taken, 1, InetAddress.getLoopbackAddress())) {
          assertThat(daemon.node().init(EmbeddedNodes.init(address)))
              .failsWithin(LIMIT_SECONDS, TimeUnit.SECONDS)
              .withThrowableThat()
              .withMessageContaining(String.valueOf(taken));
          assertThat(stateOf(daemon)).isEqualTo(LocalState.INACTIVE);
        }
        // A closed socket keeps its port until the thread that accepts on it has woken up.
        await("both ports are free again", () -> ports.stream().allMatch(DaemonTest::isFree));
      }
      assertThat(init(daemon, address)).isNotEmpty();
    }

    // The mark of an init that was cut short.
    Files.createFile(state().resolve("unfinished"));
    try (var daemon = start()) {
      assertThat(stateOf(daemon)).isEqualTo(LocalState.INACTIVE);
      init(daemon, Demo.address());
    }
  }

  private static boolean isFree(int port) {
    try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
