package skep.tui.model;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.health.TaskHealth;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.tui.keys.Action;
import skep.tui.lists.Ref;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.resources.Resource;

/// Decides which keys work in the current state, so that the footer offers only those. Where it is
/// cheap, it tries the key, which has no side effect because updates are pure.
///
/// @param row what the cursor is on, which is costly to find in a long list
public record WorkingKeys(DashModel model, Optional<Ref> row) {
  public boolean has(Action action) {
    var here = model.here();
    boolean hasSwarm = !model.swarm().objects().isEmpty();
    // Constants as labels of this switch would delay the first frame, because the JVM links each.
    return switch (action) {
      case Action.Go go -> goes(go);
      case Action.Move _ when action == Action.Move.PANE ->
          hasSwarm && here.view().panes().size() > 1;
      case Action.ListAct _ when action == Action.ListAct.FILTER ->
          row.isPresent() || here.pane() == Pane.TEXT || !here.list().filter().isAll();
      case Action.Time _ when action == Action.Time.PREVIOUS ->
          hasSwarm && TimeKeys.hasEarlier(model);
      case Action.Time time ->
          time == Action.Time.NOW || (hasSwarm && leadsOn(DashStep.of(TimeKeys.act(model, time))));
      case Action.Inspect inspect -> inspects(inspect);
      case Action.Do act -> does(act);
      default -> true;
    };
  }

  private boolean goes(Action.Go action) {
    return switch (action) {
      case OPEN -> row.filter(it -> leadsOn(Navigation.open(model, it))).isPresent();
      case BACK -> !model.trail().isTop();
      default -> true;
    };
  }

  private boolean does(Action.Do action) {
    var here = model.here();
    return switch (action) {
      case ACTIONS ->
          Menus.open(model).popup() instanceof Popup.Menu menu
              && menu.items().stream().anyMatch(this::isPossibleChange);
      case ROLL_BACK ->
          here.list().marks().isEmpty()
              && project().filter(it -> canChange(List.of(it))).isPresent();
      case REPAIR ->
          Panes.troubleAt(model.dashRows(), here).stream()
              .flatMap(it -> it.repair().steps().stream())
              .anyMatch(step -> RepairKeys.refusal(model, step).isEmpty());
      case COPY_URL -> withOne(it -> RowKeys.copyUrl(model, it));
      case FORWARD -> withOne(it -> DashStep.of(RowKeys.forward(model, it)));
      default -> true;
    };
  }

  /// Whether the digits of the overview start the ways out of a lost quorum.
  public boolean canRecover() {
    return !RecoveryAdvice.of(model.swarm(), model.settings()).isEmpty()
        && !model.settings().isReadOnly()
        && model.dashRows().rights().toAdminister().isEmpty();
  }

  private boolean inspects(Action.Inspect action) {
    var dashRows = model.dashRows();
    var step = Navigation.inspect(model, row, action);
    var shown = step.model().here().about();
    boolean isLive = model.swarm().connection() instanceof DaemonConnection.Live;
    return leadsOn(step)
        && switch (action) {
          case LOGS -> isLive && shown.map(dashRows.rights()::toRead).orElse("").isEmpty();
          case SHELL -> isLive && row.filter(this::hasContainer).isPresent();
          default -> shown.filter(it -> Resource.of(it).keys().contains(action)).isPresent();
        };
  }

  private boolean hasContainer(Ref ref) {
    var health = model.dashRows().health();
    return health.task(ref.id()).filter(TaskHealth::hasRunningContainer).isPresent()
        || health.tasksOfService(ref.id()).stream().anyMatch(TaskHealth::hasRunningContainer);
  }

  private Optional<Ref> project() {
    return row.filter(it -> it.kind() == Ref.Kind.STACK).or(model.here()::project);
  }

  private boolean isPossibleChange(Popup.Menu.Item item) {
    return item.refusal().isEmpty()
        && (item.targets().contains(Ref.SWARM) || canChange(item.targets()));
  }

  private boolean canChange(List<Ref> targets) {
    return Menus.selection(model, targets).refusal().isEmpty();
  }

  private boolean withOne(Function<Ref, DashStep> key) {
    return model.here().list().marks().isEmpty() && row.map(key).filter(this::leadsOn).isPresent();
  }

  /// Whether the step has any effect besides showing a message.
  private boolean leadsOn(DashStep step) {
    return !step.calls().isEmpty() || !step.model().withEcho(model.echo()).equals(model);
  }
}
