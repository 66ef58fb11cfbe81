package skep.ingress.linux;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import skep.ingress.DataPath;
import skep.ingress.DataPath.AppliedTable;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.DataPath.PortTraffic;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;

/// The data path for Linux, with epoll and splice(2). It starts with the first published port or
/// HTTP route, so a node without any has no threads and classes of it in memory.
public final class LinuxDataPath implements DataPath {
  private static final Duration DRAIN_POLL = Duration.ofMillis(200);

  private final DataPathSettings settings;
  private final long memoryBytes;
  private final ListeningSockets listening;
  private volatile Optional<EpollDataPath> begun = Optional.empty();
  private boolean isClosed;

  /// @param listening has the sockets of a predecessor; the first table takes or closes them
  public LinuxDataPath(DataPathSettings settings, ListeningSockets listening) {
    this(settings, MemoryBudget.ofProcess(), listening);
  }

  /// @param memoryBytes that all connections may hold together
  public LinuxDataPath(DataPathSettings settings, long memoryBytes, ListeningSockets listening) {
    this.settings = settings;
    this.memoryBytes = memoryBytes;
    this.listening = listening;
  }

  /// Closes all ports for good, and asks HTTP clients to connect again.
  public synchronized void stopAccepting() {
    begun.ifPresent(EpollDataPath::stopAccepting);
  }

  /// Waits until all connections have ended.
  ///
  /// @return how many are left after `timeout`
  public int drain(Duration timeout) {
    long start = System.nanoTime();
    int left;
    do {
      // First, because a connection may be on its way from one loop to another.
      LockSupport.parkNanos(DRAIN_POLL.toNanos());
      left = begun.map(EpollDataPath::connections).orElse(0);
    } while (left > 0 && System.nanoTime() - start < timeout.toNanos());
    return left;
  }

  @Override
  public synchronized AppliedTable apply(IngressTable table) {
    if (begun.isEmpty()) {
      if (isClosed || table.isEmpty()) {
        return new AppliedTable(table.version(), List.of());
      }
      begun = Optional.of(new EpollDataPath(settings, memoryBytes, listening));
    }
    return begun.get().apply(table);
  }

  @Override
  public List<PortTraffic> traffic() {
    return begun.map(DataPath::traffic).orElse(List.of());
  }

  @Override
  public Optional<Integer> healthCheckSeconds() {
    return begun.flatMap(DataPath::healthCheckSeconds);
  }

  @Override
  public List<CanaryReport> canaries() {
    return begun.map(DataPath::canaries).orElse(List.of());
  }

  @Override
  public List<RouteCounters> routes() {
    return begun.map(DataPath::routes).orElse(List.of());
  }

  @Override
  public List<String> awaited() {
    return begun.map(DataPath::awaited).orElse(List.of());
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    begun.ifPresent(DataPath::close);
  }
}
