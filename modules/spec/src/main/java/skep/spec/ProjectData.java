package skep.spec;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.Mount;
import skep.model.ServiceSpec;
import skep.protocol.model.VolumeInfo;

/// The inventory of a project's data, from the mounts of its services. `status`, the dashboard,
/// `up` and `skep backup` all read it, so they agree on what backups cover. Pure.
///
/// @param items each volume and each writable host path once, by name
/// @param uses of the volumes that a restore can fill, one for each mount and slot
public record ProjectData(
    Optional<ProjectBackup> settings, List<DataItem> items, List<DataUse> uses) {

  /// What holds the data, as far as the specs and the swarm's volumes tell.
  public enum DataKind {
    /// A volume on one node's disk.
    VOLUME(""),
    /// A host directory for which a volume stands.
    HOST_DIRECTORY(""),
    /// A bind mount in place that is no directory. It is backed up by itself.
    FILE(""),
    /// Any other bind mount for which no volume stands.
    BIND_MOUNT("a plain bind mount"),
    PER_NODE("data that each node has for itself"),
    SHARED("shared storage");

    private final String obstacle;

    DataKind(String obstacle) {
      this.obstacle = obstacle;
    }

    /// What skep cannot back up, for people; empty for a kind that it can.
    public Optional<String> obstacle() {
      return obstacle.isEmpty() ? Optional.empty() : Optional.of(obstacle);
    }
  }

  /// Whether backups cover the data, or why they need not.
  public enum DataCoverage {
    SCHEDULED,
    /// The path is inside a directory of [DataItem#holder], whose backups contain it.
    INSIDE,
    /// A schedule would cover it.
    UNSCHEDULED,
    /// skep cannot back up its [DataKind].
    UNREACHABLE,
    EXCLUDED,
    SCRATCH,
    READ_ONLY,
    /// A socket, or a path of the operating system.
    SYSTEM;

    public boolean isGap() {
      return this == UNSCHEDULED || this == UNREACHABLE;
    }
  }

  /// A volume, or a host path for which no volume stands.
  ///
  /// @param name of the volume, or the path
  /// @param shown for people: a path as the Compose file would have it, or else `name`
  /// @param aliases the names by which users can exclude or choose it
  /// @param services the names of those that mount it
  /// @param volume empty for a path, and for a volume that the swarm does not know. A file has one
  ///   if the swarm can back it up
  /// @param holder as shown; only with [DataCoverage#INSIDE]
  public record DataItem(
      String name,
      String shown,
      List<String> aliases,
      DataKind kind,
      List<String> services,
      Optional<VolumeInfo> volume,
      DataCoverage coverage,
      Optional<String> holder) {
    /// Whether it needs backups of its own, and is of a kind that can have them.
    public boolean needsBackup() {
      return coverage == DataCoverage.SCHEDULED || coverage == DataCoverage.UNSCHEDULED;
    }

    public boolean isFileToBackUp() {
      return kind == DataKind.FILE && needsBackup();
    }
  }

  /// @param slot 0 if all tasks of the service mount the volume
  /// @param constraints of the service
  public record DataUse(
      String volume, Mount mount, String service, int slot, List<String> constraints) {
    /// The volume's own settings.
    public Optional<BackupOptions> labels() {
      return BackupOptions.ofLabels(DataMounts.spec(mount).labels());
    }

    public boolean isInTaskOf(DataUse other) {
      return service.equals(other.service) && (slot == other.slot || slot * other.slot == 0);
    }
  }

  /// @param services with their final mounts
  /// @param known the swarm's volumes
  public static ProjectData of(Collection<ServiceSpec> services, List<VolumeInfo> known) {
    return new DataSurvey(services, settings(services), known).data();
  }

  /// Whether the services name a repository.
  public static boolean hasSettings(Collection<ServiceSpec> services) {
    return settings(services).isPresent()
        || mounts(services)
            .anyMatch(mount -> BackupOptions.ofLabels(DataMounts.spec(mount).labels()).isPresent());
  }

  /// The excluded names that no mount has.
  public static List<String> idleExclusions(Collection<ServiceSpec> services) {
    var names = mounts(services).flatMap(mount -> ProjectBackup.namesOf(mount).stream()).toList();
    var untracked =
        services.stream()
            .flatMap(it -> it.labels().getOrDefault(ComposeLabels.UNTRACKED, "").lines())
            .toList();
    return services.stream()
        .flatMap(spec -> ProjectBackup.exclusions(spec.labels()).stream())
        .filter(name -> !names.contains(name) && !untracked.contains(name))
        .distinct()
        .toList();
  }

  private static Optional<ProjectBackup> settings(Collection<ServiceSpec> services) {
    var labels = new TreeMap<String, String>();
    services.forEach(spec -> labels.putAll(spec.labels()));
    return ProjectBackup.of(labels);
  }

  private static Stream<Mount> mounts(Collection<ServiceSpec> services) {
    return services.stream().flatMap(spec -> spec.taskTemplate().containerSpec().mounts().stream());
  }

  public List<DataItem> with(DataCoverage coverage) {
    return items.stream().filter(item -> item.coverage() == coverage).toList();
  }

  /// The writable data that no schedule covers and that is not excluded, for people.
  public List<String> uncovered() {
    return items.stream()
        .filter(item -> item.coverage().isGap())
        .map(DataItem::shown)
        .sorted()
        .toList();
  }

  public boolean isExcluded(DataUse use) {
    return use.labels().isEmpty() && settings.filter(it -> it.excludes(use.mount())).isPresent();
  }
}
