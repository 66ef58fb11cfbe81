package skep.compose;

import java.util.List;

/// Selects a project as the flags of `docker compose` do. Empty values mean Compose's defaults.
///
/// @param source without Compose files: those of `COMPOSE_FILE`, or the nearest default file and
///   its override
/// @param name of the project
/// @param directory that relative paths start from
/// @param envFiles read instead of `.env`
/// @param services the only ones wanted, with those that they depend on
public record ProjectOptions(
    ComposeProject.Source source,
    String name,
    String directory,
    List<String> envFiles,
    List<String> services) {

  public ProjectOptions {
    envFiles = List.copyOf(envFiles);
    services = List.copyOf(services);
  }

  public static ProjectOptions of(ComposeProject.Source source) {
    return new ProjectOptions(source, "", "", List.of(), List.of());
  }
}
