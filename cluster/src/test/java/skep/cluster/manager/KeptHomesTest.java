package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.model.Node.NodeState;
import skep.model.StandbyPolicy;
import skep.protocol.OtherSide;
import skep.protocol.OtherSide.OtherCopy;

/// The kept side has the volumes `data` and `wal` on n2. The other side of a recovery has n3.
class KeptHomesTest {
  private final DataWorld swarm = new DataWorld();

  KeptHomesTest() {
    var db = DataWorld.spec("db", 1, "data", "wal");
    swarm.deploy(DataWorld.on("n2", db));
    swarm.deploy(db);
  }

  private void keep(List<String> returning, OtherCopy... copies) {
    swarm.send(new ControlRequest.KeepHomes(new OtherSide(List.of(copies), returning)));
  }

  private long generation(String name) {
    return swarm.facts().homes(name).getFirst().marker().generation();
  }

  @Test
  void one_request_raises_all_homes_above_the_other_side() {
    var tasks = swarm.live("db");
    var id = swarm.facts().homes("data").getFirst().marker().id();

    keep(
        List.of("n3"),
        new OtherCopy("data", "n3", 7),
        new OtherCopy("wal", "n3", 3),
        new OtherCopy("unknown", "n3", 2));

    assertThat(List.of(generation("data"), generation("wal"))).containsExactly(8L, 4L);
    swarm.disk("n3").put("data", DataWorld.marked(id, 7));
    swarm.run();
    assertThat(swarm.homes("data")).containsExactly("n2");
    assertThat(swarm.facts().otherCopies("data")).containsExactly("n3");
    assertThat(swarm.live("db")).isEqualTo(tasks);
  }

  @Test
  void neither_an_older_copy_nor_the_home_itself_raises_a_generation() {
    keep(List.of(), new OtherCopy("data", "n3", 1), new OtherCopy("wal", "n2", 5));

    assertThat(List.of(generation("data"), generation("wal"))).containsOnly(1L);
  }

  @Test
  void a_home_that_has_lost_its_data_is_left_to_the_other_side() {
    swarm.disk("n2").put("data", DataWorld.marked("other", 1));

    keep(List.of(), new OtherCopy("data", "n3", 5));

    assertThat(generation("data")).isOne();
  }

  @ParameterizedTest
  @CsvSource({
    "DOWN, PRECONDITION, volume data on n2",
    "UNKNOWN, OUT_OF_SEQUENCE, n2 is unknown",
    "DISCONNECTED, OUT_OF_SEQUENCE, n2 is disconnected"
  })
  void data_on_a_node_that_is_not_ready_is_refused(
      NodeState state, ControlException.Kind kind, String message) {
    swarm.set("n2", state);

    assertThatThrownBy(() -> keep(List.of("n3"), new OtherCopy("data", "n3", 5)))
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(ControlException.class, e -> assertThat(e.kind()).isEqualTo(kind));
  }

  @Test
  void data_whose_marker_was_never_reported_is_protected_too() {
    swarm.disk("n1").put("fresh", DataWorld.UNMARKED);
    swarm.send(new ControlRequest.SetVolumeHome("fresh", "n1", Optional.empty(), false));
    swarm.set("n1", NodeState.DOWN);

    assertThatThrownBy(() -> keep(List.of("n3"), new OtherCopy("fresh", "n3", 5)))
        .hasMessageContaining("volume fresh on n1");
  }

  @Test
  void a_home_that_returns_with_the_other_side_is_not_kept() {
    swarm.set("n2", NodeState.DOWN);

    keep(List.of("n2", "n3"), new OtherCopy("data", "n3", 5));

    assertThat(generation("data")).isOne();
  }

  @Test
  void a_standby_copy_that_is_newer_than_the_kept_home_is_set_aside() {
    var labels = new TreeMap<>(Map.of(StandbyPolicy.INTERVAL_LABEL, "5m"));
    swarm.ask(new ControlRequest.UpdateVolume("data", labels, List.of()));
    var nodes = new CopyingNodes(swarm);
    var copy = nodes.jobs().getFirst().copy();
    nodes.succeed();
    nodes.goBack("n2", copy, "data", "wal");

    keep(List.of(), new OtherCopy("data", "n3", 5));

    assertThat(List.of(generation("data"), generation("wal"))).containsExactly(6L, 2L);
    assertThat(nodes.facts().replaced("data").getFirst().divergedAt()).isPresent();
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, Long.MAX_VALUE})
  void an_impossible_generation_is_refused(long generation) {
    assertThatThrownBy(() -> keep(List.of(), new OtherCopy("data", "n3", generation)))
        .hasMessageContaining("invalid generation");
  }
}
