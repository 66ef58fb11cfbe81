package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// A spec that a service has or had, kept for rollbacks.
///
/// @param createdAt when the service got the spec
/// @param number counts the service's revisions from 1
/// @param stackNumber counts the changes of its stack from 1; services that changed together share
///   it
/// @param spec without registry credentials and the counter of restarts
/// @param bytes size of the spec as JSON
/// @param source absent for changes of services that `skep up` has not deployed, except rollbacks
/// @param untrusted present until the version has succeeded
/// @param bad present if skep has blamed this version for failures, or it has inherited such blame
/// @param blame the details of `bad` for a version of a stack that had succeeded. Without them, the
///   mark holds for the version's own release, and for later ones until the version is trusted
@Json
@RecordBuilder
public record ServiceRevision(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("ServiceID") String serviceId,
    @Json.Property("Number") long number,
    @Json.Property("StackNumber") long stackNumber,
    @Json.Property("Spec") ServiceSpec spec,
    @Json.Property("Bytes") int bytes,
    @Json.Property("Source") Optional<RevisionSource> source,
    @Json.Property("Untrusted") Optional<Boolean> untrusted,
    @Json.Property("Bad") Optional<Boolean> bad,
    @Json.Property("Blame") Optional<Blame> blame)
    implements ClusterObject, ServiceRevisionBuilder.With {
  public static final ObjectKind<ServiceRevision> KIND =
      new ObjectKind<>("ServiceRevision", "SERVICE_REVISION", ServiceRevision.class, Access.HIDDEN);

  public ServiceRevision {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    createdAt = Fields.or(createdAt, Instant.EPOCH);
    serviceId = Fields.need(serviceId, "ServiceID");
    spec = Fields.need(spec, "Spec");
    source = Fields.option(source);
    untrusted = Fields.option(untrusted);
    bad = Fields.option(bad);
    blame = Fields.option(blame);
  }

  /// Why the releases with a version are no targets of a rollback.
  ///
  /// @param release the last release of the stack that has shown the failure. Later ones only
  ///   inherit the blame
  /// @param failedAfter how long the version had run before the failure
  /// @param goodFrom the first release that has outlasted the failure; 0 if none has
  @Json
  public record Blame(
      @Json.Property("Release") long release,
      @Json.Property("FailedAfter") Duration failedAfter,
      @Json.Property("GoodFrom") long goodFrom) {}

  public ServiceRevision blamed(Blame why) {
    return asBad().withBlame(Optional.of(why));
  }

  /// Whether the mark holds for this release of the stack, which has this version.
  public boolean isBlamedIn(long release) {
    return blame
        .map(it -> it.goodFrom() == 0 || release < it.goodFrom())
        .orElse(isBad() && (!isTrusted() || release == stackNumber));
  }

  /// Whether the mark holds for all releases from now on.
  public boolean isBlamed() {
    return isBlamedIn(Long.MAX_VALUE);
  }

  public boolean isGood() {
    return isTrusted() && !isBlamed();
  }

  @Override
  public Feature feature() {
    return blame.isPresent() ? Feature.BLAME : Feature.NONE;
  }

  public boolean isBad() {
    return bad.isPresent();
  }

  public ServiceRevision asBad() {
    return withBad(Optional.of(true));
  }

  public boolean isTrusted() {
    return untrusted.isEmpty();
  }

  public ServiceRevision withTrust(boolean isTrusted) {
    var mark = isTrusted ? Optional.<Boolean>empty() : Optional.of(true);
    return withUntrusted(mark);
  }

  /// Returns this revision with another spec, and with the size of that spec.
  @Override
  public ServiceRevision withSpec(ServiceSpec other) {
    var next = of(serviceId, number, stackNumber, createdAt, other).withSource(source);
    return next.withBad(bad).withBlame(blame).withUntrusted(untrusted);
  }

  public static ServiceRevision of(
      String serviceId, long number, long stackNumber, Instant createdAt, ServiceSpec spec) {
    return ServiceRevisionBuilder.builder()
        .id(id(serviceId, number))
        .createdAt(createdAt)
        .serviceId(serviceId)
        .number(number)
        .stackNumber(stackNumber)
        .spec(spec)
        .bytes(ModelJson.bytes(spec).length)
        .build();
  }

  /// Ids sort by service, then by number.
  public static String id(String serviceId, long number) {
    var digits = Long.toString(number);
    return serviceId + "." + "0".repeat(19 - digits.length()) + digits;
  }

  @Override
  public Instant updatedAt() {
    return createdAt;
  }

  @Override
  public ObjectKind<ServiceRevision> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return spec.name();
  }

  @Override
  public ServiceRevision withVersion(Version version) {
    return ServiceRevisionBuilder.With.super.withVersion(version);
  }
}
