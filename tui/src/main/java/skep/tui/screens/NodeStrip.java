package skep.tui.screens;

import java.util.ArrayList;
import java.util.Comparator;
import skep.health.NodeHealth;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.lists.DashRows;

/// The nodes in one row, for an overview that has no room for their list. Those that are not ready
/// come first if not all fit.
final class NodeStrip {
  /// The columns of `+99 more`.
  private static final int MORE = 8;

  private NodeStrip() {}

  static void draw(Frame frame, Area row, DashRows dashRows) {
    var nodes = new ArrayList<>(dashRows.nodes());
    int room = row.width();
    if (nodes.stream().mapToInt(node -> cell(node).width()).sum() > room) {
      nodes.sort(Comparator.comparing(NodeHealth::isReady));
      room -= MORE;
    }
    var line = Line.EMPTY;
    int shown = 0;
    while (shown < nodes.size() && line.width() + cell(nodes.get(shown)).width() <= room) {
      line = line.plus(cell(nodes.get(shown++)));
    }
    line.plus(shown < nodes.size() ? "+%d more".formatted(nodes.size() - shown) : "", Style.DIM)
        .draw(frame, row.x(), row.y(), row.right());
  }

  private static Line cell(NodeHealth node) {
    var style = Style.of(node.tone());
    return Line.of(node.tone().mark() + " ", style)
        .plus(node.name() + " ")
        .plus(
            node.isReady() ? "(" + node.running() + ")" : node.word(),
            node.isReady() ? Style.DIM : style)
        .plus("  ");
  }
}
