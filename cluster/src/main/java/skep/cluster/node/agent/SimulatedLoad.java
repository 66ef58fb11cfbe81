package skep.cluster.node.agent;

import java.nio.file.Path;
import java.util.Optional;
import skep.cluster.containers.UsageSampler.HostLoad;
import skep.cluster.engine.Engine;
import skep.cluster.engine.embedded.EmbeddedEngine;

/// The load of a host whose containers are simulated. It follows the number of containers, because
/// the load of the real machine says nothing about such a node.
public final class SimulatedLoad implements HostLoad {
  public static final long TOTAL_BYTES = 4L << 30;

  private static final long PER_MILLE = 1000;

  private final EmbeddedEngine engine;
  private long lastMillis = System.nanoTime() / 1_000_000;
  private long busy;
  private long total;

  private SimulatedLoad(EmbeddedEngine engine) {
    this.engine = engine;
  }

  /// The load of the host that has this engine.
  static HostLoad ofHost(Engine engine) {
    return engine instanceof EmbeddedEngine simulated
        ? new SimulatedLoad(simulated)
        : new ProcLoad(Path.of("/proc"));
  }

  /// The share of the CPUs in use, from 0 to 1.
  public static double cpu(int containers) {
    return Math.min(0.9, 0.04 + 0.05 * containers);
  }

  public static long usedBytes(int containers) {
    return Math.min(TOTAL_BYTES * 9 / 10, (600L + 250L * containers) << 20);
  }

  @Override
  public synchronized Optional<Counters> read() {
    int containers = engine.runningCount();
    long now = System.nanoTime() / 1_000_000;
    long ticks = (now - lastMillis) * PER_MILLE;
    lastMillis = now;
    total += ticks;
    busy += Math.round(ticks * cpu(containers) * (1 + 0.1 * Math.sin(now / 9000.0 + containers)));
    return Optional.of(new Counters(busy, total, usedBytes(containers), TOTAL_BYTES, 0, 0));
  }
}
