package skep.cluster.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.await;
import static skep.cluster.raft.RaftAccessTest.group;
import static skep.cluster.raft.RaftAccessTest.leaving;
import static skep.cluster.raft.RaftAccessTest.manager;
import static skep.cluster.raft.RaftAccessTest.state;
import static skep.cluster.raft.RaftAccessTest.worker;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.jgroups.BytesMessage;
import org.jgroups.Message;
import org.jgroups.Version;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.ExtendedUUID;
import org.jgroups.util.Util;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.SwarmTls;
import skep.cluster.raft.JGroupsTransport.JGroupsConfig;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;

/// The Raft port of manager `a` on loopback with mutual TLS. Its peers are real transports, or bare
/// sockets where a test must control each message. Node `x` has the raft id `rx`.
class RaftPortTest {
  private static final Logger LOG = Logger.getLogger(RaftAccess.class.getName());
  private static final Epoch SECOND = new Epoch(2, "later");

  private final Instant demotion = Instant.now().minusSeconds(600);
  private final Instant before = demotion.minusSeconds(60);
  private final TestCa ca = new TestCa("swarm");
  private final List<AutoCloseable> opened = new ArrayList<>();
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private volatile ClusterState state =
      state(manager("a", "ra"), manager("b", "rb"), manager("c", "rc"), worker("d", demotion));
  private volatile GroupView group = group(Optional.of("ra"), 0, "ra");

  @BeforeEach
  void collect_warnings() {
    // An earlier test in this JVM may have silenced the root logger.
    LOG.setLevel(Level.WARNING);
    LOG.setFilter(record -> !warnings.add(record.getMessage()));
  }

  @AfterEach
  void close_all() throws Exception {
    LOG.setFilter(null);
    LOG.setLevel(null);
    for (var each : opened) {
      each.close();
    }
  }

  @Test
  void a_demoted_node_cannot_announce_a_newer_epoch() throws IOException {
    var a = start(Epoch.FIRST);

    // Without an epoch to tell, the port closes at once, which may also fail the write.
    try {
      var d = new Client("d", a, TestManager.loopback(1));
      d.send("rd", EpochFrame.notice(SECOND), false);
      d.readToEnd();
    } catch (SocketException | SSLException closed) {
      assertThat(warnings).as(closed.toString()).isNotEmpty();
    }

    assertThat(a.received).isEmpty();
    assertThat(warnings)
        .containsExactly("raft port: node d is no longer a manager, and is refused");
  }

  /// The peer neither reads nor writes, as behind a link that drops its packets.
  @Test
  @Tag("lab")
  void a_silent_connection_is_replaced_although_a_write_blocks_on_it() throws IOException {
    var a = start(Epoch.FIRST);
    var b = start(ca.identity("b", before), "rb", Epoch.FIRST, Map.of());
    var silent = new Client("b", a, b.transport.address());
    silent.send("rnew", message("rnew", 1), false);
    await("the connection is used", () -> a.has(message("rnew", 1)));
    a.transport.peers(Map.of("rb", b.transport.address()));
    for (int i = 0; i < 3; i++) {
      a.transport.send("rb", new byte[RaftTransport.MAX_MESSAGE_BYTES]);
    }

    await(
        "a new connection reaches the peer",
        () -> {
          a.transport.send("rb", message("ra", 2));
          return b.has(message("ra", 2));
        });
  }

  @Test
  void a_node_is_heard_until_it_has_left_the_group_and_then_its_open_connection_ends()
      throws IOException {
    state = state(manager("a", "ra"), leaving("d", "rd"));
    var a = start(Epoch.FIRST);
    var d = new Client("d", a, TestManager.loopback(1));
    d.send("rd", message("rd", 1), false);
    await("its vote arrives", () -> a.has(message("rd", 1)));

    state = state(manager("a", "ra"), worker("d", demotion));
    d.send("rd", message("rd", 2), false);
    d.readToEnd();

    assertThat(a.received).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "c, rb, rb, false", "c, rc, rb, false", "c, rb, rc, false",
    "c, rb, rb, true", "c, rc, rb, true", "new, rnew, rb, false"
  })
  void nobody_leads_in_the_name_of_another_manager(
      String node, String outerId, String innerId, boolean isBatch) throws IOException {
    var a = start(Epoch.FIRST);
    var client = new Client(node, a, TestManager.loopback(1));
    var own = "r" + node;

    client.send(outerId, message(innerId, 99), isBatch);
    client.send(outerId, EpochFrame.of(SECOND, message(innerId, 99)), isBatch);
    client.send("rb", EpochFrame.notice(SECOND), isBatch);
    client.send(own, message(own, 1), isBatch);

    await("its own message arrives", () -> a.has(message(own, 1)));
    assertThat(a.received).hasSize(1);
    assertThat(warnings).singleElement().asString().contains(node, "name of another manager");
  }

  @Test
  void a_connection_that_claims_a_managers_address_gets_none_of_its_entries() throws IOException {
    var a = start(Epoch.FIRST);
    var addressOfB = TestManager.loopback(1);
    var c = new Client("c", a, addressOfB);
    c.send("rc", message("rc", 1), false);
    await("the connection is in use", () -> a.has(message("rc", 1)));
    a.transport.peers(Map.of("rb", addressOfB));

    a.transport.send("rb", "the secret".getBytes(ISO_8859_1));
    await("it was held back", () -> !warnings.isEmpty());
    a.transport.close();

    assertThat(c.readToEnd()).doesNotContain("the secret");
    assertThat(warnings).singleElement().asString().contains("node c is at the address of another");
  }

  @Test
  void a_manager_at_a_lost_ones_address_gets_only_its_own_messages() throws IOException {
    var c = start(ca.identity("c", before), "rc", Epoch.FIRST, Map.of());
    var a = start(Epoch.FIRST);
    a.transport.peers(Map.of("rb", c.transport.address(), "rc", c.transport.address()));

    await(
        "its own message arrives",
        () -> {
          a.transport.send("rb", message("ra", 1));
          a.transport.send("rc", message("ra", 2));
          return c.has(message("ra", 2));
        });

    assertThat(c.received).hasSize(1);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "it has just joined, new, -60, 0",
    "it was promoted again, d, 60, 0",
    "it was promoted again by a leader whose clock was behind, d, -60, 5",
    "it has a new raft id after its log was damaged, b, -60, 0"
  })
  void a_lagging_manager_and_a_leader_that_it_does_not_know_reach_each_other(
      String description, String node, int certifiedAfterDemotion, int leaderlessSeconds)
      throws IOException {
    group = group(Optional.empty(), leaderlessSeconds, "ra");
    var a = start(Epoch.FIRST);
    var identity = ca.identity(node, demotion.plusSeconds(certifiedAfterDemotion));
    var peers = Map.of("ra", a.transport.address());
    // A peer that is not known from the start is found only after seconds, so one case shows that.
    var leader = start(identity, "next", Epoch.FIRST, node.equals("new") ? Map.of() : peers);
    leader.transport.peers(peers);

    exchange(leader, a, 1);
    group = group(Optional.of("next"), 0, "ra");
    exchange(leader, a, 2);

    assertThat(warnings).as(description).isEmpty();
  }

  @Test
  void managers_reach_each_other_after_a_renewal_and_after_a_rotation_of_the_ca() throws Exception {
    var a = start(Epoch.FIRST);
    var b = start(ca.identity("b", before), "rb", Epoch.FIRST, Map.of("ra", a.transport.address()));
    exchange(b, a, 1);

    b.tls.update(ca.identity("b", Instant.now()));
    b.transport.reconnect();
    exchange(b, a, 2);

    var next = new TestCa("swarm");
    a.tls.update(next.identity("a", Instant.now()));
    b.tls.update(next.identity("b", Instant.now()));
    a.transport.reconnect();
    exchange(b, a, 3);

    assertThat(warnings).isEmpty();
  }

  @Test
  void a_manager_that_a_recovery_has_demoted_learns_the_new_epoch_and_nothing_else()
      throws IOException {
    var a = start(SECOND);
    var d = start(ca.identity("d", before), "rd", Epoch.FIRST, Map.of("ra", a.transport.address()));

    await(
        "the notice arrives",
        () -> {
          d.transport.send("ra", message("rd", 1));
          return d.has(EpochFrame.notice(SECOND));
        });

    assertThat(d.received).hasSize(1);
    assertThat(a.received).isEmpty();
    assertThat(a.transport.reachable()).containsExactly("ra");
  }

  @Test
  void the_log_names_each_cause_of_a_failed_connection_once() throws IOException {
    var log = Logger.getLogger(ConnectionFailures.class.getName());
    log.setLevel(Level.WARNING);
    log.setFilter(record -> !warnings.add(record.getMessage()));
    opened.add(() -> log.setFilter(null));
    var silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    opened.add(silent);
    var foreign = start(new TestCa("other").identity("c", before), "rc", Epoch.FIRST, Map.of());
    var unused = new Socket();
    opened.add(unused);
    unused.bind(TestManager.loopback(0));
    var closed = TestManager.loopback(unused.getLocalPort());
    var a =
        start(
            ca.identity("a", before),
            "ra",
            Epoch.FIRST,
            Map.of(
                "rb",
                closed,
                "rc",
                foreign.transport.address(),
                "rd",
                TestManager.loopback(silent.getLocalPort())));
    start(ca.identity("removed", before), "re", Epoch.FIRST, Map.of("ra", a.transport.address()));

    for (var cause :
        List.of(
            closed.getPort() + ": .*refused",
            silent.getLocalPort() + ": .*timed out",
            foreign.transport.address().getPort() + ": TLS: ",
            "refused 127.0.0.1: TLS: ")) {
      await(cause, () -> warnings.stream().anyMatch(Pattern.compile(cause).asPredicate()));
    }

    assertThat(warnings).doesNotHaveDuplicates();
  }

  private static void exchange(Port first, Port second, int term) {
    await(
        "messages arrive in both directions",
        () -> {
          first.transport.send(second.raftId, message(first.raftId, term));
          second.transport.send(first.raftId, message(second.raftId, term));
          return second.has(message(first.raftId, term)) && first.has(message(second.raftId, term));
        });
  }

  private static byte[] message(String sender, int term) {
    return MessageCodec.encode(
        ModelCodec.MODELS
            .createPreVoteRequestBuilder()
            .setGroupId(MessageCodec.GROUP)
            .setSender(new MemberId(sender))
            .setTerm(term)
            .build());
  }

  private Port start(Epoch epoch) throws IOException {
    return start(ca.identity("a", before), "ra", epoch, Map.of());
  }

  /// Only `a` has a state; the others are like managers that have just joined.
  private Port start(
      NodeIdentity identity, String raftId, Epoch epoch, Map<String, InetSocketAddress> peers)
      throws IOException {
    var tls = new SwarmTls(identity, "removed"::equals, InstantSource.system());
    var access =
        new RaftAccess(
            () -> raftId.equals("ra") ? state : ClusterState.EMPTY, () -> Optional.of(group));
    var security = new RaftSecurity(tls.mutual(Set.of(NodeRole.MANAGER)), access, epoch);
    var transport =
        JGroupsTransport.open(
            new JGroupsConfig(
                raftId,
                TestManager.loopback(0),
                Optional.empty(),
                new TreeMap<>(peers),
                Optional.of(security)));
    opened.add(transport);
    var port = new Port(raftId, tls, transport, ConcurrentHashMap.newKeySet());
    transport.receive(bytes -> port.received.add(ByteBuffer.wrap(bytes)));
    return port;
  }

  private record Port(
      String raftId, SwarmTls tls, JGroupsTransport transport, Set<ByteBuffer> received) {
    boolean has(byte[] message) {
      return received.contains(ByteBuffer.wrap(message));
    }
  }

  /// Speaks JGroups' protocol on one connection, with a certificate from before the demotion.
  private final class Client {
    private final SSLSocket socket;
    private final IpAddress server;

    Client(String nodeId, Port port, InetSocketAddress claimed) throws IOException {
      var tls = new SwarmTls(ca.identity(nodeId, before), _ -> false, InstantSource.system());
      socket = (SSLSocket) tls.forManagers().getSocketFactory().createSocket();
      opened.add(socket);
      server = new IpAddress(port.transport.address());
      socket.connect(port.transport.address());
      socket.setSoTimeout((int) Await.LIMIT.toMillis());
      var address = new IpAddress(claimed);
      var out = new ByteArrayDataOutputStream();
      out.write("bela".getBytes(ISO_8859_1));
      out.writeShort(Version.version);
      out.writeShort(address.serializedSize());
      address.writeTo(out);
      socket.getOutputStream().write(out.buffer(), 0, out.position());
    }

    void send(String raftId, byte[] bytes, boolean isBatch) throws IOException {
      var sender = ExtendedUUID.randomUUID(raftId).put("raft-id", raftId.getBytes(ISO_8859_1));
      var message =
          new BytesMessage(server, bytes)
              .setSrc(sender)
              .setFlag(Message.Flag.OOB, Message.Flag.NO_RELIABILITY);
      var out = new ByteArrayDataOutputStream();
      if (isBatch) {
        var cluster = "skep-managers".getBytes(ISO_8859_1);
        Util.writeMessageList(server, sender, cluster, List.of(message, message), out, false);
      } else {
        Util.writeMessage(message, out, false);
      }
      var frame = new WireWriter().blob(Arrays.copyOf(out.buffer(), out.position()));
      socket.getOutputStream().write(frame.toByteArray());
    }

    /// All that the manager sends until it closes or resets the connection.
    String readToEnd() throws IOException {
      var bytes = new ByteArrayOutputStream();
      try {
        socket.getInputStream().transferTo(bytes);
      } catch (SocketException | SSLException reset) {
        // JGroups closes without lingering.
      }
      return bytes.toString(ISO_8859_1);
    }
  }
}
