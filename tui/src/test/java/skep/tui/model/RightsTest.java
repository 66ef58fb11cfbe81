package skep.tui.model;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.after;
import static skep.tui.SampleSwarm.pressed;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.health.SwarmObjects.ObjectChange;
import skep.model.Cluster;
import skep.model.ModelJson;
import skep.model.User;
import skep.protocol.UserRequests;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.keys.Key;
import skep.tui.lists.DashUser;
import skep.tui.lists.Ref;
import skep.tui.lists.TroubleTable;
import skep.tui.screens.DashView;

/// The dashboard does not offer what the user's role cannot do. `web` is in the stack `shop`.
public final class RightsTest {
  private static final Size SIZE = new Size(160, 45);
  private static final Ref WEB = Ref.service("s-web");

  /// The dashboard of the user `ann`, who has a grant for one stack.
  public static DashModel as(DashModel model, String role, String stack) {
    var user =
        ModelJson.read(
            User.class,
            "{\"ID\":\"ann\",\"Role\":\"%s\",\"Grants\":{\"Stacks\":[\"%s\"]}}"
                .formatted(role, stack));
    return after(model, new DashEvent.Identified(new DashUser(user, "")));
  }

  private static DashModel as(String role, String stack) {
    return as(SampleSwarm.failing(SIZE), role, stack);
  }

  private static DashModel onSocketOf(String node) {
    var cluster =
        ModelJson.read(
            Cluster.class,
            "{\"ID\":\"cluster\",\"Version\":{\"Index\":99999},\"Spec\":{\"SkepWorkerAccess\":\"read\"}}");
    var model =
        SampleSwarm.changed(
            SampleSwarm.failing(SIZE),
            new ObjectChange(99_999, SampleSwarm.NOW, false, cluster, ""));
    return after(model, new DashEvent.Identified(new DashUser(UserRequests.OPERATOR, node)));
  }

  static Stream<DashModel> powerless() {
    return Stream.of(as("view", "shop"), as("deploy", "other"), onSocketOf("n4"));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("powerless")
  void no_key_leads_to_a_change(DashModel start) {
    for (var view : List.of("1", "2", "3", "4", "7")) {
      var model = pressed(start, view);
      assertThat(screen(model)).doesNotContain("s shell", "a actions", "b roll back", "i repair");
      for (var keys : List.of("s", "E", "u y", "b y", "i 1 y", "a f y", "a d y", "a t y")) {
        assertThat(calls(model, keys.split(" ", -1)))
            .as("%s in view %s", keys, view)
            .noneMatch(call -> call instanceof DashCall.Run || call instanceof DashCall.Lend);
      }
    }
    assertThat(TroubleTable.of(start.dashRows()).items())
        .extracting(TroubleTable.Trouble::does)
        .doesNotContain("repair", "roll back");
  }

  @Test
  void the_header_says_who_it_is_and_the_menu_why_not() {
    assertThat(screen(pressed(page(as("view", "shop")), "a")))
        .contains("ann: view", "- ann may only view");
    assertThat(screen(pressed(page(as("deploy", "other")), "a")))
        .contains("ann: deploy", "- stack shop is not granted to ann");
    assertThat(screen(pressed(as("deploy", "shop"), "2", "a")))
        .contains("- only for administrators");
    assertThat(screen(pressed(onSocketOf("n4"), "2", "a")))
        .contains("READ-ONLY SOCKET", "- this worker's socket is read-only");
    assertThat(screen(onSocketOf("m1"))).doesNotContain("READ-ONLY");
  }

  @Test
  void a_deployer_changes_their_own_stack_and_an_administrator_everything() {
    var own = page(as("deploy", "sh*"));

    assertThat(screen(own)).contains("s shell", "a actions", "l logs");
    assertThat(calls(own, "a", "f", "y"))
        .contains(new DashCall.Run(1, "service update --detach --force web"));
    assertThat(calls(as("admin", "x"), "2", "a", "p", "y"))
        .contains(new DashCall.Run(1, "node update --availability pause m1"));
  }

  @Test
  void what_may_not_be_read_is_not_requested_and_the_view_says_why() {
    var stranger = as("view", "other");
    var places =
        List.of(
            Place.of(View.SERVICE, WEB),
            Place.of(View.LOGS, WEB),
            Place.of(View.STACK, Ref.stack("shop")));
    for (var place : places) {
      var model = stranger.withTrail(stranger.trail().down(place));
      var step = DashUpdate.update(model, new DashEvent.Ticked(SampleSwarm.NOW));

      assertThat(step.calls()).noneMatch(DashCall.ReadLogs.class::isInstance);
      assertThat(screen(step.model())).contains("stack shop is not granted to ann");
    }
    assertThat(calls(stranger, "2", "Enter"))
        .filteredOn(DashCall.Poll.class::isInstance)
        .containsExactly(new DashCall.Poll(Optional.empty()));
    assertThat(screen(pressed(stranger, "2", "Enter"))).contains("only for administrators");
    assertThat(TroubleTable.failedTasks(stranger.dashRows())).isEmpty();
    assertThat(calls(as("view", "shop"), "3", "/", "w", "e", "b", "Enter", "l"))
        .anyMatch(call ->
            call instanceof DashCall.ReadLogs(var all)
                && all.getFirst().subject().about().equals(WEB));
  }

  private static DashModel page(DashModel model) {
    return pressed(model, "3", "/", "w", "e", "b", "Enter");
  }

  private static List<DashCall> calls(DashModel start, String... keys) {
    var calls = new ArrayList<DashCall>();
    var model = start;
    for (var key : keys) {
      var step = DashUpdate.update(model, new DashEvent.Pressed(new Key(key)));
      calls.addAll(step.calls());
      model = step.model();
    }
    return calls;
  }

  private static String screen(DashModel model) {
    var frame = DashView.draw(model, false);
    return IntStream.range(0, frame.size().height())
        .mapToObj(y -> FrameText.row(frame, y))
        .collect(joining("\n"));
  }
}
