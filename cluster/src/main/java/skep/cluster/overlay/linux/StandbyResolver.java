package skep.cluster.overlay.linux;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import skep.base.ProcessResult;
import skep.core.overlay.table.OverlayTable;
import skep.model.ModelJson;

/// Resolves names while the daemon is away, in a process of its own. It follows the files that the
/// daemon keeps for its successor, and listens on another port. The kernel passes it each query
/// that finds no socket on port 53, so there is no handover.
///
/// It stays for two minutes after the node's last network, so a stack that is removed and deployed
/// again starts no JVM.
public final class StandbyResolver {
  private static final System.Logger LOG = System.getLogger(StandbyResolver.class.getName());
  private static final int PORT = 15353;
  private static final Duration POLL = Duration.ofMillis(250);

  /// How long it stays without networks: a stack that was removed is often deployed again.
  private static final Duration LINGER = Duration.ofMinutes(2);

  /// `socket` looks up the packet's destination, so the standby's port is tried by writing it into
  /// the packet. UDP is not tracked: a client that keeps its socket would stay with the resolver of
  /// its first query.
  private static final String RULES =
      """
      table ip skep_standby
      delete table ip skep_standby
      table ip skep_standby {
        chain datagram {
          socket transparent 0 accept
          udp dport set %1$d socket transparent 0 notrack accept
          udp dport set 53
        }
        chain stream {
          socket transparent 0 accept
          tcp dport set %1$d socket transparent 0 dnat to :%1$d
          tcp dport set 53
        }
        chain queries {
          type filter hook prerouting priority raw; policy accept;
          udp dport 53 goto datagram
        }
        chain responses {
          type filter hook output priority raw; policy accept;
          udp sport %1$d udp sport set 53 notrack
        }
        chain connections {
          type nat hook prerouting priority dstnat; policy accept;
          tcp dport 53 goto stream
        }
      }
      """
          .formatted(PORT);

  private final Path tableFile;
  private final Path clientsFile;
  private final OverlayResolver resolver;
  private List<Object> versions = List.of();
  private OverlayTable table = OverlayTable.EMPTY;
  private NameClients clients = NameClients.NONE;
  private Map<String, String> problems = Map.of();

  StandbyResolver(Path tableFile, OverlayResolver resolver) {
    this.tableFile = tableFile;
    this.clientsFile = tableFile.resolveSibling(LinuxOverlay.CLIENTS_FILE);
    this.resolver = resolver;
  }

  /// Loads the rules into the namespace of the overlay networks.
  static ProcessResult loadRules() {
    return HostCommands.runInNamespace(RULES, "nft", "-f", "-");
  }

  /// Returns when the node has had no networks for a while, or `isWanted` says no.
  ///
  /// @param tableFile see {@link LinuxOverlay#FILE}
  /// @throws IOException when a bug has ended the resolver
  public static void run(String nodeId, Path tableFile, BooleanSupplier isWanted)
      throws IOException, InterruptedException {
    var bug = new AtomicReference<Throwable>();
    var namespace = new NetworkNamespace(LinuxOverlay.NAMESPACE);
    try (var resolver = new OverlayResolver(nodeId, namespace, PORT, new Forwarder(), bug::set)) {
      var standby = new StandbyResolver(tableFile, resolver);
      long neededNanos = System.nanoTime();
      while (isWanted.getAsBoolean() && System.nanoTime() - neededNanos < LINGER.toNanos()) {
        if (standby.follow()) {
          neededNanos = System.nanoTime();
        }
        if (bug.get() != null) {
          throw new IOException("the resolver has ended", bug.get());
        }
        Thread.sleep(POLL);
      }
    }
  }

  /// Serves what the files say now.
  ///
  /// @return false when the node has no networks
  boolean follow() throws IOException {
    try {
      var now = List.of(version(tableFile), version(clientsFile), version(LinuxOverlay.NAMESPACE));
      if (now.equals(versions) && problems.isEmpty()) {
        return !table.networks().isEmpty();
      }
      if (!now.equals(versions)) {
        versions = now;
        table = ModelJson.read(OverlayTable.class, Files.readAllBytes(tableFile));
        if (Files.exists(clientsFile)) {
          clients = ModelJson.read(NameClients.class, Files.readAllBytes(clientsFile));
        }
      }
    } catch (NoSuchFileException _) {
      table = OverlayTable.EMPTY;
    } catch (IllegalArgumentException damaged) {
      LOG.log(Level.WARNING, "the standby resolver keeps its table: " + damaged.getMessage());
      return true;
    }
    // The daemon reports networks that cannot be served.
    problems = resolver.serve(table, clients, true);
    return !table.networks().isEmpty();
  }

  /// Differs whenever the file has been replaced.
  private static Object version(Path file) throws IOException {
    try {
      var attributes = Files.readAttributes(file, BasicFileAttributes.class);
      return List.of(attributes.fileKey(), attributes.lastModifiedTime(), attributes.size());
    } catch (NoSuchFileException _) {
      return "";
    }
  }
}
