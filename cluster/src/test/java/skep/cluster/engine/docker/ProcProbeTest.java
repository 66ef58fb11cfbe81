package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.model.TaskProbe;

/// The tables are those of a little-endian host.
final class ProcProbeTest {
  private static final String ANY6 = "0".repeat(32);

  @TempDir Path root;

  private void write(String path, String text) throws IOException {
    Files.createDirectories(root.resolve(path).getParent());
    Files.writeString(root.resolve(path), text);
  }

  /// @param sockets local address and state of each
  private void table(String name, String... sockets) throws IOException {
    var text =
        new StringBuilder("  sl  local_address rem_address   st tx_queue rx_queue tr tm->when\n");
    for (var socket : sockets) {
      text.append(
          "   0: %s 00000000:00000000 00:00000000 0 0 123\n"
              .formatted(socket.replace(" ", " 00000000:0000 ")));
    }
    write("7/net/" + name, text.toString());
  }

  @BeforeEach
  void container() throws IOException {
    write("7/cgroup", "0::/docker/abc\n");
    write("meminfo", "MemTotal:  9000 kB\nMemAvailable:    2000 kB\n");
    write("self/mountinfo", "1 0 0:2 / %s rw - cgroup2 cgroup2 rw\n".formatted(root.resolve("cg")));
    write("cg/docker/abc/memory.stat", "anon 500\nfile 9000\nshmem 20\nanon_thp 100\n");
    table(
        "tcp",
        "00000000:1F40 0A",
        "0B00007F:A1B2 0A",
        "0100007F:0019 0A",
        "0200000A:C350 01",
        "0200000A:0050 0A");
    table("udp", "0B00007F:B000 07", "00000000:0035 07", "0200000A:0044 01");
  }

  @Test
  void finds_servers_but_not_loopback_or_connections() throws IOException {
    table(
        "tcp6",
        ANY6 + ":1F40 0A",
        ANY6 + ":01BB 0A",
        "00000000000000000000000001000000:0016 0A",
        "0000000000000000FFFF00000100007F:0017 0A",
        "0000000000000000FFFF00000200000A:0018 0A");

    assertThat(new ProcProbe(root).read("abc", 7))
        .isEqualTo(
            new TaskProbe(
                "",
                List.of("24/tcp", "80/tcp", "443/tcp", "8000/tcp", "53/udp"),
                520,
                2000 * 1024));
  }

  @Test
  void works_without_ipv6() {
    assertThat(new ProcProbe(root).read("abc", 7).ports())
        .containsExactly("80/tcp", "8000/tcp", "53/udp");
  }

  @Test
  void a_process_that_is_gone_or_not_the_containers_has_no_ports() {
    assertThat(new ProcProbe(root).read("abc", 8)).isEqualTo(TaskProbe.NONE);
    assertThat(new ProcProbe(root).read("other", 7)).isEqualTo(TaskProbe.NONE);
  }
}
