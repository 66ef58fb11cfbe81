package skep.cluster.overlay.linux;

import java.io.DataInputStream;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import skep.base.Closeables;
import skep.cluster.overlay.linux.NameServer.Decision;
import skep.core.overlay.table.OverlayTable;
import skep.text.Failures;

/// DNS server of this node: answers on port 53 of the node's own address in each network, over UDP
/// and TCP. It uses the last table, with or without managers.
///
/// One thread answers everything that is in the table. Other names and TCP connections have a
/// virtual thread each, up to a limit.
final class OverlayResolver implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(OverlayResolver.class.getName());
  private static final int PORT = 53;
  private static final int QUERY_BYTES = 4 * 1024;
  private static final Duration TCP_IDLE = Duration.ofSeconds(8);
  private static final int CLIENT_CONNECTIONS_MAX = 512;

  /// The receive buffer is large enough for a burst of queries. The kernel grants at most
  /// `net.core.rmem_max`.
  private static final int RECEIVE_BUFFER_BYTES = 1024 * 1024;

  private final String nodeId;
  private final Opener opener;
  private final int port;
  private final Forwarder forwarder;
  private final Consumer<Throwable> onBug;
  private final ClientLimit forwards = new ClientLimit(1_024);
  private final ClientLimit connections = new ClientLimit(CLIENT_CONNECTIONS_MAX);
  private final Map<Leg, List<SelectableChannel>> legs = new HashMap<>();
  private Object namespace = "";
  private Optional<Selector> selector = Optional.empty();
  private volatile NameServer names = NameServer.EMPTY;
  private volatile boolean isClosed;

  private record Leg(String networkId, String ip) {}

  /// Opens sockets in the network namespace of the overlay networks.
  interface Opener {
    <T> T call(Callable<T> opening) throws IOException;

    /// @return equal values as long as opened sockets are usable
    Object identity() throws IOException;
  }

  /// @param namespace file of the network namespace with the node's own addresses
  /// @param onBug called when a bug has ended the resolver: close it and create another
  OverlayResolver(String nodeId, Path namespace, Consumer<Throwable> onBug) {
    this(nodeId, new NetworkNamespace(namespace), PORT, new Forwarder(), onBug);
  }

  OverlayResolver(
      String nodeId, Opener opener, int port, Forwarder forwarder, Consumer<Throwable> onBug) {
    this.nodeId = nodeId;
    this.opener = opener;
    this.port = port;
    this.forwarder = forwarder;
    this.onBug = onBug;
  }

  /// Uses `table` from now on.
  ///
  /// @param tasks of this node, including those whose containers will start next
  /// @param isBalanced whether the node balances virtual addresses; otherwise names lead to the
  ///   tasks
  /// @return reasons why names are not resolved, by network id; the next call retries
  synchronized Map<String, String> serve(
      OverlayTable table, NameClients tasks, boolean isBalanced) {
    names = names.next(table, tasks, nodeId, isBalanced);
    var wanted = new ArrayList<Leg>();
    for (var network : table.networks()) {
      network
          .member(nodeId)
          .ifPresent(own -> own.legs().forEach(ip -> wanted.add(new Leg(network.id(), ip))));
    }
    var problems = new TreeMap<String, String>();
    if (isClosed || (wanted.isEmpty() && legs.isEmpty())) {
      return problems;
    }
    closeUnless(wanted);
    wanted.removeAll(legs.keySet());
    if (!wanted.isEmpty()) {
      try {
        var served = begin();
        problems.putAll(opener.call(() -> open(wanted, served)));
        served.wakeup();
      } catch (IOException e) {
        wanted.forEach(leg -> problems.put(leg.networkId(), Failures.message(e)));
      }
    }
    return problems;
  }

  private void closeUnless(List<Leg> wanted) {
    Object now = "";
    try {
      now = opener.identity();
    } catch (IOException _) {
      // Opening says why.
    }
    boolean isSame = now.equals(namespace);
    namespace = now;
    legs.entrySet()
        .removeIf(leg -> {
          boolean isGone = !isSame || !wanted.contains(leg.getKey());
          if (isGone) {
            leg.getValue().forEach(Closeables::closeUnchecked);
          }
          return isGone;
        });
    // A socket is closed when the selector has let go of it.
    selector.ifPresent(Selector::wakeup);
  }

  private Map<String, String> open(List<Leg> wanted, Selector served) {
    var problems = new TreeMap<String, String>();
    for (var leg : wanted) {
      var address = new InetSocketAddress(InetAddress.ofLiteral(leg.ip()), port);
      var channels = new ArrayList<SelectableChannel>();
      try {
        var datagrams = DatagramChannel.open();
        channels.add(datagrams);
        datagrams.setOption(StandardSocketOptions.SO_RCVBUF, RECEIVE_BUFFER_BYTES);
        datagrams.bind(address).configureBlocking(false);
        var streams = ServerSocketChannel.open();
        channels.add(streams);
        streams.bind(address, CLIENT_CONNECTIONS_MAX).configureBlocking(false);
        datagrams.register(served, SelectionKey.OP_READ, leg.networkId());
        streams.register(served, SelectionKey.OP_ACCEPT, leg.networkId());
        legs.put(leg, channels);
      } catch (IOException e) {
        channels.forEach(Closeables::closeUnchecked);
        problems.put(leg.networkId(), "%s: %s".formatted(leg.ip(), Failures.message(e)));
      }
    }
    return problems;
  }

  /// Starts the thread outside of the namespace, because a thread that is started inside stays
  /// there.
  private Selector begin() throws IOException {
    if (selector.isEmpty()) {
      var made = Selector.open();
      selector = Optional.of(made);
      Thread.ofPlatform().daemon().name("skep-names").start(() -> answerUntilClosed(made));
    }
    return selector.get();
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    legs.values().forEach(channels -> channels.forEach(Closeables::closeUnchecked));
    legs.clear();
    selector.ifPresent(Selector::wakeup);
  }

  private void answerUntilClosed(Selector served) {
    var datagrams = new Datagrams();
    try (served) {
      while (!isClosed) {
        served.select(key -> {
          if (key.channel() instanceof DatagramChannel channel) {
            datagrams.answer(channel, (String) key.attachment());
          } else if (key.channel() instanceof ServerSocketChannel channel) {
            accept(channel, (String) key.attachment());
          }
        });
      }
    } catch (IOException | RuntimeException | Error bug) {
      onBug.accept(bug);
    }
  }

  /// Buffers of the thread that answers datagrams.
  private final class Datagrams {
    private final ByteBuffer in = ByteBuffer.allocateDirect(QUERY_BYTES);
    private final ByteBuffer out = ByteBuffer.allocateDirect(QUERY_BYTES);

    /// Answers one datagram, so that a busy network does not delay the others.
    void answer(DatagramChannel channel, String networkId) {
      try {
        in.clear();
        if (channel.receive(in) instanceof InetSocketAddress from) {
          in.flip();
          answer(channel, networkId, from);
        }
      } catch (IOException e) {
        LOG.log(Level.DEBUG, "a lookup is not answered: " + e);
      } catch (RuntimeException bug) {
        // One client must not end the resolver of all.
        LOG.log(Level.ERROR, "a lookup is dropped", bug);
      }
    }

    private void answer(DatagramChannel channel, String networkId, InetSocketAddress from)
        throws IOException {
      var query = DnsQuery.parse(in);
      if (query.isEmpty()) {
        return;
      }
      var decision = names.decide(query.get(), networkId, from.getAddress().getAddress());
      if (decision.isEmpty()) {
        return;
      }
      if (decision.get() instanceof Decision.Forward forward) {
        // Drop a query above the limit: clients retry a lost query, but many give up after
        // SERVFAIL.
        if (forwards.enter(from.getAddress())) {
          var asked = new byte[in.limit()];
          in.get(0, asked);
          Thread.ofVirtual().start(() -> forward(channel, from, query.get(), asked, forward));
        }
      } else {
        write(decision.get(), query.get(), out, true);
        channel.send(out, from);
      }
    }

    private void forward(
        DatagramChannel channel,
        InetSocketAddress from,
        DnsQuery query,
        byte[] asked,
        Decision.Forward forward) {
      try {
        channel.send(forwarded(query, asked, forward, false), from);
      } catch (IOException e) {
        LOG.log(Level.DEBUG, "a lookup is not answered: " + e);
      } finally {
        forwards.leave(from.getAddress());
      }
    }
  }

  private static void write(Decision decision, DnsQuery query, ByteBuffer out, boolean isDatagram) {
    switch (decision) {
      case Decision.Addresses found ->
          query.writeAddresses(out, found.ips(), found.first(), isDatagram);
      case Decision.Pointer found -> query.writePointer(out, found.name());
      case Decision.Code found -> query.writeCode(out, found.code(), found.isOurs());
      case Decision.Forward _ -> throw new IllegalArgumentException("not decided here");
    }
  }

  private ByteBuffer forwarded(
      DnsQuery query, byte[] asked, Decision.Forward forward, boolean isStream) {
    int code = DnsQuery.SERVER_FAILURE;
    try {
      var answer = forwarder.ask(asked, forward.servers(), isStream);
      if (answer.isPresent()) {
        return ByteBuffer.wrap(answer.get());
      }
    } catch (Forwarder.NoServerException _) {
      code = DnsQuery.NO_SUCH_NAME;
    }
    var out = ByteBuffer.allocate(QUERY_BYTES);
    query.writeCode(out, code, false);
    return out;
  }

  private void accept(ServerSocketChannel server, String networkId) {
    try {
      var channel = server.accept();
      if (channel == null) {
        return;
      }
      var client = channel.socket().getInetAddress();
      if (connections.enter(client)) {
        Thread.ofVirtual().start(() -> answer(channel, networkId, client));
      } else {
        channel.close();
      }
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "a lookup by TCP is not answered: " + e);
    }
  }

  private void answer(SocketChannel channel, String networkId, InetAddress client) {
    try (var socket = channel.socket()) {
      socket.setSoTimeout((int) TCP_IDLE.toMillis());
      var in = new DataInputStream(socket.getInputStream());
      while (true) {
        int length = in.readUnsignedShort();
        if (length > QUERY_BYTES) {
          return;
        }
        var asked = in.readNBytes(length);
        var query = DnsQuery.parse(ByteBuffer.wrap(asked));
        var decision = query.flatMap(each -> names.decide(each, networkId, client.getAddress()));
        if (query.isEmpty() || decision.isEmpty()) {
          return;
        }
        ByteBuffer message;
        if (decision.get() instanceof Decision.Forward forward) {
          message = forwarded(query.get(), asked, forward, true);
        } else {
          message = ByteBuffer.allocate(DnsQuery.MAX_BYTES);
          write(decision.get(), query.get(), message, false);
        }
        var framed = ByteBuffer.allocate(2 + message.limit()).putShort((short) message.limit());
        socket.getOutputStream().write(framed.put(message).array());
      }
    } catch (IOException _) {
      // The client is done.
    } finally {
      connections.leave(client);
    }
  }

  /// Limits the concurrent requests of each client. The limit for all clients together is 50%
  /// higher. That many requests must fit into the heap of the [StandbyResolver], even while each
  /// waits for three unresponsive DNS servers.
  private static final class ClientLimit {
    private final int maxEach;
    private final Map<InetAddress, Integer> used = new HashMap<>();
    private int all;

    ClientLimit(int maxEach) {
      this.maxEach = maxEach;
    }

    synchronized boolean enter(InetAddress client) {
      int own = used.getOrDefault(client, 0);
      if (all == maxEach * 3 / 2 || own == maxEach) {
        return false;
      }
      all++;
      used.put(client, own + 1);
      return true;
    }

    synchronized void leave(InetAddress client) {
      all--;
      used.computeIfPresent(client, (_, own) -> own == 1 ? null : own - 1);
    }
  }
}
