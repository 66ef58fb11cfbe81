package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.compose.SpecDifference;
import skep.model.ComposeLabels;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.StoredFile;
import skep.text.ShellWords;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched.Request.Rehearse;
import skep.tui.lists.Ref;
import skep.tui.lists.StoredFileTable;
import skep.view.ManagerAdvice;
import skep.view.ManagerChange;
import skep.view.NodeHealth;
import skep.view.Quorum;
import skep.view.ServiceHealth;
import skep.view.TaskHealth;
import skep.view.VolumeText;
import skep.watch.SwarmView.DaemonConnection;

/// Entries of the actions menu: their effects, and the commands that they run.
public final class ProposedActions {
  private final DashRows sight;
  private final LocalProjects projects;

  public ProposedActions(DashModel model) {
    this.sight = model.sight();
    this.projects = model.projects();
  }

  /// The menu for things of one kind.
  public List<Popup.Menu.Item> items(List<Ref> targets, boolean isReadOnly) {
    var items = new ArrayList<Popup.Menu.Item>();
    for (var verb : Verb.of(targets.getFirst().kind())) {
      if (fits(verb, targets)) {
        items.add(new Popup.Menu.Item(verb, refusal(verb, targets, isReadOnly)));
      }
    }
    return items;
  }

  private boolean fits(Verb verb, List<Ref> targets) {
    return switch (verb) {
      case RUN_JOB -> isJobs(targets);
      case STOP ->
          services(targets).stream().anyMatch(row -> row.desired() > 0 && isReplicated(row));
      case START ->
          services(targets).stream().anyMatch(row -> row.desired() == 0 && isReplicated(row));
      case RUN_ONCE -> targets.size() == 1;
      case DIFF_STACK, DEPLOY_STACK -> targets.stream().noneMatch(this::isProject);
      case PREVIEW_UP, UP -> targets.stream().anyMatch(this::isProject);
      default -> true;
    };
  }

  /// Whether `skep up` has deployed the stack.
  private boolean isProject(Ref stack) {
    return sight.servicesOfStack(stack.id()).stream()
        .anyMatch(row -> ComposeLabels.isMarked(row.service().labels()));
  }

  private List<String> up(String mode, List<Ref> stacks) {
    return stacks.stream()
        .map(stack -> projects.upFlags().getOrDefault(stack.id(), List.of()))
        .map(
            flags ->
                flags.stream()
                    .map(word -> " " + ShellWords.quoted(word))
                    .collect(Collectors.joining("", "up " + mode, "")))
        .toList();
  }

  /// Why nothing can be changed now; empty: it can.
  String refusalOfChanges(boolean isReadOnly) {
    if (isReadOnly) {
      return "read-only";
    }
    if (sight.swarm().isWithoutQuorum()) {
      return "no quorum";
    }
    return sight.swarm().connection() instanceof DaemonConnection.Live ? "" : "no connection";
  }

  /// Why it cannot be done now; empty: it can.
  public String refusal(Verb verb, List<Ref> targets, boolean isReadOnly) {
    var general =
        targets.stream()
            .map(sight.rights()::toChange)
            .filter(forbidden -> !forbidden.isEmpty())
            .findFirst()
            .orElse(refusalOfChanges(isReadOnly));
    if (!general.isEmpty()) {
      return general;
    }
    return switch (verb) {
      case SCALE, STOP, START ->
          services(targets).stream().allMatch(this::isReplicated) ? "" : "global";
      case PROMOTE -> all(targets, NodeRole.MANAGER) ? "is a manager" : "";
      case DEMOTE -> all(targets, NodeRole.WORKER) ? "is a worker" : "";
      case DRAIN -> all(targets, Availability.DRAIN) ? "is drained" : "";
      case PAUSE -> all(targets, Availability.PAUSE) ? "is paused" : "";
      case ACTIVATE -> all(targets, Availability.ACTIVE) ? "is active" : "";
      case LEAD -> leads(targets) ? "is the leader" : "";
      case REMOVE_NETWORK -> used(targets);
      case REMOVE_SECRET, REMOVE_CONFIG ->
          targets.stream()
              .flatMap(ref -> StoredFileTable.find(sight, ref).stream())
              .flatMap(file -> StoredFileTable.users(sight, file).stream())
              .findFirst()
              .map(name -> "in use by " + name)
              .orElse("");
      case RUN_JOB -> isJobs(targets) ? "" : "not a job";
      case PREVIEW_UP, UP ->
          targets.stream()
                  .allMatch(ref -> isProject(ref) && projects.upFlags().containsKey(ref.id()))
              ? ""
              : "only from its directory";
      case PROMOTE_VOLUME, HOME_VOLUME, PRUNE_VOLUME, REMOVE_VOLUME ->
          VolumeActions.refusal(sight, verb, targets);
      case ROLL_BACK ->
          services(targets).stream().allMatch(row -> row.service().previousSpec().isPresent())
              ? ""
              : "no earlier version";
      case LABEL,
          REMOVE_NODE,
          IMAGE,
          VARIABLE,
          RUN_ONCE,
          RESTART,
          REMOVE_SERVICE,
          DIFF_STACK,
          DEPLOY_STACK,
          REMOVE_STACK ->
          "";
    };
  }

  /// @param typed the answer to [Verb#question()]; empty when there is none
  public ProposedAction proposal(Verb verb, List<Ref> targets, String typed) {
    var names = names(targets);
    var list = String.join(" ", names);
    return switch (verb) {
      case DRAIN ->
          plain("drain " + list, drain(targets), availability("drain", names))
              .rehearsing(new Rehearse(targets.stream().map(Ref::id).toList(), true));
      case PAUSE -> plain("pause " + list, pause(targets), availability("pause", names));
      case ACTIVATE ->
          plain(
              "activate " + list,
              List.of("new tasks may come; running ones elsewhere stay where they are"),
              availability("active", names));
      case PROMOTE -> plain("promote " + list, promote(targets), List.of("node promote " + list));
      case DEMOTE -> plain("demote " + list, demote(targets), List.of("node demote " + list));
      case LABEL ->
          plain(
              "label " + list + " with " + typed,
              List.of("services with a constraint on it may move"),
              names.stream()
                  .map(name -> "node update --label-add %s %s".formatted(typed, name))
                  .toList());
      case REMOVE_NODE ->
          new ProposedAction(
              "remove " + list, removeNode(targets), removals(targets), names.getFirst());
      case SCALE ->
          plain("scale " + list + " to " + typed, scale(targets, typed), scaling(names, typed));
      case IMAGE ->
          plain(
              "update " + list,
              replace(targets, "with image " + typed),
              names.stream()
                  .map(name -> "service update --detach --image %s %s".formatted(typed, name))
                  .toList());
      case VARIABLE ->
          plain(
              "update " + list,
              replace(targets, "with " + typed),
              names.stream()
                  .map(
                      name ->
                          "service update --detach --env-add "
                              + ShellWords.quoted(typed)
                              + " "
                              + name)
                  .toList());
      case STOP ->
          plain(
              "stop " + list,
              List.of("all tasks stop; `start` brings back as many as there were"),
              List.of("service stop --detach " + list));
      case START ->
          plain(
              "start " + list,
              List.of("as many tasks start as there were before it was stopped"),
              List.of("service start --detach " + list));
      case RUN_ONCE ->
          plain(
              "run a command as " + list,
              List.of("a new task with its image, settings and data runs it once"),
              List.of("run " + list + " " + typed));
      case ROLL_BACK ->
          plain(
              "roll back " + list,
              services(targets).stream().flatMap(row -> rollback(row).stream()).toList(),
              names.stream().map(name -> "service rollback --detach " + name).toList());
      case RESTART ->
          plain(
              "replace every task of " + list,
              replace(targets, "one after the other, as its update settings say"),
              names.stream().map(name -> "service update --detach --force " + name).toList());
      case REMOVE_SERVICE ->
          new ProposedAction(
              "remove " + list,
              removeServices(services(targets)),
              List.of("service rm " + list),
              names.getFirst());
      case DIFF_STACK ->
          plain(
              "compare " + list + " with " + typed,
              List.of("shows what a deploy would change, and changes nothing"),
              stacks("diff", typed, names));
      case DEPLOY_STACK ->
          plain(
              "deploy " + list + " from " + typed,
              List.of(
                  "services that differ from the file are updated, one task after the other, as"
                      + " their update settings say"),
              stacks("deploy --detach", typed, names));
      case PREVIEW_UP ->
          plain(
              "compare " + list + " with its files",
              List.of("shows what `up` would change, and changes nothing"),
              up("--dry-run", targets));
      case UP ->
          plain(
              "deploy " + list + " again",
              List.of("builds its images, and updates the services that differ from its files"),
              up("--no-wait", targets));
      case REMOVE_STACK ->
          new ProposedAction(
              "remove " + list,
              removeStack(targets),
              List.of("stack rm " + list),
              names.getFirst());
      case REMOVE_NETWORK ->
          new ProposedAction(
              "remove " + list,
              List.of("no service and no task is in it"),
              List.of("network rm " + list),
              names.getFirst());
      case REMOVE_SECRET, REMOVE_CONFIG ->
          new ProposedAction(
              "remove " + list,
              List.of("no service uses it now; its data is deleted for good"),
              List.of((verb == Verb.REMOVE_SECRET ? "secret rm " : "config rm ") + list),
              names.getFirst());
      case RUN_JOB ->
          plain(
              "run " + list + " now",
              List.of("starts a run; the schedule stays as it is"),
              names.stream().map(name -> "job run --detach " + name).toList());
      case HOME_VOLUME -> VolumeActions.home(sight, names.getFirst(), typed);
      case PROMOTE_VOLUME -> VolumeActions.promote(sight, names.getFirst());
      case PRUNE_VOLUME -> VolumeActions.prune(sight, names.getFirst());
      case REMOVE_VOLUME -> VolumeActions.remove(sight, names.getFirst());
      case LEAD ->
          plain(
              "make " + list + " the leader",
              List.of("changes wait for a moment while the leadership moves"),
              List.of("swarm transfer-leader " + list));
    };
  }

  /// Names that a command understands: a node's name when no other has it.
  List<String> names(List<Ref> targets) {
    return targets.stream()
        .map(
            ref ->
                switch (ref.kind()) {
                  case NODE -> uniqueName(ref.id());
                  case SERVICE ->
                      sight
                          .swarm()
                          .objects()
                          .service(ref.id())
                          .map(s -> s.spec().name())
                          .orElse(ref.id());
                  case MANAGER ->
                      sight
                          .swarm()
                          .status()
                          .map(status -> status.nameOf(ref.id()))
                          .orElse(ref.id());
                  case NETWORK ->
                      sight.network(ref.id()).map(row -> row.network().name()).orElse(ref.id());
                  case SECRET, CONFIG ->
                      StoredFileTable.find(sight, ref).map(StoredFile::name).orElse(ref.id());
                  default -> ref.id();
                })
        .toList();
  }

  private static ProposedAction plain(String title, List<String> effects, List<String> commands) {
    return new ProposedAction(title, effects, commands, "");
  }

  private String uniqueName(String id) {
    var name = sight.swarm().objects().node(id).map(node -> node.hostname()).orElse(id);
    long same = sight.nodes().stream().filter(row -> row.node().hostname().equals(name)).count();
    return same == 1 ? name : id;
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

  private List<String> drain(List<Ref> targets) {
    var effects = new ArrayList<String>();
    var data = nodes(targets).stream().map(sight::dataOn).toList();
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
        .filter(row -> row.isRunning() && row.task().serviceName().equals(service))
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

  private List<String> pause(List<Ref> targets) {
    int kept = nodes(targets).stream().mapToInt(NodeHealth::running).sum();
    return List.of("keeps %d task%s, gets no new ones".formatted(kept, kept == 1 ? "" : "s"));
  }

  private List<String> promote(List<Ref> targets) {
    var quorum = quorum();
    for (var row : nodes(targets)) {
      quorum = quorum.plus(row.node().status().state() == NodeState.READY);
    }
    return managers(quorum);
  }

  private List<String> demote(List<Ref> targets) {
    var quorum = quorum();
    for (var row : nodes(targets)) {
      if (quorum.voters() > 0 && !row.role().equals("worker")) {
        quorum = quorum.minus(isAnswering(row));
      }
    }
    var effects = new ArrayList<>(managers(quorum));
    if (nodes(targets).stream().anyMatch(row -> row.role().equals("leader"))) {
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

  private List<String> removeNode(List<Ref> targets) {
    var effects = new ArrayList<String>();
    for (var row : nodes(targets)) {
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

  private List<String> removals(List<Ref> targets) {
    var commands = new ArrayList<String>();
    for (var row : nodes(targets)) {
      boolean isDown = row.node().status().state() == NodeState.DOWN;
      commands.add("node rm " + (isDown ? "" : "--force ") + uniqueName(row.node().id()));
    }
    return commands;
  }

  private List<String> scale(List<Ref> targets, String typed) {
    long wanted = Long.parseLong(typed);
    return services(targets).stream()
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

  /// One task alone.
  static ProposedAction restarted(TaskHealth row) {
    var task = row.task();
    // Of a global service, since names of nodes need not be unique.
    var name = task.serviceName() + "." + task.nodeId().orElse("");
    name = task.number() > 0 ? row.name() : name;
    return plain(
        "restart " + row.name(),
        List.of(
            "%s%s stops, and a new task takes its place"
                .formatted(row.name(), row.node().isEmpty() ? "" : " on " + row.node())),
        List.of("service restart --detach " + name));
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
              SpecDifference.of(
                      now, before, id -> networks.containsKey(id) ? networks.get(id).name() : id)
                  .stream()
                  .filter(
                      line -> !line.startsWith("Image:") && !line.startsWith("Mode.Replicated."))
                  .forEach(line -> effects.add(row.name() + ": " + line));
            });
    effects.add(
        "%s: its settings are again those from before the last update".formatted(row.name()));
    return effects;
  }

  private List<String> replace(List<Ref> targets, String how) {
    return services(targets).stream()
        .map(row -> "%s: %d tasks are replaced, %s".formatted(row.name(), row.desired(), how))
        .toList();
  }

  /// @param files separated by spaces
  private static List<String> stacks(String verb, String files, List<String> names) {
    var flags = "-c " + String.join(" -c ", files.split(" +"));
    return names.stream().map(name -> "stack %s %s %s".formatted(verb, flags, name)).toList();
  }

  /// What the first network that is in use is used by; empty: all are free.
  private String used(List<Ref> networks) {
    return networks.stream()
        .flatMap(ref -> sight.network(ref.id()).stream())
        .flatMap(
            row ->
                Stream.concat(
                    row.services().stream().map(each -> each.service().name()),
                    row.tasks().stream().map(each -> each.task().name())))
        .findFirst()
        .map(name -> "in use by " + name)
        .orElse("");
  }

  private List<String> removeStack(List<Ref> targets) {
    var effects = new ArrayList<String>();
    for (var ref : targets) {
      effects.addAll(removeServices(sight.servicesOfStack(ref.id())));
    }
    effects.add("networks, secrets and configs of the stack are removed too; volumes stay");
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

  private boolean isJobs(List<Ref> targets) {
    return services(targets).stream().allMatch(row -> row.service().spec().mode().isJob());
  }

  private boolean isReplicated(ServiceHealth row) {
    Service service = row.service();
    return service.spec().mode().isReplicated();
  }

  private boolean leads(List<Ref> targets) {
    return sight
        .swarm()
        .status()
        .flatMap(status -> status.leader())
        .filter(id -> id.equals(targets.getFirst().id()))
        .isPresent();
  }

  private boolean all(List<Ref> targets, NodeRole role) {
    return nodes(targets).stream().allMatch(row -> row.node().spec().role() == role);
  }

  private boolean all(List<Ref> targets, Availability availability) {
    return nodes(targets).stream()
        .allMatch(row -> row.node().spec().availability() == availability);
  }

  private List<NodeHealth> nodes(List<Ref> targets) {
    return sight.nodes().stream().filter(row -> targets.contains(Ref.of(row))).toList();
  }

  private List<ServiceHealth> services(List<Ref> targets) {
    return sight.services().stream().filter(row -> targets.contains(Ref.of(row))).toList();
  }

  /// The service a task belongs to, which is what can be acted on.
  static Optional<Ref> serviceOf(DashRows sight, Ref task) {
    return sight.swarm().objects().task(task.id()).map(found -> Ref.service(found.serviceId()));
  }

  /// A change that waits for a yes.
  ///
  /// @param title verb and object: `drain node4`
  /// @param effects what it does, computed from what is known, one sentence each
  /// @param commands the one-shot commands that do it, in order
  /// @param name what has to be typed for it; empty: a `y` is enough
  /// @param rehearsal whose result is shown with the effects
  public record ProposedAction(
      String title,
      List<String> effects,
      List<String> commands,
      String name,
      Optional<Rehearse> rehearsal) {
    public ProposedAction {
      effects = List.copyOf(effects);
      commands = List.copyOf(commands);
    }

    public ProposedAction(String title, List<String> effects, List<String> commands, String name) {
      this(title, effects, commands, name, Optional.empty());
    }

    ProposedAction rehearsing(Rehearse request) {
      return new ProposedAction(title, effects, commands, name, Optional.of(request));
    }

    public boolean isSevere() {
      return !name.isEmpty();
    }
  }
}
