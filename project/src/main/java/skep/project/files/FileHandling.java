package skep.project.files;

import java.util.Optional;
import skep.model.StackOrigin.InPlaceSite;

/// What becomes of the paths that a project mounts.
///
/// @param site present if they are bound in place, and not copied
/// @param job the service that only runs as a one-off job in this run
/// @param isMove whether the copies replace directories that were the data, so that they need every
///   file
public record FileHandling(Optional<InPlaceSite> site, Optional<String> job, boolean isMove) {
  static final FileHandling COPY = new FileHandling(Optional.empty(), Optional.empty(), false);
}
