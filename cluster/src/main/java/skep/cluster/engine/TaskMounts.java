package skep.cluster.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.Fields;
import skep.model.NodeDescription;
import skep.model.Task;
import skep.model.Volume;
import skep.model.Volume.Storage;
import skep.spec.DataMounts;
import skep.spec.template.TaskTemplate;
import skep.spec.template.Template.TemplateException;

/// What a task mounts on its node, with templates expanded.
///
/// @param volumes the named volumes, with the storage that their mounts ask for
/// @param written names of writable volumes and host paths of writable bind mounts
/// @param claimants by volume, its {@link Volume#CLAIM_LABEL}
public record TaskMounts(
    SortedMap<String, Storage> volumes, List<String> written, SortedMap<String, String> claimants) {
  public static final TaskMounts NONE = new TaskMounts(new TreeMap<>(), List.of(), new TreeMap<>());

  public TaskMounts {
    volumes = Fields.map(volumes);
    written = List.copyOf(written);
    claimants = Fields.map(claimants);
  }

  /// A task with a faulty template mounts nothing: its container cannot be created.
  public static TaskMounts of(Task task, NodeDescription node) {
    var container = task.spec().containerSpec();
    if (container.mounts().isEmpty()) {
      return NONE;
    }
    var templates = new TaskTemplate(task, node);
    var volumes = new TreeMap<String, Storage>();
    var claimants = new TreeMap<String, String>();
    var written = new ArrayList<String>();
    try {
      DataMounts.writableBinds(container).forEach(path -> written.add(templates.apply(path)));
      for (var mount : container.mounts()) {
        if (DataMounts.isNamedVolume(mount)) {
          var name = templates.apply(mount.source());
          volumes.put(name, DataMounts.spec(mount).storage());
          Optional.ofNullable(DataMounts.spec(mount).labels().get(Volume.CLAIM_LABEL))
              .ifPresent(user -> claimants.put(name, user));
          if (!mount.readOnly()) {
            written.add(name);
          }
        }
      }
    } catch (TemplateException faulty) {
      return NONE;
    }
    return new TaskMounts(volumes, written, claimants);
  }
}
