package skep.ingress.linux;

import java.util.List;
import java.util.Optional;
import skep.ingress.DataPath;
import skep.ingress.DataPath.AppliedTable;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.DataPath.PortTraffic;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;

/// The data path for Linux, with epoll and splice(2). It starts with the first published port or
/// HTTP route, so a node without any has no threads and classes of it in memory.
public final class LinuxDataPath implements DataPath {
  private final DataPathSettings settings;
  private final long memoryBytes;
  private volatile Optional<DataPath> begun = Optional.empty();
  private boolean isClosed;

  public LinuxDataPath(DataPathSettings settings) {
    this(settings, MemoryBudget.ofProcess());
  }

  /// @param memoryBytes that all connections may hold together
  public LinuxDataPath(DataPathSettings settings, long memoryBytes) {
    this.settings = settings;
    this.memoryBytes = memoryBytes;
  }

  /// Closes the ports that an earlier daemon has left open, for a node that serves none.
  public static void removeLeftovers() {
    SocketStore.PROCESS.closeLeft();
  }

  @Override
  public synchronized AppliedTable apply(IngressTable table) {
    if (begun.isEmpty()) {
      if (isClosed || table.isEmpty()) {
        return new AppliedTable(table.version(), List.of());
      }
      begun = Optional.of(new EpollDataPath(settings, memoryBytes));
    }
    return begun.get().apply(table);
  }

  @Override
  public List<PortTraffic> traffic() {
    return begun.map(DataPath::traffic).orElse(List.of());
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
