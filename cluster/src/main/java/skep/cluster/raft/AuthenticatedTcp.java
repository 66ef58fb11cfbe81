package skep.cluster.raft;

import java.io.DataInput;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Message;
import org.jgroups.blocks.cs.Connection;
import org.jgroups.blocks.cs.TcpConnection;
import org.jgroups.protocols.PerDestinationBundler;
import org.jgroups.protocols.TCP;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.MessageBatch;
import org.jgroups.util.Util;
import skep.cluster.ca.NodeCertificate;
import skep.cluster.ca.PeerAddress;
import skep.cluster.ca.PeerIdentity;
import skep.core.dispatch.HostRule;
import skep.ingress.pem.CaException;

/// JGroups' TCP over mutual TLS, with each message checked against the certificate of its
/// connection ({@link RaftAccess}).
///
/// JGroups believes the address and the id that a peer claims, and sends on connections that it
/// accepted too. So the check is made where a message is read from a connection or written to one,
/// and holds whatever JGroups' tables of addresses say. Thread-safe.
///
/// A message whose sender's raft id belongs to another node is dropped, and none is written to
/// another node than its target. The connection stays, since a new manager may have a lost one's
/// address.
final class AuthenticatedTcp extends TCP {
  /// JGroups logs under the name of this class, so that logger is off.
  private static final System.Logger LOG = System.getLogger(RaftAccess.class.getName());

  // JGroups offers no way from a connection or a message to its socket.
  private static final VarHandle SOCKET = connectionField("sock");
  private static final VarHandle INPUT = connectionField("in");

  /// Raft id of the manager for which the bytes that are being sent are meant. Unbound for JGroups'
  /// own messages, which hold no secrets and must reach whoever is at an address.
  private static final ScopedValue<String> TARGET = ScopedValue.newInstance();

  private final RaftSecurity security;
  private final ManagerSockets sockets;
  private final ConnectionFailures failures = new ConnectionFailures();

  /// By the connection's input stream, which is all that JGroups passes on when it receives.
  private final Map<DataInput, Peer> peers = Collections.synchronizedMap(new WeakHashMap<>());

  private final Set<String> warnings = ConcurrentHashMap.newKeySet();

  private record Peer(
      String nodeId, Instant certifiedAt, HostRule.PeerHost host, AtomicBoolean hasSpoken) {
    static Peer of(SSLSocket socket) throws IOException {
      var session = socket.getSession();
      try {
        var nodeId = PeerIdentity.of(session).nodeId();
        var leaf = (X509Certificate) session.getPeerCertificates()[0];
        var host = PeerAddress.of(socket.getRemoteSocketAddress(), socket.getLocalSocketAddress());
        return new Peer(nodeId, NodeCertificate.issuedAt(leaf), host, new AtomicBoolean());
      } catch (CaException e) {
        throw new IOException(e.getMessage(), e);
      }
    }
  }

  /// A message that only the manager with this raft id may get. On the wire it is a plain one.
  static final class AddressedMessage extends BytesMessage {
    private final String targetId;

    AddressedMessage(String targetId, Address address, byte[] bytes) {
      super(address, bytes);
      this.targetId = targetId;
    }
  }

  AuthenticatedTcp(RaftSecurity security) {
    this.security = security;
    this.sockets = new ManagerSockets(security.tls(), this::admit, failures);
    tls(sockets);
  }

  void disconnect(Predicate<SSLSession> sessions) {
    sockets.close(sessions);
  }

  /// Refuses a demoted node, and a copy of a manager's host, before JGroups sees its connection,
  /// which could otherwise displace that of a manager. A recovery demotes all other managers, so it
  /// is told the epoch: a majority of the old group would otherwise go on.
  private void admit(SSLSocket accepted) throws IOException {
    var peer = Peer.of(accepted);
    if (!isDemoted(peer)) {
      if (!security.access().isOwnHost(peer.nodeId(), peer.host())) {
        warnOnce(peer, "is refused at " + peer.host().address() + ", which is not its address");
        throw new IOException("the peer is not the node's host");
      }
      return;
    }
    if (!security.epoch().isFirst() && header != null) {
      accepted.getOutputStream().write(epochNotice());
      accepted.shutdownOutput();
      // Closing with unread input would reset the connection, and the notice could be lost.
      accepted.getInputStream().transferTo(OutputStream.nullOutputStream());
    }
    throw new IOException("the peer was demoted");
  }

  private byte[] epochNotice() throws IOException {
    var notice =
        new BytesMessage(null, EpochFrame.notice(security.epoch()))
            .setSrc(local_addr)
            .setFlag(Message.Flag.OOB, Message.Flag.NO_RELIABILITY)
            .putHeader(id, header);
    var out = new ByteArrayDataOutputStream();
    Util.writeMessage(notice, out, /* multicast= */ false);
    return new WireWriter().blob(Arrays.copyOf(out.buffer(), out.position())).toByteArray();
  }

  /// JGroups calls this before it reads from a connection or sends on it.
  @Override
  public void connectionEstablished(Connection connection) {
    try {
      var socket = (SSLSocket) SOCKET.get(connection);
      var peer = Peer.of(socket);
      var input =
          new DataInputStream(new SilenceLimit(socket, (DataInputStream) inputOf(connection)));
      peers.put(input, peer);
      INPUT.set(connection, input);
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "a connection without a known peer stays unused", e);
    }
  }

  @Override
  protected void handleSingleMessage(DataInput in, boolean multicast) {
    try {
      var peer = admitted(in);
      var message = Util.readMessage(in);
      if (isFrom(peer, message) && (multicast || !unicastDestMismatch(message.getDest()))) {
        msg_processing_policy.process(message, message.isFlagSet(Message.Flag.OOB));
      }
    } catch (IOException | ClassNotFoundException e) {
      throw endOfConnection(e);
    }
  }

  @Override
  protected void handleMessageBatch(DataInput in, boolean multicast) {
    try {
      var peer = admitted(in);
      for (var batch : Util.readMessageBatch(in, multicast)) {
        if (batch != null
            && isFrom(peer, batch.sender())
            && batch.stream().allMatch(message -> isFrom(peer, message))) {
          processBatch(batch, batch.mode() == MessageBatch.Mode.OOB);
        }
      }
    } catch (IOException | ClassNotFoundException e) {
      throw endOfConnection(e);
    }
  }

  /// JGroups closes a connection whose reader throws.
  private static UncheckedIOException endOfConnection(Exception cause) {
    return new UncheckedIOException(new IOException(cause));
  }

  @Override
  public void send(Address address, byte[] data, int offset, int length) throws Exception {
    if (srv == null || !srv.running() || address.equals(srv.localAddress())) {
      return;
    }
    var target = (IpAddress) address;
    Connection connection;
    try {
      connection = srv.getConnection(address);
    } catch (IOException e) {
      failures.dialFailed(target, e);
      throw e;
    }
    boolean isUsable = false;
    try {
      var peer = admitted(inputOf(connection));
      // In TLS 1.3, the client's handshake ends before the server has accepted its certificate.
      failures.connected(target, peer.hasSpoken().get());
      // The connection stays: the node may be a manager that has taken over a lost one's address.
      if (TARGET.isBound() && security.access().belongsToAnother(TARGET.get(), peer.nodeId())) {
        warnOnce(peer, "is at the address of another manager, and gets none of its messages");
      } else {
        connection.send(data, offset, length);
      }
      // A connection may have been opened just after the server closed all others.
      isUsable = srv.running();
    } finally {
      if (!isUsable) {
        srv.removeConnectionIfPresent(address, connection);
      }
    }
  }

  /// @throws IOException when the connection must end
  private Peer admitted(DataInput connection) throws IOException {
    var peer = peers.get(connection);
    if (peer == null || isDemoted(peer) || security.access().isCopy(peer.nodeId(), peer.host())) {
      throw new IOException("the peer is not a manager");
    }
    return peer;
  }

  private boolean isDemoted(Peer peer) {
    boolean isDemoted = security.access().isDemoted(peer.nodeId(), peer.certifiedAt());
    if (isDemoted) {
      warnOnce(peer, "is no longer a manager, and is refused");
    }
    return isDemoted;
  }

  /// A message names its sender twice: for JGroups, and in the Raft message that it carries.
  private boolean isFrom(Peer peer, Message message) {
    peer.hasSpoken().set(true);
    return isFrom(peer, message.getSrc())
        && (!message.hasArray()
            || EpochFrame.senderOf(JGroupsMessages.bytesOf(message))
                .map(raftId -> mayUse(peer, raftId))
                .orElse(true));
  }

  private boolean isFrom(Peer peer, Address sender) {
    return JGroupsMessages.idOf(sender).filter(raftId -> mayUse(peer, raftId)).isPresent();
  }

  private boolean mayUse(Peer peer, String raftId) {
    boolean isForeign = security.access().belongsToAnother(raftId, peer.nodeId());
    if (isForeign) {
      warnOnce(peer, "sends messages in the name of another manager, which are dropped");
    }
    return !isForeign;
  }

  private void warnOnce(Peer peer, String what) {
    var text = "raft port: node " + peer.nodeId() + " " + what;
    if (warnings.add(text)) {
      LOG.log(Level.WARNING, text);
    }
  }

  private static DataInput inputOf(Connection connection) {
    return (DataInput) INPUT.get(connection);
  }

  private static VarHandle connectionField(String name) {
    try {
      return MethodHandles.privateLookupIn(TcpConnection.class, MethodHandles.lookup())
          .unreflectVarHandle(TcpConnection.class.getDeclaredField(name));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of JGroups has no field " + name, e);
    }
  }

  /// Passes the target of an {@link AddressedMessage} on to {@link #send}, which gets only bytes.
  static final class AddressingBundler extends PerDestinationBundler {
    @Override
    protected void sendSingle(Address address, Message message, ByteArrayDataOutputStream out)
        throws Exception {
      sendFor(targetOf(message), () -> super.sendSingle(address, message, out));
    }

    @Override
    protected void sendMultiple(
        Address address, Address sender, List<Message> messages, ByteArrayDataOutputStream out)
        throws Exception {
      var targets = messages.stream().flatMap(each -> targetOf(each).stream()).distinct().toList();
      if (targets.size() <= 1) {
        sendFor(
            targets.stream().findFirst(), () -> super.sendMultiple(address, sender, messages, out));
        return;
      }
      // A lost manager and its replacement may be listed at the same address.
      for (var message : messages) {
        out.position(0);
        sendSingle(address, message, out);
      }
    }

    private static Optional<String> targetOf(Message message) {
      return message instanceof AddressedMessage addressed
          ? Optional.of(addressed.targetId)
          : Optional.empty();
    }

    private static void sendFor(Optional<String> target, ThrowingRunnable send) throws Exception {
      if (target.isEmpty()) {
        send.run();
        return;
      }
      ScopedValue.where(TARGET, target.get())
          .call(() -> {
            send.run();
            return true;
          });
    }

    private interface ThrowingRunnable {
      void run() throws Exception;
    }
  }
}
