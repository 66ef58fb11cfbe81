package skep.tui.model;

import java.util.List;
import java.util.Optional;
import skep.health.ServiceHealth;
import skep.tui.lists.Ref;
import skep.tui.logs.LogBook;

/// The log that a wide terminal shows below its lists: that of the row under the cursor.
public final class LogPreview {
  private static final int LEAST_WIDTH = 120;
  private static final int LEAST_HEIGHT = 24;
  private static final List<View> VIEWS =
      List.of(View.OVERVIEW, View.STACKS, View.STACK, View.SERVICES, View.TASKS, View.ROUTES);

  private LogPreview() {}

  /// Whether the screen has the pane. That does not depend on the cursor, so the lists stay in
  /// place.
  public static boolean hasPane(DashModel model) {
    var here = model.here();
    return !model.hidesLogPane()
        && model.size().width() >= LEAST_WIDTH
        && model.size().height() >= LEAST_HEIGHT
        && VIEWS.contains(here.view())
        && !here.isZoomed()
        && !model.time().isPast()
        && !model.swarm().isWithoutQuorum()
        && !model.dashRows().services().isEmpty();
  }

  /// Empty for a row that has no log, or too many tasks to follow without being asked.
  static Optional<Ref> of(DashModel model) {
    if (!hasPane(model)) {
      return Optional.empty();
    }
    var dashRows = model.dashRows();
    var task = Panes.chosen(dashRows, model.here()).filter(ref -> ref.kind() == Ref.Kind.TASK);
    if (task.isPresent()) {
      return task;
    }
    return Panes.subject(dashRows, model.here())
        .filter(about -> {
          var services =
              about.kind() == Ref.Kind.STACK
                  ? dashRows.servicesOfStack(about.id())
                  : dashRows.health().service(about.id()).stream().toList();
          long tasks = services.stream().mapToLong(ServiceHealth::desired).sum();
          return !services.isEmpty() && tasks <= LogBook.TASKS_ON_PAGE;
        });
  }
}
