package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.pressed;

import org.junit.jupiter.api.Test;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.lists.Ref;

/// The cursor stays on its object, whatever is typed and whatever changes.
final class CursorTest {
  private static final Size SIZE = new Size(100, 30);

  @Test
  void a_filter_that_is_taken_back_leaves_the_cursor_on_what_it_found() {
    var found = pressed(SampleSwarm.dashboard(SIZE), "3", "/", "w", "e", "b", "Enter");

    var all = pressed(found, "Esc");

    assertThat(chosen(all)).isEqualTo(Ref.service("s-web"));
    assertThat(pressed(all, "a").popup())
        .isInstanceOfSatisfying(
            Popup.Menu.class,
            menu ->
                assertThat(menu.items().getFirst().targets())
                    .containsExactly(Ref.service("s-web")));
  }

  @Test
  void a_filter_that_is_given_up_while_it_is_typed_leaves_the_cursor_where_it_was() {
    var model = pressed(SampleSwarm.dashboard(SIZE), "3", "j", "j", "/", "w", "e", "b", "Esc");

    assertThat(chosen(model)).isEqualTo(Ref.service("s-db"));
  }

  @Test
  void a_row_that_comes_above_a_cursor_nobody_has_moved_does_not_push_it() {
    var model = pressed(SampleSwarm.dashboard(SIZE), "3");
    assertThat(chosen(model)).isEqualTo(Ref.service("s-api"));

    assertThat(chosen(SampleSwarm.changed(model, SampleSwarm.created("aaa"))))
        .isEqualTo(Ref.service("s-api"));
  }

  @Test
  void events_are_followed_until_somebody_moves_in_them() {
    var model = pressed(SampleSwarm.dashboard(SIZE), "6");
    var newest = chosen(model);

    var later = SampleSwarm.changed(model, SampleSwarm.down(5));

    assertThat(chosen(later)).isNotEqualTo(newest);
    assertThat(chosen(pressed(later, "j"))).isEqualTo(newest);
    var followed = SampleSwarm.changed(pressed(later, "j", "g"), SampleSwarm.down(4));
    assertThat(chosen(followed)).isNotEqualTo(chosen(later));
  }

  private static Ref chosen(DashModel model) {
    return Panes.chosen(model.dashRows(), model.here()).orElseThrow();
  }
}
