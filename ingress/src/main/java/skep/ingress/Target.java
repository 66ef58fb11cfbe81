package skep.ingress;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicLong;
import skep.base.DepartedTasks;
import skep.ingress.DataPath.PortTraffic.BackendTraffic;
import skep.ingress.table.IngressTable.Backend;
import skep.spec.ClientAddress;

/// A task behind a port, with the address that this node dials, and its counters. Any thread may
/// use it; only {@link Rotation} ejects it.
public final class Target {
  private final String taskId;
  private final InetSocketAddress address;
  private final boolean isLocal;
  private final byte[] ip;
  private final String nodeAddress;
  private volatile ClientAddress source;

  private final AtomicLong accepted = new AtomicLong();
  private final AtomicLong closed = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong awaited = new AtomicLong();
  private final AtomicLong bytesIn = new AtomicLong();
  private final AtomicLong bytesOut = new AtomicLong();
  private volatile boolean isEjected;
  private volatile boolean isLeaving;
  private volatile boolean isReplaced;
  private volatile long leftAtNanos;
  private volatile long probeAtNanos;

  Target(Backend backend, String node) {
    this.taskId = backend.taskId();
    // Addresses are numeric, so this sends no DNS request.
    this.address =
        new InetSocketAddress(
            InetAddress.ofLiteral(backend.addressFrom(node)), backend.portFrom(node));
    this.isLocal = backend.isOn(node) && !backend.localAddress().isEmpty();
    this.ip = address.getAddress().getAddress();
    this.nodeAddress = backend.nodeAddress();
    this.source = isLocal ? backend.source() : ClientAddress.GATEWAY;
  }

  /// Takes what may change while the task stays at its address.
  void follow(Target newer) {
    source = newer.source;
  }

  /// The source address that it must see; GATEWAY: any that the kernel chooses.
  public ClientAddress source() {
    return source;
  }

  /// The address of its node in the swarm.
  public String nodeAddress() {
    return nodeAddress;
  }

  /// Whether both are the same task at the same address.
  boolean isSameAs(Target other) {
    return taskId.equals(other.taskId) && address.equals(other.address);
  }

  public String taskId() {
    return taskId;
  }

  public InetSocketAddress address() {
    return address;
  }

  /// 4 or 16 bytes; do not modify.
  public byte[] ip() {
    return ip;
  }

  public int port() {
    return address.getPort();
  }

  /// Whether the task runs on this node and has its own address.
  public boolean isLocal() {
    return isLocal;
  }

  public boolean isEjected() {
    return isEjected;
  }

  /// Whether it was removed from the table and gets no new connections.
  public boolean isLeaving() {
    return isLeaving;
  }

  /// Returns whether the task has left the table and its connections are to be reset if it does not
  /// respond. A reset helps no client while there is no other task, so in that case the connections
  /// are first kept for [DepartedTasks#OUTAGE].
  public boolean isGivenUp(long nowNanos) {
    return isLeaving && (isReplaced || nowNanos - leftAtNanos >= DepartedTasks.OUTAGE.toNanos());
  }

  public long active() {
    return accepted.get() - closed.get();
  }

  /// Counts a connection, which {@link #closed} ends.
  public void accepted() {
    accepted.incrementAndGet();
  }

  public void closed() {
    closed.incrementAndGet();
  }

  /// Whether the task has HTTP requests for whose responses it should not be stopped yet.
  public boolean isAwaited() {
    return awaited.get() > 0;
  }

  /// An HTTP request begins (1) or ends (-1) for which the task should not be stopped.
  public void await(int requests) {
    awaited.addAndGet(requests);
  }

  public void carriedIn(long bytes) {
    bytesIn.addAndGet(bytes);
  }

  public void carriedOut(long bytes) {
    bytesOut.addAndGet(bytes);
  }

  void countFailure() {
    failed.incrementAndGet();
  }

  void eject(long probeAt) {
    probeAtNanos = probeAt;
    isEjected = true;
  }

  void admit() {
    isEjected = false;
  }

  /// @param hasOthers whether the table has other tasks that can serve this task's clients
  void leave(boolean leaving, boolean hasOthers) {
    leftAtNanos = isLeaving ? leftAtNanos : System.nanoTime();
    isReplaced = hasOthers;
    isLeaving = leaving;
  }

  long probeAtNanos() {
    return probeAtNanos;
  }

  BackendTraffic traffic() {
    var host = address.getAddress().getHostAddress();
    return new BackendTraffic(
        taskId,
        (ip.length == 4 ? host : "[" + host + "]") + ":" + port(),
        accepted.get(),
        active(),
        failed.get(),
        bytesIn.get(),
        bytesOut.get(),
        isEjected,
        isLeaving);
  }
}
