package skep.project.restore;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.compose.GivenValue;
import skep.model.ProjectSource;
import skep.model.StoredFile.FileSpec;
import skep.project.env.SourceCodec;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.protocol.model.ProjectSecrets;

/// Collects a project's variables, secrets and configs from snapshots and from the stored sources
/// of its releases. For each name, the value that was added first wins.
final class SavedValues {
  final SortedMap<String, FileSpec> secrets = new TreeMap<>();
  final SortedMap<String, FileSpec> configs = new TreeMap<>();
  final SortedMap<String, SavedVariable> variables = new TreeMap<>();

  /// The names of kept volumes, from the snapshot that was added last.
  SortedMap<String, String> keptAs = new TreeMap<>();

  /// The snapshot that was added first.
  Optional<BackupSnapshot> snapshot = Optional.empty();

  private final String stack;

  /// @param author the deployer who set the variable, or empty for an administrator
  /// @param isStored true if the swarm stored the variable, false if the deploying machine provided
  ///   it
  record SavedVariable(GivenValue given, String author, boolean isStored) {}

  SavedValues(String stack) {
    this.stack = stack;
  }

  void add(BackupSnapshot stored, ProjectSecrets values) {
    snapshot = snapshot.or(() -> Optional.of(stored));
    values.secrets().forEach(file -> secrets.putIfAbsent(file.name(), file));
    values.configs().forEach(file -> configs.putIfAbsent(file.name(), file));
    for (var each : values.variables().entrySet()) {
      var author = values.authors().getOrDefault(each.getKey(), "");
      variables.putIfAbsent(
          each.getKey(), new SavedVariable(new GivenValue(each.getValue(), ""), author, true));
    }
    add(values.sources());
    keptAs = values.keptAs();
  }

  void add(List<ProjectSource> sources) {
    for (var source : sources.stream().sorted(ProjectSource.NEWEST_FIRST).toList()) {
      var given = SourceCodec.decode(source.data()).map(inputs -> inputs.given(stack));
      for (var it : given.orElseGet(TreeMap::new).entrySet()) {
        variables.putIfAbsent(
            it.getKey(), new SavedVariable(it.getValue(), source.author(), false));
      }
    }
  }
}
