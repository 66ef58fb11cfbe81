package skep.cluster.node;

import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import skep.cluster.node.address.HostPort;

/// A process with a swarm of one manager, for tests that measure a daemon. It prints its port once
/// it leads, answers each byte of its standard input with a line of [#retainedBytes], and ends with
/// that input.
final class LoneManager {
  /// The daemon's `-Xss`.
  private static final long STACK_BYTES = 512 << 10;

  private LoneManager() {}

  public static void main(String[] directory) throws Exception {
    var settings =
        EmbeddedNodes.settings(
            Path.of(directory[0], "state"), Path.of(directory[0], "skep.sock"), "host1");
    try (var daemon = new Daemon(settings)) {
      var address = Demo.address();
      var _ = daemon.node().init(EmbeddedNodes.init(address)).get(60, TimeUnit.SECONDS);
      System.out.println(HostPort.parse(address, 0).port());
      while (System.in.read() >= 0) {
        System.out.println(retainedBytes());
      }
    }
  }

  /// The heap that survives a full collection, the buffers outside it, and the threads' stacks.
  /// Unlike the resident size, it includes neither garbage nor the memory of the JIT compiler.
  private static long retainedBytes() {
    ManagementFactory.getMemoryMXBean().gc();
    long bytes = STACK_BYTES * ManagementFactory.getThreadMXBean().getThreadCount();
    for (var pool : ManagementFactory.getMemoryPoolMXBeans()) {
      if (pool.getType() == MemoryType.HEAP) {
        bytes += pool.getCollectionUsage().getUsed();
      }
    }
    for (var pool : ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class)) {
      bytes += pool.getMemoryUsed();
    }
    return bytes;
  }
}
