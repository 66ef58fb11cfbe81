package skep.compose;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Selects a project as the flags of `docker compose` do. Empty values mean Compose's defaults.
///
/// @param source without Compose files: those of `COMPOSE_FILE`, or the nearest default file and
///   its override
/// @param name of the project
/// @param directory that relative paths start from
/// @param envFiles read instead of `.env`
/// @param services the only ones wanted, with those that they depend on
/// @param stored asked only if the files use variables, and never for `stack deploy`
@RecordBuilder
public record ProjectOptions(
    ComposeProject.Source source,
    String name,
    String directory,
    List<String> envFiles,
    List<String> services,
    StoredVariables stored)
    implements ProjectOptionsBuilder.With {

  /// The variables that a swarm keeps for projects.
  @FunctionalInterface
  public interface StoredVariables {
    StoredVariables NONE = _ -> new TreeMap<>();

    SortedMap<String, String> of(String project);

    default KeptValues kept(String project) {
      return KeptValues.NONE;
    }

    /// Whether the swarm has a secret or config of this name that belongs to the project. Such an
    /// object is used in place of a missing file.
    ///
    /// @param kind `secrets` or `configs`
    default boolean hasFile(String project, String kind, String name) {
      return false;
    }
  }

  public ProjectOptions {
    envFiles = List.copyOf(envFiles);
    services = List.copyOf(services);
  }

  public static ProjectOptions of(ComposeProject.Source source) {
    return new ProjectOptions(source, "", "", List.of(), List.of(), StoredVariables.NONE);
  }
}
