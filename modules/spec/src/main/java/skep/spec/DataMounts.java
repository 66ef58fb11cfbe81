package skep.spec;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.Mount;
import skep.model.ImplicitVolumes;
import skep.model.NodeDescription;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.Task;
import skep.model.TaskBuilder;
import skep.model.TaskSpec;
import skep.model.Volume;
import skep.model.Volume.Storage;
import skep.model.Volume.VolumeSpec;
import skep.spec.template.TaskTemplate;
import skep.spec.template.Template.TemplateException;
import skep.text.Value;

/// Classifies the mounts that hold a service's data, as far as its spec tells.
public final class DataMounts {
  /// Parts of the host that every node has for itself, and that hold no data of a service.
  private static final List<String> SYSTEM_PATHS =
      List.of(
          "/dev",
          "/proc",
          "/sys",
          "/run",
          "/var/run",
          "/lib/modules",
          "/etc/localtime",
          "/etc/timezone",
          "/etc/hosts",
          "/etc/hostname",
          "/etc/resolv.conf",
          "/etc/machine-id",
          "/usr/share/zoneinfo");

  /// Directories of the operating system; one below them may still hold a service's data.
  private static final List<String> SYSTEM_DIRECTORIES =
      List.of(
          "/etc",
          "/etc/ssl",
          "/tmp",
          "/usr",
          "/usr/local",
          "/usr/share",
          "/usr/src",
          "/var",
          "/var/lib",
          "/var/log",
          "/var/tmp");

  private static final List<String> SYSTEM_TREES =
      List.of(
          "/bin",
          "/boot",
          "/etc/ssl/certs",
          "/lib",
          "/lib64",
          "/sbin",
          "/tmp/.X11-unix",
          "/usr/bin",
          "/usr/include",
          "/usr/lib",
          "/usr/lib64",
          "/usr/local/bin",
          "/usr/sbin",
          "/usr/share/zoneinfo",
          "/usr/src/kernels",
          "/var/lib/containerd",
          "/var/lib/docker",
          "/var/lib/skep",
          "/var/log/journal");

  private static final String SLOT = "{{.Task.Slot}}";

  private DataMounts() {}

  /// Which tasks expect the same data in a volume.
  public enum Scope {
    /// All tasks of the service: it has one replica, is a replicated job, or the volume stands for
    /// a directory that all replicas share.
    SERVICE,
    /// The tasks of one slot: the name contains `{{.Task.Slot}}`.
    SLOT,
    /// The tasks on one node: the service is global or has several replicas, or the name depends on
    /// the node or the task.
    NODE
  }

  /// A named volume that a task mounts.
  ///
  /// @param name with templates expanded; unexpanded if it depends on the node or the task
  /// @param storage as the mount's own options say
  public record VolumeUse(String name, Scope scope, Storage storage, boolean isWritable) {}

  /// Returns a model of a new task in this slot. The task is not stored, and has no node.
  public static Task newTask(Service service, int slot) {
    return TaskBuilder.builder()
        .id("task")
        .serviceId(service.id())
        .serviceName(service.name())
        .slot(slot)
        .spec(service.taskSpec())
        .build();
  }

  /// The named volumes of a new task in this slot, each once.
  public static List<VolumeUse> volumes(Service service, int slot) {
    return hasVolumes(service.taskSpec())
        ? volumes(newTask(service, slot), Optional.of(service))
        : List.of();
  }

  /// The named volumes of a task, each once.
  ///
  /// @param service empty if it was removed
  public static List<VolumeUse> volumes(Task task, Optional<Service> service) {
    if (!hasVolumes(task.spec())) {
      return List.of();
    }
    var uses = new LinkedHashMap<String, VolumeUse>();
    for (var mount : task.spec().containerSpec().mounts()) {
      if (isNamedVolume(mount)) {
        var use = use(mount, task, service);
        uses.merge(
            use.name(),
            use,
            (first, next) ->
                new VolumeUse(
                    first.name(),
                    first.scope(),
                    first.storage(),
                    first.isWritable() || next.isWritable()));
      }
    }
    return List.copyOf(uses.values());
  }

  /// What one mount of a named volume means for a task.
  public static VolumeUse use(Mount mount, Task task, Optional<Service> service) {
    var mode = service.map(known -> known.spec().mode()).orElse(ServiceMode.replicated(1));
    var name = mount.source();
    boolean isOneCopy = mode.isJob() || mode.replicas() <= 1 || ProjectMount.isOne(mount);
    var scope = isOneCopy ? Scope.SERVICE : Scope.NODE;
    var bySlot = name.replace(SLOT, String.valueOf(task.slot()));
    if (name.contains(SLOT) && !bySlot.contains("{{") && task.slot() > 0) {
      // The usual template needs no interpreter; each pass classifies the mounts of its tasks.
      name = bySlot;
      scope = Scope.SLOT;
    } else if (name.contains("{{")) {
      var labelled =
          task.withServiceLabels(service.map(Service::labels).orElse(task.serviceLabels()));
      var expanded = expand(name, labelled, "a");
      if (expanded.isEmpty() || !expanded.equals(expand(name, labelled, "b"))) {
        scope = Scope.NODE;
      } else {
        boolean isPerSlot = !expanded.equals(expand(name, labelled.withSlot(task.slot() + 1), "a"));
        scope = isPerSlot ? Scope.SLOT : scope;
        name = expanded;
      }
    }
    return new VolumeUse(
        name, mode.isReplicated() ? scope : Scope.NODE, spec(mount).storage(), !mount.readOnly());
  }

  /// @param other stands for everything that differs between two tasks of one slot
  /// @return empty if the template is faulty; the task's node reports that
  private static String expand(String template, Task task, String other) {
    var node =
        NodeDescription.UNKNOWN
            .withHostname(other)
            .withPlatform(new NodeDescription.Platform(other, "linux"));
    try {
      return new TaskTemplate(task.withId(other).withNodeId(Optional.of(other)), node)
          .apply(template);
    } catch (TemplateException faulty) {
      return "";
    }
  }

  /// The settings with which an Engine creates the mount's volume.
  public static VolumeSpec spec(Mount mount) {
    var driver = mount.volumeOptions().get("DriverConfig");
    return new VolumeSpec(
        driver.get("Name").text(),
        texts(driver.get("Options")),
        texts(mount.volumeOptions().get("Labels")));
  }

  /// @param mount of a volume, in Docker's JSON
  public static Value asScratch(Value mount) {
    var labels = new TreeMap<>(mount.at("VolumeOptions.Labels").fields());
    labels.put(Volume.SCRATCH_LABEL, Value.of("true"));
    return mount.with("VolumeOptions.Labels", new Value.Fields(labels));
  }

  private static SortedMap<String, String> texts(Value object) {
    var texts = new TreeMap<String, String>();
    object.fields().forEach((key, value) -> texts.put(key, value.text()));
    return texts;
  }

  /// Returns the name of the volume that keeps one replica's data at `target`, such as
  /// `db-data-1a2b3c4d.{{.Task.Slot}}` for `/var/lib/data`. Existing data is found by this name.
  public static String anonymousVolume(String service, String target) {
    var path = ImplicitVolumes.normalized(target);
    var sum = new CRC32();
    sum.update(path.getBytes(StandardCharsets.UTF_8));
    var last = path.substring(path.lastIndexOf('/') + 1).replaceAll("[^a-zA-Z0-9_.-]", "");
    return "%s-%s-%08x.%s".formatted(service, last, sum.getValue(), SLOT);
  }

  public static boolean isNamedVolume(Mount mount) {
    return (mount.type().isEmpty() || mount.type().equalsIgnoreCase("volume"))
        && !mount.source().isEmpty();
  }

  /// Whether any mount is a named volume.
  public static boolean hasVolumes(TaskSpec spec) {
    var mounts = spec.containerSpec().mounts();
    return !mounts.isEmpty() && mounts.stream().anyMatch(DataMounts::isNamedVolume);
  }

  /// Host paths in which the container may leave data; not sockets and system paths.
  public static List<String> writableBinds(ContainerSpec container) {
    return container.mounts().stream()
        .filter(mount -> mount.type().equalsIgnoreCase("bind") && !mount.readOnly())
        .map(Mount::source)
        .filter(path -> !isSystemPath(path))
        .distinct()
        .toList();
  }

  /// Whether the container reads a host path that other nodes may lack.
  public static boolean readsHostFiles(ContainerSpec container) {
    return container.mounts().stream()
        .filter(mount -> mount.type().equalsIgnoreCase("bind") && mount.readOnly())
        .anyMatch(mount -> !belongsToSystem(mount.source()));
  }

  /// Whether a host path is a socket, or something else that every node has for itself.
  public static boolean isSystemPath(String path) {
    return path.endsWith(".sock")
        || path.equals("/")
        || SYSTEM_PATHS.stream().anyMatch(system -> (path + "/").startsWith(system + "/"));
  }

  /// Whether a host path belongs to the operating system, and holds no data of a service.
  public static boolean belongsToSystem(String path) {
    return isSystemPath(path)
        || SYSTEM_DIRECTORIES.contains(path)
        || SYSTEM_TREES.stream().anyMatch(tree -> isWithin(path, tree));
  }

  /// The host directory for which the mount's volume stands.
  public static Optional<String> hostDirectory(Mount mount) {
    return ProjectMount.of(mount).filter(ProjectMount::isHostDirectory).map(ProjectMount::path);
  }

  /// Whether a host path is `directory`, or below it.
  public static boolean isWithin(String path, String directory) {
    return (path + "/").startsWith(directory + "/");
  }

  /// Whether a service's labels let two of its tasks write its data at once.
  public static boolean allowsManyWriters(Map<String, String> labels) {
    return "many".equalsIgnoreCase(labels.get(Volume.WRITERS_LABEL));
  }

  /// Whether a task must stop before its replacement starts, whatever the update order, because
  /// both would write a volume that normally has one writer.
  public static boolean isSingleWriter(Service service) {
    return !allowsManyWriters(service.labels())
        && volumes(service, 1).stream()
            .anyMatch(use ->
                use.isWritable() && use.scope() != Scope.NODE && use.storage() != Storage.SCRATCH);
  }
}
