package skep.core.volumes;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.Mount;
import skep.model.Task;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.VolumeSpec;
import skep.protocol.model.VolumeClaim;
import skep.spec.DataMounts;
import skep.spec.ProjectMount;
import skep.text.Value;

/// The orders about volumes that are sent to nodes.
public final class NodeOrders {
  private NodeOrders() {}

  /// The volumes whose home is this node.
  public static List<VolumeClaim> claims(ClusterState state, String nodeId) {
    var newer = new VolumeFacts(state).newer();
    return state.all(Volume.KIND).values().stream()
        .flatMap(
            volume -> volume.homeOn(nodeId).stream().map(home -> claim(newer, volume.name(), home)))
        .toList();
  }

  private static VolumeClaim claim(NewerCopies newer, String name, Home home) {
    var rounds = newer.claimed(name, home);
    boolean waits = !rounds.isEmpty() && newer.hasChoice(name);
    return new VolumeClaim(name, home.marker(), home.state(), rounds, waits);
  }

  /// The task with the settings of `skep volume create` in its mounts, so that any Engine creates
  /// the volume with them. A mount's own settings win. A project's volumes get Compose's labels
  /// too.
  public static Task withVolumeSettings(ClusterState state, Task task) {
    if (!DataMounts.hasVolumes(task.spec())) {
      return task;
    }
    var container = task.spec().containerSpec();
    var mounts = new ArrayList<Mount>();
    boolean hasLabels =
        state.service(task.serviceId()).filter(it -> it.rules().hasComposeLabels()).isPresent();
    for (var given : container.mounts()) {
      var mount = hasLabels ? withComposeLabels(given) : given;
      mounts.add(
          Optional.of(mount)
              .filter(DataMounts::isNamedVolume)
              .map(named -> DataMounts.use(named, task, state.service(task.serviceId())).name())
              .flatMap(name -> state.object(Volume.KIND, name))
              .map(volume -> withSettings(mount, volume.spec()))
              .orElse(mount));
    }
    return task.withSpec(task.spec().withContainerSpec(container.withMounts(mounts)));
  }

  /// Only for the volumes that the files declare. An external one has no stack, and a template
  /// names an anonymous one. The key of a volume with its own `name` is not known.
  private static Mount withComposeLabels(Mount mount) {
    var project = DataMounts.spec(mount).labels().get(ClusterObject.STACK_LABEL);
    var name = mount.source();
    if (project == null
        || !DataMounts.isNamedVolume(mount)
        || ProjectMount.isOne(mount)
        || name.contains("{{")) {
      return mount;
    }
    var labels = new TreeMap<String, String>();
    labels.put("com.docker.compose.project", project);
    labels.put("com.docker.compose.version", ComposeLabels.COMPOSE_VERSION);
    if (name.startsWith(project + "_")) {
      labels.put("com.docker.compose.volume", name.substring(project.length() + 1));
    }
    return withSettings(mount, new VolumeSpec("", new TreeMap<>(), labels));
  }

  private static Mount withSettings(Mount mount, VolumeSpec spec) {
    var own = DataMounts.spec(mount);
    var labels = new TreeMap<>(spec.labels());
    labels.putAll(own.labels());
    var options = mount.volumeOptions().with("Labels", object(labels));
    if (spec.hasDriverConfig() && !own.hasDriverConfig()) {
      options =
          options
              .with("DriverConfig.Name", spec.driver().isEmpty() ? "local" : spec.driver())
              .with("DriverConfig.Options", object(spec.options()));
    }
    return mount.withVolumeOptions(options);
  }

  private static Value object(Map<String, String> texts) {
    var fields = new TreeMap<String, Value>();
    texts.forEach((key, text) -> fields.put(key, Value.of(text)));
    return new Value.Fields(fields);
  }
}
