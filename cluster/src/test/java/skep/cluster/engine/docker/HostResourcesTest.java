package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Inodes;
import skep.model.ResourceUse;
import skep.model.ResourceUse.ResourceKind;

/// On files in place of `/proc` and `/sys`.
class HostResourcesTest {
  private static final String COUNT = "proc/sys/net/netfilter/nf_conntrack_count";

  @TempDir Path root;
  private Inodes inodes = Inodes.UNLIMITED;
  private HostResources resources;

  @BeforeEach
  void healthyHost() throws IOException {
    resources = new HostResources(root, _ -> inodes);
    write("proc/loadavg", "0.10 0.20 0.30 2/950 4711");
    write("proc/sys/kernel/pid_max", "4194304");
    write("proc/sys/kernel/threads-max", "30000");
    write("proc/sys/fs/file-nr", "1900\t0\t9223372036854775807");
    write("proc/sys/fs/file-max", "9223372036854775807");
    write(COUNT, "100");
    write("proc/sys/net/netfilter/nf_conntrack_max", "1000");
    write("proc/self/cgroup", "0::/skep.service");
    write("sys/fs/cgroup/skep.service/pids.current", "95");
    write("sys/fs/cgroup/skep.service/pids.max", "max");
    write("sys/fs/cgroup/pids/v1/pids.current", "49");
    write("sys/fs/cgroup/pids/v1/pids.max", "50");
    for (var process : List.of("self", "7", "8")) {
      write("proc/" + process + "/limits", "Max open files   65536   65536   files");
      write("proc/" + process + "/fd/0", "");
      write("proc/" + process + "/cmdline", "java\0skep.Main\0__proxy\0/run/skep\0");
    }
    write("proc/7/status", "Name:\tjava\nNSpid:\t7\t1");
    write("proc/8/status", "Name:\tjava\nNSpid:\t8\nThreads:\t9");
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    Files.writeString(root.resolve(file), text + "\n");
  }

  private List<ResourceUse> check() {
    return resources.check(List.of(root, root.resolve("proc")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          proc/sys/kernel/pid_max                 | 1000                   | PROCESS_IDS    | 950  | 1000
          proc/sys/kernel/threads-max             | 1000                   | THREADS        | 950  | 1000
          sys/fs/cgroup/skep.service/pids.max     | 100                    | DAEMON_THREADS | 95   | 100
          proc/self/cgroup                        | 4:pids:/v1             | DAEMON_THREADS | 49   | 50
          proc/sys/fs/file-max                    | 2000                   | OPEN_FILES     | 1900 | 2000
          proc/self/limits                        | Max open files 1 9 files | DAEMON_FILES | 1    | 1
          proc/8/limits                           | Max open files 1 9 files | PROXY_FILES  | 1    | 1
          proc/sys/net/netfilter/nf_conntrack_max | 100                    | CONNTRACK      | 100  | 100
          """)
  void each_limit_is_found(String file, String text, ResourceKind kind, long used, long limit)
      throws IOException {
    assertThat(check()).isEmpty();
    write(file, text);
    assertThat(check()).containsExactly(kind.use("", used, limit));
  }

  @Test
  void a_shortage_does_not_change_until_it_has_clearly_ended() throws IOException {
    write(COUNT, "900");
    assertThat(check()).isEmpty();
    for (var count : List.of("901", "1000", "851")) {
      write(COUNT, count);
      assertThat(check()).containsExactly(ResourceKind.CONNTRACK.use("", 901, 1000));
    }
    write(COUNT, "850");
    assertThat(check()).isEmpty();
  }

  @Test
  void an_unreadable_source_ends_no_shortage_but_a_missing_one_does() throws IOException {
    write(COUNT, "1000");
    var before = check();
    Files.delete(root.resolve(COUNT));
    Files.createDirectory(root.resolve(COUNT));
    assertThat(check()).hasSize(1).isEqualTo(before);
    Files.delete(root.resolve(COUNT));
    assertThat(check()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 0", "0, 16384, 1", "1700, 16384, 0", "500000, 90000000, 0"})
  void directories_of_a_disk_without_inodes_are_one_shortage(long free, long total, int count) {
    inodes = new Inodes(free, total);
    assertThat(check()).hasSize(count).allMatch(use -> use.kind() == ResourceKind.INODES);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ROOT  | ro | rw,errors=remount-ro              | 0
          ROOT  | rw | ro,errors=remount-ro              | 1
          ROOT  | rw | rw,errors=remount-ro,emergency_ro | 1
          ROOT2 | ro | ro                                | 0
          """)
  void only_the_superblock_makes_a_disk_read_only(
      String mount, String options, String superblock, int count) throws IOException {
    write(
        "proc/self/mountinfo",
        "2 1 8:2 / %s %s shared:2 - ext4 /dev/sdb %s\n1 0 8:1 / / rw - ext4 /dev/sda rw"
            .formatted(mount.replace("ROOT", root.toRealPath().toString()), options, superblock));
    assertThat(check()).hasSize(count).allMatch(use -> use.kind() == ResourceKind.READ_ONLY_DISK);
  }
}
