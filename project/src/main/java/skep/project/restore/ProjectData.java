package skep.project.restore;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import skep.compose.StackSpecs;
import skep.model.ContainerSpec.Mount;
import skep.model.ProjectMount;
import skep.model.ServiceSpec;
import skep.model.Volume.Storage;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.VolumeType;
import skep.project.stack.SpecJson;
import skep.spec.BackupOptions;
import skep.spec.DataMounts;
import skep.spec.ProjectBackup;

/// The data of a project, and the backup settings that apply to it. Pure.
///
/// @param uses of local volumes, one for each mount and slot
/// @param unreachable data that skep cannot back up, for people
record ProjectData(Optional<ProjectBackup> settings, List<DataUse> uses, List<String> unreachable) {
  private static final String SLOT = "{{.Task.Slot}}";

  /// @param slot 0 if all tasks of the service mount the volume
  /// @param constraints of the service
  record DataUse(String volume, Mount mount, String service, int slot, List<String> constraints) {
    /// The volume's own settings.
    Optional<BackupOptions> labels() {
      return BackupOptions.ofLabels(DataMounts.spec(mount).labels());
    }

    boolean isInTaskOf(DataUse other) {
      return service.equals(other.service) && (slot == other.slot || slot * other.slot == 0);
    }

    String shown() {
      return ProjectMount.of(mount).map(ProjectMount::path).orElse(volume);
    }
  }

  /// @param specs with their final mounts
  /// @param known the swarm's volumes
  static ProjectData of(StackSpecs specs, List<VolumeInfo> known) {
    var types = new TreeMap<String, VolumeType>();
    known.forEach(volume -> types.put(volume.name(), volume.type()));
    var services = SpecJson.read(specs);
    var settings = settings(services.values());
    var uses = new ArrayList<DataUse>();
    var unreachable = new TreeSet<String>();
    for (var service : services.entrySet()) {
      for (var mount : mounts(service.getValue())) {
        var storage = DataMounts.spec(mount).storage();
        var type = types.getOrDefault(mount.source(), VolumeType.LOCAL);
        if (storage == Storage.SCRATCH || type == VolumeType.SCRATCH) {
          continue;
        }
        boolean isLocal =
            DataMounts.isNamedVolume(mount)
                && storage == Storage.LOCAL
                && type != VolumeType.SHARED
                && !mount.source().replace(SLOT, "").contains("{{");
        if (isLocal) {
          uses.addAll(uses(service.getKey(), service.getValue(), mount));
        } else if (holdsData(mount) && settings.filter(it -> it.excludes(mount)).isEmpty()) {
          unreachable.add(mount.source());
        }
      }
    }
    return new ProjectData(settings, uses, List.copyOf(unreachable));
  }

  /// Whether the files say anything about backups.
  static boolean hasSettings(StackSpecs specs) {
    var services = SpecJson.read(specs).values();
    return settings(services).isPresent()
        || services.stream()
            .flatMap(spec -> mounts(spec).stream())
            .anyMatch(mount -> BackupOptions.ofLabels(DataMounts.spec(mount).labels()).isPresent());
  }

  /// The excluded names that no mount has.
  static List<String> idleExclusions(StackSpecs specs) {
    var services = SpecJson.read(specs).values();
    var idle = new ArrayList<>(settings(services).map(ProjectBackup::excluded).orElse(List.of()));
    services.stream()
        .flatMap(spec -> mounts(spec).stream())
        .forEach(mount -> idle.removeAll(ProjectBackup.namesOf(mount)));
    return idle;
  }

  private static Optional<ProjectBackup> settings(Collection<ServiceSpec> services) {
    var labels = new TreeMap<String, String>();
    services.forEach(spec -> labels.putAll(spec.labels()));
    return ProjectBackup.of(labels);
  }

  private static List<Mount> mounts(ServiceSpec spec) {
    return spec.taskTemplate().containerSpec().mounts();
  }

  private static boolean holdsData(Mount mount) {
    return !mount.readOnly()
        && (DataMounts.isNamedVolume(mount)
            || (mount.type().equals("bind") && !DataMounts.isSystemPath(mount.source())));
  }

  private static List<DataUse> uses(String service, ServiceSpec spec, Mount mount) {
    var constraints = spec.taskTemplate().placement().constraints();
    if (!mount.source().contains(SLOT)) {
      return List.of(new DataUse(mount.source(), mount, service, 0, constraints));
    }
    // The tasks of a global service have no slot.
    int first = spec.mode().global().isPresent() ? 0 : 1;
    long replicas = spec.mode().replicated().isPresent() ? spec.mode().replicas() : 0;
    int last = Math.clamp(replicas, first, Short.MAX_VALUE);
    return IntStream.rangeClosed(first, last)
        .mapToObj(
            slot ->
                new DataUse(
                    mount.source().replace(SLOT, String.valueOf(slot)),
                    mount,
                    service,
                    slot,
                    constraints))
        .toList();
  }

  /// The volume's own settings, or else the project's.
  Optional<BackupOptions> optionsOf(DataUse use) {
    return use.labels()
        .or(() -> settings.filter(_ -> !isExcluded(use)).map(ProjectBackup::options));
  }

  boolean isExcluded(DataUse use) {
    return use.labels().isEmpty() && settings.filter(it -> it.excludes(use.mount())).isPresent();
  }

  /// The writable data that no schedule covers and that is not excluded, for people.
  ///
  /// @param planned the volumes that have a schedule from `skep volume backup`
  SortedSet<String> uncovered(Set<String> planned) {
    var written = uses.stream().filter(use -> !use.mount().readOnly()).toList();
    var covered = new TreeSet<>(planned);
    for (var use : written) {
      var options = optionsOf(use).map(BackupOptions::values).orElseGet(TreeMap::new);
      if (options.containsKey("schedule")) {
        covered.add(use.volume());
        written.stream()
            .filter(other -> !options.containsKey("command") && other.isInTaskOf(use))
            .filter(other -> other.slot() == 0 || other.slot() == Math.max(use.slot(), 1))
            .forEach(other -> covered.add(other.volume()));
      }
    }
    var uncovered = new TreeSet<>(unreachable);
    written.stream()
        .filter(use -> !covered.contains(use.volume()) && !isExcluded(use))
        .forEach(use -> uncovered.add(use.shown()));
    return uncovered;
  }
}
