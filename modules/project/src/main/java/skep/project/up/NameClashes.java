package skep.project.up;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import skep.model.ClusterObject;
import skep.model.Network;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.spec.BackupOptions;
import skep.spec.DataMounts;
import skep.spec.ProjectBackup;
import skep.text.Value;

/// Finds the names that a Compose file fixes, so that two copies of the project have the same.
/// Pure.
record NameClashes(ProjectCopies copies, List<Network> networks, ClashReport report) {
  private static final String PROJECT_REPOSITORY = ProjectBackup.LABEL_PREFIX + "repo";
  private static final String VOLUME_REPOSITORY = BackupOptions.LABEL_PREFIX + "repo";

  private String stack() {
    return copies.app().name();
  }

  /// A deployment would be refused a network, and would overwrite a secret or config.
  ///
  /// @param kind the top-level key
  /// @param wanted the project's, by name
  void objects(String kind, Map<String, Value> wanted, List<? extends ClusterObject> present) {
    var stacks = copies.services().stream().map(Service::stack).toList();
    for (var object : present) {
      if (wanted.containsKey(object.name())
          && stacks.contains(object.stack())
          && copies.own().stream().noneMatch(own -> own.uses().contains(object.id()))) {
        report.names.add(
            "%s %s belongs to %s".formatted(object.kind().word(), object.name(), object.stack()));
        for (var key : report.keysOf(kind, stack(), object.name())) {
          report.patch.put(List.of(kind, key, "name"), Value.of(stack() + "_" + key));
        }
      }
    }
  }

  void check(ServiceSpec spec) {
    var key = ComposePatch.serviceKey(stack(), spec);
    aliases(spec, key);
    repositories(spec);
  }

  /// Each stack finds its own service under a name, but a proxy in a shared network finds both.
  private void aliases(ServiceSpec spec, String key) {
    var at = List.of("services", key, "container_name");
    for (var use : spec.taskTemplate().networks()) {
      if (copies.app().specs().networks().containsKey(use.target())) {
        continue;
      }
      for (var alias : use.aliases()) {
        for (var other : copies.services()) {
          if (!hasAlias(other, use.target(), alias)
              || copies.own().stream().anyMatch(own -> hasAlias(own, use.target(), alias))) {
            continue;
          }
          var text =
              "in network %s, the name %s leads to %s".formatted(use.target(), alias, other.name());
          if (!alias.equals(key) && report.inFile(at).text().equals(alias)) {
            report.names.add(text);
            report.patch.put(at, Value.of(stack() + "-" + key));
          } else {
            report.warnings.add(
                "%s, and will to %s too; other stacks must use these full names"
                    .formatted(text, spec.name()));
          }
        }
      }
    }
  }

  private boolean hasAlias(Service service, String network, String alias) {
    var ids =
        networks.stream().filter(each -> each.name().equals(network)).map(Network::id).toList();
    return service.spec().taskTemplate().networks().stream()
        .anyMatch(use -> ids.contains(use.target()) && use.aliases().contains(alias));
  }

  /// Snapshots are kept apart by their volumes' names.
  private void repositories(ServiceSpec spec) {
    for (var repository : repositoriesOf(spec)) {
      if (copies.own().stream().anyMatch(own -> repositoriesOf(own.spec()).contains(repository))) {
        continue;
      }
      for (var other : copies.services()) {
        if (repositoriesOf(other.spec()).contains(repository)) {
          report.warnings.add(
              "%s backs up into the repository of %s, and can read its snapshots; give it another repo, or none"
                  .formatted(stack(), other.stack()));
          if (repository.equals(spec.labels().get(PROJECT_REPOSITORY))) {
            report.patch.reset(List.of(ProjectBackup.KEY));
          }
        }
      }
    }
  }

  private static List<String> repositoriesOf(ServiceSpec spec) {
    return Stream.concat(
            Stream.of(spec.labels().getOrDefault(PROJECT_REPOSITORY, "")),
            spec.taskTemplate().containerSpec().mounts().stream()
                .map(mount -> DataMounts.spec(mount).labels().getOrDefault(VOLUME_REPOSITORY, "")))
        .filter(repository -> !repository.isEmpty())
        .toList();
  }
}
