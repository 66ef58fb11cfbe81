package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.NotFoundException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.model.ContainerSpec.Mount;
import skep.model.SocketAccess;
import skep.model.Task;

/// The mount of `/var/run/docker.sock` in a task's container. The Engine's own socket knows no
/// swarm, and gives away its host. So the container gets one of skep's sockets, by default the one
/// for reading.
///
/// Each daemon makes a new socket. So the container gets the socket's directory, and a link in the
/// place where it looks for the socket. Where such a link is impossible (read-only files) or hidden
/// (another mount above it), the container gets a {@link LastingSocket}.
///
/// The mount cannot be replaced from outside after a restart, because the daemon has its own mount
/// namespace.
///
/// @param asked the service's mount
/// @param directory of the node, with the socket
/// @param isLinked whether the container gets a link
record SwarmSocketMount(Mount asked, Path directory, boolean isLinked) {
  private static final String SOCKET = "skep.sock";
  private static final String TARGET = "/run/skep-socket";
  private static final String LASTING = "lasting";
  private static final int TAR_BLOCK = 512;

  /// @param runtime directory of the daemon's sockets
  /// @return empty if the task has no such mount, is to have the Engine's socket, or this daemon's
  ///   sockets are elsewhere
  static Optional<SwarmSocketMount> of(Task task, Path runtime) {
    var access = SocketAccess.of(task.serviceLabels());
    var directory = access == SocketAccess.READ ? runtime.resolve("read") : runtime;
    return access == SocketAccess.ENGINE || !Files.exists(directory.resolve(SOCKET))
        ? Optional.empty()
        : task.spec().containerSpec().mounts().stream()
            .filter(SocketAccess::isAskedBy)
            .findFirst()
            .map(mount -> new SwarmSocketMount(mount, directory, isLinkable(task, mount)));
  }

  private static boolean isLinkable(Task task, Mount socket) {
    var container = task.spec().containerSpec();
    var place = real(socket.target());
    return !container.readOnly()
        && container.mounts().stream()
            .filter(other -> !other.equals(socket))
            .noneMatch(other -> place.startsWith(real(other.target())));
  }

  /// In nearly all images `/var/run` is a link to `/run`.
  private static Path real(String target) {
    var path = Path.of(target).normalize();
    var old = Path.of("/var/run");
    return path.startsWith(old) ? Path.of("/run").resolve(old.relativize(path)) : path;
  }

  /// The task with the mount that its container gets.
  Task in(Task task) {
    var container = task.spec().containerSpec();
    var mount =
        isLinked
            ? Mount.ofFile(directory.toString(), TARGET)
            : Mount.ofFile(lasting().toString(), asked.target());
    var mounts =
        container.mounts().stream().map(each -> each.equals(asked) ? mount : each).toList();
    return task.withSpec(task.spec().withContainerSpec(container.withMounts(mounts)));
  }

  private Path lasting() {
    boolean isForReading = directory.endsWith("read");
    var runtime = isForReading ? directory.resolveSibling(LASTING) : directory.resolve(LASTING);
    return LastingSocket.of(directory.resolve(SOCKET), runtime, isForReading ? "read" : "full");
  }

  /// Makes the link in a container that has not started yet.
  void link(DockerClient client, String containerId) {
    if (!isLinked) {
      return;
    }
    var target = Path.of(asked.target());
    var name = String.valueOf(target.getFileName());
    var parent = Optional.ofNullable(target.getParent()).orElse(target);
    try {
      copy(client, containerId, parent.toString(), tar(List.of(), name));
    } catch (NotFoundException noDirectory) {
      // Only then: the directory's entry would replace a link such as /var/run.
      var parents = new ArrayList<String>();
      for (int count = 1; count <= parent.getNameCount(); count++) {
        parents.add(parent.subpath(0, count) + "/");
      }
      copy(client, containerId, "/", tar(parents, parents.getLast() + name));
    }
  }

  private static void copy(DockerClient client, String containerId, String path, byte[] tar) {
    client
        .copyArchiveToContainerCmd(containerId)
        .withRemotePath(path)
        .withTarInputStream(new ByteArrayInputStream(tar))
        .exec();
  }

  /// An archive with directories and a link to the socket.
  private static byte[] tar(List<String> directories, String link) {
    var archive = new ByteArrayOutputStream();
    directories.forEach(directory -> archive.writeBytes(header(directory, '5', "")));
    archive.writeBytes(header(link, '2', TARGET + "/" + SOCKET));
    archive.writeBytes(new byte[2 * TAR_BLOCK]);
    return archive.toByteArray();
  }

  /// The header of a file without content, in POSIX's format `ustar`.
  private static byte[] header(String name, char type, String linked) {
    var header = new byte[TAR_BLOCK];
    put(name, header, 0);
    put("0000755", header, 100);
    put("0000000", header, 108);
    put("0000000", header, 116);
    put("00000000000", header, 124);
    put("00000000000", header, 136);
    put(" ".repeat(8) + type + linked, header, 148);
    put("ustar\00000", header, 257);
    int sum = 0;
    for (byte each : header) {
      sum += each;
    }
    put("%06o\0".formatted(sum), header, 148);
    return header;
  }

  private static void put(String text, byte[] header, int at) {
    System.arraycopy(text.getBytes(US_ASCII), 0, header, at, text.length());
  }
}
