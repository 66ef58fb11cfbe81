package skep.cluster.api.stats;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.PeerCalls;
import skep.cluster.loop.BackgroundJob;
import skep.cluster.stats.StatsStore;
import skep.cluster.stats.StatsTicker;

/// A manager's background work on recorded numbers, on two threads of its own.
public final class ManagerStats implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ManagerStats.class.getName());

  private final ManagerAccess manager;
  private final StatsStore store;
  private final InstantSource clock;
  private final SwarmRecorder recorder;
  private final StatsCopier copier;
  private final List<StatsTicker> tickers;

  /// Addresses of the managers whose last comparison has succeeded.
  private final Set<String> filled = new HashSet<>();

  public ManagerStats(
      ManagerAccess manager, StatsStore store, PeerCalls peers, InstantSource clock) {
    this.manager = manager;
    this.store = store;
    this.clock = clock;
    this.recorder = new SwarmRecorder(manager);
    this.copier = new StatsCopier(store, peers);
    this.tickers =
        List.of(
            // A virtual thread would keep its carrier from the servers while it computes.
            new StatsTicker(
                Thread.ofPlatform().daemon().name("skep-stats-swarm").factory(),
                clock,
                new BackgroundJob("recording the swarm's state", this::record)),
            new StatsTicker(
                Thread.ofVirtual().name("skep-stats-copy").factory(),
                clock,
                new BackgroundJob("copying recorded numbers", this::copy)));
  }

  public void start() {
    tickers.forEach(StatsTicker::start);
  }

  /// The others get the frame at once, because this host may be the next to fail.
  private void record() throws IOException {
    var frames = recorder.tick(clock.instant()).stream().toList();
    if (!frames.isEmpty()) {
      for (var address : others()) {
        Thread.startVirtualThread(() -> attempt(address, () -> copier.send(address, frames)));
      }
      store.append(frames);
    }
  }

  /// Once a minute, when the nodes' frames have arrived; sooner for a manager that was away.
  private void copy() throws IOException {
    store.prune();
    if (clock.instant().getEpochSecond() % 60 / 15 == 2) {
      filled.clear();
    }
    for (var address : store.hours().isEmpty() ? List.<String>of() : others()) {
      if (!filled.contains(address)) {
        attempt(
            address,
            () -> {
              copier.fill(address);
              filled.add(address);
            });
      }
    }
  }

  /// A manager that does not answer is a problem of its own.
  private static void attempt(String address, BackgroundJob.Work work) {
    try {
      work.run();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, () -> "numbers not copied to " + address, e);
    }
  }

  private List<String> others() {
    var self = manager.group().self();
    return StatsEndpoints.receivers(manager.state())
        .filter(status -> !status.raftId().equals(self))
        .map(status -> status.addr())
        .toList();
  }

  @Override
  public void close() {
    tickers.forEach(StatsTicker::close);
    store.close();
  }
}
