package skep.tui.model;

import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.SwarmStatus;
import skep.health.NodeHealth;
import skep.tui.cells.Style;
import skep.tui.keys.Key;
import skep.tui.lists.DashRows;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.resources.Resource;

/// The keys that only the demo has. They need no confirmation, because nothing real is at stake.
public final class DemoKeys {
  public static final Key KILL = new Key("K");
  public static final Key REVIVE = new Key("R");
  public static final Key PROMPT = new Key("P");

  private DemoKeys() {}

  /// Empty for any other key, and outside of the demo.
  static Optional<DashStep> pressed(DashModel model, Key key) {
    if (!model.settings().demo().isOn()) {
      return Optional.empty();
    }
    var tour = DemoTour.pressed(model, key);
    if (tour.isPresent()) {
      return tour;
    }
    if (key.equals(PROMPT)) {
      return Optional.of(PopupKeys.quit(model, new DashCall.ToPrompt()));
    }
    if (!key.equals(KILL) && !key.equals(REVIVE)) {
      return Optional.empty();
    }
    if (model.settings().isReadOnly()) {
      return Optional.of(DashStep.of(model.saying("not now: read-only", Style.BAD)));
    }
    if (key.equals(REVIVE)) {
      return Optional.of(DashStep.of(model, new DashCall.ReviveNodes()));
    }
    return Optional.of(DemoTour.onMap(kill(model)));
  }

  static DashStep kill(DashModel model) {
    return victim(model)
        .map(node -> DashStep.of(model, new DashCall.KillNode(node.name())))
        .orElse(DashStep.of(model.saying("no node is left to kill", Style.DIM)));
  }

  /// The node under the cursor or of the page. Else one whose loss the swarm can repair: without
  /// data, a worker if there is one, and with many tasks.
  private static Optional<NodeHealth> victim(DashModel model) {
    var rows = model.dashRows();
    var source = rows.swarm().status().map(SwarmStatus::source).orElse("");
    return Stream.concat(Panes.chosen(rows, model.here()).stream(), model.here().about().stream())
        .flatMap(ref -> rows.health().node(Resource.of(ref).inspected(rows, ref).id()).stream())
        // The map opens with the cursor on the node that cannot be killed.
        .filter(node -> model.here().view() != View.MAP || !node.name().equals(source))
        .findFirst()
        .or(() ->
            rows.nodes().stream()
                .filter(node -> node.isReady() && !node.name().equals(source))
                .max(
                    Comparator.comparing((NodeHealth node) -> !hasData(rows, node))
                        .thenComparing(node -> node.role().equals("worker"))
                        .thenComparingInt(NodeHealth::running)));
  }

  /// The tasks tell, because the list of volumes arrives later than the first screen.
  private static boolean hasData(DashRows rows, NodeHealth node) {
    return rows.health().tasksOnNode(node.node().id()).stream()
        .anyMatch(row -> !row.task().spec().containerSpec().mounts().isEmpty());
  }
}
