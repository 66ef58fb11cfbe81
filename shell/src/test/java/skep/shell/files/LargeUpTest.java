package skep.shell.files;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;

/// The work for a project, of the client and of the leader's preview, grows with its size, not with
/// the square. Work is counted in allocated bytes, which the machine's load does not change.
@Tag("slow")
final class LargeUpTest {
  @TempDir Path directory;

  private record Work(long preview, long first, long again) {}

  @Test
  void ten_times_the_services_with_volumes_take_about_ten_times_the_work() throws IOException {
    try (var swarm = VirtualSwarm.likeDemo()) {
      var _ = work(swarm, 5); // loads the classes
      var small = work(swarm, 50);
      var large = work(swarm, 500);

      assertThat(large.preview()).isPositive().isLessThan(20 * small.preview());
      assertThat(large.first()).isLessThan(15 * small.first());
      assertThat(large.again()).isLessThan(15 * small.again());
    }
  }

  private Work work(VirtualSwarm swarm, int services) throws IOException {
    var service = "  s%1$d: {image: web, volumes: ['v%1$d:/data']}\n";
    var text =
        IntStream.range(0, services)
                .mapToObj(service::formatted)
                .collect(joining("", "services:\n", ""))
            + IntStream.range(0, services)
                .mapToObj("  v%d:\n"::formatted)
                .collect(joining("", "volumes:\n", ""));
    var file = Files.writeString(directory.resolve("compose.yaml"), text);
    var up = "up --no-wait --pull never -f %s -p p%d".formatted(file, services);
    var before = allocatedByPreviews();
    long earlier = VirtualSwarm.previews();
    swarm.skep(up + " --dry-run").exits(0);
    // On a busy machine the request times out, and the client sends it again.
    long attempts = VirtualSwarm.previews() - earlier;
    long preview =
        allocatedByPreviews().entrySet().stream()
            .mapToLong(thread -> thread.getValue() - before.getOrDefault(thread.getKey(), 0L))
            .sum();
    return new Work(preview / attempts, allocated(swarm, up), allocated(swarm, up + " --dry-run"));
  }

  /// By thread id, because an idle thread ends.
  private static Map<Long, Long> allocatedByPreviews() {
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals("skep-preview"))
        .collect(toMap(Thread::threadId, it -> threads.getThreadAllocatedBytes(it.threadId())));
  }

  private static long allocated(VirtualSwarm swarm, String line) {
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long start = threads.getCurrentThreadAllocatedBytes();
    swarm.skep(line).exits(0);
    return threads.getCurrentThreadAllocatedBytes() - start;
  }
}
