package skep.project.env;

import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.compose.StackSpecs;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.Mount;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StandbyPolicy;
import skep.project.stack.SpecJson;
import skep.spec.BackupOptions;
import skep.spec.DataMounts;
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

  public static boolean asksForStandby(Service service) {
    return service.taskSpec().containerSpec().mounts().stream()
        .anyMatch(
            mount -> DataMounts.spec(mount).labels().containsKey(StandbyPolicy.INTERVAL_LABEL));
  }

  /// Labels all writable mounts as needing no backup, so that their missing backup is not reported.
  ///
  /// @param specs with their final mounts
  public static StackSpecs excluded(StackSpecs specs) {
    var services = new TreeMap<>(specs.services());
    services.replaceAll((_, spec) -> {
      var names = String.join("\n", written(SpecJson.read(spec)));
      return names.isEmpty()
          ? spec
          : SpecJson.withLabel(spec, ProjectBackup.NO_BACKUP_LABEL, names);
    });
    return specs.withServices(services);
  }

  /// Adds a label that lists the read-only mounts that neither a fresh clone nor a backup would
  /// contain.
  public static StackSpecs withUntracked(StackSpecs specs, Predicate<String> isUntracked) {
    var saved = SpecJson.read(specs).values().stream().flatMap(it -> written(it).stream()).toList();
    var services = new TreeMap<>(specs.services());
    services.replaceAll((_, spec) -> {
      var parsed = SpecJson.read(spec);
      var paths =
          parsed.taskTemplate().containerSpec().mounts().stream()
              .filter(it -> it.readOnly() && it.source().startsWith("./"))
              .filter(_ -> ProjectBackup.of(parsed.labels()).isPresent())
              .map(Mount::source)
              .filter(path -> saved.stream().noneMatch(it -> DataMounts.isWithin(path, it)))
              .filter(path -> isUntracked.test(path.substring(2)))
              .toList();
      return paths.isEmpty()
          ? spec
          : SpecJson.withLabel(spec, ComposeLabels.UNTRACKED, String.join("\n", paths));
    });
    return specs.withServices(services);
  }

  private static List<String> written(ServiceSpec spec) {
    return spec.taskTemplate().containerSpec().mounts().stream()
        .filter(mount -> !mount.type().equals("tmpfs") && !mount.readOnly())
        .map(Mount::source)
        .toList();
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
    services.replaceAll((name, spec) ->
        !having.isEmpty() && !having.contains(name) && hasNeedless(SpecJson.read(spec))
            ? withoutOwn(spec)
            : spec);
    return specs.withServices(services);
  }

  private static boolean hasNeedless(ServiceSpec spec) {
    return spec.labels().containsKey(ProjectBackup.LABEL_PREFIX + ProjectBackup.VERIFY_COMMAND)
        && written(spec).isEmpty();
  }
}
