package skep.core.volumes;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.core.volumes.InPlaceFiles.FileWriter;
import skep.model.BackupPlan.BackupRepository;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec;
import skep.model.Feature;
import skep.model.ProjectSecrets;
import skep.model.ProjectVariables;
import skep.model.Service;
import skep.model.StoredFile;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.Secret;
import skep.model.Volume;
import skep.model.Volume.Storage;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupRun;
import skep.spec.BackupOptions;
import skep.spec.ProjectBackup;

/// Applies the backup settings of Compose projects to their volumes and secrets.
public record ProjectPlans(VolumeFacts facts) {
  /// By volume name. A backup holds all volumes that a task writes, so only one of them gets a
  /// plan.
  ///
  /// @param labelled the volumes that have their own labels
  SortedMap<String, BackupOptions> all(Set<String> labelled) {
    var plans = new TreeMap<String, BackupOptions>();
    var covered = new TreeSet<>(labelled);
    for (var user : candidates()) {
      if (covered.add(user.volume())) {
        plans.put(user.volume(), settings(user.service()).orElseThrow().options());
        facts.mounts(user.service(), user.slot()).stream()
            .filter(other -> facts.needsHome(user) && facts.needsHome(other))
            .filter(other -> other.use().isWritable())
            .forEach(other -> covered.add(other.volume()));
      }
    }
    InPlaceFiles.all(facts.state())
        .forEach(
            (name, writers) -> {
              if (!hasOwnSchedule(name)) {
                writers.stream()
                    .sorted(
                        Comparator.comparing(
                            writer -> !(writer.isOnlyData() && hasCommand(writer.service()))))
                    .flatMap(writer -> optionsOf(writer).stream())
                    .findFirst()
                    .ifPresent(options -> plans.put(name, options));
              }
            });
    return plans;
  }

  /// A file's snapshot holds nothing else, so a command that may check other data cannot run on it.
  private static Optional<BackupOptions> optionsOf(FileWriter writer) {
    var labels = new TreeMap<>(writer.service().labels());
    if (!writer.isOnlyData()) {
      labels.remove(ProjectBackup.LABEL_PREFIX + ProjectBackup.VERIFY_COMMAND);
    }
    return ProjectBackup.of(labels).map(ProjectBackup::options);
  }

  private boolean hasOwnSchedule(String name) {
    return has(name, plan -> plan.schedule().isPresent() && !plan.isFromLabels());
  }

  /// Services with a command to verify with come first, or it would never run. Then volumes that
  /// have the plan: retention applies only to a plan's own snapshots.
  private List<VolumeUser> candidates() {
    return facts.state().services().values().stream()
        .filter(service -> settings(service).isPresent())
        .flatMap(service -> facts.mounts(service).stream())
        .filter(user -> user.use().isWritable() && facts.storage(user) == Storage.LOCAL)
        .filter(user -> !user.volume().contains("{{") && !isExcluded(user))
        .filter(user -> !hasOwnSchedule(user.volume()))
        .sorted(
            Comparator.comparing((VolumeUser user) -> !hasCommand(user.service()))
                .thenComparing(user -> !has(user.volume(), VolumeBackup::isFromLabels))
                .thenComparing(VolumeUser::volume)
                .thenComparing(user -> user.service().name()))
        .toList();
  }

  private static boolean hasCommand(Service service) {
    return service.labels().containsKey(ProjectBackup.LABEL_PREFIX + ProjectBackup.VERIFY_COMMAND);
  }

  private boolean has(String volume, Predicate<VolumeBackup> plan) {
    return facts.state().object(VolumeBackup.KIND, volume).filter(plan).isPresent();
  }

  private static Optional<ProjectBackup> settings(Service service) {
    return ProjectBackup.of(service.labels());
  }

  static boolean isExcluded(VolumeUser user) {
    var slot = String.valueOf(user.slot());
    return settings(user.service()).stream()
        .flatMap(settings -> container(user.service()).mounts().stream().filter(settings::excludes))
        .anyMatch(mount -> mount.source().replace(BackupLabels.SLOT, slot).equals(user.volume()));
  }

  private static ContainerSpec container(Service service) {
    return service.spec().taskTemplate().containerSpec();
  }

  /// What goes into the project's own repository with each of its backups: the secrets and configs
  /// that its services use and its files do not define, except the repository's credentials, and
  /// its stored variables and the names under which it has kept renamed volumes.
  public Optional<ProjectSecrets> secrets(BackupRun run) {
    var repository = run.plan().repository();
    return run.source().volumes().stream()
        .flatMap(
            volume ->
                Stream.concat(
                    facts.usersIncludingStopped(volume).stream(),
                    InPlaceFiles.writers(facts.state(), volume).stream().map(FileWriter::service)))
        .filter(service -> isOwn(service, repository))
        .map(Service::stack)
        .findFirst()
        .map(
            project ->
                new ProjectSecrets(
                    project,
                    external(project, Secret.KIND, ContainerSpec::secrets).stream()
                        .filter(spec -> !repository.secretNames().contains(spec.name()))
                        .toList(),
                    external(project, Config.KIND, ContainerSpec::configs),
                    variables(project, run.source().nodeId()),
                    keptAs(project)))
        .filter(found -> !found.isEmpty());
  }

  /// None for a node that would drop them.
  private SortedMap<String, String> variables(String project, String nodeId) {
    int level = facts.state().node(nodeId).map(node -> node.description().level()).orElse(0);
    return facts
        .state()
        .object(ProjectVariables.KIND, project)
        .filter(_ -> level >= Feature.PROJECT_VARIABLES.level())
        .map(ProjectVariables::values)
        .orElseGet(TreeMap::new);
  }

  private SortedMap<String, String> keptAs(String project) {
    var names = new TreeMap<String, String>();
    for (var volume : facts.state().all(Volume.KIND).values()) {
      var name = volume.labels().get(ComposeLabels.KEPT_AS);
      if (name != null && project.equals(volume.labels().get(ComposeLabels.VOLUME_PROJECT))) {
        names.put(volume.name(), name);
      }
    }
    return names;
  }

  /// The first backup of `skep backup --setup` precedes the settings, and must be as complete as
  /// the later ones.
  private static boolean isOwn(Service service, BackupRepository repository) {
    return settings(service)
        .map(it -> isIn(it, repository))
        .orElseGet(() -> ProjectBackup.isSetUpFor(service.stack(), repository));
  }

  private static boolean isIn(ProjectBackup settings, BackupRepository repository) {
    try {
      return settings.options().repository().equals(repository);
    } catch (IllegalArgumentException _) {
      // The plan reports labels that an earlier version has stored unchecked.
      return false;
    }
  }

  private List<FileSpec> external(
      String project,
      ObjectKind<? extends StoredFile> kind,
      Function<ContainerSpec, List<? extends FileReference>> references) {
    var specs = new TreeMap<String, FileSpec>();
    for (var service : facts.state().services().values()) {
      if (service.stack().equals(project)) {
        for (var reference : references.apply(container(service))) {
          facts
              .state()
              .object(kind, reference.id())
              .filter(file -> !project.equals(file.labels().get(ClusterObject.STACK_LABEL)))
              .ifPresent(file -> specs.put(file.name(), file.spec()));
        }
      }
    }
    return List.copyOf(specs.values());
  }
}
