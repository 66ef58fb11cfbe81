package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import skep.compose.SpecDifference;
import skep.model.Node.NodeState;
import skep.text.ShellWords;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched.Request.Rehearse;
import skep.tui.lists.Ref;
import skep.tui.lists.StoredFileTable;
import skep.tui.model.ProposedActions.ProposedAction;
import skep.view.DifferenceText;
import skep.view.ManagerAdvice;
import skep.view.ManagerChange;
import skep.view.NodeHealth;
import skep.view.Quorum;
import skep.view.ServiceHealth;
import skep.view.VolumeText;

/// The targets and the typed answer of one action. Each verb has a method that proposes it.
final class ActionRequest {
  private final ProposedActions actions;
  private final DashRows sight;
  private final LocalProjects projects;
  private final List<Ref> targets;
  private final String typed;
  private final List<String> names;
  private final String list;

  ActionRequest(
      ProposedActions actions,
      DashRows sight,
      LocalProjects projects,
      List<Ref> targets,
      String typed) {
    this.actions = actions;
    this.sight = sight;
    this.projects = projects;
    this.targets = targets;
    this.typed = typed;
    this.names = actions.names(targets);
    this.list = String.join(" ", names);
  }

  ProposedAction proposal(Verb verb) {
    return switch (verb) {
      case DRAIN -> actions.hasDataToMove(targets) ? moveAndDrain() : drain();
      case DRAIN_WITHOUT_DATA -> drain();
      case PAUSE -> pause();
      case ACTIVATE -> activate();
      case PROMOTE -> promote();
      case DEMOTE -> demote();
      case LABEL -> label();
      case REMOVE_NODE -> removeNode();
      case SCALE -> scale();
      case IMAGE -> setImage();
      case VARIABLE -> setVariable();
      case STOP -> stop();
      case START -> start();
      case RUN_ONCE -> runOnce();
      case ROLL_BACK -> rollBack();
      case RESTART -> restart();
      case REMOVE_SERVICE -> removeService();
      case DIFF_STACK -> diffStack();
      case DEPLOY_STACK -> deployStack();
      case PREVIEW_UP -> previewUp();
      case UP -> up();
      case REMOVE_STACK -> removeStack();
      case REMOVE_NETWORK -> removeNetwork();
      case REMOVE_SECRET -> removeFile("secret");
      case REMOVE_CONFIG -> removeFile("config");
      case RUN_JOB -> runJob();
      case MOVE_VOLUME -> VolumeActions.move(names.getFirst(), typed);
      case HOME_VOLUME -> VolumeActions.home(sight, names.getFirst(), typed);
      case PROMOTE_VOLUME -> VolumeActions.promote(sight, names.getFirst());
      case PRUNE_VOLUME -> VolumeActions.prune(sight, names.getFirst());
      case REMOVE_VOLUME -> VolumeActions.remove(sight, names.getFirst());
      case BACK_UP_VOLUME -> VolumeActions.backUp(names.getFirst(), typed);
      case LEAD -> lead();
      case BOOTSTRAP -> HostActions.bootstrap(typed);
      case ADD_WORKERS -> HostActions.add("worker", typed);
      case ADD_MANAGERS -> HostActions.add("manager", typed);
      case REPLACE_HOST -> HostActions.replace(list, typed);
      case REBOOT_HOST -> HostActions.reboot(list);
      case DEPLOY_HERE -> deployHere();
      case PUBLISH_PORT, PUBLISH_NAME -> new PortActions(sight, list).publish(typed);
      case FIRST_PORT, FIRST_NAME ->
          new PortActions(sight, typed.split(" +")[0]).publish(typed.split(" +")[1]);
      case WITHDRAW -> new PortActions(sight, list).withdraw(typed);
      case FORWARD -> new PortActions(sight, list).forward(typed);
      case ROLL_BACK_PROJECT -> project().rollBack(typed);
      case RESTART_PROJECT -> project().restart();
      case MAINTENANCE_ON -> project().maintenanceOn();
      case MAINTENANCE_OFF -> project().maintenanceOff();
      case BACK_UP -> project().backUp();
      case PROJECT, RELEASES, VARIABLES, SET_VARIABLE, REMOVE_VARIABLE ->
          throw new IllegalArgumentException(verb + " opens a window, and proposes no command");
    };
  }

  private ProjectActions project() {
    return new ProjectActions(sight, names.getFirst());
  }

  private ProposedAction drain() {
    return plain("drain " + list, drainEffects(), availability("drain", names))
        .previewing(new Rehearse(targets.stream().map(Ref::id).toList(), true));
  }

  private ProposedAction moveAndDrain() {
    var effects = new ArrayList<String>();
    for (var data : actions.nodes(targets).stream().map(sight::dataOn).toList()) {
      if (!data.heldTasks().isEmpty()) {
        effects.add(
            "volume %s moves to another node, and %s stops until its last changes are copied"
                .formatted(
                    String.join(", ", data.holdingVolumes()), String.join(", ", data.heldTasks())));
      }
    }
    effects.add("then the other tasks move");
    return plain(
            "move the volumes of %s, and drain it".formatted(list),
            effects,
            List.of("node drain --move-volumes " + list))
        .watched();
  }

  private ProposedAction pause() {
    return plain("pause " + list, pauseEffects(), availability("pause", names));
  }

  private ProposedAction activate() {
    return plain(
        "activate " + list,
        List.of("new tasks may come; running ones elsewhere stay where they are"),
        availability("active", names));
  }

  private ProposedAction promote() {
    return plain("promote " + list, promoteEffects(), List.of("node promote " + list));
  }

  private ProposedAction demote() {
    return plain("demote " + list, demoteEffects(), List.of("node demote " + list));
  }

  private ProposedAction label() {
    return plain(
        "label " + list + " with " + typed,
        List.of("services with a constraint on it may move"),
        names.stream()
            .map(name -> "node update --label-add %s %s".formatted(ShellWords.quoted(typed), name))
            .toList());
  }

  private ProposedAction removeNode() {
    return removal(removeNodeEffects(), removals());
  }

  private ProposedAction scale() {
    return plain("scale " + list + " to " + typed, scaleEffects(), scaling(names, typed));
  }

  private ProposedAction setImage() {
    return plain(
        "update " + list,
        replace("with image " + typed),
        names.stream()
            .map(
                name ->
                    "service update --detach --image %s %s"
                        .formatted(ShellWords.quoted(typed), name))
            .toList());
  }

  private ProposedAction setVariable() {
    return plain(
        "update " + list,
        replace("with " + typed),
        names.stream()
            .map(
                name ->
                    "service update --detach --env-add " + ShellWords.quoted(typed) + " " + name)
            .toList());
  }

  private ProposedAction stop() {
    return plain(
        "stop " + list,
        List.of("all tasks stop; `start` brings back as many as there were"),
        List.of("service stop --detach " + list));
  }

  private ProposedAction start() {
    return plain(
        "start " + list,
        List.of("as many tasks start as there were before it was stopped"),
        List.of("service start --detach " + list));
  }

  private ProposedAction runOnce() {
    return plain(
        "run a command as " + list,
        List.of("a new task with its image, settings and data runs it once"),
        List.of("run " + list + " " + typed));
  }

  private ProposedAction rollBack() {
    return plain(
        "roll back " + list,
        actions.services(targets).stream().flatMap(row -> rollback(row).stream()).toList(),
        names.stream().map(name -> "service rollback --detach " + name).toList());
  }

  private ProposedAction restart() {
    return plain(
        "replace every task of " + list,
        replace("one after the other, as its update settings say"),
        names.stream().map(name -> "service update --detach --force " + name).toList());
  }

  private ProposedAction removeService() {
    return removal(removeServices(actions.services(targets)), List.of("service rm " + list));
  }

  private ProposedAction diffStack() {
    return plain(
        "compare " + list + " with " + typed,
        List.of("shows what a deploy would change, and changes nothing"),
        stacks("diff", typed, names));
  }

  private ProposedAction deployStack() {
    return plain(
        "deploy " + list + " from " + typed,
        List.of(
            "services that differ from the file are updated, one task after the other, as"
                + " their update settings say"),
        stacks("deploy --detach", typed, names));
  }

  private ProposedAction previewUp() {
    return plain(
        "compare " + list + " with its files",
        List.of("shows what `up` would change, and changes nothing"),
        upCommands("--dry-run", targets));
  }

  private ProposedAction up() {
    return plain(
        "deploy " + list + " again",
        List.of("builds its images, and updates the services that differ from its files"),
        upCommands("--no-wait", targets));
  }

  private ProposedAction deployHere() {
    return plain(
            "deploy " + projects.inDirectory().orElse(""),
            List.of("builds its images, and creates or updates the services of its Compose files"),
            List.of("up"))
        .watched();
  }

  private ProposedAction removeStack() {
    return removal(removeStackEffects(), List.of("stack rm " + list));
  }

  private ProposedAction removeNetwork() {
    return removal(List.of("no service and no task is in it"), List.of("network rm " + list));
  }

  private ProposedAction removeFile(String noun) {
    return removal(
        List.of(
            StoredFileTable.knowsAllUsers(sight)
                ? "nothing uses it now"
                : "no service has it now; the swarm refuses if a backup or an error page needs it",
            "its data is deleted, unless a service can be rolled back to it"),
        List.of(noun + " rm " + list));
  }

  private ProposedAction runJob() {
    return plain(
        "run " + list + " now",
        List.of("starts a run; the schedule stays as it is"),
        names.stream().map(name -> "job run --detach " + name).toList());
  }

  private ProposedAction lead() {
    return plain(
        "make " + list + " the leader",
        List.of("changes wait for a moment while the leadership moves"),
        List.of("swarm transfer-leader " + list));
  }

  /// A removal is confirmed by typing the first name.
  private ProposedAction removal(List<String> effects, List<String> commands) {
    return new ProposedAction("remove " + list, effects, commands, names.getFirst());
  }

  static ProposedAction plain(String title, List<String> effects, List<String> commands) {
    return new ProposedAction(title, effects, commands, "");
  }

  private List<String> upCommands(String mode, List<Ref> stacks) {
    return stacks.stream()
        .map(stack -> projects.upFlags().getOrDefault(stack.id(), List.of()))
        .map(
            flags ->
                flags.stream()
                    .map(word -> " " + ShellWords.quoted(word))
                    .collect(Collectors.joining("", "up " + mode, "")))
        .toList();
  }

  private static List<String> availability(String word, List<String> names) {
    return names.stream()
        .map(name -> "node update --availability %s %s".formatted(word, name))
        .toList();
  }

  private static List<String> scaling(List<String> names, String typed) {
    var pairs = names.stream().map(name -> name + "=" + typed).collect(Collectors.joining(" "));
    return List.of("service scale --detach " + pairs);
  }

  private List<String> drainEffects() {
    var effects = new ArrayList<String>();
    var data = actions.nodes(targets).stream().map(sight::dataOn).toList();
    data.forEach(each -> effects.addAll(each.drainEffects()));
    var held = data.stream().flatMap(each -> each.heldTasks().stream()).toList();
    long moving =
        targets.stream()
            .flatMap(node -> sight.health().tasksOnNode(node.id()).stream())
            .filter(
                row ->
                    row.isCurrent()
                        && !row.task().state().isTerminal()
                        && !held.contains(row.name()))
            .count();
    effects.add(
        "%d task%s move%s".formatted(moving, moving == 1 ? "" : "s", moving == 1 ? "s" : ""));
    var affected =
        shortServices(targets, held).stream()
            .collect(Collectors.partitioningBy(name -> runsOnlyOn(name, targets)));
    for (boolean isDown : List.of(true, false)) {
      var names = String.join(", ", affected.getOrDefault(isDown, List.of()));
      if (!names.isEmpty()) {
        effects.add((isDown ? "down until moved: " : "fewer tasks until moved: ") + names);
      }
    }
    long left =
        sight.nodes().stream()
            .filter(row -> !targets.contains(Ref.of(row)))
            .filter(row -> row.isReady())
            .count();
    effects.add(
        left == 0
            ? "NO node is left to take them: they wait as PENDING"
            : "%d node%s left to take them".formatted(left, left == 1 ? "" : "s"));
    return effects;
  }

  private boolean runsOnlyOn(String service, List<Ref> nodes) {
    return sight.health().currentTasks().stream()
        .filter(row -> row.hasRunningContainer() && row.task().serviceName().equals(service))
        .allMatch(row -> row.task().nodeId().map(Ref::node).filter(nodes::contains).isPresent());
  }

  /// Services with tasks on these nodes.
  private List<String> shortServices(List<Ref> nodes, List<String> heldTasks) {
    return sight.health().currentTasks().stream()
        .filter(
            row ->
                row.task().isLive() && row.task().number() > 0 && !heldTasks.contains(row.name()))
        .filter(row -> row.task().nodeId().map(Ref::node).filter(nodes::contains).isPresent())
        .map(row -> row.task().serviceName())
        .distinct()
        .toList();
  }

  private List<String> pauseEffects() {
    int kept = actions.nodes(targets).stream().mapToInt(NodeHealth::running).sum();
    return List.of("keeps %d task%s, gets no new ones".formatted(kept, kept == 1 ? "" : "s"));
  }

  private List<String> promoteEffects() {
    var quorum = quorum();
    for (var row : actions.nodes(targets)) {
      quorum = quorum.plus(row.node().status().state() == NodeState.READY);
    }
    return managers(quorum);
  }

  private List<String> demoteEffects() {
    var quorum = quorum();
    for (var row : actions.nodes(targets)) {
      if (quorum.voters() > 0 && !row.role().equals("worker")) {
        quorum = quorum.minus(isAnswering(row));
      }
    }
    var effects = new ArrayList<>(managers(quorum));
    if (actions.nodes(targets).stream().anyMatch(row -> row.role().equals("leader"))) {
      effects.add("the leader hands over first: changes wait for a moment");
    }
    return effects;
  }

  private List<String> managers(Quorum after) {
    var effects = new ArrayList<String>();
    effects.add(new ManagerChange(quorum(), after).effect());
    ManagerAdvice.of(after, List.of()).ifPresent(effects::add);
    return effects;
  }

  private Quorum quorum() {
    return sight
        .swarm()
        .status()
        .map(status -> new Quorum(status.voters(), status.reachable()))
        .orElse(new Quorum(0, 0));
  }

  private boolean isAnswering(NodeHealth row) {
    var id = row.node().managerStatus().map(manager -> manager.raftId()).orElse("");
    return sight.swarm().status().stream()
        .flatMap(status -> status.managers().stream())
        .anyMatch(manager -> manager.id().equals(id) && manager.reachable());
  }

  private List<String> removeNodeEffects() {
    var effects = new ArrayList<String>();
    for (var row : actions.nodes(targets)) {
      boolean isDown = row.node().status().state() == NodeState.DOWN;
      effects.add(
          "%s is %s, %s, %d task%s"
              .formatted(
                  row.name(),
                  row.role(),
                  row.word(),
                  row.running(),
                  row.running() == 1 ? "" : "s"));
      effects.addAll(sight.dataOn(row).removalEffects());
      if (!isDown) {
        effects.add("it is not down: its certificate is refused from then on (--force)");
      }
      if (!row.role().equals("worker")) {
        effects.add("it is a manager: demote it first, or this is refused");
      }
    }
    return effects;
  }

  private List<String> removals() {
    var commands = new ArrayList<String>();
    for (var row : actions.nodes(targets)) {
      boolean isDown = row.node().status().state() == NodeState.DOWN;
      commands.add("node rm " + (isDown ? "" : "--force ") + actions.uniqueName(row.node().id()));
    }
    return commands;
  }

  private List<String> scaleEffects() {
    long wanted = Long.parseLong(typed);
    return actions.services(targets).stream()
        .map(
            row -> {
              long change = wanted - row.desired();
              var what =
                  change == 0
                      ? "nothing changes"
                      : "%d task%s %s"
                          .formatted(
                              Math.abs(change),
                              Math.abs(change) == 1 ? "" : "s",
                              change > 0 ? "to start" : "to stop");
              return "%s %d -> %d: %s".formatted(row.name(), row.desired(), wanted, what);
            })
        .toList();
  }

  private List<String> rollback(ServiceHealth row) {
    var effects = new ArrayList<String>();
    var now = row.service().spec();
    row.service()
        .previousSpec()
        .ifPresent(
            before -> {
              var image = now.taskTemplate().containerSpec().image();
              var old = before.taskTemplate().containerSpec().image();
              if (!image.equals(old)) {
                effects.add(
                    "%s: image %s -> %s"
                        .formatted(
                            row.name(), ServiceHealth.image(image), ServiceHealth.image(old)));
              }
              if (now.mode().isReplicated() && now.mode().replicas() != before.mode().replicas()) {
                effects.add(
                    "%s: %d -> %d replicas"
                        .formatted(row.name(), now.mode().replicas(), before.mode().replicas()));
              }
              var networks = sight.swarm().objects().networks();
              var others =
                  SpecDifference.of(
                          now,
                          before,
                          id -> networks.containsKey(id) ? networks.get(id).name() : id)
                      .stream()
                      .filter(
                          line ->
                              !line.startsWith("Image:") && !line.startsWith("Mode.Replicated."));
              DifferenceText.of(others.toList())
                  .forEach(line -> effects.add(row.name() + ": " + line));
            });
    effects.add(
        "%s: its settings are again those from before the last update".formatted(row.name()));
    return effects;
  }

  private List<String> replace(String how) {
    return actions.services(targets).stream()
        .map(
            row ->
                row.desired() == 1
                    ? row.name() + ": its task is replaced"
                    : "%s: %d tasks are replaced, %s".formatted(row.name(), row.desired(), how))
        .toList();
  }

  /// @param files separated by spaces
  private static List<String> stacks(String verb, String files, List<String> names) {
    var flags = "-c " + String.join(" -c ", files.split(" +"));
    return names.stream().map(name -> "stack %s %s %s".formatted(verb, flags, name)).toList();
  }

  private List<String> removeStackEffects() {
    var effects = new ArrayList<String>();
    for (var ref : targets) {
      effects.addAll(removeServices(sight.servicesOfStack(ref.id())));
    }
    effects.add("networks, secrets and configs of the project go too; volumes stay");
    return effects;
  }

  private List<String> removeServices(List<ServiceHealth> services) {
    var effects = new ArrayList<String>();
    for (var row : services) {
      effects.add(
          "%s: %d task%s"
              .formatted(row.name(), row.running(), row.running() == 1 ? " stops" : "s stop"));
      for (var volume : sight.swarm().data().volumesOf(row.name())) {
        effects.add("volume %s stays: %s".formatted(volume.name(), VolumeText.location(volume)));
      }
      if (!row.ports().isEmpty()) {
        effects.add("nobody answers %s any more".formatted(row.ports()));
      }
    }
    return effects;
  }
}
