package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// The variables that the swarm keeps for a project of `skep up`. They outlive its services.
///
/// @param id the name of the stack
/// @param values secrets, by name
/// @param authors by name, the deployers who have set values; administrators have set the others
@Json
public record ProjectVariables(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Values") SortedMap<String, String> values,
    @Json.Property("Authors") SortedMap<String, String> authors)
    implements ClusterObject {
  public static final ObjectKind<ProjectVariables> KIND =
      new ObjectKind<>(
          "ProjectVariables", "PROJECT_VARIABLES", ProjectVariables.class, Access.NONE);

  /// Matches a name as in `.env`. A container accepts names that `${...}` does not, such as
  /// `node.name`. A path and a colon may precede the name; see [#isScoped].
  private static final Pattern NAME =
      Pattern.compile("(?:[^=\\p{Cntrl}]{1,255}:)?[\\p{L}\\p{N}_.\\-\\[\\]]{1,255}");

  public ProjectVariables {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    values = Fields.map(values);
    authors = Fields.map(authors);
  }

  public ProjectVariables withAuthors(SortedMap<String, String> others) {
    return new ProjectVariables(id, version, updatedAt, values, others);
  }

  /// Those of a project that has none.
  public static ProjectVariables none(String stack) {
    return new ProjectVariables(
        stack, Version.NONE, Instant.EPOCH, new TreeMap<>(), new TreeMap<>());
  }

  public static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  /// Whether the variable replaces a line of an `env_file` other than `.env`, as
  /// `config/db.env:PASSWORD` does.
  public static boolean isScoped(String name) {
    return name.contains(":");
  }

  /// Whether the variable steers Compose itself. The swarm stores no such variable.
  public static boolean isSetting(String name) {
    return name.startsWith("COMPOSE_");
  }

  @Override
  public ObjectKind<ProjectVariables> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public String stack() {
    return id;
  }

  @Override
  public ProjectVariables redacted() {
    var names = new TreeMap<>(values);
    names.replaceAll((_, _) -> "");
    return new ProjectVariables(id, version, updatedAt, names, authors);
  }

  @Override
  public ProjectVariables withVersion(Version version) {
    return new ProjectVariables(id, version, updatedAt, values, authors);
  }

  @Override
  public String toString() {
    return "ProjectVariables[" + id + "]";
  }
}
