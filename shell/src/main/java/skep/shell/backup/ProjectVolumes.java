package skep.shell.backup;

import static java.util.stream.Collectors.joining;

import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.model.BackupInfo;
import skep.model.ContainerSpec.Mount;
import skep.model.Service;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.VolumeType;
import skep.project.stack.Stacks;
import skep.project.volume.VolumeClient;
import skep.spec.ProjectBackup;

/// The volumes of a deployed project that backups cover: those on the nodes' disks that its
/// services write, unless its settings exclude them.
///
/// @param volumes by name, which is the order in which the leader gives them plans; never empty
record ProjectVolumes(String stack, List<Service> services, List<VolumeInfo> volumes) {
  private static final String SLOT = "{{.Task.Slot}}";

  /// @throws UserError if there is nothing to back up
  static ProjectVolumes read(ProjectContext context, String stack) {
    context.api().prefetch(Stacks.servicesOf(stack), VolumeClient.path());
    var services = context.list(Service.class, Stacks.servicesOf(stack));
    if (services.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          "project %s is not deployed".formatted(stack),
          "`skep up` deploys it; `skep up --restore` also brings back its data from backups");
    }
    var volumes =
        new VolumeClient(context)
            .all().stream()
                .filter(it -> it.type() == VolumeType.LOCAL || it.type() == VolumeType.PER_NODE)
                .filter(it -> mountsOf(services, it).findAny().isPresent())
                .sorted(Comparator.comparing(VolumeInfo::name))
                .toList();
    if (volumes.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "project %s writes no volume that skep can back up".formatted(stack),
          "see `skep volume ls`; `skep swarm backup` backs up its variables with the swarm's state");
    }
    return new ProjectVolumes(stack, services, volumes);
  }

  private static Stream<Mount> mountsOf(List<Service> services, VolumeInfo volume) {
    return services.stream()
        .flatMap(
            service -> {
              var settings = ProjectBackup.of(service.labels());
              return service.spec().taskTemplate().containerSpec().mounts().stream()
                  .filter(mount -> !mount.readOnly() && isOf(mount, volume))
                  .filter(mount -> settings.filter(it -> it.excludes(mount)).isEmpty());
            });
  }

  private static boolean isOf(Mount mount, VolumeInfo volume) {
    return volume.name().matches(Pattern.quote(mount.source()).replace(SLOT, "\\E\\d+\\Q"));
  }

  /// Whether it was deployed with `x-skep-backup`.
  boolean hasSettings() {
    return services.stream().anyMatch(service -> ProjectBackup.of(service.labels()).isPresent());
  }

  boolean hasPlan() {
    return volumes.stream().anyMatch(it -> it.backup().flatMap(BackupInfo::plan).isPresent());
  }

  /// @param words short names, full names, or paths of the project's directories; none: all
  List<VolumeInfo> named(List<String> words) {
    return words.isEmpty() ? volumes : words.stream().map(this::named).toList();
  }

  private VolumeInfo named(String word) {
    return Stream.of(word, stack + "_" + word)
        .flatMap(name -> volumes.stream().filter(volume -> hasName(volume, name)))
        .findFirst()
        .orElseThrow(
            () ->
                new UserError(
                    Exit.NOT_FOUND,
                    "project %s backs up no volume \"%s\"".formatted(stack, word),
                    "its volumes: " + volumes.stream().map(this::shown).collect(joining(", "))));
  }

  private boolean hasName(VolumeInfo volume, String name) {
    return volume.name().equals(name)
        || mountsOf(services, volume).anyMatch(it -> ProjectBackup.namesOf(it).contains(name));
  }

  private String shown(VolumeInfo volume) {
    return mountsOf(services, volume)
        .flatMap(mount -> ProjectBackup.namesOf(mount).stream().skip(1))
        .findFirst()
        .orElse(volume.name().replaceFirst("^" + Pattern.quote(stack + "_"), ""));
  }
}
