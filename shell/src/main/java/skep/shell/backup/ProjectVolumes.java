package skep.shell.backup;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.model.Service;
import skep.project.volume.VolumeClient;
import skep.protocol.model.BackupInfo;
import skep.protocol.model.VolumeInfo;
import skep.spec.ProjectData;
import skep.spec.ProjectData.DataCoverage;
import skep.spec.ProjectData.DataItem;
import skep.spec.ProjectData.DataKind;

/// The data of a deployed project, as `skep backup` needs it.
record ProjectVolumes(String stack, ProjectData data) {
  /// @throws UserError if there is nothing to back up
  static ProjectVolumes read(ProjectContext context, String stack) {
    context.prefetch(ServicesApi.ofStack(stack), VolumesApi.withFiles());
    var services = context.get(ServicesApi.ofStack(stack));
    if (services.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          "project %s is not deployed".formatted(stack),
          "`skep up` deploys it; `skep up --restore` also brings back its data from backups");
    }
    var specs = services.stream().map(Service::spec).toList();
    var project =
        new ProjectVolumes(stack, ProjectData.of(specs, new VolumeClient(context).allWithFiles()));
    if (project.volumes().isEmpty()) {
      project.printOmissions(context);
      throw new UserError(
          Exit.CONFLICT,
          "project %s writes no volume that skep can back up".formatted(stack),
          "see `skep volume ls`; `skep swarm backup` backs up its variables with the swarm's state");
    }
    return project;
  }

  /// Those on the nodes' disks that the services write, unless they are excluded; never empty. By
  /// name, which is the order in which the leader gives them plans.
  List<VolumeInfo> volumes() {
    return items().flatMap(item -> item.volume().stream()).toList();
  }

  private Stream<DataItem> items() {
    return data.items().stream().filter(ProjectVolumes::isTried);
  }

  /// A volume that is on several nodes is tried, because its plan may name the service to take.
  private static boolean isTried(DataItem item) {
    return (item.coverage() == DataCoverage.SCHEDULED || item.coverage().isGap())
        && item.kind() != DataKind.SHARED
        && item.volume().isPresent();
  }

  /// Names the data that a backup of all [#volumes] lacks.
  void printOmissions(ProjectContext context) {
    for (var item : data.with(DataCoverage.UNREACHABLE)) {
      if (!isTried(item)) {
        context.warn(
            "warning: no backup covers %s: skep cannot back up %s; see `skep status %s`"
                .formatted(shown(item), item.kind().obstacle().orElseThrow(), stack));
      }
    }
    var excluded = data.with(DataCoverage.EXCLUDED).stream().map(this::shown).toList();
    if (!excluded.isEmpty()) {
      context.warn("note: excluded from backups: " + String.join(", ", excluded));
    }
  }

  /// Whether it was deployed with `x-skep-backup`.
  boolean hasSettings() {
    return data.settings().isPresent();
  }

  boolean hasPlan() {
    return volumes().stream().anyMatch(it -> it.backup().flatMap(BackupInfo::plan).isPresent());
  }

  /// @param words short names, full names, or paths of the project's directories; none: all
  List<VolumeInfo> named(List<String> words) {
    return words.isEmpty() ? volumes() : words.stream().map(this::named).toList();
  }

  private VolumeInfo named(String word) {
    return Stream.of(word, stack + "_" + word)
        .flatMap(name -> items().filter(item -> item.aliases().contains(name)))
        .flatMap(item -> item.volume().stream())
        .findFirst()
        .orElseThrow(() ->
            new UserError(
                Exit.NOT_FOUND,
                "project %s backs up no volume \"%s\"".formatted(stack, word),
                "its volumes: " + items().map(this::shown).collect(joining(", "))));
  }

  private String shown(DataItem item) {
    return item.shown().replaceFirst("^" + Pattern.quote(stack + "_"), "");
  }
}
