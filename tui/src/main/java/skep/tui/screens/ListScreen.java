package skep.tui.screens;

import java.util.List;
import java.util.Locale;
import skep.health.ServiceHealth;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.lists.Amounts;
import skep.tui.lists.AppTable;
import skep.tui.lists.DashRows;
import skep.tui.lists.ProjectFacts;
import skep.tui.lists.Ref;
import skep.tui.model.DashModel;
import skep.tui.model.Pane;
import skep.tui.model.Panes;
import skep.tui.model.Place;
import skep.tui.model.Texts;
import skep.tui.model.View;
import skep.tui.resources.Describe;

/// One list or text, with the way that led to it; two of them where a view has two.
final class ListScreen {
  private static final int SPLIT_FROM = 90;
  private static final int BAR = 20;

  /// Rows that plots leave for each list below them, at least.
  private static final int LIST_ROWS = 5;

  private ListScreen() {}

  static void draw(Frame frame, Area area, DashModel model, DashRows dashRows) {
    crumbs(frame, area, model, dashRows);
    var here = model.here();
    if (here.view() == View.SERVICE && !here.isZoomed() && !here.isSplit()) {
      ServicePage.draw(frame, area.below(1), model, dashRows);
      return;
    }
    if (here.view() == View.STACK && !here.isZoomed() && !dashRows.time().isPast()) {
      ProjectPage.draw(frame, area.below(1), model, dashRows);
      return;
    }
    if (here.view() == View.PLOTS) {
      new PlotBand(model, dashRows, here.about()).draw(frame, area.below(1));
      return;
    }
    var rest = plots(frame, area.below(1), model, dashRows);
    if (here.view() == View.NODE && !here.isZoomed() && !dashRows.time().isPast()) {
      rest = RehearsalBand.draw(frame, rest, model);
    }
    int count = here.view().panes().size();
    if (here.isZoomed() || count == 1 || here.view() == View.SERVICE) {
      single(frame, rest, model, dashRows);
      return;
    }
    if (here.view() == View.ROLLOUT) {
      sideBySide(frame, rest, model, dashRows);
      return;
    }
    int height = rest.height() / count;
    for (int i = 0; i < count; i++) {
      int y = rest.y() + i * height;
      frame.horizontal(0, area.width() - 1, y);
      int high = i == count - 1 ? rest.bottom() - y : height;
      OverviewScreen.pane(frame, new Area(0, y, area.width(), high + 1), model, dashRows, i);
    }
  }

  /// The plots of a node, stack or service stand above its list, those of a task above its
  /// description. Returns the area below.
  private static Area plots(Frame frame, Area area, DashModel model, DashRows dashRows) {
    var here = model.here();
    boolean isTask = here.about().filter(ref -> ref.kind() == Ref.Kind.TASK).isPresent();
    boolean isWanted =
        List.of(View.NODE, View.STACK, View.SERVICE).contains(here.view())
            || (here.view() == View.DESCRIBE && isTask);
    if (!isWanted || here.isZoomed()) {
      return area;
    }
    var plots = new PlotBand(model, dashRows, here.about());
    int rows = Math.clamp(Panes.count(dashRows, here, 0) + 3L, LIST_ROWS, 4 * LIST_ROWS);
    int height = plots.height(area.width(), area.height() - rows - LIST_ROWS);
    if (height > 0) {
      plots.draw(frame, area.top(height));
    }
    return area.below(height);
  }

  private static void sideBySide(Frame frame, Area area, DashModel model, DashRows dashRows) {
    int middle = area.width() / 2;
    var whole = new Area(0, area.y(), area.width(), area.height() + 1);
    frame.horizontal(0, area.width() - 1, area.y());
    frame.vertical(middle, area.y(), area.bottom());
    OverviewScreen.pane(frame, whole.left(middle + 1), model, dashRows, 0);
    OverviewScreen.pane(frame, whole.rightOf(middle), model, dashRows, 1);
  }

  /// The name of a pane in the line above it, with how many rows there are. Returns the column
  /// after it.
  ///
  /// @param other style of a pane without the focus
  static int title(
      Frame frame, Area area, DashModel model, DashRows dashRows, int index, Style other) {
    var here = model.here();
    var pane = here.view().panes().get(index);
    boolean hasFocus = here.focus() == index;
    var line =
        Line.of(" " + titled(here, pane) + " ", hasFocus ? Style.TITLE : other)
            .plus(count(dashRows, here, index), Style.DIM);
    int end = line.draw(frame, area.x() + 2, area.y(), area.right() - 2);
    if (hasFocus && here.lists().size() > 1 && !here.isZoomed()) {
      frame.choose(new Area(area.x() + 2, area.y(), end - area.x() - 2, 1));
    }
    return end;
  }

  private static void single(Frame frame, Area area, DashModel model, DashRows dashRows) {
    frame.horizontal(0, area.width() - 1, area.y());
    var here = model.here();
    boolean isSplit =
        here.isSplit()
            && area.width() >= SPLIT_FROM
            && here.pane() != Pane.TEXT
            && !dashRows.time().isPast();
    var list = isSplit ? area.left(area.width() * 55 / 100) : area;
    title(frame, list, model, dashRows, here.focus(), Style.HEADING);
    DashView.pane(
        frame,
        new Area(1, area.y() + 1, list.width() - 2, area.height() - 1),
        model,
        dashRows,
        here.focus());
    if (isSplit) {
      int x = list.right();
      frame.vertical(x, area.y(), area.bottom());
      frame.put(x + 2, area.y(), " Details ", Style.HEADING);
      details(
          frame,
          new Area(x + 2, area.y() + 1, area.right() - x - 3, area.height() - 1),
          model,
          dashRows);
    }
  }

  private static void details(Frame frame, Area area, DashModel model, DashRows dashRows) {
    var lines =
        Panes.chosen(dashRows, model.here())
            .map(ref -> Describe.of(dashRows, ref))
            .orElse(List.of());
    for (int i = 0; i < Math.min(lines.size(), area.height()); i++) {
      Line.of(lines.get(i)).draw(frame, area.x(), area.y() + i, area.right());
    }
  }

  private static String titled(Place here, Pane pane) {
    var title = here.view().title();
    return pane == Pane.TEXT
        ? title.substring(0, 1).toUpperCase(Locale.ROOT) + title.substring(1)
        : pane.title();
  }

  private static String count(DashRows dashRows, Place here, int index) {
    var pane = here.view().panes().get(index);
    if (pane == Pane.TEXT
        || pane == Pane.LOGS
        || (dashRows.time().isPast() && !pane.isRecorded())) {
      return "";
    }
    int all = Panes.count(dashRows, here, index);
    var list = here.lists().get(index);
    if (list.filter().isAll()) {
      boolean isUnknown = all == 0 && !dashRows.swarm().isCurrent(dashRows.now());
      // The rows of APPS are both projects and services.
      return pane == Pane.APPS || isUnknown ? "" : all + " ";
    }
    int shown = Panes.table(dashRows, here, index).size();
    return "%d of %d, filter %s ".formatted(shown, all, list.filter().text());
  }

  private static void crumbs(Frame frame, Area area, DashModel model, DashRows dashRows) {
    var line = Line.EMPTY;
    var crumbs = model.trail().crumbs();
    for (int i = 0; i < crumbs.size(); i++) {
      boolean isLast = i == crumbs.size() - 1;
      var name = crumb(model, crumbs.get(i));
      line = line.plus(name, isLast ? Style.STRONG : Style.DIM);
      line = isLast ? line : line.plus(" › ", Style.DIM);
    }
    line.draw(frame, 2, area.y(), area.right() - 2);
    var brief =
        dashRows.time().isPast()
            ? pastBrief(dashRows, model.here())
            : brief(dashRows, model.here());
    int x = area.right() - 2 - brief.width();
    if (x > 2 + line.width() + 2) {
      brief.draw(frame, x, area.y(), area.right() - 2);
    }
  }

  private static String crumb(DashModel model, Place place) {
    var title = place.view().title();
    if (!place.text().title().isEmpty()) {
      return place.text().title();
    }
    return place.about().map(ref -> title + " " + Texts.nameOf(model, ref)).orElse(title);
  }

  private static Line progress(ServiceHealth row) {
    return Line.of(Amounts.bar(row.updated(), row.desired(), BAR), Style.ACCENT)
        .plus(" %d of %d new  ".formatted(row.updated(), row.desired()))
        .plus(row.word(), Style.of(row.tone()));
  }

  private static Line pastBrief(DashRows dashRows, Place place) {
    if (place.view() != View.SERVICE || dashRows.time().state().isEmpty()) {
      return Line.EMPTY;
    }
    var name = place.about().map(dashRows::nameOf).orElse("");
    return AppTable.of(dashRows, row -> !row.isProject() && row.name().equals(name))
        .items()
        .stream()
        .map(row ->
            Line.of("%d/%d ".formatted(row.running(), row.wanted()))
                .plus(row.state().text(), row.state().style())
                .plus("  " + row.image(), Style.DIM))
        .findFirst()
        .orElse(Line.of("did not exist then", Style.DIM));
  }

  /// What the place is of, in a few words.
  private static Line brief(DashRows dashRows, Place place) {
    return switch (place.view()) {
      case NODE ->
          dashRows.nodes().stream()
              .filter(row -> place.about().filter(Ref.of(row)::equals).isPresent())
              .map(row ->
                  Line.of(row.role() + " ", Style.PLAIN)
                      .plus(row.word(), Style.of(row.tone()))
                      .plus("  " + row.node().status().addr(), Style.DIM))
              .findFirst()
              .orElse(Line.EMPTY);
      case ROLLOUT ->
          dashRows.services().stream()
              .filter(row -> place.about().filter(Ref.of(row)::equals).isPresent())
              .map(ListScreen::progress)
              .findFirst()
              .orElse(Line.EMPTY);
      case SERVICE ->
          dashRows.services().stream()
              .filter(row -> place.about().filter(Ref.of(row)::equals).isPresent())
              .map(row ->
                  Line.of("%d/%d ".formatted(row.running(), row.desired()))
                      .plus(row.word(), Style.of(row.tone()))
                      .plus("  " + row.image(), Style.DIM))
              .findFirst()
              .orElse(Line.EMPTY);
      case NETWORK ->
          place
              .about()
              .flatMap(ref -> dashRows.network(ref.id()))
              .map(row ->
                  Line.of(row.subnets() + "  ").plus(String.join(" ", row.options()), Style.DIM))
              .orElse(Line.EMPTY);
      case STACK ->
          place
              .about()
              .flatMap(ref -> ProjectFacts.of(dashRows, ref.id()))
              .map(status -> Line.of(status.summary(), Style.of(status.state().tone())))
              .orElse(Line.EMPTY);
      case MANAGERS ->
          Line.of(
              dashRows
                  .swarm()
                  .status()
                  .map(status ->
                      "term %d  committed %d  revision %d"
                          .formatted(status.term(), status.commitIndex(), status.revision()))
                  .orElse(""),
              Style.DIM);
      default ->
          Line.of(
              place.list().marks().isEmpty() ? "" : place.list().marks().size() + " marked",
              Style.KEY);
    };
  }
}
