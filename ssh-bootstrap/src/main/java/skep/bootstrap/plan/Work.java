package skep.bootstrap.plan;

import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.PoolSettings;

/// The action of a step.
public sealed interface Work {

  /// Shell scripts, as root.
  ///
  /// @param probe exits with 0 if the step is already done
  /// @param verify exits with 0 if the step succeeded
  record Shell(String probe, String action, String verify, Duration limit) implements Work {}

  /// Copies a local file to the host.
  ///
  /// @param probe exits with 0 if the file is already there
  /// @param install moves the uploaded file, `$file`, to its place
  record Bring(Cargo cargo, String probe, String install) implements Work {
    /// Exit code of `install`.
    public static final int JAVA_DOES_NOT_START = 78;
  }

  /// Creates a swarm with this host as its first manager.
  ///
  /// @param listen local address of the swarm port
  record Found(
      String advertise,
      String listen,
      int port,
      String cluster,
      PoolSettings pool,
      boolean isEncrypted)
      implements Work {
    Found unencrypted() {
      return new Found(advertise, listen, port, cluster, pool, false);
    }
  }

  /// Stores the swarm's setting for encryption between the nodes.
  record Encrypt(boolean isOn) implements Work {}

  /// Joins a host to the swarm.
  record Join(Role role, String advertise, int port) implements Work {}

  /// Brings back a member that its swarm has left behind, under its old id.
  ///
  /// @param manager name of the host that issues the ticket
  record Rejoin(String manager) implements Work {}

  /// Promotes a worker to a manager.
  record Promote() implements Work {}

  record Label(SortedMap<String, String> labels) implements Work {
    public Label {
      labels = new TreeMap<>(labels);
    }
  }

  /// Restarts a node with another version: only while all other nodes are healthy, and waits until
  /// it is healthy again.
  ///
  /// @param activate selects the version for the next start
  /// @param restart restarts the daemon
  record Roll(String activate, String restart) implements Work {}

  /// A file to upload.
  ///
  /// @param name `JAR` or `RUNTIME`
  /// @param id of the runtime
  record Cargo(String name, String id) {
    public static final Cargo JAR = new Cargo("JAR", "");

    public static Cargo runtime(String id) {
      return new Cargo("RUNTIME", id);
    }
  }
}
