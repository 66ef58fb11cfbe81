package skep.tui.resources;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// The stacks whose Compose projects are at hand on this machine.
///
/// @param current the deployed stack of the working directory
/// @param upFlags by stack, those with which `skep up` deploys it again
/// @param inDirectory the project of the working directory, deployed or not
public record LocalProjects(
    Optional<String> current,
    SortedMap<String, List<String>> upFlags,
    Optional<String> inDirectory) {
  public static final LocalProjects NONE = new LocalProjects(Optional.empty(), new TreeMap<>());

  public LocalProjects(Optional<String> current, SortedMap<String, List<String>> upFlags) {
    this(current, upFlags, current);
  }
}
