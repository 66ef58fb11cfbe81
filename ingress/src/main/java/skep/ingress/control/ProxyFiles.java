package skep.ingress.control;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import skep.base.AtomicFile;
import skep.base.Directories;

/// The directory through which a daemon and its proxies find each other. Only the daemon's user may
/// enter it, so a proxy opens all that it needs before it drops its privileges.
///
/// An *instance* is one proxy with its supervisor. Several run during an upgrade.
public record ProxyFiles(Path directory) {
  private static final String CONTROL = ".ctl";
  private static final String LISTENERS = ".fds";

  /// Names the instance that is to run. Any other one exits instead of starting.
  public Path current() {
    return directory.resolve("current");
  }

  /// Empty if no proxy is to run.
  public String currentInstance() throws IOException {
    try {
      return Files.readString(current());
    } catch (NoSuchFileException none) {
      return "";
    }
  }

  /// Held while a proxy starts.
  public Path lock() {
    return directory.resolve("lock");
  }

  /// The last request with a table, for a proxy that starts while the daemon is away.
  public Path table() {
    return directory.resolve("table.json");
  }

  /// The same for certificates.
  public Path certificates() {
    return directory.resolve("certificates.json");
  }

  /// The socket on which an instance takes requests.
  public Path control(String instance) {
    return directory.resolve(instance + CONTROL);
  }

  /// The socket on which an instance offers its listening sockets.
  public Path listeners(String instance) {
    return directory.resolve(instance + LISTENERS);
  }

  /// Instances with a control socket; some may have died.
  public List<String> instances() throws IOException {
    return named(CONTROL);
  }

  /// The sockets on which others than `instance` offer listening sockets.
  public List<Path> offersFor(String instance) throws IOException {
    return named(LISTENERS).stream()
        .filter(other -> !other.equals(instance))
        .map(this::listeners)
        .toList();
  }

  /// Replaces one of these files atomically. Only its owner may read it.
  public void write(Path file, byte[] content) throws IOException {
    AtomicFile.at(file).concurrent().unsynced().write(content);
  }

  private List<String> named(String suffix) throws IOException {
    return Directories.list(directory).stream()
        .map(file -> file.getFileName().toString())
        .filter(name -> name.endsWith(suffix))
        .map(name -> name.substring(0, name.length() - suffix.length()))
        .toList();
  }
}
