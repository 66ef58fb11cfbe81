package skep.tui.model;

import java.util.List;
import java.util.Optional;
import skep.health.NodeHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.model.Node.NodeState;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Key;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.resources.ProposedAction;

/// The tour of the demo: one line that says what has happened and what the next key does. It goes
/// on by what the swarm shows, so it does not matter which keys have brought that about.
public final class DemoTour {
  /// The service of the demo's stack that takes a failed update back by itself.
  public static final String SERVICE = "shop_web";

  public static final String REAL_HOSTS = "For real hosts: skep bootstrap apply root@HOST";

  static final Key NEXT = new Key("T");
  static final Key LEAVE = new Key("Q");

  /// The steps of the tour, in order. The swarm forms during the steps before [#KILL].
  public enum Step {
    FOUNDING("The first manager starts ..."),
    JOINING("Two more managers and two workers join ..."),
    DEPLOYING("A sample stack is deployed, and gets a made-up night ..."),
    STARTING("The tour begins when all tasks run ..."),
    KILL("kills a node; watch its tasks move"),
    MOVING("The node is dead. After 15 s its tasks start on others."),
    RELEASE("ships a broken release, now that all tasks run again"),
    RELEASING("The new task crashes, while the old ones serve."),
    QUORUM("kills two managers; skep has taken the release back"),
    LOSING("Two of three managers are gone."),
    REGAIN("starts all nodes again; no quorum, but traffic goes on"),
    REGAINING("The managers return, and elect a leader."),
    NIGHT("looks at last night, now that the quorum is back"),
    END("< and > step through the night, and = returns to now."),
    HOSTS(REAL_HOSTS);

    private final String text;

    Step(String text) {
      this.text = text;
    }

    private boolean isOffer() {
      return Character.isLowerCase(text.charAt(0));
    }
  }

  private static final List<Step> STEPS = List.of(Step.values());

  private DemoTour() {}

  /// Whether the demo's swarm is still being set up, during which its changes raise no alerts.
  public static boolean isForming(DashModel model) {
    return model.tour().filter(step -> step.compareTo(Step.KILL) < 0).isPresent();
  }

  public static Optional<Line> line(DashModel model) {
    return model.tour().map(step -> isForming(model) ? Line.of(" " + step.text) : numbered(step));
  }

  /// An offer and the steps that follow it share a number.
  private static Line numbered(Step step) {
    long number = STEPS.stream().filter(it -> it.isOffer() && it.compareTo(step) <= 0).count();
    return Line.of(" %d/5 ".formatted(number), Style.STRONG)
        .plus(step.isOffer() ? NEXT + " " : "", Style.KEY)
        .plus(step.text + "  ")
        .plus(LEAVE.name(), Style.KEY)
        .plus(" ends tour");
  }

  static DashModel advanced(DashModel model) {
    return model.tour().filter(step -> isOver(step, model)).isPresent() ? next(model) : model;
  }

  private static DashModel next(DashModel model) {
    return model.withTour(
        model.tour().flatMap(step -> STEPS.stream().skip(STEPS.indexOf(step) + 1L).findFirst()));
  }

  private static boolean isOver(Step step, DashModel model) {
    var dashRows = model.dashRows();
    var rollout =
        dashRows.services().stream()
            .filter(row -> row.name().equals(SERVICE))
            .map(row -> row.service().rollout());
    boolean hasQuorum = !model.swarm().isWithoutQuorum();
    return switch (step) {
      case FOUNDING, JOINING, DEPLOYING, HOSTS -> false;
      // The first step shows the map, which needs the load of each node.
      case STARTING ->
          !dashRows.services().isEmpty()
              && dashRows.services().stream().noneMatch(row -> row.state() == ServiceState.STARTING)
              && dashRows.swarm().usage().nodes().size()
                  >= dashRows.nodes().stream().filter(NodeHealth::isReady).count();
      case KILL ->
          dashRows.nodes().stream().anyMatch(row -> row.node().status().state() != NodeState.READY);
      case MOVING ->
          dashRows.nodes().stream().anyMatch(row -> row.node().status().state() == NodeState.DOWN)
              && dashRows.services().stream().allMatch(row -> row.state().isSettled());
      case RELEASE -> rollout.anyMatch(it -> it.isUpdating() || it.isRollback());
      case RELEASING -> rollout.anyMatch(it -> it.isRollback() && !it.isUpdating());
      case QUORUM, LOSING -> !hasQuorum;
      case REGAIN, REGAINING -> hasQuorum && model.swarm().isCurrent(model.now());
      case NIGHT -> model.time().isPast();
      case END -> !model.time().isPast();
    };
  }

  /// Empty for a key that is not the tour's.
  static Optional<DashStep> pressed(DashModel model, Key key) {
    boolean isEarly = model.tour().filter(step -> step.compareTo(Step.STARTING) < 0).isPresent();
    if (isEarly && List.of(NEXT, LEAVE, DemoKeys.KILL, DemoKeys.REVIVE).contains(key)) {
      return Optional.of(DashStep.of(model.saying("not yet: the swarm is forming", Style.DIM)));
    }
    if (model.tour().isPresent() && key.equals(LEAVE)) {
      return Optional.of(DashStep.of(model.withTour(Optional.empty())));
    }
    return model.tour().filter(_ -> key.equals(NEXT)).map(step -> take(step, model));
  }

  private static DashStep take(Step step, DashModel model) {
    if (model.settings().isReadOnly() && step != Step.NIGHT) {
      return DashStep.of(model.saying("not now: read-only", Style.BAD));
    }
    var top = model.withTrail(model.trail().to(View.OVERVIEW));
    var overview = top.with(top.here().focused(View.OVERVIEW.panes().indexOf(Pane.APPS)));
    return switch (step) {
      case KILL -> onMap(DemoKeys.kill(overview));
      case RELEASE ->
          DashStep.of(overview.withPopup(new Popup.Confirm(badRelease(), EditLine.EMPTY)));
      case QUORUM ->
          new DashStep(
              next(overview),
              List.of(new DashCall.KillNode("node2"), new DashCall.KillNode("node3")));
      case REGAIN -> DashStep.of(next(overview), new DashCall.ReviveNodes());
      case NIGHT -> DashStep.of(TimeKeys.toLastProblem(overview));
      // The user does not want to wait.
      default -> DashStep.of(next(model));
    };
  }

  /// Shows the map, on which the tasks of a killed node are seen to move.
  static DashStep onMap(DashStep kill) {
    var model = kill.model();
    boolean isFirst = model.tour().filter(Step.KILL::equals).isPresent() && !kill.calls().isEmpty();
    var shown =
        model.here().view() == View.OVERVIEW ? model.withTrail(model.trail().to(View.MAP)) : model;
    return new DashStep(isFirst ? next(shown) : shown, kill.calls());
  }

  private static ProposedAction badRelease() {
    return ProposedAction.plain(
        "ship a broken release of " + SERVICE,
        List.of("its new image crashes at once, and the old tasks go on serving"),
        List.of("service update --detach --image shop/web:crash " + SERVICE));
  }
}
