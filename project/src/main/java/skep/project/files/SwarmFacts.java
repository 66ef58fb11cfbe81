package skep.project.files;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.client.ApiPath;
import skep.client.MountSources;
import skep.client.MountSources.NodeSources;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.model.ContainerSpec.Mount;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.VolumeInfo;
import skep.project.data.VolumeAliases;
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
  /// Keeps a question within the size of a session's message.
  private static final int QUESTION_CHARS = 6_000;

  static final int ATTEMPTS = 4;
  private static final Duration PAUSE = Duration.ofMillis(500);

  /// Asks again while a busy node has not responded in time.
  static SortedMap<String, NodeSources> askUntilComplete(
      ProjectContext context, Collection<String> paths, Collection<String> images) {
    var responses = ask(context, paths, images);
    for (int attempt = 1;
        attempt < ATTEMPTS && responses.values().stream().anyMatch(NodeSources::mayRecover);
        attempt++) {
      pause(context, attempt);
      ask(context, paths, images)
          .forEach(
              (id, next) -> responses.merge(id, next, (old, now) -> old.mayRecover() ? now : old));
    }
    return responses;
  }

  /// Gives nodes the time to find a new leader.
  static void pause(ProjectContext context, int attempt) {
    try {
      context.pacer().pause(PAUSE.multipliedBy(attempt));
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "nothing was changed");
    }
  }

  private static SortedMap<String, NodeSources> ask(
      ProjectContext context, Collection<String> paths, Collection<String> images) {
    var responses = new TreeMap<String, NodeSources>();
    var somePaths = batches(paths);
    var someImages = batches(images);
    for (int i = 0; i < Math.max(somePaths.size(), someImages.size()); i++) {
      var question = new MountSources(batch(somePaths, i), batch(someImages, i));
      var json = context.api().post(ApiPath.of("skep", "mount-sources"), ModelJson.write(question));
      ModelJson.readList(NodeSources.class, json)
          .forEach(each -> responses.merge(each.nodeId(), each, SwarmFacts::merged));
    }
    return responses;
  }

  private static List<List<String>> batches(Collection<String> texts) {
    var batches = new ArrayList<List<String>>();
    int chars = QUESTION_CHARS;
    for (var text : texts) {
      chars += text.length() + 3;
      if (chars > QUESTION_CHARS) {
        batches.add(new ArrayList<>());
        chars = text.length();
      }
      batches.getLast().add(text);
    }
    return batches;
  }

  private static List<String> batch(List<List<String>> batches, int index) {
    return index < batches.size() ? batches.get(index) : List.of();
  }

  private static NodeSources merged(NodeSources first, NodeSources next) {
    return new NodeSources(
        first.nodeId(),
        first.error().isEmpty() ? next.error() : first.error(),
        Stream.concat(first.paths().stream(), next.paths().stream()).toList(),
        Stream.concat(first.images().stream(), next.images().stream()).toList());
  }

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

  static List<Node> managersWithout(List<Node> nodes, Feature feature) {
    return nodes.stream()
        .filter(node -> node.managerStatus().isPresent())
        .filter(node -> node.description().level() < feature.level())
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
        .filter(task -> task.state() == TaskState.RUNNING)
        .filter(task -> task.nodeId().equals(Optional.of(node.id())))
        .flatMap(task -> task.spec().containerSpec().mounts().stream())
        .anyMatch(mount -> (mount.source() + "/").startsWith(path + "/"));
  }
}
