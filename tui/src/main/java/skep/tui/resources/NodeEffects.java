package skep.tui.resources;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import skep.health.ManagerAdvice;
import skep.health.ManagerChange;
import skep.health.NodeHealth;
import skep.health.Quorum;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.model.Node.NodeState;
import skep.tui.lists.Ref;

/// Says what the actions on nodes would do to tasks, volumes and the quorum.
final class NodeEffects {
  private NodeEffects() {}

  static List<String> drain(Selection chosen) {
    var effects = new ArrayList<String>();
    var data = chosen.nodes().stream().map(chosen.dashRows()::dataOn).toList();
    var services = chosen.dashRows().services().stream().map(ServiceHealth::service).toList();
    data.forEach(each -> effects.addAll(each.jobEffects(services)));
    data.forEach(each -> effects.addAll(each.drainEffects()));
    var staying = new ArrayList<String>();
    data.forEach(each -> staying.addAll(each.heldTasks()));
    data.forEach(each -> staying.addAll(each.jobTasks(services)));
    long moving =
        chosen.targets().stream()
            .flatMap(node -> chosen.dashRows().health().tasksOnNode(node.id()).stream())
            .filter(row -> row.isCurrent() && !row.task().state().isTerminal())
            .filter(row -> row.task().number() > 0 && !staying.contains(row.name()))
            .count();
    effects.add(ServiceEffects.tasks(moving) + (moving == 1 ? " moves" : " move"));
    var affected =
        shortServices(chosen, staying).stream()
            .collect(Collectors.partitioningBy(name -> runsOnlyOn(chosen, name)));
    for (boolean isDown : List.of(true, false)) {
      var names = String.join(", ", affected.getOrDefault(isDown, List.of()));
      if (!names.isEmpty()) {
        effects.add((isDown ? "down until moved: " : "fewer tasks until moved: ") + names);
      }
    }
    long left =
        chosen.dashRows().nodes().stream()
            .filter(row -> !chosen.targets().contains(Ref.of(row)))
            .filter(row -> row.isReady())
            .count();
    effects.add(
        left == 0
            ? "NO node is left to take them: they wait as PENDING"
            : "%d node%s left to take them".formatted(left, left == 1 ? "" : "s"));
    return effects;
  }

  private static boolean runsOnlyOn(Selection chosen, String service) {
    return chosen.dashRows().health().currentTasks().stream()
        .filter(row -> row.hasRunningContainer() && row.task().serviceName().equals(service))
        .allMatch(row -> isOn(chosen, row));
  }

  /// Services with tasks on these nodes.
  private static List<String> shortServices(Selection chosen, List<String> staying) {
    return chosen.dashRows().health().currentTasks().stream()
        .filter(row -> row.task().isLive() && row.task().number() > 0)
        .filter(row -> !staying.contains(row.name()) && isOn(chosen, row))
        .map(row -> row.task().serviceName())
        .distinct()
        .toList();
  }

  static List<String> pause(Selection chosen) {
    int kept = chosen.nodes().stream().mapToInt(NodeHealth::running).sum();
    return List.of("keeps " + ServiceEffects.tasks(kept) + ", gets no new ones");
  }

  static List<String> promote(Selection chosen) {
    var quorum = quorum(chosen);
    for (var row : chosen.nodes()) {
      quorum = quorum.plus(row.node().status().state() == NodeState.READY);
    }
    return managers(chosen, quorum);
  }

  static List<String> demote(Selection chosen) {
    var quorum = quorum(chosen);
    for (var row : chosen.nodes()) {
      if (quorum.voters() > 0 && !row.role().equals("worker")) {
        quorum = quorum.minus(isAnswering(chosen, row));
      }
    }
    var effects = new ArrayList<>(managers(chosen, quorum));
    if (chosen.nodes().stream().anyMatch(row -> row.role().equals("leader"))) {
      effects.add("the leader hands over first: changes wait for a moment");
    }
    return effects;
  }

  private static List<String> managers(Selection chosen, Quorum after) {
    var effects = new ArrayList<String>();
    effects.add(new ManagerChange(quorum(chosen), after).effect());
    ManagerAdvice.of(after, List.of()).ifPresent(effects::add);
    return effects;
  }

  private static Quorum quorum(Selection chosen) {
    var known = chosen.dashRows().swarm().status();
    return known.map(it -> new Quorum(it.voters(), it.reachable())).orElse(new Quorum(0, 0));
  }

  private static boolean isAnswering(Selection chosen, NodeHealth row) {
    var id = row.node().managerStatus().map(manager -> manager.raftId()).orElse("");
    return chosen.dashRows().swarm().status().stream()
        .flatMap(status -> status.managers().stream())
        .anyMatch(manager -> manager.id().equals(id) && manager.reachable());
  }

  static List<String> remove(Selection chosen) {
    var effects = new ArrayList<String>();
    for (var row : chosen.nodes()) {
      boolean isDown = row.node().status().state() == NodeState.DOWN;
      var tasks = ServiceEffects.tasks(row.running());
      effects.add("%s is %s, %s, %s".formatted(row.name(), row.role(), row.word(), tasks));
      effects.addAll(chosen.dashRows().dataOn(row).removalEffects());
      if (!isDown) {
        effects.add("it is not down: its certificate is refused from then on (--force)");
      }
      if (!row.role().equals("worker")) {
        effects.add("it is a manager: demote it first, or this is refused");
      }
    }
    return effects;
  }

  private static boolean isOn(Selection chosen, TaskHealth row) {
    return row.task().nodeId().map(Ref::node).filter(chosen.targets()::contains).isPresent();
  }
}
