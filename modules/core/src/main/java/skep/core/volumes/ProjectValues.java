package skep.core.volumes;

import static java.time.Instant.EPOCH;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.core.revisions.Revisions;
import skep.core.volumes.InPlaceFiles.FileWriter;
import skep.model.BackupPlan.BackupRepository;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec;
import skep.model.ProjectSource;
import skep.model.ProjectVariables;
import skep.model.Service;
import skep.model.StoredFile;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.Secret;
import skep.model.Volume;
import skep.model.VolumeBackup.BackupRun;
import skep.protocol.model.ProjectSecrets;
import skep.spec.ProjectBackup;
import skep.spec.ProjectMount;

/// Finds the variables, secrets and configs that go into a project's repository.
public record ProjectValues(VolumeFacts facts) {
  /// Limits the size of the values, because they are part of a backup's order, which the node
  /// receives about once a second.
  private static final int BYTES_MAX = 2 << 20;

  private static final String SOURCE =
      "the values of .env and env_file (deploy all services with `skep up`, from files of at most 384 KiB when compressed)";
  private static final String BOUND =
      "files in /run/secrets (`skep up` stores those of 1 byte to 500 KiB; mount others elsewhere)";
  private static final String MOUNT =
      " (too large, or a directory: keep a copy, mount it with :ro instead, and list it under exclude)";
  private static final String UNTRACKED =
      " (git does not track it: commit it, make it a secret, or list it under exclude; then `skep up`)";

  /// Returns the values that each backup saves in the project's own repository: the project's
  /// secrets and configs except the repository's credentials, its stored variables, the sources of
  /// its services, and the names under which it has kept renamed volumes.
  public Optional<ProjectSecrets> secrets(BackupRun run) {
    return project(run).map(it -> values(it, run, new Room())).filter(it -> !it.isEmpty());
  }

  /// See [skep.model.BackupResult#unsaved].
  public Optional<List<String>> unsaved(BackupRun run) {
    var room = new Room();
    return project(run).map(it -> values(it, run, room)).map(_ -> List.copyOf(room.unsaved));
  }

  /// Returns the project to whose own repository the run writes, if any.
  private Optional<String> project(BackupRun run) {
    return run.source().volumes().stream()
        .flatMap(volume ->
            Stream.concat(
                facts.usersIncludingStopped(volume).stream(),
                InPlaceFiles.writers(facts.state(), volume).stream().map(FileWriter::service)))
        .filter(service -> isOwn(service, run.plan().repository()))
        .map(Service::stack)
        .findFirst();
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

  private ProjectSecrets values(String project, BackupRun run, Room room) {
    var state = facts.state();
    var services = Revisions.servicesOf(state, project);
    var stored =
        state.object(ProjectVariables.KIND, project).orElse(ProjectVariables.none(project));
    var sources = sources(project, services, room);
    var secrets = files(project, Secret.KIND, ContainerSpec::secrets);
    secrets.removeIf(it -> run.plan().repository().secretNames().contains(it.name()));
    noteUnstored(services, secrets.stream().filter(it -> isOf(project, it)).count(), room);
    var configs = files(project, Config.KIND, ContainerSpec::configs);
    secrets.removeIf(
        it -> isOf(project, it) && !room.takes(it.data(), "secret " + it.name() + MOUNT));
    configs.removeIf(
        it -> isOf(project, it) && !room.takes(it.data(), "config " + it.name() + MOUNT));
    return new ProjectSecrets(
        project, secrets, configs, stored.values(), keptAs(project), stored.authors(), sources);
  }

  /// Returns the sources of the services. Their ids and times are blanked, because each change of
  /// those would cause another snapshot.
  private List<ProjectSource> sources(String project, List<Service> services, Room room) {
    var sources = new ArrayList<ProjectSource>();
    for (var service : services) {
      var id = service.labels().getOrDefault(ComposeLabels.SOURCE, "");
      var source = facts.state().object(ProjectSource.KIND, id);
      source.filter(it -> it.stack().equals(project)).ifPresent(sources::add);
      if (source.isEmpty() && ProjectBackup.of(service.labels()).isPresent()) {
        room.unsaved.add(SOURCE);
      }
    }
    return sources.stream()
        .sorted(ProjectSource.NEWEST_FIRST)
        .map(it -> new ProjectSource("-", Version.NONE, EPOCH, project, it.data(), it.author()))
        .distinct()
        .filter(it -> room.takes(it.data(), SOURCE))
        .toList();
  }

  /// Returns the secrets or configs that the project uses, smallest first. A service that runs in
  /// place bind-mounts the files and refers to no stored object, so all of the stack's own objects
  /// are included for it.
  private List<FileSpec> files(
      String project,
      ObjectKind<? extends StoredFile> kind,
      Function<ContainerSpec, List<? extends FileReference>> references) {
    var state = facts.state();
    var specs = new TreeMap<String, FileSpec>();
    for (var service : Revisions.servicesOf(state, project)) {
      for (var use : references.apply(service.taskSpec().containerSpec())) {
        var newest = state.object(kind, use.id()).map(StoredFile::spec);
        var running = state.fileData(use).filter(it -> isOf(project, it));
        running.or(() -> newest).ifPresent(it -> specs.put(it.name(), it));
      }
      if (service.rules().bindsDirectory()) {
        var own = state.all(kind).values().stream().filter(it -> isOf(project, it.spec()));
        own.forEach(it -> specs.putIfAbsent(it.name(), it.spec()));
      }
    }
    var files = new ArrayList<>(specs.values());
    files.sort(Comparator.comparingInt(it -> it.data().length()));
    return files;
  }

  /// Records the files that services mount and the swarm does not store. For services that run in
  /// place, a missing secret shows only in that more files are mounted than secrets are stored.
  private static void noteUnstored(List<Service> services, long stored, Room room) {
    var bound = new TreeSet<String>();
    for (var service : services) {
      var untracked = service.labels().getOrDefault(ComposeLabels.UNTRACKED, "").lines();
      untracked
          .filter(path -> !ProjectBackup.exclusions(service.labels()).contains(path))
          .forEach(path -> room.unsaved.add(path + UNTRACKED));
      for (var mount : service.taskSpec().containerSpec().mounts()) {
        if (ProjectMount.isSecret(mount)) {
          room.unsaved.add("secret " + mount.target() + MOUNT);
        } else if (service.rules().bindsDirectory() && mount.target().startsWith("/run/secrets/")) {
          bound.add(mount.source());
        }
      }
    }
    if (bound.size() > stored) {
      room.unsaved.add(BOUND);
    }
  }

  private static boolean isOf(String project, FileSpec file) {
    return project.equals(file.labels().get(ClusterObject.STACK_LABEL));
  }

  /// Tracks the size of the values from the project's files in one order, and lists the values that
  /// were left out.
  private static final class Room {
    final SortedSet<String> unsaved = new TreeSet<>();
    private long bytes;

    /// @param what describes the value and the remedy to users, in case it does not fit
    boolean takes(String data, String what) {
      if (bytes + data.length() > BYTES_MAX) {
        unsaved.add(what);
        return false;
      }
      bytes += data.length();
      return true;
    }
  }
}
