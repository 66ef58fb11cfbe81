package skep.health.problems;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.client.SwarmStatus.Manager;
import skep.health.Advice;
import skep.health.CauseText;
import skep.health.NaturalOrder;
import skep.health.NodeHealth;
import skep.health.OomText;
import skep.health.Problem;
import skep.health.Problem.Subject;
import skep.health.ProblemKind;
import skep.health.QuorumText;
import skep.health.Remedy;
import skep.health.ScheduleText;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.TaskHealth;
import skep.health.Tone;
import skep.model.Certificate;
import skep.model.ComposeOrder;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.model.ScheduleStatus;
import skep.model.StatusTexts;
import skep.model.TaskCause;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.spec.RebootTurn;

/// Decides what is wrong in a swarm and what helps, for the dashboard, the prompt, `status`,
/// `doctor`, `why`, the metrics and the webhook. The list is a pure function of the current state,
/// so a problem ends with its cause. A problem that follows from another is listed as its effect.
public final class ProblemList {
  /// A certificate that expires within this time is a problem, because its renewal is overdue.
  public static final Duration EXPIRES_SOON = Duration.ofDays(7);

  /// How long a service may wait for another that is starting before that is a problem.
  private static final Duration START_WAIT = Duration.ofMinutes(10);

  private static final Duration JOIN_TIME = Duration.ofMinutes(1);

  private final List<ServiceHealth> services;
  private final List<Node> nodes;
  private final List<Node> absent;
  private final SwarmReports reports;
  private final Instant now;
  private final List<Problem> problems = new ArrayList<>();

  /// Problems that follow from the absence of a node, by its id.
  private final SortedMap<String, List<Problem>> effects = new TreeMap<>();

  private ProblemList(
      List<ServiceHealth> services, Collection<Node> nodes, SwarmReports reports, Instant now) {
    this.services = services;
    this.nodes = List.copyOf(nodes);
    this.absent =
        nodes.stream()
            .filter(node -> !NodeAbility.of(node).takesWork())
            .sorted(Comparator.comparing(Node::name, NaturalOrder.ORDER))
            .toList();
    this.reports = reports;
    this.now = now;
  }

  /// A missing leader comes first, then the other errors, then warnings.
  public static List<Problem> of(
      List<ServiceHealth> services,
      Collection<Node> nodes,
      Collection<Certificate> certificates,
      SwarmReports reports,
      Instant now) {
    var list = new ProblemList(services, nodes, reports, now);

    services.stream().filter(row -> row.state() == ServiceState.FAILING).forEach(list::service);
    nodes.forEach(node -> CopiedHosts.problem(node, reports.data()).ifPresent(list.problems::add));
    nodes.forEach(list::resources);
    nodes.forEach(list::outdatedManager);
    nodes.forEach(node -> FaultyNodes.problem(node, nodes, now).ifPresent(list.problems::add));
    nodes.forEach(node -> UnfinishedWork.problem(node, now).ifPresent(list.problems::add));
    list.managers();
    new IngressProblems(services, list.absent, certificates, reports, now)
        .all()
        .forEach(problem -> list.add(problem, list.nodesBehind(problem)));
    services.stream().filter(row -> row.state() != ServiceState.FAILING).forEach(list::service);
    var unwell = services.stream().filter(ProblemList::isUnwell).toList();
    new NetworkProblems(list.nodes, list.absent, reports.networks(), list::add).find(unwell);
    new VolumeProblems(services, list.nodes, list.absent, reports.data(), now, list::add).find();
    LostImages.find(reports.data().images(), list.nodes, list::add);
    list.problems.addAll(
        0,
        list.absent.stream()
            .filter(node -> !list.isJoining(node) && !list.waitsForLeader(node))
            .map(list::absentNode)
            .toList());
    // The sort is stable.
    list.problems.sort(
        Comparator.comparing((Problem problem) -> problem.kind() != ProblemKind.NO_LEADER)
            .thenComparing(problem -> !problem.isError()));
    return new ReleaseBlame(services, nodes, reports, list.problems, now).advised();
  }

  /// The nodes that take no work and without which the service cannot run: they have its task or
  /// its data, or only they meet its constraints.
  public static List<Node> awaitedNodes(
      ServiceHealth health, Collection<Node> nodes, SwarmData data) {
    if (health.state() != ServiceState.PENDING) {
      return List.of();
    }
    var ids = new TreeSet<String>();
    health.tasks().stream()
        .filter(task -> task.isStranded())
        .forEach(task -> task.task().nodeId().ifPresent(ids::add));
    if (health.isHeld()) {
      data.volumesOf(health.name()).stream()
          .filter(volume -> !volume.problem().isEmpty())
          .flatMap(volume -> volume.copies(CopyRole.HOME).stream())
          .forEach(home -> ids.add(home.nodeId()));
    }
    var constraints = health.service().spec().taskTemplate().placement().constraints();
    var fitting = nodes.stream().filter(node -> Constraint.allMet(constraints, node)).toList();
    if (!constraints.isEmpty()
        && fitting.stream().noneMatch(node -> NodeAbility.of(node).takesWork())) {
      fitting.forEach(node -> ids.add(node.id()));
    }
    return nodes.stream()
        .filter(node -> ids.contains(node.id()) && !NodeAbility.of(node).takesWork())
        .toList();
  }

  /// A new node has neither a name nor a state until its first report. That is no problem, unless
  /// it takes long or causes one.
  private boolean isJoining(Node node) {
    return node.status().state() == NodeState.UNKNOWN
        && node.hostname().isEmpty()
        && now.isBefore(node.createdAt().plus(JOIN_TIME))
        && !effects.containsKey(node.id());
  }

  /// Whether the node is disconnected while the swarm has no leader. Only a leader has sessions, so
  /// a missing session then says nothing about the node.
  private boolean waitsForLeader(Node node) {
    return node.status().state() == NodeState.DISCONNECTED
        && reports.reported().stream()
            .anyMatch(it -> it.kind().equals(ProblemKind.NO_LEADER.word()));
  }

  /// Lists the problem, unless the absence of one of `causes` explains it.
  private void add(Problem problem, List<Node> causes) {
    if (causes.isEmpty()) {
      problems.add(problem);
    }
    causes.forEach(node -> effects.computeIfAbsent(node.id(), _ -> new ArrayList<>()).add(problem));
  }

  /// Returns the names of all services that those in `names` depend on, also indirectly.
  static List<String> dependencies(List<String> names, List<ServiceHealth> services) {
    var found = new LinkedHashSet<String>();
    var open = new ArrayDeque<>(names);
    while (!open.isEmpty()) {
      var name = open.remove();
      services.stream()
          .filter(row -> row.name().equals(name))
          .flatMap(row -> ComposeOrder.of(row.service().spec()).dependencies().keySet().stream())
          .filter(found::add)
          .forEach(open::add);
    }
    return List.copyOf(found);
  }

  static String rollbackOf(String project) {
    return "skep rollback -p " + project;
  }

  /// Returns the command that takes back the last update of a service.
  static String rollbackOf(ServiceHealth blamed, List<ServiceHealth> services) {
    return isLastUpdateOfProject(blamed, services)
        ? rollbackOf(blamed.service().stack())
        : Problem.rollbackOf(blamed.name());
  }

  /// Whether the rollback of the service's project would take back the service's last update. It
  /// would not if another service of the project was updated later.
  public static boolean isLastUpdateOfProject(ServiceHealth blamed, List<ServiceHealth> services) {
    var own = blamed.service();
    return !own.stack().isEmpty()
        && services.stream()
            .map(ServiceHealth::service)
            .filter(other -> other.stack().equals(own.stack()))
            .noneMatch(other -> other.specVersion().index() > own.specVersion().index());
  }

  /// The absent nodes that a dependency of a failing service, or of a failing route's service,
  /// waits for.
  private List<Node> nodesBehind(Problem problem) {
    if (absent.isEmpty()
        || !List.of(ProblemKind.ROUTE_FAILING, ProblemKind.SERVICE_FAILING)
            .contains(problem.kind())) {
      return List.of();
    }
    var dependencies = dependencies(problem.services().subList(0, 1), services);
    return services.stream()
        .filter(row -> dependencies.contains(row.name()))
        .flatMap(row -> awaitedNodes(row, nodes, reports.data()).stream())
        .distinct()
        .toList();
  }

  private Problem absentNode(Node node) {
    var caused = effects.getOrDefault(node.id(), List.of());
    var waiters =
        services.stream()
            .filter(health -> awaitedNodes(health, nodes, reports.data()).contains(node))
            .toList();
    var waiting = waiters.stream().map(ServiceHealth::name).toList();
    var unseen = new TreeMap<String, String>();
    for (var row : services) {
      CauseText.behindLink(row, List.of(node))
          .ifPresent(text -> unseen.put(row.name(), "; %s %s".formatted(row.name(), text)));
    }
    var idle = waiting.stream().filter(name -> !unseen.containsKey(name)).toList();
    var state = node.status().state();
    boolean isConnected = state == NodeState.READY;
    var word = NodeHealth.stateWord(node);
    var detail =
        isConnected ? NodeAbility.of(node).reason() : NodeHealth.cause(node.status().message());
    boolean isOverdue = node.isRebooting() && !new RebootTurn(node).isOnTime(now);
    var rest =
        (detail.isEmpty() ? "" : ": " + detail)
            + node.status().reachedBy().map(it -> "; it runs, and " + it + " reaches it").orElse("")
            + (isOverdue ? "; its reboot is overdue" : "")
            + String.join("", unseen.values())
            + (idle.isEmpty()
                ? ""
                : "; %s %s for it"
                    .formatted(String.join(", ", idle), idle.size() == 1 ? "waits" : "wait"))
            + names(caused, ProblemKind.SERVICE_FAILING, "; tasks fail in ")
            + names(caused, ProblemKind.ROUTE_FAILING, "; requests fail at ")
            + names(caused, ProblemKind.BACKUP_FAILING, "; no backups of ")
            + names(caused, ProblemKind.VOLUME_COPY, "; it has the standby copy of ")
            + names(caused, ProblemKind.IMAGE_LOST, "; no other node can supply the image ");
    var kind =
        NodeAbility.of(node) == NodeAbility.ENGINE_SILENT
            ? ProblemKind.ENGINE_SILENT
            : state == NodeState.DOWN ? ProblemKind.NODE_DOWN : ProblemKind.NODE_SILENT;
    return new Problem(
        kind,
        node.id(),
        node.name(),
        kind == ProblemKind.NODE_SILENT ? Tone.WARNING : Tone.BAD,
        word + rest,
        node.name() + " is " + word.toLowerCase(Locale.ROOT) + rest,
        waiting,
        new HostRemedies(node, nodes, services, reports.data(), now)
            .advice(waiters, caused, linkFix(node)),
        caused);
  }

  private String linkFix(Node node) {
    return problems.stream()
        .filter(it -> it.isError() && NodeHealth.isLinkOf(it, node))
        .map(Problem::fix)
        .findFirst()
        .orElse("skep swarm status");
  }

  private static String names(List<Problem> problems, ProblemKind kind, String prefix) {
    var names =
        problems.stream()
            .filter(problem -> problem.kind() == kind)
            .map(Problem::name)
            .distinct()
            .toList();
    return names.isEmpty() ? "" : prefix + String.join(", ", names);
  }

  static boolean hasHomeOn(VolumeInfo volume, Node node) {
    return volume.copies(CopyRole.HOME).stream().anyMatch(home -> home.nodeId().equals(node.id()));
  }

  private void resources(Node node) {
    if (!isAbsent(node.id())) {
      problems.addAll(NodeHealth.resourceProblems(node));
    }
  }

  private void outdatedManager(Node node) {
    if (node.description().outdatedManager().isPresent() && !isAbsent(node.id())) {
      var cause = "was a manager before the swarm was recovered, and only runs tasks now";
      problems.add(
          new Problem(
              ProblemKind.MANAGER_OUTDATED,
              node.id(),
              node.name(),
              Tone.WARNING,
              cause,
              node.name() + " " + cause,
              List.of(),
              Advice.of(HostRemedies.repair(node))));
    }
  }

  private static boolean isUnwell(ServiceHealth health) {
    return switch (health.state()) {
      case FAILING, PENDING, PAUSED -> true;
      case RUNNING, STOPPED, COMPLETE, SCHEDULED, STOPPING, STARTING, UPDATING -> false;
    };
  }

  private void service(ServiceHealth health) {
    var foreign =
        ForeignContainers.problem(health).or(() -> ForeignContainers.missingImage(health));
    if (foreign.isPresent()) {
      problems.add(foreign.get());
      return;
    }
    if (!isUnwell(health)) {
      health
          .service()
          .scheduleStatus()
          .filter(status -> status.isRunning() && status.lastSkipped().isPresent())
          .ifPresentOrElse(
              status -> skippedRuns(health, status),
              () -> OomText.recent(health, now).ifPresent(row -> oomKill(health, row)));
      return;
    }
    if (!awaitedNodes(health, nodes, reports.data()).isEmpty()
        || HalfWrittenNetworks.rejected(health).isPresent()
        || waitsForUnwellService(health)
        || waitsForStart(health)) {
      return;
    }
    var name = health.name();
    var cause = CauseText.of(health);
    boolean isFailing = health.state() == ServiceState.FAILING;
    var verb = health.state() == ServiceState.PAUSED ? "is paused" : isFailing ? "fails" : "waits";
    var count =
        health.service().spec().mode().isJob()
            ? "%d/%d tasks completed".formatted(health.completed(), health.desired())
            : health.count()
                + (health.trouble().filter(TaskHealth::isUnhealthy).isPresent()
                    ? " tasks are healthy"
                    : " tasks run");
    var affected = new ArrayList<>(List.of(name));
    services.stream()
        .filter(other -> awaitedServices(other).contains(name))
        .forEach(other -> affected.add(other.name()));
    var advice = ServiceRemedies.lacksPort(health) ? "; " + StatusTexts.FREE_PORT : "";
    if (ServiceRemedies.isPausedByPort(health)) {
      advice += "; `skep restart %s` resumes the update".formatted(name);
    }

    var problem =
        new Problem(
            health.state() == ServiceState.PAUSED
                ? ProblemKind.UPDATE_PAUSED
                : isFailing ? ProblemKind.SERVICE_FAILING : ProblemKind.SERVICE_PENDING,
            health.service().id(),
            name,
            isBroken(health) ? Tone.BAD : Tone.WARNING,
            cause,
            "%s %s: %s (%s)".formatted(name, verb, cause, count) + advice,
            affected,
            new ServiceRemedies(health, nodes).advice(() -> remediesOfVolumes(name)));
    add(problem, nodesBehind(problem));
  }

  private List<Remedy> remediesOfVolumes(String service) {
    var data = reports.data();
    return data.volumesOf(service).stream()
        .map(it ->
            Advice.ofVolume(ProblemKind.SERVICE_PENDING, it, data.volumes(), services, nodes, now))
        .flatMap(advice -> advice.remedies().stream())
        .toList();
  }

  private void skippedRuns(ServiceHealth health, ScheduleStatus status) {
    var name = health.name();
    var cause =
        "skipped its time %s, because the run of %s has not ended"
            .formatted(
                ScheduleText.time(status.schedule().timeZone(), status.lastSkipped().orElseThrow()),
                ScheduleText.last(status));
    problems.add(
        new Problem(
            ProblemKind.RUNS_SKIPPED,
            health.service().id(),
            name,
            Tone.BAD,
            cause,
            name + " " + cause,
            "if the run hangs, end it: skep stop %1$s && skep scale %1$s=1".formatted(name),
            List.of(name),
            List.of()));
  }

  /// Lists a service that runs, but has lost a task or a process to the kernel's OOM killer.
  private void oomKill(ServiceHealth health, TaskHealth row) {
    var task = row.task();
    var cause =
        OomText.isFatal(task)
            ? "a task was killed: " + OomText.cause(task)
            : OomText.survived(task);
    problems.add(
        new Problem(
            ProblemKind.OOM_KILL,
            health.service().id(),
            health.name(),
            Tone.WARNING,
            cause,
            "%s: %s, in %s on %s".formatted(health.name(), cause, row.name(), row.node()),
            List.of(health.name()),
            Advice.of(ServiceRemedies.moreMemory(task))));
  }

  /// A service whose tasks all run after one failure works, and so may one that waits for another
  /// to start.
  private static boolean isBroken(ServiceHealth health) {
    if (health.isCrashLoop()) {
      return health.tasks().stream().filter(task -> task.isFailed()).limit(2).count() > 1
          || health.tasks().stream().anyMatch(task -> task.task().attempt() > 1);
    }
    return health.state() == ServiceState.FAILING
        || (health.state() == ServiceState.PENDING && awaitedServices(health).isEmpty());
  }

  static List<String> awaitedServices(ServiceHealth health) {
    return health
        .trouble()
        .filter(_ -> health.state() == ServiceState.PENDING)
        .map(row -> row.task().status().cause())
        .filter(cause -> cause.kind() == TaskCause.CauseKind.DEPENDENCY)
        .map(TaskCause::subjects)
        .orElse(List.of());
  }

  /// A service that itself only waits for another does not count: services may wait in a circle.
  private boolean waitsForUnwellService(ServiceHealth health) {
    var awaited = awaitedServices(health);
    return !awaited.isEmpty()
        && services.stream()
            .filter(other -> awaited.contains(other.name()))
            .anyMatch(other -> isUnwell(other) && awaitedServices(other).isEmpty());
  }

  /// Waiting for a service that starts, or runs to its end, is part of every ordered deployment.
  private boolean waitsForStart(ServiceHealth health) {
    var awaited = awaitedServices(health);
    return health
            .trouble()
            .filter(row -> row.task().createdAt().plus(START_WAIT).isAfter(now))
            .isPresent()
        && services.stream()
            .filter(other -> awaited.contains(other.name()))
            .map(ServiceHealth::state)
            .anyMatch(
                List.of(ServiceState.STARTING, ServiceState.UPDATING, ServiceState.RUNNING)
                    ::contains);
  }

  private void managers() {
    var explained = new TreeSet<String>();
    absent.stream()
        .filter(node -> !waitsForLeader(node))
        .forEach(node -> explained.add(node.name()));
    for (var node : nodes) {
      var message = node.managerStatus().map(status -> status.message()).orElse("");
      if (!message.isEmpty() && explained.add(node.name())) {
        problems.add(
            new Problem(
                ProblemKind.ROLE_CHANGE_STUCK,
                node.id(),
                node.name(),
                Tone.WARNING,
                message,
                node.name() + ": " + message,
                "skep swarm status",
                List.of(),
                List.of()));
      }
    }
    reports.managers().stream()
        .filter(manager -> !explained.contains(manager.name()))
        .forEach(this::manager);
    reports.reported().stream()
        .map(ReportedProblems::toProblem)
        .filter(
            problem -> problem.subject() != Subject.MANAGER || !explained.contains(problem.name()))
        .filter(problem -> problem.kind() != ProblemKind.DEPLOYMENT_STALLED || !hasCause(problem))
        .forEach(problems::add);
  }

  /// Whether a service of the stalled deployment's stack has a problem of its own.
  private boolean hasCause(Problem stall) {
    return services.stream()
        .filter(row -> row.service().id().equals(stall.id()))
        .flatMap(own ->
            services.stream().filter(it -> it.service().stack().equals(own.service().stack())))
        .anyMatch(row -> isUnwell(row) && awaitedServices(row).isEmpty());
  }

  /// Judges a manager by its row in the status, because no manager has reported problems.
  private void manager(Manager manager) {
    var left = manager.certificateExpires().map(end -> Duration.between(now, end));
    if (manager.voter() && !manager.reachable()) {
      manager(manager, Tone.BAD, "does not take part");
    } else if (left.filter(Duration::isNegative).isPresent()) {
      manager(manager, Tone.BAD, "has an expired certificate");
    } else if (left.filter(time -> time.compareTo(EXPIRES_SOON) < 0).isPresent()) {
      manager(
          manager, Tone.WARNING, "has a certificate that expires in " + QuorumText.age(left.get()));
    }
  }

  private void manager(Manager manager, Tone tone, String cause) {
    var name = manager.name();
    problems.add(
        new Problem(
            manager.voter() && !manager.reachable()
                ? ProblemKind.MANAGER_UNREACHABLE
                : ProblemKind.MANAGER_CERTIFICATE,
            manager.id(),
            name,
            tone,
            cause,
            name + " " + cause,
            "on " + name + ": skep info",
            List.of(),
            List.of()));
  }

  private boolean isAbsent(String nodeId) {
    return absent.stream().anyMatch(node -> node.id().equals(nodeId));
  }
}
