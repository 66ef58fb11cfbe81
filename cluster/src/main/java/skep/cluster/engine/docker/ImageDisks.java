package skep.cluster.engine.docker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import skep.base.Subprocess;

/// The file systems that have an Engine's images. An Engine does not sync the layers that it loads,
/// so after a power cut it would list an image whose files are empty.
///
/// @param host root of the host's file system
/// @param isLocal whether the Engine is known to run on this host
record ImageDisks(Path host, boolean isLocal) {
  private static final Duration TIMEOUT = Duration.ofMinutes(30);
  private static final Pattern CONTAINERD_ROOT =
      Pattern.compile("(?m)^root\\s*=\\s*[\"'](/[^\"']*)[\"']");

  void sync(String dataRoot, boolean isContainerdStore) throws IOException {
    var command = command(dataRoot, isContainerdStore);
    if (!command.isEmpty()) {
      var result = Subprocess.of(command).timeout(TIMEOUT).run();
      if (!result.isOk()) {
        throw new IOException("cannot write the image to disk: " + result.why());
      }
    }
  }

  /// Syncs all file systems only if this process cannot see the Engine's directories, as those
  /// under `/home` in the daemon's unit. Empty for an Engine on another host.
  List<String> command(String dataRoot, boolean isContainerdStore) {
    var directories = directories(dataRoot, isContainerdStore);
    if (!directories.stream().allMatch(Files::isReadable)) {
      return isLocal ? List.of("sync") : List.of();
    }
    var command = new ArrayList<>(List.of("sync", "-f"));
    directories.forEach(directory -> command.add(directory.toString()));
    return command;
  }

  List<Path> directories(String dataRoot, boolean isContainerdStore) {
    var root = resolve(dataRoot);
    var directories = new ArrayList<>(List.of(root));
    if (isContainerdStore) {
      var shared = containerdRoot();
      // An Engine that finds no containerd starts its own.
      directories.add(Files.isDirectory(shared) ? shared : root.resolve("containerd"));
    } else if (Files.isDirectory(root.resolve("overlay2"))) {
      directories.add(root.resolve("overlay2"));
    }
    return directories;
  }

  private Path containerdRoot() {
    try {
      var root = CONTAINERD_ROOT.matcher(Files.readString(resolve("/etc/containerd/config.toml")));
      if (root.find()) {
        return resolve(root.group(1));
      }
    } catch (IOException _) {
      // containerd needs no configuration.
    }
    return resolve("/var/lib/containerd");
  }

  private Path resolve(String absolute) {
    return host.resolve(absolute.replaceFirst("^/+", ""));
  }
}
