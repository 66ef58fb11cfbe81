package skep.tui.screens;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import skep.health.DisplayWidth;
import skep.health.NodeHealth;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.health.Tone;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.Task.TaskState;
import skep.tui.cells.Area;
import skep.tui.cells.ClickTarget;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.lists.Amounts;
import skep.tui.lists.DashRows;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.model.DashModel;
import skep.tui.model.Panes;
import skep.tui.model.Place;

/// The node map: a card for each node, with its load, its volumes, and a block for each task in its
/// service's colour. A task that has just come to its node is pointed at; one on its way out is
/// hollow. Where cards would not show every task, each node is a line.
final class MapPane {
  private static final int LEAST_CARD_WIDTH = 19;

  /// The rows of a card that never have tasks: its outline and its load.
  private static final int AROUND = 3;

  /// The preferred width of a task's block, in terminal columns.
  private static final int WIDE = 16;

  /// A narrower block has no name.
  private static final int NAMED_FROM = 6;

  /// Columns of `+99 others`.
  private static final int MORE = 10;

  /// In place of the node's id of a task that has none yet.
  private static final String NOWHERE = "";

  private MapPane() {}

  /// A task on its node.
  ///
  /// @param isQuiet whether there is nothing to report about it
  private record Block(TaskHealth row, String mark, Style style, boolean isQuiet) {

    static Block of(TaskHealth row, boolean isFresh, Style ofService) {
      boolean isOut = row.task().desiredState().compareTo(TaskState.RUNNING) > 0;
      var tone = row.tone();
      var style =
          tone == Tone.BAD
              ? Style.BLOCK_BAD
              : isOut ? Style.BLOCK_OVER : tone == Tone.WARNING ? Style.BLOCK_WAIT : ofService;
      var mark = isOut ? "○" : isFresh ? "»" : row.mark();
      return new Block(row, mark, style, row.isRunning() && !isFresh);
    }
  }

  static void draw(Frame frame, Area area, DashModel model, DashRows dashRows) {
    Place here = model.here();
    var table = Panes.table(dashRows, here);
    if (table.size() == 0) {
      frame.put(area.x() + 1, area.y() + 1, "no node matches", Style.DIM);
      return;
    }
    var colours = colours(dashRows);
    var blocks = blocks(dashRows, colours);
    var board = area.above(2);

    int most = 0;
    for (int i = 0; i < table.size(); i++) {
      most = Math.max(most, blocks.getOrDefault(table.refAt(i).id(), List.of()).size());
    }
    int position = table.position(here.list());
    int count = table.size();
    int columns = columns(count, board);
    int rows = Math.ceilDiv(count, columns);
    int width = board.width() / columns;
    if ((width - 4) * (board.height() / rows - AROUND) >= Math.max(1, most)) {
      for (int i = 0; i < count; i++) {
        // The cards of the last row share its whole width.
        int beside = Math.min(columns, count - i / columns * columns);
        var card = board.tile(i % columns, beside, i / columns, rows);
        var ref = table.refAt(i);
        var node = dashRows.health().node(ref.id()).orElseThrow();
        outline(frame, card, node, i == position);
        card(frame, card.inset(2, 1), dashRows, node, blocks.getOrDefault(ref.id(), List.of()));
        frame.click(card, new ClickTarget.ListRow(0, ref.text()));
      }
    } else {
      new NodeLines(frame, board, dashRows, blocks, most).draw(table, position);
    }
    pending(blocks.getOrDefault(NOWHERE, List.of()))
        .draw(frame, area.x() + 1, area.bottom() - 2, area.right());
    legend(dashRows, colours, area.width() - 2)
        .draw(frame, area.x() + 1, area.bottom() - 1, area.right());
  }

  /// The map of a large swarm. Lines stand side by side where there is room, and scroll with the
  /// cursor.
  ///
  /// @param most number of tasks on the fullest node
  private record NodeLines(
      Frame frame, Area area, DashRows dashRows, Map<String, List<Block>> blocks, int most) {
    private static final int NAME = 16;
    private static final int COUNT = 5;

    void draw(Table<?> table, int position) {
      int name = 4;

      for (var node : dashRows.nodes()) {
        name = Math.clamp(DisplayWidth.of(node.name()), name, NAME);
      }
      int wanted = Math.min(area.width(), 2 + name + COUNT + most + 2);
      int rows = area.height();
      int beside = Math.clamp(area.width() / wanted, 1, (table.size() + rows - 1) / rows);
      int width = area.width() / beside;
      int first = TablePane.first(position, beside * rows, table.size());
      int last = Math.min(table.size(), first + beside * rows);
      for (int i = first; i < last; i++) {
        int column = (i - first) / rows;
        int y = area.y() + (i - first) % rows;
        var line = new Area(area.x() + column * width, y, width, 1);
        node(line, name, dashRows.health().node(table.refAt(i).id()).orElseThrow());
        frame.click(line, new ClickTarget.ListRow(0, table.refAt(i).text()));
        if (i == position) {
          frame.put(line.x(), y, ">", Style.KEY);
          frame.choose(line.left(2 + name + COUNT));
        }
      }
      if (last - first < table.size()) {
        var where = " nodes %d-%d of %d ".formatted(first + 1, last, table.size());
        frame.put(area.right() - where.length(), area.y() - 1, where, Style.DIM);
      }
    }

    private void node(Area line, int name, NodeHealth node) {
      var all = blocks.getOrDefault(node.node().id(), List.of());
      // What changes or is wrong comes first, so that it is never cut off.
      var tasks = new ArrayList<Block>(all.size());
      all.stream().filter(task -> !task.isQuiet()).forEach(tasks::add);
      all.stream().filter(Block::isQuiet).forEach(tasks::add);
      var style = node.isReady() ? Style.PLAIN : Style.of(node.tone());
      int x = line.x() + 2;
      frame.put(x, line.y(), x + name, ending(node.name(), name), style);
      var count = node.isReady() ? String.valueOf(tasks.size()) : node.tone().mark();
      x += name + COUNT;
      frame.put(x - count.length() - 1, line.y(), x, count, node.isReady() ? Style.DIM : style);
      int room = line.right() - x - 1;
      int shown = tasks.size() <= room ? tasks.size() : room - 5;
      int width = Math.clamp(room / Math.max(1, most), 1, WIDE);
      for (var task : tasks.subList(0, shown)) {
        block(frame, new Area(x, line.y(), width, 1), task);
        x += width;
      }
      if (shown < tasks.size()) {
        frame.put(x + 1, line.y(), "+" + (tasks.size() - shown), Style.DIM);
      }
    }
  }

  /// Returns the number of cards side by side that makes them largest, where three terminal columns
  /// count as much as one row. It does not depend on the tasks, so no card moves when they do.
  private static int columns(int nodes, Area board) {
    int most = Math.clamp(board.width() / LEAST_CARD_WIDTH, 1, nodes);
    ToIntFunction<Integer> size =
        it -> Math.min(board.width() / it, 3 * board.height() / Math.ceilDiv(nodes, it));
    return IntStream.rangeClosed(1, most).boxed().max(Comparator.comparingInt(size)).orElseThrow();
  }

  private static void outline(Frame frame, Area card, NodeHealth node, boolean isChosen) {
    frame.box(card);
    var tone = Style.of(node.tone());
    var name =
        Line.of((isChosen ? ">" : " ") + node.tone().mark(), tone)
            .plus(" " + ending(node.name(), card.width() - 6) + " ", Style.STRONG);
    name.draw(frame, card.x() + 1, card.y(), card.right());
    frame.choose(card.rightOf(1).top(1).left(isChosen ? name.width() : 0));
    var state = " " + (node.isReady() ? node.role() : node.word()) + " ";
    int x = card.right() - 2 - state.length();
    int y = x > card.x() + name.width() ? card.y() : card.bottom() - 1;
    frame.put(x, y, state, node.isReady() ? Style.DIM : tone);
  }

  /// Draws the tasks as large as they fit, and below them the volumes and the load.
  private static void card(
      Frame frame, Area area, DashRows dashRows, NodeHealth node, List<Block> tasks) {
    int spare =
        area.height() - Math.max(area.height() / 2, Math.ceilDiv(tasks.size(), area.width()));
    var lines = volumes(dashRows, node.node().id(), area.width());
    if (lines.size() >= spare) {
      lines.subList(Math.max(0, spare - 2), lines.size()).clear();
      lines.addAll(spare < 2 ? List.of() : List.of(Line.of("more in :vol", Style.DIM)));
    }
    var load = dashRows.swarm().usage().history(node.node().id());
    int half = (area.width() - 1) / 2;
    var gauges = gauge("CPU", load.cpu(), half).plus(" ").plus(gauge("MEM", load.memory(), half));
    boolean isUp = node.node().status().state() == NodeState.READY;
    lines.add(isUp ? gauges : Line.of(node.reason(), Style.of(node.tone())));
    int room = area.height() - lines.size();
    for (int i = 0; i < lines.size(); i++) {
      lines.get(i).draw(frame, area.x(), area.y() + room + i, area.right());
    }
    int beside = Math.max(Math.ceilDiv(area.width(), 3 * WIDE), Math.ceilDiv(tasks.size(), room));
    int width = (area.width() + 1) / beside;
    int height = Math.min(3, room / Math.max(1, Math.ceilDiv(tasks.size(), beside)));
    for (int i = 0; i < tasks.size(); i++) {
      var corner = area.rightOf(i % beside * width).below(i / beside * height);
      block(frame, new Area(corner.x(), corner.y(), width, height), tasks.get(i));
    }
  }

  private static List<Line> volumes(DashRows dashRows, String nodeId, int width) {
    var lines = new ArrayList<Line>();
    for (var volume : dashRows.swarm().data().volumes()) {
      for (var copy : volume.copyOn(nodeId).stream().toList()) {
        var size = width < WIDE + 8 ? "" : copy.sizeBytes().map(Amounts::bytes).orElse("");
        var facts = Line.of((" " + copy.role().wire() + " " + size).stripTrailing(), Style.DIM);
        lines.add(Line.of(ending(volume.name(), width - facts.width()), Style.ACCENT).plus(facts));
      }
    }
    return lines;
  }

  private static Line gauge(String title, List<Double> samples, int width) {
    double percent = samples.isEmpty() ? 0 : samples.getLast();
    var cell = samples.isEmpty() ? new Cell("-", Style.DIM) : Amounts.percent(percent);
    int bar = Math.max(0, width - 8);
    int filled = Math.clamp(Math.round(percent * bar / 100), 0, bar);
    return Line.of(title, Style.DIM)
        .plus("%4s".formatted(cell.text()), cell.style())
        .to(width - bar)
        .plus("━".repeat(filled), cell.style() == Style.PLAIN ? Style.GOOD : cell.style())
        .plus("─".repeat(bar - filled), Style.LINE);
  }

  /// The last column and the last row of a block are gaps, unless it has only one.
  private static void block(Frame frame, Area area, Block block) {
    int width = Math.max(1, area.width() - 1);
    var mark = block.isQuiet() ? "·" : block.mark();
    var text = width < NAMED_FROM ? mark : block.mark() + label(block.row(), width - 1);
    frame.put(area.x(), area.y(), area.x() + width, text + " ".repeat(width), block.style());
    if (area.height() > 2) {
      var image = ServiceHealth.image(block.row().task().spec().containerSpec().image());
      var padded = " " + ending(image, width - 1) + " ".repeat(width);
      frame.put(area.x(), area.y() + 1, area.x() + width, padded, block.style());
    }
  }

  /// A name that is too long loses its project first.
  private static String label(TaskHealth row, int width) {
    if (DisplayWidth.of(row.name()) <= width) {
      return row.name();
    }
    var slot = row.task().number() > 0 ? "." + row.task().number() : "";
    var service = row.task().serviceName();
    var own = service.substring(service.indexOf('_') + 1);
    return DisplayWidth.cut(own, Math.max(1, width - slot.length()), "…") + slot;
  }

  /// The end of a name, which is where names of hosts differ.
  private static String ending(String name, int width) {
    return name.length() <= width ? name : "…" + name.substring(name.length() - width + 1);
  }

  /// What is on each node now or was wanted there a moment ago, by the node's id.
  private static Map<String, List<Block>> blocks(DashRows dashRows, Map<String, Integer> colours) {
    var blocks = new LinkedHashMap<String, List<Block>>();
    var service = "";
    var style = Style.BLOCK_REST;
    for (var row : dashRows.tasks()) {
      var task = row.task();
      if (!task.serviceId().equals(service)) {
        service = task.serviceId();
        style = Style.block(colours.getOrDefault(service, 0));
      }
      boolean isThere = !task.state().isTerminal() || (row.isCurrent() && task.isLive());
      boolean hasFailed =
          row.isCurrent()
              && (task.state() == TaskState.FAILED || task.state() == TaskState.REJECTED);
      if (isThere || hasFailed) {
        boolean isFresh = dashRows.swarm().isFresh(task.id(), dashRows.now());
        blocks
            .computeIfAbsent(task.nodeId().orElse(NOWHERE), _ -> new ArrayList<>())
            .add(Block.of(row, isFresh, style));
      }
    }
    return blocks;
  }

  /// By age, so that a new service does not change the colours of the others.
  private static Map<String, Integer> colours(DashRows dashRows) {
    var colours = new TreeMap<String, Integer>();
    dashRows.services().stream()
        .map(ServiceHealth::service)
        .sorted(Comparator.comparing(Service::createdAt).thenComparing(Service::id))
        .forEach(service -> colours.put(service.id(), colours.size()));
    return colours;
  }

  /// @param blocks of tasks without a node
  private static Line pending(List<Block> blocks) {
    var waiting =
        blocks.stream()
            .map(Block::row)
            .filter(row -> row.isCurrent() && row.task().isLive())
            .map(TaskHealth::name)
            .limit(20)
            .collect(Collectors.joining(" "));
    return waiting.isEmpty() ? Line.EMPTY : Line.of("PENDING, on no node: " + waiting, Style.WARN);
  }

  /// The services that have a colour of their own, as far as there is room.
  private static Line legend(DashRows dashRows, Map<String, Integer> colours, int width) {
    var marks = Line.of("  » new  ◐ starting  ○ stopping  ✖ failed", Style.DIM);
    int room = width - MORE - marks.width();
    var line = Line.EMPTY;
    int left = dashRows.services().size();
    for (var row : dashRows.services()) {
      var style = Style.block(colours.getOrDefault(row.service().id(), 0));
      if (style != Style.BLOCK_REST) {
        var longer = line.plus(" " + row.name() + " ", style).plus(" ");
        if (longer.width() <= room) {
          line = longer;
          left--;
        }
      }
    }
    return (left == 0 ? line : line.plus("+%d others".formatted(left), Style.DIM)).plus(marks);
  }
}
