package skep.tui.lists;

import static skep.text.ShellWords.quoted;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.RouteInfo;
import skep.model.Certificate.CertificateSource;
import skep.model.Constraint;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Task.TaskState;
import skep.model.VolumeBackup;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyRole;
import skep.tui.lists.RepairStep.Start;
import skep.view.NodeHealth;
import skep.view.OomText;
import skep.view.Problem;
import skep.view.ServiceHealth;
import skep.view.ServiceHealth.ServiceState;
import skep.view.TaskHealth;

/// Decides what can be done about a problem. It looks only at the present state, so a step that was
/// taken, here or elsewhere, is gone from the list.
public final class Repairs {
  private static final String NODE_LABEL = "node.labels.";

  /// Steps are chosen by a digit, and a host's last two must stay in reach.
  private static final int STEPS_BEFORE_HOST = 7;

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
    var name = problem.name();
    if (problem.isFixedByRollback()) {
      return new Repair("", affected().limit(1).map(Repairs::rollback).toList());
    }
    return switch (problem.subject()) {
      case NODE -> node(rows.health().node(problem.id()).orElseThrow());
      case SERVICE -> service(rows.health().service(problem.id()).orElseThrow());
      case VOLUME ->
          new Repair(
              "remove the cause; skep tries again by itself",
              data(rows.swarm().data().volume(problem.id()).stream()));
      case BACKUP -> backup();
      case DISK ->
          new Repair(
              "`skep node df` shows what else fills the disk",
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
      case IMAGE ->
          new Repair(
              problem.fix(),
              new RepairStep(
                  "push %s from this machine".formatted(name),
                  "Helps if Docker here still has the same build.",
                  "image push " + quoted(name),
                  Start.CONFIRM));
      case CERTIFICATE -> certificate();
      case ROUTE ->
          new Repair(
              isFailingRoute(rows, problem)
                  ? "fix the error that the service logs"
                  : "correct the route's labels, or wait if it is new");
      case PORT -> new Repair("free the port on that host, or publish another one");
      case PROXY, NETWORK -> new Repair("fix this on %s; its daemon keeps trying".formatted(name));
      case MANAGER -> new Repair("run `skep doctor` on " + name);
      case DATA -> new Repair("copy the files to the new node; this warning lasts a day");
    };
  }

  /// Whether the problem is that of a route whose requests get server errors.
  static boolean isFailingRoute(DashRows rows, Problem problem) {
    return problem.subject() == Problem.Subject.ROUTE
        && rows.swarm().routes().stream()
            .anyMatch(
                route ->
                    route.route().equals(problem.id()) && route.state().equals(RouteInfo.FAILING));
  }

  private Stream<ServiceHealth> affected() {
    return rows.services().stream().filter(row -> problem.services().contains(row.name()));
  }

  private Repair node(NodeHealth node) {
    var state = node.node().status().state();
    if (state != NodeState.DOWN) {
      return new Repair(
          state == NodeState.READY
              ? "see `skep swarm status`"
              : "wait until it reports or counts as down");
    }
    var homed =
        rows.swarm().data().volumes().stream()
            .filter(
                volume ->
                    volume
                        .copyOn(problem.id())
                        .filter(copy -> copy.role() == CopyRole.HOME)
                        .isPresent());
    var steps = new ArrayList<RepairStep>();
    Stream.concat(affected().flatMap(row -> unmetConstraints(row).stream()), data(homed).stream())
        .distinct()
        .limit(STEPS_BEFORE_HOST)
        .forEach(steps::add);
    var name = word(rows, node);
    var left = rows.dataOn(node).removalEffects();
    var loss =
        steps.isEmpty()
            ? (left.isEmpty()
                ? "No service needs data on it."
                : "Note: " + String.join("; ", left) + ".")
            : "Its data is not copied: do the steps above first.";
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
    return new Repair("if the host can be started, start it: then nothing is lost", steps);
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

  private Repair service(ServiceHealth row) {
    var name = quoted(row.name());
    if (row.service().hold().isPresent()) {
      return new Repair("repair the service that it waits for, then run `skep up`");
    }
    if (row.isHeld()) {
      return new Repair(
          "`skep service why` lists the copies of its data",
          data(rows.swarm().data().volumesOf(row.name()).stream()));
    }
    var killed =
        row.trouble()
            .map(task -> Optional.of(task).filter(it -> OomText.isFatal(it.task())))
            .orElseGet(() -> OomText.recent(row, rows.now()));
    if (killed.isPresent()) {
      return memory(row, killed.get().task().spec().resources().limits().memoryBytes());
    }
    if (row.state() == ServiceState.PENDING) {
      var steps = new ArrayList<RepairStep>();
      rows.nodes().stream()
          .filter(node -> isInactive(node) && Constraint.allMet(constraints(row), node.node()))
          .forEach(node -> steps.add(activation(node)));
      steps.addAll(unmetConstraints(row));
      return new Repair("provide what it waits for, or let it ask for less", steps);
    }
    var steps = new ArrayList<RepairStep>();
    var failed = row.trouble().map(TaskHealth::task);
    if (failed.filter(task -> task.state() == TaskState.REJECTED).isPresent()) {
      steps.add(
          change(
              row,
              "change its image ...",
              "If its name is wrong: " + row.image(),
              "service update --detach %s --image ".formatted(name),
              Start.PROMPT));
    }
    boolean hasEnded =
        failed.isPresent()
            && row.tasks().stream()
                .noneMatch(task -> task.task().isLive() && task.isInSlotOf(failed.get()));
    boolean isJob = row.service().spec().mode().isJob();
    if (row.state() == ServiceState.PAUSED || (isJob ? row.hasGivenUp() : hasEnded)) {
      steps.add(
          change(
              row,
              isJob ? "run the job again" : "start it again",
              "skep does not try again by itself. This helps once the cause is gone.",
              (isJob ? "job run --detach " : "service update --detach --force ") + name,
              Start.CONFIRM));
    }
    return new Repair("fix the error that it logs, and deploy again", steps);
  }

  private static Repair memory(ServiceHealth row, long limit) {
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

  private Repair backup() {
    boolean isSwarm = problem.id().equals(VolumeBackup.OF_SWARM);
    var name = isSwarm ? "" : " " + quoted(problem.name());
    var backup = isSwarm ? "swarm backup" : "volume backup";
    var now =
        new RepairStep("back up now", "To the planned repository.", backup + name, Start.CONFIRM);
    var resume =
        new RepairStep(
            "resume retention, if it has stopped",
            "Accepts the data as it is. Old snapshots are then removed again, for good.",
            backup + " --resume-retention" + name,
            Start.CONFIRM);
    if (problem.id().endsWith("/retention")) {
      return new Repair("first restore what is missing, if anything", resume);
    }
    var advice = "remove the cause first";
    if (problem.id().endsWith("/verify")) {
      return new Repair(
          advice,
          new RepairStep(
              "back up now, and verify that",
              "Restores the new snapshot into scratch space and checks it.",
              now.command() + " && volume verify" + name,
              Start.CONFIRM));
    }
    return isSwarm ? new Repair(advice, now, resume) : new Repair(advice, now);
  }

  private Repair certificate() {
    var certificate = rows.swarm().objects().certificates().get(problem.id());
    if (certificate != null && certificate.source() == CertificateSource.GIVEN) {
      return new Repair(
          "skep does not renew a certificate that was added",
          new RepairStep(
              "add a new certificate ...",
              "Type the names of the files with its chain and its key.",
              "certificate add %s ".formatted(quoted(problem.name())),
              Start.PROMPT));
    }
    return new Repair("let the name lead to the swarm's port 80; skep tries again by itself");
  }

  private static RepairStep rollback(ServiceHealth row) {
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
