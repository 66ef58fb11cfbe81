package skep.health.problems;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ModelJson;
import skep.model.Node;

class JoiningNodeTest {
  @ParameterizedTest
  @CsvSource({"'', unknown, 5, 0", "'', unknown, 60, 1", "'', down, 5, 1", "n1, unknown, 5, 1"})
  void a_node_is_no_problem_until_its_first_report_is_late(
      String hostname, String state, int age, int problems) {
    var created = Instant.parse("2026-01-01T00:00:00Z");
    var node =
        ModelJson.read(
            Node.class,
            """
            {"ID":"x","CreatedAt":"%s","Spec":{"Role":"worker"},"Description":{"Hostname":"%s"},
             "Status":{"State":"%s"}}
            """
                .formatted(created, hostname, state));
    var now = created.plusSeconds(age);

    assertThat(ProblemList.of(List.of(), List.of(node), List.of(), SwarmReports.NONE, now))
        .hasSize(problems);
  }
}
