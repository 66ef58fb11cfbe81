package skep.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.Receiver;
import org.jgroups.View;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;
import org.jgroups.util.ExtendedUUID;
import org.jgroups.util.LazyThreadFactory;
import org.jgroups.util.MessageBatch;
import skep.cluster.raft.AuthenticatedTcp.AddressedMessage;
import skep.cluster.raft.AuthenticatedTcp.AddressingBundler;
import skep.cluster.raft.RaftCore.RaftLogging;
import skep.text.Failures;

/// Transport between managers over JGroups: TCP, with mutual TLS ({@link AuthenticatedTcp}) outside
/// of tests. Messages are single unicasts without JGroups' own ordering and retransmission, which
/// Raft does better. They are sent whether or not the target is in the view, so Raft never waits
/// for a view. Views are used only for {@link #reachable}.
///
/// JGroups' diagnostics (an unauthenticated multicast port) are disabled. Thread-safe.
public final class JGroupsTransport implements RaftTransport, AutoCloseable {
  private static final String CLUSTER = "skep-managers";

  /// Leaves room for JGroups' headers and for several messages in one bundle.
  private static final int MAX_FRAME_BYTES = 2 * MAX_MESSAGE_BYTES;

  private static final int CONNECT_LIMIT_MS = 500;

  /// Longest search for known peers at the start. It ends when one answers; MERGE3 finds the others
  /// later. Without known peers there is no search.
  private static final long JOIN_LIMIT_MS = 1_000;

  private static final long LONE_JOIN_LIMIT_MS = 50;

  /// The first member of a view answers no joining manager while it merges two views, which may
  /// take many seconds. A manager that was not admitted begins its own view, which MERGE3 merges
  /// with the others'.
  private static final int JOIN_ATTEMPTS = 1;

  private static final long HEARTBEAT_MS = 500;
  private static final long SILENCE_MS = 2_000;

  /// A manager that has sent nothing for this long counts as unreachable.
  private static final Duration LINK_LIMIT = Duration.ofMillis(SILENCE_MS);

  private static final Duration REPEAT_CHECK = Duration.ofMillis(150);

  private static final long VERIFY_MS = 100;
  private static final long MERGE_MIN_MS = 1_000;
  private static final long MERGE_MAX_MS = 3_000;

  private final JGroupsConfig config;
  private final TCP tcp;
  private final CopyOnWriteArraySet<PhysicalAddress> seeds = new CopyOnWriteArraySet<>();
  private final ConcurrentMap<String, Address> addresses = new ConcurrentHashMap<>();
  private final ConcurrentMap<String, InetSocketAddress> book = new ConcurrentHashMap<>();
  private final JChannel channel;
  private final LastContactProtocol contacts;
  private volatile Consumer<byte[]> receiver = _ -> {};
  private volatile boolean isClosed;
  private volatile Optional<Repeated> repeated = Optional.empty();

  private JGroupsTransport(JGroupsConfig config) throws IOException {
    this.config = config;
    this.tcp = config.security().<TCP>map(AuthenticatedTcp::new).orElseGet(TCP::new);
    this.contacts = new LastContactProtocol(config.self(), JGroupsMessages::idOf);
    this.channel = called(() -> new JChannel(protocols()), "the protocols");
  }

  /// Listens, and searches briefly for peers; returns even if none was found.
  ///
  /// @throws IOException when the address cannot be listened on
  public static JGroupsTransport open(JGroupsConfig config) throws IOException {
    RaftLogging.quieten();
    var transport = new JGroupsTransport(config);
    transport.connect();
    // Not virtual: busy carrier threads would delay it.
    Thread.ofPlatform().daemon().name("skep-raft-repeat").start(transport::repeatUntilClosed);
    return transport;
  }

  @Override
  public void send(String targetId, byte[] message) {
    var target = addressOf(targetId);
    if (target.isEmpty() || isClosed || message.length > MAX_MESSAGE_BYTES) {
      return;
    }
    channel
        .getProtocolStack()
        .down(
            new AddressedMessage(targetId, target.get(), message)
                .setFlag(Message.Flag.OOB, Message.Flag.NO_RELIABILITY, Message.Flag.NO_FC)
                .setFlag(Message.TransientFlag.DONT_BLOCK));
  }

  @Override
  public Runnable repeat(SortedMap<String, byte[]> messages, Duration period, Duration limit) {
    var next = new Repeated(messages, period, System.nanoTime(), limit);
    repeated = Optional.of(next);
    return () -> repeated = repeated.filter(current -> current.sinceNanos() != next.sinceNanos());
  }

  private record Repeated(
      SortedMap<String, byte[]> messages, Duration period, long sinceNanos, Duration limit) {}

  /// Polls, so that a write of the log, which usually ends within milliseconds, wakes no thread.
  private void repeatUntilClosed() {
    while (!isClosed) {
      LockSupport.parkNanos(REPEAT_CHECK.toNanos());
      var current = repeated;
      if (current.isPresent()) {
        var age = Duration.ofNanos(System.nanoTime() - current.get().sinceNanos());
        if (age.compareTo(current.get().period()) >= 0
            && age.compareTo(current.get().limit()) < 0) {
          current.get().messages().forEach(this::send);
        }
      }
    }
  }

  @Override
  public void receive(Consumer<byte[]> newReceiver) {
    receiver = newReceiver;
  }

  @Override
  public SortedSet<String> reachable() {
    var ids = contacts.within(LINK_LIMIT);
    ids.add(config.self());
    return ids;
  }

  @Override
  public SortedMap<String, Duration> contactAges() {
    return contacts.ages();
  }

  /// Replaces the address book; takes effect at the next discovery, within 3 s.
  public void peers(Map<String, InetSocketAddress> peers) {
    var wanted = new ArrayList<PhysicalAddress>();
    new TreeMap<>(peers).values().forEach(peer -> wanted.add(physical(peer)));
    book.putAll(peers);
    book.keySet().retainAll(peers.keySet());
    // Never empty, even in between, because JGroups reads it at any time.
    wanted.add(physical(address()));
    seeds.addAll(wanted);
    seeds.retainAll(wanted);
  }

  /// The address where this manager listens.
  public InetSocketAddress address() {
    var local = (IpAddress) channel.down(new Event(Event.GET_PHYSICAL_ADDRESS, channel.address()));
    return new InetSocketAddress(local.getIpAddress(), local.getPort());
  }

  /// Closes all connections; they are reopened with new handshakes, after a change of certificate
  /// or CA. Do this on one manager at a time, the leader last, because the others may briefly
  /// suspect this manager.
  public void reconnect() {
    tcp.clearConnections(true);
  }

  /// Closes the connections with certain peers. The trust manager of the TLS context decides
  /// whether they may reconnect.
  public void disconnect(Predicate<SSLSession> peers) {
    if (tcp instanceof AuthenticatedTcp authenticated) {
      authenticated.disconnect(peers);
    }
  }

  @Override
  public void close() {
    isClosed = true;
    channel.close();
  }

  private void connect() throws IOException {
    channel.addAddressGenerator(() ->
        ExtendedUUID.randomUUID(config.self())
            .put(JGroupsMessages.MEMBER_ID, config.self().getBytes(UTF_8)));
    channel.name(config.self());
    channel.setDiscardOwnMessages(true);
    channel.setReceiver(new Inbox());
    // Only has an effect after the channel was created and before it connects.
    tcp.getDiagnosticsHandler().setEnabled(false);
    tcp.setBindPort(config.listen().getPort());
    try {
      called(() -> channel.connect(CLUSTER), "listening on " + config.listen());
    } catch (IOException e) {
      channel.close();
      throw e;
    }
    peers(config.peers());
  }

  private List<org.jgroups.stack.Protocol> protocols() {
    tcp.setBindAddress(config.listen().getAddress());
    // JGroups first checks that the port is not 0, see connect.
    tcp.setBindPort(Math.max(1, config.listen().getPort()));
    tcp.setPortRange(0);
    tcp.setSockConnTimeout(CONNECT_LIMIT_MS);
    tcp.tcpNodelay(true);
    tcp.setMaxLength(MAX_FRAME_BYTES);
    tcp.logAcceptError(false);
    // Virtual threads are not preempted and share a few carriers with the servers, so a heartbeat
    // would wait for all TLS handshakes and requests that came before it.
    tcp.useVirtualThreads(false);
    tcp.setThreadFactory(new LazyThreadFactory("jgroups", /* createDaemons= */ true, true));
    // One sender thread for each target. Connecting to a host without power takes the full time
    // limit, repeatedly, and must not delay messages to the others.
    tcp.setBundler(new AddressingBundler().useSingleSenderThread(false));
    // A broken connection raises a suspicion, so a killed manager is noticed at once.
    tcp.enableSuspectEvents(true);
    config
        .advertise()
        .filter(address -> !address.equals(config.listen()))
        .ifPresent(address -> {
          tcp.setExternalAddr(address.getAddress());
          tcp.setExternalPort(address.getPort());
        });
    config.peers().values().forEach(peer -> seeds.add(physical(peer)));
    if (seeds.isEmpty()) {
      seeds.add(physical(config.advertise().orElse(config.listen())));
    }
    var nakack = new NAKACK2();
    nakack.useMcastXmit(false);
    var gms = new GMS();
    boolean isAlone = config.peers().keySet().stream().allMatch(config.self()::equals);
    gms.setJoinTimeout(isAlone ? LONE_JOIN_LIMIT_MS : JOIN_LIMIT_MS);
    // JGroups stops before the attempt with this number.
    gms.setMaxJoinAttempts(JOIN_ATTEMPTS + 1);
    gms.printLocalAddress(false);
    return List.of(
        tcp,
        contacts,
        new TCPPING().<TCPPING>setInitialHosts2(seeds).<TCPPING>setPortRange(0),
        new MERGE3().setMinInterval(MERGE_MIN_MS).setMaxInterval(MERGE_MAX_MS),
        new FD_ALL3().setInterval(HEARTBEAT_MS).setTimeout(SILENCE_MS),
        new VERIFY_SUSPECT2().setTimeout(VERIFY_MS),
        nakack,
        new UNICAST3(),
        new STABLE(),
        gms);
  }

  /// JGroups' address of a manager that was seen; otherwise its entry in the address book, so that
  /// Raft need not wait for JGroups to find it.
  private Optional<Address> addressOf(String id) {
    Optional<Address> seen = Optional.ofNullable(addresses.get(id));
    return seen.or(() -> Optional.ofNullable(book.get(id)).map(JGroupsTransport::physical));
  }

  private static PhysicalAddress physical(InetSocketAddress address) {
    return new IpAddress(address.getAddress(), address.getPort());
  }

  /// JGroups declares `Exception` for everything that may fail.
  private static <T> T called(Callable<T> call, String what) throws IOException {
    try {
      return call.call();
    } catch (RuntimeException bug) {
      throw bug;
    } catch (Exception e) {
      throw new IOException("manager group: " + what + ": " + Failures.message(e), e);
    }
  }

  private final class Inbox implements Receiver {
    /// Remembers the sender's address from each message, so a restarted manager gets answers at its
    /// new address before any view contains it.
    @Override
    public void receive(Message message) {
      JGroupsMessages.idOf(message.getSrc()).ifPresent(id -> addresses.put(id, message.getSrc()));
      if (message.getLength() > 0) {
        receiver.accept(JGroupsMessages.bytesOf(message));
      }
    }

    @Override
    public void viewAccepted(View view) {
      SortedMap<String, Address> members = new TreeMap<>();
      // In the order of joining: of two members with the same id, the later one is the restarted
      // manager.
      view.getMembers()
          .forEach(member -> JGroupsMessages.idOf(member).ifPresent(id -> members.put(id, member)));
      addresses.putAll(members);
      contacts.viewed(members.keySet());
    }
  }

  /// Addresses of a manager and its peers.
  ///
  /// @param self raft id
  /// @param listen address of an interface, or any address; port 0 chooses a free one
  /// @param advertise the address for the other managers, if it differs from `listen` (always when
  ///   listening on any address)
  /// @param peers raft ids and addresses of the known managers; one that is alive is enough to find
  ///   the rest
  /// @param security empty: plain text, for tests
  public record JGroupsConfig(
      String self,
      InetSocketAddress listen,
      Optional<InetSocketAddress> advertise,
      SortedMap<String, InetSocketAddress> peers,
      Optional<RaftSecurity> security) {
    public JGroupsConfig {
      peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    }
  }

  /// Records when each manager last sent anything; JGroups' heartbeats count too. Sits directly
  /// above TCP and changes nothing. Thread-safe.
  static final class LastContactProtocol extends Protocol {
    private final String self;
    private final Function<Address, Optional<String>> idOf;

    /// Monotonic, by raft id.
    private final ConcurrentMap<String, Long> lastContactNanos = new ConcurrentHashMap<>();

    /// When JGroups last removed a manager from the view; earlier messages no longer count.
    private final ConcurrentMap<String, Long> leftNanos = new ConcurrentHashMap<>();

    private volatile SortedSet<String> inView = new TreeSet<>();

    LastContactProtocol(String self, Function<Address, Optional<String>> idOf) {
      this.self = self;
      this.idOf = idOf;
    }

    /// Managers that sent something within `limit` and after the last view without them. A broken
    /// connection (a killed process) shows at once, a silent host after `limit`.
    SortedSet<String> within(Duration limit) {
      var ids = new TreeSet<String>();
      long now = System.nanoTime();
      lastContactNanos.forEach((id, at) -> {
        boolean isGone =
            Optional.ofNullable(leftNanos.get(id)).filter(left -> left - at >= 0).isPresent();
        if (!isGone && now - at < limit.toNanos()) {
          ids.add(id);
        }
      });
      return ids;
    }

    SortedMap<String, Duration> ages() {
      var ages = new TreeMap<String, Duration>();
      long now = System.nanoTime();
      lastContactNanos.forEach((id, at) -> ages.put(id, Duration.ofNanos(Math.max(0, now - at))));
      return ages;
    }

    /// JGroups has installed a view with these managers.
    void viewed(Set<String> ids) {
      var now = new TreeSet<>(ids);
      for (var id : inView) {
        if (!now.contains(id)) {
          leftNanos.put(id, System.nanoTime());
        }
      }
      inView = now;
    }

    @Override
    public Object up(Message message) {
      recordContact(message.getSrc());
      return up_prot.up(message);
    }

    @Override
    public void up(MessageBatch batch) {
      recordContact(batch.sender());
      up_prot.up(batch);
    }

    private void recordContact(Address from) {
      if (from != null) {
        idOf.apply(from)
            .filter(id -> !id.equals(self))
            .ifPresent(id -> lastContactNanos.put(id, System.nanoTime()));
      }
    }
  }
}
