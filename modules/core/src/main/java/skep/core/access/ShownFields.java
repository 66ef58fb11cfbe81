package skep.core.access;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import skep.core.history.FailureCause;
import skep.model.RouteLabels;
import skep.model.SocketAccess;
import skep.model.Volume;
import skep.spec.ProjectBackup;
import skep.spec.ProjectMount;
import skep.text.KeyValue;
import skep.text.Value;

/// The fields of documents that are shown to those who may only read. Commands, options of drivers
/// and any new field may contain a password, so a field is hidden unless it is listed here, as in
/// {@link FieldTree}.
public final class ShownFields {

  /// Who reads.
  public enum Audience {
    /// A container with the read-only socket. It gets no field or label of skep's own.
    CONTAINER,
    /// A worker with read access, which passes responses on to its containers.
    WORKER,
    /// A user outside the stacks that the user deploys.
    USER
  }

  private static final String META = "ID Version CreatedAt UpdatedAt";

  private static final String TASK_SPEC =
      """
      ContainerSpec{ Image Labels Hostname Env User Dir Groups Init TTY ReadOnly StopSignal
        StopGracePeriod Isolation CapabilityAdd CapabilityDrop Mounts{ Type Source Target ReadOnly }
        Healthcheck{ Interval Timeout StartPeriod StartInterval Retries }
        Secrets{ File SecretID SecretName } Configs{ File ConfigID ConfigName } }
      Resources RestartPolicy Placement LogDriver{ Name } ForceUpdate Runtime
      Networks{ Target Aliases SkepIPv4Address SkepIPv6Address SkepLocal }
      """;

  private static final String SERVICE_SPEC =
      "Name Labels Mode UpdateConfig RollbackConfig EndpointSpec Networks{ Target Aliases } TaskTemplate{ %s }"
          .formatted(TASK_SPEC);

  public static final ShownFields SERVICE =
      parse(
          "%s Spec{ %s } PreviousSpec{ %s } Endpoint UpdateStatus ServiceStatus JobStatus"
              .formatted(META, SERVICE_SPEC, SERVICE_SPEC));

  public static final ShownFields TASK =
      parse(
          """
          %1$s Name Labels Spec{ %2$s } ServiceID Slot NodeID DesiredState JobIteration GenericResources
          Status{ Timestamp State Message ContainerStatus PortStatus }
          NetworksAttachments{ Addresses Network{ %1$s DriverState{ Name } IPAMOptions{ Configs }
            Spec{ Name Labels Scope Ingress Internal Attachable IPv6Enabled } } }
          """
              .formatted(META, TASK_SPEC));

  public static final ShownFields NODE =
      parse(
          """
          %s Spec{ Name Labels Role Availability } Status{ State Message Addr }
          Description{ Hostname Platform Resources Engine{ EngineVersion Labels Plugins } TLSInfo }
          ManagerStatus{ Leader Reachability Addr }
          """
              .formatted(META));

  public static final ShownFields NETWORK =
      parse(
          """
          Name Id Created Scope Driver EnableIPv4 EnableIPv6 IPAM{ Driver Config } Internal Attachable
          Ingress ConfigFrom ConfigOnly Containers Labels Peers
          """);

  /// Both in a list and inspected. `State` is a text in the first and an object in the second.
  public static final ShownFields CONTAINER =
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

  public static final ShownFields INFO =
      parse(
          """
          ID Name Labels ServerVersion OSType OSVersion OperatingSystem KernelVersion Architecture NCPU
          MemTotal SystemTime Driver LoggingDriver CgroupDriver CgroupVersion Containers
          ContainersRunning ContainersPaused ContainersStopped Images
          Swarm{ NodeID NodeAddr LocalNodeState ControlAvailable Error RemoteManagers Nodes Managers
            Cluster{ %s Spec{ Name Labels } } }
          """
              .formatted(META));

  public static final ShownFields VERSION =
      parse(
          """
          Platform Components Version ApiVersion MinAPIVersion GitCommit GoVersion Os Arch
          KernelVersion Experimental BuildTime
          """);

  public static final ShownFields EVENT =
      parse("status id from Type Action Actor{ ID Attributes } scope time timeNano");

  public static final ShownFields ERROR = parse("message");

  private static final String OWN_TASK_SPEC =
      """
      ContainerSpec{
        Mounts{ VolumeOptions{ Labels } } Secrets{ SkepVersionID } Configs{ SkepVersionID }
        SkepOptions{ PullPolicy Privileged }
        SkepHooks{ PostStart{ User Privileged Dir Env } PreStop{ User Privileged Dir Env } } }
      """;
  private static final String OWN_SERVICE_SPEC =
      "%s SkepDependsOn SkepSetByCommand TaskTemplate{ %s }".formatted(SERVICE_SPEC, OWN_TASK_SPEC);

  /// With what skep's own clients need to tell the service's health.
  public static final ShownFields SWARM_SERVICE =
      SERVICE.plus(
          """
          Spec{ %1$s } PreviousSpec{ %1$s } SpecVersion SkepReleased SkepSchedule SkepAddressesSince
          SkepHold{ Serving{ %1$s } Released Since StackRevision Awaited } SkepReplacedImages
          SkepConfinement SkepKeptData
          """
              .formatted(OWN_SERVICE_SPEC));

  public static final ShownFields SWARM_TASK =
      TASK.plus(
          """
          Spec{ %s } ServiceName Endpoint SpecVersion StartAfter Attempt SkepNetworkOf
          SkepStopTimeout SkepOrder SkepIgnoresCluster
          Status{ Err SkepCause }
          """
              .formatted(OWN_TASK_SPEC));

  /// A secret or config.
  public static final ShownFields FILE =
      parse(META + " SkepVersionID SkepRotation{ Stage } Spec{ Name Labels Templating{ Name } }");

  /// For documents whose only secrets can be labels, and commands of backups.
  public static final ShownFields ALL = parse("*");

  public static final ShownFields IDENTITY = parse(META);

  /// The variables by which nginx-proxy and its ACME companion find their backends.
  private static final Pattern ROUTING =
      Pattern.compile(
          "(?:VIRTUAL_(?:HOST|HOST_MULTIPORTS|PORT|PROTO|PATH|DEST|ROOT)|LETSENCRYPT_HOST|CERT_NAME"
              + "|HTTPS_METHOD|HSTS|SSL_POLICY|NETWORK_ACCESS|EXTERNAL_HTTPS?_PORT)=");

  private static final Pattern PUBLIC_LABEL =
      Pattern.compile(
          "(?i)com\\.docker\\.(stack\\.(namespace|image)|compose\\.(project|service))|traefik\\.enable"
              + "|traefik\\.(.*\\.)?(rule|port|entrypoints|tls|priority)");

  /// The parts of a route's label that hold no password or token.
  private static final Pattern PUBLIC_OPTION =
      Pattern.compile(
          "\\d+(/https?)?|(tls|redirect|strip|sticky|to|compress|hsts|access-log)(=[\\w./-]*)?");

  private final String text;
  private final FieldTree tree;

  private ShownFields(String text) {
    this.text = text;
    this.tree = FieldTree.parse(text);
  }

  private static ShownFields parse(String text) {
    return new ShownFields(text);
  }

  private ShownFields plus(String more) {
    return parse(text + " " + more);
  }

  /// What is shown of an object, or of a list of them.
  public Value of(Value document, Audience audience) {
    return shown(tree, document, audience);
  }

  private static Value shown(FieldTree tree, Value document, Audience audience) {
    return switch (document) {
      case Value.Items(var items) -> Value.list(items, item -> shown(tree, item, audience));
      case Value.Fields(var fields) -> {
        Map<String, Value> shown = new LinkedHashMap<>();
        fields.forEach((name, value) ->
            tree.field(name)
                .ifPresent(field ->
                    shown.put(name, shown(field, redacted(name, value, audience), audience))));
        yield new Value.Fields(shown);
      }
      case Value.Text(var text) ->
          Value.of(withoutTrees(audience == Audience.USER ? RuleTexts.inText(text) : text));
      default -> document;
    };
  }

  /// The hash of project files lets a guessed password be verified, and the files be mounted.
  public static String withoutTrees(String text) {
    return text.contains("tree-") ? ProjectMount.TREE_ID.matcher(text).replaceAll("tree") : text;
  }

  /// Environment variables keep their names. The attributes of an event include labels.
  private static Value redacted(String name, Value value, Audience audience) {
    return switch (value) {
      case Value.Items _ when name.equals("Env") ->
          Value.ofTexts(
              value.texts().stream()
                  .map(each ->
                      audience != Audience.USER && ROUTING.matcher(each).lookingAt()
                          ? each
                          : each.replaceFirst("(?s)=.*", "="))
                  .toList());
      case Value.Text _ when List.of("Command", "LoadCommand").contains(name) && value.isTrue() ->
          Value.of("***");
      case Value.Text(var text)
          when List.of("Message", "SkepUnhealthy").contains(name)
              && audience == Audience.CONTAINER ->
          Value.of(FailureCause.withoutCheckOutput(text));
      case Value.Fields _ when name.equals("Backup") && audience == Audience.USER ->
          withoutErrors(value);
      case Value.Fields(var labels) when name.equals("Labels") || name.equals("Attributes") -> {
        var shown = new LinkedHashMap<>(labels);
        shown.keySet().removeIf(label -> !isShown(label, audience));
        shown.replaceAll(
            (label, text) -> label.startsWith(RouteLabels.PREFIX) ? publicOptions(text) : text);
        if (audience == Audience.USER) {
          shown.replaceAll((label, text) -> RuleTexts.inLabel(label, text));
        }
        yield new Value.Fields(shown);
      }
      default -> value;
    };
  }

  /// The error of a backup or of its verification quotes what the command has printed.
  private static Value withoutErrors(Value backup) {
    if (!(backup instanceof Value.Fields(var fields))) {
      return backup;
    }
    var shown = new LinkedHashMap<>(fields);
    shown.replaceAll((name, value) ->
        List.of("Failure", "Error").contains(name) && value.isTrue()
            ? Value.of("only administrators see the cause")
            : withoutErrors(value));
    return new Value.Fields(shown);
  }

  /// Proxies and monitors come for the labels that are not skep's.
  private static boolean isShown(String label, Audience audience) {
    return switch (LabelKind.of(label)) {
      case FOREIGN -> audience != Audience.USER || PUBLIC_LABEL.matcher(label).matches();
      // It names only mounts, and without it a volume would seem to lack its backup.
      case BACKUP ->
          audience != Audience.CONTAINER
              && label.equals(ProjectBackup.LABEL_PREFIX + ProjectBackup.EXCLUDE);
      case HARMLESS, REFERENCE, VOLUME_HISTORY -> audience != Audience.CONTAINER;
      case RESERVED ->
          audience != Audience.CONTAINER
              && List.of(Volume.OWNER_LABEL, Volume.CLAIM_LABEL, SocketAccess.LABEL)
                  .contains(label);
    };
  }

  private static Value publicOptions(Value route) {
    return Value.of(
        KeyValue.split(route.text()).stream()
            .filter(PUBLIC_OPTION.asMatchPredicate())
            .collect(Collectors.joining(",")));
  }
}
