package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.pressed;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.client.SwarmStatus;
import skep.health.SwarmObjects.ObjectChange;
import skep.model.ModelJson;
import skep.model.Node;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.model.DashModel;
import skep.tui.screens.DashView;

/// Screens do not contradict themselves, and keep skep's inner words to the views for them.
final class PlainWordsTest {
  private static final Size SIZE = new Size(140, 36);

  @Test
  void a_quorum_that_can_lose_a_manager_is_not_at_risk() {
    var json = ModelJson.write(SampleSwarm.status()).replace("HEALTHY", "DEGRADED");
    assertThat(screen(SampleSwarm.dashboard(SIZE, ModelJson.read(SwarmStatus.class, json))))
        .contains("DEGRADED", "can lose 1")
        .doesNotContain("at risk");
  }

  @Test
  void a_service_that_was_down_stays_down_without_a_quorum() {
    assertThat(screen(SampleSwarm.withoutQuorum(SIZE)))
        .containsPattern("PROBABLY DOWN.*: batch, db")
        .containsPattern("batch +0/2  was already down");
  }

  @Test
  void the_state_of_a_node_has_one_spelling() {
    var lost = SampleSwarm.changed(SampleSwarm.dashboard(SIZE), SampleSwarm.down(5));

    assertThat(screen(lost)).contains("1 DOWN", "DOWN: heartbeat").doesNotContain("down");
  }

  @Test
  void only_the_managers_view_has_the_words_of_raft() {
    var lost = SampleSwarm.withoutQuorum(SIZE);
    assertThat(screen(lost) + screen(pressed(lost, "3")))
        .doesNotContain("term ", "idx", "index", "epoch", "follower");
    assertThat(screen(pressed(lost, "7"))).contains("term 12");
  }

  @Test
  void the_list_of_nodes_has_only_the_labels_of_the_user() {
    var model = pressed(SampleSwarm.dashboard(SIZE), "2");
    var node = model.swarm().objects().node("m1").orElseThrow();
    var labels = new TreeMap<>(Map.of(Node.INVENTORY_NAME, "m1", "zone", "a"));
    var labelled =
        SampleSwarm.changed(
            model,
            new ObjectChange(
                300, SampleSwarm.NOW, false, node.withSpec(node.spec().withLabels(labels)), ""));

    assertThat(screen(labelled)).contains("zone=a").doesNotContain(Node.INVENTORY_NAME);
    assertThat(screen(pressed(labelled, "d"))).contains(Node.INVENTORY_NAME);
  }

  private static String screen(DashModel model) {
    return FrameText.of(DashView.draw(model, false));
  }
}
