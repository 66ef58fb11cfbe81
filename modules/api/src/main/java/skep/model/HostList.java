package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Node.NodeRole;

/// How the hosts of the swarm are reached over SSH. `skep bootstrap` keeps the one object of this
/// kind. It has no credentials and no local paths.
///
/// @param cidr network of the nodes' addresses; empty: chosen by probing
/// @param removed hosts that were taken out, oldest first, so that an old inventory is recognised
@Json
public record HostList(
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Cidr") String cidr,
    @Json.Property("RaftPort") int raftPort,
    @Json.Property("Hosts") List<StoredHost> hosts,
    @Json.Property("Removed") List<SshAddress> removed)
    implements ClusterObject {
  public static final ObjectKind<HostList> KIND =
      new ObjectKind<>("HostList", "HOST_LIST", HostList.class, Access.HIDDEN);

  public static final String ID = "hosts";
  public static final String PATH = "/skep/hosts";
  public static final int REMOVED_MAX = 100;
  public static final HostList EMPTY =
      new HostList(Version.NONE, Instant.EPOCH, "", 0, List.of(), List.of());

  // These values reach the ssh of another administrator. None can begin an option, and none has a
  // character that ssh or a shell expands.
  private static final String HOST = "[\\w:][\\w.:-]{0,252}";
  private static final String USER = "\\w[\\w.@-]{0,127}";
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][\\w.-]{0,62}");
  private static final Pattern ADDRESS = Pattern.compile(HOST);
  private static final Pattern LOGIN = Pattern.compile(USER);
  private static final Pattern JUMP =
      Pattern.compile("(" + USER + "@)?(\\w[\\w.-]{0,252}|\\[[0-9a-fA-F:]{2,45}])(:\\d{1,5})?");
  private static final Pattern FINGERPRINT = Pattern.compile("SHA256:[A-Za-z0-9+/]{43}");
  private static final Pattern CIDR = Pattern.compile("[0-9.]{7,15}/\\d{1,2}");
  private static final Pattern LABEL =
      Pattern.compile("(?!.*\\$\\{)[^\\p{C}\\p{Zl}\\p{Zp}]{0,500}");
  private static final int PORT_MAX = 65_535;

  public HostList {
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    cidr = Fields.text(cidr);
    hosts = Fields.list(hosts);
    removed = Fields.list(removed);
  }

  /// Where ssh finds a host, with the aliases of the writer's configuration resolved.
  ///
  /// @param alias the writer's name for the host; empty if that was its address
  /// @param jump `[user@]host[:port]` of the jump hosts, separated by commas
  @Json
  public record SshAddress(
      @Json.Property("Alias") String alias,
      @Json.Property("Address") String address,
      @Json.Property("Port") int port,
      @Json.Property("User") String user,
      @Json.Property("Jump") String jump) {
    public SshAddress {
      alias = Fields.text(alias);
      address = Fields.text(address);
      user = Fields.text(user);
      jump = Fields.text(jump);
    }

    /// Whether the values are safe to give to ssh.
    public boolean isValid() {
      return ADDRESS.matcher(address).matches()
          && isEmptyOr(ADDRESS, alias)
          && isEmptyOr(LOGIN, user)
          && port >= 0
          && port <= PORT_MAX
          && (jump.isEmpty() || Stream.of(jump.split(",", -1)).allMatch(JUMP.asMatchPredicate()));
    }
  }

  /// One host. While it has a node, that node's role and labels count.
  ///
  /// @param hostKey fingerprint of its public key; empty: not known
  /// @param advertise address for other nodes; empty: chosen by probing
  /// @param nodeId its last node; empty if it never joined
  /// @param pending whether a run has begun to set it up and has not finished
  /// @param demoted whether it is a worker that once was a manager
  @Json
  public record StoredHost(
      @Json.Property("Name") String name,
      @Json.Property("SSH") SshAddress ssh,
      @Json.Property("HostKey") String hostKey,
      @Json.Property("Advertise") String advertise,
      @Json.Property("NodeID") String nodeId,
      @Json.Property("NodeName") String nodeName,
      @Json.Property("Role") NodeRole role,
      @Json.Property("Labels") SortedMap<String, String> labels,
      @Json.Property("Pending") boolean pending,
      @Json.Property("Demoted") boolean demoted) {
    public StoredHost {
      name = Fields.text(name);
      ssh = Fields.need(ssh, "SSH");
      hostKey = Fields.text(hostKey);
      advertise = Fields.text(advertise);
      nodeId = Fields.text(nodeId);
      nodeName = Fields.text(nodeName);
      role = Fields.or(role, NodeRole.WORKER);
      labels = Fields.map(labels);
    }

    /// Whether the values are safe for ssh, for terminals and for an inventory file.
    public boolean isValid() {
      return NAME.matcher(name).matches()
          && ssh.isValid()
          && isEmptyOr(FINGERPRINT, hostKey)
          && isEmptyOr(ADDRESS, advertise)
          && isEmptyOr(NAME, nodeId)
          && isEmptyOr(ADDRESS, nodeName)
          && labels.entrySet().stream()
              .allMatch(label -> isLabel(label.getKey(), label.getValue()));
    }
  }

  /// Whether an inventory file can hold this label: one line, without a reference to a variable.
  public static boolean isLabel(String key, String value) {
    return !key.isEmpty() && LABEL.matcher(key).matches() && LABEL.matcher(value).matches();
  }

  private static boolean isEmptyOr(Pattern pattern, String text) {
    return text.isEmpty() || pattern.matcher(text).matches();
  }

  /// Why this list may be neither stored nor used. The text quotes no value.
  public Optional<String> error() {
    for (int i = 0; i < hosts.size(); i++) {
      if (!hosts.get(i).isValid()) {
        return Optional.of("host %d has an invalid name, address, login or label".formatted(i + 1));
      }
    }
    if (hosts.stream().map(StoredHost::name).distinct().count() < hosts.size()) {
      return Optional.of("two hosts have the same name");
    }
    if (removed.size() > REMOVED_MAX || !removed.stream().allMatch(SshAddress::isValid)) {
      return Optional.of("the removed hosts are too many or invalid");
    }
    return isEmptyOr(CIDR, cidr) && raftPort >= 0 && raftPort <= PORT_MAX
        ? Optional.empty()
        : Optional.of("the network or the port is invalid");
  }

  public HostList withHosts(List<StoredHost> hosts, List<SshAddress> removed) {
    return new HostList(version, updatedAt, cidr, raftPort, hosts, removed);
  }

  @Override
  public String id() {
    return ID;
  }

  @Override
  public String name() {
    return ID;
  }

  @Override
  public ObjectKind<HostList> kind() {
    return KIND;
  }

  @Override
  public HostList withVersion(Version version) {
    return new HostList(version, updatedAt, cidr, raftPort, hosts, removed);
  }
}
