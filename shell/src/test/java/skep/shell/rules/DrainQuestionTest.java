package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;

/// `node drain` of a node that has the volume of a database.
@SuppressWarnings("NullAway.Init") // set before each test
final class DrainQuestionTest {
  @AutoClose private VirtualSwarm swarm;

  @BeforeEach
  void runDatabase() throws IOException {
    InProcessCopier.requirePrograms();
    swarm = new VirtualSwarm("manager");
    swarm.skep("volume create --node node1 data").exits(0);
    swarm
        .skep("service create --no-resolve-image --name db --mount src=data,dst=/data db")
        .exits(0);
    Files.writeString(swarm.container("db").file("/data/rows"), "first");
  }

  @ParameterizedTest
  @ValueSource(strings = {"node drain node1", "node drain --wait node1"})
  void a_person_is_offered_the_move(String line) {
    swarm.skep(line, "y").exits(0);

    assertThat(availability()).isEqualTo("drain");
    assertThat(swarm.engine(1).running()).isEmpty();
    assertThat(swarm.container("db").file("/data/rows")).hasContent("first");
  }

  @Test
  void the_database_stops_only_if_the_person_says_so() {
    assertThat(swarm.skep("node drain node1", "n", "n").exits(9).err())
        .contains("skep node drain --move-volumes node1");
    assertThat(availability()).isEqualTo("active");

    swarm.skep("node drain node1", "n", "y").exits(0);
    swarm.await("the database stops", () -> swarm.running("db").isEmpty());
  }

  @Test
  void a_script_is_not_asked() {
    assertThat(swarm.skep("node drain node1").exits(0).err())
        .contains("volume data stays on node1");
    assertThat(availability()).isEqualTo("drain");
  }

  @Test
  void a_move_that_is_not_possible_is_not_offered() {
    swarm.skep("node pause node2").exits(0);

    assertThat(swarm.skep("node drain node1", "n").exits(9).err())
        .contains("The volumes of node1 cannot move");
  }

  private String availability() {
    return swarm.skep("node inspect -f {{.Spec.Availability}} node1").out().strip();
  }
}
