package skep.spec;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import skep.model.ContainerSpec.Mount;
import skep.model.ServiceRules;
import skep.model.ServiceSpec;
import skep.model.Volume.Storage;
import skep.protocol.model.BackupInfo;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.spec.ProjectData.DataCoverage;
import skep.spec.ProjectData.DataItem;
import skep.spec.ProjectData.DataKind;
import skep.spec.ProjectData.DataUse;

/// Makes one [ProjectData].
final class DataSurvey {
  private static final String SLOT = "{{.Task.Slot}}";
  private static final int NAME_CHARS_MAX = 255;
  private static final Pattern ONE_NODE = Pattern.compile("node\\.(id|hostname) *==.*");

  private final Optional<ProjectBackup> settings;
  private final SortedMap<String, VolumeInfo> known = new TreeMap<>();

  /// By the name of the volume, or by the host path.
  private final SortedMap<String, List<ServiceMount>> mounts = new TreeMap<>();

  private final List<DataUse> uses = new ArrayList<>();

  private record ServiceMount(ServiceSpec service, Mount mount) {
    boolean isBind() {
      return mount.type().equalsIgnoreCase("bind");
    }

    /// The directory of a project that runs in place.
    Optional<String> site() {
      return ServiceRules.directory(service.labels());
    }

    /// A volume's own backup labels override the exclusion.
    boolean isExcluded() {
      return BackupOptions.ofLabels(DataMounts.spec(mount).labels()).isEmpty()
          && !Collections.disjoint(
              ProjectBackup.exclusions(service.labels()), ProjectBackup.namesOf(mount));
    }

    /// Equal paths are the same data only on one node. In place, all services have a constraint
    /// that names the node; unlike the label of [#site], viewers see that too.
    boolean isOnNodeOf(ServiceMount other) {
      return service.name().equals(other.service.name())
          || constraints().stream()
              .filter(it -> ONE_NODE.matcher(it).matches())
              .anyMatch(other.constraints()::contains);
    }

    boolean isStoredIn(String directory) {
      return ProjectBackup.isStoredIn(directory, mount, service.labels());
    }

    List<String> constraints() {
      return service.taskTemplate().placement().constraints();
    }

    /// The path relative to the directory in which the project runs, if it is inside.
    Optional<String> inSite(String path) {
      return site()
          .filter(site -> DataMounts.isWithin(path, site))
          .map(site -> "." + path.substring(site.length()));
    }
  }

  DataSurvey(
      Collection<ServiceSpec> services, Optional<ProjectBackup> settings, List<VolumeInfo> known) {
    this.settings = settings;
    known.forEach(volume -> this.known.put(volume.name(), volume));
    for (var service : services) {
      service.taskTemplate().containerSpec().mounts().forEach(mount -> add(service, mount));
    }
  }

  private void add(ServiceSpec service, Mount mount) {
    var found = new ServiceMount(service, mount);
    var names = new TreeSet<String>();
    if (DataMounts.isNamedVolume(mount)) {
      var own = mount.source().replace(SLOT, "").contains("{{") ? List.<DataUse>of() : uses(found);
      own.forEach(use -> names.add(use.volume()));
      own.stream().filter(this::isLocal).forEach(uses::add);
      names.addAll(expansions(found));
    }
    if (names.isEmpty()
        && (DataMounts.isNamedVolume(mount) || (found.isBind() && !mount.readOnly()))) {
      names.add(mount.source());
    }
    names.forEach(name -> mounts.computeIfAbsent(name, _ -> new ArrayList<>()).add(found));
  }

  private static List<DataUse> uses(ServiceMount found) {
    var spec = found.service();
    var mount = found.mount();
    var constraints = found.constraints();
    if (!mount.source().contains(SLOT)) {
      return List.of(new DataUse(mount.source(), mount, spec.name(), 0, constraints));
    }
    // The tasks of a global service have no slot.
    int first = spec.mode().global().isPresent() ? 0 : 1;
    long replicas = spec.mode().replicated().isPresent() ? spec.mode().replicas() : 0;
    int last = Math.clamp(replicas, first, Short.MAX_VALUE);
    return IntStream.rangeClosed(first, last)
        .mapToObj(slot ->
            new DataUse(
                mount.source().replace(SLOT, String.valueOf(slot)),
                mount,
                spec.name(),
                slot,
                constraints))
        .toList();
  }

  private boolean isLocal(DataUse use) {
    return DataMounts.spec(use.mount()).storage() == Storage.LOCAL
        && !hasType(use.volume(), VolumeType.SCRATCH)
        && !hasType(use.volume(), VolumeType.SHARED);
  }

  private boolean hasType(String volume, VolumeType type) {
    return volume(volume).filter(it -> it.type() == type).isPresent();
  }

  private Optional<VolumeInfo> volume(String name) {
    return Optional.ofNullable(known.get(name));
  }

  /// The swarm's volumes that a template stands for, also those of slots that have no task now.
  private List<String> expansions(ServiceMount found) {
    var source = found.mount().source();
    if (!source.contains("{{")) {
      return List.of();
    }
    var ofSlot = pattern(source.split(Pattern.quote(SLOT), -1), "\\d+");
    var ofAny = pattern(source.split("\\{\\{.*?}}", -1), ".+");
    return known.values().stream()
        .filter(volume ->
            (volume.services().contains(found.service().name()) ? ofAny : ofSlot)
                .matcher(volume.name())
                .matches())
        .map(VolumeInfo::name)
        .toList();
  }

  private static Pattern pattern(String[] literals, String between) {
    return Pattern.compile(Stream.of(literals).map(Pattern::quote).collect(joining(between)));
  }

  ProjectData data() {
    var scheduled = scheduled();
    var items = mounts.entrySet().stream().map(it -> item(it.getKey(), it.getValue(), scheduled));
    return new ProjectData(settings, items.toList(), List.copyOf(uses));
  }

  private DataItem item(String name, List<ServiceMount> all, Set<String> scheduled) {
    var kind = kind(name, all);
    var holder = Optional.<String>empty();
    var coverage = exemption(name, all).orElse(DataCoverage.UNREACHABLE);
    var key = kind == DataKind.FILE ? ProjectVolume.nameOfHostFile(name) : name;
    // Viewers do not see the label with real paths, but they see a file's own backups.
    if (coverage.isGap() && all.getFirst().isBind() && !hasOwnBackups(name, all.getFirst())) {
      holder = holder(all);
      coverage = holder.isPresent() ? DataCoverage.INSIDE : coverage;
    }
    if (coverage.isGap() && kind.obstacle().isEmpty()) {
      boolean isScheduled =
          scheduled.contains(key) || (kind == DataKind.FILE && hasProjectSchedule());
      coverage = isScheduled ? DataCoverage.SCHEDULED : DataCoverage.UNSCHEDULED;
    }
    var shown = shown(name, all.getFirst());
    var aliases = all.stream().flatMap(it -> ProjectBackup.namesOf(it.mount()).stream());
    return new DataItem(
        name,
        shown,
        Stream.concat(Stream.of(name, key, shown), aliases).distinct().toList(),
        kind,
        all.stream().map(it -> it.service().name()).distinct().toList(),
        volume(key),
        coverage,
        holder);
  }

  private boolean hasProjectSchedule() {
    return settings.filter(it -> it.options().hasSchedule()).isPresent();
  }

  private static String shown(String name, ServiceMount found) {
    var path = ProjectMount.of(found.mount()).map(ProjectMount::path).orElse(name);
    return found.inSite(path).orElse(path);
  }

  private DataKind kind(String name, List<ServiceMount> all) {
    var first = all.getFirst();
    if (first.isBind()) {
      // Viewers do not see that a project runs in place, but they see the file's backups.
      var file = ProjectVolume.nameOfHostFile(name);
      boolean isFile = all.stream().allMatch(DataSurvey::isFile) || hasOwnBackups(name, first);
      return isFile && file.length() <= NAME_CHARS_MAX ? DataKind.FILE : DataKind.BIND_MOUNT;
    }
    if (hasStorage(name, all, Storage.SHARED, VolumeType.SHARED)) {
      return DataKind.SHARED;
    }
    long copies =
        volume(name).stream().flatMap(it -> it.copies().stream()).filter(CopyInfo::exists).count();
    if (name.contains("{{") || (hasType(name, VolumeType.PER_NODE) && copies > 1)) {
      return DataKind.PER_NODE;
    }
    return DataMounts.hostDirectory(first.mount()).isPresent()
        ? DataKind.HOST_DIRECTORY
        : DataKind.VOLUME;
  }

  private boolean hasOwnBackups(String path, ServiceMount bind) {
    return volume(ProjectVolume.nameOfHostFile(path))
        .filter(it -> it.services().contains(bind.service().name()))
        .isPresent();
  }

  /// In place, `up` gives a volume to each directory that is mounted like this.
  private static boolean isFile(ServiceMount bind) {
    return bind.site().isPresent()
        && bind.service().mode().isReplicated()
        && !bind.mount().source().contains("{{")
        && List.of("CreateMountpoint").containsAll(bind.mount().bindOptions().fields().keySet());
  }

  /// An Engine ignores a mount's options if the volume exists, so the swarm's type comes first.
  private boolean hasStorage(
      String name, List<ServiceMount> all, Storage storage, VolumeType type) {
    return volume(name).filter(it -> !it.services().isEmpty()).isPresent()
        ? hasType(name, type)
        : hasType(name, type)
            || all.stream().allMatch(it -> DataMounts.spec(it.mount()).storage() == storage);
  }

  /// Why the data needs no backup.
  private Optional<DataCoverage> exemption(String name, List<ServiceMount> all) {
    var written = all.stream().filter(it -> !it.mount().readOnly()).toList();
    if (all.getFirst().isBind() && isSystem(name, all.getFirst())) {
      return Optional.of(DataCoverage.SYSTEM);
    }
    if (hasStorage(name, all, Storage.SCRATCH, VolumeType.SCRATCH)) {
      return Optional.of(DataCoverage.SCRATCH);
    }
    if (written.isEmpty()) {
      return Optional.of(DataCoverage.READ_ONLY);
    }
    return written.stream().allMatch(ServiceMount::isExcluded)
        ? Optional.of(DataCoverage.EXCLUDED)
        : Optional.empty();
  }

  /// A project's own files are data, wherever its directory is.
  private static boolean isSystem(String path, ServiceMount bind) {
    return path.endsWith(".sock")
        || path.endsWith(".socket")
        || (bind.inSite(path).isEmpty() && DataMounts.belongsToSystem(path));
  }

  /// The directory whose backups contain the data of these bind mounts.
  private Optional<String> holder(List<ServiceMount> binds) {
    for (var entry : mounts.entrySet()) {
      var outer = entry.getValue();
      if (DataMounts.hostDirectory(outer.getFirst().mount())
              .filter(it -> binds.stream().allMatch(bind -> bind.isStoredIn(it)))
              .isPresent()
          && kind(entry.getKey(), outer) == DataKind.HOST_DIRECTORY
          && exemption(entry.getKey(), outer).isEmpty()
          && binds.stream().allMatch(bind -> outer.stream().anyMatch(bind::isOnNodeOf))) {
        return Optional.of(shown(entry.getKey(), outer.getFirst()));
      }
    }
    return Optional.empty();
  }

  /// The volumes that have a schedule, or are backed up with one that has.
  private Set<String> scheduled() {
    var scheduled = new TreeSet<String>();
    known.values().stream()
        .filter(volume -> volume.backup().flatMap(BackupInfo::nextRun).isPresent())
        .forEach(volume -> scheduled.add(volume.name()));
    // The specs may not be deployed yet, and their settings replace those of the swarm.
    uses.stream()
        .filter(use -> optionsOf(use).isPresent())
        .forEach(use -> scheduled.remove(use.volume()));
    var written = uses.stream().filter(use -> !use.mount().readOnly()).toList();
    for (var use : written) {
      var options = optionsOf(use).map(BackupOptions::values).orElseGet(TreeMap::new);
      if (optionsOf(use).filter(BackupOptions::hasSchedule).isPresent()) {
        scheduled.add(use.volume());
        written.stream()
            .filter(other -> !options.containsKey("command") && other.isInTaskOf(use))
            .filter(other -> other.slot() == 0 || other.slot() == Math.max(use.slot(), 1))
            .forEach(other -> scheduled.add(other.volume()));
      }
    }
    return scheduled;
  }

  /// The volume's own settings, or else the project's.
  private Optional<BackupOptions> optionsOf(DataUse use) {
    return use.labels()
        .or(() -> settings.filter(it -> !it.excludes(use.mount())).map(ProjectBackup::options));
  }
}
