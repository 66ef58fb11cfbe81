package skep.cluster.node.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.containers.UsageSampler.HostLoad;

class ProcLoadTest {
  private static final String DEVICES =
      """
      Inter-|   Receive                                                |  Transmit
       face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
          lo:    9000      90    0    0    0     0          0         0     9000      90    0    0    0     0       0          0
        eth0:    1000      10    0    0    0     0          0         0     2000      20    0    0    0     0       0          0
        eth1:     100       1    0    0    0     0          0         0      200       2    0    0    0     0       0          0
      docker0:     70       1    0    0    0     0          0         0       70       1    0    0    0     0       0          0
      sk-4097:     50       1    0    0    0     0          0         0       50       1    0    0    0     0       0          0
      skx-4097:    50       1    0    0    0     0          0         0       50       1    0    0    0     0       0          0
      skl-4097:    50       1    0    0    0     0          0         0       50       1    0    0    0     0       0          0
      skepports:   30       1    0    0    0     0          0         0       30       1    0    0    0     0       0          0
      tailscale0:  20       1    0    0    0     0          0         0       20       1    0    0    0     0       0          0
         wg0:      20       1    0    0    0     0          0         0       20       1    0    0    0     0       0          0
      """;

  @Test
  void traffic_is_counted_once_on_the_interface_that_carries_it(@TempDir Path proc)
      throws IOException {
    Files.writeString(proc.resolve("stat"), "cpu  10 0 10 70 10 0 0 0 0 0\n");
    Files.writeString(proc.resolve("meminfo"), "MemTotal: 4 kB\nMemAvailable: 3 kB\n");
    Files.writeString(Files.createDirectory(proc.resolve("net")).resolve("dev"), DEVICES);

    assertThat(new ProcLoad(proc).read())
        .contains(new HostLoad.Counters(20, 100, 1024, 4096, 1100, 2200));
  }
}
