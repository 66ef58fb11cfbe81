package skep.cluster.api.swarm;

import static java.util.stream.Collectors.joining;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.client.ReportedProblem;
import skep.client.SwarmStatus.Manager;
import skep.cluster.api.images.LoginChecks;
import skep.core.orchestrator.Capacity;
import skep.core.overlay.table.TunnelSwitch;
import skep.core.requests.ExpiringKeys;
import skep.health.ProblemKind;
import skep.health.QuorumState;
import skep.health.QuorumText;
import skep.model.Network;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.TunnelUse;
import skep.model.User;
import skep.model.Webhook;
import skep.protocol.ManagerReport;

/// The part of the list of problems that only managers can see. Pure.
final class StatusProblems {
  /// More than the difference of synchronised clocks.
  private static final Duration SKEW_LIMIT = Duration.ofSeconds(5);

  /// Certificates are renewed before 80 % of their lifetime.
  private static final double OVERDUE = 0.85;

  private final StatusTable table;
  private final List<Manager> managers;
  private final List<ReportedProblem> problems = new ArrayList<>();

  private StatusProblems(StatusTable table, List<Manager> managers) {
    this.table = table;
    this.managers = managers;
  }

  static List<ReportedProblem> of(
      StatusTable table, List<Manager> managers, QuorumState quorum, Capacity capacity) {
    var list = new StatusProblems(table, managers);
    managers.forEach(manager -> list.manager(manager, quorum));
    list.problems.addAll(table.links().problems(table.isLed()));
    list.problems.addAll(EpochProblems.of(table.state(), table.rivals()));
    list.backgroundJobs();
    list.clocks();
    list.tunnels();
    list.problems.addAll(Stalls.problems(table.state(), table.moment().now()));
    list.problems.addAll(LoginChecks.problems(table.state()));
    for (var user : table.state().all(User.KIND).values()) {
      list.problems.addAll(ExpiringKeys.problems(user, table.moment().now()));
    }
    table.state().object(Webhook.KIND, Webhook.ID).ifPresent(list::webhook);
    if (capacity.isNearlyFull()) {
      var text =
          "the swarm uses %d %% of its capacity: %s"
              .formatted(capacity.percent(), capacity.advice());
      list.swarm(ProblemKind.CAPACITY_LOW, "capacity", false, text, capacity.advice());
    }
    return list.problems;
  }

  /// At most one for each manager: an earlier cause explains the later ones.
  private void manager(Manager manager, QuorumState quorum) {
    var name = manager.name();
    var info = "on " + name + ": skep info";
    var report =
        Optional.ofNullable(table.reports().get(manager.id()))
            .map(known -> known.report())
            .or(() -> Optional.ofNullable(table.remembered().get(manager.id())));
    var left = manager.certificateExpires().map(end -> Duration.between(table.moment().now(), end));
    var absence = absence(manager);
    if (left.filter(Duration::isNegative).isPresent()) {
      add(ProblemKind.MANAGER_CERTIFICATE, manager, true, "has an expired certificate", info);
    } else if (isBehind(manager)) {
      var cause = "is behind: it answers, but takes no entries of the leader's log";
      add(ProblemKind.MANAGER_BEHIND, manager, manager.voter(), cause, anotherLeader());
    } else if (absence.isPresent()) {
      add(ProblemKind.MANAGER_UNREACHABLE, manager, manager.voter(), absence.get(), info);
    } else if (manager.leader() && quorum == QuorumState.STALLED) {
      var cause = "leads and acknowledges no write";
      add(
          ProblemKind.LEADER_STALLED,
          manager,
          true,
          cause,
          QuorumText.stalled(name),
          restart(name));
    } else if (manager.problem().isPresent()) {
      var text = manager.problem().get();
      add(
          ProblemKind.MANAGER_UNUSABLE,
          manager,
          true,
          "cannot run commands",
          text,
          QuorumText.unusableManagerFix(name));
    } else if (left.isPresent()
        && report.filter(known -> isOverdue(known, left.get())).isPresent()) {
      var cause =
          "has a certificate that expires in %s and should have been renewed by now"
              .formatted(QuorumText.age(left.get()));
      add(ProblemKind.MANAGER_CERTIFICATE, manager, false, cause, info);
    }
  }

  private boolean isBehind(Manager manager) {
    return table.asLeaderSees(manager.id()).filter(ManagerReport.Member::isBehind).isPresent();
  }

  /// A new leader examines each log again, over other connections.
  private String anotherLeader() {
    return managers.stream()
        .filter(other -> other.voter() && other.reachable() && !other.leader() && !isBehind(other))
        .map(other -> "skep swarm transfer-leader " + other.name())
        .findFirst()
        .orElseGet(() -> restart(table.nameOf(table.sight().leader().orElseThrow())));
  }

  private static String restart(String name) {
    return "on " + name + ": systemctl restart skep";
  }

  private static boolean isOverdue(ManagerReport report, Duration left) {
    var validity = Duration.between(report.certificateIssued(), report.certificateExpires());
    return left.toMillis() < validity.toMillis() * (1 - OVERDUE);
  }

  private Optional<String> absence(Manager manager) {
    if (manager.role().equals("stopped")) {
      var node = table.state().manager(manager.id());
      return Optional.of(
          node.flatMap(its -> its.description().fullDisk()).isPresent()
              ? "takes no part: its disk is full; it rejoins by itself once there is room"
              : "takes no part: its log failed or is damaged, see `skep info` there");
    }
    var observer = table.isLed() ? table.sight().leader().orElseThrow() : table.sight().self();
    if (manager.reachable() || table.links().separates(observer, manager.id())) {
      return Optional.empty();
    }
    if (table.reports().containsKey(manager.id())) {
      return Optional.of("answers, but not in the manager group: is its raft port blocked?");
    }
    var seen =
        manager
            .lastContact()
            .map(at ->
                "last seen " + QuorumText.age(Duration.between(at, table.moment().now())) + " ago")
            .orElse("not seen since " + self() + " started");
    return Optional.of("unreachable (" + seen + ")");
  }

  private void backgroundJobs() {
    var failures = new ArrayList<String>();
    table
        .reports()
        .forEach((id, reply) -> {
          // A full disk is the likely cause, and a problem already.
          if (table.state().manager(id).flatMap(node -> node.description().fullDisk()).isEmpty()) {
            reply
                .report()
                .failingJobs()
                .forEach(job -> failures.add(table.nameOf(id) + ": " + job));
          }
        });
    if (!failures.isEmpty()) {
      var fix = "the daemon's log there says more; skep keeps trying";
      swarm(ProblemKind.BACKGROUND_JOB, "background-jobs", true, String.join("; ", failures), fix);
    }
  }

  /// One problem for all, because the wrong clock may be the leader's.
  private void clocks() {
    var base = table.sight().leader().isPresent() ? "the leader's" : self() + "'s";
    var text =
        managers.stream()
            .flatMap(manager ->
                manager
                    .clockSkewMs()
                    .map(Duration::ofMillis)
                    .filter(skew -> skew.abs().compareTo(SKEW_LIMIT) > 0)
                    .map(skew ->
                        "the clock of %s is %s %s %s"
                            .formatted(
                                manager.name(),
                                QuorumText.age(skew.abs()),
                                skew.isNegative() ? "behind" : "ahead of",
                                base))
                    .stream())
            .collect(joining("; "));
    if (!text.isEmpty()) {
      swarm(
          ProblemKind.CLOCK_SKEW,
          "clocks",
          true,
          text,
          "on each manager: timedatectl set-ntp true");
    }
  }

  private void tunnels() {
    var state = table.state();
    TunnelSwitch.obstacle(state)
        .ifPresent(it ->
            swarm(
                ProblemKind.ENCRYPTION_PENDING,
                "encryption",
                false,
                "traffic between the nodes is not encrypted yet: " + it.text(),
                it.fix()));
    for (var node : state.nodes().values()) {
      boolean isNeeded =
          state.usesTunnel(TunnelUse.PORTS)
              || (node.description().canEncrypt()
                  && state.all(Network.KIND).values().stream()
                      .anyMatch(it -> it.isEncrypted() && it.members().containsKey(node.id())));
      if (isNeeded && node.status().state() == NodeState.READY) {
        TunnelSwitch.lackOf(node).ifPresent(lack -> tunnel(node, lack));
      }
    }
  }

  private void tunnel(Node node, TunnelSwitch.Obstacle lack) {
    var cause = "is cut off from the tasks of other nodes, because it " + lack.text();
    var name = node.name();
    problems.add(
        ReportedProblem.of(
            ProblemKind.TUNNEL_MISSING.word(),
            node.id(),
            name,
            true,
            cause,
            name + " " + cause,
            lack.fix()));
  }

  private void webhook(Webhook webhook) {
    if (!webhook.problem().isEmpty()) {
      var text =
          "the webhook %s does not get its notices (%d wait): %s"
              .formatted(Webhook.shown(webhook.url()), webhook.waiting().size(), webhook.problem());
      swarm(
          ProblemKind.WEBHOOK_FAILING,
          "webhook",
          true,
          text,
          "repair the receiver, or set another: skep swarm update --webhook URL");
    }
  }

  private String self() {
    return table.nameOf(table.sight().self());
  }

  private void add(ProblemKind kind, Manager manager, boolean isError, String cause, String fix) {
    add(kind, manager, isError, cause, manager.name() + " " + cause, fix);
  }

  private void add(
      ProblemKind kind, Manager manager, boolean isError, String cause, String text, String fix) {
    problems.add(
        ReportedProblem.of(kind.word(), manager.id(), manager.name(), isError, cause, text, fix));
  }

  private void swarm(ProblemKind kind, String name, boolean isError, String text, String fix) {
    problems.add(ReportedProblem.of(kind.word(), name, name, isError, text, text, fix));
  }
}
