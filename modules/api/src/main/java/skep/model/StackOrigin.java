package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// Where `skep up` last deployed a stack from. It is no part of a service, so it replaces no task
/// and outlasts `down` and rollbacks.
///
/// @param id the stack's name
/// @param source of the last deployment that changed a service
/// @param inPlace present if the project's directory is bound on a node, and not copied
/// @param hostData in a deployment, absent keeps what is stored
@Json
public record StackOrigin(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Location") OriginLocation location,
    @Json.Property("Selection") FileSelection selection,
    @Json.Property("Source") Optional<RevisionSource> source,
    @Json.Property("InPlace") Optional<InPlaceSite> inPlace,
    @Json.Property("HostData") Optional<WrittenPaths> hostData)
    implements ClusterObject {
  public static final ObjectKind<StackOrigin> KIND =
      new ObjectKind<>("StackOrigin", "STACK_ORIGIN", StackOrigin.class, Access.HIDDEN);

  public StackOrigin {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    location = Fields.need(location, "Location");
    selection = Fields.need(selection, "Selection");
    source = Fields.option(source);
    inPlace = Fields.option(inPlace);
    hostData = Fields.option(hostData);
  }

  /// What a stack writes outside its own volumes. No copy of the project may write there, also
  /// while the stack is down.
  ///
  /// @param project the project's name without `-p`, which its copies share
  /// @param directories absolute paths on the hosts
  /// @param devices what volumes' drivers mount, such as NFS exports
  @Json
  public record WrittenPaths(
      @Json.Property("Project") String project,
      @Json.Property("Directories") List<String> directories,
      @Json.Property("Devices") List<String> devices) {
    public WrittenPaths {
      project = Fields.text(project);
      directories = Fields.list(directories);
      devices = Fields.list(devices);
    }

    public boolean isEmpty() {
      return directories.isEmpty() && devices.isEmpty();
    }
  }

  /// Where a project runs in place.
  ///
  /// @param node its name when it was chosen, for people
  /// @param directory absolute, and without links
  @Json
  public record InPlaceSite(
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Node") String node,
      @Json.Property("Directory") String directory) {
    public InPlaceSite {
      nodeId = Fields.need(nodeId, "NodeID");
      node = Fields.text(node);
      directory = Fields.need(directory, "Directory");
    }

    /// The placement constraint of the project's services.
    public String constraint() {
      return "node.id==" + nodeId;
    }

    /// For people: `/srv/shop on n1`.
    public String text() {
      return directory + " on " + node;
    }
  }

  /// A project's directory.
  ///
  /// @param repository its remote as `host/path`, or `file:PATH`; empty: none
  /// @param rootCommit the repository's first; empty: not known
  /// @param machine host name; only outside git
  /// @param path within the repository, and empty for its top; outside git absolute
  @Json
  public record OriginLocation(
      @Json.Property("Repository") String repository,
      @Json.Property("RootCommit") String rootCommit,
      @Json.Property("Machine") String machine,
      @Json.Property("Path") String path) {
    public OriginLocation {
      repository = Fields.text(repository);
      rootCommit = Fields.text(rootCommit);
      machine = Fields.text(machine);
      path = Fields.text(path);
    }

    public boolean isInGit() {
      return !repository.isEmpty() || !rootCommit.isEmpty();
    }
  }

  /// What was read there. Paths are relative to the project's directory.
  @Json
  public record FileSelection(
      @Json.Property("Files") List<String> files,
      @Json.Property("EnvFiles") List<String> envFiles,
      @Json.Property("Profiles") List<String> profiles) {
    public FileSelection {
      files = Fields.list(files);
      envFiles = Fields.list(envFiles);
      profiles = Fields.list(profiles);
    }
  }

  @Override
  public ObjectKind<StackOrigin> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public StackOrigin withVersion(Version version) {
    return new StackOrigin(id, version, updatedAt, location, selection, source, inPlace, hostData);
  }

  public StackOrigin withInPlace(Optional<InPlaceSite> site) {
    return new StackOrigin(id, version, updatedAt, location, selection, source, site, hostData);
  }

  public StackOrigin withHostData(Optional<WrittenPaths> data) {
    return new StackOrigin(id, version, updatedAt, location, selection, source, inPlace, data);
  }
}
