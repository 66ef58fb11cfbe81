package skep.project.data;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import skep.project.data.VolumeCensus.FormerMount;
import skep.spec.ProjectVolume;

/// Finds the paths of one project that had data and would get a new volume. Pure.
final class FreshStarts {
  private final String project;
  private final VolumeCensus swarm;
  private final Set<String> inFiles;
  private final List<DataMount> wanted;
  private final List<DataMount> former;
  private final List<DataMount> deployed;

  /// A new volume in the place of data.
  ///
  /// @param mount the first of the new volume
  /// @param former the data; one for each volume
  /// @param obstacle why the data cannot be kept, and what to do; empty if it can
  record FreshStart(DataMount mount, List<DataMount> former, String obstacle) {
    /// The volume to mount in place of the new one.
    String kept() {
      var source = former.getFirst().source();
      return mount.source().contains(DataMount.SLOT) ? source : source.replace(DataMount.SLOT, "1");
    }
  }

  /// @param inFiles the project's services, also those that this run leaves out
  /// @param wanted the mounts of this run, with aliases resolved
  FreshStarts(String project, VolumeCensus swarm, Set<String> inFiles, List<DataMount> wanted) {
    this.project = project;
    this.swarm = swarm;
    this.inFiles = inFiles;
    this.wanted = wanted;
    this.deployed =
        swarm.servicesOf(project).stream()
            .flatMap(service -> DataMount.of(service).stream())
            .toList();
    this.former =
        swarm.formerMounts().stream()
            .filter(each -> each.isOf(project))
            .map(FormerMount::mount)
            .filter(mount -> !swarm.isMountedOutside(project, mount))
            .toList();
  }

  List<FreshStart> find() {
    var found = new LinkedHashMap<String, FreshStart>();
    for (var mount : wanted) {
      var before = isNew(mount) ? formerAt(mount) : List.<DataMount>of();
      for (var old : before) {
        var start =
            found.computeIfAbsent(
                mount.source(), _ -> new FreshStart(mount, new ArrayList<>(), ""));
        if (start.former().stream().noneMatch(each -> each.source().equals(old.source()))) {
          start.former().add(old);
        }
      }
    }
    var all = List.copyOf(found.values());
    return all.stream()
        .map(each -> new FreshStart(each.mount(), each.former(), obstacle(each, all).orElse("")))
        .toList();
  }

  private boolean isNew(DataMount mount) {
    return swarm.volumesOf(mount).stream()
            .allMatch(volume -> VolumeCensus.isLocal(volume) && !VolumeCensus.hasData(volume))
        && deployed.stream()
            .noneMatch(old -> old.source().equals(mount.source()) && old.hasPlaceOf(mount));
  }

  /// The service's own data at this path or, for a new service, that of one that has left the
  /// files.
  private List<DataMount> formerAt(DataMount mount) {
    var own = former(old -> old.service().equals(mount.service()) && old.mayBeAt(mount.target()));
    if (!own.isEmpty() || swarm.isDeployed(mount.service())) {
      // A volume that the service mounts at another path now has not been left.
      return own.stream().filter(old -> !usersOf(old).contains(mount.service())).toList();
    }
    var left =
        former(old ->
            !inFiles.contains(old.service())
                && old.isAt(mount.target())
                && usersOf(old).isEmpty()
                && swarm.usersOf(old).stream().noneMatch(inFiles::contains));
    var alike = left.stream().filter(old -> old.image().equals(mount.image())).toList();
    if (!alike.isEmpty()) {
      return alike;
    }
    return left.stream().filter(old -> !hasSuccessorWithItsImage(old)).toList();
  }

  private boolean hasSuccessorWithItsImage(DataMount old) {
    return wanted.stream()
        .filter(each -> !swarm.isDeployed(each.service()) && isNew(each))
        .anyMatch(each -> old.isAt(each.target()) && old.image().equals(each.image()));
  }

  private List<DataMount> former(Predicate<DataMount> test) {
    return former.stream().filter(test).toList();
  }

  /// The services of this run that mount the volume.
  private List<String> usersOf(DataMount old) {
    return wanted.stream()
        .filter(each -> each.overlaps(old.source()))
        .map(DataMount::service)
        .toList();
  }

  private Optional<String> obstacle(FreshStart start, List<FreshStart> all) {
    var mount = start.mount();
    var old = start.former().getFirst();
    long claims =
        all.stream()
            .filter(each -> each.former().stream().anyMatch(it -> it.overlaps(old.source())))
            .count();
    if (start.former().size() > 1 || claims > 1) {
      return Optional.of("it is unclear which data belongs where; rename one thing at a time");
    }
    if (!usersOf(old).isEmpty()) {
      return Optional.of(
          "%s still mounts it; give both the same volume".formatted(usersOf(old).getFirst()));
    }
    var from = ProjectVolume.parse(project, old.source());
    var to = ProjectVolume.parse(project, mount.source());
    if (from.filter(ProjectVolume::isFile).isPresent()
        || to.filter(ProjectVolume::isFile).isPresent()) {
      return Optional.of("a single file is stored under its name; go back to the old name");
    }
    boolean fitsSlots =
        mount.source().contains(DataMount.SLOT)
            ? old.source().contains(DataMount.SLOT)
            : swarm.dataOf(old).stream().allMatch(volume -> volume.name().equals(start.kept()));
    if (from.isPresent() != to.isPresent()
        || !old.subpath().equals(mount.subpath())
        || !fitsSlots) {
      return Optional.of(
          ("the new mount is of another kind; undo the change, or copy the data first: `skep volume"
                  + " backup %1$s data.tar`, `skep volume restore --from %1$s %2$s data.tar`")
              .formatted(
                  old.source().replace(DataMount.SLOT, "1"),
                  mount.source().replace(DataMount.SLOT, "1")));
    }
    return Optional.empty();
  }
}
