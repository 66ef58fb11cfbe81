package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import skep.health.ProjectStatus.StatusEntry;
import skep.health.ProjectStatus.StatusState;
import skep.tui.cells.Area.Size;
import skep.tui.lists.ProjectFacts;
import skep.tui.screens.DashView;
import skep.tui.terminal.Palette.Colours;
import skep.tui.terminal.Palette.Theme;

/// No heading is greener than its lines, for each pair of faults of a healthy project.
final class HeadingsTest {
  /// Each replaces a part of the responses, with `'` for JSON's quotes.
  private static final List<String> FAULTS =
      List.of(
          "'State':'serving' => 'State':'serving'",
          "'State':'serving' => 'State':'failing'",
          "'State':'serving' => 'State':'blocked'",
          "'State':'serving' => 'State':'degraded'",
          "'State':'serving' => 'State':'maintenance','Maintenance':'shop'",
          "'ErrorsPerSecond':0.0 => 'ErrorsPerSecond':0.5",
          "'succeeded' => 'failed'",
          "'succeeded' => 'rolled-back'",
          "'State':'running' => 'State':'failed'",
          "'State':'running' => 'State':'starting'",
          "'State':'ready' => 'State':'down'",
          "'Standby' => 'X'",
          "'Backup' => 'Y'",
          "'NextRun' => 'Failure':'denied','NextRun'",
          "'PassedAt' => 'Failure':'3 files differ','PassedAt'");

  private static String with(String responses, String fault) {
    var parts = fault.replace('\'', '"').split(" => ", -1);
    return responses.replace(parts[0], parts[1]);
  }

  @Test
  void no_heading_is_greener_than_its_lines() throws IOException {
    int failing = 0;
    for (int i = 0; i < FAULTS.size(); i++) {
      for (var other : FAULTS.subList(0, Math.max(1, i))) {
        var fault = FAULTS.get(i);
        var model =
            ProjectPageTest.page("healthy", new Size(120, 36), it -> with(with(it, fault), other));
        var status = ProjectFacts.of(model.dashRows(), "shop").orElseThrow();
        var screen = Golden.rows(DashView.draw(model, false), new Theme(Colours.NONE, false));
        var states = status.lines().stream().map(StatusEntry::state).toList();

        for (var state : states.stream().filter(StatusState::needsAttention).toList()) {
          assertThat(status.state()).as("%s, %s", fault, other).isGreaterThanOrEqualTo(state);
          assertThat(status.summary()).as("%s, %s", fault, other).doesNotContain("ok");
        }
        if (states.contains(StatusState.FAILING)) {
          failing++;
          assertThat(status.summary()).as("%s, %s", fault, other).contains("failing");
          assertThat(screen).as("%s, %s", fault, other).doesNotContain("HEALTHY");
        } else if (i == 0) {
          assertThat(screen).contains("HEALTHY");
        }
      }
    }
    assertThat(failing).isGreaterThan(FAULTS.size() * 4);
  }
}
