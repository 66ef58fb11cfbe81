package skep.tui.screens;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.pressed;

import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;
import skep.health.problems.SwarmView.SwarmNews;
import skep.tui.SampleRecord;
import skep.tui.SampleShop;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Action;
import skep.tui.keys.Key;
import skep.tui.keys.KeyMap;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;
import skep.tui.model.Pane;
import skep.tui.model.Popup;
import skep.tui.model.RightsTest;
import skep.tui.model.Texts;
import skep.tui.model.View;

/// The last line offers only keys that work.
final class KeyHintsTest {
  private static final Size SIZE = new Size(160, 45);
  private static final SwarmNews LOST =
      new SwarmNews.Disconnected(
          new DaemonConnection.Lost(
              "no daemon", LossKind.UNREACHABLE, 1, SampleSwarm.NOW, SampleSwarm.NOW));

  static Stream<DashModel> states() {
    var shop = SampleShop.after(SIZE, "1");
    return Stream.of(
        shop,
        SampleShop.after(SIZE, ": c t x Enter"),
        SampleShop.after(SIZE, ": h i s t o r y Enter"),
        SampleShop.after(SIZE, ": s t a c k Enter Enter"),
        SampleSwarm.failing(SIZE),
        SampleSwarm.withoutQuorum(SIZE),
        shop.withSettings(shop.settings().withIsReadOnly(true)),
        RightsTest.as(shop, "view", "shop"),
        RightsTest.as(shop, "deploy", "other"),
        SampleRecord.read(pressed(shop, shop.keys().key(Action.Time.PREVIOUS))),
        SampleSwarm.withNews(shop, LOST),
        empty(),
        SampleSwarm.withNews(empty(), LOST));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("states")
  void each_offered_key_does_more_than_refuse(DashModel start) {
    var faults = new TreeSet<String>();
    var lists =
        Stream.of(View.values())
            .filter(view -> !view.words().isEmpty())
            .map(view -> start.withTrail(start.trail().to(view)));
    for (var list : Stream.concat(Stream.of(start), lists).toList()) {
      for (var keys :
          List.of(
              "g",
              "j",
              "G",
              "Tab",
              "Tab Tab",
              "Shift-Tab",
              "Enter",
              "Enter Tab",
              "d",
              "Space Space")) {
        var model = pressed(list, keys.split(" "));
        if (model.popup() instanceof Popup.None && model.here().pane() != Pane.LOGS) {
          KeyHints.actions(model).stream()
              .filter(action -> !works(model, action))
              .forEach(
                  action -> faults.add(action + " in " + list.here().view() + " after " + keys));
        }
      }
    }

    assertThat(faults).isEmpty();
  }

  @Test
  void a_running_service_has_all_its_keys() {
    assertThat(texts(pressed(SampleSwarm.dashboard(SIZE), "3", "G")))
        .contains("open", "describe", "logs", "shell", "why", "actions", "filter", "forward");
  }

  @Test
  void the_screen_of_a_lost_quorum_offers_no_key_for_a_row() {
    assertThat(texts(SampleSwarm.withoutQuorum(SIZE)))
        .contains("ways out (ask first)")
        .doesNotContain("open", "describe", "logs", "why");
  }

  @Test
  void without_a_swarm_no_key_needs_one() {
    assertThat(texts(empty())).containsExactly("command", "help", "quit");
  }

  @Test
  void an_open_menu_hides_the_meanings_that_its_letters_have_outside() {
    assertThat(texts(pressed(SampleSwarm.dashboard(SIZE), "3", "a")))
        .containsExactly("choose (asks first)", "cancel");
  }

  private static boolean works(DashModel model, Action action) {
    var step = DashUpdate.update(model, new DashEvent.Pressed(new Key(model.keys().key(action))));
    var after = step.model();
    if (after.popup() instanceof Popup.Menu menu) {
      return menu.items().stream().anyMatch(item -> item.refusal().isEmpty());
    }
    if (action == Action.Inspect.DESCRIBE
        && Texts.lines(after).contains("There is no more to say about this row.")) {
      return false;
    }
    return !step.calls().isEmpty()
        || !after.popup().equals(model.popup())
        || !after.trail().equals(model.trail())
        || !after.time().equals(model.time());
  }

  private static List<String> texts(DashModel model) {
    return KeyHints.of(model).stream().map(KeyHints.Hint::text).toList();
  }

  private static DashModel empty() {
    return DashModel.start(
        SIZE, KeyMap.DEFAULT, SampleSwarm.dashboard(SIZE).settings(), SampleSwarm.NOW);
  }
}
