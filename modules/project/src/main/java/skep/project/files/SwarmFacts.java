package skep.project.files;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import skep.model.ContainerSpec.Mount;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.project.data.VolumeAliases;
import skep.protocol.MountSources.NodeSources;
import skep.protocol.model.VolumeInfo;
import skep.spec.ProjectVolume;

/// The swarm before the deployment.
///
/// @param deployed the stack's services
/// @param sources the nodes' responses, by node id
record SwarmFacts(
    String stack,
    List<Node> nodes,
    List<Service> deployed,
    List<Task> tasks,
    List<VolumeInfo> volumes,
    SortedMap<String, NodeSources> sources) {
  NodeSources sourcesOn(Node node) {
    return sources.getOrDefault(
        node.id(), new NodeSources(node.id(), "it has just joined", List.of(), List.of()));
  }

  Optional<VolumeInfo> volume(String name) {
    return volumes.stream().filter(volume -> volume.name().equals(name)).findFirst();
  }

  /// The volumes that stand for paths of this project, or for host directories.
  List<ProjectVolume> projectVolumes() {
    var aliases = VolumeAliases.of(stack, volumes).sources().keySet();
    return Stream.concat(volumes.stream().map(VolumeInfo::name), aliases.stream())
        .flatMap(name -> ProjectVolume.parse(stack, name).stream())
        .toList();
  }

  Optional<Service> service(String name) {
    return deployed.stream().filter(each -> each.name().equals(name)).findFirst();
  }

  /// Whether the mount has the volume that this name means.
  boolean mounts(Mount mount, String source) {
    return mount.source().equals(VolumeAliases.of(stack, volumes).resolve(source));
  }

  boolean isMounted(String service, String source) {
    return mountsOf(service).stream().anyMatch(mount -> mounts(mount, source));
  }

  List<Mount> mountsOf(String service) {
    return service(service).stream()
        .flatMap(each -> each.spec().taskTemplate().containerSpec().mounts().stream())
        .toList();
  }

  /// The image that a service is to run: a tag keeps the digest that the service has for it.
  static String imageOf(ServiceMounts service, List<Service> deployed) {
    return deployedImage(service, deployed).orElse(service.image());
  }

  /// Empty if the service is new, or gets another image.
  static Optional<String> deployedImage(ServiceMounts service, List<Service> deployed) {
    return deployed.stream()
        .filter(each -> each.name().equals(service.name()))
        .map(each -> each.spec().taskTemplate().containerSpec().image())
        .filter(image -> (image + "@").startsWith(service.image() + "@"))
        .findFirst();
  }

  List<Mount> allMounts() {
    return deployed.stream().flatMap(each -> mountsOf(each.name()).stream()).toList();
  }

  /// Whether a running task of the stack has a bind mount of this host path on the node.
  boolean isBoundOn(Node node, String path) {
    return tasks.stream()
        .filter(task -> task.containerState() == TaskState.RUNNING)
        .filter(task -> task.nodeId().equals(Optional.of(node.id())))
        .flatMap(task -> task.spec().containerSpec().mounts().stream())
        .anyMatch(mount -> (mount.source() + "/").startsWith(path + "/"));
  }
}
