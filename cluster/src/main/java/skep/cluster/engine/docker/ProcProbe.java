package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import skep.model.TaskProbe;

/// Reads a container's listening sockets and memory from `/proc` and its cgroup; see proc_net(5).
/// Nothing runs in the container, and nothing connects to it.
///
/// Applications would log a connection, and UDP would not answer it. Without `CAP_SYS_PTRACE` the
/// daemon cannot tell whose a socket is, so this says nothing in a shared network namespace.
///
/// @param proc where it is mounted
record ProcProbe(Path proc) {
  private static final String TCP_LISTEN = "0A";
  private static final String UDP_UNCONNECTED = "07";
  private static final int WORD_DIGITS = 8;

  /// Without ports if the process is gone, or is not visible from here.
  TaskProbe read(String containerId, int pid) {
    var process = proc.resolve(Integer.toString(pid));
    try {
      var cgroups = Files.readAllLines(process.resolve("cgroup"));
      // The process id may have been reused, or belong to an Engine on another host.
      if (cgroups.stream().noneMatch(line -> line.contains(containerId))) {
        return TaskProbe.NONE;
      }
      var net = process.resolve("net");
      var ports =
          Stream.concat(ports(net, "tcp", TCP_LISTEN), ports(net, "udp", UDP_UNCONNECTED)).toList();
      long available = sum(lines(proc.resolve("meminfo")), "MemAvailable:") * 1024;
      return new TaskProbe("", ports, memory(containerId, cgroups), available);
    } catch (IOException gone) {
      return TaskProbe.NONE;
    }
  }

  private static Stream<String> ports(Path net, String protocol, String state) throws IOException {
    return Stream.concat(
            lines(net.resolve(protocol)).stream(), lines(net.resolve(protocol + "6")).stream())
        .map(line -> line.strip().split("[\\s:]+", 7))
        .filter(fields -> fields.length == 7 && fields[5].equals(state) && !isLoopback(fields[1]))
        .map(fields -> Integer.parseInt(fields[2], 16))
        .distinct()
        .sorted(Comparator.naturalOrder())
        .map(port -> port + "/" + protocol);
  }

  /// @param hex words of 32 bits, each in the host's byte order
  private static boolean isLoopback(String hex) {
    var bytes = ByteBuffer.allocate(hex.length() / 2).order(ByteOrder.nativeOrder());
    for (int at = 0; at < hex.length(); at += WORD_DIGITS) {
      bytes.putInt(Integer.parseUnsignedInt(hex.substring(at, at + WORD_DIGITS), 16));
    }
    bytes.order(ByteOrder.BIG_ENDIAN);
    if (hex.length() == WORD_DIGITS) {
      return bytes.get(0) == 127;
    }
    // ::1, or ::ffff:127.0.0.0/104
    return bytes.getLong(0) == 0 && (bytes.getLong(8) == 1 || bytes.getLong(8) >>> 24 == 0xffff7f);
  }

  /// Memory that the kernel cannot drop, by the names of cgroup versions 2 and 1.
  private long memory(String containerId, List<String> cgroups) throws IOException {
    var mounts = new String(Files.readAllBytes(proc.resolve("self/mountinfo")), UTF_8);
    var cgroup = CgroupPaths.memory(containerId, cgroups, mounts.lines().toList());
    if (cgroup.isEmpty()) {
      return 0;
    }
    var stat = lines(cgroup.get().resolve("memory.stat"));
    return Math.max(sum(stat, "anon", "shmem"), sum(stat, "total_rss", "total_shmem"));
  }

  private static long sum(List<String> lines, String... keys) {
    return lines.stream()
        .map(line -> line.split("\\s+", 3))
        .filter(fields -> List.of(keys).contains(fields[0]))
        .mapToLong(fields -> Long.parseLong(fields[1]))
        .sum();
  }

  /// Empty without the file, as on a host without IPv6.
  private static List<String> lines(Path file) throws IOException {
    try {
      return Files.readAllLines(file);
    } catch (NoSuchFileException absent) {
      return List.of();
    }
  }
}
