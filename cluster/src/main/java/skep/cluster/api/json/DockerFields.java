package skep.cluster.api.json;

import static skep.cluster.api.json.DockerType.choice;
import static skep.cluster.api.json.DockerType.field;
import static skep.cluster.api.json.DockerType.list;
import static skep.cluster.api.json.DockerType.struct;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.DaemonInfo;
import skep.cluster.api.json.DockerType.Field;
import skep.cluster.api.json.DockerType.ListOf;
import skep.cluster.api.json.DockerType.MapOf;
import skep.cluster.api.json.DockerType.ScalarType;
import skep.cluster.api.json.DockerType.Struct;
import skep.model.Cluster;
import skep.model.ClusterSpec;
import skep.model.Node;
import skep.model.Node.NodeSpec;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.Secret;
import skep.model.Task;
import skep.model.TaskSpec;
import skep.protocol.NetworkRequests.NetworkResource;
import skep.protocol.StackDocument;
import skep.protocol.SwarmRequests.InitRequest;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.protocol.SwarmRequests.UnlockKeyBody;

/// Table of the fields of Docker's swarm objects: the value's type, when Docker's responses contain
/// the field, and how skep treats it in a request. Fields that are not listed are skep's own.
final class DockerFields {
  private DockerFields() {}

  private static final DockerType TEXT = ScalarType.TEXT;
  private static final DockerType TIME = ScalarType.TIME;
  private static final DockerType FLAG = ScalarType.FLAG;
  private static final DockerType INT = ScalarType.INT;
  private static final DockerType LONG = ScalarType.LONG;
  private static final DockerType RATIO = ScalarType.RATIO;
  private static final DockerType PERIOD = ScalarType.PERIOD;
  private static final DockerType ANY = ScalarType.ANY;
  private static final DockerType TEXTS = new ListOf(TEXT);
  private static final DockerType TEXT_MAP = new MapOf(TEXT);

  private static final DockerType AVAILABILITY = choice("active", "pause", "drain");
  private static final DockerType VERSION = struct("Version", field("Index", LONG));
  private static final DockerType DRIVER =
      struct("Driver", field("Name", TEXT), field("Options", TEXT_MAP));

  private static final DockerType PRIVILEGES =
      struct(
          "Privileges",
          field("CredentialSpec", ANY).ifGiven().lacking().shown(Field.NULL),
          field(
                  "SELinuxContext",
                  struct(
                      "SELinuxContext",
                      field("Disable", FLAG).always(),
                      field("User", TEXT).always(),
                      field("Role", TEXT).always(),
                      field("Type", TEXT).always(),
                      field("Level", TEXT).always()))
              .ifGiven()
              .shown(Field.NULL),
          field(
                  "Seccomp",
                  struct(
                      "SeccompOpts",
                      field("Mode", choice("default", "unconfined", "custom")),
                      field("Profile", TEXT)))
              .ifGiven(),
          field("AppArmor", struct("AppArmorOpts", field("Mode", choice("default", "disabled"))))
              .ifGiven(),
          field("NoNewPrivileges", FLAG).always());

  private static final DockerType BIND_OPTIONS =
      struct(
          "BindOptions",
          field("Propagation", TEXT),
          field("NonRecursive", FLAG),
          field("CreateMountpoint", FLAG),
          field("ReadOnlyNonRecursive", FLAG),
          field("ReadOnlyForceRecursive", FLAG));

  private static final DockerType VOLUME_OPTIONS =
      struct(
          "VolumeOptions",
          field("NoCopy", FLAG),
          field("Labels", TEXT_MAP),
          field("Subpath", TEXT),
          field("DriverConfig", DRIVER).ifGiven());

  private static final DockerType TMPFS_OPTIONS =
      struct(
          "TmpfsOptions",
          field("SizeBytes", LONG),
          field("Mode", LONG),
          field("Options", list(TEXTS)));

  private static final DockerType MOUNT =
      struct(
          "Mount",
          field("Type", choice("bind", "volume", "tmpfs", "image")),
          field("Source", TEXT),
          field("Target", TEXT),
          field("ReadOnly", FLAG),
          field("Consistency", TEXT).withoutEffect(),
          field("BindOptions", BIND_OPTIONS).ifGiven(),
          field("VolumeOptions", VOLUME_OPTIONS).ifGiven(),
          field("ImageOptions", struct("ImageOptions", field("Subpath", TEXT))).ifGiven(),
          field("TmpfsOptions", TMPFS_OPTIONS).ifGiven(),
          field("ClusterOptions", ANY).ifGiven().lacking());

  private static final DockerType HEALTH_CONFIG =
      struct(
          "HealthConfig",
          field("Test", TEXTS),
          field("Interval", LONG),
          field("Timeout", LONG),
          field("StartPeriod", LONG),
          field("StartInterval", LONG),
          field("Retries", INT));

  private static final DockerType DNS_CONFIG =
      struct(
          "DNSConfig",
          field("Nameservers", TEXTS),
          field("Search", TEXTS),
          field("Options", TEXTS));

  private static final DockerType ULIMIT =
      struct(
          "Ulimit",
          field("Name", TEXT).always(),
          field("Hard", LONG).always(),
          field("Soft", LONG).always());

  /// Skep's field, listed so that it is not kept: without it, the leader chooses the version.
  private static final Field FILE_VERSION = field("SkepVersionID", TEXT);

  private static final DockerType SECRET_REFERENCE =
      struct(
          "SecretReference",
          field("File", fileTarget("SecretReferenceFileTarget")).ifGiven(),
          field("SecretID", TEXT).always(),
          field("SecretName", TEXT).always(),
          FILE_VERSION);

  private static final DockerType CONFIG_REFERENCE =
      struct(
          "ConfigReference",
          field("File", fileTarget("ConfigReferenceFileTarget")).ifGiven(),
          field("Runtime", ANY).ifGiven().lackingEvenEmpty(),
          field("ConfigID", TEXT).always(),
          field("ConfigName", TEXT).always(),
          FILE_VERSION);

  private static DockerType fileTarget(String name) {
    return struct(
        name,
        field("Name", TEXT).always(),
        field("UID", TEXT).always(),
        field("GID", TEXT).always(),
        field("Mode", INT).always());
  }

  private static final DockerType CONTAINER_SPEC =
      struct(
          "ContainerSpec",
          field("Image", TEXT),
          field("Labels", TEXT_MAP),
          field("Command", TEXTS),
          field("Args", TEXTS),
          field("Hostname", TEXT),
          field("Env", TEXTS),
          field("Dir", TEXT),
          field("User", TEXT),
          field("Groups", TEXTS),
          field("Privileges", PRIVILEGES).ifGiven(),
          field("Init", FLAG).ifGiven(),
          field("StopSignal", TEXT),
          field("TTY", FLAG),
          field("OpenStdin", FLAG),
          field("ReadOnly", FLAG),
          field("Mounts", list(MOUNT)),
          field("StopGracePeriod", LONG).ifGiven(),
          field("Healthcheck", HEALTH_CONFIG).ifGiven(),
          field("Hosts", TEXTS),
          field("DNSConfig", DNS_CONFIG).ifGiven(),
          field("Secrets", list(SECRET_REFERENCE)),
          field("Configs", list(CONFIG_REFERENCE)),
          field("Isolation", TEXT).lacking("default").shown("default"),
          field("Sysctls", TEXT_MAP),
          field("CapabilityAdd", TEXTS),
          field("CapabilityDrop", TEXTS),
          field("Ulimits", list(ULIMIT)),
          field("OomScoreAdj", LONG));

  private static final DockerType LIMIT =
      struct("Limit", field("NanoCPUs", LONG), field("MemoryBytes", LONG), field("Pids", LONG));

  private static final DockerType GENERIC_RESOURCES =
      list(
          struct(
              "GenericResource",
              field(
                      "NamedResourceSpec",
                      struct("NamedGenericResource", field("Kind", TEXT), field("Value", TEXT)))
                  .ifGiven(),
              field(
                      "DiscreteResourceSpec",
                      struct("DiscreteGenericResource", field("Kind", TEXT), field("Value", LONG)))
                  .ifGiven()));

  private static final DockerType RESOURCES =
      struct(
          "Resources",
          field("NanoCPUs", LONG),
          field("MemoryBytes", LONG),
          field("GenericResources", GENERIC_RESOURCES));

  private static final DockerType RESOURCE_REQUIREMENTS =
      struct(
          "ResourceRequirements",
          field("Limits", LIMIT).ifGiven(),
          field("Reservations", RESOURCES).ifGiven(),
          field("SwapBytes", LONG).ifGiven(),
          field("MemorySwappiness", LONG).ifGiven());

  private static final DockerType RESTART_POLICY =
      struct(
          "RestartPolicy",
          field("Condition", choice("any", "none", "on-failure")),
          field("Delay", LONG).ifGiven(),
          field("MaxAttempts", LONG).ifGiven(),
          field("Window", LONG).ifGiven());

  private static final DockerType PLATFORM =
      struct("Platform", field("Architecture", TEXT), field("OS", TEXT));

  private static final DockerType PLACEMENT_PREFERENCE =
      struct(
          "PlacementPreference",
          field("Spread", struct("SpreadOver", field("SpreadDescriptor", TEXT).always()))
              .ifGiven());

  private static final DockerType PLACEMENT =
      struct(
          "Placement",
          field("Constraints", TEXTS),
          field("Preferences", list(PLACEMENT_PREFERENCE)),
          field("MaxReplicas", LONG),
          field("Platforms", list(PLATFORM)));

  private static final DockerType NETWORK_TARGET =
      struct(
          "NetworkAttachmentConfig",
          field("Target", TEXT),
          field("Aliases", TEXTS),
          field("DriverOpts", TEXT_MAP));

  private static final Struct TASK_SPEC =
      struct(
          "TaskSpec",
          field("ContainerSpec", CONTAINER_SPEC).ifGiven(),
          field("PluginSpec", ANY).ifGiven().lacking(),
          field("NetworkAttachmentSpec", ANY).ifGiven().lacking(),
          field("Resources", RESOURCE_REQUIREMENTS).ifGiven(),
          field("RestartPolicy", RESTART_POLICY).ifGiven(),
          field("Placement", PLACEMENT).ifGiven(),
          field("Networks", list(NETWORK_TARGET)),
          field("LogDriver", DRIVER).ifGiven(),
          field("ForceUpdate", LONG).always(),
          field("Runtime", TEXT).lacking("container").shown("container"));

  private static final DockerType SERVICE_MODE =
      struct(
          "ServiceMode",
          field("Replicated", struct("ReplicatedService", field("Replicas", LONG).ifGiven()))
              .ifGiven(),
          field("Global", struct("GlobalService")).ifGiven(),
          field(
                  "ReplicatedJob",
                  struct(
                      "ReplicatedJob",
                      field("MaxConcurrent", LONG).ifGiven(),
                      field("TotalCompletions", LONG).ifGiven()))
              .ifGiven(),
          field("GlobalJob", struct("GlobalJob")).ifGiven());

  private static final DockerType UPDATE_CONFIG =
      struct(
          "UpdateConfig",
          field("Parallelism", LONG).always(),
          field("Delay", LONG),
          field("FailureAction", choice("pause", "continue", "rollback")),
          field("Monitor", LONG),
          field("MaxFailureRatio", RATIO).always(),
          field("Order", choice("stop-first", "start-first")).always());

  static final Struct PORT_CONFIG =
      struct(
          "PortConfig",
          field("Name", TEXT),
          field("Protocol", choice("tcp", "udp", "sctp")),
          field("TargetPort", INT),
          field("PublishedPort", INT),
          field("PublishMode", choice("ingress", "host")));

  private static final DockerType ENDPOINT_SPEC =
      struct(
          "EndpointSpec", field("Mode", choice("vip", "dnsrr")), field("Ports", list(PORT_CONFIG)));

  private static final Struct SERVICE_SPEC =
      struct(
          "ServiceSpec",
          field("Name", TEXT).kept(),
          field("Labels", TEXT_MAP).always(),
          field("TaskTemplate", TASK_SPEC).always(),
          field("Mode", SERVICE_MODE).always().kept(),
          field("UpdateConfig", UPDATE_CONFIG).ifGiven(),
          field("RollbackConfig", UPDATE_CONFIG).ifGiven(),
          field("Networks", list(NETWORK_TARGET)),
          field("EndpointSpec", ENDPOINT_SPEC).ifGiven());

  private static final Struct NODE_SPEC =
      struct(
          "NodeSpec",
          field("Name", TEXT),
          field("Labels", TEXT_MAP).always(),
          field("Role", choice("worker", "manager")).kept(),
          field("Availability", AVAILABILITY).kept());

  private static final DockerType RAFT_CONFIG =
      struct(
          "RaftConfig",
          field("SnapshotInterval", LONG).kept(),
          field("KeepOldSnapshots", LONG).ifGiven().kept(),
          field("LogEntriesForSlowFollowers", LONG).kept(),
          field("ElectionTick", INT).always().kept(),
          field("HeartbeatTick", INT).always().kept());

  private static final DockerType CA_CONFIG =
      struct(
          "CAConfig",
          field("NodeCertExpiry", PERIOD).kept(),
          field("ExternalCAs", list(ANY)).lacking(),
          field("SigningCACert", TEXT),
          field("SigningCAKey", TEXT),
          field("ForceRotate", LONG).kept());

  private static final Struct CLUSTER_SPEC =
      struct(
          "Spec",
          field("Name", TEXT).kept(),
          field("Labels", TEXT_MAP).always().kept(),
          field(
                  "Orchestration",
                  struct(
                      "OrchestrationConfig",
                      field("TaskHistoryRetentionLimit", LONG).ifGiven().kept()))
              .always()
              .kept(),
          field("Raft", RAFT_CONFIG).always().kept(),
          field("Dispatcher", struct("DispatcherConfig", field("HeartbeatPeriod", PERIOD).kept()))
              .always()
              .kept(),
          field("CAConfig", CA_CONFIG).always().kept(),
          field("TaskDefaults", struct("TaskDefaults", field("LogDriver", ANY).ifGiven().lacking()))
              .always(),
          field(
                  "EncryptionConfig",
                  struct("EncryptionConfig", field("AutoLockManagers", FLAG).always().kept()))
              .always()
              .kept());

  private static final DockerType PEER =
      struct("Peer", field("NodeID", TEXT).always(), field("Addr", TEXT).always());

  private static final Struct INIT_REQUEST =
      struct(
          "InitRequest",
          field("ListenAddr", TEXT).always(),
          field("AdvertiseAddr", TEXT).always(),
          field("DataPathAddr", TEXT).always(),
          field("DataPathPort", INT).always(),
          field("ForceNewCluster", FLAG).always(),
          field("Spec", CLUSTER_SPEC).always(),
          field("AutoLockManagers", FLAG).always(),
          field("Availability", AVAILABILITY).always(),
          field("DefaultAddrPool", TEXTS).always(),
          field("SubnetSize", INT).always());

  private static final Struct JOIN_REQUEST =
      struct(
          "JoinRequest",
          field("ListenAddr", TEXT).always(),
          field("AdvertiseAddr", TEXT).always(),
          field("DataPathAddr", TEXT).always(),
          field("RemoteAddrs", TEXTS).always(),
          field("JoinToken", TEXT).always(),
          field("Availability", AVAILABILITY).always());

  private static final Struct UNLOCK_REQUEST =
      struct("UnlockRequest", field("UnlockKey", TEXT).always());

  private static final DockerType TLS_INFO =
      struct(
          "TLSInfo",
          field("TrustRoot", TEXT),
          field("CertIssuerSubject", TEXT),
          field("CertIssuerPublicKey", TEXT));

  private static final Field[] CLUSTER_INFO = {
    field("ID", TEXT).always(),
    field("Version", VERSION).always(),
    field("CreatedAt", TIME).always(),
    field("UpdatedAt", TIME).always(),
    field("Spec", CLUSTER_SPEC).always(),
    field("TLSInfo", TLS_INFO).always(),
    field("RootRotationInProgress", FLAG).always(),
    field("DefaultAddrPool", TEXTS).always(),
    field("SubnetSize", INT).always(),
    field("DataPathPort", INT).always()
  };

  private static final Struct SWARM =
      struct(
          "Swarm",
          Stream.concat(
                  Stream.of(CLUSTER_INFO),
                  Stream.of(
                      field(
                              "JoinTokens",
                              struct(
                                  "JoinTokens",
                                  field("Worker", TEXT).always(),
                                  field("Manager", TEXT).always()))
                          .always()))
              .toArray(Field[]::new));

  private static final Struct SWARM_INFO =
      struct(
          "Info",
          field("NodeID", TEXT).always(),
          field("NodeAddr", TEXT).always(),
          field("LocalNodeState", TEXT).always(),
          field("ControlAvailable", FLAG).always(),
          field("Error", TEXT).always(),
          field("RemoteManagers", list(PEER)).always(),
          field("Nodes", INT),
          field("Managers", INT),
          field("Cluster", struct("ClusterInfo", CLUSTER_INFO)).ifGiven(),
          field("Warnings", TEXTS));

  private static final DockerType ENGINE =
      struct(
          "EngineDescription",
          field("EngineVersion", TEXT),
          field("Labels", TEXT_MAP),
          field(
              "Plugins",
              list(struct("PluginDescription", field("Type", TEXT), field("Name", TEXT)))));

  private static final DockerType NODE_DESCRIPTION =
      struct(
          "NodeDescription",
          field("Hostname", TEXT),
          field("Platform", PLATFORM).always(),
          field("Resources", RESOURCES).always(),
          field("Engine", ENGINE).always(),
          field("TLSInfo", TLS_INFO).always(),
          field("CSIInfo", list(ANY)));

  private static final DockerType MANAGER_STATUS =
      struct(
          "ManagerStatus", field("Leader", FLAG), field("Reachability", TEXT), field("Addr", TEXT));

  private static final Struct NODE =
      struct(
          "Node",
          field("ID", TEXT).always(),
          field("Version", VERSION).always(),
          field("CreatedAt", TIME).always(),
          field("UpdatedAt", TIME).always(),
          field("Spec", NODE_SPEC).always(),
          field("Description", NODE_DESCRIPTION).always(),
          field(
                  "Status",
                  struct(
                      "NodeStatus",
                      field("State", TEXT),
                      field("Message", TEXT),
                      field("Addr", TEXT)))
              .always(),
          field("ManagerStatus", MANAGER_STATUS).ifGiven());

  private static final DockerType ENDPOINT =
      struct(
          "Endpoint",
          field("Spec", ENDPOINT_SPEC).always(),
          field("Ports", list(PORT_CONFIG)),
          field("VirtualIPs", list(ANY)));

  private static final DockerType UPDATE_STATUS =
      struct(
          "UpdateStatus",
          field("State", TEXT),
          field("StartedAt", TEXT).ifGiven(),
          field("CompletedAt", TEXT).ifGiven(),
          field("Message", TEXT));

  private static final DockerType SERVICE_STATUS =
      struct(
          "ServiceStatus",
          field("RunningTasks", LONG).always(),
          field("DesiredTasks", LONG).always(),
          field("CompletedTasks", LONG).always());

  private static final Struct SERVICE =
      struct(
          "Service",
          field("ID", TEXT).always(),
          field("Version", VERSION).always(),
          field("CreatedAt", TIME).always(),
          field("UpdatedAt", TIME).always(),
          field("Spec", SERVICE_SPEC).always(),
          field("PreviousSpec", SERVICE_SPEC).ifGiven(),
          field("Endpoint", ENDPOINT).always(),
          field("UpdateStatus", UPDATE_STATUS).ifGiven(),
          field("ServiceStatus", SERVICE_STATUS).ifGiven(),
          // skep's own fields are otherwise omitted when they are empty, but these then still
          // count.
          field("SkepConfinement", ANY).ifGiven(),
          field("SkepKeptData", ANY).ifGiven(),
          field(
                  "JobStatus",
                  struct(
                      "JobStatus",
                      field("JobIteration", VERSION).always(),
                      field("LastExecution", TIME).always()))
              .ifGiven());

  private static final Struct FILE_SPEC =
      struct(
          "SecretSpec",
          field("Name", TEXT).kept(),
          field("Labels", TEXT_MAP).always(),
          field("Data", TEXT).kept(),
          field("Driver", DRIVER).ifGiven(),
          field("Templating", DRIVER).ifGiven());

  private static final Struct STACK =
      struct(
          "Stack",
          field("networks", new MapOf(ANY)),
          field("secrets", new MapOf(FILE_SPEC)),
          field("configs", new MapOf(FILE_SPEC)),
          field("services", new MapOf(SERVICE_SPEC)));

  private static final Struct FILE =
      struct(
          "Secret",
          field("ID", TEXT).always(),
          field("Version", VERSION).always(),
          field("CreatedAt", TIME).always(),
          field("UpdatedAt", TIME).always(),
          field("Spec", FILE_SPEC).always());

  private static final DockerType CONTAINER_STATUS =
      struct(
          "ContainerStatus",
          field("ContainerID", TEXT).always(),
          field("PID", INT).always(),
          field("ExitCode", INT).always());

  private static final DockerType TASK_STATUS =
      struct(
          "TaskStatus",
          field("Timestamp", TIME).always(),
          field("State", TEXT),
          field("Message", TEXT),
          field("Err", TEXT),
          field("ContainerStatus", CONTAINER_STATUS).ifGiven(),
          field("PortStatus", struct("PortStatus", field("Ports", list(PORT_CONFIG)))).always());

  private static final DockerType IPAM_OPTIONS =
      struct(
          "IPAMOptions",
          field("Driver", DRIVER).always(),
          field(
              "Configs",
              list(
                  struct(
                      "IPAMConfig",
                      field("Subnet", TEXT),
                      field("Range", TEXT),
                      field("Gateway", TEXT)))));

  private static final DockerType NETWORK =
      struct(
          "Network",
          field("ID", TEXT).always(),
          field("Version", VERSION).always(),
          field("CreatedAt", TIME).always(),
          field("UpdatedAt", TIME).always(),
          field(
                  "Spec",
                  struct(
                      "NetworkSpec",
                      field("Name", TEXT),
                      field("Labels", TEXT_MAP).always(),
                      field("DriverConfiguration", DRIVER).ifGiven(),
                      field("IPv6Enabled", FLAG),
                      field("Internal", FLAG),
                      field("Attachable", FLAG),
                      field("Ingress", FLAG),
                      field("IPAMOptions", IPAM_OPTIONS).ifGiven(),
                      field("ConfigFrom", ANY).ifGiven(),
                      field("Scope", TEXT)))
              .always(),
          field("DriverState", DRIVER).always(),
          field("IPAMOptions", IPAM_OPTIONS).ifGiven());

  private static final Struct TASK =
      struct(
          "Task",
          field("ID", TEXT).always(),
          field("Version", VERSION).always(),
          field("CreatedAt", TIME).always(),
          field("UpdatedAt", TIME).always(),
          field("Name", TEXT),
          field("Labels", TEXT_MAP).always(),
          field("Spec", TASK_SPEC).always(),
          field("ServiceID", TEXT),
          field("Slot", INT),
          field("NodeID", TEXT),
          field("Status", TASK_STATUS).always(),
          field("DesiredState", TEXT),
          field(
              "NetworksAttachments",
              list(
                  struct(
                      "NetworkAttachment",
                      field("Network", NETWORK).always(),
                      field("Addresses", TEXTS)))),
          field("GenericResources", GENERIC_RESOURCES),
          field("JobIteration", VERSION).ifGiven(),
          field("Volumes", list(ANY)).always());

  private static final Struct NETWORK_OF_NODE =
      struct(
          "network.Inspect",
          field("Name", TEXT).always(),
          field("Id", TEXT).always(),
          field("Created", TIME).always(),
          field("Scope", TEXT).always(),
          field("Driver", TEXT).always(),
          field("EnableIPv4", FLAG).always(),
          field("EnableIPv6", FLAG).always(),
          field(
                  "IPAM",
                  struct(
                      "network.IPAM",
                      field("Driver", TEXT).always(),
                      field("Options", TEXT_MAP).always(),
                      field(
                              "Config",
                              list(
                                  struct(
                                      "network.IPAMConfig",
                                      field("Subnet", TEXT),
                                      field("IPRange", TEXT),
                                      field("Gateway", TEXT),
                                      field("AuxiliaryAddresses", TEXT_MAP))))
                          .always()))
              .always(),
          field("Internal", FLAG).always(),
          field("Attachable", FLAG).always(),
          field("Ingress", FLAG).always(),
          field("ConfigFrom", struct("network.ConfigReference", field("Network", TEXT).always()))
              .always(),
          field("ConfigOnly", FLAG).always(),
          field("Containers", new MapOf(ANY)).always(),
          field("Options", TEXT_MAP).always(),
          field("Labels", TEXT_MAP).always(),
          field("Peers", list(ANY)),
          field("Services", new MapOf(ANY)));

  /// Docker's request and response bodies, by the record that holds them.
  static final Map<Class<?>, Struct> BODIES =
      Map.ofEntries(
          Map.entry(InitRequest.class, INIT_REQUEST),
          Map.entry(JoinRequest.class, JOIN_REQUEST),
          Map.entry(UnlockKeyBody.class, UNLOCK_REQUEST),
          Map.entry(ClusterSpec.class, CLUSTER_SPEC),
          Map.entry(NodeSpec.class, NODE_SPEC),
          Map.entry(ServiceSpec.class, SERVICE_SPEC),
          Map.entry(FileSpec.class, FILE_SPEC),
          Map.entry(StackDocument.class, STACK),
          Map.entry(Cluster.class, SWARM),
          Map.entry(
              DaemonInfo.class,
              struct("SystemInfo", field("Swarm", SWARM_INFO).ifGiven(), field("Warnings", TEXTS))),
          Map.entry(Node.class, NODE),
          Map.entry(Secret.class, FILE),
          Map.entry(Config.class, FILE),
          Map.entry(Service.class, SERVICE),
          Map.entry(Task.class, TASK),
          Map.entry(TaskSpec.class, TASK_SPEC),
          Map.entry(NetworkResource.class, NETWORK_OF_NODE));

  /// Docker's type of a body; empty for skep's own bodies.
  static Optional<Struct> of(Class<?> body) {
    return Optional.ofNullable(BODIES.get(body));
  }
}
