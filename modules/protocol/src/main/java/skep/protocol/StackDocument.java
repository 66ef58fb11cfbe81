package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import skep.model.Fields;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.StoredFile.FileSpec;
import skep.protocol.NetworkRequests.CreateNetwork;

/// Body of `POST /skep/stacks/{name}`: all objects that a stack is to have, by name. The leader
/// compares them with those that it has and changes all services at once, or none. Services name
/// their networks, secrets and configs by name.
///
/// @param images references `name@digest` of pushed images, whose names move in the same write
@Json
public record StackDocument(
    @Json.Property("networks") SortedMap<String, CreateNetwork> networks,
    @Json.Property("secrets") SortedMap<String, FileSpec> secrets,
    @Json.Property("configs") SortedMap<String, FileSpec> configs,
    @Json.Property("services") SortedMap<String, ServiceSpec> services,
    @Json.Property("project") Optional<ProjectChange> project,
    @Json.Property("origin") Optional<StackOrigin> origin,
    @Json.Property("images") List<String> images) {

  public StackDocument {
    networks = map(networks);
    secrets = map(secrets);
    configs = map(configs);
    services = map(services);
    project = Fields.option(project);
    origin = Fields.option(origin);
    images = Fields.list(images);
  }

  private static <T> SortedMap<String, T> map(@Nullable SortedMap<String, T> given) {
    return given == null ? new TreeMap<>() : given;
  }

  /// Response to a deployment, or to its dry run.
  ///
  /// @param changes in the order in which they were made
  /// @param unchanged number of objects that stay as they are
  /// @param warnings for people: what the document asks for and the stack does not have
  /// @param deployment id of the [skep.model.Deployment] whose verdict is the outcome
  /// @param isSettled whether the leader has found nothing to wait for
  /// @param ignoresClusters whether the leader has applied the query parameter "ignoreClusters"
  @Json
  public record StackChanges(
      @Json.Property("Changes") List<StackChange> changes,
      @Json.Property("Unchanged") int unchanged,
      @Json.Property("Warnings") List<String> warnings,
      @Json.Property("Deployment") Optional<String> deployment,
      @Json.Property("Settled") boolean isSettled,
      @Json.Property("IgnoresClusters") boolean ignoresClusters) {

    public StackChanges {
      changes = Fields.list(changes);
      warnings = Fields.list(warnings);
      deployment = Fields.option(deployment);
    }

    public StackChanges withChanges(List<StackChange> others) {
      return new StackChanges(others, unchanged, warnings, deployment, isSettled, ignoresClusters);
    }

    public StackChanges withDeployment(String id) {
      return new StackChanges(
          changes, unchanged, warnings, Optional.of(id), false, ignoresClusters);
    }

    public StackChanges settled() {
      return new StackChanges(
          changes, unchanged, warnings, Optional.empty(), true, ignoresClusters);
    }

    public StackChanges ignoringClusters() {
      return new StackChanges(changes, unchanged, warnings, deployment, isSettled, true);
    }

    /// Returns changes that belong to no deployment yet.
    public static StackChanges of(List<StackChange> changes, int unchanged, List<String> warnings) {
      return new StackChanges(changes, unchanged, warnings, Optional.empty(), false, false);
    }
  }

  /// One object of a stack that changes.
  ///
  /// @param action one of the constants here
  /// @param kind network, secret, config or service
  /// @param details the fields that change, or why the object is kept, for people
  @Json
  public record StackChange(
      @Json.Property("Action") String action,
      @Json.Property("Kind") String kind,
      @Json.Property("ID") String id,
      @Json.Property("Name") String name,
      @Json.Property("Details") List<String> details) {

    public static final String CREATE = "create";
    public static final String UPDATE = "update";
    public static final String REMOVE = "remove";

    /// The object stays although the document omits it, or has other data for it.
    public static final String KEEP = "keep";

    /// Why a secret or config keeps its data, if the document has data that a command has replaced.
    public static final String FILE_IS_STALE = "a command has replaced the data of its file";

    /// The same if the document has neither that data nor the data that the command has set.
    public static final String FILE_IS_EDITED = "set by command, but its file has changed too";

    public StackChange {
      details = Fields.list(details);
    }

    /// Whether a secret or config keeps the swarm's data in place of the document's.
    public boolean keepsData() {
      return details.contains(FILE_IS_STALE) || details.contains(FILE_IS_EDITED);
    }
  }
}
