package skep.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.core.overlay.table.OverlayRouter;
import skep.core.reconcile.World;
import skep.model.Network;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.Task.TaskState;

/// The table that follows the commits is the one that a new leader makes of the state.
class OverlayFeedTest {
  private final OverlayFeed feed = new OverlayFeed();
  private final World world = new World().onCommit(feed::touch);

  private void assertCurrent() {
    feed.update(world.state());
    var whole = OverlayRouter.table(world.state());
    assertThat(feed.table().nodes()).isEqualTo(whole.nodes());
    assertThat(feed.table().networks()).isEqualTo(whole.networks());
  }

  @Test
  void the_table_follows_every_kind_of_change() {
    world.nodes("n1", "n2", "n3").network("app", "10.0.1.0/24", false);
    assertCurrent();
    world.network("back", "10.0.2.0/24", true).service(World.in("app", "web", 3)).run();
    assertCurrent();
    assertThat(feed.table().network("app").orElseThrow().services().getFirst().tasks()).hasSize(3);
    world.service(World.in("back", "db", 1)).run();
    assertCurrent();
    world.update("web", _ -> World.in("back", "web", 2));
    assertCurrent();
    world.run();
    assertCurrent();
    world.nodeState("n1", NodeState.DOWN);
    assertCurrent();
    world.run();
    assertCurrent();
    world.remove(Service.KIND, "web");
    assertCurrent();
    world.run();
    world.remove(Network.KIND, "app");
    assertCurrent();
    assertThat(feed.table().networks()).hasSize(1);
  }

  @Test
  void a_task_that_waits_for_its_node_has_its_name_while_a_manager_reaches_that() {
    world.nodes("n1").network("app", "10.0.1.0/24", false).service(World.in("app", "db", 1)).run();
    world.nodeState("n1", NodeState.DOWN);
    for (var witness : List.of(Optional.of("m2"), Optional.<String>empty())) {
      var node = world.state().node("n1").orElseThrow();
      world.put(node.withStatus(node.status().withReachedBy(witness)));
      world.settle();
      assertCurrent();
      assertThat(feed.table().network("app").orElseThrow().services().getFirst().backends())
          .hasSize(witness.isPresent() ? 1 : 0);
    }
  }

  @Test
  void a_change_concerns_the_members_of_its_network_only() {
    world.nodes("n1", "n2").network("app", "10.0.1.0/24", false);
    world.network("back", "10.0.2.0/24", false);
    world.service(World.in("app", "web", 1)).run().service(World.in("back", "db", 1)).run();
    feed.update(world.state());

    var db = world.state().tasksOfService("db").firstKey();
    world.report(db, TaskState.FAILED, "killed");

    var change = feed.update(world.state()).orElseThrow();
    assertThat(change.nodes())
        .isEqualTo(world.state().object(Network.KIND, "back").orElseThrow().members().keySet());
    assertThat(feed.update(world.state())).isEmpty();
  }
}
