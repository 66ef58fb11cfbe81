package skep.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.LIMIT_SECONDS;
import static skep.cluster.raft.TestManager.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jgroups.Event;
import org.jgroups.JChannel;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.stack.IpAddress;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.cluster.raft.JGroupsTransport.JGroupsConfig;
import skep.protocol.model.Epoch;

/// Real managers in one JVM: JGroups on loopback with mutual TLS, logs on disk.
@Tag("lab")
class RaftGroupTest {
  private static final List<String> FOUNDERS = List.of("n1", "n2", "n3");

  private final TestCa ca = new TestCa("swarm");
  private final TreeMap<String, TestManager> managers = new TreeMap<>();

  @TempDir private Path directory;

  @AfterEach
  void stop_all() {
    managers.values().forEach(TestManager::close);
  }

  @Test
  void a_killed_leader_is_replaced_and_comes_back_from_disk_despite_silent_connections()
      throws IOException {
    startAll(FOUNDERS);
    write("a=1");
    var killed = leader();

    taken(killed.id).kill();
    write("a=2");
    var silent = new ArrayList<Socket>();
    for (var address : peers().values()) {
      for (int i = 0; i < 50; i++) {
        silent.add(new Socket(address.getAddress(), address.getPort()));
      }
    }
    var back = start(killed.id);
    until(() -> "2".equals(back.state.get("a")));
    for (var socket : silent) {
      socket.close();
    }
    assertThat(read("a")).contains("2");
    assertThat(leader().group.status().voters()).containsExactly("n1", "n2", "n3");
    until(() -> leader().group.status().reachable().size() == 3);
  }

  @Test
  void a_few_large_entries_cause_a_snapshot() throws IOException {
    startAll(FOUNDERS);
    var large = "a=" + "x".repeat(500_000);

    IntStream.range(0, 52).forEach(_ -> write(large));

    until(() -> managers.values().stream().allMatch(each -> each.hasTakenSnapshot));
  }

  /// The heartbeat timeout is 750 ms, so this needs a machine that is not overloaded.
  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"2000, 0", "0, 2000"})
  void a_slow_snapshot_causes_no_election(int leaderMillis, int followerMillis) throws IOException {
    startAll(FOUNDERS);
    var leader = leader();
    leader.write("a=1");
    until(() -> managers.values().stream().allMatch(each -> each.state.containsKey("a")));
    managers
        .values()
        .forEach(each ->
            each.snapshotTime = Duration.ofMillis(each == leader ? leaderMillis : followerMillis));
    var term = leader.group.status().term();

    for (int round = 0; round < RaftGroupConfig.DEFAULT_SNAPSHOT_EVERY / 20; round++) {
      IntStream.range(0, 20)
          .mapToObj(number -> leader.group.propose(("a=" + number).getBytes(UTF_8)))
          .toList()
          .forEach(TestManager::await);
    }
    until(() -> managers.values().stream().allMatch(each -> each.hasTakenSnapshot));
    leader.write("a=last");

    assertThat(managers.values()).allMatch(each -> each.group.status().term() == term);
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"2000, 0", "0, 2000", "2000, 2000"})
  void a_slow_disk_causes_no_election(int leaderMillis, int followerMillis) throws IOException {
    startAll(FOUNDERS);
    var leader = leader();
    leader.write("a=1");
    until(() -> managers.values().stream().allMatch(each -> each.state.containsKey("a")));
    var term = leader.group.status().term();
    for (var each : managers.values()) {
      each.writeTime = Duration.ofMillis(each == leader ? leaderMillis : followerMillis);
    }

    leader.write("a=2");
    managers.values().forEach(each -> each.writeTime = Duration.ZERO);
    leader.write("a=3");

    assertThat(managers.values()).allMatch(each -> each.group.status().term() == term);
  }

  @Tag("slow")
  @Test
  void a_leader_whose_disk_hangs_is_replaced() throws IOException {
    startAll(FOUNDERS);
    var leader = leader();
    leader.write("a=1");
    leader.writeTime = DiskPause.WRITE_MAX.multipliedBy(2);

    var _ = leader.group.propose("a=2".getBytes(UTF_8));

    until(
        () -> managers.values().stream().anyMatch(m -> m != leader && m.group.status().isLeader()));
    leader.writeTime = Duration.ZERO;
  }

  @Test
  void members_come_and_go_and_a_full_restart_keeps_everything() throws IOException {
    startAll(FOUNDERS);
    write("a=1");
    for (var id : List.of("n4", "n5")) {
      start(id);
      await(leader().group.addLearner(id));
      await(leader().group.promote(id));
    }
    await(leader().group.remove("n2"));
    taken("n2").close();
    write("b=2");
    assertThat(leader().group.status().voters()).containsExactly("n1", "n3", "n4", "n5");

    var ids = List.copyOf(managers.keySet());
    List.copyOf(managers.values()).forEach(TestManager::close);
    managers.clear();
    startAll(ids);

    assertThat(read("a")).contains("1");
    assertThat(read("b")).contains("2");
    assertThat(leader().group.status().voters()).containsExactly("n1", "n3", "n4", "n5");
  }

  @Test
  void leadership_goes_where_it_is_sent_and_followers_refuse_writes() throws IOException {
    startAll(FOUNDERS);
    var old = leader();
    var next = managers.values().stream().filter(m -> m != old).findFirst().orElseThrow();

    await(old.group.transferLeadership(next.id));
    until(() -> next.group.status().isLeader());
    until(() -> old.group.status().leaderId().equals(Optional.of(next.id)));

    assertThatThrownBy(() -> old.write("a=1"))
        .hasRootCauseInstanceOf(RaftGroupException.NotLeader.class)
        .hasRootCauseMessage("the leader is " + next.id);
  }

  /// As the first member of a view does while it merges it with another.
  @Test
  @Timeout(LIMIT_SECONDS)
  void a_manager_starts_though_the_first_of_the_view_lets_nobody_in() throws Exception {
    var tcp = new TCP();
    tcp.setBindAddress(InetAddress.getLoopbackAddress());
    tcp.setBindPort(7800);
    var gms = new GMS();
    try (var busy = new JChannel(tcp, new TCPPING(), new NAKACK2(), new UNICAST3(), gms)) {
      busy.connect("skep-managers");
      gms.suspendViewHandler();
      var at = (IpAddress) busy.down(new Event(Event.GET_PHYSICAL_ADDRESS, busy.address()));
      var peer = TestManager.loopback(at.getPort());

      try (var transport =
          JGroupsTransport.open(
              new JGroupsConfig(
                  "n1",
                  TestManager.loopback(0),
                  Optional.empty(),
                  new TreeMap<>(Map.of("n2", peer)),
                  Optional.empty()))) {
        assertThat(transport.reachable()).containsExactly("n1");
      }
    }
  }

  @Test
  void messages_do_not_wait_for_the_carriers_of_virtual_threads() throws IOException {
    var address = TestManager.loopback(0);
    try (var first =
            JGroupsTransport.open(
                new JGroupsConfig(
                    "n1", address, Optional.empty(), new TreeMap<>(), Optional.empty()));
        var second =
            JGroupsTransport.open(
                new JGroupsConfig(
                    "n2",
                    address,
                    Optional.empty(),
                    new TreeMap<>(Map.of("n1", first.address())),
                    Optional.empty()))) {
      var receiver = new CompletableFuture<Thread>();
      first.receive(_ -> receiver.complete(Thread.currentThread()));

      until(() -> {
        second.send("n1", new byte[] {1});
        return receiver.isDone();
      });

      assertThat(receiver.join().isVirtual()).isFalse();
      assertThat(receiver.join().isDaemon()).isTrue();
    }
  }

  @Test
  void a_peer_with_another_ca_sees_nobody() throws IOException {
    startAll(FOUNDERS);
    write("secret=1");

    try (var foreign =
        JGroupsTransport.open(
            new JGroupsConfig(
                "n9",
                TestManager.loopback(0),
                Optional.empty(),
                peers(),
                Optional.of(
                    TestManager.security(new TestCa("swarm").contextFor("n9"), Epoch.FIRST))))) {
      long rounds = leader().group.status().commitIndex();
      write("secret=2");
      until(() -> leader().group.status().commitIndex() > rounds);

      assertThat(foreign.reachable()).containsExactly("n9");
      assertThat(leader().group.status().reachable()).doesNotContain("n9");
    }
  }

  private void startAll(Collection<String> ids) throws IOException {
    for (var id : ids) {
      start(id);
    }
  }

  @Test
  void the_last_of_three_founds_a_new_cluster_that_ignores_and_notifies_the_earlier_managers()
      throws IOException {
    startAll(FOUNDERS);
    write("a=1");
    until(() -> managers.values().stream().allMatch(m -> "1".equals(m.state.get("a"))));
    List.copyOf(managers.values()).forEach(TestManager::close);
    managers.clear();
    var second = new Epoch(2, "x");
    try (var log = RaftLog.open(new DirectoryStorage(directory.resolve("n2"), SimDisk.KEY))) {
      log.forceNewCluster("n2", second, List.of("forced=1".getBytes(UTF_8)));
      assertThat(log.epoch()).isEqualTo(second);
    }
    startAll(List.of("n2"));
    var alone = leader();
    assertThat(alone.read("a")).contains("1");
    assertThat(alone.read("forced")).contains("1");
    alone.write("a=2");

    // A majority of the old group, which can elect a leader and goes on writing.
    var n1 = start("n1");
    var n3 = start("n3");

    until(() -> n1.outdatedBy.equals(Optional.of(second)));
    until(() -> n3.outdatedBy.equals(Optional.of(second)));
    assertThat(alone.group.status().isLeader()).isTrue();
    assertThat(alone.group.status().voters()).containsExactly("n2");
    assertThat(alone.read("a")).contains("2");
    assertThat(alone.outdatedBy).isEmpty();

    taken("n1").close();
    taken("n3").close();
    start("n7", second);
    await(alone.group.addLearner("n7"));
    await(alone.group.promote("n7"));
    until(() -> "1".equals(manager("n7").state.get("forced")));
  }

  @Test
  void a_group_is_founded_with_a_state() throws IOException {
    try (var log = RaftLog.open(new DirectoryStorage(directory.resolve("n1"), SimDisk.KEY))) {
      log.found("n1", new Epoch(3, "y"), List.of("a=1".getBytes(UTF_8), "b=2".getBytes(UTF_8)));
    }

    startAll(List.of("n1"));

    assertThat(read("b")).contains("2");
    write("c=3");
    assertThat(leader().group.status().voters()).containsExactly("n1");
    taken("n1").close();
    startAll(List.of("n1"));
    assertThat(read("a")).contains("1");
    assertThat(read("c")).contains("3");
    start("n4", new Epoch(3, "y"));
    await(leader().group.addLearner("n4"));
    await(leader().group.promote("n4"));
    until(() -> "2".equals(manager("n4").state.get("b")));
  }

  private TestManager start(String id) throws IOException {
    return start(id, Epoch.FIRST);
  }

  private TestManager start(String id, Epoch joined) throws IOException {
    var manager =
        new TestManager(
            id,
            FOUNDERS,
            joined,
            new DirectoryStorage(directory.resolve(id), SimDisk.KEY),
            peers(),
            Optional.of(ca.contextFor(id)));
    managers.put(id, manager);
    return manager;
  }

  private TestManager manager(String id) {
    return Optional.ofNullable(managers.get(id)).orElseThrow();
  }

  private TestManager taken(String id) {
    return Optional.ofNullable(managers.remove(id)).orElseThrow();
  }

  private SortedMap<String, InetSocketAddress> peers() {
    var peers = new TreeMap<String, InetSocketAddress>();
    managers.values().forEach(m -> peers.put(m.id, m.transport.address()));
    return peers;
  }

  private void write(String command) {
    throughTheLeader(leader -> leader.write(command));
  }

  private Optional<String> read(String key) {
    return throughTheLeader(leader -> leader.read(key));
  }

  /// A busy machine can replace a leader at any time, so this repeats the call as a client would.
  private <T> T throughTheLeader(Function<TestManager, T> call) {
    for (int attempt = 1; ; attempt++) {
      try {
        return call.apply(leader());
      } catch (IllegalStateException e) {
        var cause = Optional.ofNullable(e.getCause()).map(Throwable::getCause).orElse(e);
        boolean hasLeaderChanged =
            cause instanceof RaftGroupException.OutcomeUnknown
                || cause instanceof RaftGroupException.NotLeader;
        if (!hasLeaderChanged || attempt == 5) {
          throw e;
        }
      }
    }
  }

  /// Waits for a leader that a majority follows: its first entry is committed.
  private TestManager leader() {
    var found = new AtomicReference<TestManager>();
    until(() -> {
      managers.values().stream()
          .filter(RaftGroupTest::isEstablished)
          .findFirst()
          .ifPresent(found::set);
      return found.get() != null;
    });
    return found.get();
  }

  private static boolean isEstablished(TestManager manager) {
    if (!manager.group.status().isLeader()) {
      return false;
    }
    try {
      await(manager.group.readBarrier());
      return true;
    } catch (IllegalStateException notYet) {
      return false;
    }
  }

  private static void until(BooleanSupplier condition) {
    Await.await("the condition holds", condition);
  }
}
