package skep.bootstrap.inventory;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Inventory of a swarm's hosts: what the operator wants.
///
/// @param cluster name of the swarm's context, which confirms dangerous operations
/// @param login default for all hosts
@RecordBuilder
public record Inventory(
    String cluster,
    HostEntry.Login login,
    HostKeyPolicy hostKeys,
    SudoMode sudo,
    Docker docker,
    Network network,
    List<HostEntry> hosts)
    implements InventoryBuilder.With {
  /// Distance between the managers' port and the swarm port.
  public static final int RAFT_PORT_OFFSET = 7800 - 2377;

  public static final int RAFT_PORT = 7800;
  private static final int SSH_PORT = 22;

  public Inventory {
    hosts = List.copyOf(hosts);
  }

  /// @param isInstalled whether skep installs a missing Docker Engine from the host's packages
  /// @param minMajor lowest supported major version
  public record Docker(boolean isInstalled, int minMajor) {
    public static final Docker DEFAULT = new Docker(false, 20);
  }

  /// @param cidr network of the nodes' addresses; empty: chosen by probing
  /// @param raftPort of the managers' group
  /// @param pool applies when the swarm is created
  public record Network(String cidr, int raftPort, PoolSettings pool) {
    public static final Network DEFAULT = new Network("", RAFT_PORT, PoolSettings.DEFAULT);

    public Network withPool(PoolSettings other) {
      return new Network(cidr, raftPort, other);
    }

    /// Port of the swarm, which agents and joining nodes dial.
    public int swarmPort() {
      return raftPort - RAFT_PORT_OFFSET;
    }
  }

  public List<HostEntry> managers() {
    return hosts.stream().filter(host -> host.role() == Role.MANAGER).toList();
  }

  public List<HostEntry> workers() {
    return hosts.stream().filter(host -> host.role() == Role.WORKER).toList();
  }

  /// The entry in this inventory for the same host as `other`.
  public Optional<HostEntry> find(HostEntry other) {
    return hosts.stream()
        .filter(host -> host.address().equals(other.address()) && port(host) == port(other))
        .findFirst();
  }

  private int port(HostEntry host) {
    int port = login(host).port();
    return port == 0 ? SSH_PORT : port;
  }

  /// Settings for logging in to a host.
  public HostEntry.Login login(HostEntry host) {
    return host.login().orElse(login);
  }

  /// Policy for a host whose key is not in any `known_hosts` file. A key that differs from a stored
  /// one is always refused.
  public enum HostKeyPolicy {
    /// Show the key, and store it after the operator has confirmed it.
    ACCEPT_NEW,
    /// Refuse the host.
    STRICT,
    /// Refuse the host unless the inventory contains the key's fingerprint.
    PIN
  }

  /// Role of a host in the swarm.
  public enum Role {
    MANAGER,
    WORKER
  }

  /// Ways to run commands as root when the login is an ordinary user.
  public enum SudoMode {
    /// Not at all: the login must be root.
    NONE,
    /// With `sudo` that needs no password.
    PASSWORDLESS,
    /// With `sudo`; ask the operator once if a host needs a password.
    ASK
  }

  /// An invalid inventory, with all of its faults.
  public static final class InventoryException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<Fault> faults;

    /// @param faults never empty, in the file's order
    public InventoryException(List<Fault> faults) {
      super(faults.stream().map(Fault::text).collect(Collectors.joining("\n")));
      this.faults = List.copyOf(faults);
    }

    /// @param place `file:line:column`; empty for an argument of the command line
    /// @param fix what to write instead
    public record Fault(String place, String message, String fix) {
      public String text() {
        return (place.isEmpty() ? "" : place + ": ") + message + ": " + fix;
      }
    }

    public List<Fault> faults() {
      return faults;
    }
  }
}
