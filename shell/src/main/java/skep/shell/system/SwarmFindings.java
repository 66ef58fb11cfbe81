package skep.shell.system;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.client.DaemonInfo;
import skep.client.DaemonInfo.SwarmInfo;
import skep.client.IngressPort;
import skep.client.IngressPort.FirewallCover;
import skep.client.SwarmStatus;
import skep.health.NodeHealth;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.Quorum;
import skep.health.QuorumText;
import skep.health.problems.ProblemList;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.model.NodeDescription;
import skep.model.TunnelUse;
import skep.protocol.EngineSocketTask;
import skep.protocol.UserRequests.LoginCheck;
import skep.shell.system.Finding.Grade;

/// Makes `doctor`'s rows from what a daemon reports about its swarm. The class is pure.
public final class SwarmFindings {
  private static final Duration MOST_SKEW = Duration.ofSeconds(5);
  private static final Duration WORTH_KNOWING = Duration.ofSeconds(1);

  private SwarmFindings() {}

  /// Returns whether the daemon is in a swarm, and the obstacle if it is not.
  public static Finding membership(DaemonInfo info) {
    var state = info.swarm().map(SwarmInfo::localNodeState).orElse("inactive");
    var error = info.swarm().map(SwarmInfo::error).orElse("");
    var why = error.isEmpty() ? "" : ": " + error;
    return switch (state) {
      case "active" ->
          error.isEmpty()
              ? Finding.ok(DoctorCheck.MEMBERSHIP, info.name() + " is a part of it")
              : Finding.fail(DoctorCheck.MEMBERSHIP, info.name() + why, "skep info");
      case "inactive" ->
          Finding.note(
              DoctorCheck.MEMBERSHIP,
              info.name() + " is in none" + why,
              "skep swarm init, or skep swarm join");
      case "locked" ->
          Finding.fail(
              DoctorCheck.MEMBERSHIP, info.name() + " is locked" + why, "skep swarm unlock");
      case String other ->
          Finding.fail(DoctorCheck.MEMBERSHIP, info.name() + " is " + other + why, "skep info");
    };
  }

  public static List<Finding> quorum(SwarmStatus status) {
    var findings = new ArrayList<Finding>();
    var quorum = new Quorum(status.voters(), status.reachable());
    var found = status.state() + "  " + QuorumText.count(quorum, status.tolerance());
    findings.add(
        switch (status.state()) {
          case "HEALTHY" -> Finding.ok(DoctorCheck.QUORUM, found);
          case "DEGRADED" -> Finding.note(DoctorCheck.QUORUM, found, "skep swarm status");
          case "NO QUORUM" ->
              Finding.fail(
                  DoctorCheck.QUORUM, found, QuorumText.waysOut(quorum, status.distantLeader()));
          case String _ -> Finding.fail(DoctorCheck.QUORUM, status.state(), "skep swarm status");
        });
    // The warnings repeat the text of each problem.
    var notes = new ArrayList<>(status.warnings());
    status.problems().forEach(problem -> notes.remove(problem.text()));
    notes.forEach(text -> findings.add(Finding.note(DoctorCheck.MANAGERS, text, "")));
    return findings;
  }

  /// @param here this machine's clock during the request for `status`
  /// @param nodes empty if they could not be listed
  /// @param probed how far the clocks of nodes are ahead of the leader's, by their ids
  /// @param gap the grade for clocks that were not measured
  public static List<Finding> clocks(
      SwarmStatus status, Instant here, List<Node> nodes, Map<String, Duration> probed, Grade gap) {
    var findings = new ArrayList<Finding>();
    var unmeasured = new ArrayList<String>();
    for (var manager : status.managers()) {
      manager
          .clockSkewMs()
          .map(Duration::ofMillis)
          .ifPresentOrElse(
              skew -> clock(DoctorCheck.CLOCKS, manager.name(), skew).ifPresent(findings::add),
              () -> unmeasured.add(manager.name()));
    }
    // The list of problems has the managers whose clocks are far off.
    boolean hasListedSkew = findings.removeIf(it -> it.grade() == Finding.Grade.FAIL);
    for (var node : nodes.stream().filter(node -> !isAmongManagers(node, status)).toList()) {
      Optional.ofNullable(probed.get(node.id()))
          .ifPresentOrElse(
              skew -> clock(DoctorCheck.WORKER_CLOCKS, node.name(), skew).ifPresent(findings::add),
              () -> unmeasured.add(node.name()));
    }
    if (nodes.isEmpty()) {
      unmeasured.add("the workers");
    }
    clock(DoctorCheck.OWN_CLOCK, "this machine", Duration.between(status.now(), here))
        .ifPresent(findings::add);
    boolean isInSync = findings.isEmpty() && !hasListedSkew;
    var agree = "within a second of each other";
    if (!unmeasured.isEmpty()) {
      var others = isInSync ? "; the others are " + agree : "";
      var text = "not measured on " + String.join(", ", unmeasured) + others;
      findings.add(new Finding(DoctorCheck.CLOCKS, gap, text, ""));
    }
    return isInSync && unmeasured.isEmpty()
        ? List.of(Finding.ok(DoctorCheck.CLOCKS, agree))
        : findings;
  }

  private static boolean isAmongManagers(Node node, SwarmStatus status) {
    return node.isManagerOrToBe()
        && status.managers().stream().anyMatch(manager -> manager.name().equals(node.name()));
  }

  private static Optional<Finding> clock(DoctorCheck check, String name, Duration skew) {
    if (skew.abs().compareTo(WORTH_KNOWING) <= 0) {
      return Optional.empty();
    }
    var found =
        "%s is %s %s"
            .formatted(name, QuorumText.age(skew.abs()), skew.isNegative() ? "behind" : "ahead");
    var fix = "on " + name + ": timedatectl set-ntp true";
    return Optional.of(
        skew.abs().compareTo(MOST_SKEW) > 0
            ? Finding.fail(check, found, fix)
            : Finding.note(check, found, fix));
  }

  /// Returns the row for one entry of the list of problems.
  public static Finding of(Problem problem) {
    var grade = problem.isError() ? Finding.Grade.FAIL : Finding.Grade.NOTE;
    return new Finding(DoctorCheck.of(problem), grade, problem.text(), problem.advice());
  }

  /// Returns no row for a missing leader, because [#quorum] has one.
  static Stream<Finding> of(List<Problem> problems) {
    return problems.stream()
        .filter(it -> it.kind() != ProblemKind.NO_LEADER)
        .map(SwarmFindings::of);
  }

  /// Returns no row if a manager's certificate expires soon, because the list of problems has that.
  public static List<Finding> certificates(SwarmStatus status) {
    var soon = ProblemList.EXPIRES_SOON;
    var ends =
        status.managers().stream().flatMap(each -> each.certificateExpires().stream()).toList();
    if (ends.isEmpty()) {
      return List.of(
          Finding.unknown(DoctorCheck.CERTIFICATES, "no manager has told when its expires"));
    }
    return ends.stream().anyMatch(status.now().plus(soon)::isAfter)
        ? List.of()
        : List.of(
            Finding.ok(DoctorCheck.CERTIFICATES, "good for more than " + soon.toDays() + " days"));
  }

  /// Nodes that are not ready are in the list of problems.
  public static List<Finding> nodes(List<Node> nodes) {
    var findings = new ArrayList<Finding>();
    var versions = new TreeMap<String, TreeSet<String>>();
    for (var node : nodes) {
      var name = node.name();
      if (NodeHealth.lacksNetworks(node)) {
        findings.add(
            Finding.note(
                DoctorCheck.NETWORKS,
                name
                    + " cannot have overlay networks: its systemd unit is of an earlier skep, or"
                    + " ip, nft or nsenter is missing",
                NodeHealth.GET_NETWORKS.formatted(name)));
      }
      var version = node.description().engine().engineVersion();
      if (!version.isEmpty()) {
        versions.computeIfAbsent(version, _ -> new TreeSet<>()).add(name);
      }
    }
    if (findings.isEmpty()
        && nodes.stream().map(NodeAbility::of).allMatch(NodeAbility::takesWork)) {
      findings.add(Finding.ok(DoctorCheck.NODES, "all " + nodes.size() + " are ready"));
    }
    if (versions.size() > 1) {
      var parts = new ArrayList<String>();
      versions.forEach((version, on) -> parts.add(version + " on " + String.join(" ", on)));
      findings.add(
          Finding.note(
              DoctorCheck.ENGINES,
              "not the same: " + String.join(", ", parts),
              "bring them to one version, one node after the other: skep node drain NODE --wait"));
    } else if (!versions.isEmpty()) {
      findings.add(Finding.ok(DoctorCheck.ENGINES, "all " + versions.firstKey()));
    }
    return findings;
  }

  /// Says what is encrypted between the nodes. The list of problems names the nodes without a
  /// tunnel.
  public static List<Finding> tunnels(TunnelUse use, List<Node> nodes) {
    var ready = nodes.stream().filter(node -> node.status().state() == NodeState.READY).toList();
    if (nodes.size() < 2
        || !use.includes(TunnelUse.PORTS)
        || !ready.stream().allMatch(node -> node.description().canEncrypt())) {
      return List.of();
    }
    var slow =
        ready.stream()
            .filter(node ->
                node.description()
                    .dataPath()
                    .filter(NodeDescription.DataPath::isTunnelInKernel)
                    .isEmpty())
            .map(Node::name)
            .sorted()
            .toList();
    return List.of(
        Finding.ok(
            DoctorCheck.TUNNELS,
            "encrypted between the nodes: "
                + use.encrypted()
                + (slow.isEmpty()
                    ? ""
                    : "; with the slower wireguard-go on " + String.join(", ", slow))));
  }

  /// @param tasks whose containers have the Docker Engine's own socket
  public static List<Finding> sockets(List<EngineSocketTask> tasks) {
    var nodes = new TreeMap<String, TreeSet<String>>();
    for (var task : tasks) {
      nodes.computeIfAbsent(task.service(), _ -> new TreeSet<>()).add(task.node());
    }
    var findings = new ArrayList<Finding>();
    nodes.forEach((service, on) ->
        findings.add(
            Finding.note(
                DoctorCheck.SOCKETS,
                "%s has the Docker Engine's socket on %s: it controls the host and sees no swarm"
                    .formatted(service, String.join(", ", on)),
                "skep service update --force " + service)));
    return findings;
  }

  /// Returns no rows for failed ports and for nodes that are down, because the list of problems has
  /// them. Whether firewalls protect a database's port is reported in a separate finding.
  public static List<Finding> ingress(List<IngressPort> ports) {
    var findings = new ArrayList<Finding>();
    boolean isServed = true;
    for (var port : ports) {
      var name = port.publishedPort() + "/" + port.protocol();
      for (var node : port.nodes()) {
        if (node.state().equals("failed") || node.state().equals("silent")) {
          isServed = false;
        } else if (node.firewall().filter(cover -> cover != FirewallCover.UNKNOWN).isEmpty()
            && (!node.state().equals("serving") || !node.text().isEmpty())) {
          var found = name + " is " + node.state() + " on " + node.node();
          var why = node.text().isEmpty() ? found : found + ": " + node.text();
          var fix = "skep ingress inspect --pretty " + name;
          findings.add(Finding.note(DoctorCheck.INGRESS, why, fix));
        }
        for (var source : node.strangers()) {
          findings.add(
              Finding.note(
                  DoctorCheck.INGRESS,
                  "%s, which is not a node, was blocked from the task behind %s on %s (%d packets dropped)"
                      .formatted(source.address(), name, node.node(), source.packets()),
                  "if it is a node: skep node update --label-add skep.address=%s NODE"
                      .formatted(source.address())));
        }
      }
    }
    return findings.isEmpty() && isServed
        ? List.of(
            Finding.ok(DoctorCheck.INGRESS, ports.size() + " published, served by every node"))
        : findings;
  }

  /// Returns whether users can log in to the managers. A swarm without users gets no row.
  static List<Finding> logins(List<LoginCheck> checks) {
    var findings = new ArrayList<Finding>();
    for (var check : checks) {
      var on = check.node() + ": " + check.problem();
      if (!check.isChecked()) {
        findings.add(Finding.unknown(DoctorCheck.USERS, on));
      } else if (!check.problem().isEmpty()) {
        var fix = "on %s: %s".formatted(check.node(), check.fix());
        findings.add(Finding.fail(DoctorCheck.USERS, "cannot log in to " + on, fix));
      }
    }
    return findings.isEmpty() && !checks.isEmpty()
        ? List.of(
            Finding.ok(DoctorCheck.USERS, "every manager has their keys, and its sshd allows them"))
        : findings;
  }
}
