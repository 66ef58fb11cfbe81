package skep.cluster.engine.docker;

import io.avaje.jsonb.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.Fields;

/// The directories of one container that the Engine's archive API cannot reach. The Engine mounts
/// the image, volumes and binds once more for a copy, but no tmpfs and none of the kernel's file
/// systems. There it reads and writes the directory below the mount, and reports success.
final class BlindSpots {
  private static final List<String> KERNEL = List.of("/dev", "/proc", "/sys");

  /// Reads symbolic links in the container.
  @FunctionalInterface
  interface Links {
    /// The absolute path to which `path` finally leads; empty if it is no link.
    String target(String path) throws IOException;
  }

  /// The mounts in the response of `/containers/ID/json`.
  @Json
  record Inspected(
      @Json.Property("Mounts") List<MountPoint> mounts,
      @Json.Property("HostConfig") Optional<Host> host) {
    Inspected {
      mounts = Fields.list(mounts);
      host = Fields.option(host);
    }
  }

  @Json
  record MountPoint(
      @Json.Property("Type") String type, @Json.Property("Destination") String destination) {}

  @Json
  record Host(@Json.Property("Tmpfs") SortedMap<String, String> tmpfs) {
    Host {
      tmpfs = Fields.map(tmpfs);
    }
  }

  private final Links links;
  private final Map<String, String> targets = new HashMap<>();
  private final List<String> blind = new ArrayList<>();
  private final List<String> reachable = new ArrayList<>();

  BlindSpots(Inspected container, Links links) throws IOException {
    this.links = links;
    for (var path :
        container.host().map(host -> List.copyOf(host.tmpfs().keySet())).orElse(List.of())) {
      blind.add(resolved(path));
    }
    for (var mount : container.mounts()) {
      if ("tmpfs".equals(mount.type())) {
        blind.add(resolved(mount.destination()));
      } else {
        reachable.add(mount.destination());
      }
    }
    KERNEL.stream().filter(path -> !reachable.contains(path)).forEach(blind::add);
  }

  /// `path` without symbolic links, `.` and `..`; empty for the root.
  String resolved(String path) throws IOException {
    var at = "";
    for (var name : path.split("/", -1)) {
      if (name.equals("..")) {
        at = at.substring(0, Math.max(0, at.lastIndexOf('/')));
      } else if (!name.isEmpty() && !name.equals(".")) {
        at = at + "/" + name;
        var target = targets.get(at);
        if (target == null) {
          target = links.target(at);
          targets.put(at, target);
        }
        at = target.isEmpty() ? at : target.replaceFirst("/$", "");
      }
    }
    return at;
  }

  /// Refuses a path in a blind spot. A link at its end is not followed.
  ///
  /// @return the path without links in its parents
  String requireVisible(String path) throws IOException {
    int slash = path.lastIndexOf('/');
    var name = path.substring(slash + 1);
    var real =
        List.of("", ".", "..").contains(name)
            ? resolved(path)
            : resolved(path.substring(0, Math.max(0, slash))) + "/" + name;
    requireResolvedVisible(real);
    return real;
  }

  /// Also refuses a directory that contains a blind spot, because its copy would lack those files.
  void requireWhole(String path) throws IOException {
    var real = requireVisible(path);
    for (var spot : blind) {
      if (spot.startsWith(real + "/")) {
        throw refusal(spot);
      }
    }
  }

  /// Refuses an entry of an archive that would land in a blind spot.
  ///
  /// @param directory from {@link #resolved}
  void requireEntry(String directory, String name, boolean isDirectory) throws IOException {
    var path = directory + "/" + name.replaceFirst("^(\\./|/)+", "").replaceFirst("/$", "");
    if (!(isDirectory && blind.contains(path))) {
      requireResolvedVisible(path);
    }
  }

  private void requireResolvedVisible(String path) throws IOException {
    var spot =
        blind.stream()
            .filter(each -> isWithin(path, each))
            .max(Comparator.comparingInt(String::length));
    if (spot.isEmpty()) {
      return;
    }
    for (var mount : reachable) {
      var real = resolved(mount);
      if (isWithin(path, real) && real.length() > spot.get().length()) {
        return;
      }
    }
    throw refusal(spot.get());
  }

  private static boolean isWithin(String path, String directory) {
    return path.equals(directory) || path.startsWith(directory + "/");
  }

  private static IOException refusal(String spot) {
    return new IOException(
        spot
            + " is in the task's memory, where Docker cannot copy files; use another directory, or"
            + " pipe them through `skep exec` with cat or tar");
  }
}
