package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.health.SwarmObjects.ObjectChange;
import skep.model.ComposeLabels;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Key;
import skep.tui.keys.KeyMap;
import skep.tui.lists.Ref;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.resources.LocalProjects;

/// Goes through every key of every view: nothing that is pressed once, and no Enter after it, may
/// reach the swarm.
final class NothingWritesByAccidentTest {
  private static final Size SIZE = new Size(100, 30);

  /// Every key of the map and every other character.
  static List<Key> keys() {
    var keys = new ArrayList<>(KeyMap.DEFAULT.actions().keySet());
    for (char c = '!'; c <= '~'; c++) {
      keys.add(Key.of(c));
    }
    return keys.stream().distinct().toList();
  }

  static Stream<DashModel> everywhere() {
    var places = new ArrayList<DashModel>();
    for (var model : List.of(SampleSwarm.dashboard(SIZE), SampleSwarm.withoutQuorum(SIZE))) {
      for (var view : View.values()) {
        for (int pane = 0; pane < view.panes().size(); pane++) {
          var about =
              switch (view) {
                case NODE -> Ref.node("n4");
                case SERVICE, ROLLOUT, DESCRIBE, YAML, WHY, EVENTS_OF, LOGS -> Ref.service("s-web");
                case NETWORK -> Ref.network("net-shop");
                case STACK -> Ref.stack("shop");
                case PORT -> new Ref(Ref.Kind.PORT, "8080/tcp");
                default -> new Ref(Ref.Kind.LINE, "");
              };
          places.add(model.withTrail(model.trail().down(Place.of(view, about).focused(pane))));
        }
      }
      places.add(model);
    }
    return places.stream();
  }

  @Test
  void neither_a_key_nor_its_repetition_nor_enter_after_them_runs_a_command() {
    var keys = keys();
    for (var model : everywhere().toList()) {
      // Most keys lead to the same model, and what follows depends on nothing else.
      var seen = new ArrayList<DashModel>();
      for (var key : keys) {
        var once = assertHarmless(model, key, key);
        var twice = assertHarmless(once, key, key);
        if (!seen.contains(once)) {
          seen.add(once);
          assertHarmless(once, key, Key.ENTER, Key.ENTER);
          assertHarmless(once, key, Key.DOWN, Key.ENTER, Key.ENTER);
        }
        if (!seen.contains(twice)) {
          assertHarmless(twice, key, Key.ENTER);
        }
      }
    }
  }

  @Test
  void an_action_is_run_when_it_was_chosen_and_confirmed() {
    var asked = pressed(SampleSwarm.dashboard(SIZE), "2", "j", "a", "d");

    var step = DashUpdate.update(asked.model(), new DashEvent.Pressed(new Key("y")));

    assertThat(step.calls())
        .containsExactly(
            new DashCall.Run(1, "node update --availability drain m2"),
            new DashCall.Poll(Optional.empty()));
    assertThat(step.model().echo().command()).isEqualTo("skep node update --availability drain m2");
  }

  @Test
  void one_task_is_restarted_alone_after_a_yes() {
    var step = pressed(SampleSwarm.dashboard(SIZE), "4", "u", "y");

    assertThat(step.calls()).containsExactly(new DashCall.Run(1, "service restart --detach api.1"));
  }

  @Test
  void a_service_is_stopped_and_gets_a_variable_or_a_command() {
    var menu = pressed(SampleSwarm.dashboard(SIZE), "3", "a").model();

    assertThat(pressed(menu, "p", "y").calls())
        .containsExactly(new DashCall.Run(1, "service stop --detach api"));
    assertThat(pressed(menu, "v", "A", "=", "1", ";", "x", "Enter", "y").calls())
        .containsExactly(new DashCall.Run(1, "service update --detach --env-add 'A=1;x' api"));
    assertThat(pressed(menu, "c", "l", "s", "Enter", "y").calls())
        .containsExactly(new DashCall.Run(1, "run api ls"));
  }

  @Test
  void enter_alone_cancels_a_confirmation() {
    var step = pressed(SampleSwarm.dashboard(SIZE), "2", "j", "a", "d", "Enter");

    assertThat(step.calls()).containsExactly(new DashCall.Poll(Optional.empty()));
    assertThat(step.model().popup()).isEqualTo(Popup.NONE);
    assertThat(step.model().echo().text()).isEqualTo("cancelled, nothing was changed");
  }

  @Test
  void what_is_severe_needs_the_name_typed() {
    var model = SampleSwarm.dashboard(SIZE);

    assertThat(pressed(model, "3", "a", "r", "y").calls()).isEmpty();
    assertThat(pressed(model, "3", "a", "r", "a", "p", "Enter").calls()).isEmpty();
    assertThat(pressed(model, "3", "a", "r", "a", "p", "i", "Enter").calls())
        .containsExactly(new DashCall.Run(1, "service rm api"));
  }

  @Test
  void a_stack_is_deployed_again_from_the_files_that_were_typed_last() {
    var model = SampleSwarm.dashboard(SIZE);
    model =
        model.remembering(List.of("stack deploy -c a.yml --compose-file b.yml shop", "node ls"));
    var stacks = pressed(model, typing("stack")).model();

    assertThat(pressed(stacks, "a", "u", "Enter", "y").calls())
        .containsExactly(new DashCall.Run(1, "stack deploy --detach -c a.yml -c b.yml shop"));
    assertThat(pressed(stacks, "a", "d", "Enter", "y").calls())
        .containsExactly(new DashCall.Run(1, "stack diff -c a.yml -c b.yml shop"));
  }

  @Test
  void a_project_is_opened_and_deployed_again_by_up_where_its_files_are() {
    var start = SampleSwarm.dashboard(SIZE);
    var service = start.dashRows().servicesOfStack("shop").getFirst().service();
    var labels = new TreeMap<>(service.labels());
    labels.put(ComposeLabels.MARK, "true");
    var marked = service.withSpec(service.spec().withLabels(labels));
    var model =
        SampleSwarm.changed(start, new ObjectChange(1_000_000, SampleSwarm.NOW, false, marked, ""));
    var flags = new TreeMap<>(Map.of("shop", List.of("-f", "my file.yml")));
    var found = new DashEvent.ProjectsFound(new LocalProjects(Optional.of("shop"), flags));
    var stacks = pressed(model, typing("stack")).model();

    assertThat(SampleSwarm.after(model, found).here().view()).isEqualTo(View.STACK);
    assertThat(pressed(stacks, "a", "u").model().echo().text()).contains("only from its directory");
    var known = SampleSwarm.after(stacks, found);
    assertThat(known.here().view()).isEqualTo(View.STACKS);
    assertThat(pressed(known, "a", "d", "y").calls())
        .containsExactly(new DashCall.Run(1, "up --dry-run -f 'my file.yml'"));
    assertThat(pressed(known, "a", "u", "y").calls())
        .containsExactly(new DashCall.Run(1, "up --no-wait -f 'my file.yml'"));
  }

  @Test
  void a_network_in_use_is_not_removed() {
    var networks = pressed(SampleSwarm.dashboard(SIZE), typing("net")).model();

    assertThat(pressed(networks, "a", "r").model().echo().text())
        .isEqualTo("not possible: in use by api");
  }

  @Test
  void a_shell_is_lent_the_terminal_in_a_task_or_in_one_of_a_service() {
    var model = SampleSwarm.dashboard(SIZE);

    assertThat(pressed(model, "3", "s").calls())
        .containsExactly(new DashCall.Lend("service exec -it api" + RowKeys.SHELL));
    assertThat(pressed(model, "4", "s").calls())
        .containsExactly(new DashCall.Lend("service exec -it api.1" + RowKeys.SHELL));
    assertThat(pressed(model, "2", "s").calls()).isEmpty();
    assertThat(pressed(model.withSettings(model.settings().withIsReadOnly(true)), "3", "s").calls())
        .isEmpty();
  }

  @Test
  void read_only_refuses_actions_and_commands_that_change_something() {
    var model = SampleSwarm.dashboard(SIZE);
    var locked = model.withSettings(model.settings().withIsReadOnly(true));

    assertThat(pressed(locked, "2", "a", "d").model().popup()).isEqualTo(Popup.NONE);
    assertThat(pressed(locked, "2", "a", "d", "y").calls()).isEmpty();
    var typed = pressed(locked, ":", "n", "o", "d", "e", "Space", "r", "m", "Space", "x", "Enter");
    assertThat(typed.calls()).isEmpty();
    assertThat(typed.model().echo().text()).isEqualTo("read-only: `node rm x` was not run");
    assertThat(pressed(locked, ":", "n", "o", "d", "e", "Space", "l", "s", "Enter").calls())
        .containsExactly(new DashCall.Run(1, "node ls"));
  }

  private static String[] typing(String line) {
    return (":" + line + "\n")
        .chars()
        .mapToObj(c -> c == ' ' ? "Space" : c == '\n' ? "Enter" : Character.toString(c))
        .toArray(String[]::new);
  }

  /// Returns the model after `keys`.
  ///
  /// @param tried the key under test, for the message
  private static DashModel assertHarmless(DashModel model, Key tried, Key... keys) {
    var now = model;
    for (var key : keys) {
      var step = DashUpdate.update(now, new DashEvent.Pressed(key));
      assertThat(step.calls())
          .as("%s after %s in %s", key, tried, model.here().view())
          .noneMatch(call -> call instanceof DashCall.Run);
      now = step.model();
    }
    return now;
  }

  private static DashStep pressed(DashModel model, String... keys) {
    var step = DashStep.of(model);
    for (var key : keys) {
      step = DashUpdate.update(step.model(), new DashEvent.Pressed(new Key(key)));
    }
    return step;
  }
}
