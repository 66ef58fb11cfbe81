package skep.tui.screens;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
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
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.model.DashModel;
import skep.tui.model.Panes;
import skep.tui.model.Place;
import skep.view.DisplayWidth;
import skep.view.NodeHealth;
import skep.view.ServiceHealth;
import skep.view.TaskHealth;
import skep.view.Tone;

/// The node map: a column for each node, in it a block for each task, in its service's colour. A
/// task that has just come to its node is pointed at; one on its way out is hollow. Where columns
/// would not show everything, each node is a line with one cell for each task.
final class MapPane {
  private static final int[] WIDTHS = {28, 22, 18, 14, 12, 9, 6, 4};
  private static final int HEAD = 3;

  /// A narrower column shows neither load nor data.
  private static final int DETAILS_FROM = 12;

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

  static void draw(Frame frame, Area area, DashModel model, DashRows sight) {
    Place here = model.here();
    var table = Panes.table(sight, here);
    if (table.size() == 0) {
      frame.put(area.x() + 1, area.y() + 1, "no node matches", Style.DIM);
      return;
    }
    var colours = colours(sight);
    var blocks = blocks(sight, colours);
    var board = area.above(2);
    int width = width(table.size(), area.width());
    int most = 0;
    for (int i = 0; i < table.size(); i++) {
      most = Math.max(most, blocks.getOrDefault(table.refAt(i).id(), List.of()).size());
    }
    int position = table.position(here.list());
    if (table.size() * (width + 1) <= area.width() && most <= board.height() - HEAD) {
      for (int i = 0; i < table.size(); i++) {
        var column = new Area(area.x() + i * (width + 1), area.y(), width, board.height());
        column(frame, column, sight, table.refAt(i), blocks);
        if (width >= DETAILS_FROM) {
          details(frame, column.below(HEAD + most + 1), sight, table.refAt(i).id());
        }
        frame.click(column, new ClickTarget.ListRow(0, table.refAt(i).text()));
        if (i == position) {
          frame.choose(column.top(1));
        }
      }
    } else {
      new NodeLines(frame, board, sight, blocks, most).draw(table, position);
    }
    pending(blocks.getOrDefault(NOWHERE, List.of()))
        .draw(frame, area.x() + 1, area.bottom() - 2, area.right());
    legend(sight, colours, area.width() - 2)
        .draw(frame, area.x() + 1, area.bottom() - 1, area.right());
  }

  /// The map of a large swarm. Lines stand side by side where there is room, and scroll with the
  /// cursor.
  ///
  /// @param most number of tasks on the fullest node
  private record NodeLines(
      Frame frame, Area area, DashRows sight, Map<String, List<Block>> blocks, int most) {
    private static final int NAME = 16;
    private static final int COUNT = 5;

    void draw(Table<?> table, int position) {
      int name = 4;
      var nodes = new LinkedHashMap<String, NodeHealth>();
      for (var node : sight.nodes()) {
        name = Math.clamp(DisplayWidth.of(node.name()), name, NAME);
        nodes.put(node.node().id(), node);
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
        node(line, name, Objects.requireNonNull(nodes.get(table.refAt(i).id())));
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
      for (var task : tasks.subList(0, shown)) {
        var quietly = task.style() == Style.BLOCK_REST ? "▏" : " ";
        x = frame.put(x, line.y(), task.isQuiet() ? quietly : task.mark(), task.style());
      }
      if (shown < tasks.size()) {
        frame.put(x + 1, line.y(), "+" + (tasks.size() - shown), Style.DIM);
      }
    }
  }

  /// The widest columns that have room for all nodes; else the narrowest that can be read.
  private static int width(int nodes, int room) {
    for (int width : WIDTHS) {
      if (nodes * (width + 1) <= room) {
        return width;
      }
    }
    return WIDTHS[WIDTHS.length - 1];
  }

  private static void column(
      Frame frame, Area area, DashRows sight, Ref ref, Map<String, List<Block>> blocks) {
    NodeHealth node =
        sight.nodes().stream().filter(row -> Ref.of(row).equals(ref)).findFirst().orElseThrow();
    frame.put(area.x(), area.y(), area.right(), ending(node.name(), area.width()), Style.STRONG);
    var mark = node.role().equals("leader") ? "leader" : node.role();
    var state = node.isReady() ? mark : node.word();
    frame.put(
        area.x(),
        area.y() + 1,
        area.right(),
        state,
        node.isReady() ? Style.DIM : Style.of(node.tone()));
    frame.put(
        area.x(), area.y() + 2, area.right(), "─".repeat(area.width()), Style.of(node.tone()));
    var tasks = blocks.getOrDefault(ref.id(), List.of());
    for (int i = 0; i < tasks.size(); i++) {
      var line = new Area(area.x(), area.y() + HEAD + i, area.width(), 1);
      block(frame, line, tasks.get(i));
    }
  }

  /// The node's load and its volumes, as far as there is room below the tasks.
  private static void details(Frame frame, Area area, DashRows sight, String nodeId) {
    var lines = new ArrayList<Line>();
    var load = sight.swarm().usage().history(nodeId);
    boolean isUp =
        sight
            .health()
            .node(nodeId)
            .filter(it -> it.node().status().state() == NodeState.READY)
            .isPresent();
    if (isUp && !load.cpu().isEmpty()) {
      lines.add(gauge("CPU", load.cpu().getLast(), area.width()));
      lines.add(gauge("MEM", load.memory().getLast(), area.width()));
      lines.add(Line.EMPTY);
    }
    for (var volume : sight.swarm().data().volumes()) {
      volume
          .copyOn(nodeId)
          .ifPresent(
              copy -> {
                var size = copy.sizeBytes().map(bytes -> " " + Amounts.bytes(bytes)).orElse("");
                lines.add(Line.of(ending(volume.name(), area.width()), Style.ACCENT));
                lines.add(Line.of(" " + copy.role().wire() + size, Style.DIM));
              });
    }
    if (lines.size() > area.height() && area.height() > 0) {
      lines.set(area.height() - 1, Line.of("more in :vol", Style.DIM));
    }
    for (int i = 0; i < Math.min(lines.size(), area.height()); i++) {
      lines.get(i).draw(frame, area.x(), area.y() + i, area.right());
    }
  }

  private static Line gauge(String title, double percent, int width) {
    var cell = Amounts.percent(percent);
    var number = "%5s".formatted(cell.text());
    int bar = width - title.length() - 1 - number.length() - 1;
    return Line.of(title + " ", Style.DIM)
        .plus(Amounts.bar(Math.round(percent), 100, bar), Style.ACCENT)
        .plus(number, cell.style());
  }

  private static void block(Frame frame, Area area, Block block) {
    var text = block.mark() + label(block.row(), area.width() - 1);
    frame.put(area.x(), area.y(), area.right(), " ".repeat(area.width()), block.style());
    frame.put(area.x(), area.y(), area.right(), text, block.style());
  }

  private static String label(TaskHealth row, int width) {
    if (DisplayWidth.of(row.name()) <= width) {
      return row.name();
    }
    var slot = row.task().number() > 0 ? String.valueOf(row.task().number()) : "";
    int left = width - slot.length() - 1;
    var service = row.task().serviceName();
    return left < 1
        ? service.substring(0, Math.min(service.length(), width))
        : service.substring(0, Math.min(service.length(), left)) + "." + slot;
  }

  /// The end of a name, which is where names of hosts differ.
  private static String ending(String name, int width) {
    return name.length() <= width ? name : "…" + name.substring(name.length() - width + 1);
  }

  /// What is on each node now or was wanted there a moment ago, by the node's id.
  private static Map<String, List<Block>> blocks(DashRows sight, Map<String, Integer> colours) {
    var blocks = new LinkedHashMap<String, List<Block>>();
    var service = "";
    var style = Style.BLOCK_REST;
    for (var row : sight.tasks()) {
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
        boolean isFresh = sight.swarm().isFresh(task.id(), sight.now());
        blocks
            .computeIfAbsent(task.nodeId().orElse(NOWHERE), _ -> new ArrayList<>())
            .add(Block.of(row, isFresh, style));
      }
    }
    return blocks;
  }

  /// By age, so that a new service does not change the colours of the others.
  private static Map<String, Integer> colours(DashRows sight) {
    var colours = new TreeMap<String, Integer>();
    sight.services().stream()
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
  private static Line legend(DashRows sight, Map<String, Integer> colours, int width) {
    var marks = Line.of("  » new  ◐ starting  ○ stopping  ✖ failed", Style.DIM);
    int room = width - MORE - marks.width();
    var line = Line.EMPTY;
    int left = sight.services().size();
    for (var row : sight.services()) {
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
