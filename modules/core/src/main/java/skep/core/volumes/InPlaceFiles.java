package skep.core.volumes;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.store.ClusterState;
import skep.model.Service;
import skep.model.StackOrigin;
import skep.spec.DataMounts;
import skep.spec.ProjectData;
import skep.spec.ProjectData.DataItem;
import skep.spec.ProjectVolume;

/// The writable single files of projects that run in place. Only backups know them, under the names
/// of [ProjectVolume#nameOfHostFile]. They have no volume and no home.
public final class InPlaceFiles {
  private InPlaceFiles() {}

  /// A service that writes a file.
  ///
  /// @param isOnlyData whether the service writes nothing else that is backed up
  public record FileWriter(Service service, String nodeId, boolean isOnlyData) {}

  /// By the name of each file that needs backups of its own.
  public static SortedMap<String, List<FileWriter>> all(ClusterState state) {
    var files = new TreeMap<String, List<FileWriter>>();
    for (var origin : state.all(StackOrigin.KIND).values()) {
      origin
          .inPlace()
          .flatMap(site -> state.node(site.nodeId()))
          .ifPresent(node -> add(files, servicesOf(state, origin.id()), node.id()));
    }
    return files;
  }

  /// Empty for any other name.
  static List<FileWriter> writers(ClusterState state, String name) {
    return ProjectVolume.hostFile(name).isEmpty()
        ? List.of()
        : all(state).getOrDefault(name, List.of());
  }

  private static List<Service> servicesOf(ClusterState state, String stack) {
    return state.services().values().stream().filter(it -> it.stack().equals(stack)).toList();
  }

  private static void add(
      SortedMap<String, List<FileWriter>> files, List<Service> services, String nodeId) {
    if (services.stream()
        .allMatch(it -> DataMounts.writableBinds(it.taskSpec().containerSpec()).isEmpty())) {
      return;
    }
    var data = ProjectData.of(services.stream().map(Service::spec).toList(), List.of());
    for (var service : services) {
      var written =
          data.items().stream()
              .filter(item -> item.needsBackup() && item.services().contains(service.name()))
              .toList();
      for (var item : written.stream().filter(DataItem::isFileToBackUp).toList()) {
        files
            .computeIfAbsent(ProjectVolume.nameOfHostFile(item.name()), _ -> new ArrayList<>())
            .add(new FileWriter(service, nodeId, written.size() == 1));
      }
    }
  }
}
