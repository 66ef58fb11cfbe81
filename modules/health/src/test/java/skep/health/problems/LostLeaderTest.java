package skep.health.problems;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.SwarmStatus;
import skep.health.Problem;
import skep.model.ModelJson;
import skep.model.Node;

class LostLeaderTest {
  private static final List<Node> NODES =
      List.of(node("m1", "disconnected"), node("m2", "disconnected"), node("n4", "down"));

  @ParameterizedTest
  @CsvSource({
    // The columns are the swarm's state, the number of reachable managers, the role of m2, whether
    // m2 leads, whether m2 is reachable, and the names of the expected problems.
    "NO QUORUM,   1, voter,  false, false, quorum n4 m2",
    "DEGRADED,    1, voter,  false, false, quorum n4 m2",
    "DEGRADED,    1, leader, true,  false, quorum n4 m2",
    "DEGRADED,    2, leader, true,  false, quorum n4 m2",
    "DEGRADED,    3, voter,  false, true,  quorum n4",
    "UNREACHABLE, 0, voter,  false, false, quorum n4 m2",
    "HEALTHY,     3, leader, true,  true,  n4 m1 m2",
    "STALLED,     3, leader, true,  true,  n4 m1 m2",
    // In these two cases the other managers may have a leader.
    "NO QUORUM,   2, leader, false, false, n4 m1 m2",
    "NOT RUNNING, 0, voter,  false, false, n4 m1 m2"
  })
  void a_lost_leader_comes_first_and_replaces_the_broken_sessions(
      String state, int reachable, String role, boolean leads, boolean answers, String names) {
    var status =
        ModelJson.read(
            SwarmStatus.class,
            """
            {"State":"%s","Voters":3,"Reachable":%d,"Quorum":2,"Leader":%s,"Managers":[
              {"ID":"r2","Hostname":"m2","Role":"%s","Voter":true,"Leader":%s,"Reachable":%s}]}
            """
                .formatted(state, reachable, leads ? "\"r2\"" : "null", role, leads, answers));

    var problems =
        ProblemList.of(List.of(), NODES, List.of(), SwarmReports.NONE.with(status), Instant.EPOCH);

    assertThat(problems).map(Problem::name).containsExactly(names.split(" "));
    if (names.startsWith("quorum")) {
      assertThat(problems).allMatch(Problem::isError);
    }
  }

  private static Node node(String name, String state) {
    return ModelJson.read(
        Node.class,
        """
        {"ID":"%1$s","Spec":{"Role":"worker"},"Description":{"Hostname":"%1$s"},
         "Status":{"State":"%2$s"}}
        """
            .formatted(name, state));
  }
}
