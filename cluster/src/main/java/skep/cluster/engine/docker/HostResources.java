package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.base.Directories;
import skep.base.Inodes;
import skep.model.ResourceUse;
import skep.model.ResourceUse.ResourceKind;

/// Finds the resources that this host is short of, in `/proc` and `/sys`.
///
/// Four resources are not checked. A host that uses nearly all its memory may be healthy. Only the
/// copier needs inotify watches, and it works without them. The kernel evicts entries of the
/// neighbour table by itself. The limit on ephemeral ports applies to each destination, so no
/// single count shows it.
final class HostResources {
  /// Options of a superblock. After an error, newer ext4 sets the last two in place of `ro`.
  private static final Pattern READ_ONLY = Pattern.compile("(^|,)(ro|emergency_ro|shutdown)(,|$)");

  private static final String NUMBER = "^(\\d+)";

  /// The agent describes its node every 20 s, so these samples cover ten minutes.
  private static final int MEMORY_SAMPLES = 30;

  private final Path proc;
  private final Path cgroups;
  private final Function<Path, Inodes> inodes;
  private List<ResourceUse> shortages = List.of();
  private Optional<Path> proxy = Optional.empty();
  private final Deque<Long> memorySamples = new ArrayDeque<>();
  private Optional<Long> freeMemory = Optional.empty();

  HostResources(Path root, Function<Path, Inodes> inodes) {
    this.proc = root.resolve("proc");
    this.cgroups = root.resolve("sys/fs/cgroup");
    this.inodes = inodes;
  }

  /// At most one of each kind. A shortage keeps its first numbers, because each change of the
  /// result is a write to the managers' log.
  ///
  /// @param directories of the data that the node must write
  synchronized List<ResourceUse> check(List<Path> directories) {
    var found = new ArrayList<ResourceUse>();
    for (var kind : ResourceKind.values()) {
      boolean isOfDisk = kind == ResourceKind.INODES || kind == ResourceKind.READ_ONLY_DISK;
      (isOfDisk ? directories.stream().map(Path::toString) : Stream.of(""))
          .flatMap(directory -> shortage(kind, directory).stream())
          .findFirst()
          .ifPresent(found::add);
    }
    shortages = List.copyOf(found);
    return shortages;
  }

  /// Returns the most memory that was available at the recent calls. The highest sample counts, so
  /// that a task which fills the memory until it is killed does not make its host look small. The
  /// result changes only in steps of an eighth of the host's memory, to spare the managers' log.
  synchronized Optional<Long> freeMemory() {
    try {
      var file = proc.resolve("meminfo");
      memorySamples.add(1024 * number(file, "^MemAvailable: +(\\d+)"));
      if (memorySamples.size() > MEMORY_SAMPLES) {
        memorySamples.remove();
      }
      long step = 1024 * number(file, "^MemTotal: +(\\d+)") / 8;
      long most = Collections.max(memorySamples);
      if (freeMemory.filter(reported -> Math.abs(reported - most) < step).isEmpty()) {
        freeMemory = Optional.of(most);
      }
    } catch (IOException _) {
      // Without free file descriptors nothing can be read, so the last result stands.
    }
    return freeMemory;
  }

  private Optional<ResourceUse> shortage(ResourceKind kind, String directory) {
    var before =
        shortages.stream()
            .filter(use -> use.kind() == kind && use.directory().equals(directory))
            .findAny();
    try {
      var use = read(kind, directory);
      return use.isShort(before.isPresent()) ? Optional.of(before.orElse(use)) : Optional.empty();
    } catch (NoSuchFileException _) {
      return Optional.empty(); // The host lacks this limit, or the proxy has ended.
    } catch (IOException | NumberFormatException _) {
      return before; // Without free file descriptors nothing can be read.
    }
  }

  private ResourceUse read(ResourceKind kind, String directory) throws IOException {
    return switch (kind) {
      case INODES -> {
        var disk = inodes.apply(Path.of(directory));
        yield kind.use(directory, disk.total() - disk.free(), disk.total());
      }
      case READ_ONLY_DISK -> kind.use(directory, isReadOnly(Path.of(directory)) ? 1 : 0, 1);
      case PROCESS_IDS -> kind.use("", threads(), sysctl("kernel/pid_max"));
      case THREADS -> kind.use("", threads(), sysctl("kernel/threads-max"));
      case DAEMON_THREADS -> {
        var group = pidsCgroup();
        yield kind.use(
            "",
            number(group.resolve("pids.current"), NUMBER),
            number(group.resolve("pids.max"), NUMBER));
      }
      case OPEN_FILES -> kind.use("", sysctl("fs/file-nr"), sysctl("fs/file-max"));
      case DAEMON_FILES -> files(kind, proc.resolve("self"));
      case PROXY_FILES -> {
        findProxy();
        yield proxy.isEmpty() ? kind.use("", 0, 0) : files(kind, proxy.get());
      }
      case CONNTRACK ->
          kind.use(
              "",
              sysctl("net/netfilter/nf_conntrack_count"),
              sysctl("net/netfilter/nf_conntrack_max"));
      case UNKNOWN -> kind.use("", 0, 0);
    };
  }

  /// Goes by the superblock, because systemd gives the daemon read-only mounts of writable disks.
  private boolean isReadOnly(Path directory) throws IOException {
    var real = directory.toRealPath();
    int longest = 0;
    boolean isReadOnly = false;
    for (var line : text(proc.resolve("self/mountinfo")).lines().toList()) {
      var fields = line.split(" ", -1);
      var mount = fields[4].replace("\\040", " ");
      if ((real + "/").startsWith(mount.equals("/") ? mount : mount + "/")
          && mount.length() >= longest) {
        longest = mount.length();
        isReadOnly = READ_ONLY.matcher(fields[fields.length - 1]).find();
      }
    }
    return isReadOnly;
  }

  private long threads() throws IOException {
    return number(proc.resolve("loadavg"), "/(\\d+)");
  }

  private Path pidsCgroup() throws IOException {
    var lines = text(proc.resolve("self/cgroup"));
    return find(lines, "^\\d+:pids:/(.*)")
        .map(cgroups.resolve("pids")::resolve)
        .orElseGet(() -> cgroups.resolve(find(lines, "^0::/(.*)").orElse("")));
  }

  private static ResourceUse files(ResourceKind kind, Path process) throws IOException {
    long limit = number(process.resolve("limits"), "^Max open files +(\\d+)");
    var open = process.resolve("fd").toFile().list();
    if (open == null) {
      throw new IOException("cannot list the files of " + process);
    }
    return kind.use("", open.length, limit);
  }

  /// The proxy outlives the daemon, so it is no child of this process.
  private void findProxy() throws IOException {
    if (proxy.filter(HostResources::isProxy).isEmpty()) {
      proxy = Directories.list(proc).stream().filter(HostResources::isProxy).findFirst();
    }
  }

  /// A process in a container has a second id in `NSpid`. This reads only `status` of most
  /// processes: a read of `cmdline` waits for a process that is stuck in a page fault.
  private static boolean isProxy(Path process) {
    try {
      return Character.isDigit(process.getFileName().toString().charAt(0))
          && find(text(process.resolve("status")), "(?s)^Name:\tjava$.*^NSpid:\t(\\d+)$")
              .isPresent()
          && text(process.resolve("cmdline")).contains("\0skep.Main\0__proxy\0");
    } catch (IOException _) {
      return false;
    }
  }

  private long sysctl(String name) throws IOException {
    return number(proc.resolve("sys").resolve(name), NUMBER);
  }

  /// 0 for a word such as `max` or `unlimited`.
  private static long number(Path file, String pattern) throws IOException {
    return find(text(file), pattern).map(Long::parseLong).orElse(0L);
  }

  private static Optional<String> find(String text, String pattern) {
    var found = Pattern.compile(pattern, Pattern.MULTILINE).matcher(text);
    return found.find() ? Optional.of(found.group(1)) : Optional.empty();
  }

  /// A sysctl gives its value only to the first read, and `Files.readString` begins with one byte.
  private static String text(Path file) throws IOException {
    try (var in = new BufferedInputStream(Files.newInputStream(file))) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }
}
