package skep.cluster.engine.docker;

import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import skep.base.Subprocess;

/// A socket that outlives the daemon, for containers that can mount a file only. systemd listens
/// there, and its proxy connects each client with the socket that the daemon has at that moment.
final class LastingSocket {
  private static final System.Logger LOG = System.getLogger(LastingSocket.class.getName());
  private static final Path SYSTEMD = Path.of("/run/systemd/system");
  private static final List<Path> PROXIES =
      List.of(
          Path.of("/usr/lib/systemd/systemd-socket-proxyd"),
          Path.of("/lib/systemd/systemd-socket-proxyd"));

  private LastingSocket() {}

  /// Blocks until systemd listens.
  ///
  /// @param socket of the daemon
  /// @param name of the lasting one, in `directory`
  /// @return `socket` itself on hosts without systemd
  static synchronized Path of(Path socket, Path directory, String name) {
    var proxy = PROXIES.stream().filter(Files::isExecutable).findFirst();
    return Files.isDirectory(SYSTEMD)
        ? proxy.flatMap(program -> made(program, socket, directory, name)).orElse(socket)
        : socket;
  }

  private static Optional<Path> made(Path proxy, Path socket, Path directory, String name) {
    var lasting = directory.resolve(name + ".sock");
    var unit = "skep-socket-" + name;
    var isListening =
        Subprocess.system("systemctl", "is-active", "--quiet", unit + ".socket").run().isOk();
    if (isListening && Files.exists(lasting)) {
      return Optional.of(lasting);
    }
    if (isListening) {
      Subprocess.system("systemctl", "stop", unit + ".socket", unit + ".service").run();
    }
    var started =
        Subprocess.system(
                "systemd-run",
                "--quiet",
                "--unit=" + unit,
                "--description=skep's API for containers with read-only files",
                "--socket-property=ListenStream=" + lasting,
                "--socket-property=SocketMode=0660",
                proxy.toString(),
                socket.toString())
            .run();
    if (!started.isOk()) {
      LOG.log(Level.WARNING, "no socket that outlives this daemon: " + started.why());
      return Optional.empty();
    }
    return Optional.of(lasting);
  }
}
