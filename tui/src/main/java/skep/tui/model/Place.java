package skep.tui.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.tui.lists.Fetched;
import skep.tui.lists.ListState;
import skep.tui.lists.Ref;

/// Navigation state: view, subject and display settings.
///
/// @param about empty: of the whole swarm
/// @param lists display settings of the view's panes, in order
/// @param focus index of the pane that keys act on
/// @param isZoomed whether only that pane is shown
/// @param isSplit whether details of the cursor's row are shown beside the list
/// @param isAll whether ended tasks are shown too
/// @param text what a text view shows, with its heading
@RecordBuilder
public record Place(
    View view,
    Optional<Ref> about,
    List<ListState> lists,
    int focus,
    boolean isZoomed,
    boolean isSplit,
    boolean isAll,
    Text text)
    implements PlaceBuilder.With {
  /// @param title for the crumbs
  /// @param lines one for each row
  public record Text(String title, List<String> lines) {
    public static final Text NONE = new Text("", List.of());

    public Text {
      lines = List.copyOf(lines);
    }
  }

  public Place {
    lists = List.copyOf(lists);
  }

  public static Place of(View view) {
    return new Place(view, Optional.empty(), starts(view), 0, false, false, false, Text.NONE);
  }

  public static Place of(View view, Ref about) {
    return new Place(view, Optional.of(about), starts(view), 0, false, false, false, Text.NONE);
  }

  public static Place of(View view, Text text) {
    return new Place(view, Optional.empty(), starts(view), 0, false, false, false, text);
  }

  /// The project that this page is of.
  public Optional<Ref> project() {
    return about.filter(ref -> ref.kind() == Ref.Kind.STACK);
  }

  public Pane pane() {
    return view.panes().get(focus);
  }

  /// What has to be requested while this is shown.
  Optional<Fetched.Request> request() {
    if (about
        .filter(ref -> ref.kind() == Ref.Kind.SECRET || ref.kind() == Ref.Kind.CONFIG)
        .isPresent()) {
      return Optional.of(new Fetched.Request.FileUsers());
    }
    if (view == View.VARIABLES) {
      return about.map(
          project -> Fetched.Request.Printout.of(project.id(), "env ls --format table"));
    }
    return view.panes().stream().flatMap(pane -> pane.request(this).stream()).findFirst();
  }

  /// Display settings of the focused pane.
  public ListState list() {
    return lists.get(focus);
  }

  public Place with(ListState list) {
    var changed = new ArrayList<>(lists);
    changed.set(focus, list);
    return withLists(changed);
  }

  public Place focused(int focus) {
    int count = view.panes().size();
    return withFocus(Math.floorMod(focus, count));
  }

  public Place zoomed() {
    return withIsZoomed(!isZoomed);
  }

  public Place split() {
    return withIsSplit(!isSplit);
  }

  public Place all() {
    return withIsAll(!isAll);
  }

  private static List<ListState> starts(View view) {
    return view.panes().stream().map(_ -> ListState.START).toList();
  }
}
