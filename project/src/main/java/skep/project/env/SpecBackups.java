package skep.project.env;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import skep.compose.StackSpecs;
import skep.model.Service;
import skep.spec.BackupOptions;
import skep.spec.ProjectBackup;
import skep.text.Value;

/// The backup settings in a service's spec: the labels that `x-skep-backup` gives to the service,
/// and those of its volumes. Pure.
public final class SpecBackups {
  private static final String MOUNTS = "TaskTemplate.ContainerSpec.Mounts";
  private static final String OF_VOLUME = "VolumeOptions.Labels";

  private SpecBackups() {}

  public static boolean areIn(Value spec) {
    return !without(spec).equals(spec);
  }

  public static Value without(Value spec) {
    var plain = without(spec, "Labels", ProjectBackup.LABEL_PREFIX);
    var mounts = plain.at(MOUNTS).items();
    return mounts.isEmpty()
        ? plain
        : plain.with(
            MOUNTS,
            Value.list(mounts, mount -> without(mount, OF_VOLUME, BackupOptions.LABEL_PREFIX)));
  }

  private static Value without(Value owner, String path, String prefix) {
    var labels = new LinkedHashMap<>(owner.at(path).fields());
    return labels.keySet().removeIf(label -> label.startsWith(prefix))
        ? owner.with(path, new Value.Fields(labels))
        : owner;
  }

  /// With a `verify-command`, each service has settings of its own, which only an administrator may
  /// deploy. A service that writes no data needs none. One that has them already keeps them,
  /// because a deployer may not remove them either.
  public static StackSpecs withoutNeedless(StackSpecs specs, List<Service> deployed) {
    var having =
        deployed.stream()
            .filter(service -> ProjectBackup.of(service.labels()).isPresent())
            .map(Service::name)
            .toList();
    var services = new TreeMap<>(specs.services());
    services.replaceAll(
        (name, spec) ->
            !having.isEmpty() && !having.contains(name) && hasCommand(spec) && !writesData(spec)
                ? without(spec, "Labels", ProjectBackup.LABEL_PREFIX)
                : spec);
    return specs.withServices(services);
  }

  private static boolean hasCommand(Value spec) {
    return spec.get("Labels")
        .get(ProjectBackup.LABEL_PREFIX + ProjectBackup.VERIFY_COMMAND)
        .isPresent();
  }

  private static boolean writesData(Value spec) {
    return spec.at(MOUNTS).items().stream()
        .anyMatch(
            mount -> !mount.get("Type").text().equals("tmpfs") && !mount.get("ReadOnly").isTrue());
  }
}
