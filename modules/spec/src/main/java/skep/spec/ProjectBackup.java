package skep.spec;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.model.BackupPlan.BackupMethod;
import skep.model.BackupPlan.BackupRepository;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.Mount;
import skep.model.Fields;
import skep.text.JsonText;
import skep.text.Value;

/// The backup settings for all data of a Compose project. `skep up` stores them as labels of the
/// project's services, where a change replaces no task.
///
/// @param excluded sources of mounts, and paths of writable directories as in `./cache`
/// @param live the names of the mounts that are read in place, in the form of `excluded`
/// @param dumped the name of the mount that the commands in `options` dump and load; empty: none
public record ProjectBackup(
    BackupOptions options, List<String> excluded, List<String> live, String dumped) {
  /// The top-level key of a Compose file.
  public static final String KEY = "x-skep-backup";

  public static final String LABEL_PREFIX = ComposeLabels.MARK + ".backup.";
  public static final String EXCLUDE = "exclude";

  /// In a Compose file, this key lists the dumps by service. As a label, it names the volume that
  /// the service dumps.
  public static final String DUMP = "dump";

  /// The settings that are specific to one service. They depend on the service's image, so they
  /// belong to a release and are rolled back with it.
  public static final List<String> OF_RELEASE =
      List.of("verify-command", DUMP, "command", "load-command", "service");

  /// Has the excluded names of a project whose key has nothing else. It lacks [#LABEL_PREFIX],
  /// because managers refuse such labels without a repository.
  public static final String NO_BACKUP_LABEL = ComposeLabels.MARK + ".no-backup";

  /// Of a service in place: a JSON object with the real path of each writable bind mount whose
  /// source passes a symbolic link. The mount keeps the link, so the label replaces no task.
  public static final String REAL_PATHS_LABEL = ComposeLabels.MARK + ".real-paths";

  /// One command for all services, or one for each of some.
  public static final String VERIFY_COMMAND = "verify-command";

  /// The interval of standby copies. It becomes a label of the volumes, not of the services.
  public static final String STANDBY = "standby";

  /// Leaves room for the rest of a secret's name, which has at most 64 characters.
  private static final int PROJECT_CHARS_MAX = 40;

  /// The options that make sense for every volume.
  public static final List<String> NAMES =
      Stream.concat(
              BackupOptions.REPOSITORY_NAMES.stream(),
              Stream.of(
                  "schedule",
                  "timezone",
                  "keep",
                  "max-pause",
                  "timeout",
                  "verify-schedule",
                  "verify-timeout"))
          .toList();

  /// @param labels of a service
  public static Optional<ProjectBackup> of(Map<String, String> labels) {
    var values = BackupOptions.under(LABEL_PREFIX, labels).values();
    if (values.isEmpty()) {
      return Optional.empty();
    }
    var excluded = Fields.text(values.remove(EXCLUDE)).lines().toList();
    var live = Fields.text(values.remove(BackupOptions.LIVE)).lines().toList();
    var dumped = Fields.text(values.remove(DUMP));
    return Optional.of(
        new ProjectBackup(new BackupOptions(KEY + ".", values), excluded, live, dumped));
  }

  /// Returns the names of the data that needs no backup. If the service has backup settings, only
  /// their exclusions count, because deployers may set [#NO_BACKUP_LABEL].
  ///
  /// @param labels of a service
  public static List<String> exclusions(Map<String, String> labels) {
    return of(labels)
        .map(ProjectBackup::excluded)
        .orElseGet(() -> labels.getOrDefault(NO_BACKUP_LABEL, "").lines().toList());
  }

  /// Whether the data of a bind mount is in a directory of the host. A link in that directory may
  /// lead out of it.
  ///
  /// @param labels of the mount's service
  public static boolean isStoredIn(String directory, Mount bind, Map<String, String> labels) {
    return pathIn(directory, bind, labels).isPresent();
  }

  /// The path of a bind mount's data below a directory, without links, if it [#isStoredIn] that.
  public static Optional<String> pathIn(String directory, Mount bind, Map<String, String> labels) {
    Value real;
    try {
      real = JsonText.read(labels.getOrDefault(REAL_PATHS_LABEL, "{}")).get(bind.source());
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
    var path = real.isPresent() ? real.text() : bind.source();
    return DataMounts.isWithin(bind.source(), directory) && DataMounts.isWithin(path, directory)
        ? Optional.of(path.substring(directory.length()).replaceFirst("^/", ""))
        : Optional.empty();
  }

  /// The names under which a mount can be excluded.
  public static List<String> namesOf(Mount mount) {
    return Stream.concat(
            Stream.of(mount.source()), ProjectMount.of(mount).map(ProjectMount::path).stream())
        .toList();
  }

  public boolean excludes(Mount mount) {
    return namesOf(mount).stream().anyMatch(excluded::contains);
  }

  /// @param mount of the service that has these settings
  public BackupMethod methodOf(Mount mount) {
    if (namesOf(mount).contains(dumped)) {
      return BackupMethod.DUMP;
    }
    return namesOf(mount).stream().anyMatch(live::contains)
        ? BackupMethod.LIVE
        : BackupMethod.FROZEN;
  }

  /// The options for a volume that is backed up by this method.
  public BackupOptions optionsFor(BackupMethod method) {
    var values = new TreeMap<>(options.values());
    if (method != BackupMethod.DUMP) {
      values.keySet().removeAll(List.of("command", "load-command"));
    }
    if (method == BackupMethod.LIVE) {
      values.put(BackupOptions.LIVE, "true");
    }
    return new BackupOptions(options.prefix(), values);
  }

  /// The secret in which `skep backup --setup` stores a credential. If that is taken, a number
  /// follows.
  ///
  /// @param credential an option's name without `-secret`
  public static String credentialName(String project, String credential) {
    return project.substring(0, Math.min(project.length(), PROJECT_CHARS_MAX))
        + "-backup-"
        + credential;
  }

  /// Whether `skep backup --setup` has made this repository for the project.
  public static boolean isSetUpFor(String project, BackupRepository repository) {
    return repository.location().endsWith("/" + project)
        && repository.passwordSecret().startsWith(credentialName(project, "password"));
  }

  /// The name of the snapshots with a project's secrets. No volume can have it.
  public static String secretsName(String project) {
    return "secrets@" + project;
  }
}
