package skep.bootstrap.ssh;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import skep.bootstrap.host.Script;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;

/// Address and login settings of a host, from ssh's configuration.
///
/// @param word the host as requested
/// @param address what is dialled
/// @param identities private keys to try, in order; files may be missing
/// @param isOnlyThose whether the agent's other keys are ignored
/// @param agent socket of the ssh agent; empty: from the environment
/// @param jumps jump hosts, outermost first, each `[user@]host[:port]`
public record SshTarget(
    String word,
    String address,
    int port,
    String user,
    List<Path> identities,
    boolean isOnlyThose,
    String agent,
    List<String> jumps,
    KeyFiles keyFiles,
    Trust trust,
    Client client) {

  public SshTarget {
    identities = List.copyOf(identities);
    jumps = List.copyOf(jumps);
  }

  /// Files with known host keys.
  ///
  /// @param user new keys are written to the first one
  /// @param isHashed whether host names are written hashed
  public record KeyFiles(List<Path> user, List<Path> global, boolean isHashed) {
    public KeyFiles {
      user = List.copyOf(user);
      global = List.copyOf(global);
    }
  }

  /// @param pin required key, `SHA256:...`; empty: according to the policy
  public record Trust(HostKeyPolicy policy, String pin) {}

  /// The host as the system's `ssh` sees it.
  ///
  /// @param arguments of `ssh` that select the host; the last are `--` and its name
  /// @param settings values by keyword in lower case, as `ssh -G` prints them
  public record Client(List<String> arguments, Map<String, List<String>> settings) {
    private static final int MIN_CONNECT_SECONDS = 5;

    String value(String keyword) {
      return settings.getOrDefault(keyword, List.of("")).getFirst();
    }

    boolean isSet(String keyword) {
      return !List.of("", "no", "false", "none", "any").contains(value(keyword));
    }

    Duration connectTimeout() {
      var text = value("connecttimeout");
      int seconds = text.matches("\\d{1,6}") ? Integer.parseInt(text) : 0;
      return Duration.ofSeconds(Math.max(MIN_CONNECT_SECONDS, seconds));
    }

    /// A host that has accepted the connection is alive, but may be slow to start sshd.
    Duration greetingTimeout() {
      return connectTimeout().plusSeconds(25);
    }

    /// With the default connect timeout, this equals sshd's default `LoginGraceTime`.
    Duration loginTimeout() {
      return connectTimeout().plusSeconds(115);
    }
  }

  /// A command line with which the operator can try the same login.
  String testCommand() {
    return client.arguments().stream()
        .filter(one -> !one.equals("--"))
        .map(one -> one.matches("[\\w@:,./-]+") ? one : Script.quoted(one))
        .collect(Collectors.joining(" ", "ssh ", " true"));
  }

  /// The host's name in `known_hosts` files.
  public String keyName() {
    if (client.isSet("hostkeyalias")) {
      return client.value("hostkeyalias");
    }
    return port == 22 ? address : "[" + address + "]:" + port;
  }

  public String display() {
    return user + "@" + address + (port == 22 ? "" : ":" + port);
  }
}
