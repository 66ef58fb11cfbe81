package skep.project.up;

import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.common.Wait;
import skep.compose.StackSpecs;
import skep.core.access.Owners;
import skep.core.volumes.InPlaceVolumes;
import skep.model.BackupInfo;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.ProjectMount;
import skep.model.Service;
import skep.model.StackOrigin.InPlaceSite;
import skep.model.Task;
import skep.model.VolumeInfo;
import skep.project.origin.OriginList;
import skep.project.stack.SpecJson;
import skep.project.stack.StackWrite;
import skep.project.volume.VolumeClient;
import skep.text.Value;
import skep.tree.Utf8Paths;

/// Where a stack runs in place before and after a deployment.
///
/// If these differ, its services are removed and created again. Then nothing writes the old place
/// any more, and no rollback can lead back to data that has become outdated.
public record SiteChange(
    ProjectContext context,
    String stack,
    Optional<InPlaceSite> before,
    Optional<InPlaceSite> after) {
  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration DELETION_TIMEOUT = Duration.ofMinutes(1);

  /// Forgets that a stack without services ran in place. Its directory stays.
  public static void forget(ProjectContext context, String stack) {
    var site = OriginList.site(context, stack);
    if (site.isPresent()) {
      var _ = new StackWrite(stack, Value.noFields()).changingSite(true).send(context);
      new SiteChange(context, stack, site, Optional.empty()).removeUnusedVolumes();
      context.line(
          "%s no longer runs in place; the files in %s stay".formatted(stack, site.get().text()));
    }
  }

  boolean isChange() {
    return !before.equals(after);
  }

  /// Whether the data leaves the directory for volumes.
  boolean isMove() {
    return before.isPresent() && after.isEmpty();
  }

  /// The services that have to go before the deployment, with the jobs of `run`.
  List<Service> leaving() {
    return isChange()
        ? context.list(Service.class, ApiPath.of("services")).stream()
            .filter(service -> Owners.stackOf(service.spec()).equals(stack))
            .toList()
        : List.of();
  }

  /// @param missing the deployed services that this run would not create again
  /// @throws UserError if there are any
  void requireWhole(List<String> missing) {
    if (isChange() && !missing.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "this changes where all of %s runs, and this run leaves out %s"
              .formatted(stack, String.join(", ", missing)),
          "use `skep up` without names of services, with --profile or --remove-orphans; nothing was changed");
    }
  }

  /// A directory that is left out would later be filled from whichever checkout deploys it.
  ///
  /// @param specs with their final mounts
  /// @throws UserError if a directory that services wrote gets no volume
  void requireAllData(StackSpecs specs) {
    if (!isMove()) {
      return;
    }
    var project = Utf8Paths.of(before.orElseThrow().directory());
    var copied =
        specs.services().values().stream()
            .flatMap(spec -> SpecJson.mounts(spec).stream())
            .flatMap(mount -> ProjectMount.of(mount.parsed()).stream())
            .map(mount -> project.resolve(Utf8Paths.of(mount.path())).normalize())
            .toList();
    for (var volume : volumes()) {
      var directory = Utf8Paths.of(InPlaceVolumes.directory(volume.name()).orElseThrow());
      if (Files.exists(directory) && copied.stream().noneMatch(directory::startsWith)) {
        throw new UserError(
            Exit.CONFLICT,
            "no service of this run writes %s, so its data would stay behind"
                .formatted(Utf8Paths.text(directory)),
            "include its service with --profile, or leave it behind with `skep volume rm %s`; nothing was changed"
                .formatted(volume.name()));
      }
    }
  }

  /// The volumes of the earlier directory that no other stack mounts.
  private List<VolumeInfo> volumes() {
    var prefix = before.orElseThrow().directory() + "/";
    return new VolumeClient(context)
        .all().stream()
            .filter(
                volume ->
                    InPlaceVolumes.directory(volume.name())
                        .filter(path -> (path + "/").startsWith(prefix))
                        .isPresent())
            .filter(volume -> volume.services().stream().allMatch(it -> it.startsWith(stack + "_")))
            .toList();
  }

  /// Removes the services, and waits until their containers have ended.
  void takeDown(List<Service> services, Duration timeout) {
    KeptChanges.warnOfLoss(context, services);
    context.line(
        "removing the services of %s first; if this command fails, `skep up` brings them back as they were"
            .formatted(stack));
    services.forEach(service -> context.api().delete(ApiPath.of("services", service.id())));
    var ids = services.stream().map(Service::id).toList();
    var exit =
        new Wait(context.pacer(), timeout, POLL)
            .until(context, "", () -> haveEnded(ids), () -> Exit.TIMED_OUT);
    if (exit != Exit.OK) {
      throw new UserError(
          exit,
          "tasks of %s are still ending, so nothing was deployed".formatted(stack),
          "when `skep stack ps %s` shows none, run this command again".formatted(stack));
    }
  }

  /// A host that has joined again leaves its tasks on a node that stays down.
  private boolean haveEnded(List<String> serviceIds) {
    var up =
        context.list(Node.class, ApiPath.of("nodes")).stream()
            .filter(node -> node.status().state() != NodeState.DOWN)
            .map(Node::id)
            .toList();
    return context.list(Task.class, ApiPath.of("tasks")).stream()
        .filter(task -> serviceIds.contains(task.serviceId()))
        .allMatch(
            task -> task.state().isTerminal() || task.nodeId().filter(up::contains).isEmpty());
  }

  /// Comes after the deployment.
  void finish() {
    if (!isChange()) {
      return;
    }
    if (before.isPresent()) {
      removeUnusedVolumes();
    }
    context.line(
        after.isPresent()
            ? "%s runs in place, in %s".formatted(stack, after.get().text())
            : "%s is movable now: its data is in volumes, and %s is no longer the data"
                .formatted(stack, before.orElseThrow().directory()));
  }

  /// Otherwise a schedule would go on backing up a directory that is no longer the data.
  private void removeUnusedVolumes() {
    for (var volume : volumes()) {
      if (!volume.services().isEmpty()) {
        continue;
      }
      if (volume.backup().flatMap(BackupInfo::nextRun).isPresent()) {
        context.warn(
            "note: the backup schedule of %s ends; one that x-skep-backup sets follows the data"
                .formatted(volume.name()));
      }
      if (!remove(volume.name())) {
        context.warn(
            "warning: volume %1$s is left over; `skep volume rm %1$s` removes it, and leaves its files"
                .formatted(volume.name()));
      }
    }
  }

  private boolean remove(String volume) {
    try {
      return new Wait(context.pacer(), DELETION_TIMEOUT, POLL)
              .until(
                  context,
                  "",
                  () -> context.api().delete(VolumeClient.path(volume)).isBlank(),
                  () -> Exit.TIMED_OUT)
          == Exit.OK;
    } catch (ApiException e) {
      return e.status() == 404;
    }
  }
}
