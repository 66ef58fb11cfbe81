package skep.model;

import io.avaje.jsonb.Json;
import java.util.Optional;
import skep.model.ClusterObject.Version;

/// Keeps a service's new template from running until its dependencies are ready. A deployment sets
/// it, and the leader removes it.
///
/// One revision names the versions of all dependencies. A list of them would say the same, and
/// could not be stored until all managers are upgraded.
///
/// @param serving the spec that runs meanwhile; empty if none does
/// @param released the last `SpecVersion` that may run
/// @param since the hold waits for the versions that its dependencies had at this revision
/// @param stackRevision the stack's revision before the hold, to which a rollback returns; 0: none
/// @param awaited empty until the leader has checked the dependencies
@Json
public record DeployHold(
    @Json.Property("Serving") Optional<ServiceSpec> serving,
    @Json.Property("Released") Version released,
    @Json.Property("Since") Version since,
    @Json.Property("StackRevision") long stackRevision,
    @Json.Property("Awaited") Optional<Awaited> awaited) {

  public DeployHold {
    serving = Fields.option(serving);
    released = Fields.or(released, Version.NONE);
    since = Fields.or(since, Version.NONE);
    awaited = Fields.option(awaited);
  }

  /// A dependency that is not ready.
  ///
  /// @param service its name
  /// @param message for people: `waits for shop_db to be healthy`
  /// @param hasFailed whether it will not become ready until somebody acts
  @Json
  public record Awaited(
      @Json.Property("Service") String service,
      @Json.Property("Message") String message,
      @Json.Property("Failed") boolean hasFailed) {

    public Awaited {
      service = Fields.text(service);
      message = Fields.text(message);
    }
  }

  /// Whether `task` belongs to the version that keeps serving.
  public boolean allows(Task task) {
    return serving.isPresent() && task.specVersion().index() <= released.index();
  }

  /// Whether a dependency with this `SpecVersion` still has the version that the hold waits for.
  public boolean awaits(Version dependency) {
    return dependency.index() <= since.index();
  }

  public boolean hasFailed() {
    return awaited.filter(Awaited::hasFailed).isPresent();
  }

  /// For people.
  public String message() {
    return awaited.map(Awaited::message).orElse("waits for its dependencies");
  }

  public DeployHold withAwaited(Optional<Awaited> changed) {
    return new DeployHold(serving, released, since, stackRevision, changed);
  }

  /// The hold after another deployment.
  public DeployHold renewed(Version deployment) {
    return new DeployHold(serving, released, deployment, stackRevision, Optional.empty());
  }

  DeployHold redacted() {
    return new DeployHold(
        serving.map(ServiceSpec::redacted), released, since, stackRevision, awaited);
  }
}
