package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Service;
import skep.model.StoredFile;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched;
import skep.tui.lists.Fetched.Request;
import skep.tui.lists.Ref;
import skep.tui.lists.StoredFileTable;
import skep.view.NodeHealth;
import skep.view.ServiceHealth;
import skep.view.TaskHealth;
import skep.watch.SwarmView.DaemonConnection;

/// Entries of the actions menu: their effects, and the commands that they run.
public final class ProposedActions {
  private final DashRows sight;
  private final LocalProjects projects;
  private final boolean isDemo;

  public ProposedActions(DashModel model) {
    this.sight = model.sight();
    this.projects = model.projects();
    this.isDemo = model.settings().demo().isOn();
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
    var first = targets.getFirst();
    var project = new ProjectActions(sight, first.id());
    boolean isOne = targets.size() == 1;
    return switch (verb) {
      case DRAIN_WITHOUT_DATA -> hasDataToMove(targets);
      case RUN_JOB -> isJobs(targets);
      case STOP ->
          services(targets).stream().anyMatch(row -> row.desired() > 0 && isReplicated(row));
      case START ->
          services(targets).stream().anyMatch(row -> row.desired() == 0 && isReplicated(row));
      case RUN_ONCE, RELEASES, ROLL_BACK_PROJECT, REPLACE_HOST -> isOne;
      case PUBLISH_PORT, PUBLISH_NAME, FORWARD -> isOne && !isJobs(targets);
      case WITHDRAW ->
          isOne
              && !new PortActions(sight, names(targets).getFirst())
                  .published(Optional.empty())
                  .isEmpty();
      case PROJECT -> isOne && ProjectActions.of(sight, first).isPresent();
      case RESTART_PROJECT -> isOne && !project.restartable().isEmpty();
      case MAINTENANCE_ON ->
          isOne && !project.routes().isEmpty() && project.maintenances().isEmpty();
      case MAINTENANCE_OFF -> isOne && !project.maintenances().isEmpty();
      case BACK_UP, VARIABLES, SET_VARIABLE, REMOVE_VARIABLE -> isOne && isProject(first);
      case DIFF_STACK, DEPLOY_STACK -> targets.stream().noneMatch(this::isProject);
      case PREVIEW_UP, UP -> targets.stream().anyMatch(this::isProject);
      default -> true;
    };
  }

  /// Whether volumes hold tasks on these nodes, while another node could take them.
  boolean hasDataToMove(List<Ref> nodes) {
    return nodes(nodes).stream().anyMatch(row -> !sight.dataOn(row).heldTasks().isEmpty())
        && sight.nodes().stream().anyMatch(row -> row.isReady() && !nodes.contains(Ref.of(row)));
  }

  /// Whether `skep up` has deployed the stack.
  private boolean isProject(Ref stack) {
    return sight.servicesOfStack(stack.id()).stream()
        .anyMatch(row -> row.service().rules().usesProjectFiles());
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
    if (verb == Verb.PROJECT || verb == Verb.RELEASES) {
      return sight.rights().toRead(targets.getFirst());
    }
    if (verb == Verb.VARIABLES) {
      return sight.rights().toChange(targets.getFirst());
    }
    if (verb == Verb.BOOTSTRAP && !isDemo) {
      return isReadOnly ? "read-only" : "";
    }
    if (verb == Verb.DEPLOY_HERE && projects.inDirectory().isEmpty()) {
      return "no Compose file here";
    }
    var general =
        targets.stream()
            .map(
                ref ->
                    verb == Verb.DEPLOY_HERE ? Ref.stack(projects.inDirectory().orElse("")) : ref)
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
      case DRAIN, DRAIN_WITHOUT_DATA -> all(targets, Availability.DRAIN) ? "is drained" : "";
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
      // They would act on the user's real swarm.
      case BOOTSTRAP, ADD_WORKERS, ADD_MANAGERS, REPLACE_HOST, REBOOT_HOST ->
          isDemo ? "not in the demo" : "";
      case PREVIEW_UP, UP ->
          targets.stream()
                  .allMatch(ref -> isProject(ref) && projects.upFlags().containsKey(ref.id()))
              ? ""
              : "only from its directory";
      case MOVE_VOLUME, BACK_UP_VOLUME, PROMOTE_VOLUME, HOME_VOLUME, PRUNE_VOLUME, REMOVE_VOLUME ->
          VolumeActions.refusal(sight, verb, targets);
      case ROLL_BACK ->
          services(targets).stream().allMatch(row -> row.service().previousSpec().isPresent())
              ? ""
              : "no earlier version";
      case LABEL,
          DEPLOY_HERE,
          PUBLISH_PORT,
          PUBLISH_NAME,
          FIRST_PORT,
          FIRST_NAME,
          WITHDRAW,
          FORWARD,
          REMOVE_NODE,
          IMAGE,
          VARIABLE,
          RUN_ONCE,
          RESTART,
          REMOVE_SERVICE,
          DIFF_STACK,
          DEPLOY_STACK,
          REMOVE_STACK,
          PROJECT,
          RELEASES,
          ROLL_BACK_PROJECT,
          RESTART_PROJECT,
          MAINTENANCE_ON,
          MAINTENANCE_OFF,
          BACK_UP,
          VARIABLES,
          SET_VARIABLE,
          REMOVE_VARIABLE ->
          "";
    };
  }

  /// @param typed the answer to [Verb#question()]; empty when there is none
  public ProposedAction proposal(Verb verb, List<Ref> targets, String typed) {
    return new ActionRequest(this, sight, projects, targets, typed).proposal(verb);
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

  String uniqueName(String id) {
    var name = sight.swarm().objects().node(id).map(node -> node.hostname()).orElse(id);
    long same = sight.nodes().stream().filter(row -> row.node().hostname().equals(name)).count();
    return same == 1 ? name : id;
  }

  static ProposedAction restarted(List<TaskHealth> rows) {
    return ActionRequest.plain(
        "restart " + String.join(" ", rows.stream().map(TaskHealth::name).toList()),
        rows.stream()
            .map(
                row ->
                    "%s%s stops, and a new task takes its place"
                        .formatted(row.name(), row.node().isEmpty() ? "" : " on " + row.node()))
            .toList(),
        List.of(
            "service restart --detach "
                + String.join(" ", rows.stream().map(ProposedActions::uniqueName).toList())));
  }

  /// A task of a global service is named by its node's id, since names of nodes need not be unique.
  private static String uniqueName(TaskHealth row) {
    var task = row.task();
    return task.number() > 0 ? row.name() : task.serviceName() + "." + task.nodeId().orElse("");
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

  List<NodeHealth> nodes(List<Ref> targets) {
    return sight.nodes().stream().filter(row -> targets.contains(Ref.of(row))).toList();
  }

  List<ServiceHealth> services(List<Ref> targets) {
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
  /// @param preview a rehearsal or a dry run, whose result is shown with the effects
  /// @param isWatched whether the commands run in a window that shows their output
  public record ProposedAction(
      String title,
      List<String> effects,
      List<String> commands,
      String name,
      Optional<Request> preview,
      boolean isWatched) {
    public ProposedAction {
      effects = List.copyOf(effects);
      commands = List.copyOf(commands);
    }

    public ProposedAction(String title, List<String> effects, List<String> commands, String name) {
      this(title, effects, commands, name, Optional.empty(), false);
    }

    /// Whether only a dry run says what it changes, and that has not arrived.
    boolean isUnexplained(Fetched fetched) {
      return effects.isEmpty()
          && preview.filter(it -> fetched.to(it).request().isEmpty()).isPresent();
    }

    ProposedAction previewing(Request request) {
      return new ProposedAction(title, effects, commands, name, Optional.of(request), isWatched);
    }

    ProposedAction watched() {
      return new ProposedAction(title, effects, commands, name, preview, true);
    }

    public boolean isSevere() {
      return !name.isEmpty();
    }
  }
}
