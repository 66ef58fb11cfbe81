package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.BadRequestException;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.protocol.MountSources.HostPath;
import skep.protocol.tree.Utf8Paths;

/// Checks paths on the Engine's host.
record HostPaths(DockerClient client) {
  private static final Pattern SHARED =
      Pattern.compile(
          "nfs\\d?|cifs|smb3|smbfs|ceph|lustre|gfs2|ocfs2|beegfs|"
              + "fuse\\.(?:glusterfs|ceph-fuse|sshfs|s3fs|rclone|juicefs|seaweedfs|mfs.*)");

  /// The host's mounts, including those that the daemon's unit hides.
  private static final Path MOUNTS = Path.of("/proc/1/mountinfo");

  HostPath inspect(String text) {
    var path = Utf8Paths.of(text);
    try {
      if (ContainerRequest.HIDDEN_BY_UNIT.stream().anyMatch(path::startsWith)) {
        var refusal = refusal(text + "/.");
        return new HostPath(
            text,
            refusal.filter(HostPaths::saysMissing).isEmpty(),
            refusal.isEmpty(),
            false,
            isShared(path));
      }
      boolean exists = Files.exists(path);
      boolean isDirectory = Files.isDirectory(path);
      return new HostPath(
          text,
          exists,
          isDirectory,
          isDirectory && isEmpty(path),
          isShared(exists ? path.toRealPath() : path));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Asks the Engine, because the daemon's unit may hide the path.
  boolean isMissing(String path) {
    return refusal(path).filter(HostPaths::saysMissing).isPresent();
  }

  private static boolean saysMissing(String refusal) {
    return refusal.contains("does not exist");
  }

  /// Why the Engine would not mount `source`. It checks that before it looks for the image, so
  /// nothing is created.
  private Optional<String> refusal(String source) {
    var mount = new Mount().withType(MountType.BIND).withSource(source).withTarget("/probe");
    try {
      client
          .createContainerCmd("sha256:" + "0".repeat(64))
          .withHostConfig(new HostConfig().withMounts(List.of(mount)))
          .exec();
      throw new IllegalStateException("the Engine has an image that cannot exist");
    } catch (NotFoundException noImage) {
      return Optional.empty();
    } catch (BadRequestException refused) {
      return Optional.of(DockerErrors.words(refused));
    }
  }

  private static boolean isEmpty(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.allMatch(entry -> entry.endsWith("lost+found"));
    }
  }

  private static boolean isShared(Path path) throws IOException {
    return Files.isReadable(MOUNTS)
        && isShared(
            Utf8Paths.text(path), new String(Files.readAllBytes(MOUNTS), StandardCharsets.UTF_8));
  }

  /// The longest mount point above the path counts, and of equal ones the last.
  static boolean isShared(String path, String mountInfo) {
    int longest = -1;
    var type = "";
    for (var line : mountInfo.lines().toList()) {
      var fields = List.of(line.split(" ", -1));
      var point = fields.get(4).replace("\\040", " ").replaceFirst("/$", "");
      if ((path + "/").startsWith(point + "/") && point.length() >= longest) {
        longest = point.length();
        type = fields.get(fields.indexOf("-") + 1);
      }
    }
    return SHARED.matcher(type).matches();
  }
}
