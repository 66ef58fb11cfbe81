package skep.cluster.engine.docker;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Finds a container's cgroup in the files of `/proc`. Pure.
final class CgroupPaths {
  private CgroupPaths() {}

  /// The version 1 freezer if it is mounted, else the version 2 cgroup. Only a cgroup that is named
  /// after the container counts, because the process id may have been reused.
  ///
  /// @param cgroups lines of `/proc/PID/cgroup`
  /// @param mounts lines of `/proc/self/mountinfo`
  static Optional<Path> freezer(String containerId, List<String> cgroups, List<String> mounts) {
    return find(containerId, "freezer", cgroups, mounts)
        .or(() -> find(containerId, "", cgroups, mounts));
  }

  /// The same for the memory controller.
  static Optional<Path> memory(String containerId, List<String> cgroups, List<String> mounts) {
    return find(containerId, "memory", cgroups, mounts)
        .or(() -> find(containerId, "", cgroups, mounts));
  }

  private static Optional<Path> find(
      String containerId, String controller, List<String> cgroups, List<String> mounts) {
    return cgroups.stream()
        .map(line -> line.split(":", 3))
        .filter(fields -> fields.length == 3 && has(fields[1], controller))
        .map(fields -> fields[2])
        .filter(path -> path.contains(containerId))
        // An init system in the container moves itself into a child cgroup.
        .map(
            path -> (path + "/").substring(0, (path + "/").indexOf('/', path.indexOf(containerId))))
        .flatMap(path -> mounts.stream().flatMap(line -> below(line, controller, path).stream()))
        .findFirst();
  }

  private static Optional<Path> below(String mount, String controller, String cgroup) {
    var fields = List.of(mount.split(" ", -1));
    var type = fields.get(fields.indexOf("-") + 1);
    boolean isHierarchy =
        controller.isEmpty()
            ? type.equals("cgroup2")
            : type.equals("cgroup") && has(fields.getLast(), controller);
    if (!isHierarchy || !Path.of(cgroup).startsWith(fields.get(3))) {
      return Optional.empty();
    }
    return Optional.of(
        Path.of(fields.get(4)).resolve(Path.of(fields.get(3)).relativize(Path.of(cgroup))));
  }

  private static boolean has(String commaSeparated, String word) {
    return List.of(commaSeparated.split(",", -1)).contains(word);
  }
}
