package skep.shell.service;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.LogsRequest;
import skep.common.ServicesApi;
import skep.common.StacksApi;
import skep.common.UserError;
import skep.common.watch.SwarmViews;
import skep.core.deployments.RolloutJudge;
import skep.health.Advice;
import skep.health.CauseText;
import skep.health.DivergedText;
import skep.health.NetworkHealth;
import skep.health.NodeHealth;
import skep.health.OomText;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.RunningImages;
import skep.health.SafeText;
import skep.health.ScheduleText;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.StandbyText;
import skep.health.TaskHealth;
import skep.health.Tone;
import skep.health.VolumeText;
import skep.health.problems.Diagnosis;
import skep.health.problems.ProblemList;
import skep.health.problems.ProjectCheck;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmView;
import skep.health.problems.ViewPart;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.Constraint;
import skep.model.DeployHold;
import skep.model.GenericResource;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.RolloutState.Held;
import skep.model.RunState;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.project.volume.VolumeClient;
import skep.protocol.LogLine;
import skep.protocol.RevisionInfo;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandResult;
import skep.shell.format.HumanTime;
import skep.text.Value;

/// `skep service why`: why a service is not what it should be, from what the swarm knows: where its
/// tasks cannot go, what they logged when they failed, which nodes are missing.
public final class ServiceWhy {
  static final String NO_NODE_FOR_GLOBAL =
      "the service is global, and no node meets its constraints";

  private static final int LOG_LINES = 5;
  private static final Duration LOG_LIMIT = Duration.ofSeconds(4);

  private final CommandContext context;
  private final SwarmView swarm;
  private final ServiceHealth health;
  private final List<Node> nodes;
  private final Instant now;

  private ServiceWhy(CommandContext context, SwarmView swarm, ServiceHealth health) {
    this.context = context;
    this.swarm = swarm;
    this.health = health;
    this.nodes = List.copyOf(swarm.objects().nodes().values());
    this.now = swarm.asOf();
  }

  public static Command command() {
    return Command.of("service why", "Explain why tasks of a service are not running")
        .takes(Positionals.one("SERVICE|STACK"))
        .flags(CommandResult.OF_WHY)
        .examples("skep service why web")
        .reads()
        .runs(ServiceWhy::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var shown = new TreeSet<String>();
    var result = context.result().put("Service", Value.of(arguments.positional(0)));
    var reasons = new ArrayList<Value>();
    var services = StackServices.find(context, arguments.positional(0));
    var swarm = new SwarmViews(context.api()).around(services.getFirst());
    for (var service : services) {
      var health =
          swarm
              .health()
              .service(service.id())
              .orElseThrow(() ->
                  new UserError(
                      Exit.NOT_FOUND,
                      "service %s has just been removed".formatted(service.name()),
                      ""));
      var why = new ServiceWhy(context, swarm, health);
      var findings = why.findings();
      why.explain(findings, shown);
      reasons.addAll(why.reasons(findings));
    }
    notChecked(swarm).forEach(text -> context.line(SafeText.line("not checked: " + text)));
    if (result.isWanted() && !swarm.status().orElseThrow().writable()) {
      throw new UserError(
          Exit.NO_LEADER,
          "the swarm has no working leader, so the service's health is not known",
          "see `skep swarm status`");
    }
    result.put("Healthy", Value.of(reasons.stream().allMatch(it -> it.get("Warning").isTrue())));
    result.put("Reasons", new Value.Items(reasons));
    return Exit.OK;
  }

  /// Describes the parts of the swarm that could not be read. Without a leader they all have the
  /// same reason, and share one line.
  private static List<String> notChecked(SwarmView swarm) {
    var parts = swarm.unread().keySet().stream().map(ViewPart::word).toList();
    var stale = ProjectCheck.staleness(swarm);
    return stale.isPresent() && !parts.isEmpty()
        ? List.of("%s (%s)".formatted(String.join(", ", parts), stale.get()))
        : swarm.unreadWarnings().stream().map(Problem::text).toList();
  }

  /// What is wrong with one service.
  ///
  /// @param problems those that no incident explains
  private record ServiceFindings(List<Diagnosis> incidents, List<Problem> problems) {}

  /// Judges the service together with the rest of its project, as `skep status` does.
  private ServiceFindings findings() {
    var all = swarm.problemList(now);
    var project = swarm.health().services();
    var names = project.stream().map(ServiceHealth::name).toList();
    boolean hasProblems = all.stream().anyMatch(it -> !Collections.disjoint(it.services(), names));
    var revisions = hasProblems ? revisions() : List.<RevisionInfo>of();
    var incidents =
        Diagnosis.of(project, List.of(health.name()), all, nodes, swarm.data(), revisions, now);
    return new ServiceFindings(
        incidents.stream().filter(incident -> incident.affects(health.name())).toList(),
        all.stream()
            .filter(problem -> problem.services().contains(health.name()))
            .filter(problem -> incidents.stream().noneMatch(one -> one.explains(problem)))
            .toList());
  }

  /// Returns the project's releases. A failed read is ignored, because the releases only add detail
  /// to a problem that is reported anyway.
  private List<RevisionInfo> revisions() {
    var stack = health.service().stack();
    try {
      return stack.isEmpty() ? List.of() : context.get(StacksApi.revisions(stack));
    } catch (ApiException _) {
      return List.of();
    }
  }

  private List<Value> reasons(ServiceFindings findings) {
    var all = new ArrayList<Value>();
    findings.incidents().forEach(it -> all.add(reason(it.cause(), it.command(), false)));
    findings.problems().forEach(it -> all.add(reason(it.text(), it.fix(), it.tone() != Tone.BAD)));
    if (!health.state().isSettled()
        || health.state() == ServiceState.STOPPED
        || !health.stoppedByHand().isEmpty()) {
      var state =
          "%s is %s (%s)"
              .formatted(health.name(), health.word().toLowerCase(Locale.ROOT), health.count());
      all.add(
          reason(health.reason().isEmpty() ? state : state + ": " + health.reason(), "", false));
    }
    swarm.unreadWarnings().forEach(it -> all.add(reason(it.text(), it.fix(), false)));
    return all;
  }

  private Value reason(String text, String fix, boolean isWarning) {
    return Value.noFields()
        .with("Service", health.name())
        .with("Text", text)
        .with("Fix", fix)
        .with("Warning", isWarning);
  }

  private void explain(ServiceFindings findings, Set<String> shown) {
    findings.incidents().stream().filter(it -> shown.add(it.cause())).forEach(this::incident);
    var service = health.service();
    boolean isJob = service.spec().mode().isJob();
    service
        .scheduleStatus()
        .ifPresent(runs -> line(health.name() + ": " + ScheduleText.summary(runs)));
    if (health.state() == ServiceState.SCHEDULED) {
      return;
    }
    var run =
        ProjectCheck.staleness(swarm).isPresent()
            ? "were last known to run"
            : CauseText.behindLink(health, nodes).isPresent() ? "are known to run" : "run";
    line(
        isJob
            ? "%s: %d of %d tasks have completed"
                .formatted(health.name(), health.completed(), health.desired())
            : "%s: %d of %d tasks %s"
                .formatted(health.name(), health.running(), health.desired(), run));
    // The incident has said all that the tasks, nodes and volumes could add.
    if (findings.incidents().stream().anyMatch(this::isWholeReason)) {
      finish(findings.problems());
      return;
    }
    boolean isExplained = !findings.incidents().isEmpty();
    if (service.rollout() instanceof Held(var hold, _) && health.isUpdateStopped()) {
      hold(hold, isExplained);
    }
    if (service.rollout().isPaused()) {
      line(health.updateMessage());
    }
    var slots =
        health.slots().stream()
            .filter(slot -> !slot.getFirst().task().desiredState().isTerminal())
            .toList();
    slots.forEach(this::slot);
    health.tasks().forEach(this::oomKills);
    var ended = health.slots().stream().map(List::getFirst).filter(this::keepsSlotEmpty).toList();
    ended.forEach(this::ended);
    // A one-shot, such as a migration, belongs to its release: only a deployment runs it again.
    if (!ComposeOrder.of(service.spec()).isOneShot()
        && ended.stream().anyMatch(row -> whyNotRestarted(row.task()).isPresent())) {
      boolean isKept =
          ended.stream().allMatch(it -> RunState.of(it.task().status()).exit().isPresent());
      var command =
          service.schedule().isPresent() ? "job run" : isKept ? "start" : "service update --force";
      line("start it again with: skep %s %s".formatted(command, health.name()));
    }
    long missing = health.desired() - slots.size() - ended.size();
    if (missing > 0 && !isJob) {
      line(missing + " tasks are not made yet; the leader makes them");
    }
    boolean fitsNoNode =
        health.desired() == 0 && ended.isEmpty() && !service.spec().mode().isReplicated();
    if (fitsNoNode) {
      line(NO_NODE_FOR_GLOBAL);
      constraints();
    }
    if ((fitsNoNode || health.running() < health.desired()) && !isExplained) {
      nodes.forEach(this::absence);
    }
    RunningImages.of(health).lines().forEach(this::line);
    explainData();
    new Names().explain(findings.problems().isEmpty() && !isExplained);
    finish(findings.problems());
  }

  /// Whether the service waits for the incident's node, or for the user to choose a volume's copy.
  private boolean isWholeReason(Diagnosis incident) {
    return incident.node().filter(node -> node.services().contains(health.name())).isPresent()
        || incident.consequences().stream()
            .anyMatch(it ->
                it.kind() == ProblemKind.VOLUME_WENT_BACK && it.services().contains(health.name()));
  }

  private void incident(Diagnosis incident) {
    line("problem: " + incident.cause());
    advise(incident.remedy(), incident.command());
    incident.consequences().stream()
        .filter(problem -> !problem.text().contains(incident.cause()))
        .forEach(problem -> line("    - " + problem.text()));
  }

  private void advise(String summary, String command) {
    if (!summary.isEmpty()) {
      line("    " + summary);
    }
    // The user has just run `why`, so that command would be no advice.
    if (!command.endsWith(" why " + health.name())) {
      line("    " + (Advice.isTypable(command) ? "$ " : "") + command);
    }
  }

  private void finish(List<Problem> problems) {
    for (var problem : problems) {
      line("problem: " + problem.text());
      advise(problem.advice().summary(), problem.advice().command());
    }
    context.console().out().flush();
  }

  private void oomKills(TaskHealth row) {
    var kills = OomText.survived(row.task());
    if (!kills.isEmpty()) {
      var age = Duration.between(row.task().oomKills().orElseThrow().last(), now);
      line(
          "%s  %s; the last %s ago on %s"
              .formatted(
                  row.name(), kills, HumanTime.of(age).toLowerCase(Locale.ROOT), row.node()));
    }
  }

  /// @param isExplained whether an incident has named the next command
  private void hold(DeployHold hold, boolean isExplained) {
    line(
        health.updateMessage()
            + (health.running() > 0 ? "; the previous version keeps running" : ""));
    if (isExplained) {
      return;
    }
    hold.awaited().ifPresent(awaited -> line("    see: skep service why " + awaited.service()));
    if (hold.hasFailed()) {
      line("    " + RolloutJudge.WAY_OUT_OF_HOLD);
    }
  }

  /// Where the service's data is and, for a volume that needs a decision, its copies.
  private void explainData() {
    var client = new VolumeClient(context);
    var warnings = new ArrayList<>(client.warnings(health.service().id()));
    for (var volume : client.ofService(health.service().id())) {
      var warning = VolumeText.warning(volume);
      if (warning.isEmpty()) {
        line("volume %s is %s".formatted(volume.name(), VolumeText.location(volume)));
        volume
            .standby()
            .ifPresent(_ -> line("    standby copy: " + StandbyText.brief(volume, now)));
        StandbyText.runningMove(volume)
            .ifPresent(move -> line("    " + StandbyText.move(move, now)));
      } else {
        warnings.remove(warning.get());
        line(
            volume.problem().isEmpty()
                ? VolumeText.leftovers(volume).or(() -> DivergedText.trouble(volume)).orElseThrow()
                : volume.problem());
        var measured = client.withSizes(List.of(volume)).getFirst();
        VolumeText.details(measured, client.advice(measured), now).forEach(this::line);
      }
    }
    warnings.forEach(warning -> line("warning: " + warning));
  }

  /// Whether the slot's last task was told to stop or has ended, and the service lacks it. A global
  /// service wants no task on a node that it was taken from.
  private boolean keepsSlotEmpty(TaskHealth last) {
    var task = last.task();
    var mode = health.service().spec().mode();
    boolean isComplete = task.state() == TaskState.COMPLETE;
    return task.desiredState() == TaskState.SHUTDOWN
        && !(mode.isJob() && isComplete)
        && (mode.isReplicated() || isComplete || last.isFailed());
  }

  private void ended(TaskHealth last) {
    var task = last.task();
    var when = "%s ago%s".formatted(since(task), last.node().isEmpty() ? "" : " on " + last.node());
    var what =
        switch (task.state()) {
          case COMPLETE -> "completed " + when;
          case FAILED -> "failed " + when;
          case REJECTED -> "was rejected " + when;
          case SHUTDOWN, REMOVE -> "was stopped " + when;
          case ORPHANED -> "was lost with its node " + last.node();
          case NEW, PENDING -> "was stopped before it had a node";
          case ASSIGNED, ACCEPTED, PREPARING, READY, STARTING, RUNNING ->
              (last.isLost() ? "was lost with its node " : "is stopping on ") + last.node();
        };
    line(last.name() + "  " + what + (last.isFailed() ? ": " + task.reason() : ""));
    if (last.isFailed()) {
      lastWords(task.id());
    }
    line(
        whyNotRestarted(task)
            .map(why -> "    not restarted: " + why)
            .orElse("    the leader is about to replace it"));
  }

  /// The leader replaces a task in the step in which it gives it up, if the restart policy allows.
  private Optional<String> whyNotRestarted(Task task) {
    if (task.state() != TaskState.COMPLETE
        && ComposeOrder.of(health.service().spec()).role() == ComposeOrder.OrderRole.ONCE) {
      return Optional.of("it runs once for each `skep up`, because other services await it");
    }
    var policy = task.spec().restartPolicy();
    boolean isExcluded =
        switch (policy.condition()) {
          case NONE -> true;
          case ON_FAILURE -> task.state() == TaskState.COMPLETE;
          case ANY -> false;
        };
    if (isExcluded) {
      return Optional.of("its restart condition is " + policy.condition().wire());
    }
    return policy.maxAttempts() > 0
        ? Optional.of("it has used its %d restart attempts".formatted(policy.maxAttempts()))
        : Optional.empty();
  }

  private void slot(List<TaskHealth> slot) {
    var current = slot.getFirst();
    var task = current.task();
    var failed = slot.stream().filter(TaskHealth::isFailed).toList();
    if (current.isRunning() && failed.isEmpty()) {
      return;
    }
    if (task.isStopped() && !current.isLost()) {
      var start = "was stopped by hand; `skep start %s` starts it".formatted(task.serviceName());
      var waits =
          current.error().isEmpty() ? "waits for its node or its dependencies" : current.error();
      var stopped = current.error().isEmpty() ? start : "is stopped: " + current.error();
      line(current.name() + "  " + (task.isToStart() ? "is to start again: " + waits : stopped));
      return;
    }
    if (current.isUnhealthy()) {
      line(current.name() + "  " + current.error());
      line(
          ComposeLabels.keepsUnhealthy(health.service().labels())
              ? "    it is left running; the label %s=replace changes that"
                  .formatted(ComposeLabels.UNHEALTHY)
              : "    it is replaced unless a dependency is away, an exec or cp is open in it, or it recovers soon after");
      return;
    }
    if (current.isStranded()) {
      line(current.name() + "  lost: " + current.error());
      return;
    }
    var why = task.reason();
    line(
        "%s  %s for %s%s"
            .formatted(
                current.name(),
                current.isLost() ? "lost" : task.state().wire(),
                since(task),
                why.isEmpty() ? "" : ": " + why));
    task.startAfter()
        .filter(_ -> task.desiredState() == TaskState.READY)
        .map(start -> Duration.between(now, start))
        .filter(Duration::isPositive)
        .ifPresent(left ->
            line(
                "    held back for %s more: %s"
                    .formatted(
                        HumanTime.of(left).toLowerCase(Locale.ROOT),
                        failed.stream().allMatch(TaskHealth::isInterrupted) && task.attempt() == 0
                            ? "the restart delay after the last task ended"
                            : "the delay doubles with each failure in a row")));
    slot.stream()
        .skip(1)
        .filter(old ->
            task.desiredState() == TaskState.READY
                && !current.isWaiting()
                && !old.isLost()
                && old.task().state() == TaskState.RUNNING)
        .findFirst()
        .ifPresent(
            old -> line("    it starts when the task before it has stopped on " + old.node()));
    if (task.state() == TaskState.PENDING) {
      constraints();
    }
    if (!failed.isEmpty()) {
      var last = failed.getFirst();
      boolean isInterrupted = last.task().status().cause().kind() == CauseKind.INTERRUPTED;
      long count =
          failed.stream()
              .filter(row ->
                  (row.task().status().cause().kind() == CauseKind.INTERRUPTED) == isInterrupted)
              .count();
      line(
          "    %d of its tasks %s; the last %s ago on %s: %s"
              .formatted(
                  count,
                  isInterrupted ? "got interrupted" : "failed",
                  since(last.task()),
                  last.node(),
                  last.task().reason()));
      lastWords(last.task().id());
    }
  }

  private String since(Task task) {
    return HumanTime.of(Duration.between(task.status().timestamp(), now)).toLowerCase(Locale.ROOT);
  }

  /// Which nodes could be meant by what the service asks of them.
  private void constraints() {
    var template = health.service().spec().taskTemplate();
    var awaited = ProblemList.awaitedNodes(health, nodes, SwarmData.NONE);
    if (!awaited.isEmpty()) {
      line("    waits for " + awaited.stream().map(Node::name).collect(Collectors.joining(" or ")));
      return;
    }
    for (var text : template.placement().constraints()) {
      var values =
          Constraint.parse(text).stream()
              .flatMap(constraint ->
                  nodes.stream()
                      .map(
                          node -> node.name() + "=" + constraint.valueOn(node).orElse("(nothing)")))
              .collect(Collectors.joining(", "));
      line(
          "    asks for %s%s"
              .formatted(text, values.isEmpty() ? "" : "; the nodes have " + values));
    }
    var reserved = template.resources().reservations();
    if (reserved.memoryBytes() > 0 || reserved.nanoCpus() > 0) {
      line(
          "    reserves %s CPUs and %d MiB of memory for each task"
              .formatted(reserved.nanoCpus() / 1e9, reserved.memoryBytes() >> 20));
    }
    if (!reserved.generic().isEmpty()) {
      line(
          "    reserves %s for each task; the nodes have %s"
              .formatted(
                  words(reserved.generic()),
                  nodes.stream()
                      .map(node ->
                          node.name() + ": " + words(node.description().resources().generic()))
                      .collect(Collectors.joining("; "))));
    }
  }

  private static String words(List<GenericResource> resources) {
    return resources.isEmpty()
        ? "nothing"
        : resources.stream().map(GenericResource::toString).collect(Collectors.joining(", "));
  }

  /// The end of a failed task's log, when its node still has it.
  private void lastWords(String taskId) {
    lastLines(context, taskId, LOG_LINES).forEach(text -> line("    | " + text));
  }

  /// The end of a task's log; nothing when it is gone.
  static List<String> lastLines(CommandContext context, String taskId, int count) {
    var lines = new ArrayList<String>();
    try (var feed = context.api().stream(LogsRequest.ofTask(taskId).tail(count))) {
      var line = feed.next(LOG_LIMIT);
      while (line.isPresent()) {
        var read = ModelJson.read(LogLine.class, line.get());
        if (read.isWritten() && !read.isBase64()) {
          lines.add(SafeText.quoted(read.text()));
        }
        line = feed.next(LOG_LIMIT);
      }
    } catch (ApiException | UnreachableException _) {
      // its node has no log of it any more
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return lines;
  }

  private void line(String text) {
    context.line(SafeText.line(text));
  }

  /// Why others may not find the service by name.
  private final class Names {
    private final String id = health.service().id();

    /// @param isWell false: names that work are left out, since they would distract from the cause
    void explain(boolean isWell) {
      var ids = health.service().spec().taskTemplate().networkIds();
      if (ids.isEmpty()) {
        if (isWell && health.running() == health.desired()) {
          line("it is in no network, so other services do not find it by name");
        }
        return;
      }
      var services = context.get(ServicesApi.list());
      var all =
          services.stream().map(each -> ServiceHealth.of(each, List.of(), nodes, now)).toList();
      var networks = swarm.objects().networks().values();
      for (var network : networks) {
        if (isWell && ids.contains(network.id())) {
          explain(NetworkHealth.of(network, all));
        }
      }
      problems(
          networks.stream().filter(each -> ids.contains(each.id())).map(Network::name).toList());
    }

    private void explain(NetworkHealth network) {
      var others =
          network.services().stream()
              .map(each -> each.service().name())
              .filter(name -> !name.equals(health.name()))
              .toList();
      for (var own : network.services()) {
        if (own.service().service().id().equals(id)) {
          line(
              "in network %s it is found as %s%s, by %s"
                  .formatted(
                      network.network().name(),
                      String.join(", ", own.names()),
                      own.address().isEmpty() ? "" : " at " + own.address(),
                      others.isEmpty()
                          ? "nobody: no other service is in it"
                          : String.join(", ", others)));
        }
      }
    }

    /// Only the leader knows them.
    private void problems(List<String> networks) {
      for (var problem : swarm.problems()) {
        // Skip blocked paths, which are printed with the service's other problems.
        if (!problem.isBlockedPath()
            && (problem.network().isEmpty() || networks.contains(problem.network()))) {
          line(
              "%s%s: %s"
                  .formatted(
                      problem.network().isEmpty() ? "" : "network " + problem.network() + " on ",
                      problem.node(),
                      problem.explained()));
        }
      }
    }
  }

  private void absence(Node node) {
    boolean needsNetworks = !health.service().spec().taskTemplate().networkIds().isEmpty();
    if (needsNetworks && NodeHealth.lacksNetworks(node)) {
      line(
          "node %s takes no tasks with networks: %s"
              .formatted(node.name(), NodeHealth.GET_NETWORKS.formatted(node.name())));
    }
    var message = NodeHealth.cause(node.status().message());
    if (node.status().state() != NodeState.READY) {
      line(
          "node %s is %s%s"
              .formatted(
                  node.name(),
                  node.status().state().wire(),
                  message.isEmpty() ? "" : ": " + message));
    } else if (node.spec().availability() != Availability.ACTIVE) {
      line(
          "node %s takes no tasks: its availability is %s"
              .formatted(node.name(), node.spec().availability().wire()));
    }
  }
}
