package skep.shell.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.project.up.PlannedChanges;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;
import skep.shell.Views;

final class PlannedChangesTest {
  @ParameterizedTest
  @CsvSource({"true, true", "false, false"})
  void a_volume_that_is_kept_is_no_change_and_a_new_one_is(boolean isKept, boolean onlyAddsLabels) {
    var db = Views.service("db", 1);
    var marked = List.of("Labels.skep.compose: none -> true");
    var action = isKept ? StackChange.KEEP : StackChange.CREATE;
    var changes =
        List.of(
            new StackChange(StackChange.UPDATE, "service", db.id(), "db", marked),
            new StackChange(action, "volume", "data", "data", List.of("on n1")));

    var plan =
        new PlannedChanges(
            new StackChanges(changes, 0, List.of(), Optional.empty(), false, false), List.of(db));

    assertThat(plan.onlyAddsLabels()).isEqualTo(onlyAddsLabels);
  }
}
