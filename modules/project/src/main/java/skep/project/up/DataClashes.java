package skep.project.up;

import static java.util.stream.Collectors.toCollection;
import static skep.project.up.KeptLines.path;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import skep.compose.StackSpecs;
import skep.model.ContainerSpec.Mount;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.StackOrigin.WrittenPaths;
import skep.project.files.HostMounts;
import skep.project.stack.SpecJson;
import skep.protocol.tree.Utf8Paths;
import skep.spec.DataMounts;
import skep.spec.ProjectMount;
import skep.text.Value;

/// Finds the volumes and host directories of another copy that a project would write. Pure.
final class DataClashes {
  private final ProjectCopies copies;
  private final Map<String, String> owners;
  private final ClashReport report;

  /// What this stack writes already, or wrote before it went down.
  private final Set<DataStore> written;

  /// What belongs to other copies, each with the first service that mounts it, or its stack.
  private final Map<DataStore, String> taken = new LinkedHashMap<>();

  /// @param owners by the name of a volume, the project that has mounted it last
  /// @param origins of all stacks, which also know the host data of those that are down
  DataClashes(
      ProjectCopies copies,
      Map<String, String> owners,
      List<StackOrigin> origins,
      ClashReport report) {
    this.copies = copies;
    this.owners = owners;
    this.report = report;
    this.written =
        copies.own().stream()
            .flatMap(DataClashes::mounts)
            .filter(mount -> !mount.readOnly())
            .flatMap(mount -> stores(mount).stream())
            .collect(toCollection(HashSet::new));
    // A copy that only reads the original's data does not own it.
    for (var other : copies.services()) {
      mounts(other)
          .filter(mount -> !mount.readOnly() || copies.isCopyOf(other.stack()))
          .flatMap(mount -> stores(mount).stream())
          .forEach(store -> taken.putIfAbsent(store, other.name()));
    }
    for (var origin : origins) {
      var recorded = origin.hostData().stream().flatMap(DataClashes::stores);
      if (origin.id().equals(copies.app().name())) {
        recorded.forEach(written::add);
      } else if (origin.id().equals(copies.usualName())
          || origin.hostData().filter(it -> it.project().equals(copies.usualName())).isPresent()) {
        recorded.forEach(store -> taken.putIfAbsent(store, origin.id()));
      }
    }
  }

  /// The record of what a deployment writes on the hosts.
  ///
  /// @param specs with their final mounts
  /// @param kept the stored record, if the deployment leaves services out
  static WrittenPaths hostData(
      String project, String directory, StackSpecs specs, Optional<WrittenPaths> kept) {
    var stores =
        Stream.concat(
                kept.stream().flatMap(DataClashes::stores),
                SpecJson.read(specs).values().stream()
                    .flatMap(spec -> spec.taskTemplate().containerSpec().mounts().stream())
                    .filter(mount -> !mount.readOnly())
                    .flatMap(mount -> stores(directory, mount).stream()))
            .toList();
    return new WrittenPaths(
        project, names(stores, StoreKind.HOST_PATH), names(stores, StoreKind.DEVICE));
  }

  private static List<String> names(List<DataStore> stores, StoreKind kind) {
    return stores.stream()
        .filter(it -> it.kind == kind)
        .map(DataStore::name)
        .distinct()
        .sorted()
        .toList();
  }

  private static Stream<DataStore> stores(WrittenPaths data) {
    return Stream.concat(
        data.directories().stream().map(path -> new DataStore(StoreKind.HOST_PATH, path)),
        data.devices().stream().map(device -> new DataStore(StoreKind.DEVICE, device)));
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
    return stores(copies.app().directory(), mount);
  }

  private static List<DataStore> stores(String directory, Mount mount) {
    if (mount.type().equals("bind")) {
      return hostPath(directory, mount.source());
    }
    if (!DataMounts.isNamedVolume(mount)) {
      return List.of();
    }
    var project = ProjectMount.of(mount).filter(ProjectMount::isHostDirectory);
    if (project.isPresent()) {
      return hostPath(directory, project.get().path() + "/" + project.get().subpath());
    }
    var options = mount.volumeOptions().at("DriverConfig.Options");
    var device = options.get("device").text();
    var server = options.get("o").text().replaceFirst("^(?:.*,)?addr=([^,]*).*$|.*", "$1");
    var behind =
        device.isEmpty() || options.get("type").text().equals("tmpfs")
            ? List.<DataStore>of()
            : options.get("o").text().contains("bind")
                ? hostPath(directory, device)
                : List.of(new DataStore(StoreKind.DEVICE, server + device));
    return Stream.concat(
            Stream.of(new DataStore(StoreKind.VOLUME, mount.source())), behind.stream())
        .toList();
  }

  private static List<DataStore> hostPath(String directory, String source) {
    var path = Utf8Paths.of(directory).resolve(Utf8Paths.of(source)).normalize();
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
