package skep.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ServiceRulesTest {
  private static final Map<String, String> SWARM = Map.of();
  private static final Map<String, String> COMPOSE = Map.of("skep.compose", "true");
  private static final Map<String, String> IN_PLACE =
      Map.of("skep.compose", "true", "skep.compose.in-place", "/srv/shop");

  @Test
  void the_design_page_has_the_same_table() throws Exception {
    var rows = new ArrayList<String>();
    for (var behaviour : ServiceRules.class.getRecordComponents()) {
      var row = new StringBuilder("| `" + behaviour.getName() + "`");
      for (var labels : List.of(SWARM, COMPOSE, IN_PLACE)) {
        boolean applies = (boolean) behaviour.getAccessor().invoke(ServiceRules.of(labels));
        row.append(applies ? " | yes" : " | no");
      }
      rows.add(row.toString());
    }

    assertThat(Files.readAllLines(Path.of("../../docs/design/service-rules.md")))
        .filteredOn(line -> line.startsWith("| `"))
        .map(line -> line.replaceFirst(" \\| [^|]+\\|$", ""))
        .containsExactlyElementsOf(rows);
  }

  @Test
  void another_value_than_true_selects_swarms_rules_and_keeps_the_directory() {
    var labels = Map.of("skep.compose", "false", "skep.compose.in-place", "/srv/shop");

    assertThat(ServiceRules.of(labels)).isSameAs(ServiceRules.of(SWARM));
    assertThat(ServiceRules.areStated(labels)).isTrue();
    assertThat(ServiceRules.directory(labels)).contains("/srv/shop");
  }
}
