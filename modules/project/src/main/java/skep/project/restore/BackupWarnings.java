package skep.project.restore;

import static skep.spec.BackupOptions.LIVE;
import static skep.spec.ProjectBackup.DUMP;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.common.ProjectContext;
import skep.compose.StackSpecs;
import skep.model.BackupPlan.BackupMethod;
import skep.project.stack.SpecJson;
import skep.project.volume.VolumeClient;
import skep.spec.ProjectBackup;
import skep.spec.ProjectData;
import skep.spec.ProjectData.DataCoverage;
import skep.spec.ProjectData.DataItem;

/// Warns when a project's backups will not be what its files suggest.
public final class BackupWarnings {
  private static final String IDLE =
      "x-skep-backup.%s has no effect for %s: name a whole volume or directory that its service writes, and that no other key names";

  private BackupWarnings() {}

  /// @param specs with their final mounts
  /// @param isWhole whether they have all services of the files
  public static void print(ProjectContext context, StackSpecs specs, boolean isWhole) {
    var services = SpecJson.read(specs).values();
    boolean hasSettings = ProjectData.hasSettings(services);
    var mounted = ProjectData.of(services, List.of());
    if (!hasSettings && mounted.uses().isEmpty()) {
      return;
    }
    var volumes = new VolumeClient(context);
    boolean hasFiles = mounted.items().stream().anyMatch(DataItem::isFileToBackUp);
    var data = ProjectData.of(services, hasFiles ? volumes.allWithFiles() : volumes.all());
    if (!hasSettings && data.with(DataCoverage.SCHEDULED).isEmpty()) {
      return;
    }
    var lines = new ArrayList<String>();
    var uncovered = data.uncovered();
    if (!uncovered.isEmpty()) {
      lines.add(
          "no backup schedule covers %s; %s"
              .formatted(String.join(", ", uncovered), advice(data.settings())));
    }
    data.settings().ifPresent(settings -> lines.addAll(obstacles(context, specs, settings)));
    var idle = isWhole ? ProjectData.idleExclusions(services) : List.<String>of();
    if (!idle.isEmpty()) {
      lines.add(
          "%s.exclude has no effect for %s: it takes whole volumes and mounted paths"
              .formatted(ProjectBackup.KEY, String.join(", ", idle)));
    }
    for (var spec : services) {
      ProjectBackup.of(spec.labels())
          .ifPresent(it -> lines.addAll(idleMethods(spec.name(), it, data, isWhole)));
    }
    volumes.warn(lines.stream().distinct().toList());
  }

  /// Returns a warning for each name under `dump` or `live` that matches no backed-up volume.
  private static List<String> idleMethods(
      String service, ProjectBackup settings, ProjectData data, boolean isWhole) {
    var live = new TreeSet<>(isWhole ? settings.live() : List.of());
    var dumped = new TreeSet<>(settings.dumped().lines().toList());
    for (var use : data.uses()) {
      var method = settings.methodOf(use.mount());
      boolean isOwn = method == BackupMethod.LIVE || use.service().equals(service);
      if (isOwn && !use.mount().readOnly() && !settings.excludes(use.mount())) {
        ProjectBackup.namesOf(use.mount())
            .forEach((method == BackupMethod.LIVE ? live : dumped)::remove);
      }
    }
    return Stream.concat(
            dumped.stream().map(name -> IDLE.formatted(DUMP, name)),
            live.stream().map(name -> IDLE.formatted(LIVE, name)))
        .toList();
  }

  private static String advice(Optional<ProjectBackup> settings) {
    if (settings.isEmpty()) {
      return "the top-level key %s backs up all of a project's data".formatted(ProjectBackup.KEY);
    }
    return settings.get().options().hasSchedule()
        ? "back it up another way, and list it under %s.exclude".formatted(ProjectBackup.KEY)
        : "set %s.schedule".formatted(ProjectBackup.KEY);
  }

  private static List<String> obstacles(
      ProjectContext context, StackSpecs specs, ProjectBackup settings) {
    var lines = new ArrayList<String>();
    var missing = new TreeSet<>(settings.options().repository().secretNames());
    missing.removeAll(specs.secrets().keySet());
    missing.removeAll(StoredNames.SECRETS.inSwarm(context));
    if (!missing.isEmpty()) {
      lines.add(
          "backups fail until their credentials exist: "
              + StoredNames.SECRETS.howToCreate(missing));
    }
    return lines;
  }
}
