package skep.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static skep.base.testing.Await.LIMIT_SECONDS;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.raft.JGroupsTransport.JGroupsConfig;
import skep.cluster.raft.RaftGroup.AppliedCommand;
import skep.cluster.raft.RaftGroupConfig.RaftListener;
import skep.cluster.raft.RaftGroupConfig.RaftPorts;
import skep.core.store.ClusterState;
import skep.protocol.model.Epoch;

/// A real manager in this JVM: sockets, disk and threads. Its state is a map, a command
/// `key=value`.
final class TestManager implements AutoCloseable {

  final String id;
  final ConcurrentSkipListMap<String, String> state = new ConcurrentSkipListMap<>();
  final JGroupsTransport transport;
  final RaftGroup group;
  volatile Optional<Epoch> outdatedBy = Optional.empty();
  volatile Duration snapshotTime = Duration.ZERO;
  volatile Duration writeTime = Duration.ZERO;
  volatile boolean hasTakenSnapshot;
  private final ThreadLoop loop;

  /// @param founders the same for all managers of one group
  /// @param joined the epoch of the group it is started in, when its log is new
  TestManager(
      String id,
      List<String> founders,
      Epoch joined,
      LogStorage disk,
      SortedMap<String, InetSocketAddress> peers,
      Optional<SSLContext> tls)
      throws IOException {
    this.id = id;
    this.loop = new ThreadLoop("raft-" + id, Throwable::printStackTrace);
    var log = RaftLog.open(slowed(disk));
    if (!log.isInitialized()) {
      log.begin(joined);
    }
    var security = tls.map(context -> security(context, log.epoch()));
    this.transport =
        JGroupsTransport.open(
            new JGroupsConfig(id, loopback(0), Optional.empty(), peers, security));
    this.group =
        RaftGroup.start(
            RaftGroupConfig.of(id, new TreeSet<>(founders)),
            new RaftPorts(
                loop,
                transport,
                log,
                new Machine(),
                new RaftListener() {
                  @Override
                  public void outdated(Epoch newer) {
                    outdatedBy = Optional.of(newer);
                  }
                },
                new SplittableRandom(id.hashCode())));
  }

  /// Each sync of the log writes a page of acknowledgements.
  private LogStorage slowed(LogStorage disk) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          if (method.getName().equals("writeAcks")) {
            Thread.sleep(writeTime);
          }
          try {
            return method.invoke(disk, arguments);
          } catch (InvocationTargetException e) {
            throw Objects.requireNonNull(e.getCause());
          }
        };
    return (LogStorage)
        Proxy.newProxyInstance(
            LogStorage.class.getClassLoader(), new Class<?>[] {LogStorage.class}, handler);
  }

  /// For a manager that knows no nodes, and so admits every manager's certificate.
  static RaftSecurity security(SSLContext tls, Epoch epoch) {
    return new RaftSecurity(tls, new RaftAccess(() -> ClusterState.EMPTY, Optional::empty), epoch);
  }

  static InetSocketAddress loopback(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  AppliedCommand write(String command) {
    return await(group.propose(command.getBytes(UTF_8)));
  }

  /// The value after a barrier, so a linearizable read.
  Optional<String> read(String key) {
    await(group.readBarrier());
    return Optional.ofNullable(state.get(key));
  }

  static <T> T await(Future<T> future) {
    try {
      return future.get(LIMIT_SECONDS, SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new IllegalStateException(e);
    }
  }

  /// The process dies: nobody is notified, the log is not closed.
  void kill() {
    transport.close();
    loop.close();
  }

  @Override
  public void close() {
    await(group.close());
    kill();
  }

  private final class Machine implements RaftStateMachine {
    @Override
    public byte[] apply(long index, byte[] command) {
      var pair = new String(command, UTF_8).split("=", 2);
      var before = Optional.ofNullable(state.put(pair[0], pair[1]));
      return before.orElse("").getBytes(UTF_8);
    }

    @Override
    public List<byte[]> snapshot() {
      try {
        Thread.sleep(snapshotTime);
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
      hasTakenSnapshot = true;
      return state.entrySet().stream()
          .map(entry -> (entry.getKey() + "=" + entry.getValue()).getBytes(UTF_8))
          .toList();
    }

    @Override
    public void install(long index, List<byte[]> chunks) {
      state.clear();
      var pairs = new TreeMap<String, String>();
      for (var chunk : chunks) {
        var pair = new String(chunk, UTF_8).split("=", 2);
        pairs.put(pair[0], pair[1]);
      }
      state.putAll(pairs);
    }
  }
}
