package skep.project.files;

import java.util.Optional;
import skep.model.StackOrigin.InPlaceSite;

/// What becomes of the paths that a project mounts.
///
/// @param site present if they are bound in place, and not copied
/// @param job the service that only runs as a one-off job in this run
/// @param isMove whether the copies replace directories that were the data, so that they need every
///   file
/// @param isNewSite whether the project did not run in place at `site` so far
/// @param usesDirectory whether the user says that the data has been brought to `site`
public record FileHandling(
    Optional<InPlaceSite> site,
    Optional<String> job,
    boolean isMove,
    boolean isNewSite,
    boolean usesDirectory) {
  static final FileHandling COPY =
      new FileHandling(Optional.empty(), Optional.empty(), false, false, false);
}
