package skep.project.up;

import static java.util.stream.Collectors.toSet;
import static skep.project.up.KeptLines.path;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import skep.model.ContainerSpec.Mount;
import skep.model.ProjectMount;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.project.files.HostMounts;
import skep.spec.DataMounts;
import skep.text.Value;
import skep.tree.Utf8Paths;

/// Finds the volumes and host directories of another copy that a project would write. Pure.
final class DataClashes {
  private final ProjectCopies copies;
  private final Map<String, String> owners;
  private final ClashReport report;

  /// What this project's deployed services write already.
  private final Set<DataStore> written;

  /// What belongs to other copies, each with the first service that mounts it.
  private final Map<DataStore, String> taken = new LinkedHashMap<>();

  /// @param owners by the name of a volume, the project that has mounted it last
  DataClashes(ProjectCopies copies, Map<String, String> owners, ClashReport report) {
    this.copies = copies;
    this.owners = owners;
    this.report = report;
    this.written =
        copies.own().stream()
            .flatMap(DataClashes::mounts)
            .filter(mount -> !mount.readOnly())
            .flatMap(mount -> stores(mount).stream())
            .collect(toSet());
    // A copy that only reads the original's data does not own it.
    for (var other : copies.services()) {
      mounts(other)
          .filter(mount -> !mount.readOnly() || copies.isCopyOf(other.stack()))
          .flatMap(mount -> stores(mount).stream())
          .forEach(store -> taken.putIfAbsent(store, other.name()));
    }
  }

  private enum StoreKind {
    VOLUME,
    HOST_PATH,
    /// What a volume's driver mounts, such as an NFS export.
    DEVICE
  }

  /// Where a mount's data is.
  private record DataStore(StoreKind kind, String name) {
    boolean overlaps(DataStore other) {
      return equals(other)
          || (kind == StoreKind.HOST_PATH
              && other.kind == kind
              && (name.startsWith(other.name + "/") || other.name.startsWith(name + "/")));
    }

    @Override
    public String toString() {
      return kind == StoreKind.VOLUME ? "volume " + name : name;
    }
  }

  void check(ServiceSpec spec) {
    for (var mount : spec.taskTemplate().containerSpec().mounts()) {
      var stores = mount.readOnly() ? List.<DataStore>of() : stores(mount);
      if (stores.isEmpty() || stores.stream().anyMatch(written::contains)) {
        continue;
      }
      for (var store : stores) {
        var owner = owner(store);
        if (owner.isPresent()) {
          report.data.add(
              "%s would write %s, which has the data of %s"
                  .formatted(spec.name(), store, owner.get()));
          separate(spec, mount);
          break;
        }
      }
    }
  }

  /// The original owns its volumes also when it is down.
  private Optional<String> owner(DataStore store) {
    // Files of the project are sent, unless `stack deploy` has bound this very directory.
    boolean isOfProject = (store.name + "/").startsWith(copies.app().directory() + "/");
    for (var other : taken.entrySet()) {
      if (isOfProject ? store.equals(other.getKey()) : store.overlaps(other.getKey())) {
        return Optional.of(other.getValue());
      }
    }
    return Optional.ofNullable(owners.get(store.name))
        .filter(stack -> stack.equals(copies.usualName()) && copies.isCopyOf(stack));
  }

  private static Stream<Mount> mounts(Service service) {
    return service.spec().taskTemplate().containerSpec().mounts().stream();
  }

  private List<DataStore> stores(Mount mount) {
    if (mount.type().equals("bind")) {
      return hostPath(mount.source());
    }
    if (!DataMounts.isNamedVolume(mount)) {
      return List.of();
    }
    var project = ProjectMount.of(mount).filter(ProjectMount::isHostDirectory);
    if (project.isPresent()) {
      return hostPath(project.get().path() + "/" + project.get().subpath());
    }
    var options = mount.volumeOptions().at("DriverConfig.Options");
    var device = options.get("device").text();
    var server = options.get("o").text().replaceFirst("^(?:.*,)?addr=([^,]*).*$|.*", "$1");
    var behind =
        device.isEmpty() || options.get("type").text().equals("tmpfs")
            ? List.<DataStore>of()
            : options.get("o").text().contains("bind")
                ? hostPath(device)
                : List.of(new DataStore(StoreKind.DEVICE, server + device));
    return Stream.concat(
            Stream.of(new DataStore(StoreKind.VOLUME, mount.source())), behind.stream())
        .toList();
  }

  private List<DataStore> hostPath(String source) {
    var path = Utf8Paths.of(copies.app().directory()).resolve(Utf8Paths.of(source)).normalize();
    return HostMounts.isSystemPath(path)
        ? List.of()
        : List.of(new DataStore(StoreKind.HOST_PATH, Utf8Paths.text(path)));
  }

  private void separate(ServiceSpec spec, Mount mount) {
    var stack = copies.app().name();
    if (mount.type().equals("bind")) {
      var source =
          Utf8Paths.of("/srv/" + stack + "/" + mount.source().replaceAll("^/srv/|\\.\\./", ""));
      report.patch.add(
          path(List.of("services", ComposePatch.serviceKey(stack, spec)), "volumes"),
          Value.of(Utf8Paths.text(source.normalize()) + ":" + mount.target()));
    } else {
      for (var key : report.keysOf("volumes", stack, mount.source())) {
        report.patch.clear(List.of("volumes", key));
      }
    }
  }
}
