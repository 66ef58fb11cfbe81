package skep.project.restore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import skep.base.Directories;
import skep.core.volumes.InPlaceVolumes;
import skep.model.ContainerSpec.Mount;
import skep.model.ServiceRules;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.project.restore.RestorePlan.FoundSnapshot;
import skep.protocol.tree.Utf8Paths;
import skep.spec.DataMounts;
import skep.spec.ProjectData;
import skep.spec.ProjectData.DataItem;
import skep.spec.ProjectData.DataUse;
import skep.spec.ProjectMount;
import skep.spec.ProjectVolume;
import skep.text.Value;

/// A mounted path of a project in place that has no data, and that may be a single file in the
/// backups. The project runs on this machine.
///
/// @param use has the name of the file's backups as its volume
/// @param directory the volume that `up` plans for a missing path, unless that is a part of another
record VacantFile(String path, DataUse use, Optional<String> directory) {

  /// @param written the services as the Compose files have them: a file is known by that path, and
  ///   a directory by the one without links
  /// @param located the services with their final mounts
  /// @param data of `located`
  static List<VacantFile> all(
      Map<String, ServiceSpec> written, Collection<ServiceSpec> located, ProjectData data) {
    var all = new ArrayList<VacantFile>();
    for (var service : located) {
      var site = ServiceRules.directory(service.labels());
      var original = written.get(service.name());
      if (site.isEmpty() || original == null || data.settings().isEmpty()) {
        continue;
      }
      for (var mount : mounts(service)) {
        if (isFileToBackUp(data, mount) && isEmptyFile(Utf8Paths.of(mount.source()))) {
          all.add(of(service, mount, mount.source(), Optional.empty()));
        } else if (InPlaceVolumes.isOne(mount.source())) {
          var directory =
              ProjectMount.of(mount).filter(it -> it.subpath().isEmpty()).map(_ -> mount.source());
          mounts(original).stream()
              .filter(bind -> Utf8Paths.of(bind.target()).equals(Utf8Paths.of(mount.target())))
              .map(
                  bind -> Utf8Paths.of(site.get()).resolve(Utf8Paths.of(bind.source())).normalize())
              .filter(VacantFile::isMissingOrEmptyDirectory)
              .forEach(it -> all.add(of(service, mount, Utf8Paths.text(it), directory)));
        }
      }
    }
    all.removeIf(file -> data.isExcluded(file.use) || file.isInBackupsOfDirectory(data));
    return all;
  }

  /// The directory's snapshots have the file then, and any of its own are older.
  private boolean isInBackupsOfDirectory(ProjectData data) {
    return data.items().stream()
        .filter(DataItem::needsBackup)
        .flatMap(item -> InPlaceVolumes.directory(item.name()).stream())
        .anyMatch(outer ->
            !outer.equals(path) && DataMounts.isWithin(path, outer) && !passesLinkIn(outer));
  }

  private boolean passesLinkIn(String directory) {
    var outer = Utf8Paths.of(directory);
    return Stream.iterate(Utf8Paths.of(path), it -> !it.equals(outer), Path::getParent)
        .anyMatch(Files::isSymbolicLink);
  }

  boolean isEmptyFile() {
    return isEmptyFile(Utf8Paths.of(path));
  }

  private static VacantFile of(
      ServiceSpec service, Mount mount, String path, Optional<String> directory) {
    var none = Value.nothing();
    var bind = new Mount("bind", path, mount.target(), false, none, none, none, none);
    var constraints = service.taskTemplate().placement().constraints();
    var use = new DataUse(ProjectVolume.nameOfHostFile(path), bind, service.name(), 0, constraints);
    return new VacantFile(path, use, directory);
  }

  private static List<Mount> mounts(ServiceSpec service) {
    return service.taskTemplate().containerSpec().mounts();
  }

  private static boolean isFileToBackUp(ProjectData data, Mount mount) {
    return data.items().stream()
        .anyMatch(item -> item.isFileToBackUp() && item.name().equals(mount.source()));
  }

  private static boolean isEmptyFile(Path path) {
    try {
      return Files.isRegularFile(path) && Files.size(path) == 0;
    } catch (IOException _) {
      return false;
    }
  }

  private static boolean isMissingOrEmptyDirectory(Path path) {
    try {
      return Files.notExists(path) || Directories.list(path).isEmpty();
    } catch (IOException _) {
      return false; // Only a service's user may read it, so it has been used.
    }
  }

  String name() {
    return use.volume();
  }

  /// The services whose tasks mount the path now.
  List<String> users(List<Task> tasks) {
    return tasks.stream()
        .filter(Task::isLive)
        .filter(task ->
            task.spec().containerSpec().mounts().stream()
                .anyMatch(mount -> mount.source().equals(path)))
        .map(Task::serviceName)
        .distinct()
        .sorted()
        .toList();
  }

  /// The names under which the snapshots hold the path, as a file or as a directory; newest first.
  ///
  /// @param snapshots oldest first
  List<String> namesIn(List<FoundSnapshot> snapshots) {
    return snapshots.reversed().stream()
        .flatMap(found -> found.snapshot().volumes().stream())
        .filter(name -> name.equals(name()) || directory.equals(Optional.of(name)))
        .distinct()
        .toList();
  }
}
