package skep.project.files;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import skep.model.ClusterObject;
import skep.model.ComposeOrder;
import skep.model.Constraint;
import skep.model.ContainerSpec.Mount;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.ProjectMount;
import skep.model.StoredFile.FileTarget;
import skep.model.Volume;
import skep.project.data.DataMount;
import skep.project.data.VolumeAliases;
import skep.text.JsonText;
import skep.text.Value;
import skep.tree.Utf8Paths;

/// The mounts of one service of a stack document, while they are being rewritten.
final class ServiceMounts {
  private static final String CONTAINER = "TaskTemplate.ContainerSpec.";

  private final String name;
  private Value spec;
  private final List<Value> mounts;

  /// What earlier versions of skep mounted where this one differs, by target; see {@link
  /// EarlierForms}.
  private final Map<Path, Optional<Value>> earlierMounts = new TreeMap<>();

  /// The lists `Secrets` and `Configs`, where they differ from those of the spec.
  private final Map<String, List<Value>> correctedFiles = new TreeMap<>();

  /// Targets of mounts that are added later, and whether each is a single file.
  private final Map<Path, Boolean> reserved = new TreeMap<>();

  /// A bind mount as the Compose file has it.
  record BindMount(ServiceMounts service, Value mount) {
    String source() {
      return mount.get("Source").text();
    }

    Path target() {
      return targetOf(mount);
    }

    boolean isWritable() {
      return !mount.get("ReadOnly").isTrue();
    }

    boolean createsSource() {
      return mount.at("BindOptions.CreateMountpoint").isTrue();
    }

    /// Whether each task may have another source.
    boolean isTemplate() {
      return source().contains("{{");
    }
  }

  ServiceMounts(String name, Value spec) {
    this.name = name;
    this.spec = spec;
    this.mounts = new ArrayList<>(spec.at(CONTAINER + "Mounts").items());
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
    var current = with(mounts);
    for (var files : correctedFiles.entrySet()) {
      current = current.with(CONTAINER + files.getKey(), new Value.Items(files.getValue()));
    }
    return current;
  }

  /// The spec without the corrections.
  Value earlierSpec() {
    return with(
        mounts.stream()
            .flatMap(each -> earlierMounts.getOrDefault(targetOf(each), Optional.of(each)).stream())
            .toList());
  }

  private Value with(List<Value> all) {
    return all.isEmpty() ? spec : spec.with(CONTAINER + "Mounts", new Value.Items(all));
  }

  void setLabel(String label, String value) {
    var labels = new TreeMap<>(spec.get("Labels").fields());
    labels.put(label, Value.of(value));
    spec = spec.with("Labels", new Value.Fields(labels));
  }

  String user() {
    return spec.at(CONTAINER + "User").text();
  }

  String image() {
    return spec.at(CONTAINER + "Image").text();
  }

  boolean isGlobal() {
    var mode = spec.get("Mode").fields();
    return mode.containsKey("Global") || mode.containsKey("GlobalJob");
  }

  /// Whether it is a job, or a one-shot that others wait for.
  boolean runsToCompletion() {
    var mode = spec.get("Mode").fields();
    return mode.containsKey("ReplicatedJob")
        || mode.containsKey("GlobalJob")
        || spec.get("Labels").fields().containsKey(ComposeOrder.ONE_SHOT);
  }

  boolean allows(Node node) {
    return Constraint.allMet(spec.at("TaskTemplate.Placement.Constraints").texts(), node);
  }

  List<BindMount> binds() {
    return mounts.stream()
        .filter(mount -> mount.get("Type").text().equals("bind"))
        .map(mount -> new BindMount(this, mount))
        .toList();
  }

  List<DataMount> dataMounts() {
    return mounts.stream()
        .map(mount -> ModelJson.read(Mount.class, JsonText.write(mount)))
        .flatMap(mount -> DataMount.of(name, image(), mount).stream())
        .toList();
  }

  /// Mounts the volumes that were kept under their earlier names.
  void resolve(VolumeAliases aliases) {
    UnaryOperator<Value> resolved =
        mount -> {
          var source = mount.get("Source").text();
          var kept = aliases.resolve(source);
          return kept.equals(source) || !mount.get("Type").text().equals("volume")
              ? mount
              : mount.with("Source", kept);
        };
    mounts.replaceAll(resolved);
    earlierMounts.replaceAll((_, mount) -> mount.map(resolved));
  }

  /// The paths in the container at which something is mounted.
  List<Path> targets() {
    return Stream.of(
            mounts.stream().map(ServiceMounts::targetOf),
            fileTargets().stream(),
            reserved.keySet().stream())
        .flatMap(paths -> paths)
        .toList();
  }

  /// Those of secrets and configs.
  List<Path> fileTargets() {
    return Stream.of(
            files(true).stream().map(file -> fileTarget(true, file)),
            files(false).stream().map(file -> fileTarget(false, file)),
            reserved.entrySet().stream().filter(Map.Entry::getValue).map(Map.Entry::getKey))
        .flatMap(paths -> paths)
        .toList();
  }

  private static String kind(boolean isSecret) {
    return isSecret ? "Secrets" : "Configs";
  }

  private List<Value> files(boolean isSecret) {
    return correctedFiles.getOrDefault(kind(isSecret), spec.at(CONTAINER + kind(isSecret)).items());
  }

  private static Path fileTarget(boolean isSecret, Value file) {
    return Path.of(isSecret ? "/run/secrets" : "/")
        .resolve(Utf8Paths.of(file.at("File.Name").text()))
        .normalize();
  }

  /// Sets the owner and mode of a secret or config, or removes it.
  void correctFile(boolean isSecret, Path target, Optional<FileTarget> access) {
    var corrected = new ArrayList<Value>();
    for (var file : files(isSecret)) {
      if (!fileTarget(isSecret, file).equals(target)) {
        corrected.add(file);
      } else if (access.isPresent()) {
        corrected.add(
            file.with("File.UID", access.get().uid())
                .with("File.GID", access.get().gid())
                .with("File.Mode", Value.of(access.get().mode())));
      }
    }
    if (!corrected.equals(files(isSecret))) {
      correctedFiles.put(kind(isSecret), corrected);
    }
  }

  void reserve(Path target, boolean isFile) {
    reserved.put(target, isFile);
  }

  Optional<Value> mountAt(Path target) {
    return mounts.stream().filter(mount -> targetOf(mount).equals(target)).findFirst();
  }

  /// Like {@link #put}, for a mount that earlier versions of skep did not make.
  void correct(Value mount) {
    earlierMounts.putIfAbsent(targetOf(mount), mountAt(targetOf(mount)));
    put(mount);
  }

  private static Path targetOf(Value mount) {
    return Utf8Paths.of(mount.get("Target").text()).normalize();
  }

  /// Adds a mount, or replaces the one with the same target.
  void put(Value mount) {
    int index = mounts.stream().map(ServiceMounts::targetOf).toList().indexOf(targetOf(mount));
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

  static Value mount(String type, String source, Path target, boolean isWritable) {
    return Value.noFields()
        .with("Type", type)
        .with("Source", source)
        .with("Target", Utf8Paths.text(target))
        .withFilled("ReadOnly", Value.of(!isWritable));
  }

  static boolean isScratch(Value mount) {
    return mount.at("VolumeOptions.Labels").fields().containsKey(Volume.SCRATCH_LABEL);
  }

  /// @param stack empty for a volume that belongs to none
  static Value volume(
      String volume, ProjectMount project, Path target, boolean isWritable, String stack) {
    var labels = new TreeMap<>(project.labels().fields());
    if (!stack.isEmpty()) {
      labels.put(ClusterObject.STACK_LABEL, Value.of(stack));
    }
    return mount("volume", volume, target, isWritable)
        .with("VolumeOptions.NoCopy", true)
        .with("VolumeOptions.Labels", new Value.Fields(labels));
  }
}
