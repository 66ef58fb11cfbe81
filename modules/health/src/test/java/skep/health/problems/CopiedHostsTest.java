package skep.health.problems;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.health.ProblemKind;
import skep.model.ModelJson;
import skep.model.Node;

class CopiedHostsTest {
  @ParameterizedTest
  @ValueSource(strings = {"ready", "down"})
  void one_problem_names_both_addresses_and_the_commands(String state) {
    var node =
        ModelJson.read(
            Node.class,
            """
            {"ID":"x","Spec":{"Role":"worker"},"Description":{"Hostname":"n3"},
             "Status":{"State":"%s","Addr":"10.0.0.3","SkepCopies":["10.0.0.4"]}}
            """
                .formatted(state));

    assertThat(
            ProblemList.of(List.of(), List.of(node), List.of(), SwarmReports.NONE, Instant.EPOCH))
        .filteredOn(problem -> problem.kind() == ProblemKind.HOST_COPIED)
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.text()).contains("n3", "10.0.0.3", "10.0.0.4", "may differ");
          assertThat(problem.fix()).contains("10.0.0.4", "skep swarm leave --force");
        });
  }
}
