package skep.cluster.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import skep.base.Subprocess;

/// The shutdown of this host by systemd.
public final class HostShutdown {
  /// systemd gives the daemon 90 s, of which it needs some to leave in order.
  private static final Duration TIMEOUT = Duration.ofSeconds(70);

  private static final Duration POLL = Duration.ofMillis(250);
  private static final Pattern UNIT = Pattern.compile("(?m)/([^/\n]+\\.(service|scope))$");

  private HostShutdown() {}

  public static boolean isUnderWay() {
    return Files.isDirectory(Path.of("/run/systemd/system"))
        && systemctl("is-system-running").equals("stopping");
  }

  /// Waits for the units that stop before Docker, because they may run `docker compose down`.
  /// systemd stops them at the same time as the daemon.
  ///
  /// @return those that are still stopping after the timeout
  public static List<String> awaitUsersOfDocker() {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    var own = ownUnit();
    var users = new ArrayList<>(property("docker.service", "Before"));
    // The daemon's unit, and those that stop after it, wait for the daemon.
    users.remove(own);
    users.removeAll(property(own, "After"));
    while (true) {
      var left = stopping(systemctl("list-jobs", "--no-legend", "--full"), users);
      if (left.isEmpty() || System.nanoTime() - deadline > 0) {
        return left;
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  /// @param jobs a line for each: number, unit, type and state
  private static List<String> stopping(String jobs, List<String> units) {
    return jobs.lines()
        .map(line -> line.strip().split(" +", -1))
        .filter(job -> job.length > 2 && units.contains(job[1]) && job[2].equals("stop"))
        .map(job -> job[1])
        .toList();
  }

  /// An operator's own unit may have another name than skep's.
  private static String ownUnit() {
    try {
      var unit = UNIT.matcher(Files.readString(Path.of("/proc/self/cgroup")));
      return unit.find() ? unit.group(1) : "skep.service";
    } catch (IOException _) {
      return "skep.service";
    }
  }

  private static List<String> property(String unit, String name) {
    return List.of(systemctl("show", "--value", "--property=" + name, unit).split(" ", -1));
  }

  private static String systemctl(String... words) {
    var command = new ArrayList<>(List.of("systemctl"));
    command.addAll(List.of(words));
    return Subprocess.of(command).timeout(Duration.ofSeconds(5)).run().stdout().strip();
  }
}
