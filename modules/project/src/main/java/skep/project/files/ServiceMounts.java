package skep.project.files;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import skep.model.ClusterObject;
import skep.model.ComposeOrder;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.ServiceSpec;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileTarget;
import skep.model.StoredFile.SecretReference;
import skep.model.Volume;
import skep.project.data.DataMount;
import skep.project.data.VolumeAliases;
import skep.project.stack.SpecJson;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.tree.Utf8Paths;
import skep.spec.DataMounts;
import skep.spec.ProjectMount;
import skep.text.Value;

/// The mounts of one service of a stack document, while they are being rewritten.
final class ServiceMounts {

  private final String name;
  private final List<MountJson> mounts;

  /// The spec with the corrections of {@link #correctFile}, which `uncorrected` lacks.
  private Value corrected;

  private Value uncorrected;
  private ServiceSpec parsed;

  /// What earlier versions of skep mounted where this one differs, by target; see {@link
  /// EarlierForms}.
  private final Map<Path, Optional<MountJson>> earlierMounts = new TreeMap<>();

  /// Targets of mounts that are added later, and whether each is a single file.
  private final Map<Path, Boolean> reserved = new TreeMap<>();

  /// A bind mount as the Compose file has it.
  record BindMount(ServiceMounts service, MountJson mount) {
    String source() {
      return mount.source();
    }

    Path target() {
      return mount.target();
    }

    boolean isWritable() {
      return !mount.parsed().readOnly();
    }

    boolean createsSource() {
      return mount.createsSource();
    }

    /// Whether each task may have another source.
    boolean isTemplate() {
      return source().contains("{{");
    }
  }

  ServiceMounts(String name, Value spec) {
    this.name = name;
    this.corrected = spec;
    this.uncorrected = spec;
    this.parsed = SpecJson.read(spec);
    this.mounts = new ArrayList<>(SpecJson.mounts(spec));
  }

  static List<ServiceMounts> of(Map<String, Value> services) {
    return services.entrySet().stream()
        .map(each -> new ServiceMounts(each.getKey(), each.getValue()))
        .toList();
  }

  String name() {
    return name;
  }

  Value spec() {
    return with(corrected, mounts);
  }

  /// The spec without the corrections.
  Value earlierSpec() {
    return with(
        uncorrected,
        mounts.stream()
            .flatMap(each -> earlierMounts.getOrDefault(each.target(), Optional.of(each)).stream())
            .toList());
  }

  private static Value with(Value spec, List<MountJson> all) {
    return all.isEmpty() ? spec : SpecJson.withMounts(spec, all);
  }

  void setLabel(String label, String value) {
    uncorrected = SpecJson.withLabel(uncorrected, label, value);
    update(SpecJson.withLabel(corrected, label, value));
  }

  private void update(Value spec) {
    corrected = spec;
    parsed = SpecJson.read(spec);
  }

  String user() {
    return parsed.taskTemplate().containerSpec().user();
  }

  String image() {
    return parsed.taskTemplate().containerSpec().image();
  }

  boolean isGlobal() {
    return !parsed.mode().isReplicated();
  }

  /// Whether it is a job, or a one-shot that others wait for.
  boolean runsToCompletion() {
    return parsed.mode().isJob() || parsed.labels().containsKey(ComposeOrder.ONE_SHOT);
  }

  boolean allows(Node node) {
    return Constraint.allMet(parsed.taskTemplate().placement().constraints(), node);
  }

  List<BindMount> binds() {
    return mounts.stream()
        .filter(mount -> mount.parsed().type().equals("bind"))
        .map(mount -> new BindMount(this, mount))
        .toList();
  }

  List<DataMount> dataMounts() {
    return mounts.stream()
        .flatMap(mount -> DataMount.of(name, image(), mount.parsed()).stream())
        .toList();
  }

  /// Mounts the volumes that were kept under their earlier names.
  void resolve(VolumeAliases aliases) {
    UnaryOperator<MountJson> resolved =
        mount -> {
          var source = mount.source();
          var kept = aliases.resolve(source);
          return kept.equals(source) || !mount.parsed().type().equals("volume")
              ? mount
              : mount.withSource(kept);
        };
    mounts.replaceAll(resolved);
    earlierMounts.replaceAll((_, mount) -> mount.map(resolved));
  }

  /// The paths in the container at which something is mounted.
  List<Path> targets() {
    return Stream.of(
            mounts.stream().map(MountJson::target),
            fileTargets().stream(),
            reserved.keySet().stream())
        .flatMap(paths -> paths)
        .toList();
  }

  /// Those of secrets and configs.
  List<Path> fileTargets() {
    return Stream.concat(
            parsed.taskTemplate().containerSpec().files().stream().map(ServiceMounts::fileTarget),
            reserved.entrySet().stream().filter(Map.Entry::getValue).map(Map.Entry::getKey))
        .toList();
  }

  private static Path fileTarget(FileReference file) {
    return Path.of(file instanceof SecretReference ? "/run/secrets" : "/")
        .resolve(Utf8Paths.of(file.file().name()))
        .normalize();
  }

  /// Sets the owner and mode of a secret or config, or removes it.
  void correctFile(boolean isSecret, Path target, Optional<FileTarget> access) {
    Predicate<FileReference> which =
        file -> (file instanceof SecretReference) == isSecret && fileTarget(file).equals(target);
    update(
        access.isPresent()
            ? SpecJson.withAccess(corrected, which, access.get())
            : SpecJson.withoutFiles(corrected, which));
  }

  void reserve(Path target, boolean isFile) {
    reserved.put(target, isFile);
  }

  Optional<MountJson> mountAt(Path target) {
    return mounts.stream().filter(mount -> mount.target().equals(target)).findFirst();
  }

  /// Like {@link #put}, for a mount that earlier versions of skep did not make.
  void correct(MountJson mount) {
    earlierMounts.putIfAbsent(mount.target(), mountAt(mount.target()));
    put(mount);
  }

  /// Adds a mount, or replaces the one with the same target.
  void put(MountJson mount) {
    int index = mounts.stream().map(MountJson::target).toList().indexOf(mount.target());
    if (index < 0) {
      mounts.add(mount);
    } else {
      mounts.set(index, mount);
    }
  }

  /// Whether another mount inside `bind` hides this path of the container.
  boolean hides(BindMount bind, Path path) {
    var outer = bind.target();
    return targets().stream()
        .anyMatch(each -> each.startsWith(outer) && !each.equals(outer) && path.startsWith(each));
  }

  static boolean isScratch(MountJson mount) {
    return "true"
        .equalsIgnoreCase(DataMounts.spec(mount.parsed()).labels().get(Volume.SCRATCH_LABEL));
  }

  /// @param stack empty for a volume that belongs to none
  static MountJson volume(
      String volume, ProjectMount project, Path target, boolean isWritable, String stack) {
    var labels = new TreeMap<>(project.labels().fields());
    if (!stack.isEmpty()) {
      labels.put(ClusterObject.STACK_LABEL, Value.of(stack));
    }
    return MountJson.of("volume", volume, target, isWritable).withoutCopy().withLabels(labels);
  }
}
