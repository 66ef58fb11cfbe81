package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.NodeDescription.TlsInfo;

/// The swarm itself; there is exactly one object of this kind.
///
/// @param storedTunnelUse skep's field, see [#tunnelUse]; absent in swarms of earlier versions
@Json
@RecordBuilder
public record Cluster(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Spec") ClusterSpec spec,
    @Json.Property("TLSInfo") Optional<TlsInfo> tlsInfo,
    @Json.Property("RootRotationInProgress") boolean rootRotationInProgress,
    @Json.Property("JoinTokens") Optional<JoinTokens> joinTokens,
    @Json.Property("DefaultAddrPool") List<String> addressPool,
    @Json.Property("SubnetSize") int subnetSize,
    @Json.Property("DataPathPort") int dataPathPort,
    @Json.Property("SkepTunnelUse") Optional<TunnelUse> storedTunnelUse)
    implements ClusterObject, ClusterBuilder.With {
  public static final ObjectKind<Cluster> KIND =
      new ObjectKind<>("Cluster", "CLUSTER", Cluster.class, Access.NONE);

  private static final int DEFAULT_PORT = 4789;

  /// What a stored swarm without a pool has. New swarms get {@link AddressPool#DEFAULT}.
  private static final List<String> DEFAULT_POOL = List.of("10.0.0.0/8");

  public Cluster {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    createdAt = Fields.or(createdAt, Instant.EPOCH);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    spec = Fields.or(spec, ClusterSpec.defaults());
    tlsInfo = Fields.option(tlsInfo);
    joinTokens = Fields.option(joinTokens);
    addressPool = Fields.list(addressPool).isEmpty() ? DEFAULT_POOL : Fields.list(addressPool);
    subnetSize = subnetSize == 0 ? 24 : subnetSize;
    dataPathPort = dataPathPort == 0 ? DEFAULT_PORT : dataPathPort;
    storedTunnelUse = Fields.option(storedTunnelUse);
  }

  /// What is encrypted between the nodes now. It is less than [ClusterSpec#wantedTunnelUse] until
  /// the nodes have tested the tunnel.
  public TunnelUse tunnelUse() {
    return storedTunnelUse
        .or(() -> spec.encryptPorts().map(isOn -> isOn ? TunnelUse.PORTS : TunnelUse.IDLE))
        .orElse(TunnelUse.NONE);
  }

  public Cluster withTunnelUse(TunnelUse use) {
    return use == tunnelUse() ? this : withStoredTunnelUse(Optional.of(use));
  }

  @Override
  public Feature feature() {
    return storedTunnelUse.isPresent() ? Feature.TUNNEL : Feature.NONE;
  }

  public Cluster withPool(AddressPool pool) {
    return withAddressPool(pool.ranges()).withSubnetSize(pool.subnetSize());
  }

  /// The swarm while its root CA is being replaced by `next`.
  public Cluster rotatingTo(TlsInfo next) {
    return withTlsInfo(Optional.of(next)).withRootRotationInProgress(true);
  }

  /// The swarm once its root CA has been replaced.
  public Cluster rotated(JoinTokens joinTokens) {
    return withJoinTokens(Optional.of(joinTokens)).withRootRotationInProgress(false);
  }

  @Override
  public Cluster withVersion(Version version) {
    return ClusterBuilder.With.super.withVersion(version);
  }

  @Override
  public ObjectKind<Cluster> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return spec.name();
  }

  /// Without join tokens.
  @Override
  public Cluster redacted() {
    return withJoinTokens(Optional.empty());
  }

  /// Tokens that let new nodes join; secrets.
  @Json
  public record JoinTokens(
      @Json.Property("Worker") String worker, @Json.Property("Manager") String manager) {

    public JoinTokens {
      worker = Fields.text(worker);
      manager = Fields.text(manager);
    }

    @Override
    public String toString() {
      return "JoinTokens[***]";
    }
  }
}
