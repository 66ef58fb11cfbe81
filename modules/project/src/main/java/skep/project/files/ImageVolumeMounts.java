package skep.project.files;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.compose.ComposeMounts.VolumesFrom;
import skep.model.ClusterObject;
import skep.model.ContainerSpec.Mount;
import skep.model.Volume.Storage;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.MountSources.DeclaredVolumes;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.tree.Utf8Paths;
import skep.spec.DataMounts;
import skep.text.Value;

/// Mounts a named volume at each `VOLUME` of an image that nothing else mounts. The scheduler must
/// know of it before the first task, so an image that no node has is pulled on one.
///
/// The volume of a one-shot or job is scratch, unless another service inherits it. A migration in a
/// database's image never writes there, and a home would stop all deployments when its host dies.
record ImageVolumeMounts(NodeReader reader, SwarmFacts facts, FilePlan plan) {
  /// @param mayPull false for a dry run
  /// @return by service, what its image declares, where that is known
  SortedMap<String, DeclaredVolumes> add(
      List<ServiceMounts> services, List<VolumesFrom> volumesFrom, boolean mayPull) {
    var unknown = services.stream().filter(it -> mayPull && reported(image(it)).isEmpty()).toList();
    var pulled = new ImagePulls(reader, facts).declared(unknown);
    var own = new TreeMap<String, SortedMap<Path, MountJson>>();
    var images = new TreeMap<String, DeclaredVolumes>();
    for (var service : services) {
      var image =
          reported(image(service)).or(() -> Optional.ofNullable(pulled.get(image(service))));
      image.ifPresent(found -> images.put(service.name(), found));
      var paths = image.map(DeclaredVolumes::paths);
      if (!mayPull && paths.isEmpty()) {
        plan.row(service.name(), "image", "not pulled yet; each VOLUME in it will get a volume");
      }
      own.put(service.name(), add(service, paths.orElseGet(() -> deployed(service)), volumesFrom));
    }
    new InheritedVolumes(facts, plan, services, own).add(volumesFrom);
    for (var service : services) {
      own.getOrDefault(service.name(), new TreeMap<>())
          .forEach((target, mount) -> show(service, target, mount));
    }
    return images;
  }

  private String image(ServiceMounts service) {
    return SwarmFacts.imageOf(service, facts.deployed());
  }

  private Optional<DeclaredVolumes> reported(String image) {
    var found =
        facts.sources().values().stream()
            .flatMap(node -> node.images().stream())
            .filter(each -> each.image().equals(image))
            .toList();
    var paths = new TreeSet<String>();
    found.forEach(each -> paths.addAll(each.paths()));
    var ports = found.stream().flatMap(each -> each.ports().stream()).distinct().sorted().toList();
    return found.isEmpty()
        ? Optional.empty()
        : Optional.of(new DeclaredVolumes(image, List.copyOf(paths), ports));
  }

  /// While the image is unknown, the service keeps the volumes that it has.
  private List<String> deployed(ServiceMounts service) {
    return facts.mountsOf(service.name()).stream()
        .filter(mount -> facts.mounts(mount, name(service, mount.target())))
        .map(Mount::target)
        .toList();
  }

  private static String name(ServiceMounts service, String target) {
    return DataMounts.anonymousVolume(service.name(), target);
  }

  /// @return the added mounts, by target
  private SortedMap<Path, MountJson> add(
      ServiceMounts service, List<String> paths, List<VolumesFrom> volumesFrom) {
    boolean isShared = volumesFrom.stream().anyMatch(from -> from.source().equals(service.name()));
    var added = new TreeMap<Path, MountJson>();
    for (var path : paths) {
      var target = Path.of("/").resolve(Utf8Paths.of(path)).normalize();
      if (!service.targets().contains(target)) {
        var mount = mount(facts.stack(), service.name(), target);
        if (service.runsToCompletion() && !isShared && !hasData(service, mount)) {
          mount = MountJson.of(DataMounts.asScratch(mount.json()));
        }
        service.put(mount);
        added.put(target, mount);
      }
    }
    return added;
  }

  /// Whether an earlier deployment has treated the volume as data, which it then remains.
  private boolean hasData(ServiceMounts service, MountJson mount) {
    var name = mount.source();
    return facts.mountsOf(service.name()).stream()
            .anyMatch(each ->
                facts.mounts(each, name) && DataMounts.spec(each).storage() != Storage.SCRATCH)
        || facts
            .volume(name.replace("{{.Task.Slot}}", "1"))
            .filter(volume -> !volume.copies(CopyRole.HOME).isEmpty())
            .isPresent();
  }

  /// The mount of a service's own volume for a `VOLUME`.
  static MountJson mount(String stack, String service, Path target) {
    var name = DataMounts.anonymousVolume(service, Utf8Paths.text(target));
    var labels = Map.of(ClusterObject.STACK_LABEL, Value.of(stack));
    return MountJson.of("volume", name, target, true).withLabels(labels);
  }

  private void show(ServiceMounts service, Path target, MountJson mount) {
    var name = mount.source();
    if (service.mountAt(target).equals(Optional.of(mount))
        && !facts.isMounted(service.name(), name)) {
      plan.row(
          "VOLUME " + Utf8Paths.text(target),
          (ServiceMounts.isScratch(mount) ? "scratch volume " : "volume ")
              + name.replace("{{.Task.Slot}}", "SLOT"),
          "declared by the image of " + service.name());
    }
  }
}
