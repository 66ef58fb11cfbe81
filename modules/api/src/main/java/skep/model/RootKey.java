package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.Cluster.JoinTokens;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.NodeDescription.TlsInfo;

/// Keys of the swarm, in the managers' log so that any leader has them: the root CA's certificate
/// and private key, the next root during a rotation, removed nodes, and the unlock key. The API
/// never returns this object.
///
/// @param rotation present while the root CA is being replaced
/// @param removedNodes ids of removed nodes, each with the time when its last certificate expires
/// @param certificatesUntil when the last certificate with an earlier, longer lifetime expires; the
///   Unix epoch if there is none
/// @param unlockKey needed by a restarted manager; empty when autolock is off
@Json
@RecordBuilder
public record RootKey(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("CertificatePem") String certificatePem,
    @Json.Property("KeyPem") String keyPem,
    @Json.Property("Rotation") Optional<RootRotation> rotation,
    @Json.Property("RemovedNodes") SortedMap<String, Instant> removedNodes,
    @Json.Property("CertificatesUntil") Instant certificatesUntil,
    @Json.Property("UnlockKey") String unlockKey)
    implements ClusterObject, RootKeyBuilder.With {
  public static final ObjectKind<RootKey> KIND =
      new ObjectKind<>("RootKey", "ROOT_KEY", RootKey.class, Access.HIDDEN);

  public RootKey {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    certificatePem = Fields.text(certificatePem);
    keyPem = Fields.text(keyPem);
    rotation = Fields.option(rotation);
    removedNodes = Fields.map(removedNodes);
    certificatesUntil = Fields.or(certificatesUntil, Instant.EPOCH);
    unlockKey = Fields.text(unlockKey);
  }

  /// The keys of a new swarm.
  public static RootKey first(Instant now, String certificatePem, String keyPem, String unlockKey) {
    return RootKeyBuilder.builder()
        .id("root")
        .updatedAt(now)
        .certificatePem(certificatePem)
        .keyPem(keyPem)
        .unlockKey(unlockKey)
        .build();
  }

  /// PEM of the certificates that nodes trust now: the root, and during a rotation the next root
  /// too.
  public String rootsPem() {
    return certificatePem + rotation.map(RootRotation::certificatePem).orElse("");
  }

  /// The keys after the rotation: the next root has become the root.
  public RootKey rotated() {
    var next = rotation.orElseThrow();
    return withCertificatePem(next.certificatePem())
        .withKeyPem(next.keyPem())
        .withRotation(Optional.empty());
  }

  /// Lists a node as removed until its last possible certificate expires.
  public RootKey shuttingOut(String nodeId, Optional<Cluster> cluster, Instant now) {
    var end =
        now.plus(
            cluster
                .map(swarm -> swarm.spec().caConfig().expiry())
                .orElse(ClusterSpec.CaConfig.DEFAULT_EXPIRY));
    var removed = new TreeMap<>(removedNodes);
    removed.values().removeIf(until -> until.isBefore(now));
    removed.put(nodeId, end.isAfter(certificatesUntil) ? end : certificatesUntil);
    return withRemovedNodes(removed).withUpdatedAt(now);
  }

  @Override
  public RootKey withVersion(Version version) {
    return RootKeyBuilder.With.super.withVersion(version);
  }

  @Override
  public ObjectKind<RootKey> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  /// The certificate alone.
  @Override
  public RootKey redacted() {
    return first(updatedAt, certificatePem, "", "");
  }

  @Override
  public String toString() {
    return "RootKey[id=" + id + ", keyPem=***]";
  }

  /// A rotation of the root CA. It lasts until every node has a certificate of the next root. All
  /// random parts are created at its start, so any leader can complete it.
  ///
  /// @param certificatePem the next root certificate
  /// @param keyPem private key of the next root; a secret
  /// @param crossSignedPem the next root's key, certified by the old root, for nodes that do not
  ///   know the next root yet
  /// @param tlsInfo of the next root
  /// @param joinTokens new tokens that pin the next root
  @Json
  public record RootRotation(
      @Json.Property("CertificatePem") String certificatePem,
      @Json.Property("KeyPem") String keyPem,
      @Json.Property("CrossSignedPem") String crossSignedPem,
      @Json.Property("TLSInfo") TlsInfo tlsInfo,
      @Json.Property("JoinTokens") JoinTokens joinTokens) {

    public RootRotation {
      certificatePem = Fields.need(certificatePem, "CertificatePem");
      keyPem = Fields.need(keyPem, "KeyPem");
      crossSignedPem = Fields.need(crossSignedPem, "CrossSignedPem");
      tlsInfo = Fields.need(tlsInfo, "TLSInfo");
      joinTokens = Fields.need(joinTokens, "JoinTokens");
    }

    @Override
    public String toString() {
      return "RootRotation[***]";
    }
  }
}
