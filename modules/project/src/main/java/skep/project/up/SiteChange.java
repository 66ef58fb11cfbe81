package skep.project.up;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.compose.StackSpecs;
import skep.core.access.Owners;
import skep.core.volumes.InPlaceVolumes;
import skep.model.Service;
import skep.model.StackOrigin.InPlaceSite;
import skep.project.origin.ThisNode;
import skep.project.stack.SpecJson;
import skep.protocol.model.VolumeInfo;
import skep.protocol.tree.Utf8Paths;
import skep.spec.ProjectMount;

/// Where a stack runs in place before and after a deployment.
///
/// If these differ, its services are removed and created again. Then nothing writes the old place
/// any more, and no rollback can lead back to data that has become outdated.
public record SiteChange(String stack, Optional<InPlaceSite> before, Optional<InPlaceSite> after) {
  boolean isChange() {
    return !before.equals(after);
  }

  /// Whether the data leaves the directory for volumes.
  boolean isMove() {
    return before.isPresent() && after.isEmpty();
  }

  /// The services that have to go before the deployment, with the jobs of `run`.
  List<Service> leaving(PlanContext context) {
    return isChange()
        ? context.get(ServicesApi.list()).stream()
            .filter(service -> Owners.stackOf(service.spec()).equals(stack))
            .sorted(Comparator.comparing(Service::name))
            .toList()
        : List.of();
  }

  /// @param missing the deployed services that this run would not create again
  /// @throws UserError if there are any
  void requireWhole(List<String> missing) {
    if (isChange() && !missing.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "changing where %s runs needs all of its services, but the command leaves out %s"
              .formatted(stack, String.join(", ", missing)),
          "use `skep up` without names of services, with --profile or --remove-orphans; nothing was changed");
    }
  }

  /// A directory that is left out would later be filled from whichever checkout deploys it.
  ///
  /// @param specs with their final mounts
  /// @throws UserError if a directory that services wrote gets no volume
  void requireAllData(PlanContext context, ThisNode here, StackSpecs specs) {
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
    for (var volume : volumes(context)) {
      var directory = Utf8Paths.of(InPlaceVolumes.directory(volume.name()).orElseThrow());
      if (here.exists(directory) && copied.stream().noneMatch(directory::startsWith)) {
        throw new UserError(
            Exit.CONFLICT,
            "no service of this run writes %s, so its data would stay behind"
                .formatted(Utf8Paths.text(directory)),
            "include its service with --profile, or leave it behind: remove that service, and run `skep volume rm %s`; nothing was changed"
                .formatted(volume.name()));
      }
    }
  }

  /// The volumes of the earlier directory that no other stack mounts.
  List<VolumeInfo> volumes(PlanContext context) {
    var prefix = before.orElseThrow().directory() + "/";
    return context.get(VolumesApi.list()).stream()
        .filter(volume ->
            InPlaceVolumes.directory(volume.name())
                .filter(path -> (path + "/").startsWith(prefix))
                .isPresent())
        .filter(volume -> volume.services().stream().allMatch(it -> it.startsWith(stack + "_")))
        .toList();
  }
}
