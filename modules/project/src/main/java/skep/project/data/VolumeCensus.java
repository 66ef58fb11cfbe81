package skep.project.data;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.common.VolumesApi;
import skep.core.volumes.InPlaceVolumes;
import skep.model.ClusterObject;
import skep.model.Service;
import skep.model.Volume;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.VolumeState;
import skep.protocol.model.VolumeInfo.VolumeType;

/// The swarm's volumes, and where projects mount them or did. Pure, except for {@link #read}.
///
/// @param homes tell which services used a volume that has no history
public record VolumeCensus(List<VolumeInfo> volumes, List<Service> services, List<Volume> homes) {

  /// A mount of a volume that has data.
  ///
  /// @param project empty if it is not known
  record FormerMount(String project, DataMount mount) {
    boolean isOf(String name) {
      return project.isEmpty() ? mount.service().startsWith(name + "_") : project.equals(name);
    }
  }

  /// Requests what [#read] always needs.
  public static void prefetch(PlanContext context) {
    context.prefetch(VolumesApi.list(), ServicesApi.list());
  }

  public static VolumeCensus read(PlanContext context) {
    prefetch(context);
    var volumes = context.get(VolumesApi.list());

    return new VolumeCensus(
        volumes,
        context.get(ServicesApi.list()).stream()
            .filter(service -> service.labels().containsKey(ClusterObject.STACK_LABEL))
            .toList(),
        volumes.stream().anyMatch(VolumeCensus::isUnknown)
            ? context.get(VolumesApi.homes())
            : List.of());
  }

  private static boolean isUnknown(VolumeInfo volume) {
    return volume.services().isEmpty()
        && VolumeHistory.of(volume).project().isEmpty()
        && !InPlaceVolumes.isOne(volume.name());
  }

  /// The project whose data a volume has; empty if it is not known.
  public static String projectOf(VolumeInfo volume) {
    return VolumeHistory.of(volume).project();
  }

  /// Returns the project's volumes, including those that `down` has left behind.
  public static Stream<VolumeInfo> volumesOf(PlanContext context, String project) {
    return context.get(VolumesApi.list()).stream()
        .filter(volume -> projectOf(volume).equals(project));
  }

  static String stackOf(Service service) {
    return service.labels().getOrDefault(ClusterObject.STACK_LABEL, "");
  }

  List<Service> servicesOf(String project) {
    return services.stream().filter(service -> stackOf(service).equals(project)).toList();
  }

  boolean isDeployed(String service) {
    return services.stream().anyMatch(each -> each.name().equals(service));
  }

  List<VolumeInfo> volumesOf(DataMount mount) {
    return volumes.stream().filter(volume -> mount.mounts(volume.name())).toList();
  }

  static boolean isLocal(VolumeInfo volume) {
    return volume.type() == VolumeType.LOCAL || volume.type() == VolumeType.PER_NODE;
  }

  /// Data that is missing counts: a standby copy or a backup may have it.
  static boolean hasData(VolumeInfo volume) {
    return volume.state() == VolumeState.MISSING
        || volume.copies().stream().anyMatch(CopyInfo::exists);
  }

  List<VolumeInfo> dataOf(DataMount mount) {
    return volumesOf(mount).stream().filter(each -> isLocal(each) && hasData(each)).toList();
  }

  /// The services that mount one of the mount's volumes now.
  List<String> usersOf(DataMount mount) {
    return volumesOf(mount).stream().flatMap(each -> each.services().stream()).distinct().toList();
  }

  boolean isMountedOutside(String project, DataMount mount) {
    return !servicesOf(project).stream().map(Service::name).toList().containsAll(usersOf(mount));
  }

  /// For each path, what a service mounts now, or else what it is known to have mounted last.
  List<FormerMount> formerMounts() {
    var all = new ArrayList<FormerMount>();
    for (var service : services) {
      DataMount.of(service).forEach(mount -> all.add(new FormerMount(stackOf(service), mount)));
    }
    var deployed = all.stream().map(FormerMount::mount).toList();
    for (var volume : volumes) {
      var history = VolumeHistory.of(volume);
      history.mounts().stream()
          .filter(mount -> deployed.stream().noneMatch(mount::hasPlaceOf))
          .forEach(mount -> all.add(new FormerMount(history.project(), mount)));
    }
    var known = all.stream().map(each -> each.mount().service()).toList();
    var unknown = volumes.stream().filter(VolumeCensus::isUnknown).map(VolumeInfo::name).toList();
    for (var volume : homes) {
      volume.homes().stream()
          .filter(_ -> unknown.contains(volume.name()))
          .flatMap(home -> home.services().stream())
          .filter(service -> !known.contains(service) && !isDeployed(service))
          .map(service -> new FormerMount("", DataMount.somewhere(service, volume.name())))
          .forEach(all::add);
    }
    return all.stream().distinct().filter(each -> !dataOf(each.mount()).isEmpty()).toList();
  }
}
