package skep.cluster.raft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.cluster.engine.Gate;
import skep.cluster.loop.EventLoop;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.manager.Store;
import skep.cluster.manager.StoreContract;
import skep.cluster.raft.JGroupsTransport.JGroupsConfig;
import skep.cluster.raft.RaftGroupConfig.RaftPorts;
import skep.cluster.raft.RaftGroupConfig.RaftTiming;
import skep.protocol.model.Epoch;

/// Three real managers in one JVM, on loopback, with logs on disk. They serve all tests; one that
/// was killed comes back from its log for the next.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GroupStoreContractTest implements StoreContract {
  private static final List<String> IDS = List.of("m1", "m2", "m3");
  private static final GroupStore.Ended NO_LISTENER =
      new GroupStore.Ended() {
        @Override
        public void failed(String why) {}

        @Override
        public void removed() {}

        @Override
        public void outdated(Epoch newer) {}
      };

  /// No stall of a busy machine lasts long enough for an election. After a kill, the clocks skip
  /// the silence that the other managers wait for.
  private static final RaftTiming TIMING =
      new RaftTiming(
          RaftTiming.DEFAULT.tick(),
          (int) Await.LIMIT.dividedBy(RaftTiming.DEFAULT.tick()),
          RaftTiming.DEFAULT.electionTimeout(),
          Await.LIMIT);

  private final SortedMap<String, Manager> managers = new TreeMap<>();

  @TempDir private Path directory;

  @AfterAll
  void stop_all() {
    managers.values().forEach(Manager::kill);
  }

  @Override
  public Members members() {
    for (var id : IDS) {
      if (!managers.containsKey(id)) {
        managers.put(id, start(id));
      }
    }
    var members = new RealMembers();
    members.levelled();
    return members;
  }

  private Manager start(String id) {
    var peers = new TreeMap<String, InetSocketAddress>();
    managers.forEach((peer, manager) -> peers.put(peer, manager.transport.address()));
    try {
      return new Manager(id, directory.resolve(id), peers);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private final class RealMembers implements Members {
    @Override
    public SortedMap<String, Store> running() {
      var stores = new TreeMap<String, Store>();
      managers.forEach((id, manager) -> stores.put(id, manager.store));
      return stores;
    }

    @Override
    public void kill(String id) {
      Optional.ofNullable(managers.remove(id)).orElseThrow().kill();
      // A late message of the dead leader starts the silence again.
      await(() -> {
        var followers =
            managers.values().stream()
                .filter(each -> each.store.group().leader().equals(Optional.of(id)))
                .toList();
        followers.forEach(each -> each.skippedNanos.addAndGet(Await.LIMIT.toNanos()));
        return followers.isEmpty();
      });
    }

    @Override
    public void await(BooleanSupplier condition) {
      Await.await("the condition holds", condition);
    }
  }

  private static final class Manager {
    private final AtomicLong skippedNanos = new AtomicLong();
    private final ThreadLoop managerLoop;
    private final ThreadLoop raftLoop;
    private final JGroupsTransport transport;
    private final GroupStore store;

    Manager(String id, Path directory, SortedMap<String, InetSocketAddress> peers)
        throws IOException {
      transport =
          JGroupsTransport.open(
              new JGroupsConfig(
                  id, TestManager.loopback(0), Optional.empty(), peers, Optional.empty()));
      managerLoop = new ThreadLoop("manager-" + id, Throwable::printStackTrace);
      raftLoop = new ThreadLoop("raft-" + id, Throwable::printStackTrace);
      store = new GroupStore(managerLoop, NO_LISTENER);
      store.startWith(
          RaftGroup.start(
              new RaftGroupConfig(
                  id, new TreeSet<>(IDS), TIMING, RaftGroupConfig.DEFAULT_SNAPSHOT_EVERY),
              new RaftPorts(
                  Gate.before(
                      EventLoop.class,
                      raftLoop,
                      "nanoTime",
                      _ -> System.nanoTime() + skippedNanos.get()),
                  transport,
                  RaftLog.open(new DirectoryStorage(directory, SimDisk.KEY)),
                  store,
                  store,
                  new SplittableRandom(id.hashCode()))));
    }

    /// The process dies: nobody is notified, the log is not closed.
    void kill() {
      transport.close();
      raftLoop.close();
      managerLoop.close();
    }
  }
}
