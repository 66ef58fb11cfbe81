package skep.tui.lists;

import static skep.text.ShellWords.quoted;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.model.Constraint;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.VolumeBackup;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyRole;
import skep.tui.lists.RepairStep.Start;
import skep.view.NodeHealth;
import skep.view.Problem;
import skep.view.ProblemStep;
import skep.view.ServiceHealth;
import skep.view.TaskHealth;

/// Decides what can be done about a problem. It looks only at the present state, so a step that was
/// taken, here or elsewhere, is gone from the list.
public final class Repairs {
  private static final String NODE_LABEL = "node.labels.";

  /// Steps are chosen by a digit, and a host's last two must stay in reach.
  private static final int STEPS_BEFORE_HOST = 7;

  /// Starting and repairing a host come before the steps that rescue its data.
  private static final int HARMLESS_STEPS = 2;

  /// @param advice what to do that no step does; may be empty if there are steps
  /// @param steps in the order in which to try them
  public record Repair(String advice, List<RepairStep> steps) {
    public Repair {
      steps = steps.stream().distinct().toList();
    }

    Repair(String advice, RepairStep... steps) {
      this(advice, List.of(steps));
    }
  }

  private final DashRows rows;
  private final Problem problem;

  private Repairs(DashRows rows, Problem problem) {
    this.rows = rows;
    this.problem = problem;
  }

  public static Repair of(DashRows rows, Problem problem) {
    return new Repairs(rows, problem).repair();
  }

  private Repair repair() {
    var advice = "";
    var steps = new ArrayList<RepairStep>();
    for (var step : problem.steps()) {
      if (step.kind() == ProblemStep.StepKind.REPLACE_NODE) {
        steps = new ArrayList<>(steps.stream().distinct().limit(STEPS_BEFORE_HOST).toList());
      }
      var part = part(step, steps.size() > HARMLESS_STEPS);
      advice = advice.isEmpty() ? part.advice() : advice;
      steps.addAll(part.steps());
    }
    return new Repair(advice.isEmpty() && !problem.isFixedByRollback() ? advice() : advice, steps);
  }

  /// What to do if no step says more.
  private String advice() {
    var name = problem.name();
    return switch (problem.kind()) {
      case SERVICE_FAILING, UPDATE_PAUSED ->
          rows.health()
                  .service(problem.id())
                  .flatMap(ServiceHealth::trouble)
                  .filter(TaskHealth::isInterrupted)
                  .isPresent()
              ? "after a restart of its host or of Docker, it only has to start again"
              : "fix the error that it logs, and deploy again";
      case SERVICE_PENDING ->
          rows.health().service(problem.id()).filter(ServiceHealth::isHeld).isPresent()
              ? "`skep service why` lists the copies of its data"
              : "provide what it waits for, or let it ask for less";
      case FOREIGN_CONTAINER -> "`skep service why` shows both ways out";
      case NODE_DOWN ->
          problem.steps().isEmpty()
              ? problem.fix()
              : hasDivergedData(problem.id())
                  ? "its volumes continue elsewhere; if the host returns, its data is kept to compare"
                  : "if the host can be started, start it: then nothing is lost";
      case ENGINE_SILENT -> "restart Docker on its host";
      case NODE_SILENT -> "wait until it reports or counts as down";
      case MANAGER_OUTDATED -> "";
      case ROLE_CHANGE_STUCK -> "see `skep swarm status`";
      case DISK_FULL ->
          problem.fix().equals(NodeHealth.FREE_DISK)
              ? "`skep node df` shows what else fills the disk"
              : problem.fix();
      case MANAGER_UNREACHABLE ->
          "start its host if that is off; else run `skep doctor` on " + name;
      case MANAGER_CERTIFICATE -> "run `skep doctor` on " + name;
      case PROXY_FAILING, NETWORK_FAILING ->
          "fix this on %s; its daemon keeps trying".formatted(name);
      case PORT_FAILING -> "free the port on that host, or publish another one";
      case ROUTE_FAILING -> "fix the error that the service logs";
      case ROUTE_UNSERVED -> "correct the route's labels, or wait if it is new";
      case CERTIFICATE_FAILING ->
          "let the name lead to the swarm's port 80; skep tries again by itself";
      case VOLUME_UNAVAILABLE, VOLUME_COPY ->
          rows.swarm().data().volume(problem.id()).filter(Repairs::needsChoice).isPresent()
              ? "choose the data to continue with"
              : "remove the cause; skep tries again by itself";
      case VOLUME_DIVERGED ->
          "`skep volume inspect --pretty %s` shows how to return to that copy".formatted(name);
      case BACKUP_FAILING, VERIFICATION_FAILED -> "remove the cause first";
      case RETENTION_STOPPED -> "first restore what is missing, if anything";
      case DATA_LEFT_BEHIND -> "copy the files to the new node; this warning lasts a day";
      default -> problem.fix();
    };
  }

  private boolean hasDivergedData(String nodeId) {
    return problem.services().isEmpty()
        && rows.swarm().data().volumes().stream()
            .flatMap(volume -> volume.copyOn(nodeId).stream())
            .anyMatch(copy -> copy.divergedAt().isPresent());
  }

  private static boolean needsChoice(VolumeInfo volume) {
    return !volume.problem().isEmpty() || !volume.copies(CopyRole.LEFTOVER).isEmpty();
  }

  /// @param followsRescue whether earlier steps rescue something from a lost host
  private Repair part(ProblemStep step, boolean followsRescue) {
    var target = step.target();
    boolean isSwarm = target.equals(VolumeBackup.OF_SWARM);
    var backup = isSwarm ? "swarm backup" : "volume backup";
    var volume = isSwarm ? "" : " " + quoted(target);
    return switch (step.kind()) {
      case EXPLAIN -> new Repair("");
      case ROLL_BACK -> forService(target, row -> new Repair("", rollback(row)));
      case REPAIR_DEPENDENCY ->
          new Repair("repair the service that it waits for, then run `skep up`");
      case RAISE_MEMORY -> forService(target, Repairs::memory);
      case ACTIVATE_NODE -> forService(target, row -> new Repair("", activations(row)));
      case MEET_CONSTRAINTS -> forService(target, row -> new Repair("", unmetConstraints(row)));
      case CHANGE_IMAGE -> forService(target, row -> new Repair("", newImage(row)));
      case START_AGAIN -> forService(target, row -> new Repair("", restart(row)));
      case RECOVER_VOLUME -> new Repair("", data(rows.swarm().data().volume(target).stream()));
      case REPLACE_NODE -> new Repair("", host(node(target), followsRescue));
      case START_HOST ->
          new Repair(
              "",
              new RepairStep(
                  "start %s yourself, and wait for it".formatted(node(target).name()),
                  "Loses nothing. Start the host at your provider, or restore its network.",
                  "node wait " + word(rows, node(target)),
                  Start.ASKS));
      case REPAIR_HOST ->
          new Repair(
              "",
              new RepairStep(
                  "repair %s over SSH, if its host runs".formatted(node(target).name()),
                  "Keeps its volumes. Shows its plan first.",
                  "bootstrap apply",
                  Start.ASKS));
      case MOVE_VOLUMES ->
          new Repair(
              "",
              new RepairStep(
                  "move the volumes of %s to other nodes".formatted(node(target).name()),
                  "Loses nothing. Their services then run there.",
                  "node drain --move-volumes " + word(rows, node(target)),
                  Start.CONFIRM));
      case PRUNE ->
          new Repair(
              "",
              new RepairStep(
                  "remove unused images from all nodes",
                  "Only those that skep pushed or pulled, and that no service or revision needs.",
                  "image prune",
                  Start.CONFIRM),
              new RepairStep(
                  "delete the copies of volumes that were set aside",
                  "Lists them first.",
                  "volume prune",
                  Start.ASKS));
      case PUSH_IMAGE ->
          new Repair(
              "",
              new RepairStep(
                  "push %s from this machine".formatted(target),
                  "Helps if Docker here still has the same build.",
                  "image push " + quoted(target),
                  Start.CONFIRM));
      case ADD_CERTIFICATE ->
          new Repair(
              "skep does not renew a certificate that was added",
              new RepairStep(
                  "add a new certificate ...",
                  "Type the names of the files with its chain and its key.",
                  "certificate add %s ".formatted(quoted(target)),
                  Start.PROMPT));
      case BACK_UP ->
          new Repair(
              "",
              new RepairStep(
                  "back up now", "To the planned repository.", backup + volume, Start.CONFIRM));
      case VERIFY ->
          new Repair(
              "",
              new RepairStep(
                  "back up now, and verify that",
                  "Restores the new snapshot into scratch space and checks it.",
                  backup + volume + " && volume verify" + volume,
                  Start.CONFIRM));
      case RESUME_RETENTION ->
          new Repair(
              "",
              new RepairStep(
                  "resume retention, if it has stopped",
                  "Accepts the data as it is. Old snapshots are then removed again, for good.",
                  backup + " --resume-retention" + volume,
                  Start.CONFIRM));
    };
  }

  private Repair forService(String name, Function<ServiceHealth, Repair> repair) {
    var found = rows.services().stream().filter(row -> row.name().equals(name)).findFirst();
    return found.map(repair).orElse(new Repair(""));
  }

  private NodeHealth node(String id) {
    return rows.health().node(id).orElseThrow();
  }

  private List<RepairStep> host(NodeHealth node, boolean followsRescue) {
    var steps = new ArrayList<RepairStep>();
    var name = word(rows, node);
    var left = rows.dataOn(node).removalEffects();
    var loss =
        followsRescue
            ? "Its data is not copied: rescue it first, with the steps above."
            : left.isEmpty()
                ? "No service needs data on it."
                : "Note: " + String.join("; ", left) + ".";
    steps.add(
        new RepairStep(
            "replace %s with a new host ...".formatted(node.name()),
            "Installs skep over SSH, with the same role and labels. " + loss,
            "bootstrap replace %s root@".formatted(name),
            Start.PROMPT));
    boolean isManager = node.node().spec().role() == NodeRole.MANAGER;
    steps.add(
        new RepairStep(
            "remove %s without a replacement".formatted(node.name()),
            (isManager ? "The swarm has one manager less. " : "") + loss,
            (isManager ? "node demote " + name + " && " : "") + "node rm " + name,
            Start.TYPE_NAME));
    return steps;
  }

  private List<RepairStep> data(Stream<VolumeInfo> volumes) {
    var steps = new ArrayList<RepairStep>();
    for (var volume : volumes.toList()) {
      volume.copies(CopyRole.HOME).stream()
          .filter(_ -> !volume.problem().isEmpty())
          .flatMap(home -> rows.health().node(home.nodeId()).stream())
          .filter(Repairs::isInactive)
          .forEach(node -> steps.add(activation(node)));
      steps.addAll(new VolumeRepairs(rows, volume).steps());
    }
    return steps;
  }

  private List<RepairStep> activations(ServiceHealth row) {
    return rows.nodes().stream()
        .filter(node -> isInactive(node) && Constraint.allMet(constraints(row), node.node()))
        .map(this::activation)
        .toList();
  }

  private static RepairStep newImage(ServiceHealth row) {
    return change(
        row,
        "change its image ...",
        "If its name is wrong: " + row.image(),
        "service update --detach %s --image ".formatted(quoted(row.name())),
        Start.PROMPT);
  }

  private static RepairStep restart(ServiceHealth row) {
    boolean isJob = row.service().spec().mode().isJob();
    return change(
        row,
        isJob ? "run the job again" : "start it again",
        "skep does not try again by itself. This helps once the cause is gone.",
        (isJob ? "job run --detach " : "service update --detach --force ") + quoted(row.name()),
        Start.CONFIRM);
  }

  private static Repair memory(ServiceHealth row) {
    long limit = row.service().spec().taskTemplate().resources().limits().memoryBytes();
    if (limit == 0) {
      return new Repair("give the node more memory, or its services limits");
    }
    long doubled = Math.ceilDiv(limit, 1L << 19);
    return new Repair(
        "if it leaks memory, a higher limit only delays the next kill",
        List.of(
            change(
                row,
                "raise the memory limit of %s to %dMiB".formatted(row.name(), doubled),
                "Its tasks are replaced. If the Compose file sets the limit, raise it there too.",
                "service update --detach --limit-memory %dM %s"
                    .formatted(doubled, quoted(row.name())),
                Start.CONFIRM)));
  }

  /// For each constraint that no ready node meets.
  private List<RepairStep> unmetConstraints(ServiceHealth row) {
    var steps = new ArrayList<RepairStep>();
    for (var text : constraints(row)) {
      if (rows.nodes().stream()
          .filter(node -> node.node().status().state() == NodeState.READY)
          .anyMatch(node -> Constraint.allMet(List.of(text), node.node()))) {
        continue;
      }
      Constraint.parse(text)
          .filter(wanted -> wanted.isEqual() && wanted.key().startsWith(NODE_LABEL))
          .map(wanted -> wanted.key().substring(NODE_LABEL.length()) + "=" + wanted.value())
          .ifPresent(
              label ->
                  steps.add(
                      new RepairStep(
                          "give a node the label %s ...".formatted(label),
                          "Then %s can run there.".formatted(row.name()),
                          "node update --label-add %s ".formatted(quoted(label)),
                          Start.PROMPT)));
      steps.add(
          change(
              row,
              "drop the constraint %s of %s".formatted(text, row.name()),
              "No ready node meets it. Remove it from the Compose file too.",
              "service update --detach --constraint-rm %s %s"
                  .formatted(quoted(text), quoted(row.name())),
              Start.CONFIRM));
    }
    return steps;
  }

  private RepairStep rollback(ServiceHealth row) {
    var stack = row.service().stack();
    if (rows.toRollBack(row).kind() == Ref.Kind.STACK) {
      return new RepairStep(
              "roll back " + stack,
              "The problem began with the project's last release.",
              "rollback -p " + quoted(stack),
              Start.ROLL_BACK)
          .of(Ref.stack(stack));
    }
    return change(
        row,
        "roll back " + row.name(),
        "The problem began with its last update.",
        "service rollback --detach " + quoted(row.name()),
        Start.ROLL_BACK);
  }

  private static RepairStep change(
      ServiceHealth row, String title, String effect, String command, Start start) {
    return new RepairStep(title, effect, command, start).of(Ref.of(row));
  }

  private static boolean isInactive(NodeHealth node) {
    return node.node().status().state() == NodeState.READY
        && node.node().spec().availability() != Availability.ACTIVE;
  }

  private RepairStep activation(NodeHealth node) {
    return new RepairStep(
        "activate " + node.name(),
        "It takes tasks again, of other services too.",
        "node activate " + word(rows, node),
        Start.CONFIRM);
  }

  static List<String> constraints(ServiceHealth row) {
    return row.service().spec().taskTemplate().placement().constraints();
  }

  /// The node in a command line: by its name, unless another has the same.
  static String word(DashRows rows, NodeHealth node) {
    var name = node.node().hostname();
    long same = rows.nodes().stream().filter(row -> row.node().hostname().equals(name)).count();
    return same == 1 ? quoted(name) : node.node().id();
  }
}
