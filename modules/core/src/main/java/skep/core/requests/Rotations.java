package skep.core.requests;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.model.DataRotation;
import skep.model.DataRotation.RotationStage;
import skep.model.Feature;
import skep.model.Service;
import skep.model.ServiceRules;
import skep.model.StoredFile;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileSpec;
import skep.protocol.StackDocument.StackChange;
import skep.text.Hashes;

/// Keeps the [DataRotation] of a secret or config. With it, a deployment can tell a file that a
/// command has overtaken from one that somebody has edited since.
final class Rotations {
  private static final int HASHES_MAX = 10;

  private Rotations() {}

  /// Returns the rotation that `file` has after a command has given it `spec`. Only the projects of
  /// `skep up` have one.
  static Optional<DataRotation> afterCommand(ClusterState state, StoredFile file, FileSpec spec) {
    if (spec.data().equals(file.spec().data())
        || !state.managersWithout(Feature.ROTATIONS).isEmpty()
        || !isOfProject(state, file)) {
      return file.rotation();
    }
    var newest = isAhead(file) ? Stream.<String>empty() : Stream.of(hash(file, file.spec()));
    var replaced = Stream.concat(newest, hashes(file).stream()).distinct().limit(HASHES_MAX);
    return Optional.of(new DataRotation(RotationStage.AHEAD, replaced.toList()));
  }

  /// A project that runs in place binds its files. A stored copy that nothing uses exists only to
  /// be backed up, so it has to follow its file.
  private static boolean isOfProject(ClusterState state, StoredFile file) {
    return !file.stack().isEmpty()
        && Revisions.servicesOf(state, file.stack()).stream()
            .map(Service::rules)
            .filter(ServiceRules::usesProjectFiles)
            .anyMatch(it -> !it.bindsDirectory() || FileUser.all(state).containsKey(file.id()));
  }

  /// Returns the rotation that `file` has after a deployment has given it `spec`. A secret
  /// remembers the replaced data, because that may have leaked and other checkouts still have it.
  static Optional<DataRotation> afterDeployment(StoredFile file, FileSpec spec) {
    var replaced = hashes(file).stream().filter(it -> !it.equals(hash(file, spec))).toList();
    boolean isAdopted = file.isSetByCommand() && spec.data().equals(file.spec().data());
    var stage = isAdopted ? RotationStage.ADOPTED : RotationStage.SUPERSEDED;
    return file instanceof Config || replaced.isEmpty()
        ? Optional.empty()
        : Optional.of(new DataRotation(stage, replaced));
  }

  /// Returns why `file` should keep its data when a deployment brings `spec`, or empty if the
  /// deployment's data applies.
  static Optional<String> objection(StoredFile file, FileSpec spec) {
    if (file.rotation().isEmpty() || spec.data().equals(file.spec().data())) {
      return Optional.empty();
    }
    return hashes(file).contains(hash(file, spec))
        ? Optional.of(StackChange.FILE_IS_STALE)
        : Optional.of(StackChange.FILE_IS_EDITED).filter(_ -> isAhead(file));
  }

  /// Whether a command has set data that no deployment has had in its file.
  static boolean isAhead(StoredFile file) {
    return file.rotation().filter(it -> it.stage() == RotationStage.AHEAD).isPresent();
  }

  private static List<String> hashes(StoredFile file) {
    return file.rotation().map(DataRotation::replaced).orElse(List.of());
  }

  /// The object's random id is the salt.
  private static String hash(StoredFile file, FileSpec spec) {
    return Hashes.sha256Hex(file.id() + ":" + spec.data());
  }
}
