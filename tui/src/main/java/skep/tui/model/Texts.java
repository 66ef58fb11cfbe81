package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import skep.health.DisplayWidth;
import skep.tui.keys.Action;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.resources.Describe;
import skep.tui.resources.Resource;

/// Contents of text views.
public final class Texts {
  /// The columns of the frame and of the margins.
  private static final int MARGINS = 4;

  private static final String CONTINUATION = "    ";

  /// A row has at most this many characters for each column, which keeps a huge line cheap.
  private static final int LOOKAHEAD = 4;

  private Texts() {}

  /// The lines of the view that is shown.
  public static List<String> lines(DashModel model) {
    var here = model.here();
    return switch (here.view()) {
      case DESCRIBE ->
          here.about().map(ref -> Describe.of(model.dashRows(), ref)).orElse(List.of());
      case YAML ->
          here.about().map(ref -> Resource.of(ref).yaml(model.dashRows(), ref)).orElse(List.of());
      case WHY ->
          here.text().lines().isEmpty()
              ? here.about().map(ref -> Describe.why(model.dashRows(), ref)).orElse(List.of())
              : here.text().lines();
      case OUTPUT, LINE -> here.text().lines();
      case STREAM -> model.streams().getOrDefault(here.about().orElseThrow().id(), List.of());
      case VARIABLES -> variables(model);
      default -> List.of();
    };
  }

  /// The rows of a text on the screen. A long line continues in further rows, indented.
  public static List<String> rows(DashModel model) {
    int width = Math.max(2 * CONTINUATION.length(), model.size().width() - MARGINS);
    var rows = new ArrayList<String>();
    for (var line : lines(model)) {
      var rest = line.replace('\t', ' ').stripTrailing();
      var indent = "";
      do {
        var window = rest.substring(0, Math.min(rest.length(), LOOKAHEAD * width));
        var part = DisplayWidth.cut(window, width - indent.length(), "");
        int space = part.lastIndexOf(' ') + 1;
        int end =
            part.length() < rest.length() && space > part.length() / 2 ? space : part.length();
        rows.add(indent + rest.substring(0, end));
        rest = rest.substring(end);
        indent = CONTINUATION;
      } while (!rest.isEmpty());
    }
    return rows;
  }

  private static List<String> variables(DashModel model) {
    var lines = new ArrayList<String>();
    model.here().request().map(model.fetched()::to).map(Fetched::printed).ifPresent(lines::addAll);
    lines.add("");
    lines.add(
        "Values are not shown. The key %s sets or removes a variable."
            .formatted(model.keys().key(Action.Do.ACTIONS)));
    return lines;
  }

  /// A name for a file with them.
  static String fileName(DashModel model) {
    var here = model.here();
    var name = here.about().map(ref -> nameOf(model, ref)).orElse(here.text().title());
    return "skep-" + (here.view().title() + "-" + name).replaceAll("[^A-Za-z0-9.]+", "-") + ".txt";
  }

  /// What a place is of, for its crumb; empty when it is gone.
  public static String nameOf(DashModel model, Ref ref) {
    if (ref.kind() == Ref.Kind.SEARCH) {
      return "of all tasks" + (ref.id().isEmpty() ? "" : ": " + ref.id());
    }
    var name = Resource.of(ref).title(model.dashRows(), ref);
    return name.orElse(model.time().isPast() ? ref.id() : "gone");
  }
}
