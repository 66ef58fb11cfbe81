package skep.bootstrap.inventory;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.bootstrap.inventory.Inventory.Role;

/// A host in the inventory. Empty texts and port 0 mean the inventory's defaults, and then those of
/// ssh's own configuration.
///
/// @param name for people, unique in the inventory
/// @param address a name or address that ssh understands
/// @param advertise address for other nodes; empty: chosen from the host's addresses
/// @param hostKey required key, `SHA256:...`; empty: according to the policy
/// @param labels of the node
@RecordBuilder
public record HostEntry(
    String name,
    String address,
    Role role,
    Login login,
    String advertise,
    String hostKey,
    SortedMap<String, String> labels)
    implements HostEntryBuilder.With {
  public HostEntry {
    labels = new TreeMap<>(labels);
  }

  /// The same host with another private key. An empty path keeps the present one.
  public HostEntry withKey(String path) {
    return path.isEmpty() ? this : withLogin(login.withIdentity(path));
  }

  /// Settings for logging in.
  ///
  /// @param identity path of a private key
  /// @param jump jump hosts, `user@host:port`, separated by commas
  public record Login(String user, int port, String identity, String jump) {
    public static final Login BY_CONFIGURATION = new Login("", 0, "", "");

    public Login withIdentity(String path) {
      return new Login(user, port, path, jump);
    }

    /// The same settings, with missing values from `other`.
    public Login orElse(Login other) {
      return new Login(
          user.isEmpty() ? other.user : user,
          port == 0 ? other.port : port,
          identity.isEmpty() ? other.identity : identity,
          jump.isEmpty() ? other.jump : jump);
    }
  }
}
