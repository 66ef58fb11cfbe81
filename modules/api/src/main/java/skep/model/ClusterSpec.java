package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// Settings of the whole swarm.
///
/// @param ingress skep's field; absent means defaults
/// @param workerAccess skep's field; absent in swarms created by versions that gave workers full
///   access
/// @param socketAccess skep's field, for services without the label {@link SocketAccess#LABEL};
///   absent: they may read
/// @param acme skep's field; absent means defaults
/// @param metricsAddress skep's field, a `MetricsAddress` on every node; absent: none
/// @param webhook skep's field, receiver of notices as {@link Webhook#shown}; a request may have
///   another whole address, which is stored apart; absent: none
/// @param encryptPorts skep's field; true: connections to the tasks of published ports and routes
///   are encrypted even if [#ENCRYPT_LABEL] turns encryption off
@Json
@RecordBuilder
public record ClusterSpec(
    @Json.Property("Name") String name,
    @Json.Property("Labels") SortedMap<String, String> labels,
    @Json.Property("Orchestration") OrchestrationConfig orchestration,
    @Json.Property("Raft") RaftConfig raft,
    @Json.Property("Dispatcher") DispatcherConfig dispatcher,
    @Json.Property("CAConfig") CaConfig caConfig,
    @Json.Property("EncryptionConfig") EncryptionConfig encryption,
    @Json.Property("SkepIngress") Optional<IngressConfig> ingress,
    @Json.Property("SkepWorkerAccess") Optional<WorkerAccess> workerAccess,
    @Json.Property("SkepSocketAccess") Optional<SocketAccess> socketAccess,
    @Json.Property("SkepAcme") Optional<AcmeConfig> acme,
    @Json.Property("SkepMetricsAddress") Optional<String> metricsAddress,
    @Json.Property("SkepWebhook") Optional<String> webhook,
    @Json.Property("SkepEncryptPorts") Optional<Boolean> encryptPorts)
    implements ClusterSpecBuilder.With {

  /// The label that turns encryption between the nodes off, with the value `false`. The setting is
  /// a label because the previous release stores labels, so an upgrade can set it before any
  /// switch.
  public static final String ENCRYPT_LABEL = "skep.encrypt";

  public ClusterSpec {
    name = Fields.or(name, "default");
    labels = Fields.map(labels);
    orchestration = Fields.or(orchestration, new OrchestrationConfig(Optional.empty()));
    raft = Fields.or(raft, RaftConfig.DEFAULT);
    dispatcher = Fields.or(dispatcher, new DispatcherConfig(Optional.empty()));
    caConfig = Fields.or(caConfig, CaConfig.defaults());
    encryption = Fields.or(encryption, new EncryptionConfig(false));
    ingress = Fields.option(ingress);
    workerAccess = Fields.option(workerAccess);
    socketAccess = Fields.option(socketAccess);
    acme = Fields.option(acme);
    metricsAddress = Fields.option(metricsAddress).filter(address -> !address.isEmpty());
    webhook = Fields.option(webhook).filter(url -> !url.isEmpty());
    encryptPorts = Fields.option(encryptPorts);
  }

  public static ClusterSpec defaults() {
    return ClusterSpecBuilder.builder().build();
  }

  /// The same settings with defaults filled in, for people to read.
  public ClusterSpec withDefaults() {
    return withOrchestration(new OrchestrationConfig(Optional.of(orchestration.historyLimit())))
        .withDispatcher(new DispatcherConfig(Optional.of(dispatcher.heartbeat())))
        .withCaConfig(caConfig.withExpiry(caConfig.expiry()));
  }

  /// Returns an error message if [#ENCRYPT_LABEL] has an unknown value.
  public Optional<String> labelProblem() {
    return Optional.ofNullable(labels.get(ENCRYPT_LABEL))
        .filter(value -> !value.matches("true|false"))
        .map(_ -> "the label %s must be true or false".formatted(ENCRYPT_LABEL));
  }

  /// What these settings ask to be encrypted between the nodes; see [Cluster#tunnelUse].
  public TunnelUse wantedTunnelUse() {
    if (!"false".equals(labels.get(ENCRYPT_LABEL))) {
      return TunnelUse.ALL;
    }
    return encryptPorts.orElse(false) ? TunnelUse.PORTS : TunnelUse.NONE;
  }

  /// Access of workers to the swarm's API.
  public WorkerAccess workersMay() {
    return workerAccess.orElse(WorkerAccess.FULL);
  }

  /// Access of services that mount `/var/run/docker.sock` and do not say which they need.
  public SocketAccess servicesMay() {
    return socketAccess.orElse(SocketAccess.READ);
  }

  /// Settings of Docker's raft log. They are kept for its clients and have no effect: `info` says
  /// so.
  @Json
  public record RaftConfig(
      @Json.Property("SnapshotInterval") long snapshotInterval,
      @Json.Property("KeepOldSnapshots") Optional<Long> keepOldSnapshots,
      @Json.Property("LogEntriesForSlowFollowers") long logEntriesForSlowFollowers,
      @Json.Property("HeartbeatTick") int heartbeatTick,
      @Json.Property("ElectionTick") int electionTick) {
    static final RaftConfig DEFAULT = new RaftConfig(10_000, Optional.of(0L), 500, 1, 10);

    public RaftConfig {
      snapshotInterval = snapshotInterval == 0 ? 10_000 : snapshotInterval;
      keepOldSnapshots = Optional.of(Fields.option(keepOldSnapshots).orElse(0L));
      logEntriesForSlowFollowers =
          logEntriesForSlowFollowers == 0 ? 500 : logEntriesForSlowFollowers;
      heartbeatTick = heartbeatTick == 0 ? 1 : heartbeatTick;
      electionTick = electionTick == 0 ? 10 : electionTick;
    }

    private SortedMap<String, Long> numbers() {
      var numbers = new TreeMap<String, Long>();
      numbers.put("SnapshotInterval", snapshotInterval);
      numbers.put("KeepOldSnapshots", keepOldSnapshots.orElse(0L));
      numbers.put("LogEntriesForSlowFollowers", logEntriesForSlowFollowers);
      numbers.put("HeartbeatTick", (long) heartbeatTick);
      numbers.put("ElectionTick", (long) electionTick);
      return numbers;
    }

    /// Settings that differ from the defaults, as `SnapshotInterval=5000`.
    public List<String> changed() {
      var usual = DEFAULT.numbers();
      return numbers().entrySet().stream()
          .filter(given -> !given.getValue().equals(usual.get(given.getKey())))
          .map(Map.Entry::toString)
          .toList();
    }

    /// What no Raft group could work with.
    public Optional<String> problem() {
      return numbers().entrySet().stream()
          .filter(given -> given.getValue() < 0)
          .map(given ->
              "Raft.%s is %d: must not be negative".formatted(given.getKey(), given.getValue()))
          .findFirst()
          .or(() ->
              electionTick > heartbeatTick
                  ? Optional.empty()
                  : Optional.of(
                      "Raft.ElectionTick is %d: must be greater than HeartbeatTick, which is %d"
                          .formatted(electionTick, heartbeatTick)));
    }
  }

  /// Settings of the orchestrator.
  ///
  /// @param taskHistoryRetentionLimit finished tasks kept per slot; 0: none, negative: all, absent:
  ///   5
  @Json
  public record OrchestrationConfig(
      @Json.Property("TaskHistoryRetentionLimit") Optional<Long> taskHistoryRetentionLimit) {

    public OrchestrationConfig {
      taskHistoryRetentionLimit = Fields.option(taskHistoryRetentionLimit);
    }

    public static final long DEFAULT_HISTORY = 5;

    public long historyLimit() {
      return taskHistoryRetentionLimit.orElse(DEFAULT_HISTORY);
    }
  }

  /// Settings of the heartbeats between nodes and managers.
  ///
  /// @param heartbeatPeriod absent: 1 s; a node that misses five heartbeats is Down
  @Json
  public record DispatcherConfig(
      @Json.Property("HeartbeatPeriod") Optional<Duration> heartbeatPeriod) {

    public DispatcherConfig {
      heartbeatPeriod = Fields.option(heartbeatPeriod);
    }

    public static final Duration DEFAULT_HEARTBEAT = Duration.ofSeconds(1);

    public Duration heartbeat() {
      return heartbeatPeriod.orElse(DEFAULT_HEARTBEAT);
    }
  }

  /// Settings of the swarm's CA. The fields for a new root CA occur in requests only and are never
  /// stored.
  ///
  /// @param nodeCertExpiry absent: 90 days
  /// @param signingCaCert PEM of the new root certificate; empty: no change, or skep creates one
  /// @param signingCaKey PEM of the new root's key; a secret
  /// @param forceRotate a changed number rotates the root CA
  @Json
  public record CaConfig(
      @Json.Property("NodeCertExpiry") Optional<Duration> nodeCertExpiry,
      @Json.Property("SigningCACert") String signingCaCert,
      @Json.Property("SigningCAKey") String signingCaKey,
      @Json.Property("ForceRotate") long forceRotate) {
    public static final Duration DEFAULT_EXPIRY = Duration.ofDays(90);

    /// Docker's minimum: it leaves time to renew.
    public static final Duration MIN_EXPIRY = Duration.ofHours(1);

    public CaConfig {
      nodeCertExpiry = Fields.option(nodeCertExpiry);
      signingCaCert = Fields.text(signingCaCert);
      signingCaKey = Fields.text(signingCaKey);
    }

    public static CaConfig defaults() {
      return new CaConfig(Optional.empty(), "", "", 0);
    }

    public Duration expiry() {
      return nodeCertExpiry.orElse(DEFAULT_EXPIRY);
    }

    CaConfig withExpiry(Duration expiry) {
      return new CaConfig(Optional.of(expiry), signingCaCert, signingCaKey, forceRotate);
    }

    /// The settings as they are stored and shown.
    public CaConfig withoutSigningRoot() {
      return new CaConfig(nodeCertExpiry, "", "", forceRotate);
    }

    @Override
    public String toString() {
      return "CaConfig[nodeCertExpiry=%s, forceRotate=%d]".formatted(nodeCertExpiry, forceRotate);
    }
  }

  /// Encryption of the managers' data on disk.
  ///
  /// @param autoLockManagers whether a restarted manager needs the operator's unlock key
  @Json
  public record EncryptionConfig(@Json.Property("AutoLockManagers") boolean autoLockManagers) {}

  /// Times in which the ingress stops sending connections to a task before the task is stopped
  /// (skep's own).
  ///
  /// @param removalDeadline longest wait until all nodes confirm that they open no new connections
  ///   to the task; absent: 5 s
  /// @param drainGrace time from then to the stop signal, for open connections; absent: 500 ms
  /// @param trustedProxies see {@link TrustedProxies#forwardedFrom}
  /// @param proxyProtocolFrom see {@link TrustedProxies#proxyProtocolFrom}
  @Json
  public record IngressConfig(
      @Json.Property("RemovalDeadline") Optional<Duration> removalDeadline,
      @Json.Property("DrainGrace") Optional<Duration> drainGrace,
      @Json.Property("TrustedProxies") List<String> trustedProxies,
      @Json.Property("ProxyProtocolFrom") List<String> proxyProtocolFrom) {

    public static final Duration DEFAULT_DEADLINE = Duration.ofSeconds(5);
    public static final Duration DEFAULT_GRACE = Duration.ofMillis(500);

    /// Upper limit of both. With a longer wait, a rolling update would consider the task stuck.
    public static final Duration MAX = Duration.ofSeconds(30);

    public static final IngressConfig DEFAULTS =
        new IngressConfig(Optional.empty(), Optional.empty(), List.of(), List.of());

    public IngressConfig {
      removalDeadline = Fields.option(removalDeadline);
      drainGrace = Fields.option(drainGrace);
      trustedProxies = Fields.list(trustedProxies);
      proxyProtocolFrom = Fields.list(proxyProtocolFrom);
    }

    public TrustedProxies proxies() {
      return new TrustedProxies(trustedProxies, proxyProtocolFrom);
    }

    public Duration deadline() {
      return atMost(removalDeadline.orElse(DEFAULT_DEADLINE));
    }

    public Duration grace() {
      return atMost(drainGrace.orElse(DEFAULT_GRACE));
    }

    private static Duration atMost(Duration given) {
      return given.compareTo(MAX) > 0 ? MAX : given;
    }
  }

  /// The CA of public HTTPS hosts, which speaks ACME (skep's own).
  ///
  /// @param email that the CA gets with the account; empty: none
  /// @param url of its directory; empty: Let's Encrypt
  /// @param caPem trusted for connections to the CA, for a private one; empty: the usual ones
  /// @param externalAccount for a CA that requires an external account binding
  /// @param skipsHostCheck whether certificates are ordered without first checking that the name
  ///   leads to the swarm; for split DNS
  @Json
  public record AcmeConfig(
      @Json.Property("Email") String email,
      @Json.Property("URL") String url,
      @Json.Property("CA") String caPem,
      @Json.Property("ExternalAccount") Optional<ExternalAccount> externalAccount,
      @Json.Property("SkipHostCheck") boolean skipsHostCheck) {
    public static final String LETS_ENCRYPT = "https://acme-v02.api.letsencrypt.org/directory";

    public static final AcmeConfig DEFAULTS = new AcmeConfig("", "", "", Optional.empty(), false);

    public AcmeConfig {
      email = Fields.text(email);
      url = Fields.text(url);
      caPem = Fields.text(caPem);
      externalAccount =
          Fields.option(externalAccount)
              .filter(given -> !given.keyId().isEmpty() || !given.hmacKey().isEmpty());
    }

    public AcmeConfig withExternalAccount(Optional<ExternalAccount> account) {
      return new AcmeConfig(email, url, caPem, account, skipsHostCheck);
    }

    public String directory() {
      return url.isEmpty() ? LETS_ENCRYPT : url;
    }
  }

  /// Credentials of an external account binding (RFC 8555, 7.3.4).
  ///
  /// @param hmacKey base64url; in requests only, and stored as an {@link AcmeBinding}
  @Json
  public record ExternalAccount(
      @Json.Property("KeyID") String keyId, @Json.Property("HMACKey") String hmacKey) {
    public ExternalAccount {
      keyId = Fields.text(keyId);
      hmacKey = Fields.text(hmacKey);
    }

    @Override
    public String toString() {
      return "ExternalAccount[" + keyId + "]";
    }
  }

  /// Access of workers to the swarm's API. A command on a worker's host asks managers with the
  /// worker's certificate. Each value includes those before it.
  public enum WorkerAccess {
    /// Only the state of the managers, and the worker's own node.
    NONE,
    /// Nodes, services, tasks, events and logs; no tokens, keys or backups.
    READ,
    /// The same as an operator on a manager.
    FULL;

    public boolean includes(WorkerAccess other) {
      return compareTo(other) >= 0;
    }

    /// The name in JSON and on the command line.
    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
