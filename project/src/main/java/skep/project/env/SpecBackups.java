package skep.project.env;

import java.util.List;
import java.util.TreeMap;
import skep.compose.StackSpecs;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.project.stack.SpecJson;
import skep.spec.BackupOptions;
import skep.spec.ProjectBackup;
import skep.text.Value;

/// The backup settings in a service's spec: the labels that `x-skep-backup` gives to the service,
/// and those of its volumes. Pure.
public final class SpecBackups {

  private SpecBackups() {}

  public static boolean areIn(Value spec) {
    return !without(spec).equals(spec);
  }

  public static Value without(Value spec) {
    return SpecJson.withoutVolumeLabels(
        withoutOwn(spec), label -> label.startsWith(BackupOptions.LABEL_PREFIX));
  }

  private static Value withoutOwn(Value spec) {
    return SpecJson.withoutLabels(spec, label -> label.startsWith(ProjectBackup.LABEL_PREFIX));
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
            !having.isEmpty() && !having.contains(name) && hasNeedless(SpecJson.read(spec))
                ? withoutOwn(spec)
                : spec);
    return specs.withServices(services);
  }

  private static boolean hasNeedless(ServiceSpec spec) {
    return spec.labels().containsKey(ProjectBackup.LABEL_PREFIX + ProjectBackup.VERIFY_COMMAND)
        && spec.taskTemplate().containerSpec().mounts().stream()
            .allMatch(mount -> mount.type().equals("tmpfs") || mount.readOnly());
  }
}
