package skep.core.volumes;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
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
import skep.model.VolumeBackup.BackupRun;
import skep.spec.ProjectBackup;

/// Finds the variables, secrets and configs that go into a project's repository.
public record ProjectValues(VolumeFacts facts) {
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
    return ProjectBackup.of(service.labels())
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
        for (var reference : references.apply(service.taskSpec().containerSpec())) {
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
