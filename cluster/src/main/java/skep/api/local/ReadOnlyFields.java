package skep.api.local;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.model.ProjectMount;
import skep.text.Value;

/// The fields that the read-only socket shows. Commands, options of drivers and any new field may
/// contain a password, so a field is hidden unless it is listed here.
///
/// A name alone shows the whole value. `Name{ A B }` shows two fields of an object, or of each
/// object in a list, and `*` stands for any key.
final class ReadOnlyFields {
  private static final String META = "ID Version CreatedAt UpdatedAt";

  private static final String TASK_SPEC =
      """
      ContainerSpec{ Image Labels Hostname Env User Dir Groups Init TTY ReadOnly StopSignal
        StopGracePeriod Isolation CapabilityAdd CapabilityDrop Mounts{ Type Source Target ReadOnly }
        Healthcheck{ Interval Timeout StartPeriod StartInterval Retries }
        Secrets{ File SecretID SecretName } Configs{ File ConfigID ConfigName } }
      Resources RestartPolicy Placement Networks{ Target Aliases } LogDriver{ Name } ForceUpdate
      Runtime
      """;

  private static final String SERVICE_SPEC =
      "Name Labels Mode UpdateConfig RollbackConfig EndpointSpec Networks{ Target Aliases } TaskTemplate{ %s }"
          .formatted(TASK_SPEC);

  static final ReadOnlyFields SERVICE =
      parse(
          "%s Spec{ %s } PreviousSpec{ %s } Endpoint UpdateStatus ServiceStatus JobStatus"
              .formatted(META, SERVICE_SPEC, SERVICE_SPEC));

  static final ReadOnlyFields TASK =
      parse(
          """
          %1$s Name Labels Spec{ %2$s } ServiceID Slot NodeID DesiredState JobIteration GenericResources
          Status{ Timestamp State Message ContainerStatus PortStatus }
          NetworksAttachments{ Addresses Network{ %1$s DriverState{ Name } IPAMOptions{ Configs }
            Spec{ Name Labels Scope Ingress Internal Attachable IPv6Enabled } } }
          """
              .formatted(META, TASK_SPEC));

  static final ReadOnlyFields NODE =
      parse(
          """
          %s Spec{ Name Labels Role Availability } Status{ State Message Addr }
          Description{ Hostname Platform Resources Engine{ EngineVersion Labels Plugins } TLSInfo }
          ManagerStatus{ Leader Reachability Addr }
          """
              .formatted(META));

  static final ReadOnlyFields NETWORK =
      parse(
          """
          Name Id Created Scope Driver EnableIPv4 EnableIPv6 IPAM{ Driver Config } Internal Attachable
          Ingress ConfigFrom ConfigOnly Containers Labels Peers
          """);

  /// Both in a list and inspected. `State` is a text in the first and an object in the second.
  static final ReadOnlyFields CONTAINER =
      parse(
          """
          Id Name Names Image ImageID Created Ports Labels Status RestartCount Platform Driver SizeRw
          SizeRootFs Health{ Status FailingStreak } Mounts{ Type Name Source Destination Driver Mode RW }
          State{ Status Running Paused Restarting OOMKilled Dead Pid ExitCode StartedAt FinishedAt
            Health{ Status FailingStreak } }
          Config{ Hostname Domainname User Image Labels Env ExposedPorts Tty WorkingDir }
          HostConfig{ NetworkMode PortBindings RestartPolicy Memory MemoryReservation NanoCpus
            LogConfig{ Type } }
          NetworkSettings{ Ports IPAddress Gateway Networks{ *{ NetworkID EndpointID IPAMConfig
            IPAddress IPPrefixLen Gateway GlobalIPv6Address GlobalIPv6PrefixLen IPv6Gateway MacAddress
            Aliases DNSNames } } }
          """);

  static final ReadOnlyFields INFO =
      parse(
          """
          ID Name Labels ServerVersion OSType OSVersion OperatingSystem KernelVersion Architecture NCPU
          MemTotal SystemTime Driver LoggingDriver CgroupDriver CgroupVersion Containers
          ContainersRunning ContainersPaused ContainersStopped Images
          Swarm{ NodeID NodeAddr LocalNodeState ControlAvailable Error RemoteManagers Nodes Managers
            Cluster{ %s Spec{ Name Labels } } }
          """
              .formatted(META));

  static final ReadOnlyFields VERSION =
      parse(
          """
          Platform Components Version ApiVersion MinAPIVersion GitCommit GoVersion Os Arch
          KernelVersion Experimental BuildTime
          """);

  static final ReadOnlyFields EVENT =
      parse("status id from Type Action Actor{ ID Attributes } scope time timeNano");

  static final ReadOnlyFields ERROR = parse("message");

  /// The variables by which nginx-proxy and its ACME companion find their backends.
  private static final Pattern ROUTING =
      Pattern.compile(
          "(?:VIRTUAL_(?:HOST|HOST_MULTIPORTS|PORT|PROTO|PATH|DEST|ROOT)|LETSENCRYPT_HOST|CERT_NAME"
              + "|HTTPS_METHOD|HSTS|SSL_POLICY|NETWORK_ACCESS|EXTERNAL_HTTPS?_PORT)=");

  /// Empty: the whole value is shown.
  private final Map<String, ReadOnlyFields> listed = new TreeMap<>();

  private ReadOnlyFields() {}

  private static ReadOnlyFields parse(String text) {
    var open = new ArrayDeque<>(List.of(new ReadOnlyFields()));
    for (var word : text.strip().split("\\s+", -1)) {
      if (word.equals("}")) {
        open.pop();
      } else {
        var field = new ReadOnlyFields();
        open.element().listed.put(word.replace("{", ""), field);
        if (word.endsWith("{")) {
          open.push(field);
        }
      }
    }
    return open.element();
  }

  /// What is shown of an object, or of a list of them.
  Value of(Value document) {
    return switch (document) {
      case Value.Items(var items) -> Value.list(items, this::of);
      case Value.Fields(var fields) -> {
        Map<String, Value> shown = new LinkedHashMap<>();
        fields.forEach(
            (name, value) ->
                field(name).ifPresent(field -> shown.put(name, field.of(redacted(name, value)))));
        yield new Value.Fields(shown);
      }
      case Value.Text(var text) when text.contains("tree-") ->
          // A hash of project files would let a guessed password be verified.
          Value.of(ProjectMount.TREE_ID.matcher(text).replaceAll("tree"));
      default -> document;
    };
  }

  private Optional<ReadOnlyFields> field(String name) {
    return listed.isEmpty()
        ? Optional.of(this)
        : Optional.ofNullable(listed.get(name)).or(() -> Optional.ofNullable(listed.get("*")));
  }

  /// Environment variables keep their names; those for routing, their values too. Labels are what
  /// proxies and monitors come for, so only skep's own are hidden; the attributes of an event
  /// include them.
  private static Value redacted(String name, Value value) {
    return switch (value) {
      case Value.Items _ when name.equals("Env") ->
          Value.ofTexts(
              value.texts().stream()
                  .map(
                      each ->
                          ROUTING.matcher(each).lookingAt()
                              ? each
                              : each.replaceFirst("(?s)=.*", "="))
                  .toList());
      case Value.Fields(var labels) when name.equals("Labels") || name.equals("Attributes") -> {
        var others = new LinkedHashMap<>(labels);
        others.keySet().removeIf(key -> key.startsWith("skep."));
        yield new Value.Fields(others);
      }
      default -> value;
    };
  }
}
