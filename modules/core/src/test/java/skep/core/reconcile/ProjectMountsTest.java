package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.core.volumes.UsedTrees;
import skep.model.ContainerSpec.Mount;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.spec.ProjectMount;
import skep.spec.ProjectMount.Content;
import skep.text.Value;

/// What the leader makes of mounts of project files.
final class ProjectMountsTest {
  private final World world = new World().nodes("n1", "n2", "n3");

  private static String tree(int digit) {
    return "tree-" + String.valueOf(digit).repeat(40);
  }

  private static ServiceSpec mounting(ServiceSpec spec, Mount mount) {
    var task = spec.taskTemplate();
    return spec.withTaskTemplate(
        task.withContainerSpec(task.containerSpec().withMounts(List.of(mount))));
  }

  private static Mount shipped(int tree) {
    return Mount.ofFile(ProjectMount.TREES + tree(tree) + "/a.conf", "/a.conf");
  }

  private static Mount writable() {
    var labels =
        new ProjectMount("./src", "", Optional.of(new Content(1, tree(1), tree(2)))).labels();
    var none = Value.nothing();
    var options = Value.noFields().with("Labels", labels);
    return new Mount("volume", "shop__dir--src", "/app", false, options, none, none, none);
  }

  private List<Task> tasks() {
    return List.copyOf(world.state().tasksOfService("web").values());
  }

  private void createContainers() {
    var container = Optional.of(ContainerStatus.of("c", 1, 0));
    tasks().forEach(t -> world.put(t.withStatus(t.status().withContainerStatus(container))));
  }

  @Test
  void a_tree_is_kept_while_a_spec_or_an_unfinished_task_names_it() {
    world.service(mounting(World.spec("web", ServiceMode.replicated(1)), shipped(1))).run();
    world.update("web", spec -> mounting(spec, shipped(2)));
    world.update("web", spec -> mounting(spec, shipped(3)));
    assertThat(UsedTrees.of(world.state())).containsExactly(tree(1), tree(2), tree(3));

    world.run();
    assertThat(UsedTrees.of(world.state())).containsExactly(tree(2), tree(3));
  }

  @Test
  void only_a_node_with_the_task_may_fetch_a_tree() {
    world.service(mounting(World.spec("web", ServiceMode.replicated(1)), shipped(1))).run();

    assertThat(List.of("n1", "n2", "n3"))
        .filteredOn(node -> UsedTrees.isNeededOn(world.state(), node, tree(1)))
        .containsExactly(tasks().getFirst().nodeId().orElseThrow());
  }

  @Test
  void replicas_share_the_home_and_the_seed_goes_when_it_is_filled() {
    world.service(mounting(World.spec("web", ServiceMode.replicated(3)), writable())).run();
    assertThat(tasks())
        .hasSize(3)
        .extracting(Task::nodeId)
        .containsOnly(tasks().getFirst().nodeId());
    assertThat(UsedTrees.of(world.state())).containsExactly(tree(1), tree(2));

    createContainers();
    assertThat(UsedTrees.of(world.state())).containsExactly(tree(1));
  }

  @Test
  void an_earlier_revision_keeps_no_seed_when_the_history_has_forgotten_its_tasks() {
    world.service(mounting(World.spec("web", ServiceMode.replicated(0)), writable())).run();
    world.update("web", spec -> mounting(spec, shipped(3)));

    assertThat(UsedTrees.of(world.state())).containsExactly(tree(1), tree(3));
  }

  @Test
  void a_seed_that_may_have_filled_its_volume_is_kept_but_not_required() {
    world.service(mounting(World.spec("web", ServiceMode.replicated(0)), writable())).run();
    assertSeedIsOnlyKept("the service is stopped");

    world.update("web", spec -> spec.withMode(ServiceMode.replicated(1)));
    world.run();
    assertSeedIsOnlyKept("it is started or rolled back, and has no container yet");

    world.update("web", spec -> mounting(spec, shipped(1)));
    assertSeedIsOnlyKept("only a live task names the seed");
  }

  private void assertSeedIsOnlyKept(String when) {
    assertThat(UsedTrees.of(world.state())).as(when).containsExactly(tree(1), tree(2));
    assertThat(UsedTrees.required(world.state())).as(when).containsExactly(tree(1));
  }

  @Test
  void a_global_service_keeps_the_seed_for_nodes_that_join_later() {
    world.service(mounting(World.spec("web", World.global()), writable())).run();
    createContainers();

    assertThat(UsedTrees.of(world.state())).containsExactly(tree(1), tree(2));

    world.update("web", spec -> mounting(spec, shipped(1)));
    world.run();
    assertThat(UsedTrees.required(world.state()))
        .as("a rollback needs the seed too")
        .containsExactly(tree(1), tree(2));
  }
}
