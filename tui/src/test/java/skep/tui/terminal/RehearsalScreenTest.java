package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.model.ModelJson;
import skep.protocol.model.RehearsalReport;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Key;
import skep.tui.lists.Fetched;
import skep.tui.lists.Fetched.Request.Rehearse;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;

class RehearsalScreenTest {
  private static final Rehearse FAILURE = new Rehearse(List.of("m3"), false);
  private static final Rehearse DRAIN = new Rehearse(List.of("m3"), true);
  private static final String SERVICES =
      """
      "Services":[{"Name":"db","Running":0,"Wanted":1,"Reason":"volume pgdata is on m3"},
        {"Name":"api","Running":5,"Wanted":6,
         "Reason":"no suitable node (insufficient resources on 5 nodes; 1 node not available for new tasks)"}]
      """;
  private static final String DATA =
      """
      ,"Volumes":[{"Name":"pgdata","Standby":{"Node":"n4","AgeSeconds":240}},{"Name":"uploads"}],
      "BindMounts":[{"Source":"/srv/wiki","Service":"wiki"}]
      """;

  @Test
  void the_page_of_a_node_shows_what_its_failure_would_cost() {
    var page = opened("2 Down Down", "Enter", FAILURE);

    Golden.check(
        "rehearsal-node-80x24", polled(page, Fetched.of(FAILURE, report(SERVICES + DATA))));
  }

  @Test
  void the_drain_dialog_shows_what_does_not_come_back() {
    var dialog = opened("2 Down Down a", "d", DRAIN);

    Golden.check("rehearsal-drain-80x24", polled(dialog, Fetched.of(DRAIN, report(SERVICES))));
  }

  @Test
  void no_result_is_shown_after_an_error_or_for_another_question() {
    var response = Fetched.of(FAILURE, report(SERVICES));
    var page = polled(opened("2 Down Down", "Enter", FAILURE), response);

    assertThat(page.fetched().rehearsal()).isPresent();
    assertThat(polled(page, Fetched.failed(FAILURE, "no manager")).fetched().rehearsal()).isEmpty();
    assertThat(pressed(page, "Esc Enter").fetched().rehearsal()).isEmpty();
    assertThat(polled(pressed(page, "Esc a d"), response).fetched().rehearsal()).isEmpty();
  }

  private static DashModel opened(String keys, String last, Rehearse expected) {
    var before = pressed(SampleSwarm.dashboard(new Size(80, 24)), keys);
    var step = DashUpdate.update(before, new DashEvent.Pressed(new Key(last)));
    assertThat(step.calls()).containsExactly(new DashCall.Poll(Optional.of(expected)));
    return step.model();
  }

  private static DashModel pressed(DashModel before, String keys) {
    var model = before;
    for (var key : keys.split(" ", -1)) {
      model = SampleSwarm.after(model, new DashEvent.Pressed(new Key(key)));
    }
    return model;
  }

  private static DashModel polled(DashModel model, Fetched fetched) {
    return SampleSwarm.after(model, new DashEvent.Polled(fetched));
  }

  private static RehearsalReport report(String fields) {
    return ModelJson.read(
        RehearsalReport.class, "{\"Managers\":3,\"Named\":{\"QuorumHolds\":true," + fields + "}}");
  }
}
