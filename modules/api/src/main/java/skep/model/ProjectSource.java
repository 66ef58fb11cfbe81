package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Comparator;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// The Compose files and variables that services were deployed from. It never changes, and is kept
/// while a service or a revision names it in [ComposeLabels#SOURCE].
///
/// @param data a secret that only clients read: `skep.compose.ProjectInputs`, compressed, in base64
/// @param author the deployer who has stored it; empty: an administrator
@Json
public record ProjectSource(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Stack") String stack,
    @Json.Property("Data") String data,
    @Json.Property("Author") String author)
    implements ClusterObject {
  public static final ObjectKind<ProjectSource> KIND =
      new ObjectKind<>("ProjectSource", "PROJECT_SOURCE", ProjectSource.class, Access.HIDDEN);

  /// Limit of `data`.
  public static final int DATA_MAX = 512 << 10;

  public static final Comparator<ProjectSource> NEWEST_FIRST =
      Comparator.comparing(ProjectSource::updatedAt).reversed();

  public ProjectSource {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    stack = Fields.need(stack, "Stack");
    data = Fields.text(data);
    author = Fields.text(author);
  }

  public ProjectSource withAuthor(String other) {
    return new ProjectSource(id, version, updatedAt, stack, data, other);
  }

  @Override
  public ObjectKind<ProjectSource> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return stack;
  }

  @Override
  public ProjectSource redacted() {
    return new ProjectSource(id, version, updatedAt, stack, "", author);
  }

  @Override
  public ProjectSource withVersion(Version version) {
    return new ProjectSource(id, version, updatedAt, stack, data, author);
  }

  @Override
  public String toString() {
    return "ProjectSource[" + id + "]";
  }
}
