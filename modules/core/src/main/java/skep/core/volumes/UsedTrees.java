package skep.core.volumes;

import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.model.ContainerSpec.Mount;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.TaskSpec;
import skep.spec.ProjectMount;

/// The trees of project files that managers must keep.
public final class UsedTrees {
  private UsedTrees() {}

  /// The [#required] trees, and the seeds of current specs and of tasks that have not ended. A seed
  /// can be as large as a database, so it counts only until a task shows that its volume is filled.
  public static SortedSet<String> of(ClusterState state) {
    var filled = new TreeSet<String>();
    var used = required(state);
    var services = state.services().values();
    for (var service : services) {
      tasks(state, service)
          .filter(task -> task.status().containerStatus().isPresent())
          .flatMap(task -> contents(task.spec()))
          .forEach(mount -> filled.add(seed(mount)));
    }
    for (var service : services) {
      Stream.concat(Stream.of(service.spec().taskTemplate()), liveSpecs(state, service))
          .flatMap(UsedTrees::contents)
          .filter(mount -> !filled.contains(seed(mount)))
          .forEach(mount -> used.add(content(mount).seed()));
    }
    return used;
  }

  /// Returns the trees whose loss is a problem: those named by a spec, a kept revision or a task
  /// that has not ended. The seeds of replicated services are left out, because the task history
  /// eventually forgets that a volume was filled. A task that lacks its seed reports that itself.
  public static SortedSet<String> required(ClusterState state) {
    var required = new TreeSet<String>();
    for (var service : state.services().values()) {
      // Each node of a global service fills a copy of its own, whenever it joins.
      boolean keepsSeeds = !service.spec().mode().isReplicated();
      Stream.concat(
              Revisions.specs(state, service).map(ServiceSpec::taskTemplate),
              liveSpecs(state, service))
          .forEach(spec -> required.addAll(namedBy(spec, keepsSeeds)));
    }
    return required;
  }

  /// Whether a task on the node may need the tree.
  public static boolean isNeededOn(ClusterState state, String nodeId, String tree) {
    return state.tasksOfNode(nodeId).values().stream()
        .anyMatch(task -> !task.state().isTerminal() && namedBy(task.spec(), true).contains(tree));
  }

  public static SortedSet<String> namedBy(TaskSpec spec, boolean withSeeds) {
    var trees = new TreeSet<String>();
    spec.containerSpec()
        .mounts()
        .forEach(mount -> ProjectMount.shippedTree(mount).ifPresent(trees::add));
    contents(spec)
        .map(UsedTrees::content)
        .forEach(content -> {
          trees.add(content.tree());
          trees.add(withSeeds ? content.seed() : content.tree());
        });
    return trees;
  }

  private static Stream<Task> tasks(ClusterState state, Service service) {
    return state.tasksOfService(service.id()).values().stream();
  }

  private static Stream<TaskSpec> liveSpecs(ClusterState state, Service service) {
    return tasks(state, service).filter(task -> !task.state().isTerminal()).map(Task::spec);
  }

  private static Stream<Mount> contents(TaskSpec spec) {
    return spec.containerSpec().mounts().stream()
        .filter(mount -> ProjectMount.of(mount).flatMap(ProjectMount::content).isPresent());
  }

  private static ProjectMount.Content content(Mount mount) {
    return ProjectMount.of(mount).flatMap(ProjectMount::content).orElseThrow();
  }

  /// One fill of one volume.
  private static String seed(Mount mount) {
    return mount.source() + " " + content(mount);
  }
}
